#include "replication/views/chain_restart.hpp"

#include <algorithm>

#include "replication/mutant.hpp"
#include "replication/views/next_view.hpp"

namespace artillery::replication {

void chain_restart::begin_epoch() {
  election_ = {};
  replica_answered_at_.reset();
  unanswered_.clear();
}

void chain_restart::forget_view() {
  election_ = {};
  alone_epoch_ = 0;
}

void chain_restart::begin_election(const ledger& data, const replica_step& step) {
  // Any serving replica drops one that does not answer. That takes `failed_after` and one step of the authority.
  const duration patience = 3 * step.config.failed_after + 2 * step.config.authority_timeout;
  const auto spread = static_cast<std::uint64_t>(step.config.failed_after.count());
  const duration drawn{static_cast<duration::rep>(step.random.below(spread))};
  election_ = {step.place.view(), step.place.self(), data.log().last(), patience + drawn, step.now};
  step.announce(event::kind::not_serving);
}

bool chain_restart::is_proven_damaged(const welcome& peer, const authority_client& authority,
                                      const placement& place) const {
  // If its own proposal is chosen, no other replica can restart the chain any more. R15 then saves what it lacks.
  const bool must_have_all =
      place.is_listed_as_replica() && place.view().storage == storage_mode::disk && !authority.is_proposing();
  return must_have_all && election_.proves_damage(peer);
}

std::optional<view> chain_restart::stand_alone(const authority_client& authority, const replica_step& step) {
  const auto due = stands_alone_at(authority, step.place, step.config);
  if (!due || step.now < *due) return std::nullopt;
  election_.postpone(step.now + step.config.failed_after);
  auto next = alone(step.place.view(), {step.place.self(), step.place.listens_at()});
  if (next) alone_epoch_ = next->epoch;
  return next;
}

std::optional<time_point> chain_restart::stands_alone_at(const authority_client& authority, const placement& place,
                                                         const replica_config& config) const noexcept {
  if (config.awaits_comparison && !is_copy_confirmed_) return std::nullopt;
  const bool is_listed = place.is_passive() &&
                         (place.is_listed_as_replica() || mutant(mutation::reopens_when_dropped)) &&
                         place.view().epoch != 0;
  // In other modes, the disk may lack records that were acknowledged.
  const bool has_all = place.view().storage == storage_mode::disk || mutant(mutation::counts_any_disk);
  const auto due = is_listed && has_all && !authority.is_proposing() ? election_.restarts_at() : std::nullopt;
  return due ? std::optional{std::max(*due, authority.propose_at())} : std::nullopt;
}

std::optional<errc> chain_restart::objection(const ledger& data, const replica_step& step) const {
  if (step.place.is_replica()) return errc::chain_in_use;
  if (!step.place.follows_views() || step.place.is_removed() || step.place.view().epoch == 0 ||
      step.place.listens_at().is_none())
    return errc::not_serving;
  if (data.log().last().epoch > step.place.view().epoch)
    return errc::stale_epoch;  // the log is of another chain, with later versions
  const bool is_answered = replica_answered_at_ && *replica_answered_at_ + 2 * step.config.silence_max > step.now;
  return is_answered ? std::optional{errc::chain_in_use} : std::nullopt;
}

const member* chain_restart::still_to_ask(const placement& place) const noexcept {
  const auto found = std::find_if(place.view().replicas.begin(), place.view().replicas.end(), [&](const member& each) {
    const bool is_asked = std::find(unanswered_.begin(), unanswered_.end(), each.at) != unanswered_.end();
    return !is_asked && each.at != place.listens_at();
  });
  return found == place.view().replicas.end() ? nullptr : &*found;
}

void chain_restart::note_answer(const welcome& peer, const replica_step& step) {
  const bool is_reading =
      peer.status == reply_status::busy && includes_node(step.place.view().replicas, peer.from.node);
  if (is_replica(step.place.view(), peer.from) || is_reading) replica_answered_at_ = step.now;
}

void chain_restart::note_unanswered(const endpoint& by) {
  if (unanswered_.size() < view_replicas_max) unanswered_.push_back(by);
}

std::optional<time_point> chain_restart::restarts_at(std::optional<time_point> asked_at,
                                                     const authority_client& authority, const placement& place,
                                                     const replica_config& config) const noexcept {
  if (!asked_at || place.is_replica() || authority.is_proposing() || still_to_ask(place) != nullptr)
    return std::nullopt;
  return std::max(
      {*asked_at + 2 * config.failed_after, place.adopted_at() + config.failed_after, authority.propose_at()});
}

std::optional<view> chain_restart::begin_again(const placement& place, bool has_disk) {
  auto next = begun_again(place.view(), {place.self(), place.listens_at()}, has_disk);
  if (next) alone_epoch_ = next->epoch;
  return next;
}

void chain_restart::hash(detail::state_hash& into, time_point now, hash_scope scope) const {
  into.add(replica_answered_at_, now).add(unanswered_.size());
  if (!scope.disks) return;
  into.add(alone_epoch_).add(is_copy_confirmed_);
  election_.hash(into, now);
}

}  // namespace artillery::replication
