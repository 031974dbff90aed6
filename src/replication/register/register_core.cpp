#include "replication/register/register_core.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "base/codec/wire.hpp"
#include "base/state_hash.hpp"

namespace artillery::replication {

register_core::register_core(const proposer_config& config, detail::random random)
    : cluster_{detail::cluster_tag(config.cluster)}, proposer_{config, random} {}

void register_core::vote(voter_state found, time_point now, network_effects& out) {
  ARTILLERY_INVARIANT(!acceptor_);
  acceptor_.emplace(cluster_, std::move(found), now);
  acceptor_->write_anew(out);
}

void register_core::use_voters(std::vector<member> voters, time_point now, effects<register_event>& out) {
  proposer_.use_voters(std::move(voters), now, out);
}

void register_core::ask_others(const proposer_config& config, detail::random random) {
  ARTILLERY_INVARIANT(!acceptor_ || !acceptor_->state().is_founded());
  proposer_ = replication::proposer{config, random};
}

void register_core::begin_again(const proposer_config& config, detail::random random, voter_state durable,
                                time_point now) {
  ARTILLERY_INVARIANT(acceptor_ && acceptor_->is_settled() && durable.is_founded());
  proposer_ = replication::proposer{config, random};
  acceptor_.emplace(cluster_, std::move(durable), now);
}

void register_core::receive(const connection& from, bytes_view datagram, time_point now, effects<register_event>& out) {
  if (!is_register_request(datagram)) return proposer_.receive(from, datagram, now, out);
  if (acceptor_) return acceptor_->receive(from, datagram, now, out);
  ++misdirected_;
}

void register_core::completed(operation op, std::error_code error, time_point now, effects<register_event>& out) {
  if (acceptor_) acceptor_->completed(op, error, now, out);
}

void register_core::expire(time_point now, effects<register_event>& out) {
  proposer_.expire(now, out);
  if (acceptor_) acceptor_->expire(now, out);
}

std::optional<time_point> register_core::next_deadline() const noexcept {
  const auto of_proposer = proposer_.next_deadline();
  const auto of_voter = acceptor_ ? acceptor_->next_deadline() : std::nullopt;
  return of_proposer && of_voter ? std::min(of_proposer, of_voter) : of_proposer ? of_proposer : of_voter;
}

std::uint64_t register_core::hash(time_point now) const {
  detail::state_hash h;
  h.add(proposer_.hash(now)).add(acceptor_.has_value());
  if (acceptor_) h.add(acceptor_->hash(now));
  return h.value();
}

}  // namespace artillery::replication
