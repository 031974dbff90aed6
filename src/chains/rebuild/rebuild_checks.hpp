#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <system_error>

#include "chains/placement/host_list.hpp"
#include "chains/rebuild/inventory.hpp"
#include "chains/table/rows.hpp"

// Whether the table may be rebuilt.

namespace artillery::chains {

/// The result of one round of questions to the nodes and to the table.
struct census {
  std::map<node_id, inventory> nodes{};  ///< including this node
  std::set<node_id> older{};             ///< nodes of a release that cannot take part
  std::set<node_id> silent{};            ///< nodes that should have answered
  std::optional<table_rows> table{};     ///< no value if the read has failed
  std::uint64_t source = 0;
  std::string table_problem{};

  /// Returns the latest identity that the nodes' table has had; 0 if no node belongs to a cluster.
  [[nodiscard]] std::uint64_t newest_identity() const noexcept;
};

struct rebuild_objection {
  /// How long the call keeps asking before it reports the objection.
  enum class retry : std::uint8_t { never, briefly, until_timeout };

  std::error_code error;
  std::string text;
  retry retries = retry::briefly;
};

/// Checks that all nodes have answered, belong to one cluster, use one table, and have read their directories.
[[nodiscard]] std::optional<rebuild_objection> objection_to_nodes(const census& found, const host_list& hosts,
                                                                  const settings& own);
/// Checks that the table is lost. Call it before any node is halted for the rebuild.
[[nodiscard]] std::optional<rebuild_objection> objection_to_loss(const census& found, const rebuild_options& how,
                                                                 const step& at);
/// Checks that no node holds an unused backup. Such a node never joins a rebuilt table, so no chain may wait for it.
[[nodiscard]] std::optional<rebuild_objection> objection_to_backups(const census& found, const host_list& hosts);
/// Returns the first few names.
[[nodiscard]] std::string name_nodes(const std::set<node_id>& nodes, const host_list& hosts);

}  // namespace artillery::chains
