#pragma once

#include "trial.hpp"

/// The trials of README.md.
namespace peers::storage {

// key_value_trials.cpp
void strong_reads(trial_context& trial);
void pipelined_reads(trial_context& trial);
void reads_at_all_replicas(trial_context& trial);
void replicated_writes(trial_context& trial);
void pipelined_writes(trial_context& trial);
void writes_of_one_key(trial_context& trial);
void large_writes(trial_context& trial);
void memory_per_object(trial_context& trial);

// data_model_trials.cpp
void transactions(trial_context& trial);
void watches(trial_context& trial);
void expiry(trial_context& trial);

// scaling_trials.cpp
void busy_polling(trial_context& trial);
void two_threads(trial_context& trial);
void read_capacity(trial_context& trial);
void read_routing(trial_context& trial);
void reads_during_writes(trial_context& trial);

}  // namespace peers::storage
