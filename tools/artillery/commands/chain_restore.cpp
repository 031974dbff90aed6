#include <cerrno>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "artillery/replication/slots.hpp"
#include "command_line/shared_options.hpp"
#include "commands/backup_folder.hpp"
#include "commands/backup_restore.hpp"
#include "output/print.hpp"

namespace tool {

namespace {

/// Sends the pieces of the file as the agent requests them. Returns its last reply.
nlohmann::json send_chain_backup(const chain_restore_options& options, const std::string& path) {
  const auto unreadable = [&path] {
    return failure{exit_code::failed,
                   "the backup " + path + " cannot be read: " + std::generic_category().message(errno)};
  };
  std::ifstream file{path, std::ios::binary};
  if (!file) throw unreadable();
  const std::uint64_t size = std::filesystem::is_regular_file(path) ? std::filesystem::file_size(path) : 0;
  const artillery::duration timeout = options.common.timeout;
  control::client agent{options.common.socket_path()};
  control::message reply = agent.request({{"op", "chain_restore"},
                                          {"chain", options.chain},
                                          {"size", size},
                                          {"confirmed", options.confirmed},
                                          {"other_cluster", options.other_cluster},
                                          {"older_copy", options.older_copy}},
                                         timeout);
  progress_line progress;
  std::string piece(control::piece_size_max, '\0');
  for (std::uint64_t sent = 0; reply.head.value("more", false);) {
    if (!reply.head.value("next", false)) {
      reply = agent.next_part(timeout);
      continue;
    }
    if (file.read(piece.data(), static_cast<std::streamsize>(piece.size())).bad()) throw unreadable();
    const auto count = static_cast<std::size_t>(file.gcount());
    sent += count;
    show_reading(progress, sent, size);
    reply = agent.request({{"op", "piece"}}, {piece.data(), count}, timeout);
  }
  reply.head.erase("ok");
  return std::move(reply.head);
}

}  // namespace

exit_code run_chain_restore(const chain_restore_options& options) {
  std::string path = options.file == "-" ? "/dev/stdin" : options.file;
  if (std::error_code ignored; std::filesystem::is_directory(path, ignored)) path = backup_file_of(path, options.chain);
  nlohmann::json backup = send_chain_backup(options, path);
  backup.update({{"chain", options.chain}, {"file", path}});
  const std::string name = "shard " + std::to_string(options.chain);
  if (!options.confirmed) {
    print_backup(options.common.format, backup, {});
    output::print_to_error("\nwarning: this continues " + name +
                           " with the backup. All later writes to it are lost, so start the agents\n"
                           "that held it first, if you can.\n\nNothing was done. Add --yes to do it.\n");
    return exit_code::not_confirmed;
  }
  const std::string former = backup.value("former_folder", "");
  print_backup(options.common.format, backup,
               "This agent now serves " + name + ". `artillery status` shows whether it has all its copies.\n" +
                   (former.empty() ? "" : "Its former files are in " + former + ": remove them when all is well.\n"));
  return exit_code::done;
}

CLI::Option* add_chain_restore_options(CLI::App& restore, chain_restore_options& options) {
  options.common.timeout = std::chrono::minutes{1};
  CLI::Option* chain =
      restore.add_option("--shard,--chain", options.chain, "The lost shard, as `artillery chain status` lists it")
          ->type_name("INDEX")
          ->check(CLI::Range(std::size_t{0}, artillery::replication::chains_max - 1).description(""));
  restore.add_flag("--yes", options.confirmed, "Restore the shard. Without --yes only checks, and exits with code 8")
      ->needs(chain);
  restore
      .add_flag("--other-cluster", options.other_cluster,
                "Accept a backup of another cluster, or from before a restore of all shards or a rebuild of the "
                "placement table")
      ->needs(chain);
  restore.add_flag("--older-copy", options.older_copy, "Accept the backup although a running agent has later writes")
      ->needs(chain);
  add_timeout_option(restore, options.common);
  add_common_options(restore, options.common);
  return chain;
}

void add_chain_restore_command(CLI::App& chain, std::optional<command>& chosen) {
  auto options = std::make_shared<chain_restore_options>();
  CLI::App* restore =
      chain.add_subcommand("restore", "Continue one shard with a backup after all its copies were lost");
  restore->footer(R"(Run it at any agent that keeps replicas on a disk. The other shards continue to serve.

Examples:
  artillery chain restore --shard 2 monday          check the backup and the shard
  artillery chain restore --shard 2 monday --yes)");
  restore->add_option("FILE", options->file, "The shard's backup, or the directory with it; - reads standard input")
      ->type_name("FILE")
      ->required();
  add_chain_restore_options(*restore, *options)->required();
  restore->callback([options, &chosen] { chosen = make_command<run_chain_restore>(*options); });
}

}  // namespace tool
