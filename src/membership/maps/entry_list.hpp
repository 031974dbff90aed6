#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "membership/wire/map_message.hpp"

namespace artillery::membership {

/// The entries of a map, sorted by key, in immutable chunks. A copy shares the chunks, and a change replaces only those
/// that it touches. So each version of a map is a cheap snapshot.
class entry_list {
public:
  struct amount {
    std::size_t count = 0;
    std::size_t size = 0;  ///< of the keys and values

    /// Returns the memory that these entries need.
    [[nodiscard]] std::size_t weight() const noexcept { return size + count * 144; }
  };

  /// Adds or replaces entries. They are sorted, and their keys differ.
  void merge(std::span<const map_entry> entries);
  /// Removes the oldest tombstones, so that at most `kept` remain. Returns the newest version among the removed ones.
  std::uint64_t collect(std::size_t kept);

  [[nodiscard]] const map_entry* find(std::string_view key) const noexcept;
  /// Returns the entries above a version. Returns nothing if they need more than `size_max` bytes on the wire.
  [[nodiscard]] std::optional<std::vector<map_entry>> above(std::uint64_t version, std::size_t size_max) const;
  /// Returns the entries that have expired at this time.
  [[nodiscard]] std::vector<map_entry> expired(time_point now) const;
  [[nodiscard]] time_point next_expiry() const noexcept { return next_expiry_; }
  /// See `member_map::changes_since`.
  [[nodiscard]] std::vector<map_change> changes_since(const entry_list& earlier, std::string_view prefix) const;

  [[nodiscard]] const amount& live() const noexcept { return live_; }
  [[nodiscard]] const amount& tombstones() const noexcept { return tombstones_; }
  [[nodiscard]] std::uint64_t checksum() const noexcept { return checksum_; }

private:
  struct chunk {
    std::vector<map_entry> entries;  // not empty
    std::uint64_t newest = 0;
    time_point next_expiry = no_expiry;
  };
  using chunks = std::vector<std::shared_ptr<const chunk>>;

  void append(std::vector<map_entry> entries);
  void append_merged(std::span<const map_entry> old, std::span<const map_entry> fresh);
  [[nodiscard]] chunks::const_iterator chunk_from(std::string_view key) const noexcept;
  [[nodiscard]] std::vector<const map_entry*> unshared(const entry_list& other, std::string_view prefix) const;

  chunks chunks_;
  amount live_;
  amount tombstones_;
  std::uint64_t checksum_ = 0;
  time_point next_expiry_ = no_expiry;
};

}  // namespace artillery::membership
