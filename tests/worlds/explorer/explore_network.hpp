#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/effects.hpp"
#include "base/state_hash.hpp"

namespace artillery::sim {

/// Joins the parts of a frame.
[[nodiscard]] bytes joined(bytes_view header, std::span<const bytes> body);

/// The network between the nodes of a small set-up, as a value. It contains all messages in transit, so that the
/// explorer can choose which one arrives next. A stream keeps its order in each direction; datagrams have no order.
/// Nodes are numbered from 0.
class explore_network {
public:
  struct arrival {
    enum class kind : std::uint8_t { up, frame, down };
    kind what = kind::frame;
    bytes content;  // of a frame
    std::uint64_t hash = 0;
  };
  struct stream {
    std::uint64_t number = 0;    // given by its opener
    std::uint64_t accepted = 0;  // given by its acceptor
    std::uint8_t opener = 0;
    std::uint8_t acceptor = 0;
    std::vector<arrival> to[2];     // [0]: towards the opener, [1]: towards the acceptor
    bool over[2] = {false, false};  // this end has closed it, or has been notified that it is down

    [[nodiscard]] std::uint8_t node(std::size_t end) const noexcept { return end == 0 ? opener : acceptor; }
    /// Returns the connection by which the node at this end knows the stream.
    [[nodiscard]] connection as_seen_at(std::size_t end) const noexcept;
  };
  struct datagram {
    std::uint8_t from = 0;
    std::uint8_t to = 0;
    bytes content;
    std::uint64_t hash = 0;
  };

  /// `reuses_names`: an acceptor's number for a stream is free again once the stream has ended, and only the order of
  /// the openers' numbers counts. So a node that opens streams again and again returns to the same states.
  explicit explore_network(bool reuses_names = false) noexcept : reuses_names_{reuses_names} {}

  [[nodiscard]] static endpoint address_of(std::size_t node) noexcept;
  [[nodiscard]] static std::uint8_t node_at(const endpoint& at) noexcept;

  // --- actions of nodes ---
  void open(std::uint8_t opener, std::uint64_t number, std::uint8_t acceptor);
  void close(std::uint8_t node, std::uint64_t number);
  void send(std::uint8_t node, const connection& to, bytes message);

  // --- events ---
  /// Removes and returns the first message in transit to one end of a stream. There must be one.
  arrival take(std::size_t stream, std::size_t end);
  datagram take_datagram(std::size_t which);
  void duplicate_datagram(std::size_t which) { datagrams_.push_back(datagrams_[which]); }
  /// Breaks a stream. It keeps this many of the messages in transit in each direction. Both ends are notified after
  /// these.
  void cut(std::size_t stream, std::size_t kept_to_opener, std::size_t kept_to_acceptor);
  /// Removes a node. Its streams break, either after everything that it had sent on them or without it.
  void crash(std::uint8_t node, bool keeps_sent);
  /// Sets whether a node is down. Streams opened to it then get no answer (`silent`), or are refused.
  void set_down(std::uint8_t node, bool down, bool silent) noexcept;

  [[nodiscard]] const std::vector<stream>& streams() const noexcept { return streams_; }
  [[nodiscard]] const std::vector<datagram>& datagrams() const noexcept { return datagrams_; }
  [[nodiscard]] bool quiet() const noexcept;

  void hash(detail::state_hash& into) const;

private:
  struct end_of_stream {
    stream* at = nullptr;
    std::size_t end = 0;
  };
  [[nodiscard]] end_of_stream find(std::uint8_t node, std::uint64_t number) noexcept;
  static void end_way(std::vector<arrival>& way);
  static void hang_up(stream& at, std::size_t end);
  void forget_ended();
  [[nodiscard]] std::uint64_t name_for_acceptor(std::uint8_t opener, std::uint64_t number) const noexcept;
  static void hash(const stream& one, detail::state_hash& into);

  bool reuses_names_ = false;
  std::vector<stream> streams_;      // by opener and number
  std::vector<datagram> datagrams_;  // in no meaningful order
  std::uint32_t down_ = 0;           // one bit for each node
  std::uint32_t silent_ = 0;
};

}  // namespace artillery::sim
