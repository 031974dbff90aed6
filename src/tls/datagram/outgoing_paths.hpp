#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "artillery/effects.hpp"
#include "base/codec/sealed_datagram.hpp"
#include "net/datagram/datagram_guard.hpp"
#include "tls/datagram/contact_datagram.hpp"
#include "tls/datagram/datagram_cipher.hpp"
#include "tls/datagram/datagram_guard.hpp"
#include "tls/datagram/fresh_bits.hpp"
#include "tls/keys/purpose_keys.hpp"

namespace artillery::tls {

/// Sends this node's datagrams to peers: after a first contact, each with a key of its own. Messages wait for the end
/// of the first contact.
class outgoing_paths {
public:
  using effects = net::datagram_guard::effects;

  outgoing_paths(const purpose_keys& keys, const random_source& random, const fresh_bits& fresh) noexcept
      : keys_{keys}, random_{random}, fresh_{fresh} {}

  void send(const connection& to, bytes_view header, std::span<const bytes> body, time_point now, effects& out);
  /// Takes the token of an authentic cookie. Returns false if a message is dropped, since it is for another process
  /// than the issuer.
  bool take_cookie(const detail::sealed_header& header, const cookie_token& token, time_point now, effects& out);
  /// This peer has proven with `key` that it runs: sends the hellos to it that are due later. If a session uses another
  /// key, the peer may have lost that with a restart, so another session is sought.
  void greet_again(const connection& peer, std::uint8_t key, time_point now, effects& out);
  void expire(time_point now, effects& out);
  [[nodiscard]] std::optional<time_point> next_deadline() const;
  /// Ends the sessions whose keys were removed. Others change to the key in use when they send next.
  void keep_only_present_keys();
  /// Ends all sessions: the next message to each peer begins a new one. Call this first.
  void begin_anew(start_id own);

private:
  using salt_type = detail::sealed_header::salt_type;

  /// A datagram from one address of this node to a peer's.
  struct route {
    std::uint64_t number = 0;
    endpoint peer;
    endpoint local;

    explicit route(const connection& to) noexcept : number{to.number}, peer{to.peer}, local{to.local} {}
    [[nodiscard]] connection to() const noexcept { return {number, peer, false, local}; }
    friend auto operator<=>(const route&, const route&) noexcept = default;
  };

  struct message {
    start_id receiver = 0;  // 0: whoever is at the address
    std::vector<std::byte> content;

    [[nodiscard]] bool may_reach(start_id peer) const noexcept { return receiver == 0 || receiver == peer; }
  };

  struct session {
    salt_type salt;
    std::uint8_t key;
    start_id peer;  // which issued the token
    cookie_token token;
    datagram_cipher cipher;
    std::uint64_t counter;  // of the last datagram
    std::uint64_t since;    // counter when the peer issued the token
    time_point began;
    message last;  // which the peer may not be able to open
  };

  /// The search for a new session.
  struct contact {
    salt_type salt;
    std::uint64_t hellos = 0;
    time_point last_hello;
    time_point next_hello;
    time_point wanted;       // when a message was sent last
    bool tries_all = false;  // the peer may not have the key of the present session
  };

  struct path {
    std::optional<session> current;
    std::optional<contact> next;
    std::deque<message> waiting;
    time_point sent;  // when a message was sent last
  };
  using place = std::map<route, path>::value_type;

  void seal(place& at, start_id receiver, bytes_view header, std::span<const bytes> body, effects& out);
  bool send_waiting(path& from, place& by, effects& out);
  void forget_sessions();
  [[nodiscard]] place* from_other_address(const place& at);
  [[nodiscard]] static bool is_worn(const session& by, time_point now) noexcept;
  [[nodiscard]] std::uint8_t key_for_hello(const path& by, time_point now) const noexcept;
  void begin_contact(place& at, time_point now);
  void greet(place& at, time_point now, effects& out);
  void plan(place& at, time_point when);
  void end_contact(place& at);
  bool begin_session(place& at, const detail::sealed_header& header, const cookie_token& token, time_point now,
                     effects& out);
  bool replace_token(place& at, const detail::sealed_header& header, const cookie_token& token, time_point now,
                     effects& out);

  const purpose_keys& keys_;
  const random_source& random_;
  const fresh_bits& fresh_;
  start_id own_id_ = 0;
  std::map<route, path> paths_;
  std::map<salt_type, place*> by_salt_;
  std::set<std::pair<time_point, route>> alarms_;
  std::vector<std::byte> scratch_;
};

}  // namespace artillery::tls
