#pragma once

#include <cstdint>
#include <optional>

#include "node/node_step.hpp"

namespace artillery::detail {

/// Tracks the stored size of the node's chain, and keeps it in the node's directory. If the chain begins again with
/// older data or none, the nodes that know it write it back.
class size_keeper {
public:
  explicit size_keeper(const size_record& stored) : known_{stored}, stored_{stored} {}

  /// Sets the size and the genesis in the step.
  void describe(node_step& step) const;
  /// `genesis`: of the chain that the node uses; 0: none.
  void update(node_step& step, std::uint64_t genesis);
  /// Takes the size that another node knows.
  void learn(const size_record& other);
  /// This node has forced a chain, which inherits the size.
  void pass_on_to(std::uint64_t genesis) noexcept { known_.genesis = genesis; }

private:
  void write_back(node_step& step);

  size_record known_;
  size_record stored_;
  std::optional<std::size_t> wanted_;  ///< last passed to the replica
  std::optional<time_point> writes_at_;
};

/// Returns the newest one of `known` and the sizes that the serving replica and the client report.
[[nodiscard]] const replication::chain_size& newest_size(const replication::chain_size& known,
                                                         const node_facts& facts) noexcept;

}  // namespace artillery::detail
