#include "worlds/chains/cluster_growth.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>

#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

using namespace std::chrono_literals;

// --- resizes ---

void cluster_growth::resize_from_one(bool has_sound_links) {
  is_calm_ = has_sound_links && has_root_ && random_.chance(1, 3);  // the table outside has late answers
  machine& first = machines_.front();
  if (!await([&] { return wrong_copies(1); })) return;
  site_.world.run_for(1s);
  if (call(first, chains::operator_calls::kind::resize, 3).error != errc::invalid_argument)
    site_.cluster.checks().fail("M8: a single node accepts three copies");
  const time_point began_at = site_.world.now();
  for (machine& each : machines_) add(each);
  if (has_root_ && !is_calm_ && random_.chance(1, 3)) {
    site_.cluster.stop(first);
    first.config.expect = 3;
    site_.cluster.start(first);
    if (!await([&] { return wrong_copies(3) + wrong_root(3); })) return;
  } else if (!resize(3, 3)) {
    return;
  }
  const std::size_t extreme = random_.chance(1, 2) ? 1 : machines_.size();
  if (resize(extreme, extreme) && resize(2, 3)) await([this] { return crowded_zone(); });
  if (is_calm_) check_pauses(began_at);
  first.config.expect = 3;  // after the loss of its root, it would otherwise begin alone
}

bool cluster_growth::resize(std::size_t copies, std::size_t root) {
  if (!await([&] { return try_resize(any_of_first(machines_.size()), copies, root) ? "" : "the resize is refused"; }))
    return false;
  site_.cluster.note("resizes", machines_.front());
  if (!is_calm_) disturb();
  machine& at = any_of_first(machines_.size());
  if (!await([&] { return call(at, chains::operator_calls::kind::check_settled, 0).text; })) return false;
  for (const auto& [chain, row] : chains_process::of(at).core().table().views) {
    if (row.view.replicas.size() != copies)
      site_.cluster.checks().fail("M8: a resize has settled, but a chain has another size");
  }
  return await([&] { return wrong_copies(copies) + wrong_root(root); });
}

bool cluster_growth::try_resize(machine& at, std::size_t copies, std::size_t root) {
  if (!chains_process::of(at).core().is_formed()) return false;
  const auto error = std::make_shared<std::optional<std::error_code>>();
  at.process->resize(copies, {.timeout = 10s, .root = has_root_ ? root : 0},
                     [error](const detail::call_result& result) { *error = result.error; });
  return site_.world.run_until([&] { return error->has_value(); }, 15s) && !**error;
}

chains::call_result cluster_growth::call(machine& at, chains::operator_calls::kind what, std::size_t copies) {
  const auto result = std::make_shared<std::optional<chains::call_result>>();
  chains_process::of(at).begin({what, at.process->modules().now() + 3s, {}, copies},
                               [result](const auto& ended) { *result = ended; });
  if (!site_.world.run_until([&] { return result->has_value(); }, 6s))
    site_.cluster.checks().fail("a command at " + at.config.name + " does not end");
  return result->value_or(chains::call_result{0, errc::timed_out});
}

void cluster_growth::disturb() {
  site_.world.run_for(std::chrono::milliseconds{random_.below(600)});
  machine& victim = any_of_first(machines_.size());
  const std::uint64_t kind = random_.below(4);
  if (kind == 0 && options_.has(fault_family::partition)) site_.cluster.partition({victim.index});
  if (kind == 1) site_.cluster.stop(victim);
  for (machine& each : machines_) {
    if (options_.has(fault_family::crash) && (kind == 2 || (kind == 3 && &each == &victim)))
      site_.cluster.kill(each, true);
  }
  site_.world.run_for(std::chrono::milliseconds{random_.below(3000)});
  site_.cluster.heal();
  for (machine& each : machines_) site_.cluster.start(each);
}

// --- losses ---

void cluster_growth::repair_past_obstacle() {
  if (!await([&] { return wrong_copies(3) + wrong_root(3); })) return;
  for (node_checks& each : site_.cluster.checks_of_chains()) each.on_partition(true);
  !has_root_ || random_.chance(1, 4) ? cut_off_planner() : add_unusable_node();
}

void cluster_growth::add_unusable_node() {
  machine& unusable = machines_[3];
  site_.cluster.note("unusable_nodes", unusable);
  block_replicas(unusable);
  add(unusable);
  site_.world.run_for(std::chrono::milliseconds{random_.below(3000)});
  lose(any_of_first(3));
  add(machines_[4]);
  await([&] { return wrong_copies(3); });
  set_port_closed(unusable, false);
  site_.cluster.kill(unusable, false);  // a restart ends its rest
}

void cluster_growth::cut_off_planner() {
  for (machine& each : machines_) add(each);
  site_.world.run_for(3s);
  const auto rank = [this](const machine& at) {
    return std::pair{has_root_ && site_.cluster.checks().newest_view().replicas.front().id.node != at.directory.id,
                     at.directory.id};
  };
  const machine& planner = *std::ranges::min_element(machines_, {}, rank);
  machine& other = machines_[(planner.index + 1) % machines_.size()];
  site_.cluster.note("planners_cut_off", planner);
  site_.table.refuse(planner.index);
  const std::size_t copies = random_.chance(1, 2) ? 3 : 4;
  if (copies == 3) lose(other);
  if (copies == 4) await([&] { return call(other, chains::operator_calls::kind::resize, copies).text; });
  await([&] { return wrong_copies(copies); });
  await([&] {
    return planner.process->health().find(finding_code::table_unavailable) != nullptr
               ? ""
               : "no finding shows that a node is cut off from the table";
  });
  site_.table.refuse({});
}

/// Mostly, the node can still open connections itself.
void cluster_growth::block_replicas(const machine& of) {
  const bool is_isolated = random_.chance(1, 3);
  for (std::size_t chain = 0; chain < site_.config.count && is_isolated; ++chain)
    site_.cluster.hosts().block(of.of_chain(machine::port::chains, chain, of.address));
  if (!is_isolated) set_port_closed(of, true);
}

void cluster_growth::set_port_closed(const machine& of, bool is_closed) {
  machines_[of.index].has_closed_port = is_closed;
  for (const machine& each : machines_) {
    if (each.process != nullptr) chains_process::of(each).update_detours();
  }
}

/// A former replica may fill a place before membership reports the loss. A further loss in that time is simultaneous
/// for the planner, which must then move nothing.
void cluster_growth::lose_founders() {
  const auto undetected = [this](const machine& lost) -> std::string {
    for (const machine& each : machines_) {
      if (each.process == nullptr) continue;
      for (const membership::member& other : each.process->modules().members()) {
        const bool runs =
            other.state == membership::member_state::alive || other.state == membership::member_state::suspect;
        if (runs && other.id == lost.directory.id) return each.config.name + " misses the loss of " + lost.config.name;
      }
    }
    return {};
  };
  for (std::size_t lost = 0; await([&] { return wrong_copies(3) + wrong_root(3); }) && lost < 3; ++lost) {
    if (lost != 0 && !await([&] { return undetected(machines_[lost - 1]); })) return;
    if (random_.chance(1, 2)) add(machines_[lost + 3]);
    site_.world.run_for(std::chrono::milliseconds{random_.below(2000)});
    lose(machines_[lost]);
    add(machines_[lost + 3]);
    site_.cluster.note("founders_lost", machines_[lost]);
  }
}

void cluster_growth::add(machine& at) {
  at.is_in_service = true;
  site_.cluster.start(at);
}

/// Its directory stays, so that the checks excuse no loss of writes.
void cluster_growth::lose(machine& at) {
  site_.cluster.kill(at, true);
  at.is_in_service = false;
}

// --- checks ---

void cluster_growth::check_pauses(time_point since) {
  for (node_checks& chain : site_.cluster.checks_of_chains()) {
    for (const auto& [key, calls] : chain.calls()) {
      for (const answered_call& each : calls) {
        if (!each.is_write || each.began_at < since || each.ended_at - each.began_at <= 500ms) continue;
        chain.fail("M8: a write at " + std::to_string(each.began_at.time_since_epoch() / 1us) + " us waits " +
                   std::to_string((each.ended_at - each.began_at) / 1ms) + " ms in a resize without faults");
      }
    }
  }
}

bool cluster_growth::await(const std::function<std::string()>& lack) {
  const time_point until = site_.world.now() + 150s;
  std::string last = lack();
  for (; !last.empty() && site_.world.now() < until; last = lack()) site_.world.run_for(250ms);
  if (!last.empty()) site_.cluster.checks().fail("M8: " + last);
  return last.empty();
}

bool cluster_growth::are_running(const std::vector<replication::member>& members, std::size_t count) const {
  const auto is_member = [&](const machine& at) {
    return at.process != nullptr && detail::lists_node(members, at.directory.id);
  };
  return members.size() == count && std::cmp_equal(std::ranges::count_if(machines_, is_member), count);
}

std::string cluster_growth::wrong_copies(std::size_t copies) const {
  for (const node_checks& each : site_.cluster.checks_of_chains()) {
    if (!are_running(each.newest_view().replicas, copies))
      return "chain " + std::to_string(each.chain().value_or(0)) + " does not get " + std::to_string(copies) +
             " copies. ";
  }
  return {};
}

std::string cluster_growth::wrong_root(std::size_t size) const {
  const replication::view root = site_.cluster.checks().newest_view();
  if (!has_root_ || (are_running(root.replicas, size) && are_running(root.voters, size))) return {};
  return "the root does not get " + std::to_string(size) + " replicas and voters";
}

std::string cluster_growth::crowded_zone() const {
  const replication::view root = site_.cluster.checks().newest_view();
  std::map<membership::tag_map, std::size_t> votes;
  for (const machine& each : machines_)
    votes[each.config.tags] += detail::lists_node(root.voters, each.directory.id) ? 1U : 0U;
  const bool is_crowded = std::ranges::any_of(votes, [](const auto& zone) { return zone.second > 1; });
  return votes.size() >= 3 && is_crowded ? "one zone keeps a majority of the root's voters" : "";
}

}  // namespace artillery::sim
