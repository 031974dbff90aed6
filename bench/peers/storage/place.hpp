#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "artillery/clock.hpp"

namespace peers::storage {

/// Number of servers of a system, unless a trial says otherwise.
inline constexpr std::size_t replicas = 3;
inline constexpr const char* loopback = "127.0.0.1";
/// How long a server may take to start, or to reply.
inline constexpr std::chrono::seconds wait_limit{60};

/// Where servers run.
struct place {
  std::string directory;  ///< for data and logs
  int interrupt = -1;     ///< descriptor that becomes readable to end the run

  /// Makes a new directory in this one, and returns its path.
  [[nodiscard]] std::string new_directory() const;
  /// Waits for at most this time. Returns whether the run is interrupted.
  [[nodiscard]] bool is_interrupted(artillery::duration within = {}) const;
  /// Waits for this time. Throws if the run is interrupted.
  void pause(artillery::duration length) const;
  /// Polls a condition. Throws after `wait_limit`, or if the run is interrupted.
  void wait_until(const std::string& awaited, const std::function<bool()>& holds) const;
};

/// Returns the first of these paths that is a program. Throws if there is none.
[[nodiscard]] std::string first_program_of(const std::vector<std::string>& paths);

/// Returns consecutive ports that no earlier call has returned. The benchmark has its own network namespace.
[[nodiscard]] std::vector<std::uint16_t> unused_ports(std::size_t count);

}  // namespace peers::storage
