#include "worlds/operations/verdicts.hpp"

#include <chrono>

namespace artillery::sim::operations {

std::string verdicts::with_time(const std::string& text) const {
  const duration since_start = world_.now().time_since_epoch() - std::chrono::hours{1};
  return std::to_string(since_start / std::chrono::milliseconds{1}) + " ms: " + text;
}

void verdicts::breach(promise broken, const std::string& what, const circumstances& observed) {
  const expected_failure* const known = find_expected(broken, observed);
  if (is_over_ || !reported_.emplace(broken, known).second) return;
  const std::string name{promise_names.at(static_cast<std::size_t>(broken))};
  const quotation source = source_of(broken);
  world_.note("breaks the promise " + name + ": " + what, 0);
  const std::string text = with_time("the promise '" + name + "' is broken: " + what + "\n    " +
                                     std::string{source.page} + ": \"" + std::string{source.words} + '"');
  if (known == nullptr) return violations_.push_back(text);
  expected_.push_back({std::string{known->name}, text});
}

void verdicts::fatal_breach(promise broken, const std::string& what, const circumstances& observed) {
  breach(broken, what, observed);
  is_over_ = true;
}

void verdicts::excuse(exemption why, std::uint64_t results) {
  if (results == 0) return;
  world_.note("exempt: " + std::string{exemption_names.at(static_cast<std::size_t>(why))}, results);
  excused_.at(static_cast<std::size_t>(why)) += results;
}

void verdicts::abort(const std::string& what) {
  if (!is_over_) violations_.push_back(with_time(what));
  is_over_ = true;
}

void verdicts::add_to(run_result& result) const {
  result.violations = violations_;
  result.expected = expected_;
  for (std::size_t i = 0; i < exemptions; ++i)
    result.counters.emplace_back("exempt_" + std::string{exemption_names.at(i)}, excused_.at(i));
}

}  // namespace artillery::sim::operations
