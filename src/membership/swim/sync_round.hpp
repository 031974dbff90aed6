#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "membership/maps/map_sharing.hpp"
#include "membership/transport/stream_table.hpp"

namespace artillery::membership {

/// One comparison with the longest-running members: first of the member list, then of the maps. These members are the
/// least likely to be joining themselves. The round uses only messages that earlier releases answer.
class sync_round {
public:
  enum class goal : std::uint8_t {
    fetch,   ///< this node has the maps that the partners offered
    deliver  ///< the partners are offered the map of this node
  };
  /// `contacts` have sent their views lately. They take over if several of the longest-running members do not answer.
  sync_round(goal wanted, std::vector<node_id> contacts) : goal_{wanted}, contacts_{std::move(contacts)} {}

  /// Handles a part of a view, after its claims. A fetch requests the view again if members are still missing.
  void on_view(const stream& by, const push_pull& part, const step_context& step);
  /// Handles a claim of a view that the `claim_screen` has held back.
  void on_screened(const node_id& sender, const claim& heard);
  /// Handles a frame about maps.
  void on_maps(const stream& by, const map_message& message);
  /// Opens the streams that are due. Returns true when the round is complete.
  [[nodiscard]] bool poll(map_sharing& maps, stream_table& streams, const step_context& step);
  void hash(detail::state_hash& into, time_point now) const;

private:
  struct awaited_map {
    map_stamp needed;  // of the first offer, so that a map that keeps changing does not prolong the round
    map_head newest;
  };
  struct partner {
    std::uint64_t view_stream = 0;
    bool has_sent_view = false;
    bool lacks_members = false;                       // despite the view on `view_stream`
    std::optional<std::vector<awaited_map>> awaited;  // none until it has answered a comparison
    std::optional<time_point> connecting_since;
    cooldown pause;
    int attempts = 0;

    [[nodiscard]] bool try_again(const step_context& step) noexcept;
    void observe(const stream* to, time_point now) noexcept;
  };

  [[nodiscard]] std::vector<const member_row*> candidates(const step_context& step) const;
  [[nodiscard]] bool poll_view(const member_row& row, stream_table& streams, const step_context& step);
  [[nodiscard]] bool poll_maps(const member_row& row, map_sharing& maps, stream_table& streams,
                               const step_context& step);

  goal goal_;
  std::vector<node_id> contacts_;
  std::map<node_id, partner> partners_;
  std::optional<std::uint64_t> viewed_on_;  // the stream of the last view; offers on earlier streams may be outdated
};

}  // namespace artillery::membership
