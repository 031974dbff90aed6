#include <memory>

#include "command_line.hpp"

namespace tool {

namespace {

void add_backup(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<backup_options>();
  options->common.timeout = std::chrono::minutes{1};
  CLI::App* backup =
      app.add_subcommand("backup", "Write all objects of the running chain, or of a directory, to a file");
  backup->footer(
      R"(The backup contains every write that was acknowledged before the command. Reads and writes continue. Run it at any
agent that has a replica. FILE appears only when it is complete and on the disk; an existing one is then replaced.

With --dir no agent is needed. The backup has what one replica had in its directory, which may be less than the chain
has acknowledged. Nothing in the directory changes. Without --yes only shows what may be missing, and ends with 8.

Examples:
  artillery backup shop.backup
  artillery backup - | zstd > shop.backup.zst
  artillery backup shop.backup --dir /var/lib/artillery --yes
  artillery restore shop.backup --check          check the file, and show what is in it)");
  backup->add_option("FILE", options->file, "File to write; - writes to standard output")
      ->type_name("FILE")
      ->required();
  CLI::Option* directory = backup
                               ->add_option_function<std::string>(
                                   "--dir", [options](const std::string& path) { options->directory = path; },
                                   "Directory of an agent that does not run, or a folder aside-* that an alarm names")
                               ->type_name("DIR");
  backup->add_flag("--yes", options->confirmed, "Confirm --dir, after reading what may be missing")->needs(directory);
  add_timeout_option(*backup, options->common);
  add_common_options(*backup, options->common);
  backup->callback([options, &chosen] { chosen = *options; });
}

void add_restore(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<restore_options>();
  CLI::App* restore = app.add_subcommand("restore", "Found a new chain with a backup, or check a backup");
  restore->footer(
      R"(Prepares the directory of one agent, which then founds a new chain with the data of the backup. Restore at one
machine only: the other agents start with empty directories, and copy the data. No agent may run in the directory, and
the old chain may not run in the same cluster.

Examples:
  artillery restore shop.backup --dir /var/lib/artillery
  artillery agent --name a --expect 3 --dir /var/lib/artillery       likewise b and c, with empty directories
  zstd -dc shop.backup.zst | artillery restore - --dir /var/lib/artillery
  artillery restore shop.backup --check                              check the file, and show what is in it)");
  restore->add_option("FILE", options->file, "The backup; - reads it from standard input")
      ->type_name("FILE")
      ->required();
  CLI::Option* directory =
      restore->add_option("--dir", options->directory, "Directory of the agent, empty or new")->type_name("DIR");
  CLI::Option* check =
      restore->add_flag("--check", options->checks, "Only read the file, and show what is in it")->excludes(directory);
  add_format_option(*restore, options->format);
  restore->callback([options, directory, check, &chosen] {
    if (directory->empty() && check->empty()) throw CLI::RequiredError("--dir (or --check)");
    chosen = *options;
  });
}

}  // namespace

void add_backup_commands(CLI::App& app, std::optional<command>& chosen) {
  add_backup(app, chosen);
  add_restore(app, chosen);
}

}  // namespace tool
