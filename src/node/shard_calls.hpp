#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "artillery/node/types.hpp"
#include "node/life_cycle/leave_rule.hpp"

// What the core of a node and the core of its shards tell each other. The driver only carries it.
namespace artillery::detail {

/// One step of an operator's call: see `operator_sequence`.
struct shard_call {
  enum class kind : std::uint8_t {
    survey,
    check_stop,
    drain,
    cancel_drain,
    check_resize,
    resize,
    check_settled,
    recover
  };

  kind what = kind::survey;
  time_point deadline;
  node_id node{};          ///< to drain
  std::size_t copies = 0;  ///< of a resize
  recover_options recovery{};
};

/// What the shards of a leaving node must know to apply `next_leave_step`.
struct leave_notice {
  leave_manner manner = leave_manner::careful;
  bool is_overdue = false;
  bool is_vote_needed = false;     ///< by the root, without which no shard can move
  bool can_root_change = false;    ///< also false without a root
  std::vector<node_id> staying{};  ///< these have just answered that they stay
  std::vector<node_id> awaited{};  ///< these are silent, and have not said that they leave

  friend bool operator==(const leave_notice&, const leave_notice&) = default;
};

/// The verdict of all shards together.
struct departure_report {
  leave_notice judged;
  leave_step next = leave_step::go;
  bool has_withdrawn = false;  ///< the replicas have left their shards, or have had their time
  std::string remark{};        ///< what the shards wait for; or what they lack, if the node may go

  friend bool operator==(const departure_report&, const departure_report&) = default;
};

}  // namespace artillery::detail
