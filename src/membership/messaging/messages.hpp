#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "base/indexed.hpp"
#include "membership/transport/datagram_channel.hpp"
#include "membership/transport/stream_table.hpp"

namespace artillery::membership {

/// Number of a sender's latest message numbers that are remembered individually. A sender accepts no new reliable
/// message whose number would be this far above its oldest waiting one.
inline constexpr std::uint64_t message_window = 256;
/// Largest accepted jump above the highest number. Without a limit one forged message would make all later ones look
/// old.
inline constexpr std::uint64_t message_jump_max = std::uint64_t{1} << 20U;
/// Most payload bytes that are sent to one member before their receipts arrive. A single larger message is allowed.
inline constexpr std::size_t message_bytes_unheard_max = std::size_t{256} << 10U;

/// Remembers which of a sender's numbers have arrived, so that a message is delivered at most once.
class seen_numbers {
public:
  enum class sight : std::uint8_t { fresh, seen, out_of_range };
  /// Remembers the number if it is fresh.
  sight see(std::uint64_t number) noexcept;
  [[nodiscard]] std::uint64_t highest() const noexcept { return highest_; }
  void hash(detail::state_hash& into) const;

private:
  static constexpr std::size_t words = message_window / 64;
  std::uint64_t highest_ = 0;
  std::array<std::uint64_t, words> seen_{};  // bit n % message_window is for number n
};

/// A reliable message that has no receipt yet.
struct waiting_message {
  std::uint64_t call = 0;  ///< 0: no caller waits for the result
  std::uint64_t number = 0;
  std::uint64_t question = 0;  ///< see `direct`
  std::string topic;
  bytes payload;
  time_point deadline;
  std::uint32_t said = 0;  ///< on how many streams; it may have arrived over any that did not deny it
};

/// Direct messages between this node and one process of another member.
struct peer_messages {
  node_id key;
  std::uint64_t boot = 0;
  // outgoing
  std::uint64_t datagrams_sent = 0;
  std::uint64_t frames_sent = 0;
  std::deque<waiting_message> waiting;
  std::size_t unheard = 0;   ///< number of leading messages already sent on this stream
  std::uint64_t stream = 0;  ///< 0: none
  std::optional<time_point> retry_at;
  // incoming
  seen_numbers datagrams_seen;
  seen_numbers frames_seen;
  seen_numbers queries_seen;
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
  [[nodiscard]] submission submit(std::uint64_t call, const node_id& to, std::string topic, bytes payload,
                                  const send_options& how, datagram_channel& datagrams, const step_context& step);
  /// Queues a message that is sent over a stream.
  [[nodiscard]] std::error_code post(const member_row& row, waiting_message what, const step_context& step);
  /// Runs after every input: ends the messages that can no longer arrive, and sends those that can be sent.
  void poll(stream_table& streams, const step_context& step);
  /// Handles a receipt for a datagram: its number was out of range, so the next ones continue above `highest`.
  void on_receipt(const endpoint& from, const receipt& m, const step_context& step);
  void on_receipt(stream& by, const receipt& m, stream_table& streams, const step_context& step);
  void give_up_all(std::error_code error, const step_context& step);
  /// Ends all messages that may have arrived. Under a later boot of this node, receivers could not recognise
  /// duplicates.
  void give_up_spoken(const step_context& step);

  // --- receiving ---
  /// Delivers a message. If it is a new answer to a query, returns its sender instead; otherwise null.
  [[nodiscard]] const member_row* on_direct(const endpoint& from, const direct& m, datagram_channel& datagrams,
                                            const step_context& step);
  [[nodiscard]] const member_row* on_direct(stream& by, const direct& m, stream_table& streams,
                                            const step_context& step);
  /// Records the number of a direct query. Returns false if it has arrived before, or is out of range.
  [[nodiscard]] bool accept_query(const member_row& sender, std::uint64_t number, const step_context& step);

  void forget(const node_id& id, const step_context& step);
  [[nodiscard]] std::size_t waiting() const noexcept { return waiting_; }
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
  /// Ends the message of this number, if it waits.
  void finish(peer_messages& with, std::uint64_t number, std::error_code error, const step_context& step);
  /// Ends the message of this number: the receiver says that it is not the addressee.
  void deny(peer_messages& with, std::uint64_t number, const step_context& step);
  /// Ends all messages that wait for the member: with `outcome_unknown` if they may have arrived, else with `error`.
  void give_up(peer_messages& with, std::error_code error, const step_context& step);
  /// Ends the messages whose deadlines have passed.
  void expire(const step_context& step);
  /// All waiting messages must be sent again, with numbers above `highest`.
  static void renumber(peer_messages& with, std::uint64_t highest);
  /// Members with waiting messages or an open stream.
  [[nodiscard]] std::vector<node_id> busy();
  void drop(peer_messages& from, std::size_t position, std::error_code error, const step_context& step);

  detail::indexed<peer_messages, detail::node_id_hash> rows_;
  std::size_t waiting_ = 0;
  std::size_t waiting_bytes_ = 0;
  bool may_be_busy_ = false;  // false: no message waits and no stream is open, so there is nothing to search
};

}  // namespace artillery::membership
