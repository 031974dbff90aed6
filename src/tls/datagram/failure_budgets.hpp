#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <span>

#include "artillery/clock.hpp"
#include "base/state_hash.hpp"
#include "tls/datagram/datagram_guard.hpp"

namespace artillery::tls {

/// Limits what datagrams cost that do not open. Each source, such as an address, shares a budget with few others, so
/// that a flood from one leaves the others theirs. It needs a fixed amount of memory.
class failure_budgets {
public:
  class budget {
  public:
    [[nodiscard]] bool allows(time_point now) noexcept {
      const std::int64_t earned = (now - counted_at_) / pause;
      if (earned > 0) {
        spent_ = static_cast<std::uint32_t>(std::max<std::int64_t>(0, spent_ - earned));
        counted_at_ = now;
      }
      return spent_ < at_once_max;
    }
    /// A budget that is used up has no debts, so it allows the next failure soon after a flood.
    void spend() noexcept { spent_ = std::min(spent_ + 1, at_once_max); }

  private:
    static constexpr std::uint32_t at_once_max = 512;
    static constexpr duration pause = std::chrono::milliseconds{15};

    std::uint32_t spent_ = 0;
    time_point counted_at_;
  };

  /// Nobody else can compute which sources share a budget.
  explicit failure_budgets(const random_source& random) { random(std::as_writable_bytes(std::span{&seed_, 1})); }

  template <class Source>
  [[nodiscard]] budget& of(const Source& source) noexcept {
    return all_[detail::state_hash{}.add(seed_).add(source).value() % all_.size()];
  }

private:
  std::uint64_t seed_ = 0;
  std::array<budget, 256> all_{};
};

}  // namespace artillery::tls
