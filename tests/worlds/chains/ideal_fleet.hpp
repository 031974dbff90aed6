#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chains/placement/planner.hpp"
#include "worlds/chains/ideal_table.hpp"

namespace artillery::sim {

/// The production planner with an ideal table, ideal membership, and ideal chains: these follow the rows `wanted` by
/// one view in each tick, and take a second for a copy. Copyable.
class ideal_fleet {
public:
  static constexpr duration tick_length = std::chrono::milliseconds{100};
  static constexpr duration replace_after = std::chrono::seconds{3};

  ideal_fleet(std::size_t count, std::size_t copies);

  /// Returns the id of the new node.
  node_id add(const std::string& zone = {});
  /// Replaces a node by an empty one with the same name and address.
  node_id reimage(const node_id& node);
  void set_present(const node_id& node, bool is_present);
  /// The fleet is not at rest until the planner has had time to react.
  void set_fitness(const node_id& node, chains::host_fitness fitness);
  /// The planner must have registered the node.
  void set_draining(const node_id& node, bool is_draining);
  /// Likewise. A node with a stall does not join that chain.
  void change_row(const node_id& node, const std::function<void(chains::node_row&)>& change);
  void resize(std::size_t copies);

  void tick();
  /// Whether nothing has changed for so long that nothing will.
  [[nodiscard]] bool is_at_rest() const noexcept { return changed_at_ + replace_after + 4 * tick_length <= now_; }
  /// Returns false if the fleet is not at rest after an hour.
  [[nodiscard]] bool settle();
  /// Returns what the planner would write now.
  [[nodiscard]] chains::table_update plan() const { return chains::plan(rows_, hosts_, settings_, now_, 0); }

  [[nodiscard]] time_point now() const noexcept { return now_; }
  [[nodiscard]] const chains::settings& settings() const noexcept { return settings_; }
  [[nodiscard]] const ideal_table& table() const noexcept { return table_; }
  [[nodiscard]] const chains::table_rows& rows() const noexcept { return rows_; }
  [[nodiscard]] const chains::host_list& hosts() const noexcept { return hosts_; }
  [[nodiscard]] const std::vector<membership::member>& members() const noexcept { return members_; }
  [[nodiscard]] std::set<node_id> present() const;
  /// Number of chains that want this node.
  [[nodiscard]] std::size_t replicas_at(const node_id& node) const;
  /// How often the planner has wanted a replica of an existing chain at another node.
  [[nodiscard]] std::uint64_t moves() const noexcept { return moves_; }
  /// How often a head has joined its chain again as the tail.
  [[nodiscard]] std::uint64_t handovers() const noexcept { return handovers_; }

private:
  [[nodiscard]] std::optional<replication::view> next_view(std::size_t chain);
  void write(const chains::table_update& update);
  void read_table();

  chains::settings settings_;
  std::vector<membership::member> members_;
  bool has_new_members_ = false;
  chains::host_list hosts_;
  ideal_table table_;
  chains::table_rows rows_;
  std::map<std::size_t, time_point> copied_at_;  ///< by chain: when its learner has all data
  time_point now_{std::chrono::hours{1}};
  time_point changed_at_ = now_;
  std::uint64_t moves_ = 0;
  std::uint64_t handovers_ = 0;
};

}  // namespace artillery::sim
