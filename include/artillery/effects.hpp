#pragma once

#include <compare>
#include <cstdint>
#include <span>
#include <string_view>

#include "artillery/bytes.hpp"
#include "artillery/detail/enum_names.hpp"
#include "artillery/endpoint.hpp"
#include "artillery/node_id.hpp"

namespace artillery {

/// What a node may do by its certificate (artillery/certificates.hpp).
enum class certified_role : std::uint8_t {
  any,      ///< there is no certificate
  replica,  ///< may do everything
  member,   ///< may take part in membership, and use a chain as a client
  client,   ///< may read and write
  observer  ///< may read
};

/// Who a peer is by its certificate.
struct certified_peer {
  certified_role role = certified_role::any;  ///< what the peer may do
  node_id node{};                             ///< none: any node
};

/// Identifies the source or destination of a message: a datagram socket with the peer's address, or a framed stream.
///
/// Streams that this node opened have odd numbers. The protocol core chooses these numbers in ascending order from 1,
/// and never reuses one. Streams that this node accepted have even numbers, which the driver of the core chooses. For a
/// datagram, `number` identifies the network interface. 0 means the node's only socket.
struct connection {
  std::uint64_t number = 0;  ///< of the stream, or of a datagram's network interface
  endpoint peer;             ///< address of the other end
  bool is_stream = false;    ///< false for a datagram
  /// Address of this machine that the messages arrive at and leave from, if it is known. `operator==` ignores it. Send
  /// a datagram's answer to the `connection` that it came from, so that it leaves from the address that was asked.
  endpoint local = {};
  /// What a stream's certificate says about the peer. With keys, also who sent a datagram. `operator==` ignores it.
  certified_peer certified = {};

  /// Returns the connection for datagrams to or from `peer`.
  [[nodiscard]] static constexpr connection datagram(const endpoint& peer, std::uint64_t interface = 0) noexcept {
    return {interface, peer, false, {}};
  }
  /// Returns the connection for the stream with this number.
  [[nodiscard]] static constexpr connection stream(std::uint64_t number, const endpoint& peer = {}) noexcept {
    return {number, peer, true, {}};
  }
  /// Returns true for a stream that this node opened.
  [[nodiscard]] constexpr bool outgoing() const noexcept { return is_stream && number % 2 == 1; }

  /// Compares `number`, `peer` and `is_stream` only.
  friend constexpr bool operator==(const connection& a, const connection& b) noexcept {
    return a.number == b.number && a.peer == b.peer && a.is_stream == b.is_stream;
  }
};

/// State of a stream.
enum class link_state : std::uint8_t {
  up,    ///< the stream is connected: frames can be sent
  down,  ///< the stream broke, was refused, or was closed by the peer; its number is no longer valid
  /// The send queue exceeded its high mark. Further frames are still queued, but the stream goes down when the queue
  /// reaches its limit.
  congested,
  writable  ///< the send queue drained to its low mark
};

/// Progress of a long frame on a stream. A core receives a frame only when the frame is complete. Until then,
/// `transfer` shows that the peer is alive.
enum class transfer : std::uint8_t {
  arriving,  ///< this node received another part of a frame
  leaving    ///< the peer received another part of this node's send queue
};

/// Identifies one `persist` call, until `completed` reports its result.
using operation = std::uint64_t;

/// Interface through which a protocol core sends messages, manages streams and stores data. An implementation carries
/// out the calls in order. The implementation must not call the core during a call. Spans passed to the implementation
/// are valid only during the call. To keep a message for longer, copy its header and the `bytes` objects of its body;
/// the body's memory is then shared.
class network_effects {
public:
  virtual ~network_effects() = default;

  /// Sends one message: a datagram, or one frame on a stream. The driver adds the length of a frame. The call copies
  /// `header` and shares the memory of `body`. A message to a stream that is not connected is dropped.
  virtual void send(const connection& to, bytes_view header, std::span<const bytes> body) = 0;
  /// Overload that copies the whole message.
  void send(const connection& to, bytes_view message) { send(to, message, {}); }

  /// Connects a new stream to `to`. `number` must be odd and not used before. The core then receives `link_state::up`
  /// or `link_state::down` for the stream.
  virtual void open(std::uint64_t number, const endpoint& to) = 0;

  /// Closes a stream after all frames that were already sent on it. The peer receives `link_state::down`, but this
  /// node's core receives no notification.
  virtual void close(std::uint64_t number) = 0;

  /// Stores the concatenated `slices` durably. The core then receives `completed` with `op` and the result. Cores
  /// without persistent state never call `persist`.
  virtual void persist(operation op, std::span<const bytes> slices) = 0;

protected:
  network_effects() = default;
  network_effects(const network_effects&) = default;
  network_effects& operator=(const network_effects&) = default;
};

/// Effects of a core that also reports events of type `Event` to its user.
template <class Event>
class effects : public network_effects {
public:
  /// Passes an event to the core's user, in order with the other effects.
  virtual void deliver(Event event) = 0;
};

/// Returns the name of an enumerator.
template <class = void>
[[nodiscard]] constexpr std::string_view to_string(
    detail::enumerator_of<certified_role, link_state, transfer> value) noexcept {
  return value.name;
}

}  // namespace artillery
