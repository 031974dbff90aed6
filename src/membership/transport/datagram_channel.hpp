#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "membership/step_context.hpp"
#include "membership/swim/byte_budget.hpp"
#include "membership/transport/stream_table.hpp"

namespace artillery::membership {

/// Number of datagrams that wait for their streams. Further ones are dropped.
inline constexpr std::size_t wrapped_max = 64;

/// Builds and sends datagrams: chooses their size and source address, and counts their bytes. Datagrams to a member
/// that they do not reach are also *wrapped*, which means sent over a stream.
class datagram_channel {
public:
  /// `settings` are the user's, with the keys.
  explicit datagram_channel(const config& settings);

  [[nodiscard]] read_message read(bytes_view datagram) const { return read_datagram(datagram, cluster_); }

  // --- building: all writers share one buffer, so finish a datagram before other code may send ---
  /// Most datagrams have a size that reaches every member. Larger events are left to those with another limit.
  [[nodiscard]] datagram_writer begin(const message_body& body);
  [[nodiscard]] datagram_writer begin(const message_body& body, std::size_t limit);

  // --- sending ---
  void send(const connection& to, datagram_writer& writer, const step_context& step);
  void send(const endpoint& to, datagram_writer& writer, const step_context& step) { send(way_to(to), writer, step); }
  /// Sends a message without items to an `endpoint` or a `connection`.
  template <class Receiver>
  void send(const Receiver& to, const message_body& body, const step_context& step) {
    datagram_writer writer = begin(body);
    send(to, writer, step);
  }
  void send_with_own_claim(const endpoint& to, const message_body& body, const step_context& step);

  // --- source addresses ---
  /// See `core::send_from`.
  void send_from(const endpoint& address) noexcept { source_ = address; }
  /// Sets where the message came from that is being handled. Reset it afterwards.
  void reply_to(const connection& from) noexcept { asked_ = from; }
  /// Answers leave from the address that was asked, since the other node ignores answers from any other. With keys,
  /// only the process that asked receives them.
  [[nodiscard]] connection way_to(const endpoint& to) const;

  // --- sizes: large datagrams are sent only while pings of that size are answered ---
  /// True if a datagram of this size passes through practically every network.
  [[nodiscard]] bool is_small(std::size_t size) const noexcept { return size <= size_safe_; }
  [[nodiscard]] std::size_t safe_size() const noexcept { return std::min(size_max_, size_safe_); }
  /// Returns the size of the largest datagram that reaches all of these addresses, as far as this node knows.
  [[nodiscard]] std::size_t room_to(const std::vector<endpoint>& targets, const step_context& step) const;
  /// Like `room_to`, for a repair. The missing data may have been lost because of its size, so only a measured path
  /// counts.
  [[nodiscard]] std::size_t room_for_repair(const endpoint& to, const step_context& step) const;

  // --- the limit on bytes per second ---
  void refill(time_point now) noexcept { budget_.refill(now); }
  [[nodiscard]] const byte_budget& budget() const noexcept { return budget_; }
  /// Number of datagrams that may answer a summary now, besides the list.
  [[nodiscard]] std::uint32_t repair_allowance() const noexcept;

  // --- datagrams over streams ---
  void wrap(const member_row& to, bytes_view datagram, counters& counted);
  /// Runs after every input: sends the wrapped datagrams whose streams are up, and opens streams for the others.
  void flush_wrapped(stream_table& streams, const step_context& step);
  /// Drops the wrapped datagrams for a member whose stream broke. Like other datagrams, they may be lost.
  void drop_wrapped(const node_id& to);

  [[nodiscard]] std::size_t held() const noexcept { return wrapped_.size(); }
  /// Leaves out the source addresses, which influence no decision.
  void hash(detail::state_hash& into, time_point now) const {
    budget_.hash(into, now);
    into.add(wrapped_.size());
  }

private:
  /// A datagram that waits for its stream.
  struct wrapped_datagram {
    node_id to;
    bytes datagram;
  };

  std::uint32_t cluster_;
  std::size_t size_safe_;  ///< before encryption, like `size_max_`
  std::size_t size_max_;
  endpoint group_;
  endpoint source_;
  connection asked_;
  byte_budget budget_;
  std::vector<wrapped_datagram> wrapped_;
  std::vector<std::byte> buffer_;
};

}  // namespace artillery::membership
