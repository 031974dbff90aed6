#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/random.hpp"

// What fail points are set to do (docs/embedding/simulator.md has the notation).

namespace artillery::detail {

enum class fail_action { off, crash, error, delay, torn };

struct fail_step {
  fail_action action = fail_action::off;
  std::uint64_t chance = 0;            ///< in billionths
  std::optional<std::uint64_t> times;  ///< how often it still acts; nothing: without limit
  std::optional<std::uint64_t> value;  ///< errno, milliseconds, or bytes
};

/// The steps of one fail point. Each hit takes the first step that is not used up and whose chance comes up. The same
/// seed gives the same result for the same hit.
class fail_plan {
public:
  fail_plan(std::vector<fail_step> steps, random stream) : steps_{std::move(steps)}, random_{stream} {}

  /// Returns what the next hit does. A torn write of `size` bytes has its number of bytes in `value`.
  [[nodiscard]] fail_step next(std::size_t size);
  [[nodiscard]] std::uint64_t hits() const noexcept { return hits_; }
  [[nodiscard]] const std::vector<fail_step>& steps() const noexcept { return steps_; }

private:
  std::vector<fail_step> steps_;
  random random_;
  std::uint64_t hits_ = 0;
};

struct fail_plans {
  std::uint64_t seed = 0;
  std::map<std::string, fail_plan, std::less<>> points;
};

/// Reads `seed=42;NAME=ACTIONS;…`. Without a seed it uses `seed`. Throws std::invalid_argument, whose text names what
/// is wrong and what is expected.
[[nodiscard]] fail_plans parse_fail_plans(std::string_view text, std::uint64_t seed);

}  // namespace artillery::detail
