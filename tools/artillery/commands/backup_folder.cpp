#include "commands/backup_folder.hpp"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <vector>

#include "admin/reports/backup_json.hpp"
#include "control/reply.hpp"
#include "notation.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "output/progress_line.hpp"
#include "output/table.hpp"
#include "requests/backup_transfer.hpp"

namespace tool {

namespace {

using nlohmann::json;

std::vector<std::string> backups_in(const std::string& source) {
  namespace fs = std::filesystem;
  std::error_code error;
  if (!fs::is_directory(source, error)) return {source};
  std::vector<std::string> files;
  for (fs::directory_iterator each{source, error}; !error && each != fs::directory_iterator{}; each.increment(error)) {
    // Copies from macOS have a hidden file beside each file.
    if (each->path().extension() == ".backup" && !each->path().filename().string().starts_with('.'))
      files.push_back(each->path());
  }
  if (error) throw failure{exit_code::failed, "cannot read the directory " + source + ": " + error.message()};
  std::ranges::sort(files);
  return files;
}

std::string advice_after_restore(const artillery::chains::backup_set& made, const std::string& directory,
                                 std::size_t parts) {
  return (parts == 1 ? "Now start" : "Restore the other parts at other hosts. Then start") +
         (" an agent with --shards " + std::to_string(made.count) + " --dir " + directory) +
         (made.count == 1 ? " --authority etcd:URL" : "") +
         ". Start the agents with empty directories after the restored ones.\n";
}

/// Retries if the replica fails or moves during its backup. The agent then chooses another one.
json back_up_one_chain(control::client& agent, std::size_t chain, const std::string& file,
                       artillery::duration timeout) {
  constexpr int attempts_max = 3;
  for (int attempt = 1;; ++attempt) {
    control::message first = agent.request({{"op", "backup"}, {"chain", chain}}, timeout);
    try {
      return receive_backup(agent, std::move(first), file, timeout);
    } catch (const control::refusal&) {
      if (attempt == attempts_max) throw;
    }
  }
}

}  // namespace

void make_backup_folder(const std::string& folder) {
  if (folder == "-")
    throw failure{exit_code::wrong_use,
                  "each shard has its own file: name a directory, or one shard with --shard INDEX"};
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (!error) return;
  throw failure{exit_code::failed,
                "each shard has its own file, but the directory " + folder + " cannot be made: " + error.message()};
}

std::string backup_file_of(const std::string& folder, std::size_t chain) {
  return std::filesystem::path{folder} / ("chain-" + std::to_string(chain) + ".backup");
}

void warn_of_little_space(const std::string& directory, std::uint64_t size) {
  std::error_code unknown;
  const std::uint64_t free_bytes = std::filesystem::space(directory, unknown).available;
  if (unknown || free_bytes >= size) return;
  output::print_to_error("warning: only " + to_size_text(free_bytes) + " are free in " + directory +
                         ". The agent needs about " + to_size_text(size) +
                         " to load its engine, or to compact its log. Add space before you start it, unless most of "
                         "that is the database of a disk_state_machine.\n");
}

void back_up_into_folder(control::client& agent, const json& listed, const backup_options& options) {
  const std::string& folder = options.file;
  const json& chains = listed.at("chains");
  if (options.all_chains && !listed.value("fetches", false))
    throw failure{exit_code::failed,
                  "--all needs an agent of 0.4 or later. Run the command with --tails at all agents"};
  if (std::ranges::all_of(chains, [](const json& each) { return output::field_text(each, "tail").empty(); }))
    throw failure{exit_code::failed, "this agent knows no shard, so nothing was written. `artillery status` says why"};
  make_backup_folder(folder);
  json result{{"folder", folder}, {"count", chains.size()}};
  for (const char* list : {"files", "elsewhere", "failed"}) result[list] = json::array();
  output::listing lines;
  std::optional<failure> first_refusal;
  for (std::size_t i = 0; i < chains.size(); ++i) {
    const std::string name = "shard " + std::to_string(i);
    if (!options.all_chains && !chains[i].value(options.only_tails ? "is_tail" : "is_here", false)) {
      const std::string tail = output::field_text(chains[i], "tail");
      result["elsewhere"].push_back({{"chain", i}, {"tail", chains[i].value("tail", json{})}});
      lines.add(name, tail.empty() ? "not written: it is not bootstrapped"
                                   : "not written here; its tail is " + output::printable(tail));
      continue;
    }
    const std::string file = backup_file_of(folder, i);
    try {
      json made = back_up_one_chain(agent, i, file, options.common.timeout);
      made["chain"] = i;
      lines.add(name, file + ": " + output::field_text(made, "objects") + " keys, " +
                          to_size_text(made.value("bytes", std::uint64_t{0})));
      result["files"].push_back(std::move(made));
    } catch (const control::refusal& why) {
      lines.add(name, std::string{"failed: "} + why.what());
      result["failed"].push_back({{"chain", i}, {"message", why.what()}});
      if (!first_refusal) first_refusal.emplace(why.code(), name + " was not written: " + why.what());
    }
  }
  output::print(options.common.format, result, lines.text());
  if (first_refusal) throw failure{*first_refusal};
  if (result["elsewhere"].empty()) return;
  output::print_to_error("This agent has written " + std::to_string(result["files"].size()) + " of " +
                         std::to_string(chains.size()) +
                         " shards. Add --all, or run it at the other agents, too, and collect all files.\n`artillery "
                         "restore DIR --check` tells whether it is complete.\n");
}

void restore_from_folder(const std::string& source, const std::string& directory,
                         const artillery::chains::restore_config& how, output_format format) {
  const std::vector<std::string> files = backups_in(source);
  artillery::chains::backup_set made;
  {
    progress_line progress;
    const auto show = [&progress](std::uint64_t done, std::uint64_t all) { progress.show("read", done, all); };
    made = directory.empty() ? artillery::chains::check_backups(files, show)
                             : artillery::chains::restore_backups(files, directory, how, show);
  }
  if (made.error) throw failure{exit_code::failed, made.explanation};
  json result{{"file", source}, {"chains", json::array()}};
  std::uint64_t objects = 0;
  for (const artillery::replication::backup_info& each : made.files) {
    result["chains"].push_back(artillery::admin::to_json(each));
    objects += each.objects;
  }
  const auto [first, last] =
      std::ranges::minmax_element(made.files, {}, &artillery::replication::backup_info::begun_at);
  output::listing lines;
  if (!first->cluster.empty()) lines.add("cluster", output::printable(first->cluster));
  lines.add("files", std::to_string(made.files.size()));
  lines.add("oldest file", time_text(first->begun_at));
  lines.add("newest file", time_text(last->begun_at));
  if (how.parts == 1) lines.add("keys", std::to_string(objects));
  if (directory.empty()) return output::print(format, result, lines.text());
  result.update({{"directory", directory}, {"count", made.count}, {"restored", made.restored}});
  lines.add("restored here", "shards " + std::to_string(made.restored.front()) + " to " +
                                 std::to_string(made.restored.back()) + " of " + std::to_string(made.count));
  output::print(format, result, lines.text() + advice_after_restore(made, directory, how.parts));
  std::uint64_t size = 0;
  const std::size_t shares = made.count / made.files.size();
  for (const std::size_t each : made.restored) size += made.files[each / shares].bytes / shares;
  warn_of_little_space(directory, size);
}

}  // namespace tool
