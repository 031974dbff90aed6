#include "replication/register/forced_view.hpp"

#include <algorithm>
#include <vector>

#include "artillery/error.hpp"
#include "replication/mutant.hpp"
#include "replication/register/register_mutant.hpp"
#include "replication/views/epoch_layout.hpp"
#include "replication/views/next_view.hpp"

namespace artillery::replication {

namespace {

bool leaves_out(const view& later, const view& known, const replica_id& survivor) noexcept {
  return later.epoch > known.epoch && !is_replica(later, survivor);
}

/// Returns all replicas that may hold a lease, and `unknown_reader` for those that were appended since. If the list
/// would be too long, `survivor` and `unknown_reader` are enough.
std::vector<replica_id> readers_after(const view& known, const replica_id& survivor) {
  std::vector<replica_id> readers = known.readers;
  for (const member& each : known.replicas) {
    if (std::find(readers.begin(), readers.end(), each.id) == readers.end()) readers.push_back(each.id);
  }
  if (std::find(readers.begin(), readers.end(), survivor) == readers.end()) readers.push_back(survivor);
  std::erase(readers, unknown_reader);
  if (mutant(mutation::forced_knows_all_readers)) return readers;
  if (readers.size() >= view_replicas_max) readers = {survivor};
  readers.push_back(unknown_reader);
  return readers;
}

}  // namespace

bool may_go_on(const view& known, const replica_id& survivor, const view& vote, const view& told) noexcept {
  return is_replica(known, survivor) && !leaves_out(vote, known, survivor) && !leaves_out(told, known, survivor);
}

std::error_code objection_to_any_force(const force_findings& found) {
  // Another register is allowed only if no majority of the voters has answered.
  if (!found.read && !mutant(mutation::force_despite_majority)) return errc::has_quorum;
  if (found.read && found.read != errc::timed_out) return found.read;
  if (found.voter == nullptr) return errc::not_serving;
  return found.voter->is_settled() ? std::error_code{} : make_error_code(errc::busy);
}

std::error_code objection_to_force(const force_findings& found, const view& known, const replica_id& survivor) {
  const std::error_code general = objection_to_any_force(found);
  if (general && general != errc::busy) return general;
  // The voter here may belong to another chain. Then the situation is unclear, and its file must not be put aside.
  const voter_state& vote = found.voter->state();
  if (vote.is_founded() && vote.genesis != found.genesis) return errc::genesis_mismatch;
  const bool may_hold_all = may_go_on(known, survivor, vote.value, *found.told);
  if (!may_hold_all && !mutant(mutation::force_of_stale_copy)) return errc::stale_epoch;
  return general;
}

voter_state first_vote(const view& first) {
  voter_state vote;
  vote.chain = first.chain;
  vote.self = first.voters.front().id;
  vote.genesis = genesis_of(first);
  vote.value = first;
  return vote;
}

voter_state private_vote(view first) {
  if (begins_empty_chain(first)) ++first.epoch;
  return first_vote(first);
}

std::optional<view> forced_view(const view& known, const replica_id& survivor, const member& voter, std::uint64_t drawn,
                                const force_time& when) {
  const auto own = std::find_if(known.replicas.begin(), known.replicas.end(),
                                [&](const member& each) { return each.id == survivor; });
  if (own == known.replicas.end()) return std::nullopt;
  return forced_view_of_copy(known, *own, voter, drawn, when);
}

std::optional<view> forced_view_of_copy(const view& basis, const member& survivor, const member& voter,
                                        std::uint64_t drawn, const force_time& when) {
  view first = basis;
  first.epoch = timed_epoch(when.time_of_day, std::max(basis.epoch, when.above), drawn);
  first.replicas = {survivor};
  first.learners.clear();
  // For a replica, this is like a drop of all others. Any other copy may have records that are not on its disk.
  if (!is_replica(basis, survivor.id)) first.storage = storage_mode::syncing;
  if (mutant(register_mutation::forced_in_memory)) first.storage = storage_mode::memory;
  first.voters = {voter};
  first.readers = readers_after(basis, survivor.id);
  std::erase(first.kept_out, survivor.id.node);
  mark_as_not_empty(first);
  if (mutant(mutation::forced_keeps_generation)) first.epoch = basis.epoch + 1;
  if (first.epoch > epoch_max || check_view(first)) return std::nullopt;
  return first;
}

}  // namespace artillery::replication
