#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "artillery/sim.hpp"
#include "sim/run_result.hpp"
#include "worlds/operations/expected_failures.hpp"

namespace artillery::sim::operations {

/// Collects the broken promises and the exemptions of one run.
class verdicts {
public:
  explicit verdicts(world& where) noexcept : world_{where} {}

  /// Records a broken promise, once for each cause. The run continues, so that one fault hides no other.
  void breach(promise broken, const std::string& what, const circumstances& observed = {});
  /// Likewise, if the later checks would only repeat it.
  void fatal_breach(promise broken, const std::string& what, const circumstances& observed = {});
  /// Counts results that break a promise which the manual withdraws.
  void excuse(exemption why, std::uint64_t results = 1);
  /// Fails the run for a reason that is no promise.
  void abort(const std::string& what);
  /// Ends the run, since the manual promises nothing more.
  void end_run() noexcept { is_over_ = true; }

  [[nodiscard]] bool is_over() const noexcept { return is_over_; }
  void add_to(run_result& result) const;

private:
  [[nodiscard]] std::string with_time(const std::string& text) const;

  world& world_;
  bool is_over_ = false;
  std::set<std::pair<promise, const expected_failure*>> reported_;
  std::vector<std::string> violations_;
  std::vector<expected_violation> expected_;
  std::array<std::uint64_t, exemptions> excused_{};
};

}  // namespace artillery::sim::operations
