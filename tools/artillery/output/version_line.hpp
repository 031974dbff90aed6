#pragma once

#include <string>

namespace tool {

/// The output of `artillery --version`, a line. It names the commit if the command was built in a git checkout.
[[nodiscard]] std::string version_line();

}  // namespace tool
