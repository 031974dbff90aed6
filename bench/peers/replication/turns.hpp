#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "load.hpp"

namespace peers::replication {

/// Lets the clients of several products take turns of 200 ms, and returns each product's operations a second in each of
/// its turns. The speed of a shared machine changes within seconds, and this way all products meet the same changes.
/// The clients stay connected. Between their turns they read no answers, and so send nothing.
[[nodiscard]] std::vector<std::vector<double>> rates_in_turns(std::span<const storage::writer_maker> products,
                                                              const storage::load& wanted, std::size_t turns,
                                                              int interrupt);

}  // namespace peers::replication
