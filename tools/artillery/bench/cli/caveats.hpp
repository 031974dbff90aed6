#pragma once

#include <string>
#include <vector>

#include "bench/figures.hpp"

namespace tool::bench {

/// Returns what a reader must know before relying on the figures of a measurement. All output formats include it.
[[nodiscard]] std::vector<std::string> caveats_of(const figures& found);

}  // namespace tool::bench
