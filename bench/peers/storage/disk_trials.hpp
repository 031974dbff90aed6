#pragma once

#include "trial.hpp"

/// The trials of README.md.
namespace peers::storage {

void durable_writes(trial_context& trial);
void restarts(trial_context& trial);
void writes_during_checkpoints(trial_context& trial);
void growth(trial_context& trial);

}  // namespace peers::storage
