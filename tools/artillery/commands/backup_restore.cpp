#include "commands/backup_restore.hpp"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <system_error>

#include "admin/reports/backup_json.hpp"
#include "artillery/node/backup.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "commands/backup_folder.hpp"
#include "control/client.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "output/progress_line.hpp"
#include "output/table.hpp"
#include "requests/backup_transfer.hpp"
#include "system/caught_signals.hpp"

namespace tool {

namespace {

using artillery::replication::backup_result;
using nlohmann::json;

/// Prepares a directory with a backup, or checks the backup. Needs no agent.
struct restore_options {
  std::string file;  ///< `-`: standard input
  std::string directory;
  bool checks = false;  ///< changes nothing
  artillery::chains::restore_config chains;
  output_format format = output_format::table;
};

exit_code run_backup(const backup_options& options) {
  const bool is_output = options.file == "-";
  if (is_output && ::isatty(STDOUT_FILENO) == 1)
    throw failure{exit_code::wrong_use, "a backup is not text: redirect standard output to a file or another program"};
  if (options.directory) return back_up_without_agent(options, *options.directory);
  const support::file_descriptor interrupts = catch_interrupts();
  control::client client{options.common.socket_path()};
  client.interrupt_on(interrupts.number());
  json request{{"op", "backup"}, {"lists_chains", true}};
  if (options.chain) request["chain"] = *options.chain;
  control::message first = client.request(std::move(request), options.common.timeout);
  if (first.head.contains("chains")) {
    back_up_into_folder(client, first.head, options);
    return exit_code::done;
  }
  const json backup = receive_backup(client, std::move(first), options.file, options.common.timeout);
  if (!is_output) print_backup(options.common.format, backup, {});
  return exit_code::done;
}

void read_part(const std::string& text, artillery::chains::restore_config& into) {
  const std::size_t slash = text.find('/');
  const auto part = parse_number(text.substr(0, slash));
  const auto parts = slash == std::string::npos ? std::nullopt : parse_number(text.substr(slash + 1));
  if (!part || !parts) throw CLI::ValidationError{"--part", "write it like 2/3: the second of three parts"};
  into.part = *part;
  into.parts = *parts;
}

exit_code run_restore(const restore_options& options) {
  const std::string file = options.file == "-" ? "/dev/stdin" : options.file;
  std::error_code ignored;
  if (options.chains.count != 0 || options.chains.parts != 1 || std::filesystem::is_directory(file, ignored)) {
    restore_from_folder(file, options.directory, options.chains, options.format);
    return exit_code::done;
  }
  std::optional<progress_line> progress{std::in_place};
  const auto show = [&progress](std::uint64_t done, std::uint64_t all) { show_reading(*progress, done, all); };
  const backup_result result = options.checks ? artillery::replication::check_backup(file, show)
                                              : artillery::restore_backup(file, options.directory, show);
  progress.reset();
  if (result.error) throw failure{exit_code::failed, result.explanation};
  json backup = artillery::admin::to_json(result.info);
  backup["file"] = options.file;
  if (!options.checks) backup["directory"] = options.directory;
  const std::string advice = "Now start an agent with --dir " + options.directory +
                             ", and the others of the new chain with empty directories. They copy the data.\n";
  print_backup(options.format, backup, options.checks ? "" : advice);
  if (!options.checks) warn_of_little_space(options.directory, result.info.bytes);
  return exit_code::done;
}

}  // namespace

void print_backup(output_format format, const json& backup, const std::string& advice) {
  output::listing lines;
  if (const std::string cluster = output::field_text(backup, "cluster"); !cluster.empty())
    lines.add("cluster", cluster);
  lines.add("begun at", backup.value("begun_at", ""));
  lines.add("newest record", backup.value("last", ""));
  lines.add("keys", std::to_string(backup.value("objects", std::uint64_t{0})));
  if (backup.contains("log_index")) lines.add("newest log entry", output::field_text(backup, "log_index"));
  lines.add("size", to_size_text(backup.value("bytes", std::uint64_t{0})));
  output::print(format, backup, lines.text() + advice);
}

void show_reading(progress_line& progress, std::uint64_t bytes_read, std::uint64_t bytes_in_all) {
  const std::string share =
      bytes_in_all == 0 ? "" : " (" + std::to_string(100 * bytes_read / std::max(bytes_in_all, bytes_read)) + " %)";
  progress.show("read " + to_size_text(bytes_read) + share);
}

support::file_descriptor catch_interrupts() {
  std::signal(SIGXFSZ, SIG_IGN);
  return catch_signals({SIGINT, SIGTERM, SIGHUP});
}

void add_backup_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<backup_options>();
  options->common.timeout = std::chrono::minutes{1};
  CLI::App* backup =
      app.add_subcommand("backup", "Back up all keys of the running cluster, or of a directory, to a file");
  backup->footer(
      R"(The backup contains every write that was acknowledged before the command. Reads and writes continue. Run it at any
agent that has a replica. FILE appears only when it is complete and on the disk; an existing one is then replaced.

With sharding, FILE is a directory, and gets one file for each shard of this agent. With --all, it gets a complete
backup, at any agent. If a shard fails, the others are still written, and the command then fails.

With --dir no agent is needed. The backup has what one replica had in its directory, which may be less than the chain
has acknowledged. Nothing in the directory changes. Without --yes only shows what may be missing, and exits with code
8. With sharding, repeat it for the directories of other nodes: the backup keeps the latest copy of each shard.

Examples:
  artillery backup shop.backup
  artillery backup - | zstd > shop.backup.zst
  artillery backup /mnt/backups/monday --all     with sharding
  artillery backup shop.backup --dir /var/lib/artillery --yes
  artillery restore shop.backup --check          check the file, and show what is in it)");
  backup->add_option("FILE", options->file, "File to write; - writes to standard output")
      ->type_name("FILE")
      ->required();
  CLI::Option* directory =
      backup
          ->add_option_function<std::string>(
              "--dir", [options](const std::string& path) { options->directory = path; },
              "Directory of an agent that does not run, or a subdirectory aside-* that an alarm names")
          ->type_name("DIR");
  backup->add_flag("--yes", options->confirmed, "Confirm --dir, after reading what may be missing")->needs(directory);
  backup
      ->add_option("--engine-dir", options->engine_directory,
                   "Directory of RocksDB, if a program keeps it elsewhere than an agent does")
      ->type_name("DIR")
      ->needs(directory);
  CLI::Option* chain = backup
                           ->add_option_function<std::size_t>(
                               "--shard,--chain", [options](std::size_t index) { options->chain = index; },
                               "With sharding: write only this shard, to FILE")
                           ->type_name("INDEX")
                           ->check(CLI::Range(std::size_t{0}, artillery::replication::chains_max - 1).description(""))
                           ->excludes(directory);
  backup->add_flag("--tails", options->only_tails, "With sharding: write only the shards whose tail is this agent")
      ->excludes(directory, chain);
  backup->add_flag("--all", options->all_chains, "With sharding: write all shards, also those of other agents")
      ->excludes(directory, chain, "--tails");
  add_timeout_option(*backup, options->common);
  add_common_options(*backup, options->common);
  backup->callback([options, &chosen] { chosen = make_command<run_backup>(*options); });
}

void add_restore_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<restore_options>();
  CLI::App* restore =
      app.add_subcommand("restore", "Continue a lost cluster or chain with a backup, or check a backup");
  restore->footer(
      R"(Prepares the directory of one agent, which then bootstraps a new chain with the data of the backup. Restore
on one host only: the other agents start with empty directories, and copy the data. No agent may run in the directory,
and the old chain may not run in the same cluster.

For a sharded cluster, FILE is the directory with the files of all shards. --shards divides them. With --part, several
hosts each restore a share; one takes at most 16 shards. Start the restored agents first. If only one shard is lost,
use --shard at a running agent.

Examples:
  artillery restore shop.backup --dir /var/lib/artillery
  artillery agent --name a --expect 3 --dir /var/lib/artillery       likewise b and c, with empty directories
  zstd -dc shop.backup.zst | artillery restore - --dir /var/lib/artillery
  artillery restore monday --shards 12 --part 1/3 --dir /var/lib/artillery
  artillery restore monday --shard 2 --yes
  artillery restore shop.backup --check                              check the file, and show what is in it)");
  restore->add_option("FILE", options->file, "The backup; - reads it from standard input")
      ->type_name("FILE")
      ->required();
  CLI::Option* directory =
      restore->add_option("--dir", options->directory, "Directory of the agent, empty or new")->type_name("DIR");
  CLI::Option* check =
      restore->add_flag("--check", options->checks, "Only read the file, and show what is in it")->excludes(directory);
  restore
      ->add_option("--shards,--chains", options->chains.count,
                   "Number of shards of the new cluster: a multiple of the backup's")
      ->type_name("N")
      ->check(CLI::Range(std::size_t{1}, artillery::replication::chains_max).description(""))
      ->excludes(check);
  restore
      ->add_option_function<std::string>(
          "--part", [options](const std::string& text) { read_part(text, options->chains); },
          "The share of the shards that this host restores, such as 2/3")
      ->type_name("K/N")
      ->excludes(check);
  auto of_one = std::make_shared<chain_restore_options>();
  const CLI::Option* chain =
      add_chain_restore_options(*restore, *of_one)->excludes(directory, check, "--shards", "--part");
  restore->callback([options, of_one, directory, check, chain, &chosen] {
    if (directory->empty() && check->empty() && chain->empty())
      throw CLI::RequiredError("--dir (or --check, or --shard)");
    of_one->file = options->file;
    options->format = of_one->common.format;
    chosen = chain->empty() ? make_command<run_restore>(*options) : make_command<run_chain_restore>(*of_one);
  });
}

}  // namespace tool
