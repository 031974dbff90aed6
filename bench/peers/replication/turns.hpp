#pragma once

#include <sys/types.h>

#include <cstddef>
#include <span>
#include <vector>

#include "load.hpp"

namespace peers::replication {

struct product_in_turns {
  storage::writer_maker clients;
  std::vector<pid_t> stopped_between{};  ///< servers that would otherwise do work of their turn during the next one
};

/// Lets the clients of several products take turns of 200 ms, and returns each product's operations a second in each
/// round of 25 turns. The speed of a shared machine changes within seconds, and this way all products meet the same
/// changes. The clients stay connected. Between their turns they read no answers, and so send nothing.
[[nodiscard]] std::vector<std::vector<double>> rates_in_turns(std::span<const product_in_turns> products,
                                                              const storage::load& wanted, std::size_t rounds,
                                                              int interrupt);

}  // namespace peers::replication
