#pragma once

#include "room.hpp"

namespace simulator {

/// The generator for whole nodes. Only the program with mutants has it, since it turns knobs.
[[nodiscard]] room operations_room();

}  // namespace simulator
