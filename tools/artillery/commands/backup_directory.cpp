// `backup --dir`: a backup from the files of a node that does not run.
#include <poll.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <system_error>

#include "admin/reports/backup_json.hpp"
#include "agent/engine.hpp"
#include "artillery/node/backup.hpp"
#include "commands/backup_folder.hpp"
#include "commands/backup_restore.hpp"
#include "output/print.hpp"
#include "output/table.hpp"

namespace tool {

namespace {

std::string what_may_be_missing(const artillery::directory_backup& found) {
  const artillery::replication::version& last = found.info.last;
  std::string text = "The log in " + found.log + " ends with record " + std::to_string(last.seq) + " of epoch " +
                     std::to_string(last.epoch) +
                     ".\nThe backup lacks all writes that the chain acknowledged after that record. If other replicas "
                     "have left\ndirectories, use the one with the highest epoch, and then the highest record.\n";
  const std::uint64_t doubtful = last.seq - found.committed.seq;
  if (doubtful == 0) return text;
  return text + "The backup includes the last " + (doubtful == 1 ? "record" : std::to_string(doubtful) + " records") +
         " of the log, which may never have been acknowledged.\n";
}

/// Returns where an agent keeps the engine of this log.
std::filesystem::path engine_beside(const std::string& log) {
  const std::filesystem::path folder = (std::filesystem::absolute(log) / "").lexically_normal().parent_path();
  const std::string suffix = folder.extension();  // of folders that were set aside
  if (folder.stem() == "chain") return folder.parent_path() / ("engine" + suffix);
  return folder.stem() == "alone" ? folder.parent_path() / ("engine-alone" + suffix) : folder / "engine";
}

/// Writes nothing unless the user has confirmed. `interrupts` is the descriptor of `catch_interrupts`.
artillery::directory_backup back_up_stored_replica(const backup_options& options, const std::string& directory,
                                                   const std::string& file, int interrupts) {
  progress_line progress;
  const auto show = [&](std::uint64_t done, std::uint64_t all) {
    if (pollfd caught{interrupts, POLLIN, 0}; ::poll(&caught, 1, 0) > 0) throw control::interrupted{};
    show_reading(progress, done, all);
  };
  const auto open_engine = [&options](const std::string& log) {
    if (!options.engine_directory.empty()) return agent::open_engine_to_read(options.engine_directory);
    const std::filesystem::path usual = engine_beside(log);
    return std::filesystem::exists(usual) ? agent::open_engine_to_read(usual) : nullptr;
  };
  if (options.confirmed && file != "-") return artillery::back_up_directory(directory, file, show, open_engine);
  const auto pass_on = [&options](const artillery::bytes& piece) {
    if (options.confirmed) output::write(piece.text());
    return std::error_code{};
  };
  return artillery::back_up_directory(directory, pass_on, show, open_engine);
}

nlohmann::json stored_backup_json(const artillery::directory_backup& made, const std::string& file) {
  nlohmann::json backup = artillery::admin::to_json(made.info);
  backup.update({{"file", file}, {"log", made.log}, {"unconfirmed_records", made.info.last.seq - made.committed.seq}});
  return backup;
}

/// A directory does not name its cluster. But an epoch grows by one with each view, and each history takes its first
/// epoch from the time of day in microseconds. A copy without records has the epoch 0.
bool are_of_one_history(const artillery::replication::backup_info& one,
                        const artillery::replication::backup_info& other) {
  constexpr std::uint64_t views_apart_max = 16'384;
  const auto [earlier, later] = std::minmax(one.last.epoch, other.last.epoch);
  return one.chain == other.chain && (earlier == 0 || later - earlier <= views_apart_max);
}

/// Returns the chains whose intact files stay, since the copy in the directory is older or unreadable, with that copy.
/// Throws if a file is of another history.
std::map<std::size_t, artillery::directory_backup> compare_with_folder(backup_options options,
                                                                       const artillery::chains::stored_chains& stored,
                                                                       int interrupts) {
  options.confirmed = false;
  std::map<std::size_t, artillery::directory_backup> unused;
  for (const auto& [chain, folder] : stored.folders) {
    const std::string file = backup_file_of(options.file, chain);
    const artillery::replication::backup_result found = artillery::replication::check_backup(file);
    if (found.error) continue;
    const artillery::directory_backup own = back_up_stored_replica(options, folder, file, interrupts);
    if (!own.error && !are_of_one_history(found.info, own.info)) {
      throw failure{exit_code::failed, file +
                                           " is of another cluster or chain, or a restore or a rebuild lies between "
                                           "the two copies. It ends in epoch " +
                                           std::to_string(found.info.last.epoch) +
                                           ", and this directory's copy in epoch " +
                                           std::to_string(own.info.last.epoch) +
                                           "; nothing was changed. Name a new directory, or move that file away"};
    }
    if (own.error || found.info.last > own.info.last) unused.emplace(chain, own);
  }
  return unused;
}

void prepare_backup_folder(const backup_options& options, const std::string& directory) {
  if (!options.engine_directory.empty())
    throw failure{exit_code::wrong_use,
                  "--engine-dir: each shard has its own engine: name one directory chains/INDEX with --dir"};
  const std::filesystem::path below = std::filesystem::relative(std::filesystem::absolute(options.file), directory);
  if (!below.empty() && *below.begin() != "..")
    throw failure{exit_code::failed, "the directory " + options.file + " would be in the directory " + directory +
                                         "; nothing was changed. Name a directory elsewhere"};
  if (options.confirmed) make_backup_folder(options.file);
}

void back_up_stored_chains(const backup_options& options, const artillery::chains::stored_chains& stored,
                           int interrupts) {
  const auto unused = compare_with_folder(options, stored, interrupts);
  nlohmann::json result{{"folder", options.file}, {"count", stored.count}};
  for (const char* list : {"files", "kept", "failed", "missing"}) result[list] = nlohmann::json::array();
  output::listing lines;
  for (const auto& [chain, folder] : stored.folders) {
    const std::string name = "shard " + std::to_string(chain);
    const std::string file = backup_file_of(options.file, chain);
    const bool stays = unused.contains(chain);
    const artillery::directory_backup made =
        stays ? unused.at(chain) : back_up_stored_replica(options, folder, file, interrupts);
    if (stays && !made.error) {
      lines.add(name, file + " stays: it has a later copy");
      result["kept"].push_back(chain);
      continue;
    }
    if (made.error) {
      lines.add(name, "failed: " + made.explanation);
      result["failed"].push_back({{"chain", chain}, {"message", made.explanation}});
      continue;
    }
    lines.add(name, std::to_string(made.info.objects) + " keys, up to record " + std::to_string(made.info.last.seq) +
                        " of epoch " + std::to_string(made.info.last.epoch));
    result["files"].emplace_back(stored_backup_json(made, file))["chain"] = chain;
  }
  for (std::size_t chain = 0; chain < stored.count; ++chain) {
    if (!stored.folders.contains(chain) && !std::filesystem::exists(backup_file_of(options.file, chain)))
      result["missing"].push_back(chain);
  }
  if (!result["missing"].empty()) lines.add("missing shards", result["missing"].dump());
  output::print(options.common.format, result, lines.text());
  if (!result["failed"].empty()) throw failure{exit_code::failed, result["failed"].front().value("message", "")};
  output::print_to_error(
      "Each copy lacks the writes that its shard acknowledged after its last record, and may end with writes that "
      "were\nnever acknowledged. Repeat the command with the directories of the other nodes: the backup keeps the "
      "latest copies.\n");
}

}  // namespace

exit_code back_up_without_agent(const backup_options& options, const std::string& directory) {
  const bool writes_file = options.confirmed && options.file != "-";
  const support::file_descriptor interrupts = writes_file ? catch_interrupts() : support::file_descriptor{};
  const artillery::chains::stored_chains stored = artillery::chains::find_stored_chains(directory);
  if (stored.count > 1) {
    prepare_backup_folder(options, directory);
    back_up_stored_chains(options, stored, interrupts.number());
  } else {
    const std::string& source = stored.folders.empty() ? directory : stored.folders.begin()->second;
    const artillery::directory_backup made = back_up_stored_replica(options, source, options.file, interrupts.number());
    if (made.error) throw failure{exit_code::failed, made.explanation};
    output::print_to_error(what_may_be_missing(made));
    if (writes_file) print_backup(options.common.format, stored_backup_json(made, options.file), {});
  }
  if (options.confirmed) return exit_code::done;
  output::print_to_error("\nNothing was done. Add --yes to do it.\n");
  return exit_code::not_confirmed;
}

}  // namespace tool
