#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "membership/maps/map_gossip.hpp"
#include "membership/maps/map_repair.hpp"

namespace artillery::membership {

/// Compares and fetches maps over streams. Both ends take turns: each frame answers the last one, and has the sender's
/// own requests. An empty frame ends the exchange.
///
/// The receiver of a long frame sends a *receipt* after each eighth of `stream_timeout`, which renews the sender's
/// timeout. A map is requested from a second member only if the first stream breaks, stalls, is slow to open or to
/// answer, or if the owner offers the map while it leaves.
class map_exchange {
public:
  struct parts {
    map_store& store;
    map_gossip& gossip;
    map_repair& repair;
    stream_table& streams;
  };
  /// A copy that another member has.
  struct offer {
    map_head head;
    node_id source;
    bool is_news = false;  ///< it is passed on by gossip; a repair is not
  };

  void compare_with(const node_id& peer);
  /// Fetches the copy if the store wants it, and then returns true.
  bool on_offer(const offer& offered, map_store& store, const step_context& step);
  /// Applies a delta, or fetches what it lacks.
  void on_delta(const map_delta& delta, const offer& from, parts with, const step_context& step);
  void on_frame(stream& by, const member_row& sender, const map_message& message, parts with, const step_context& step);
  /// Part of a long frame has arrived on this stream.
  void on_arriving(std::uint64_t number, stream_table& streams, const step_context& step);
  /// Returns when the frame on this stream began to arrive, if it comes in parts.
  [[nodiscard]] std::optional<time_point> arrival_on(std::uint64_t number) const noexcept;
  /// Opens streams, and sends the first frame on those that are up.
  void poll(parts with, const step_context& step);

  [[nodiscard]] bool is_idle() const noexcept { return sessions_.empty() && due_.empty(); }
  /// Whether an exchange runs whose other end has sent a frame.
  [[nodiscard]] bool is_transferring() const noexcept;
  /// Whether a comparison has ended that this node began with this map of its own, while it was leaving.
  [[nodiscard]] bool has_compared(const map_stamp& own) const noexcept { return own <= compared_; }
  [[nodiscard]] std::size_t held() const noexcept { return sessions_.size() + due_.size() + wanted_.size(); }
  void hash(detail::state_hash& into, time_point now) const;

private:
  struct session {
    node_id peer;
    bool is_own = false;    // this node has opened the stream
    bool compares = false;  // its next frame has the sums
    std::vector<offer> asked{};
    map_stamp own{};                           // of this node's map in those sums
    std::optional<std::uint32_t> fruitless{};  // the peer's digest, unless it has offered a copy that is wanted
    std::uint64_t revision = 0;                // of the store, when that digest arrived
    std::uint32_t turns = 0;                   // number of frames received
    std::optional<time_point> arrival{};       // of the first part of the next frame
    time_point confirmed_at{};                 // when this node sent its last turn or receipt
    bool is_moving = false;                    // a long frame is in transit, in either direction
  };

  [[nodiscard]] bool serves(const map_message& first, const step_context& step) const noexcept;
  [[nodiscard]] bool talks_to(const node_id& peer) const noexcept;
  [[nodiscard]] std::size_t own_sessions() const noexcept;
  [[nodiscard]] const stream* stream_for(std::uint64_t owner, stream_table& streams, const step_context& step) const;
  [[nodiscard]] bool open(const node_id& peer, bool compares, parts with, const step_context& step);
  void send_first(stream& by, parts with, const step_context& step);
  void choose_requests(session& in, parts with, const step_context& step);
  void take_answers(session& in, const map_message& message, parts with, const step_context& step);
  void take_offers(session& in, const member_row& sender, const map_message& message, parts with,
                   const step_context& step);
  void send(stream& by, map_message message, parts with, const step_context& step);
  void end(std::uint64_t number, parts with, const step_context& step);

  std::map<std::uint64_t, session> sessions_;  // by stream
  std::vector<node_id> due_;                   // members to compare with
  std::map<std::uint64_t, offer> wanted_;      // by owner; not yet requested
  map_stamp compared_;
};

}  // namespace artillery::membership
