#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "artillery/endpoint.hpp"
#include "base/codec/sealed_datagram.hpp"
#include "net/datagram/datagram_guard.hpp"
#include "tls/datagram/contact_datagram.hpp"
#include "tls/datagram/datagram_cipher.hpp"
#include "tls/datagram/replay_window.hpp"
#include "tls/keys/purpose_keys.hpp"

namespace artillery::tls {

/// What this node knows of the senders of its datagrams. Unknown senders cost no memory.
class incoming_sessions {
public:
  incoming_sessions() = default;
  incoming_sessions(const incoming_sessions&) = delete;
  incoming_sessions& operator=(const incoming_sessions&) = delete;
  ~incoming_sessions() { wipe(own_secret_); }

  /// Ends all sessions. Call this first, with a new id and secret, so that datagrams for an earlier start do not open.
  void begin_anew(start_id own, const secret& own_secret) noexcept {
    own_id_ = own;
    own_secret_ = own_secret;
    all_.clear();
  }
  /// The token with which a sender can begin a session in the next half minute.
  [[nodiscard]] cookie_token token_for(const detail::sealed_header::salt_type& salt, const endpoint& from,
                                       time_point now) const {
    return token_of(salt, from, period_of(now));
  }
  /// Opens a datagram. `keys` must have its key. Returns why it does not open. `may_begin`: whether it may begin a
  /// session; to find out whether it does takes twenty times as long as to open a datagram of a session.
  [[nodiscard]] std::optional<net::datagram_refusal> open(const endpoint& from, const detail::sealed_header& header,
                                                          bytes_view datagram, const purpose_keys& keys, time_point now,
                                                          bool may_begin, bytes& message);
  /// Returns true if this sender has a session.
  [[nodiscard]] bool knows(const detail::sealed_header::salt_type& salt, const endpoint& from) const;
  /// Ends the sessions whose keys were removed. Copies of their datagrams do not open if the key is installed again.
  void keep_only(const purpose_keys& keys);

private:
  struct session {
    endpoint from;
    std::uint8_t key;
    std::optional<datagram_cipher> cipher;  // none once the key was removed
    replay_window window;
    time_point last_used;
  };

  std::optional<net::datagram_refusal> begin(const endpoint& from, const detail::sealed_header& header,
                                             bytes_view datagram, const purpose_keys& keys, time_point now,
                                             bytes& message, replay_window window = {});
  [[nodiscard]] static std::int64_t period_of(time_point now) noexcept;
  [[nodiscard]] cookie_token token_of(const detail::sealed_header::salt_type& salt, const endpoint& from,
                                      std::int64_t period) const;
  void forget_idle(time_point now);
  [[nodiscard]] bool make_room(time_point now);

  start_id own_id_ = 0;
  secret own_secret_{};
  std::map<detail::sealed_header::salt_type, session> all_;
  time_point looked_for_room_;
  time_point looked_for_idle_;
};

}  // namespace artillery::tls
