#pragma once

#include "sim/runner/run_words.hpp"

// The command uses the same words and shrinker as the runner for users.
namespace simulator {
using namespace artillery::sim::running;
}  // namespace simulator
