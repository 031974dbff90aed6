#pragma once

#include <string>

namespace tool {

/// The commit from which the command was built. It is empty outside a git checkout.
[[nodiscard]] std::string build_commit();

/// The output of `artillery --version`, a line. It names the commit if the command was built in a git checkout.
[[nodiscard]] std::string version_line();

}  // namespace tool
