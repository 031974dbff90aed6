#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <system_error>

#include "membership/maps/entry_list.hpp"

namespace artillery::membership {

/// One member's map at one version, with the tombstones that older copies need (M1 to M3).
class versioned_map {
public:
  versioned_map() = default;
  /// Begins a generation.
  versioned_map(std::uint64_t owner, std::uint64_t boot) noexcept : head_{owner, {boot, 0}, boot} {}

  // --- at the owner ---
  /// Applies all changes as one version, or none after an error. The last change of a key counts.
  [[nodiscard]] std::error_code write(std::span<const map_change> changes, time_point expiry = no_expiry);
  /// Erases the expired keys as one version.
  void erase_expired(time_point now);
  /// Begins the generation of this process with the present keys, as one version.
  void renew_generation() noexcept {
    head_.generation = head_.stamp.boot;
    add_version();
  }
  /// Continues the generation in another process.
  void restamp(std::uint64_t owner, std::uint64_t boot) noexcept {
    head_.owner = owner;
    if (head_.stamp.boot != boot) head_.since_boot = 0;
    head_.stamp.boot = boot;
  }

  // --- between copies ---
  /// Returns what a copy with the head `theirs` lacks, unless that needs more than `size_max` bytes on the wire.
  [[nodiscard]] std::optional<map_delta> delta_for(const map_head& theirs, std::size_t size_max = SIZE_MAX) const;
  /// Whether the delta has all changes since this version.
  [[nodiscard]] bool is_continued_by(const map_delta& delta) const noexcept;
  /// Returns this map after a delta that continues it. Returns nothing if the result differs from the sender's copy, or
  /// exceeds a limit.
  [[nodiscard]] std::optional<versioned_map> after(const map_delta& delta) const;
  /// Whether further writes can have turned `earlier`, which has the same generation, into this map.
  [[nodiscard]] bool descends_from(const versioned_map& earlier) const;
  /// Removes the older half of the tombstones if there are more than `count_max`.
  void collect(std::size_t count_max);

  /// Returns what the application sees at this time. The result must not be sent, since its checksum differs.
  [[nodiscard]] versioned_map without_expired(time_point now) const;
  [[nodiscard]] const map_head& head() const noexcept { return head_; }
  [[nodiscard]] const entry_list& entries() const noexcept { return entries_; }
  /// Returns the memory that it needs with its tombstones.
  [[nodiscard]] std::size_t weight() const noexcept {
    return entries_.live().weight() + entries_.tombstones().weight();
  }

private:
  void add_version() noexcept {
    ++head_.stamp.version;
    ++head_.since_boot;
  }

  map_head head_;
  std::uint64_t collected_ = 0;
  entry_list entries_;
};

using shared_map = std::shared_ptr<const versioned_map>;

}  // namespace artillery::membership
