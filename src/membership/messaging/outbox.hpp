#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <system_error>

#include "membership/step_context.hpp"
#include "membership/timers.hpp"

namespace artillery::membership {

/// Number of a sender's latest message numbers that the receiver remembers individually. A sender uses no number that
/// is this far above its oldest one without a receipt.
inline constexpr std::uint64_t message_window = 256;
/// All topics of a member, and all members, share these multiples of the limits for one topic.
inline constexpr std::size_t member_limit_factor = 2;
inline constexpr std::size_t total_limit_factor = 8;

/// A reliable message that is not confirmed yet.
struct waiting_message {
  std::uint64_t call = 0;      ///< 0: no caller waits for the result
  std::uint64_t question = 0;  ///< see `direct`
  std::string topic{};
  bytes payload{};
  time_point deadline{};
  bool is_excess = false;  ///< it is above the limits, and was accepted because of `send_options::wait_for_room`

  // set by the outbox
  bool was_parked = false;
  std::uint32_t said = 0;    ///< on how many streams; it may have arrived over any that did not deny it
  std::uint64_t order = 0;   ///< of the calls
  std::uint64_t number = 0;  ///< 0: not sent in this round
};

/// What waiting messages use of the limits.
struct send_load {
  std::size_t count = 0;
  std::size_t bytes = 0;
  std::size_t excess = 0;  ///< these messages are not in `count` and `bytes`

  send_load& operator+=(const send_load& other) noexcept;
  send_load& operator-=(const send_load& other) noexcept;
  [[nodiscard]] std::size_t messages() const noexcept { return count + excess; }
};

/// The reliable messages to one process of a member: their limits, their order, and their results.
///
/// Messages are sent in *rounds*, each in the order of the calls. If a queue of the receiver refuses a message, it
/// refuses all later ones of that round, so none overtakes. The sender *parks* the messages of a refused topic, and
/// continues with the other topics. The next round begins with the parked messages, once all receipts have arrived.
class outbox {
public:
  /// `total`: the load of all members.
  [[nodiscard]] bool has_room(const waiting_message& what, const send_load& total, const config& limits) const;
  void add(waiting_message&& what);

  /// Ends the messages whose deadlines have passed, and begins a round that is due. Returns true if there are messages
  /// that need a stream.
  [[nodiscard]] bool advance(const step_context& step);
  /// Returns the next message to send on the stream, and counts it as sent. Returns null if there is none for now.
  [[nodiscard]] const waiting_message* next();
  [[nodiscard]] std::uint64_t round() const noexcept { return round_; }

  void on_receipt(const receipt& m, const step_context& step);
  /// The messages without a receipt must be sent again.
  void on_stream_lost();
  void request_round() noexcept;
  /// Ends each message for which `error_of` returns an error.
  void fail_if(const std::function<std::error_code(const waiting_message&)>& error_of, const step_context& step);

  [[nodiscard]] const send_load& load() const noexcept { return load_; }
  [[nodiscard]] bool empty() const noexcept { return load_.messages() == 0; }
  void add_deadlines(earliest_deadline& first) const noexcept;
  void postpone(duration by) noexcept;
  void hash(detail::state_hash& into, time_point now) const;

private:
  using message_list = std::list<waiting_message>;
  struct topic_state {
    send_load load;
    std::uint64_t refused_in = 0;  ///< a round
  };

  [[nodiscard]] topic_state& topic_of(const waiting_message& m);
  void park_first(message_list& from);
  void park_refused_topics();
  void begin_round();
  void expire(const step_context& step);
  void finish(message_list& from, message_list::iterator which, std::error_code error, const step_context& step);

  message_list parked_;
  message_list in_flight_;  // on the present stream
  message_list queued_;     // those with numbers come first: they were sent on a stream that is lost
  std::size_t bytes_in_flight_ = 0;
  std::uint64_t window_ = message_window;  // grows from 1 after a refusal, so that few messages are sent in vain

  std::map<std::string, topic_state> topics_;
  topic_state answers_;
  send_load load_;

  std::uint64_t last_order_ = 0;
  std::uint64_t last_number_ = 0;
  std::uint64_t round_ = 1;
  bool is_round_due_ = false;
  std::optional<time_point> next_round_at_;
  std::optional<time_point> expires_at_;  // no message has an earlier deadline
};

}  // namespace artillery::membership
