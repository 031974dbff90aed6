#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "rules/source_text.hpp"

/// The rule [inputs]: a simulated world calls each public input of a core.
///
/// An input is a public member function that is neither const nor static. The rule reads only text. A call counts if it
/// has the input's name and a fitting number of arguments, in a file that names the core. It also suffices that the
/// file's own header names it, or a file that this header includes.
namespace rules {

/// An input that no world has to call, and why. `input` is "src/node/core.hpp: leave", and may end in `*`.
struct undrawn_input {
  std::string_view input;
  std::string_view reason;
};

[[nodiscard]] const std::vector<undrawn_input>& undrawn_inputs();

/// Returns the inputs that no file in tests/worlds or src/sim calls. A core is a class in src/ that is called `core`,
/// or whose name ends in `_core`.
[[nodiscard]] std::vector<std::string> uncalled_inputs(const std::vector<source_file>& files);

}  // namespace rules
