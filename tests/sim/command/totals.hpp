#pragma once

#include <sys/resource.h>

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "room.hpp"
#include "sim/run_result.hpp"

namespace simulator {

/// Writes a number with a fixed number of decimals.
[[nodiscard]] std::string fixed_text(double value, unsigned decimals);

/// A named number of the summary.
struct figure {
  std::string name;
  double value = 0;
  unsigned decimals = 0;

  [[nodiscard]] std::string text() const;
};

/// The totals of many seeds. Counters are added up; of times and extremes (`…_ms`, `…_max`) the largest is kept.
class totals {
public:
  void add(std::uint64_t seed, const artillery::sim::run_result& result);
  void spent(double cpu_seconds, double seconds);

  [[nodiscard]] std::uint64_t seeds() const noexcept { return seeds_; }
  [[nodiscard]] const std::map<std::uint64_t, std::vector<std::string>>& violations() const noexcept {
    return violations_;
  }
  /// The seeds that have shown each expected failure.
  [[nodiscard]] const std::map<std::string, std::set<std::uint64_t>>& expected() const noexcept { return expected_; }
  /// The number of seeds that have reached each limit.
  [[nodiscard]] const std::map<std::string, std::uint64_t>& limits() const noexcept { return limits_; }
  /// The figures: first those in the fixed order of the summary, then all other counters.
  [[nodiscard]] std::vector<figure> figures(const room& where) const;

private:
  struct counter {
    std::string name;
    std::uint64_t value = 0;
  };

  [[nodiscard]] std::optional<std::uint64_t> value_of(const std::string& name) const;
  [[nodiscard]] double head_value(const head_figure& wanted) const;

  std::uint64_t seeds_ = 0;
  std::uint64_t first_ = 0;
  std::vector<counter> counters_;
  std::map<std::uint64_t, std::vector<std::string>> violations_;
  std::map<std::string, std::set<std::uint64_t>> expected_;
  std::map<std::string, std::uint64_t> limits_;
  double cpu_seconds_ = 0;
  double seconds_ = 0;
};

/// The name of a counter as one word, for the summary.
[[nodiscard]] std::string as_word(std::string name);

/// User and system time, in seconds.
[[nodiscard]] double cpu_seconds_of(const rusage& used);
/// The CPU time of this process.
[[nodiscard]] double cpu_seconds_used();

/// A figure below its minimum.
struct shortfall {
  std::string name;
  double reached = 0;
  double stated = 0;

  [[nodiscard]] std::string text() const;
};

/// The minimums in `stated`, pairs of name and number, that `figures` do not reach.
[[nodiscard]] std::vector<shortfall> less_than(const std::vector<std::pair<std::string, double>>& stated,
                                               const std::vector<figure>& figures);

}  // namespace simulator
