#pragma once

#include <string>
#include <vector>

#include "config/agent_options.hpp"
#include "exit_code.hpp"

namespace tool::config {

/// Returns the options of an agent that is started with this file, and with `words` after `artillery agent`. The words
/// win over the file, and the file over the environment. Throws `failure`, whose text begins with file and line.
[[nodiscard]] agent_options read_agent_options(const std::string& path, const std::vector<std::string>& words);

/// Returns the name under which `config_source` has an option, such as `chains` for `--shards`. Empty if the agent has
/// no such option.
[[nodiscard]] std::string setting_of(const std::string& option);

/// The reverse: returns the name that the manual uses for a setting of `config_source`.
[[nodiscard]] std::string manual_name_of(const std::string& setting);

/// Adds file and line to a failure if its text names an option, such as `--bind`, that is set in the file.
[[nodiscard]] failure located(const config_source& source, const failure& failed);

}  // namespace tool::config
