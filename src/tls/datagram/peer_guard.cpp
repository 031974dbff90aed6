#include "tls/datagram/peer_guard.hpp"

#include <utility>

#include "tls/datagram/contact_datagram.hpp"

namespace artillery::tls {
namespace {

using net::datagram_refusal;
using net::guard_time;

secret fresh_secret(const random_source& random) {
  secret value{};
  random(value);
  return value;
}

}  // namespace

peer_guard::peer_guard(std::shared_ptr<const key_ring> ring, std::string_view purpose, const random_source& random)
    : random_{random},
      keys_{std::move(ring), purpose},
      fresh_{random},
      outgoing_{keys_, random, fresh_},
      of_addresses_{random},
      of_salts_{random},
      greeted_{random} {}

void peer_guard::send(const connection& to, bytes_view header, std::span<const bytes> body, guard_time at,
                      effects& out) {
  begin_input(at);
  outgoing_.send(to, header, body, at.now, out);
}

void peer_guard::receive(const connection& from, const bytes& datagram, guard_time at, effects& out) {
  begin_input(at);
  if (const auto why = take(from, datagram, at.now, out)) out.refuse(from, *why);
}

void peer_guard::expire(guard_time at, effects& out) {
  begin_input(at);
  outgoing_.expire(at.now, out);
}

void peer_guard::begin_input(guard_time at) {
  fresh_.refresh(at);
  may_be_copy_ |= signs_.appear(at);
  if (may_be_copy_) {
    own_id_ = new_start_id(random_);
    outgoing_.begin_anew(own_id_);
    incoming_.begin_anew(own_id_, fresh_secret(random_));
    may_be_copy_ = false;  // not if there were no random bytes: the next input tries again
  }
  if (!keys_.refresh()) return;
  incoming_.keep_only(keys_);
  outgoing_.keep_only_present_keys();
}

/// Returns why the datagram is refused.
peer_guard::refusal peer_guard::take(const connection& from, const bytes& datagram, time_point now, effects& out) {
  const auto header = detail::take_sealed_header(datagram);
  if (!header) return detail::is_unsealed(datagram) ? datagram_refusal::unencrypted : datagram_refusal::malformed;
  if (!keys_.has(header->key)) return datagram_refusal::unknown_key;
  switch (header->kind) {
    case detail::sealed_kind::message: return take_message(from, *header, datagram, now, out);
    case detail::sealed_kind::hello:
    case detail::sealed_kind::cookie: return take_contact(from, *header, datagram, now, out);
    default: return datagram_refusal::malformed;
  }
}

/// Anybody can send under the address of a member. So a node that has proven that it has the key gets another budget.
failure_budgets::budget& peer_guard::budget_for(const endpoint& from, const detail::sealed_header& header,
                                                bool is_known) {
  if (is_known || greeted_.has(header.salt)) return of_salts_.of(bytes_view{header.salt});
  return of_addresses_.of(from.with_port(0));
}

peer_guard::refusal peer_guard::take_message(const connection& from, const detail::sealed_header& header,
                                             const bytes& datagram, time_point now, effects& out) {
  const bool is_known = incoming_.knows(header.salt, from.peer);
  failure_budgets::budget& budget = budget_for(from.peer, header, is_known);
  const bool has_budget = budget.allows(now);
  bytes message;
  const auto why = incoming_.open(from.peer, header, datagram, keys_, now, has_budget, message);
  // Both cost little, and networks may copy each datagram.
  if (why == datagram_refusal::replayed || why == datagram_refusal::over_limit) return why;
  if (why) {
    budget.spend();
    // A known sender, too, may use a wrong token: that of another node, or for an address that it had in between.
    const bool is_unopened = why == datagram_refusal::unrecognised || why == datagram_refusal::forged;
    if (is_unopened && has_budget && datagram.size() >= contact_size) answer(from, header, now, out);
    return why;
  }
  if (!message.empty()) {
    connection sender = from;
    sender.certified.node.low = start_of(header.salt);
    out.deliver(sender, message);
  }
  if (!is_known) outgoing_.greet_again(from, header.key, now, out);
  return std::nullopt;
}

peer_guard::refusal peer_guard::take_contact(const connection& from, const detail::sealed_header& header,
                                             const bytes& datagram, time_point now, effects& out) {
  const auto token = read_contact(header, datagram, keys_);
  if (!token) return datagram_refusal::forged;
  if (header.kind == detail::sealed_kind::cookie) {
    const bool are_sent = outgoing_.take_cookie(header, *token, now, out);
    return are_sent ? std::nullopt : std::optional{datagram_refusal::other_receiver};
  }
  failure_budgets::budget& budget = of_salts_.of(bytes_view{header.salt});
  if (!budget.allows(now)) return datagram_refusal::over_limit;
  budget.spend();
  greeted_.add(header.salt);
  answer(from, header, now, out);
  outgoing_.greet_again(from, header.key, now, out);
  return std::nullopt;
}

/// Sends a token, which is never larger than the datagram that it answers.
void peer_guard::answer(const connection& to, detail::sealed_header header, time_point now, effects& out) const {
  header.kind = detail::sealed_kind::cookie;
  header.fresh = own_id_;
  out.send(to, write_contact(header, incoming_.token_for(header.salt, to.peer, now), keys_));
}

}  // namespace artillery::tls
