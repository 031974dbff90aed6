#pragma once

#include <cstdint>

// Epochs and incarnations as opaque numbers. `views/epoch_layout.hpp` defines their bits.

namespace artillery::replication {

/// Whether two epochs are so close that they are of one chain. The epoch of a chain grows by one with each view. A
/// forced chain begins more than a million above the lost one, and the first epoch of any other chain has random bits.
[[nodiscard]] constexpr bool are_of_one_chain(std::uint64_t one, std::uint64_t other) noexcept {
  constexpr std::uint64_t missed_views_max = 1024;
  return (one > other ? one - other : other - one) <= missed_views_max;
}

/// Whether a replica with this stored epoch was restored from a backup, and has no chain yet. No view has such an
/// epoch.
[[nodiscard]] bool is_epoch_of_restored(std::uint64_t epoch) noexcept;

/// Returns a stored epoch, or 0 for the mark of a restore, which may lie in the future.
[[nodiscard]] inline std::uint64_t epoch_of_view(std::uint64_t stored) noexcept {
  return is_epoch_of_restored(stored) ? 0 : stored;
}

/// Returns the epoch with which a node that is a chain of its own begins at `time`. `stored` and `incarnation` are on
/// the disk of its replica; `stored` is 0 if there is none, and may be that of a restored backup.
[[nodiscard]] std::uint64_t first_epoch_alone(std::uint64_t time, std::uint64_t stored, std::uint64_t incarnation,
                                              std::uint64_t drawn) noexcept;

/// Like `first_epoch_alone`, with the exact time in place of random bits. So the epoch also rises if a node without a
/// log restarts within a second. Its clients ignore a view with a lower epoch.
[[nodiscard]] std::uint64_t first_private_epoch(std::uint64_t time, std::uint64_t stored,
                                                std::uint64_t incarnation) noexcept;

/// Returns the incarnation of a replica that starts at this time, in microseconds since 1970. With `drawn`, two nodes
/// that start in the same microsecond most likely still differ.
[[nodiscard]] std::uint64_t incarnation_at(std::uint64_t time_of_day, std::uint64_t drawn) noexcept;
/// Returns the time that was passed to `incarnation_at`.
[[nodiscard]] std::uint64_t time_of_incarnation(std::uint64_t incarnation) noexcept;

/// Identifies the data of a backup in a node's tag: the generation of the new chain's epochs (9 bits), and a hash of
/// the newest record (20 bits). `restored` and `last`: as in the replica's status. 0 if the data is not restored.
[[nodiscard]] std::uint32_t backup_mark(std::uint64_t restored, std::uint64_t last) noexcept;
/// Returns `replica_status::restored` of the node that has this mark.
[[nodiscard]] std::uint64_t first_epoch_of_mark(std::uint32_t mark) noexcept;

}  // namespace artillery::replication
