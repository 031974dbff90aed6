#include "node/io/directory_layout.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>

#include "artillery/error.hpp"
#include "artillery/fail_point.hpp"
#include "artillery/node/directory.hpp"
#include "net/file/durable_file.hpp"
#include "net/file/locked_directory.hpp"
#include "node/module_configs.hpp"
#include "replication/interface/io/directories.hpp"

namespace artillery::detail {

namespace fs = std::filesystem;

namespace {

bool is_folder(const std::string& path) {
  std::error_code ignored;
  return fs::is_directory(path, ignored);
}

bool is_plain_file(const std::string& path) {
  std::error_code ignored;
  return fs::is_regular_file(path, ignored);
}

bool is_broken_link(const std::string& path) {
  std::error_code ignored;
  return fs::is_symlink(path, ignored) && !fs::exists(path, ignored);
}

/// Whether `path + name` is a folder, and no link from `directory_editor::move` stands for its move.
bool is_unmoved_folder(const std::string& path, const std::string& name) {
  if (!is_folder(path + name)) return false;
  constexpr std::array new_names{"chain", "engine", "alone", "engine-alone"};
  std::error_code error;
  for (fs::directory_iterator each{path, error}; !error && each != fs::directory_iterator{}; each.increment(error)) {
    std::error_code no_link;
    if (std::ranges::count(new_names, each->path().stem().string()) != 0 &&
        fs::read_symlink(each->path(), no_link) == name.substr(1))
      return false;
  }
  return true;
}

/// Whether the folder of a log has other entries, such as the store of a program that knows their path.
bool has_foreign_files(const std::string& folder) {
  constexpr std::array names{"lock", "machine", "reserve", "reserve-inode"};
  constexpr std::array prefixes{"log-", "damaged-", "aside-", "unconfirmed-"};
  std::error_code error;
  for (fs::directory_iterator each{folder, error}; !error && each != fs::directory_iterator{}; each.increment(error)) {
    const std::string name = each->path().filename();
    if (std::ranges::count(names, name) == 0 &&
        std::ranges::none_of(prefixes, [&name](const char* prefix) { return name.starts_with(prefix); }))
      return true;
  }
  return false;
}

/// Whether the folder has the files of a replicated log, but none of a replica.
bool is_folder_of_follower(const std::string& folder) {
  std::error_code error;
  for (fs::directory_iterator each{folder, error}; !error && each != fs::directory_iterator{}; each.increment(error)) {
    if (each->path().filename() != "lock" && each->path().filename() != "machine") return false;
  }
  return is_folder(folder + "/machine");
}

std::string log_folder_of(const node_settings& settings) {
  return settings.chains == 0 ? "/chain" : "/root";
}

/// Moves the files of a directory to another one. If that is interrupted, the next call moves the rest.
std::error_code move_files(const std::string& from, const std::string& to) {
  std::error_code error;
  fs::create_directory(to, from, error);  // with the same mode
  std::vector<fs::path> files;
  for (fs::directory_iterator each{from, error}; !error && each != fs::directory_iterator{}; each.increment(error))
    files.push_back(each->path());
  for (const fs::path& each : files) {
    const fs::path target = fs::path{to} / each.filename();
    if (!error && fs::is_directory(each, error)) {
      error = move_files(each, target);
    } else if (!error) {
      fs::rename(each, target, error);
    }
  }
  if (!error) error = net::sync_file(to);
  if (!error) fs::remove(from, error);
  return error;
}

/// Changes the entries of a node's directory, until one change fails.
class directory_editor {
public:
  explicit directory_editor(std::string path) : path_{std::move(path)} {}

  /// Releases up to 0.2 lock only the folders that they use.
  void require_unused(const std::string& name) {
    if (!error_ && is_folder(path_ + name)) error_ = net::locked_directory{}.open_to_read(path_ + name);
  }
  /// A folder of a lone node stays if it is a mount point, or has files of the program. `to` then becomes a link to it.
  void move(const std::string& from, const std::string& to) {
    if (error_ || !is_unmoved_folder(path_, from)) return;
    ARTILLERY_FAIL_POINT("layout.move", return fail());
    if (from == "/alone" && has_foreign_files(path_ + from)) return link(from, to);
    error_ = move_directory(path_ + from, path_ + to);
    if (error_ == std::errc::device_or_resource_busy && from.ends_with("alone")) link(from, to);
  }
  /// A flat name needs no space, and keeps a relative symbolic link valid.
  void set_aside(const std::string& name, const std::string& suffix) {
    std::string to = name + suffix;
    for (int number = 2; is_folder(path_ + to); ++number) to = name + suffix + '-' + std::to_string(number);
    move(name, to);
  }
  /// An empty file fits on a full disk.
  void create(const std::string& name) {
    if (error_) return;
    ARTILLERY_FAIL_POINT("layout.mark", return fail());
    error_ = net::with_file_lock(path_ + name, [] { return std::error_code{}; });
  }
  void remove(const std::string& name) {
    if (error_) return;
    ARTILLERY_FAIL_POINT("layout.unmark", return fail());
    error_ = net::remove_file(path_ + name);
  }
  void sync(const std::string& name) {
    if (!error_) error_ = net::sync_file(path_ + name);
  }
  void fail() noexcept { error_ = {errno, std::system_category()}; }
  [[nodiscard]] std::error_code error() const noexcept { return error_; }

private:
  void link(const std::string& folder, const std::string& name) {
    fs::create_directory_symlink(folder.substr(1), path_ + name, error_);
    sync(name);
  }

  std::string path_;
  std::error_code error_;
};

}  // namespace

/// The file system of a container refuses to rename a directory of the container's image,
/// but not for the files in it.
std::error_code move_directory(const std::string& from, const std::string& to) {
  std::error_code error;
  fs::rename(from, to, error);
  if (error == std::errc::cross_device_link) error = move_files(from, to);
  return error ? error : net::sync_file(to);
}

directory_contents contents_of(const node_directory& directory, const node_settings& settings) {
  const std::string& path = directory.path();
  const replication::stored_vote vote = replication::read_stored_vote(directory.register_path());
  const bool has_lone_folder = is_unmoved_folder(path, "/alone");
  directory_contents found{
      .has_lone_folder = has_lone_folder,
      .was_in_chain = vote.is_founded || (vote.exists && !vote.owner) || directory.joined().genesis != 0,
      .is_marked = is_plain_file(path + private_mark_name),
      .was_lone = is_plain_file(path + "/alone") || (!has_lone_folder && is_folder(path + "/alone"))};
  const bool is_as_before = found.was_in_chain || found.is_marked == (settings.expect == 1);
  if (is_as_before && settings.stores_objects && !found.has_lone_folder) return found;
  found.has_lone_data = found.has_lone_folder && replication::may_have_writes(path + "/alone");
  found.has_data = replication::may_have_writes(path + log_folder_of(settings));
  return found;
}

std::error_code arrange_directory(const std::string& path, const node_settings& settings, const directory_plan& plan,
                                  bool moves_engines) {
  if (plan.is_private && settings.stores_objects && is_broken_link(path + "/alone"))
    return std::make_error_code(std::errc::no_such_file_or_directory);
  directory_editor edit{path};
  if (plan.adopts_lone_folder || plan.sets_lone_folder_aside) {
    for (const char* each : {"/alone", "/chain", "/register"}) edit.require_unused(each);
  }
  if (plan.sets_chain_aside) {
    if (moves_engines) edit.set_aside("/engine", ".unused");
    edit.set_aside("/chain", replication::may_have_writes(path + "/chain") ? ".unused" : ".empty");
    edit.set_aside("/register", ".unused");
  }
  // The replica syncs the directory before it writes. So the mark needs a sync only before a log is moved in.
  if (plan.marks) edit.create(private_mark_name);
  if (plan.adopts_lone_folder || (plan.is_private && is_folder(path + "/restored"))) edit.sync(private_mark_name);
  if (plan.adopts_lone_folder) {
    if (moves_engines) edit.move("/engine-alone", "/engine");
    edit.move("/alone", "/chain");
  }
  if (plan.sets_lone_folder_aside) {
    if (moves_engines) edit.set_aside("/engine-alone", ".unused");
    edit.set_aside("/alone", replication::may_have_writes(path + "/alone") ? ".unused" : ".empty");
  }
  if (plan.drops_empty_log) edit.set_aside(log_folder_of(settings), ".empty");
  if (plan.unmarks) edit.remove(private_mark_name);
  if (plan.guards && !is_folder(path + "/alone")) edit.create("/alone");
  return edit.error();
}

std::string explain_unarranged(const std::string& path, std::error_code error) {
  if (error == std::errc::no_such_file_or_directory && is_broken_link(path + "/alone"))
    return "directory " + path +
           ": 'alone' is a symbolic link to a missing directory. Mount its disk, or remove the link to start without "
           "its data";
  if (error == std::errc::device_or_resource_busy)
    return "directory " + path +
           " is in use by another process, or a subdirectory that must be set aside is a mount point. Stop that "
           "process, or mount the whole directory";
  if (error == std::errc::directory_not_empty || error == std::errc::file_exists)
    return "directory " + path +
           " has the subdirectory 'alone' of an earlier release beside newer data. Move either 'alone' and "
           "'engine-alone', or 'chain' and 'engine', out of it";
  return "directory " + path + " cannot be prepared: " + explain_disk_error(error) +
         ". No data was deleted, and the next start continues";
}

std::vector<std::string> unused_logs_in(const std::string& path, const node_settings& settings) {
  std::vector<std::string> found;
  for (const char* each : {"/alone", "/alone.unused", "/chain.unused"}) {
    if (is_unmoved_folder(path, each)) found.push_back(path + each);
  }
  if (!settings.stores_objects && is_folder(path + "/chain") && !is_folder_of_follower(path + "/chain"))
    found.push_back(path + "/chain");
  return found;
}

}  // namespace artillery::detail

std::error_code artillery::upgrade_directory(const node_config& config, std::string& explanation) {
  using namespace detail;
  explanation.clear();
  if (config.directory.empty() || config.chains.count != 0) return {};
  if (!is_unmoved_folder(config.directory, "/alone") && !is_broken_link(config.directory + "/alone")) return {};
  node_directory directory{config.directory, config.id};
  explanation = directory.problem().empty() ? config.validate() : directory.problem();
  if (!explanation.empty()) return errc::invalid_configuration;
  std::error_code error = directory.keep_id();
  if (!error) {
    const node_settings settings = settings_of(config);
    const directory_plan plan = plan_directory(settings, contents_of(directory, settings), config.directory);
    explanation = plan.objection;
    if (!explanation.empty()) return errc::invalid_configuration;
    error = arrange_directory(config.directory, settings, plan, true);
  }
  if (error) explanation = explain_unarranged(config.directory, error);
  return error == std::errc::device_or_resource_busy ? errc::directory_in_use : error;
}
