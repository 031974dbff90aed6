#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "worlds/nodes/node_load.hpp"
#include "worlds/nodes/voter_checks.hpp"

namespace artillery::sim {

/// Checks that the chain reaches its size with all its data.
/// - G4: A resize reports completion only after a view had that size, and keeps the nodes that it should. Two resizes
///   never replace the same size. Invalid sizes are refused with a reason.
/// - G5: Within 200 s of a fault, replicas and voters match the size and are spread over the zones. All nodes report
///   that size, and serve. A chain on disks needs no repair by the operator.
/// - G6: After each change of a chain on disks, there is one history, and each replica's disk has every acknowledged
///   key.
/// - G7: At the end, the view does not change for longer than `replace_after`.
class size_checks {
public:
  size_checks(world& where, node_cluster& cluster, const node_load& load, const voter_checks& voters) noexcept
      : world_{where}, cluster_{cluster}, load_{load}, voters_{voters} {}

  [[nodiscard]] static bool has_size(const replication::view& chain, std::size_t size) noexcept {
    return chain.replicas.size() == size && chain.voters.size() == size;
  }
  /// Whether all hosts keep their objects on disks. Otherwise a power cut may lose data, and need an operator.
  [[nodiscard]] bool is_durable() const;

  /// G4: a call that began in this epoch has reported that the chain has settled.
  void check_reported_end(std::size_t size, std::uint64_t since_epoch);
  /// G5: runs the world until the chain has this size, and all nodes say so and serve. No fault may be in force.
  void await_size(std::size_t size);
  /// G6: there was only one history, and each replica has all its writes. No directory may have been damaged.
  void check_data();
  /// G7: the chain reaches the size that its nodes report, and then stops changing.
  void check_rest();

private:
  /// These return what is not yet as it should be, or an empty text.
  [[nodiscard]] std::string flaw_of_chain(std::size_t size) const;
  [[nodiscard]] std::string flaw_of_zones() const;
  [[nodiscard]] std::string flaw_of_nodes(std::size_t size, time_point since) const;

  world& world_;
  node_cluster& cluster_;
  const node_load& load_;
  const voter_checks& voters_;
};

}  // namespace artillery::sim
