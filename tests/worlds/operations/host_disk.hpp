#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "replication/chain/space_budget.hpp"
#include "worlds/nodes/machine.hpp"

namespace artillery::sim::operations {

/// The file system of one host. Its replicas share it by the production `space_budget`, as in a real node.
class host_disk final : public shared_disk {
public:
  /// Stands for 1 MiB of a real disk, so that a few megabytes of data reach all thresholds.
  static constexpr std::uint64_t unit = 16'384;

  explicit host_disk(machine& of) noexcept : machine_{of} { of.space = this; }
  host_disk(const host_disk&) = delete;
  host_disk& operator=(const host_disk&) = delete;

  /// Sets the bytes that the node may use; without a value, they are plenty. The replicas that it has now are its old
  /// ones.
  void set_size(std::optional<std::uint64_t> size);
  /// While this is set, another program takes all space that the node does not use.
  void set_filled(bool is_filled);
  /// Passes a measurement to the replicas and the log, as their drivers do when the budget has news.
  void announce();

  [[nodiscard]] std::uint64_t used() const;
  /// Whether the disk has less room than the manual asks for. `counts_new_copies`: false ignores all but its old
  /// replicas.
  [[nodiscard]] bool is_short(bool counts_new_copies) const;
  [[nodiscard]] std::string describe() const;

  [[nodiscard]] replication::disk_usage measure(chain_choice chain, const disk_capacity& log) override;
  [[nodiscard]] std::uint64_t free_for_planner() const override;
  [[nodiscard]] std::uint64_t size_for_planner(std::size_t chain) const override;

private:
  [[nodiscard]] std::vector<chain_choice> chains() const;
  [[nodiscard]] std::uint64_t used_by(chain_choice chain) const;
  [[nodiscard]] std::uint64_t size() const noexcept;

  machine& machine_;
  replication::space_budget budget_;
  std::optional<std::uint64_t> size_;
  std::optional<std::uint64_t> size_while_filled_;
  std::vector<chain_choice> old_replicas_;
};

}  // namespace artillery::sim::operations
