#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <system_error>
#include <utility>

#include "artillery/clock.hpp"

namespace tool::redis {

/// A circuit breaker for each of many chains. Replies keep the order of their requests, so each request that waits for
/// a dead chain delays those for healthy ones. After a timeout, probes wait for the chain, and requests fail at once.
/// Each of the agent's threads detects an outage separately.
class chain_outages {
public:
  /// A chain that lacks copies may answer reads, but no writes.
  enum class access : std::uint8_t { read, write };
  /// Nothing: all chains.
  using target = std::optional<std::size_t>;

  /// A chain is down if it does not answer a probe within this time after a timeout.
  static constexpr artillery::duration confirmed_after = std::chrono::milliseconds{500};

  struct effects {
    /// Sends a request that changes nothing.
    std::function<void(std::size_t chain, access, std::function<void(std::error_code)> done)> probe;
    std::function<void(artillery::duration, std::function<void()>)> after;
  };

  explicit chain_outages(effects out) : out_{std::move(out)} {}

  [[nodiscard]] static bool is_timeout(std::error_code outcome) noexcept;
  [[nodiscard]] bool is_down(target chain, access how) const;
  /// Call this after a timeout. `chains`: their number. Calls `then` when `is_down` has the verdict.
  void examine(target chain, std::size_t chains, std::function<void()> then);

private:
  using path = std::pair<std::size_t, access>;
  struct suspicion {
    std::uint64_t round = 0;  // the call of `examine` that began it
    bool is_confirmed = false;
  };

  void probe(path which);

  effects out_;
  std::map<path, suspicion> suspects_;  // each has one probe
  std::uint64_t rounds_ = 0;
};

}  // namespace tool::redis
