#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string_view>

#include "artillery/bytes.hpp"
#include "artillery/effects.hpp"
#include "base/codec/sealed_datagram.hpp"
#include "net/datagram/datagram_guard.hpp"
#include "tls/datagram/copy_signs.hpp"
#include "tls/datagram/datagram_guard.hpp"
#include "tls/datagram/failure_budgets.hpp"
#include "tls/datagram/fresh_bits.hpp"
#include "tls/datagram/greeted_salts.hpp"
#include "tls/datagram/incoming_sessions.hpp"
#include "tls/datagram/outgoing_paths.hpp"
#include "tls/keys/purpose_keys.hpp"

namespace artillery::tls {

/// Guards datagrams between two nodes. A datagram opens once, only at its receiver, and only until that node or the
/// sender restarts. `connection::certified` of a message says which process sent it. An answer to that connection
/// reaches no other process.
class peer_guard {
public:
  using effects = net::datagram_guard::effects;

  peer_guard(std::shared_ptr<const key_ring> ring, std::string_view purpose, const random_source& random);

  void send(const connection& to, bytes_view header, std::span<const bytes> body, net::guard_time at, effects& out);
  void receive(const connection& from, const bytes& datagram, net::guard_time at, effects& out);
  void expire(net::guard_time at, effects& out);
  [[nodiscard]] std::optional<time_point> next_deadline() const { return outgoing_.next_deadline(); }

private:
  using refusal = std::optional<net::datagram_refusal>;

  void begin_input(net::guard_time at);
  [[nodiscard]] failure_budgets::budget& budget_for(const endpoint& from, const detail::sealed_header& header,
                                                    bool is_known);
  refusal take(const connection& from, const bytes& datagram, time_point now, effects& out);
  refusal take_message(const connection& from, const detail::sealed_header& header, const bytes& datagram,
                       time_point now, effects& out);
  refusal take_contact(const connection& from, const detail::sealed_header& header, const bytes& datagram,
                       time_point now, effects& out);
  void answer(const connection& to, detail::sealed_header header, time_point now, effects& out) const;

  const random_source& random_;
  purpose_keys keys_;
  fresh_bits fresh_;
  incoming_sessions incoming_;
  outgoing_paths outgoing_;
  failure_budgets of_addresses_;
  failure_budgets of_salts_;  // of nodes that have proven that they have the key
  greeted_salts greeted_;
  copy_signs signs_;
  start_id own_id_ = 0;
  bool may_be_copy_ = true;  // of another node, whose secrets this one must not use
};

}  // namespace artillery::tls
