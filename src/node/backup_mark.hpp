#pragma once

#include <cstdint>

namespace artillery::detail {

/// Identifies the data of a backup in a node's tag: the generation of the new chain's epochs (9 bits), and a hash of
/// the newest record (20 bits). `restored` and `last`: as in the replica's status. 0 if the data is not restored.
[[nodiscard]] std::uint32_t backup_mark(std::uint64_t restored, std::uint64_t last) noexcept;
/// Returns `replica_status::restored` of the node that has this mark.
[[nodiscard]] std::uint64_t first_epoch_of_mark(std::uint32_t mark) noexcept;

}  // namespace artillery::detail
