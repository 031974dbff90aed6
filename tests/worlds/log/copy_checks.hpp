#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "worlds/nodes/node_checks.hpp"

namespace artillery::sim {

/// Returns the indexes of the entries that are intact in any segment of a journal.
[[nodiscard]] std::set<std::uint64_t> intact_entries(simulated_files folder);

/// What the disks of the logs must hold. These checks read the files, and ask no log whether it is a copy.
///
/// The files of a complete node reach its stated index after a power cut. The window never passes a replica's files
/// once they have caught up. An intact entry leaves a journal only if the node's durable state or snapshot has it, or a
/// user has trimmed it.
class copy_checks {
public:
  explicit copy_checks(node_checks& of_nodes) noexcept : of_nodes_{of_nodes} {}

  /// A user asks to trim a log without machines.
  void on_trim(std::uint64_t before) noexcept { trimmed_before_ = std::max(trimmed_before_, before); }
  [[nodiscard]] std::uint64_t trimmed_before() const noexcept { return trimmed_before_; }
  /// L5, L9: call this after a job that may delete. `before`: the `intact_entries` at its start.
  void check_deletion(const machine& at, const std::set<std::uint64_t>& before);
  /// L4: a replica with a running log has committed a window that begins with this entry.
  void check_window(const machine& at, std::uint64_t first, std::uint64_t epoch, time_point now);
  /// Checks that the node would reach this entry alone after a power cut. `kept_from`: of a log without machines.
  void check_recovery(const machine& at, std::uint64_t index, std::uint64_t kept_from);

private:
  /// Since when the files of a replica have reached the window.
  struct reach {
    std::uint64_t epoch = 0;
    time_point since{};
    std::uint64_t index = 0;  // at the last look
  };

  void fail(const machine& at, const std::string& what) { of_nodes_.fail("the log of " + at.config.name + " " + what); }

  node_checks& of_nodes_;
  std::uint64_t trimmed_before_ = 0;
  std::map<std::size_t, reach> reaches_;  // by machine
};

}  // namespace artillery::sim
