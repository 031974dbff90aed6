#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>

#include "artillery/clock.hpp"
#include "base/state_hash.hpp"
#include "replication/client/peer_table.hpp"
#include "replication/client/request_queue.hpp"

namespace artillery::replication {

/// Keeps the reads with `routing::any` at one replica, the *home*. They then travel in batches, and wake one process.
///
/// The home is drawn anew for each *term*, so that clients also use a replica that has joined. A term begins with two
/// trials: all reads go to the home, and then each goes to the shortest queue. The faster way applies for the rest.
class replica_affinity {
public:
  static constexpr duration term = std::chrono::seconds{1};
  static constexpr duration trial_length = std::chrono::milliseconds{40};
  /// A slow replica is tried again after this time.
  static constexpr duration latency_lifetime = std::chrono::seconds{10};
  /// Further reads go to other replicas. A larger batch would gain little.
  static constexpr std::uint64_t queue_max = 128;

  /// Chooses for the first attempt of a read. `usable` must not be empty. `draw` is a random number.
  [[nodiscard]] client_peer& choose(std::span<client_peer* const> usable, std::uint64_t draw, time_point now);
  void on_answer(const client_request& read, client_peer& from, time_point now) noexcept;
  /// The replica has refused a read, or has not answered in time.
  void on_failure(client_peer& at, time_point now) noexcept;

  void hash(detail::state_hash& into, time_point now) const {
    if (home_ != 0) into.add(home_).add(spreads(now));
  }

private:
  /// The answered reads that began during a trial.
  struct trial {
    time_point ends_at = time_point::min();
    duration total{};
    duration::rep reads = 0;

    [[nodiscard]] duration mean() const noexcept { return reads == 0 ? duration{} : total / reads; }
  };

  void begin_term(time_point now) noexcept;
  void end_staying_at(time_point when) noexcept;
  [[nodiscard]] client_peer& find_home(std::span<client_peer* const> usable, std::uint64_t draw, time_point now);
  [[nodiscard]] bool spreads(time_point now) const noexcept;

  std::uint64_t home_ = 0;  // its stream; 0: none
  time_point began_at_ = time_point::min();
  trial staying_;
  trial spreading_;
  std::optional<duration> spread_latency_;  // in the term before, if spreading was much faster
};

}  // namespace artillery::replication
