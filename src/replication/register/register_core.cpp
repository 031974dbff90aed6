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
  ARTILLERY_INVARIANT(acceptor_ && acceptor_->is_settled());
  proposer_ = replication::proposer{config, random};
  acceptor_.emplace(cluster_, std::move(durable), now);
}

void register_core::receive(const connection& from, bytes_view datagram, time_point now, effects<register_event>& out) {
  if (!is_register_request(datagram)) return proposer_.receive(from, datagram, now, out);
  if (acceptor_) return ask_voter(from, datagram, now, out);
  ++misdirected_;
}

/// Without the reply `writing`, a proposer could not tell a slow disk from a dead voter or a firewall.
void register_core::ask_voter(const connection& from, bytes_view datagram, time_point now, network_effects& out) {
  const auto unanswered = [this] { return acceptor_->waiting() + acceptor_->counters().overflows; };
  const auto before = unanswered();
  acceptor_->receive(from, datagram, now, out);
  if (unanswered() == before || acceptor_->is_failing()) return;
  if (!waiting_since_) waiting_since_ = now;
  if (now - *waiting_since_ < slow_write) return;
  std::error_code error;
  const auto question = decode_register_request(datagram, cluster_, error);
  if (!question) return;
  register_reply notice;
  notice.what = question->what;
  notice.verdict = voter_verdict::writing;
  notice.number = question->number;
  notice.chain = question->chain;
  notice.voter = acceptor_->state().self;
  std::vector<std::byte> encoded;
  encode(encoded, cluster_, notice);
  out.send(from, encoded);
}

void register_core::completed(operation op, std::error_code error, time_point now, effects<register_event>& out) {
  if (!acceptor_) return;
  acceptor_->completed(op, error, now, out);
  if (acceptor_->waiting() == 0) waiting_since_.reset();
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
  h.add(proposer_.hash(now)).add(acceptor_.has_value()).add(waiting_since_, now);
  if (acceptor_) h.add(acceptor_->hash(now));
  return h.value();
}

}  // namespace artillery::replication
