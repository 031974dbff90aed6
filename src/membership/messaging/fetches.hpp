#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "membership/messaging/user_events.hpp"
#include "membership/transport/stream_table.hpp"

namespace artillery::membership {

/// Number of streams tried for one event before fetching it is given up.
inline constexpr std::uint32_t fetch_attempts_max = 8;
/// Likewise, if datagrams pass to the members that were tried, but no streams open.
inline constexpr std::uint32_t fetch_attempts_blocked = 4;
/// Number of probe timeouts after which another member is tried if the stream has not opened.
inline constexpr int fetch_open_timeouts = 4;
/// Number of members remembered per event that sent its notice, and so have the event.
inline constexpr std::size_t fetch_sources_max = 4;

/// An event that a notice announced and that has not arrived yet.
struct fetch {
  node_id origin;
  std::uint64_t boot = 0;
  std::uint64_t number = 0;
  std::vector<endpoint> sources;
  std::uint32_t attempts = 0;
  std::uint64_t stream = 0;  ///< 0: none
  bool asked = false;        ///< the request was sent on this stream
  bool announced = false;    ///< a notice showed that a source has the event
  std::optional<time_point> next_at;

  [[nodiscard]] bool given_up() const noexcept { return stream == 0 && attempts >= fetch_attempts_max; }
};

/// Returns the size of the largest payload of an event, whether it is gossiped or fetched.
[[nodiscard]] std::size_t broadcast_size_max(const config& settings, std::string_view topic) noexcept;
/// True if all members can receive and pass on such an event. `group` is empty if the event is for all members.
[[nodiscard]] bool fits_broadcast(const tag_map& group, std::string_view topic, std::size_t payload_size,
                                  const step_context& step) noexcept;

/// Events that are too large for a datagram: a notice announces them, and its receivers fetch them over a stream.
class fetches {
public:
  /// Adds an event that only its origin is known to have had. Returns null if `fetches_max` events are already wanted.
  fetch* want(const node_id& origin, std::uint64_t boot, std::uint64_t number);
  /// Handles a notice: `from` has the event, and its payload must be fetched.
  void on_notice(const member_row& origin, const event_record& notice, const endpoint& from, user_events& events,
                 const step_context& step);
  /// Runs after every input. Stops the fetches of events that arrived or are no longer missing. If a stream did not
  /// bring an event, it is fetched from the next source. The origin is one of the sources. `is_cut_off`: no streams
  /// open from this node to any member.
  void poll(const user_events& events, bool is_cut_off, stream_table& streams, const step_context& step);
  /// While an announced event is being fetched, the later events wait for it and no `gap` is reported.
  void delay_gaps(user_events& events, time_point now) const;
  static void on_request(stream& by, const event_request& m, const user_events& events, stream_table& streams,
                         const step_context& step);
  /// Returns the event among the items that was requested on the stream `number`, or null.
  [[nodiscard]] event_record* on_reply(std::uint64_t number, items& what, const step_context& step) const;

  void add_deadlines(earliest_deadline& first) const noexcept;
  void postpone(duration by) noexcept {
    for (fetch& f : all_) postpone_timer(f.next_at, by);
  }
  [[nodiscard]] std::size_t size() const noexcept { return all_.size(); }
  void hash(detail::state_hash& into, time_point now) const;

private:
  void begin(fetch& f, bool is_cut_off, stream_table& streams, const step_context& step);
  [[nodiscard]] std::size_t under_way() const noexcept;

  std::vector<fetch> all_;  ///< oldest first
};

}  // namespace artillery::membership
