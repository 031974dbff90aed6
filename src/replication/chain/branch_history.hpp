#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "base/state_hash.hpp"
#include "replication/chain/durability.hpp"
#include "replication/chain/log.hpp"

namespace artillery::replication {

/// Epochs that are at least this far apart are not of one sequence of views: a force, a restore or a founding lies
/// between them.
inline constexpr std::uint64_t epoch_jump_min = std::uint64_t{1} << 20U;

/// R15: the branch points of a log, oldest first. An ordinary change of the view loses no committed record. So these
/// points tell whether a record that was committed somewhere is in the chain.
class branch_history {
public:
  branch_history() = default;
  explicit branch_history(std::vector<branch_point> points) : points_{std::move(points)} {}

  [[nodiscard]] const std::vector<branch_point>& points() const noexcept { return points_; }
  /// Adds the newest point.
  void add(const branch_point& next);
  /// Likewise for a chain that begins with a backup, which has no points.
  void add_restored(std::uint64_t epoch, const version& base);

  /// First epoch of the newest history. 0: not known.
  [[nodiscard]] std::uint64_t history_begins() const noexcept;
  /// Whether no branch has left out this record. `epoch`: of the chain's view.
  [[nodiscard]] bool includes(const version& which, std::uint64_t epoch) const noexcept;
  /// Whether the chain has this committed record, given the newest one that its tail has committed.
  [[nodiscard]] bool has_committed(const version& which, const version& at_tail) const noexcept;
  /// Whether a log with the points `of_log` had taken another branch than this chain when it got this record. The
  /// versions do not show that if votes were rolled back, since the chain then uses its epochs again.
  [[nodiscard]] bool has_parted_from(const branch_history& of_log, const version& which) const noexcept;
  /// Returns the uncommitted records of `own` that a branch has left out. `of_log`, `at_tail`, `epoch`: as above.
  [[nodiscard]] std::optional<kept_unconfirmed> left_out(const log& own, const branch_history& of_log,
                                                         const version& at_tail, std::uint64_t epoch) const;

  void hash(detail::state_hash& into) const;

  friend bool operator==(const branch_history&, const branch_history&) = default;

private:
  [[nodiscard]] bool is_of_unknown_chain(const version& which, const version& at_tail) const noexcept;

  std::vector<branch_point> points_;
};

}  // namespace artillery::replication
