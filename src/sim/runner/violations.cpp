#include "sim/runner/violations.hpp"

#include <cctype>
#include <exception>

#include "base/assert.hpp"

namespace artillery::sim::running {

namespace {

/// Removes the time at the beginning of a line: `12 us: …` or `at 12 ms: …`.
std::string without_time(const std::string& line) {
  std::size_t at = line.starts_with("at ") ? 3 : 0;
  const std::size_t digits = at;
  while (at < line.size() && std::isdigit(static_cast<unsigned char>(line[at])) != 0) ++at;
  if (at == digits) return line;
  for (const char* unit : {" us: ", " ms: "}) {
    const std::string text{unit};
    if (line.compare(at, text.size(), text) == 0) return line.substr(at + text.size());
  }
  return line;
}

}  // namespace

run_result guarded(const std::function<run_result()>& run) {
  run_result failed;
  try {
    return run();
  } catch (const detail::broken_invariant& broken) {
    failed.violations = {"invariant broken: " + std::string{broken.what()} + " at " + broken.file() + ":" +
                         std::to_string(broken.line())};
  } catch (const std::exception& error) {
    failed.violations = {"exception: " + std::string{error.what()}};
  } catch (...) {
    failed.violations = {"exception: of a type that is not derived from std::exception"};
  }
  return failed;
}

std::string invariant_of(const std::string& violation) {
  const std::string line = without_time(violation);
  // In these two, the text after the colon names the problem.
  const bool whole = line.starts_with("invariant broken: ") || line.starts_with("exception: ");
  std::string kind;
  bool in_number = false;
  for (const char c : whole ? line : line.substr(0, line.find(": "))) {
    const bool digit = std::isdigit(static_cast<unsigned char>(c)) != 0;
    if (!digit) kind += c;
    if (digit && !in_number) kind += '#';
    in_number = digit;
  }
  return kind;
}

}  // namespace artillery::sim::running
