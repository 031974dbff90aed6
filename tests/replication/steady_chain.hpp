#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

#include "replication/simulated_healing_chain.hpp"

/// A simulated chain with disks and the default timers, whose client writes up to 100 times a second.
class steady_chain : public simulated_healing_chain {
public:
  using duration = artillery::duration;
  static constexpr duration beat = std::chrono::milliseconds{50};

  explicit steady_chain(std::size_t length = 3, std::size_t spares = 0)
      : simulated_healing_chain{setup{.length = length,
                                      .spares = spares,
                                      .lease = std::chrono::seconds{1},
                                      .authority_timeout = std::chrono::milliseconds{200},
                                      .sync_takes_max = std::chrono::milliseconds{2},
                                      .adapt = use_default_timers,
                                      .engines = artillery::sim::replica_disk::engines::never}} {
    write_for(std::chrono::milliseconds{2500});  // the chain becomes busy, and the long leases end
    first_epoch_ = newest().epoch;
  }

  /// Returns the longest time between two acknowledgements, including the one that is still open.
  duration write_for(duration length) {
    duration longest{};
    for (const auto until = world.now() + length; world.now() < until;) {
      if (!request_) request_ = begin_put("k", "v");
      world.run_for(std::chrono::milliseconds{10});
      longest = std::max(longest, world.now() - acknowledged_at_);
      if (!has_ended(*request_)) continue;
      REQUIRE(written(*std::exchange(request_, std::nullopt)));
      acknowledged_at_ = world.now();
    }
    return longest;
  }
  [[nodiscard]] std::uint64_t new_views() const { return newest().epoch - first_epoch_; }
  [[nodiscard]] bool is_replica(std::size_t i) const { return std::ranges::count(order(), i) == 1; }
  [[nodiscard]] bool names_as_slow(std::size_t by, std::size_t whom) {
    return std::ranges::any_of(replica(by).core().status().delays,
                               [&](const auto& each) { return each.id.node == node(whom) && each.is_slow; });
  }

  static void use_default_timers(std::size_t /*node*/, artillery::replication::replica_config& config,
                                 artillery::sim::replica_driving& /*driving*/) {
    const artillery::replication::replica_config defaults;
    config.failed_after = defaults.failed_after;
    config.silence_max = defaults.silence_max;
  }

private:
  std::optional<artillery::replication::request_id> request_;
  artillery::time_point acknowledged_at_ = world.now();
  std::uint64_t first_epoch_ = 0;
};
