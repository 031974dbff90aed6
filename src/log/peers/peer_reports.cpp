#include "log/peers/peer_reports.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <iterator>
#include <vector>

#include "artillery/error.hpp"
#include "log/mutant.hpp"
#include "log/transfer/transfer_limits.hpp"
#include "replication/views/enough_copies.hpp"

namespace artillery::replication::machines {

namespace {

/// A report is valid for three idle intervals. Reports are more frequent while entries arrive, and most frequent while
/// this node waits for the other one.
constexpr duration report_lifetime = std::chrono::seconds{3};
constexpr duration idle_report_interval = std::chrono::seconds{1};
constexpr duration busy_report_interval = std::chrono::milliseconds{50};
constexpr duration urgent_report_interval = std::chrono::milliseconds{5};
constexpr std::size_t reporting_nodes_max = 256;

}  // namespace

void peer_reports::flush(const machine_report& own, const log_step& step) {
  for (auto& [node, each] : peers_) {
    if (each.fetches != own.offers) each.fetches.reset();
    if (each.is_replica || (each.fetches && !is_replica_)) ask(each, own, step);
  }
}

void peer_reports::follow_view(const log_step& step) {
  const std::vector<member>& replicas = step.chain.replicas;
  is_replica_ = std::ranges::count(replicas, step.chain.self.id, &member::id) > 0;
  for (auto& [node, each] : peers_) each.is_replica = false;
  for (const member& listed : replicas) {
    if (listed.id.node == step.chain.self.id.node) continue;
    peer& known = peers_[listed.id.node];
    if (known.who.id != listed.id) known = {.who = listed, .heard_at = step.now};
    known.who = listed;
    known.is_replica = true;
  }
  for (auto at = peers_.begin(); at != peers_.end();) {
    peer& each = at->second;
    const bool is_silent = step.is_due(each.heard_at + report_lifetime);
    if (is_silent && each.report.state != machine_state::absent) each.report = {};
    if (is_silent) each.is_new = false;
    if (each.fetches && step.is_due(each.heard_at + transfer_wait_max(step.setup))) each.fetches.reset();
    at = is_silent && !each.is_replica && !each.fetches ? peers_.erase(at) : std::next(at);
  }
  if (step.setup.is_follower) check_contact(step.chain);
}

void peer_reports::check_contact(const chain_facts& chain) {
  const auto answers = [](const auto& each) {
    const machine_state state = each.second.report.state;
    return each.second.is_new || (state != machine_state::unknown && state != machine_state::absent);
  };
  if (chain.epoch == 0 || std::ranges::any_of(peers_, answers)) return problem_.clear();
  problem_ =
      "this follower reaches the log of no replica, so its state may be out of date. Check that the replicas run a "
      "replicated_log, and that this node reaches their replication ports";
}

void peer_reports::ask(peer& whom, const machine_report& own, const log_step& step) const {
  const bool is_outdated = whom.report.state == machine_state::complete && whom.report.checked_in < step.chain.epoch;
  const bool has_news = whom.told_applied != own.applied || whom.told_state != own.state ||
                        (own.digest_millis != 0 && whom.told_hashes_at != own.hashes_at);
  const bool waits = awaited_ != 0 || own.compares_from != machine_report::no_limit;
  duration interval = has_news || is_outdated || whom.is_new || waits ? busy_report_interval : idle_report_interval;
  if (whom.report.allows < awaited_) interval = urgent_report_interval;
  if (whom.told_term != own.term) interval = {};  // a hand-over waits for it
  if (whom.call != 0 || !step.is_due(whom.asked_at + interval)) return;
  whom.call = step.next_ticket();
  whom.asked_at = step.now;
  whom.told_applied = own.applied;
  whom.told_state = own.state;
  whom.told_term = own.term;
  whom.told_hashes_at = own.hashes_at;
  step.out.call(whom.call, whom.who.at, encode_peer_message({.from = own}));
}

void peer_reports::note(const machine_report& report, const machine_report& own, time_point now) {
  const node_id& node = report.self.id.node;
  if (node == own.self.id.node || (peers_.size() >= reporting_nodes_max && !peers_.contains(node))) return;
  if (report.is_follower && !counts_followers()) return;
  peer& known = peers_[node];
  if (!known.is_replica) known.who = report.self;
  known.heard_at = now;
  known.is_new = false;
  if (report.checked_in != 0) known.fetches.reset();
  if (report.receives.index != 0 && !report.is_follower) known.fetches = report.receives;
  const term_report before = known.report.term;
  known.report = report;
  // A request may overtake a reply, and a hand-over waits for this part.
  if (before.has_ended && !report.term.has_ended && before.number == report.term.number) known.report.term = before;
}

void peer_reports::call_ended(ticket which, std::error_code error) {
  for (auto& [node, each] : peers_) {
    if (each.call != which) continue;
    each.call = 0;
    if (error && each.report.state == machine_state::absent) each.report = {};  // it may have started a log since
    if (error != errc::not_running && error != errc::unsupported_version) continue;
    each.is_new = false;
    each.refused_call = which;
    each.report = {
        .state = machine_state::absent,
        .problem =
            error == errc::not_running
                ? "it runs no replicated_log, or its log has ended: see its status, and start a log or replace it"
                : "its release has no replicated log: upgrade it"};
  }
}

template <class Visitor>
void peer_reports::visit_replicas(const machine_report& own, Visitor visit) const {
  if (is_replica_) visit(own);
  for (const auto& [node, each] : peers_) {
    if (each.is_replica) visit(each.report);
  }
}

std::uint64_t peer_reports::allowed(const machine_report& own) const {
  std::uint64_t least = own.allows;
  visit_replicas(own, [&](const machine_report& each) { least = std::min(least, each.allows); });
  if (mutant(log_mutation::waits_for_follower)) {
    for (const auto& [node, each] : peers_) {
      if (each.report.is_follower) least = std::min(least, each.report.allows);
    }
  }
  return least;
}

/// Silence is no evidence: a replica without a report holds the window until a view drops it.
std::uint64_t peer_reports::stored_by_all(const machine_report& own, const chain_facts& chain) const {
  std::size_t complete = 0;
  std::uint64_t least = machine_report::no_limit;
  visit_replicas(own, [&](const machine_report& each) {
    const bool is_current = each.checked_in == chain.epoch;
    if (each.state == machine_state::complete && is_current) ++complete;
    if (each.state == machine_state::absent || (each.is_behind && is_current)) return;
    // Release 0.3 stops its journal with its machine, and does not withdraw.
    const bool is_excused = (each.is_of_0_3 && are_enough_copies(complete_copies(own, chain), chain)) ||
                            mutant(log_mutation::window_skips_stalled);
    if (each.state == machine_state::complete || !is_excused) least = std::min(least, is_current ? each.stored : 0);
  });
  // As for writes, a replica without a disk counts towards `replicas_min`. Otherwise the window could stay full for
  // good.
  return complete_copies(own, chain) != 0 && complete >= replicas_min(own, chain) ? least : 0;
}

/// A follower lacks this setting. Release 0.3 does not report it, but it accepts writes only with enough replicas.
std::uint64_t peer_reports::replicas_min(const machine_report& own, const chain_facts& chain) const {
  if (!own.is_follower) return chain.replicas_min;
  std::uint64_t most = 0;
  visit_replicas(own, [&most](const machine_report& each) { most = std::max(most, each.replicas_min); });
  return most == 0 ? chain.replicas.size() : most;
}

std::size_t peer_reports::complete_copies(const machine_report& own, const chain_facts& chain) const {
  std::size_t copies = 0;
  visit_replicas(own, [&](const machine_report& each) {
    const bool is_durable = each.has_directory || !chain.waits_for_disks;
    if (each.state == machine_state::complete && each.checked_in == chain.epoch && is_durable) ++copies;
  });
  if (mutant(log_mutation::follower_is_copy)) {
    for (const auto& [node, each] : peers_) {
      if (each.report.is_follower && each.report.state == machine_state::complete) ++copies;
    }
  }
  return copies;
}

bool peer_reports::can_any_apply() const {
  return std::ranges::any_of(peers_, [](const auto& each) { return each.second.report.can_apply; });
}

std::uint64_t peer_reports::newest_applied(const machine_report& own) const {
  std::uint64_t newest = 0;
  for (const auto& [node, each] : peers_) {
    if (each.report.skip_mark() == own.skip_mark()) newest = std::max(newest, each.report.applied);
  }
  return newest;
}

bool peer_reports::is_any_comparing() const {
  return std::ranges::any_of(
      peers_, [](const auto& each) { return each.second.report.compares_from != machine_report::no_limit; });
}

std::uint64_t peer_reports::oldest_needed(std::uint64_t first) const {
  std::uint64_t oldest = machine_report::no_limit;
  for (const auto& [node, each] : peers_) {
    if (each.report.needs >= first) oldest = std::min(oldest, each.report.needs);
  }
  return oldest;
}

std::optional<std::string> peer_reports::common_failure(const machine_report& own) const {
  const machine_report* failed = nullptr;
  bool may_work = false;
  visit_replicas(own, [&](const machine_report& each) {
    if (each.state == machine_state::failed) failed = &each;
    if (each.state != machine_state::failed && each.state != machine_state::absent) may_work = true;
  });
  return failed == nullptr || may_work ? std::nullopt : std::optional{failed->problem};
}

const member* peer_reports::last_complete(const chain_facts& chain) const {
  const auto found = std::find_if(chain.replicas.rbegin(), chain.replicas.rend(), [this](const member& each) {
    const auto known = peers_.find(each.id.node);
    return known != peers_.end() && known->second.report.state == machine_state::complete;
  });
  return found == chain.replicas.rend() ? nullptr : &*found;
}

bool peer_reports::knows_all() const {
  return std::ranges::none_of(peers_, [](const auto& each) { return each.second.is_replica && each.second.is_new; });
}

void peer_reports::describe(log_status& into) const {
  for (const auto& [node, each] : peers_) {
    if (each.is_replica) into.others.push_back({node, each.report.state, each.report.applied, each.report.problem});
  }
}

}  // namespace artillery::replication::machines
