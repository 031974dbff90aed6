#include "node/io/restored_data.hpp"

#include <array>
#include <filesystem>
#include <system_error>

#include "net/file/durable_file.hpp"
#include "net/file/locked_directory.hpp"
#include "node/io/directory_layout.hpp"
#include "node/io/node_directory.hpp"
#include "node/io/part_configs.hpp"

namespace artillery {

namespace fs = std::filesystem;

namespace {

/// Exists while a backup is restored, and after that was interrupted.
constexpr const char* restoring_name = "/restoring";

bool exists(const std::string& path) {
  std::error_code ignored;
  return fs::exists(path, ignored);
}

/// Returns what a node has stored in this directory. Empty: nothing that a chain depends on.
std::string data_in(const std::string& directory) {
  for (const char* each : {"/register", "/chain", "/chains/layout", "/alone", detail::restored_name}) {
    if (exists(directory + each)) return directory + each;
  }
  return {};
}

replication::disk_problem restore(const std::string& directory, const std::string& name,
                                  const detail::folder_writer& write) {
  const std::string work = directory + restoring_name;
  const auto failed = [&](const std::error_code& error) {
    return replication::disk_problem{error, "the directory " + directory + " cannot be used: " + error.message()};
  };
  detail::node_directory node{directory, {}};
  if (!node.problem().empty()) return {errc::invalid_argument, node.problem()};
  net::locked_directory lock;
  if (const auto error = lock.open(work)) {
    if (error != std::errc::device_or_resource_busy) return failed(error);
    return {errc::directory_in_use, "another process restores a backup into " + directory + "; wait for its end"};
  }
  std::error_code error;
  fs::remove_all(work + name, error);  // of a restore that was interrupted
  if (error) return failed(error);
  replication::disk_problem problem = write(work, node.id());
  if (net::is_disk_full(problem.code)) {
    problem.explanation = "there is not enough space in " + directory +
                          " for the data of the backup: " + problem.code.message() +
                          "; nothing was restored. Free space there, or use another directory";
  }
  if (!problem) {
    error = node.keep_id();
    problem = detail::refusal_to_restore(directory);  // a node may have used it meanwhile
    if (!error && !problem) error = detail::move_directory(work + name, directory + name);
    if (error && !problem) problem = failed(error);
  }
  std::error_code ignored;
  fs::remove_all(work, ignored);
  return problem;
}

}  // namespace

namespace detail {

replication::disk_problem refusal_to_restore(const std::string& directory) {
  const std::string data = data_in(directory);
  if (data.empty()) return {};
  return {errc::directory_in_use,
          "the directory " + directory + " already holds data of a node (" + data +
              "); nothing was changed. Restore into a new directory. If nobody needs the data, remove the "
              "directory first"};
}

replication::disk_problem restore_folder(const std::string& directory, const std::string& name,
                                         const folder_writer& write) {
  if (replication::disk_problem problem = refusal_to_restore(directory)) return problem;
  const bool is_new = !exists(directory);
  replication::disk_problem problem = restore(directory, name, write);
  std::error_code ignored;
  if (problem && is_new) fs::remove(directory, ignored);  // only if it is empty
  return problem;
}

std::string objection_to_restored_data(const node_config& node) {
  const std::string from = node.directory + restored_name;
  if (node.directory.empty()) return {};
  if (!exists(from)) {
    if (!exists(node.directory + restoring_name) || !data_in(node.directory).empty()) return {};
    return "restoring a backup into the directory " + node.directory +
           " was interrupted. Restore the backup again, or remove " + node.directory + restoring_name +
           " to start without it";
  }
  if (objects_path_of(node).empty()) {
    return "the directory " + node.directory +
           " holds a restored backup, but this node keeps no data on its disk: set `expect` to at least 1, and "
           "`store_objects` to true (artillery agent: leave out --in-memory)";
  }
  return {};
}

std::string place_restored_data(const node_config& node) {
  const std::string from = node.directory + restored_name;
  const std::string to = objects_path_of(node);
  if (to.empty() || !exists(from)) return {};
  const std::error_code error = move_directory(from, to);
  return error ? "the restored backup " + from + " cannot be moved to " + to + ": " + error.message() : std::string{};
}

}  // namespace detail

}  // namespace artillery
