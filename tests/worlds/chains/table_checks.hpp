#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "chains/table/rows.hpp"
#include "worlds/nodes/node_cluster.hpp"

namespace artillery::sim {

/// Receives each answer of the table before a node does, and checks leases (M2) and moves (M3) against them.
///
/// After damage, an answer may show that the table went back in time. From then on the chains promise only to keep
/// their data, until the table is rebuilt (M7).
class table_checks {
public:
  /// What was known when a read was sent. Its answer must not be older.
  struct known_state {
    std::map<std::string, replication::version> versions;
    std::vector<std::uint64_t> epochs;
  };

  table_checks(const world& where, node_cluster& cluster)
      : world_{where}, cluster_{cluster}, views_(cluster.checks_of_chains().size()) {}

  // --- the table ---
  [[nodiscard]] known_state before_read(const std::vector<std::string>& keys) const;
  void on_read(const known_state& before, const std::vector<chains::table_row>& rows);
  void before_write(const chains::table_write& what);
  void on_applied(const chains::table_write& what, const replication::version& as);
  /// The run is about to damage the table itself.
  void expect_loss() noexcept { expects_loss_ = true; }
  /// The operator has consented to a rebuild.
  void begin_rebuild();
  /// All nodes use the rebuilt table, so all checks apply again.
  void end_rebuild();

  // --- the nodes ---
  void on_lease(std::size_t chain, const replication::replica_id& who, std::uint64_t epoch, time_point asked_at);
  /// A replica whose node does not leave asks to be dropped from this view.
  void on_withdrawal(const machine& at, const replication::view& from, const chains::wanted_row& wanted);
  void on_erasure(const machine& at, std::size_t chain);
  void on_halt(const machine& at);

  [[nodiscard]] bool is_table_lost() const noexcept { return is_lost_; }
  /// Of the newest row `cluster`.
  [[nodiscard]] std::size_t copies() const noexcept { return size_.copies; }
  /// 0 if the chain is not founded.
  [[nodiscard]] std::uint64_t newest_epoch(std::size_t chain) const noexcept {
    return views_[chain].empty() ? 0 : views_[chain].rbegin()->first;
  }
  [[nodiscard]] std::uint64_t leases() const noexcept { return leases_; }
  [[nodiscard]] std::uint64_t writes() const noexcept { return writes_; }

private:
  struct chosen {
    replication::view view;
    time_point known_at;
  };

  void learn(const std::vector<chains::table_row>& rows, const chains::table_rows& decoded);
  [[nodiscard]] static std::size_t copies_known_to(const machine& at);
  void check_rebuild(const chains::table_rows& next);
  /// Returns false if nothing explains that.
  bool note_loss();
  void fail(std::size_t chain, const std::string& what) { cluster_.checks_of_chains()[chain].fail(what); }

  const world& world_;
  node_cluster& cluster_;
  std::vector<std::map<std::uint64_t, chosen>> views_;  ///< by chain and epoch
  std::map<std::string, replication::version> versions_;
  std::set<std::string> erased_;  ///< keys that may be absent again
  chains::cluster_row founded_;
  chains::copy_count size_;
  bool expects_loss_ = false;
  bool is_lost_ = false;
  bool has_consent_ = false;
  std::uint64_t leases_ = 0;
  std::uint64_t writes_ = 0;
};

}  // namespace artillery::sim
