#include "replication/register/force_procedure.hpp"

#include <algorithm>
#include <chrono>

#include "artillery/error.hpp"
#include "replication/register/forced_view.hpp"

namespace artillery::replication {

namespace {

/// Returns the genesis of the lost register. After a restart, only the voter here may know it. 0: there is no voter, or
/// no register.
std::uint64_t lost_genesis(const register_core& here) noexcept {
  if (here.voter() == nullptr) return 0;
  const std::uint64_t known = here.proposer().genesis();
  return known == 0 ? here.voter()->state().genesis : known;
}

}  // namespace

std::error_code force_procedure::objection_at_start(const register_core& here) const {
  const bool is_able = request_.takes_any_copy ? here.voter() != nullptr : lost_genesis(here) != 0;
  return is_able ? std::error_code{} : make_error_code(errc::not_serving);
}

std::error_code force_procedure::decide(std::error_code read, const register_core& here, time_point now,
                                        detail::random& random) {
  surviving_copy copy = request_.copy;
  const voter_state& vote = here.voter()->state();
  const view& told = here.proposer().newest_told();
  if (!request_.takes_any_copy) {
    copy.is_passive = copy.basis.epoch == 0;
    if (copy.is_passive) copy.basis = vote.value;
  }
  const force_findings found{.read = read, .voter = here.voter(), .genesis = lost_genesis(here), .told = &told};
  const std::error_code objection =
      request_.takes_any_copy ? objection_to_any_force(found) : objection_to_force(found, copy.basis, copy.survivor.id);
  awaits_vote_ = objection == errc::busy && !awaits_vote_;
  if (objection) return objection;

  const auto waited = std::chrono::duration_cast<std::chrono::microseconds>(now - asked_at_);
  const force_time when{request_.time_of_day + static_cast<std::uint64_t>(waited.count()),
                        std::max(vote.value.epoch, told.epoch)};
  const member voter{{vote.self.node, random.next()}, copy.voter_at};
  const std::uint64_t drawn = random.next();
  // A basis that was made from this node's configuration may have shorter leases than the lost chain.
  if (request_.takes_any_copy && copy.basis.leases == lease_mode::timed)
    copy.basis.lease = std::max({copy.basis.lease, vote.value.lease, told.lease});
  auto first = request_.takes_any_copy ? forced_view_of_copy(copy.basis, copy.survivor, voter, drawn, when)
                                       : forced_view(copy.basis, copy.survivor.id, voter, drawn, when);
  if (!first || first->chain != vote.chain || voter.at.is_none() || voter.at.is_any()) return errc::invalid_argument;
  // Such a replica holds nothing that is not on its disk. It takes part only in a chain that relies on that.
  if (copy.is_passive) first->storage = storage_mode::disk;
  first_ = std::move(first);
  return {};
}

}  // namespace artillery::replication
