#pragma once

#include <string>
#include <system_error>

#include "artillery/node/types.hpp"

/// @file
/// The upgrade of a node's directory, for programs that keep a storage engine in it.

namespace artillery {

/// Moves the log of a lone node of 0.2 or 0.3 from the folder `alone` of `config.directory` to `chain`, and its engine
/// from `engine-alone` to `engine`. A node moves the log itself when it starts, but no engine. So only a program that
/// uses these two names for its engine needs this call, as the agent does. Call it before you open the engine.
///
/// The call blocks. It is idempotent, also after a crash. After an error, `explanation` has the cause and the remedy.
/// Errors: `errc::directory_in_use`; `errc::invalid_configuration` (the node would refuse the directory); those of the
/// disk.
[[nodiscard]] std::error_code upgrade_directory(const node_config& config, std::string& explanation);

}  // namespace artillery
