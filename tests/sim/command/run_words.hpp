#pragma once

#include "sim/runner/run_words.hpp"

// The command uses the same words, shrinker and corpus as the runner for users.
namespace simulator {
using namespace artillery::sim::running;
}  // namespace simulator
