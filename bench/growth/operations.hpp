#pragma once

#include <vector>

#include "growth/trial.hpp"

namespace bench::growth {

[[nodiscard]] std::vector<operation> all_operations();

}  // namespace bench::growth
