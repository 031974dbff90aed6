#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "chains/placement/disk_room.hpp"
#include "chains/placement/host_list.hpp"
#include "chains/table/rows.hpp"

namespace artillery::chains {

/// A new `wanted` row.
struct planned_move {
  std::size_t chain = 0;
  std::vector<node_id> nodes;
};

/// The copies for which no disk has room.
struct space_shortage {
  std::size_t copies = 0;
  std::uint64_t bytes = 0;  ///< that the disks lack for them together
};

/// Counts what the table wants at each node, and finds the next change by the rules of placement
/// (docs/internals/sharding.md). It keeps references to its arguments.
class placement {
public:
  /// Nodes that have been absent since `lost_before` are replaced. So are those with trouble since `unfit_before`.
  placement(const table_rows& table, const host_list& hosts, time_point lost_before,
            time_point unfit_before = time_point::min());

  /// Chooses the nodes of a chain that has none. Returns nothing if there are too few with room.
  [[nodiscard]] std::optional<planned_move> place(std::size_t chain) const;
  [[nodiscard]] std::optional<planned_move> next_move() const;
  /// Counts a move as begun. Its chain gets no other one from this object.
  void begin(const planned_move& move);

  /// Plans all moves away from this node and from the drained ones, and counts them as begun.
  [[nodiscard]] space_shortage plan_drain(const node_id& node);
  /// Returns the copies that are due, but that no move can make for a lack of disk space.
  [[nodiscard]] space_shortage shortage() const;

  /// Whether so many nodes are absent that this may be one side of a network partition. Replicas then move only for
  /// repairs and drains, and no node is forgotten.
  [[nodiscard]] bool is_frozen() const noexcept;

private:
  struct node_load {
    std::string zone;
    bool is_present = false;
    bool is_draining = false;
    std::vector<std::size_t> chains{};
    std::size_t heads = 0;
    std::size_t moves = 0;
    bool has_replica = false;  // in any view, wanted or not
    host_fitness fitness = host_fitness::fit;
    bool needs_relief = false;  // its trouble has lasted
    const node_row* row = nullptr;

    [[nodiscard]] bool has_stalled(std::size_t chain) const { return row != nullptr && row->stalls.contains(chain); }
    [[nodiscard]] bool has_disk() const noexcept { return row != nullptr && row->free_bytes; }
    [[nodiscard]] bool has_room() const noexcept;
    [[nodiscard]] bool is_busy() const noexcept;
  };
  struct chain_load {
    std::vector<node_id> nodes;
    bool is_moving = false;
    bool is_planned = false;
  };

  [[nodiscard]] std::optional<planned_move> drop_copies() const;
  [[nodiscard]] std::optional<planned_move> cancel_move() const;
  [[nodiscard]] std::optional<planned_move> abandon_move() const;
  [[nodiscard]] std::optional<planned_move> add_copy() const;
  [[nodiscard]] std::optional<planned_move> replace_node() const;
  [[nodiscard]] std::optional<planned_move> relieve_node() const;
  [[nodiscard]] std::optional<planned_move> spread_over_zones() const;
  [[nodiscard]] std::optional<planned_move> balance_replicas() const;
  [[nodiscard]] std::optional<planned_move> balance_heads() const;

  [[nodiscard]] bool leaves_room(const std::vector<node_id>& taken) const;
  [[nodiscard]] std::vector<node_id> emptiest(std::size_t count) const;
  [[nodiscard]] std::vector<const node_load*> possible_targets() const;
  [[nodiscard]] bool is_fit(const node_id& node, std::size_t chain) const;
  [[nodiscard]] bool has_space(const node_load& node, std::size_t chain) const;
  [[nodiscard]] bool takes_copy(const node_id& node, std::size_t chain) const;
  [[nodiscard]] std::uint64_t least_missing(std::size_t chain) const;
  [[nodiscard]] bool is_below_floor(std::size_t chain, const node_id& absent) const;
  [[nodiscard]] bool loses_last_disk(const node_id& from, const node_id& to, const std::vector<node_id>& others) const;
  [[nodiscard]] bool must_go(const node_id& node, std::size_t chain) const;
  [[nodiscard]] std::size_t in_zone_of(const node_id& node, const std::vector<node_id>& others) const;
  [[nodiscard]] std::optional<node_id> best_partner(std::size_t chain, const std::vector<node_id>& others,
                                                    const node_id& instead_of, bool is_urgent = false) const;
  [[nodiscard]] std::optional<planned_move> make_room(std::size_t chain, const node_id& instead_of) const;
  [[nodiscard]] std::optional<planned_move> displace(const node_id& from, const node_id& leaving) const;
  [[nodiscard]] std::optional<planned_move> keep_replica(std::size_t chain, const node_id& absent) const;
  [[nodiscard]] std::optional<planned_move> move(std::size_t chain, const node_id& from, const node_id& to) const;
  [[nodiscard]] std::vector<node_id> with_best_head(std::vector<node_id> nodes) const;
  [[nodiscard]] std::vector<node_id> others_than(const node_id& node, std::size_t chain) const;
  void count(std::size_t chain, bool adds);

  const table_rows& table_;
  const host_list& hosts_;
  time_point lost_before_;
  time_point unfit_before_;
  std::map<node_id, node_load> nodes_;
  std::map<std::size_t, chain_load> chains_;
  std::size_t members_ = 0;  // nodes that are not drained, and are present or hold a chain
  std::size_t absent_ = 0;   // of these
  disk_room room_;
};

}  // namespace artillery::chains
