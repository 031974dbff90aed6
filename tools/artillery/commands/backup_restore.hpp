#pragma once

#include <CLI/App.hpp>
#include <cstddef>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "command_line/command.hpp"
#include "command_line/options.hpp"
#include "output/progress_line.hpp"
#include "support/file_descriptor.hpp"

// What the commands `backup`, `restore` and `chain restore` share.

namespace tool {

/// Writes a backup of the chain.
struct backup_options {
  common_options common;
  std::string file;                      ///< `-`: standard output
  std::optional<std::string> directory;  ///< is read in place of an agent's data
  bool confirmed = false;                ///< --yes was given
  std::optional<std::size_t> chain;      ///< of many
  bool only_tails = false;
  bool all_chains = false;
  std::string engine_directory;  ///< empty: where an agent keeps its engine
};

/// Continues one lost chain with a backup.
struct chain_restore_options {
  common_options common;
  std::string file;  ///< or a folder; `-`: standard input
  std::size_t chain = 0;
  bool confirmed = false;
  bool other_cluster = false;
  bool older_copy = false;
};

/// Runs `backup --dir`.
[[nodiscard]] exit_code back_up_without_agent(const backup_options& options, const std::string& directory);
[[nodiscard]] exit_code run_chain_restore(const chain_restore_options& options);
/// Adds all options except the file. Returns `--chain`.
CLI::Option* add_chain_restore_options(CLI::App& restore, chain_restore_options& options);
/// Adds the subcommand `restore` to the command `chain`.
void add_chain_restore_command(CLI::App& chain, std::optional<command>& chosen);

/// Prints what is in a backup, and then `advice`.
void print_backup(output_format format, const nlohmann::json& backup, const std::string& advice);
void show_reading(progress_line& progress, std::uint64_t bytes_read, std::uint64_t bytes_in_all);
/// Keeps signals from ending the process, so that the command can remove its incomplete file.
[[nodiscard]] support::file_descriptor catch_interrupts();

}  // namespace tool
