#pragma once

#include <span>

#include "artillery/bytes.hpp"
#include "artillery/effects.hpp"

namespace artillery::net {

/// Sends datagrams. A driver has one port for each number that its core may use in a datagram's `connection`.
class datagram_port {
public:
  virtual ~datagram_port() = default;
  /// Sends one datagram to `to.peer`, from the address `to.local` of this machine if that is set. If the system cannot
  /// take it now, the datagram is queued, or dropped and counted. `header` is copied, `body` is shared.
  virtual void send(const connection& to, bytes_view header, std::span<const bytes> body) = 0;
  /// Stops sending and receiving for good. Further calls do nothing.
  virtual void close() noexcept = 0;

protected:
  datagram_port() = default;
  datagram_port(const datagram_port&) = delete;
  datagram_port& operator=(const datagram_port&) = delete;
};

}  // namespace artillery::net
