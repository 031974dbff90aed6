#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <system_error>
#include <utility>

#include "base/indexed.hpp"
#include "membership/messaging/intake.hpp"
#include "membership/messaging/outbox.hpp"
#include "membership/transport/datagram_channel.hpp"
#include "membership/transport/stream_table.hpp"

namespace artillery::membership {

/// Largest accepted jump above the highest number. Without a limit one forged message would make all later ones look
/// old.
inline constexpr std::uint64_t message_jump_max = std::uint64_t{1} << 20U;

/// Remembers which of a sender's numbers have arrived, so that a message is delivered at most once.
class seen_numbers {
public:
  enum class sight : std::uint8_t { fresh, seen, out_of_range };
  /// Remembers the number if it is fresh.
  sight see(std::uint64_t number) noexcept;
  /// Makes the number that was just seen fresh again.
  void forget(std::uint64_t number) noexcept { word(number) &= ~bit(number); }
  [[nodiscard]] std::uint64_t highest() const noexcept { return highest_; }
  void hash(detail::state_hash& into) const;

private:
  static constexpr std::size_t words = message_window / 64;
  [[nodiscard]] std::uint64_t& word(std::uint64_t number) noexcept { return seen_[number % message_window / 64]; }
  [[nodiscard]] static std::uint64_t bit(std::uint64_t number) noexcept { return std::uint64_t{1} << number % 64; }

  std::uint64_t highest_ = 0;
  std::array<std::uint64_t, words> seen_{};  // bit n % message_window is for number n
};

/// Direct messages between this node and one process of another member.
struct peer_messages {
  node_id key;
  std::uint64_t boot = 0;
  // outgoing
  std::uint64_t datagrams_sent = 0;
  outbox waiting;
  std::uint64_t stream = 0;  ///< 0: none
  std::optional<time_point> retry_at;
  // incoming
  seen_numbers datagrams_seen;
  seen_numbers frames_seen;
  seen_numbers queries_seen;
  round_state refusals;
};

/// Messages to one member: best effort by a datagram, reliable by frames with receipts. Each is delivered at most once.
class messages {
public:
  explicit messages(std::uint64_t hash_key) : rows_{hash_key} {}

  // --- sending ---
  struct submission {
    std::error_code error = {};
    std::optional<direct> datagram = {};  ///< the caller must send it; none: the message waits for a stream
    endpoint to = {};
    std::size_t size = 0;  ///< of the datagram, at most
  };
  /// See `core::send`.
  [[nodiscard]] submission submit(std::uint64_t call, const node_id& to, std::string&& topic, bytes&& payload,
                                  const send_options& how, datagram_channel& datagrams, const step_context& step);
  /// Queues a message that is sent over a stream.
  [[nodiscard]] std::error_code post(const member_row& row, waiting_message&& what, const step_context& step,
                                     bool waits_for_room = false);
  /// Drops a message that is above the limits, unless it is on its way.
  void withdraw(std::uint64_t call, const node_id& to, const step_context& step);
  /// Runs after every input: ends the messages that can no longer arrive, and sends those that can be sent.
  void poll(stream_table& streams, datagram_channel& datagrams, const step_context& step);
  /// Handles a receipt that is a datagram: `verdict::renumber` for best-effort messages, or `verdict::has_room`.
  void on_receipt(const endpoint& from, const receipt& m, const step_context& step);
  void on_receipt(stream& by, const receipt& m, stream_table& streams, const step_context& step);
  void give_up_all(std::error_code error, const step_context& step);
  /// Ends all messages that may have arrived. Under a later boot of this node, receivers could not recognise
  /// duplicates.
  void give_up_spoken(const step_context& step);

  // --- receiving ---
  void set_queues(queue_lookup queues) { intake_.set_queues(std::move(queues)); }
  /// Delivers a message. If it is a new answer to a query, returns its sender instead; otherwise null.
  [[nodiscard]] const member_row* on_direct(const endpoint& from, const direct& m, datagram_channel& datagrams,
                                            const step_context& step);
  [[nodiscard]] const member_row* on_direct(stream& by, const direct& m, stream_table& streams,
                                            const step_context& step);
  /// Call this after one or more frames. Sends one receipt for all their messages.
  void end_read(stream_table& streams, const step_context& step);
  /// True if a frame with a message has arrived since `end_read`.
  [[nodiscard]] bool is_reading() const noexcept { return read_stream_.has_value(); }
  /// Records the number of a direct query. Returns false if it has arrived before, or is out of range.
  [[nodiscard]] bool accept_query(const member_row& sender, std::uint64_t number, const step_context& step);

  void forget(const node_id& id, const step_context& step);
  [[nodiscard]] send_load load() const noexcept;
  void add_deadlines(earliest_deadline& first) const noexcept;
  void postpone(duration by) noexcept;
  void hash(detail::state_hash& into, time_point now) const;

private:
  struct reception {
    verdict what = verdict::taken;
    std::uint64_t highest = 0;
    const member_row* answered_by = nullptr;
  };
  [[nodiscard]] reception receive(const direct& m, bool by_stream, const step_context& step);
  /// The messages to and from a member's present process. Messages for an earlier process fail.
  peer_messages& peer(const node_id& id, std::uint64_t boot, const step_context& step);
  [[nodiscard]] peer_messages* on_stream(std::uint64_t stream) noexcept;
  void send_receipt(stream_table& streams, const step_context& step);

  detail::indexed<peer_messages, detail::node_id_hash> rows_;
  intake intake_;
  std::optional<std::uint64_t> read_stream_;
  std::optional<receipt> owed_;  // on that stream
  bool may_be_busy_ = false;     // false: no message waits and no stream is open, so there is nothing to search
};

}  // namespace artillery::membership
