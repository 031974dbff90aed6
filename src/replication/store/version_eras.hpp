#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "artillery/replication/types.hpp"

namespace artillery::replication::memory {

/// An era is what many versions have in common: the epoch, and the upper half of the seq. With the number of its era, a
/// record keeps its version in 5 bytes instead of 16.
///
/// Thread safety: any thread may call `version_in` for an era in use. Everything else is for the thread that writes.
class version_eras {
public:
  /// All numbers are in use. The record keeps its whole version.
  static constexpr std::uint8_t none = 255;

  [[nodiscard]] version version_in(std::uint8_t era, std::uint32_t low_seq) const noexcept {
    return {starts_[era].epoch, starts_[era].seq | low_seq};
  }

  /// Returns the era of a version, or `none`. Unless `add_user` follows, it is valid only until the next call.
  [[nodiscard]] std::uint8_t era_of(const version& made) noexcept {
    const version start{made.epoch, made.seq >> 32U << 32U};
    if (start != last_start_) last_ = find_or_add(start);
    last_start_ = start;
    return last_;
  }
  void add_user(std::uint8_t era) noexcept { ++users_[era]; }
  void remove_user(std::uint8_t era) noexcept { --users_[era]; }

private:
  [[nodiscard]] std::uint8_t find_or_add(const version& start) noexcept {
    std::uint8_t unused = none;
    for (std::uint8_t era = 0; era < none; ++era) {
      if (starts_[era] == start) return era;
      if (unused == none && users_[era] == 0) unused = era;
    }
    if (unused != none) starts_[unused] = start;
    return unused;
  }

  std::array<version, none> starts_{};
  std::array<std::uint32_t, none + 1> users_{};
  version last_start_{};
  std::uint8_t last_ = 0;
};

}  // namespace artillery::replication::memory
