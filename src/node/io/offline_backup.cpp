// Backups of a directory whose node does not run.
#include <algorithm>
#include <filesystem>
#include <string>
#include <utility>

#include "artillery/node/backup.hpp"
#include "net/file/locked_directory.hpp"
#include "replication/interface/io/backups.hpp"

namespace artillery {
namespace {

/// Sets `log` to the folder that has the log: `directory` itself, unless it is the directory of a node.
replication::disk_problem find_log(const std::string& directory, std::string& log) {
  const auto in = [&directory](const std::string& name) { return (std::filesystem::path{directory} / name).string(); };
  const auto has = [&in](const std::string& name) {
    std::error_code ignored;
    return std::filesystem::exists(in(name), ignored);
  };
  // The folder `alone` is of a release up to 0.3. Later ones have an empty file with that name.
  if (std::error_code ignored;
      has("chain") && has("alone/") && !std::filesystem::equivalent(in("chain"), in("alone"), ignored)) {
    return {errc::invalid_argument, "the directory " + directory + " has two logs; nothing was changed. Name " +
                                        in("chain") + " for the data of the chain with other nodes, or " + in("alone") +
                                        " for the data that this node had alone (--expect 1)"};
  }
  for (const char* each : {"chain", "alone", "restored"}) {
    if (!has(std::string{each} + '/')) continue;
    log = in(each);
    return {};
  }
  if (has("chains")) {
    return {errc::invalid_argument, "the directory " + directory +
                                        " holds shards; nothing was changed. Back up each of its directories " +
                                        in("chains") + "/INDEX"};
  }
  log = directory;
  if (!has("node") && !has("register")) return {};
  return {std::make_error_code(std::errc::no_such_file_or_directory),
          "the directory " + directory +
              " has parts of a node, but no subdirectory `chain` or `alone` with its data: the node kept no data on "
              "its disk, or that subdirectory was lost; nothing was changed. Use the directory of another replica, or "
              "an earlier backup"};
}

/// Scripts for releases up to 0.3 name the folder `alone`, whose log has moved since.
std::string after_migration(const std::string& directory) {
  const std::filesystem::path named = (std::filesystem::path{directory} / "").parent_path();
  if (named.filename() != "alone") return directory;
  std::error_code ignored;
  for (const char* each : {"alone.unused", "chain"}) {
    const std::filesystem::path moved = named.parent_path() / each;
    if (std::filesystem::is_directory(moved, ignored) &&
        (std::filesystem::is_regular_file(named, ignored) || std::filesystem::equivalent(named, moved, ignored)))
      return moved.string();
  }
  return directory;
}

bool is_inside(const std::string& path, const std::string& directory) {
  std::error_code error;
  const std::filesystem::path outer = std::filesystem::canonical(directory, error);
  if (error) return false;
  const auto inner = std::filesystem::weakly_canonical(std::filesystem::absolute(path, error), error);
  return std::mismatch(outer.begin(), outer.end(), inner.begin(), inner.end()).first == outer.end();
}

std::string cannot_write_backup(const std::string& path, std::error_code error) {
  const std::string why = error == std::errc::operation_not_supported ? "it is not a regular file"
                          : error == errc::already_running            ? "another backup writes the same file"
                                                                      : error.message();
  return "cannot write " + path + ": " + why + ". Name another file";
}

directory_backup back_up_to_sink(const std::string& named, const std::function<std::error_code(const bytes& piece)>& to,
                                 const replication::backup_progress& on_progress,
                                 const replication::outside_data& outside) {
  const std::string directory = after_migration(named);
  net::locked_directory lock;
  std::string log;
  replication::stored_backup made{replication::lock_for_backup(directory, lock)};
  if (!made.problem) made.problem = find_log(directory, log);
  if (!made.problem) made = replication::back_up_replica(log, to, on_progress, outside);
  return {made.problem.code, std::move(made.problem.explanation), std::move(made.info), made.committed, std::move(log)};
}

directory_backup back_up_to_file(const std::string& directory, const std::string& path,
                                 const replication::backup_progress& on_progress,
                                 const replication::outside_data& outside) {
  directory_backup result;
  if (is_inside(path, after_migration(directory))) {
    result.error = errc::invalid_argument;
    result.explanation =
        "the file " + path + " would be in the directory " + directory + "; nothing was changed. Name a file elsewhere";
    return result;
  }
  replication::backup_file file{path};
  std::error_code of_file;
  std::pair<std::uint64_t, std::uint64_t> reached;
  const auto report = [&](std::uint64_t bytes_read, std::uint64_t bytes_in_all) {
    reached = {bytes_read, bytes_in_all};
    if (on_progress) on_progress(bytes_read, bytes_in_all);
  };
  const auto write = [&](const bytes& piece) {
    of_file = file.write(piece);
    report(reached.first, reached.second);  // lets the caller cancel
    return of_file;
  };
  result = back_up_to_sink(directory, write, report, outside);
  if (!result.error) of_file = file.finish();
  if (!of_file) return result;
  result.error = of_file;
  result.explanation = cannot_write_backup(path, of_file);
  return result;
}

}  // namespace

directory_backup back_up_directory(const std::string& directory,
                                   const std::function<std::error_code(const bytes& piece)>& to,
                                   const replication::backup_progress& on_progress, const engine_opener& open_engine) {
  return back_up_to_sink(directory, to, on_progress, {open_engine});
}

directory_backup back_up_directory(const std::string& directory, const std::string& path,
                                   const replication::backup_progress& on_progress, const engine_opener& open_engine) {
  return back_up_to_file(directory, path, on_progress, {open_engine});
}

directory_backup back_up_directory(const std::string& directory, const std::string& path,
                                   replication::state_machine& machine, const replication::backup_progress& on_progress,
                                   const engine_opener& open_engine) {
  return back_up_to_file(directory, path, on_progress,
                         {open_engine, &machine, std::filesystem::path{path}.parent_path() / "."});
}

}  // namespace artillery
