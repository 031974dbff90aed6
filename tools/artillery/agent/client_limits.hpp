#pragma once

#include <cstddef>

namespace tool::agent {

/// How many clients an agent takes. Each of them is an open file.
struct client_limits {
  static constexpr std::size_t wanted = 16'384;

  std::size_t of_redis = 0;
  std::size_t of_replica = 0;
  std::size_t of_commands = 0;
};

/// Raises the limit on open files, as far as the system allows it. Returns for how many clients it suffices. Throws
/// `failure` if it is too low for the threads.
[[nodiscard]] client_limits make_room_for_clients(bool has_redis, std::size_t threads, std::size_t commands_max);

}  // namespace tool::agent
