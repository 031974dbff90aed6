#include "worlds/nodes/node_checks.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>
#include <variant>

#include "node/chain_lives.hpp"
#include "replication/interface/epochs.hpp"
#include "worlds/nodes/node_load.hpp"
#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

namespace {

using namespace std::chrono_literals;
using replication::are_of_one_chain;

/// A restarted replica waits at least this long for the others, before it continues without comparing its log.
constexpr duration comparison_min = 3s;
/// Another replica that has run and was connected for this long has joined in time.
constexpr duration joined_in_time = 6s;

std::string text_of_version(const replication::version& of) {
  return std::to_string(of.epoch) + "." + std::to_string(of.seq);
}

std::string text_of_call(const answered_call& call) {
  return std::string{call.is_write ? "write" : "read"} + " of " + call.key + " at n" + std::to_string(call.machine) +
         " (version " + text_of_version(call.version) + ", epoch " + std::to_string(call.epoch) + ")";
}

/// Whether a voter has accepted a view of this epoch whose voters have no majority left.
bool hands_over_to_lost_voters(const std::vector<machine>& machines, std::uint64_t epoch) {
  const auto is_kept = [&](const replication::member& voter) {
    return std::ranges::any_of(
        machines, [&](const machine& at) { return at.directory.vote && at.directory.vote->self == voter.id; });
  };
  return std::ranges::any_of(machines, [&](const machine& at) {
    const auto& vote = at.directory.vote;
    return vote && vote->value.epoch == epoch &&
           std::cmp_less_equal(2 * std::ranges::count_if(vote->value.voters, is_kept), vote->value.voters.size());
  });
}

}  // namespace

void node_checks::fail(const std::string& what) {
  constexpr std::size_t violations_max = 5;
  const auto milliseconds = std::chrono::duration_cast<std::chrono::milliseconds>(world_.now().time_since_epoch() - 1h);
  const std::string where = chain_ ? " ms: chain " + std::to_string(*chain_) + ": " : " ms: ";
  if (violations_.size() < violations_max) violations_.push_back(std::to_string(milliseconds.count()) + where + what);
}

// --- histories ---

void node_checks::on_action(const machine& at, const detail::node_action& what) {
  const auto* own = std::get_if<detail::action::found_private_register>(&what);
  if (own != nullptr) {
    breaks_.insert(own->first.epoch);
    private_until_ = std::max(private_until_, own->first.epoch);
  }
  if ((own != nullptr || std::holds_alternative<detail::action::found_register>(what)) && at.directory.was_in_chain)
    fail(at.config.name + " founds a chain, though its directory was part of one");
  const auto* change = std::get_if<detail::action::change_view>(&what);
  if (change != nullptr && change->what.what == replication::view_change::kind::withdraw &&
      detail::lists_node(at.process->newest_view().voters, at.directory.id))
    fail("G1: " + at.config.name + " gives up its replica before its vote");
}

void node_checks::on_view(machine& at) {
  if (has_lost_table_) return;
  const replication::replica_status here = at.process->replica(chain_)->core().status();
  const replication::view& view = here.view;
  const bool is_replica = here.role != replication::role::none && here.role != replication::role::learner;
  if (view.epoch != 0 && views_.emplace(view.epoch, view).second) check_first_epoch(view.epoch, at);
  if (!is_replica) return;
  auto before = views_.find(view.epoch - 1);
  // The view that a restart replaces may have been chosen without any replica adopting it. An automatic restart begins
  // with an empty replica.
  const auto own = views_.find(view.epoch);
  if (before == views_.end() && (asked_to_restart_.contains(at.directory.id) || here.last == 0) &&
      own != views_.begin() && are_of_one_chain(std::prev(own)->first, view.epoch))
    before = std::prev(own);
  // So may a hand-over, which has the replicas of the view before it.
  if (const auto earlier = views_.find(view.epoch - 2);
      before == views_.end() && earlier != views_.end() &&
      !replication::are_same_voters(earlier->second.voters, view.voters))
    before = earlier;
  if (here.role == replication::role::single && before != views_.end() && may_lose_writes(at, before->second)) {
    breaks_.insert(view.epoch);
    // All copies in memory were lost. A node that was away with an older one on its disk must raise an alarm.
    if (before->second.storage == replication::storage_mode::memory) is_undisturbed_ = false;
  }
  if (at.directory.folder_of(chain_).lacks_writes) at.directory.set_lacks_writes(chain_, false);
}

/// Versions rise from chain to chain, with the resolution that docs/concepts/guarantees.md states.
void node_checks::check_first_epoch(std::uint64_t epoch, const machine& at) {
  constexpr duration resolution = 2100ms;
  if (std::ranges::any_of(chains_, [epoch](const auto& one) { return are_of_one_chain(one.first, epoch); })) return;
  for (const auto& [earlier, seen_at] : chains_) {
    if (epoch < earlier && seen_at + resolution <= at.process->started_at())
      fail("versions go back from the epoch " + std::to_string(earlier) + " to " + std::to_string(epoch));
  }
  // The votes of nodes without a directory were lost. A node that has data of their former chain must raise an alarm.
  const auto keeps_nothing = [](const machine& each) { return each.config.expect > 1 && !each.has_directory(); };
  if (!chains_.empty() && std::ranges::any_of(machines_, keeps_nothing)) is_undisturbed_ = false;
  chains_.emplace(epoch, world_.now());
}

/// Whether this replica may lack acknowledged writes when it continues alone after the view `before`.
bool node_checks::may_lose_writes(const machine& at, const replication::view& before) const {
  const replication::replica_id self = at.process->replica(chain_)->core().self();
  const auto lists = [&before](const replication::replica_id& who) {
    return std::any_of(before.replicas.begin(), before.replicas.end(), [&](const auto& one) { return one.id == who; });
  };
  if (!lists(self)) return asked_to_restart_.contains(self.node) || before.storage == replication::storage_mode::memory;
  if (!at.directory.folder_of(chain_).lacks_writes) return false;
  const time_point now = world_.now();
  const auto is_intact = [&](const machine& other) {
    const auto [log, lacks_writes] = other.directory.folder_of(chain_);
    return &other != &at && log != nullptr && !lacks_writes && lists({other.directory.id, log->incarnation()});
  };
  const auto has_joined = [&](const machine& other) {
    return is_intact(other) && other.process != nullptr && other.process->started_at(chain_) <= now - joined_in_time &&
           partition_until_ <= now - joined_in_time;
  };
  if (std::none_of(machines_.begin(), machines_.end(), is_intact)) return true;
  return at.process->started_at(chain_) + comparison_min <= now &&
         std::none_of(machines_.begin(), machines_.end(), has_joined);
}

void node_checks::on_rollback(const simulated_directory& older, const simulated_directory& present) {
  check_calls();  // the rollback excuses no earlier answer
  for (const simulated_directory* each : {&older, &present}) {
    if (each->vote && each->vote->is_founded()) rolled_back_.insert(each->vote->value.epoch);
  }
  // The copy may predate the hand-over that made this directory a voter.
  for (const auto& [epoch, view] : views_) {
    if (older.vote && std::ranges::count(view.voters, older.vote->self, &replication::member::id) != 0)
      rolled_back_.insert(epoch);
  }
}

bool node_checks::must_return_by_itself() const {
  const replication::view view = newest_view();
  std::size_t votes = 0;
  bool has_copy = false;
  for (const machine& each : machines_) {
    const simulated_directory& kept = each.directory;
    const replica_folder folder = kept.folder_of(chain_);
    if (!each.has_directory()) continue;
    if (kept.vote && are_of_one_chain(kept.vote->value.epoch, view.epoch) && detail::lists_node(view.voters, kept.id))
      ++votes;
    const auto is_here = [&](const auto& one) {
      return one.id == replication::replica_id{kept.id, folder.log->incarnation()};
    };
    has_copy =
        has_copy || (folder.log != nullptr && !folder.lacks_writes && std::ranges::any_of(view.replicas, is_here));
  }
  const bool is_on_disks = view.storage == replication::storage_mode::disk;
  if (!chain_ && hands_over_to_lost_voters(machines_, view.epoch + 1)) return false;
  return is_on_disks && has_copy && (chain_ || 2 * votes > view.voters.size()) && !is_rolled_back(view.epoch);
}

bool node_checks::is_rolled_back(std::uint64_t epoch) const {
  return std::any_of(rolled_back_.begin(), rolled_back_.end(), [&](auto one) { return are_of_one_chain(one, epoch); });
}

bool node_checks::is_one_history(std::uint64_t one, std::uint64_t other) const {
  const auto next = breaks_.upper_bound(std::min(one, other));
  const bool has_break = next != breaks_.end() && *next <= std::max(one, other);
  return are_of_one_chain(one, other) && !has_break && !is_rolled_back(one);
}

// --- reads and writes ---

void node_checks::on_answer(const answered_call& call) {
  if (has_lost_table_) return;
  // A forced chain answers the writes that its replica had taken before. Their versions do not show that.
  const auto began_meanwhile = [&](const auto& one) { return call.began_at <= one.second && one.first > call.epoch; };
  if (call.is_write && std::ranges::any_of(chains_, began_meanwhile)) return;
  check_chains_of_process(call);
  calls_[call.key].push_back(call);
  const auto has_it = [&](const machine& each) {
    const auto log = each.directory.folder_of(chain_).log;
    return log && log->knows(call.version);
  };
  const auto view = views_.find(call.epoch);
  const bool is_durable = view != views_.end() && view->second.storage == replication::storage_mode::disk;
  const auto stores = [](const machine& each) { return each.has_directory() && each.config.store_objects; };
  const bool is_in_memory = view != views_.end() && view->second.storage == replication::storage_mode::memory;
  if (call.is_write && is_in_memory && std::ranges::all_of(machines_, stores))
    fail("all nodes have disks, but the chain did not wait for them at the " + text_of_call(call));
  const bool counts_disks = call.is_write && is_durable && is_undisturbed_ && std::ranges::all_of(machines_, stores);
  const std::size_t required = machines_.front().config.replicas_min;
  if (counts_disks && required > 1 && std::cmp_less(std::ranges::count_if(machines_, has_it), required))
    fail("fewer disks than replicas_min have the acknowledged " + text_of_call(call));
  if (!call.is_write || !is_durable) return;
  const bool is_on_disk = std::ranges::any_of(machines_, has_it);
  if (is_on_disk && is_written_once(call.key)) on_disk_.insert(call.key);
  if (!is_on_disk && std::ranges::all_of(machines_, stores) && damaged_at_ < call.began_at &&
      !is_rolled_back(call.epoch))
    fail("no disk has the acknowledged " + text_of_call(call));
}

/// A node may change to another chain, but never uses two of them by turns. Only a node without a replica may have to.
void node_checks::check_chains_of_process(const answered_call& call) {
  std::vector<answered_call>& used = chains_of_[call.process];
  if (machines_[call.machine].config.expect == 0 || (!used.empty() && call.began_at <= used.back().ended_at)) return;
  if (!used.empty() && are_of_one_chain(used.back().epoch, call.epoch)) return;
  const auto is_same = [&](const answered_call& one) { return are_of_one_chain(one.epoch, call.epoch); };
  if (std::any_of(used.begin(), used.end(), is_same))
    fail("a node uses two chains: " + text_of_call(used.back()) + ", then " + text_of_call(call));
  used.push_back(call);
}

/// The versions order the writes of an object. So its calls are linearizable if they respect real time in that order.
void node_checks::check_order(const answered_call& earlier, const answered_call& later) {
  if (!is_one_history(earlier.epoch, later.epoch)) return;
  if (earlier.version == later.version && earlier.value != later.value)
    fail("one version has two values: " + text_of_call(earlier) + " and " + text_of_call(later));
  const bool is_in_order = later.is_write ? later.version > earlier.version : later.version >= earlier.version;
  if (earlier.ended_at < later.began_at && !is_in_order)
    fail("not linearizable: " + text_of_call(earlier) + ", then " + text_of_call(later));
}

// --- watches and locks ---

void node_checks::on_changes(const replication::version& from, const std::vector<replication::change>& changes,
                             const replication::version& to) {
  if (has_lost_table_) return;
  if (!are_of_one_chain(from.epoch, to.epoch) && from.epoch >= private_until_)
    fail("a watch at " + text_of_version(from) + " continues in another chain, at " + text_of_version(to));
  watched step{from, to, {}};
  for (const replication::change& each : changes) step.changes.insert(each.version);
  watched_.push_back(std::move(step));
}

void node_checks::check_watches() {
  for (const auto& [key, calls] : calls_) {
    for (const answered_call& call : calls) {
      const auto misses = [&](const watched& step) {
        return call.is_write && step.from.seq < call.version.seq && call.version.seq <= step.to.seq &&
               is_one_history(call.epoch, step.to.epoch) && !step.changes.contains(call.version);
      };
      if (std::any_of(watched_.begin(), watched_.end(), misses)) fail("a watch has missed the " + text_of_call(call));
    }
  }
}

void node_checks::on_work(const replication::version& token, bool begins) {
  working_.erase(token);
  if (!begins || has_lost_table_) return;
  for (const auto& [other, renewed_in] : working_) {
    if (is_one_history(other.epoch, token.epoch) && is_one_history(renewed_in, token.epoch))
      fail("two holders work under the lock, with the tokens " + text_of_version(other) + " and " +
           text_of_version(token));
  }
  working_.emplace(token, token.epoch);
}

void node_checks::on_renewal(const replication::version& token, std::uint64_t epoch) {
  if (const auto holder = working_.find(token); holder != working_.end() && epoch != 0) holder->second = epoch;
}

// --- disks ---

void node_checks::check_disks() {
  key_set missing = on_disk_;
  for (const machine& each : machines_) remove_durable_keys(each, chain_, missing);
  if (!missing.empty()) fail("the acknowledged write of " + *missing.begin() + " has vanished from the last disk");
}

void node_checks::before_damage() {
  if (is_undisturbed_ && alarms() != 0) fail("an alarm was raised without damage, and without an operator");
  check_disks();
}

void node_checks::after_damage() {
  is_undisturbed_ = false;
  damaged_at_ = world_.now();
  key_set destroyed = on_disk_;
  for (const machine& each : machines_) remove_lasting_keys(each, chain_, destroyed);
  for (const std::string& each : destroyed) on_disk_.erase(each);
}

std::uint64_t node_checks::alarms() const {
  std::uint64_t count = 0;
  for (const machine& each : machines_) {
    if (const auto log = each.directory.folder_of(chain_).log) count += log->unshared_logs();
  }
  return count;
}

void node_checks::finish() {
  before_damage();
  check_calls();
}

void node_checks::check_calls() {
  for (const auto& [key, calls] : calls_) {
    for (std::size_t i = 0; i < calls.size() && violations_.empty(); ++i) {
      for (std::size_t later = i + 1; later < calls.size(); ++later) check_order(calls[i], calls[later]);
    }
  }
  check_watches();
}

}  // namespace artillery::sim
