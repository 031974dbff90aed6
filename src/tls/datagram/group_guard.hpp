#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/effects.hpp"
#include "base/codec/sealed_datagram.hpp"
#include "net/datagram/datagram_guard.hpp"
#include "tls/datagram/copy_signs.hpp"
#include "tls/datagram/datagram_cipher.hpp"
#include "tls/datagram/datagram_guard.hpp"
#include "tls/datagram/failure_budgets.hpp"
#include "tls/datagram/fresh_bits.hpp"
#include "tls/datagram/group_senders.hpp"
#include "tls/keys/purpose_keys.hpp"

namespace artillery::tls {

/// Guards datagrams to everybody on a network. They open once at each receiver, and only within a minute.
///
/// The sender does not know which keys the receivers have. So it sends a copy under each of its keys, first under the
/// used one. All copies have the same counter.
class group_guard {
public:
  using effects = net::datagram_guard::effects;

  group_guard(std::shared_ptr<const key_ring> ring, std::string_view purpose, const random_source& random);

  void send(const connection& to, bytes_view header, std::span<const bytes> body, net::guard_time at, effects& out);
  void receive(const connection& from, const bytes& datagram, net::guard_time at, effects& out);

private:
  /// Encrypts the copies under one key.
  struct sealer {
    detail::sealed_header::salt_type salt;
    datagram_cipher cipher;
  };
  struct opened {
    endpoint from;
    std::uint64_t counter = 0;
    std::uint8_t key = 0;
  };

  void refresh();
  [[nodiscard]] sealer& sealer_of(std::uint8_t key);
  [[nodiscard]] bool is_copy(const endpoint& from, const detail::sealed_header& header) const noexcept;
  [[nodiscard]] std::optional<net::datagram_refusal> open(const connection& from, const bytes& datagram,
                                                          net::guard_time at, bytes& message);

  const random_source& random_;
  purpose_keys keys_;
  fresh_bits fresh_;
  group_senders senders_;
  failure_budgets budgets_;
  copy_signs signs_;
  std::deque<opened> opened_;  // the latest datagrams

  // Of the datagrams that this node sends. The counter is the time of day in nanoseconds, or one more than the last.
  std::map<std::uint8_t, sealer> sealers_;  // by key
  std::uint64_t last_ = 0;
  std::uint64_t count_ = 0;
  time_point drawn_;
  std::vector<std::byte> scratch_;
};

}  // namespace artillery::tls
