#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <system_error>

#include "artillery/bytes.hpp"
#include "artillery/effects.hpp"

namespace artillery::net {

/// Encrypts one TCP connection. It has no socket: the stream passes it what arrived, and sends what it produces.
/// Once the peer is proven, the guard may move to another thread.
class stream_guard {
public:
  virtual ~stream_guard() = default;
  stream_guard(const stream_guard&) = delete;
  stream_guard& operator=(const stream_guard&) = delete;

  /// Takes bytes from the network, which must stay valid until `read` returns 0. Continues the handshake until the peer
  /// is proven. An error says why the peer is not trusted. Send `outgoing` even then, since it tells the peer.
  [[nodiscard]] virtual std::error_code receive(bytes_view arrived) = 0;
  /// Decrypts what arrived. Returns the number of bytes in `into`; 0: none are left. An error ends the stream.
  [[nodiscard]] virtual std::size_t read(std::span<std::byte> into, std::error_code& error) = 0;
  /// Encrypts bytes of the stream. Call it only when the peer is proven.
  [[nodiscard]] virtual std::error_code write(std::span<const bytes_view> pieces) = 0;

  /// What the stream has to send to the network now, for the handshake, too. Valid until the next call.
  [[nodiscard]] virtual bytes_view outgoing() const noexcept = 0;
  /// The first `count` bytes of `outgoing` were sent.
  virtual void sent(std::size_t count) noexcept = 0;

  /// Whether the peer has proven that it has a key. Nothing that it sent is passed on before.
  [[nodiscard]] virtual bool is_proven() const noexcept = 0;
  /// Whether a peer whose key is refused will connect again at once, and offer another key.
  [[nodiscard]] virtual bool peer_has_another_key() const noexcept = 0;
  /// What the certificate of a proven peer says, if it has one.
  [[nodiscard]] virtual certified_peer peer() const noexcept = 0;

protected:
  stream_guard() = default;
};

/// Makes the guards for all streams of one object, on its strand. A stream that leads back to the same object is
/// refused.
class stream_guards {
public:
  virtual ~stream_guards() = default;
  stream_guards(const stream_guards&) = delete;
  stream_guards& operator=(const stream_guards&) = delete;

  /// Makes the guard of a stream that a peer has opened.
  [[nodiscard]] virtual std::unique_ptr<stream_guard> accept() = 0;
  /// Makes the guard of a stream to a peer. `refused`: number of keys that this peer has refused just now with
  /// `errc::unknown_key`. The guard offers the next one.
  [[nodiscard]] virtual std::unique_ptr<stream_guard> connect(std::size_t refused) = 0;
  /// Returns the number of keys that can be offered, at least 1.
  [[nodiscard]] virtual std::size_t offers() = 0;

protected:
  stream_guards() = default;
};

}  // namespace artillery::net
