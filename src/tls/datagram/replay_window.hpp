#pragma once

#include <array>
#include <cstdint>

namespace artillery::tls {

/// Remembers which of the newest datagrams of a sender have arrived (RFC 6479). Older ones count as copies.
class replay_window {
public:
  static constexpr std::uint64_t size = 1'024;

  [[nodiscard]] bool accepts(std::uint64_t counter) const noexcept {
    if (counter > newest_) return true;
    return newest_ - counter < size && (word_of(counter) & bit_of(counter)) == 0;
  }
  /// Notes a datagram that has opened.
  void mark(std::uint64_t counter) noexcept {
    if (counter > newest_) {
      const std::uint64_t passed = counter / 64 - newest_ / 64;
      for (std::uint64_t i = 1; i <= passed && i <= words; ++i) seen_[(newest_ / 64 + i) % words] = 0;
      newest_ = counter;
    }
    seen_[counter / 64 % words] |= bit_of(counter);
  }

private:
  static constexpr std::uint64_t words = size / 64 + 1;  // the newest word may be almost empty

  [[nodiscard]] std::uint64_t word_of(std::uint64_t counter) const noexcept { return seen_[counter / 64 % words]; }
  [[nodiscard]] static std::uint64_t bit_of(std::uint64_t counter) noexcept {
    return std::uint64_t{1} << (counter % 64);
  }

  std::uint64_t newest_ = 0;
  std::array<std::uint64_t, words> seen_{};
};

}  // namespace artillery::tls
