#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "sim/run_options.hpp"

namespace artillery::sim::running {

/// Size of a failing run.
struct run_size {
  std::uint64_t events = 0;
  std::uint64_t choices = 0;
};

/// Runs a seed with these options. Returns its size if it still fails in the same way, otherwise nothing.
using attempt = std::function<std::optional<run_size>(const run_options&)>;

/// Shrinks a failing run. Tries fewer families of faults, smaller sizes, an earlier end and fewer choices (first
/// halves, then quarters, down to single ones), until nothing can be removed or the time is over.
class shrinker {
public:
  /// `start` must fail, with this size. `is_over` is called before each attempt.
  shrinker(run_options start, run_size size, attempt try_it, std::function<bool()> is_over);

  void shrink();

  [[nodiscard]] const run_options& smallest() const noexcept { return smallest_; }
  [[nodiscard]] const run_size& size() const noexcept { return size_; }
  [[nodiscard]] std::uint64_t attempts() const noexcept { return attempts_; }

private:
  enum class must { fail, fail_and_be_smaller };

  bool takes(const run_options& candidate, must what);
  void drop_families();
  template <class Set>
  void find_least(std::uint64_t low, std::uint64_t high, Set set);
  void drop_choices();
  void forget_choices_that_are_gone();

  run_options smallest_;
  run_size size_;
  attempt try_it_;
  std::function<bool()> is_over_;
  std::uint64_t attempts_ = 0;
};

}  // namespace artillery::sim::running
