#pragma once

#include <cstddef>
#include <nlohmann/json.hpp>
#include <string>

#include "artillery/chains/backup.hpp"
#include "command_line/options.hpp"
#include "commands/backup_restore.hpp"
#include "control/client.hpp"

// The commands `backup` and `restore` for many chains: a folder with one file for each chain.

namespace tool {

void make_backup_folder(const std::string& folder);
[[nodiscard]] std::string backup_file_of(const std::string& folder, std::size_t chain);
/// Warns if the disk of a restored directory has no space for a second copy of its `size` bytes.
void warn_of_little_space(const std::string& directory, std::uint64_t size);

/// Writes the chains that `options` selects into a folder. `listed` is the agent's reply with the list of them.
void back_up_into_folder(control::client& agent, const nlohmann::json& listed, const backup_options& options);

/// `source` is a folder, or the file of a single chain. Without a `directory`, it is only checked.
void restore_from_folder(const std::string& source, const std::string& directory,
                         const artillery::chains::restore_config& how, output_format format);

}  // namespace tool
