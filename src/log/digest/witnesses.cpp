#include "log/digest/witnesses.hpp"

#include <algorithm>
#include <chrono>

#include "base/state_hash.hpp"
#include "log/mutant.hpp"

namespace artillery::replication::machines {

namespace {

/// A node of release 0.4 ignores them, so they must end.
constexpr int meeting_proposals_max = 3;

std::uint64_t key_of_copy(const machine_report& copy) noexcept {
  return detail::state_hash{}.add(copy.self.id.node).add(copy.copy_of.index).add(copy.copy_of.checksum).value();
}

struct common_digest {
  std::uint64_t index;
  bool is_equal;
};

/// Returns the newest one. The initial digest does not count: a copy only passes it on.
std::optional<common_digest> common_digest_of(const applier& machine, const machine_report& other) noexcept {
  std::optional<common_digest> newest;
  for (const state_digest& mine : machine.digests()) {
    const auto theirs = std::ranges::find(other.digests, mine.index, &state_digest::index);
    if (mine.index != 0 && theirs != other.digests.end()) newest = {mine.index, theirs->value == mine.value};
  }
  return newest;
}

}  // namespace

bool has_comparable_digests(const machine_report& other, const applier& machine) noexcept {
  // An outvoted machine of release 0.3 still sends digests.
  if (other.digests.empty() || (other.is_of_0_3 && other.state == machine_state::failed)) return false;
  return other.digest_version == machine.digest_version() || mutant(log_mutation::ignores_digest_version);
}

/// The report must name a new copy from the moment at which its digests are those of the new state.
void witnesses::note(const machine_result& result, const stored_state& stored, const log_step& step) {
  const bool has_loaded = result.of == machine_job::kind::load_snapshot;
  const bool starts = !has_started_ && (result.of == machine_job::kind::sync || result.has_recovered);
  if (result.error || (!has_loaded && !starts)) return;
  if (!std::exchange(has_started_, true)) equalled_ = stored.equalled_copies;
  copy_of_ = starts && mutant(log_mutation::restart_forgets_copy) ? snapshot_tag{} : stored.copy_of;
  if (starts && !step.setup.has_directory)  // nothing shows where this state is from
    copy_of_ = {result.last_applied, static_cast<std::uint32_t>(step.setup.submitter)};
  const bool is_new_copy = has_loaded && stored.must_load && !step.setup.is_follower;
  proposals_left_ = is_new_copy && !mutant(log_mutation::copies_never_meet) ? meeting_proposals_max : 0;
  compared_.clear();
  proposed_ = sampled_index_ = 0;
}

void witnesses::flush(const applier& machine, const follower& window, const peer_reports& peers, local_log& log,
                      const log_step& step) {
  next_meeting_ = 0;
  if (!machine.works() || machine.digests().empty() || !window.has_checked(step.chain)) return;
  const auto attend = [&](std::uint64_t index) {
    if (index >= machine.applied() && index > machine.digests().back().index)
      next_meeting_ = next_meeting_ == 0 ? index : std::min(next_meeting_, index);
  };
  std::size_t equal_originals = 0;
  bool has_uncompared = false;
  std::optional<std::uint64_t> compared_at;
  bool has_compared_apart = false;
  bool has_difference = false;
  duration cost = machine.digest_cost();
  bool blocks = machine.has_blocking_digest();
  peers.visit_others([&](const node_id& node, const machine_report& other, bool is_replica) {
    if (other.checked_in != window.checked_in() || !has_comparable_digests(other, machine)) return;
    attend(other.meets_at);
    cost = std::max(cost, other.digest_cost());
    blocks = blocks || other.has_blocking_digest;
    const auto common = common_digest_of(machine, other);
    if (common && (proposals_left_ != 0 || proposed_ != 0)) compared_.insert(node);
    if (is_replica && other.can_apply && !compared_.contains(node)) has_uncompared = true;
    if (!common) return;
    if (is_replica && other.can_apply) {
      has_compared_apart |= std::exchange(compared_at, common->index).value_or(common->index) != common->index;
      has_difference |= !common->is_equal;
    }
    if (!common->is_equal) return;
    if (other.copy_of.index == 0) ++equal_originals;
    if (!counts(other)) remember(other, step);
  });
  // After a newer snapshot has arrived, the record is about that one.
  if (copy_of_.index != 0 && equal_originals >= 2 && log.is_settled() && !log.stored().must_load) {
    copy_of_ = {};
    log.change(disk::confirm_copy{});
  }
  // The donor learns that it differs from a third node only if both hash at the same index.
  if (has_difference && has_compared_apart) has_uncompared = true;
  // A long digest that blocks would stop the reads at all nodes. It waits for the regular one.
  if (has_uncompared && copy_of_.index != 0 && (!blocks || cost < digest_schedule::long_digest))
    propose_meeting(machine, window.newest(), cost, step);
  else
    proposed_ = sampled_index_ = 0;
  attend(proposed_);
}

/// An error is not retried: a forgotten copy only has no vote until the next equal digest.
void witnesses::remember(const machine_report& copy, const log_step& step) {
  if (mutant(log_mutation::copy_never_votes)) return;
  if (equalled_.size() >= disk::set_equalled_copies::count_max) equalled_.erase(equalled_.begin());
  equalled_.push_back(key_of_copy(copy));
  if (step.setup.has_directory) step.run(disk::set_equalled_copies{equalled_});
}

/// Chooses an index that the log reaches in about half a second, so that the reports arrive before it.
void witnesses::propose_meeting(const applier& machine, std::uint64_t newest, duration cost, const log_step& step) {
  constexpr duration lead_time = std::chrono::milliseconds{500};
  if (proposals_left_ == 0 || machine.applied() < proposed_) return;
  if (sampled_index_ == 0) {
    sampled_index_ = newest;
    sampled_at_ = step.now;
  }
  if (!step.is_due(sampled_at_ + std::max(2 * lead_time, 10 * cost))) return;
  const auto periods = static_cast<std::uint64_t>((step.now - sampled_at_) / lead_time);
  proposed_ = newest + (newest - std::min(newest, sampled_index_) + periods - 1) / periods;
  sampled_index_ = 0;
  --proposals_left_;
}

bool witnesses::counts(const machine_report& other) const noexcept {
  return other.copy_of.index == 0 || std::ranges::count(equalled_, key_of_copy(other)) != 0 ||
         mutant(log_mutation::copy_is_witness);
}

void witnesses::describe(machine_report& into) const noexcept {
  into.copy_of = copy_of_;
  into.meets_at = proposed_;
}

}  // namespace artillery::replication::machines
