#pragma once

#include "support/child_process.hpp"

/// Calls a function in a fork of this process, and returns its result.
template <class Function>
bool is_true_in_fork(Function&& function) {
  const auto result = support::child_process::fork([&] { return function() ? 0 : 1; }).wait();
  return result.code == 0 && result.wait_error == 0;
}
