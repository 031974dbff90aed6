#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "rules/source_text.hpp"

/// Checks the rules of ARCHITECTURE.md that can be checked in the sources. Each rule is a function that finds the
/// violations in one file.
namespace rules {

struct violation {
  std::string path;
  std::size_t line;
  std::string rule;  ///< its name in ARCHITECTURE.md, for instance "pure"
  std::string what;

  [[nodiscard]] std::string text() const { return path + ":" + std::to_string(line) + ": [" + rule + "] " + what; }
};

/// A file to which a rule does not apply, and why. `path` may end in `*`.
struct exemption {
  std::string_view rule;
  std::string_view path;
  std::string_view reason;
};

/// All exemptions. An exemption that no file needs is an error, too (see unneeded).
[[nodiscard]] const std::vector<exemption>& exemptions();

/// Files in the folders io/, which connect a core to the system. They may use Asio, threads and clocks.
[[nodiscard]] bool is_binding(std::string_view path);
/// Files that must be deterministic: same inputs, same outputs, on every machine and compiler.
[[nodiscard]] bool is_pure(std::string_view path);

[[nodiscard]] std::vector<violation> check(const source_file& file);
[[nodiscard]] std::vector<violation> check_all(const std::vector<source_file>& files);

/// Exemptions that are not needed, because no file breaks the rule there.
[[nodiscard]] std::vector<exemption> unneeded(const std::vector<source_file>& files);

}  // namespace rules
