#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "artillery/effects.hpp"

namespace artillery::net {

/// Why a guard does not pass on a datagram.
enum class datagram_refusal : std::uint8_t {
  malformed,      ///< not a datagram of artillery
  unencrypted,    ///< the sender has no key
  unknown_key,    ///< encrypted with a key that this node does not have
  forged,         ///< does not open with the key that it names
  unrecognised,   ///< encrypted for an earlier start of this node, or from another address: the peer sends it again
  replayed,       ///< received before, or too old to know
  wrong_time,     ///< to a group, and the clocks of both nodes differ by more than a minute
  over_limit,     ///< too many unknown senders
  other_receiver  ///< shows that an answer would reach another process than the one that asked: the answer is dropped
};

/// Time of an input.
struct guard_time {
  time_point now;
  duration since_1970;  ///< time of day, in UTC
};

/// Encrypts datagrams. A pure core: the time comes in, and datagrams go out.
class datagram_guard {
public:
  /// What the guard causes. Its functions must not call the guard.
  class effects {
  public:
    /// Sends these bytes over the network.
    virtual void send(const connection& to, bytes_view datagram) = 0;
    /// Passes on the contents of a datagram that a member has sent.
    virtual void deliver(const connection& from, const bytes& message) = 0;
    virtual void refuse(const connection& from, datagram_refusal why) = 0;

  protected:
    ~effects() = default;
  };

  virtual ~datagram_guard() = default;
  datagram_guard(const datagram_guard&) = delete;
  datagram_guard& operator=(const datagram_guard&) = delete;

  /// Sends a message of the core, now or after the first contact with this peer. If `to` is the connection of a
  /// delivered message, only the process that sent that message receives the answer.
  virtual void send(const connection& to, bytes_view header, std::span<const bytes> body, guard_time at,
                    effects& out) = 0;
  /// Takes a datagram from the network.
  virtual void receive(const connection& from, const bytes& datagram, guard_time at, effects& out) = 0;
  /// Sends a message to everybody on a network, such as a broadcast. The clocks of sender and receivers must agree to a
  /// minute.
  virtual void send_to_group(const connection& to, bytes_view header, std::span<const bytes> body, guard_time at,
                             effects& out) = 0;
  /// Takes a datagram that arrived at a socket for such messages.
  virtual void receive_from_group(const connection& from, const bytes& datagram, guard_time at, effects& out) = 0;

  virtual void expire(guard_time at, effects& out) = 0;
  [[nodiscard]] virtual std::optional<time_point> next_deadline() const = 0;

protected:
  datagram_guard() = default;
};

}  // namespace artillery::net
