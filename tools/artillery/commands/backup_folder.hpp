#pragma once

#include <cstddef>
#include <nlohmann/json.hpp>
#include <string>

#include "artillery/chains/backup.hpp"
#include "command_line/options.hpp"
#include "control/client.hpp"

// The commands `backup` and `restore` for many chains: a folder with one file for each chain.

namespace tool {

void make_backup_folder(const std::string& folder);
[[nodiscard]] std::string backup_file_of(const std::string& folder, std::size_t chain);
/// Warns if the disk of a restored directory has no space for a second copy of its `size` bytes.
void warn_of_little_space(const std::string& directory, std::uint64_t size);

/// Writes all chains into `folder`. `listed` is the agent's reply with the list of them. With `only_tails`, each chain
/// is written by one agent. An agent before 0.4 writes only the chains that it holds.
void back_up_into_folder(control::client& agent, const nlohmann::json& listed, const std::string& folder,
                         bool only_tails, const common_options& common);

/// `source` is a folder, or the file of a single chain. Without a `directory`, it is only checked.
void restore_from_folder(const std::string& source, const std::string& directory,
                         const artillery::chains::restore_config& how, output_format format);

}  // namespace tool
