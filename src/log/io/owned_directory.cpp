#include "log/io/owned_directory.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <vector>

#include "artillery/error.hpp"
#include "base/entropy.hpp"
#include "log/files/file_format.hpp"
#include "net/file/durable_file.hpp"
#include "net/file/linux_directory.hpp"
#include "net/file/linux_file.hpp"

namespace artillery::replication::machines {

namespace {

/// Also follows a last link whose target is missing, as it is in the middle of a swap.
std::filesystem::path real_path_of(std::filesystem::path path) {
  constexpr int links_max = 40;
  for (int left = links_max; left > 0; --left) {
    path = (std::filesystem::weakly_canonical(std::filesystem::absolute(path)) / "").parent_path();
    if (!std::filesystem::is_symlink(path)) break;
    path = path.parent_path() / std::filesystem::read_symlink(path);
  }
  return path;
}

std::filesystem::path existing_part_of(std::filesystem::path path) {
  while (::access(path.c_str(), F_OK) != 0 && path.has_relative_path()) path = path.parent_path();
  return path;
}

/// The system compares the mounts of a rename before it refuses the name ".".
bool is_rename_between_mounts(const std::filesystem::path& one, const std::filesystem::path& other) {
  return std::rename((one / ".").c_str(), (other / ".").c_str()) != 0 && errno == EXDEV;
}

/// Keeps the access of other programs, if possible.
void give_access_of(const struct stat& model, const std::filesystem::path& to) noexcept {
  static_cast<void>(::chown(to.c_str(), model.st_uid, model.st_gid) == 0);
  static_cast<void>(::chmod(to.c_str(), model.st_mode & 07777U));
}

}  // namespace

std::string id_of_directory(const std::filesystem::path& path) {
  struct stat about{};
  if (::stat(path.c_str(), &about) != 0) throw_file_error(net::last_file_error(), "examine", path);
  return std::to_string(about.st_ino);
}

bool are_on_different_mounts(const std::filesystem::path& one, const std::filesystem::path& other) {
  const std::filesystem::path first = existing_part_of(std::filesystem::absolute(one));
  const std::filesystem::path second = existing_part_of(std::filesystem::absolute(other));
  struct stat of_first{};
  struct stat of_second{};
  if (::stat(first.c_str(), &of_first) != 0 || ::stat(second.c_str(), &of_second) != 0) return false;
  return of_first.st_dev != of_second.st_dev || is_rename_between_mounts(first, second);  // bind mounts share a device
}

owned_directory::owned_directory(const std::filesystem::path& path)
    : path_{real_path_of(path)},
      name_{path_.filename()},
      parent_{std::make_unique<files>(std::make_unique<net::linux_directory>(path_.parent_path()))} {}

void owned_directory::check_place(const std::string& node_directory, const std::string& snapshot_directory) const {
  const auto refuse = [this](const std::string& fault) {
    throw job_failure{errc::invalid_configuration,
                      "a snapshot replaces the database's directory " + path_.string() + ", but " + fault};
  };
  const auto holds = [this](const std::string& other) {
    return !other.empty() && (real_path_of(other).string() + '/').starts_with((path_ / "").string());
  };
  if (holds(node_directory)) refuse("that also holds the node's directory. Give the database a directory of its own");
  if (holds(snapshot_directory)) refuse("that also holds snapshot_directory. Choose one outside of it");
  if (!path_.has_filename() || are_on_different_mounts(path_, path_.parent_path()))
    refuse("that is a mount point. Move the database into a subdirectory");
  const std::filesystem::path parent = existing_part_of(path_.parent_path());
  if (::faccessat(AT_FDCWD, parent.c_str(), W_OK | X_OK, AT_EACCESS) != 0)
    refuse(parent.string() + " is not writable (" + net::last_file_error().message() +
           "). Correct its permissions, or move the database into a subdirectory");
}

/// overlayfs refuses to move a directory of a lower layer, before it finds that the target is not empty. So this rename
/// never succeeds.
bool owned_directory::is_in_lower_layer() const {
  const std::filesystem::path probe = path_.string() + ".artillery-probe-" + std::to_string(detail::entropy());
  std::error_code failed;
  std::filesystem::create_directories(probe / "content", failed);
  const bool is_fixed = !failed && std::rename(path_.c_str(), probe.c_str()) != 0 && errno == EXDEV;
  std::filesystem::remove(probe / "content", failed);
  std::filesystem::remove(probe, failed);
  return is_fixed;
}

void owned_directory::leave_lower_layer() const {
  struct stat about{};
  if (::stat(path_.c_str(), &about) != 0 || !is_in_lower_layer() || ::rmdir(path_.c_str()) != 0) return;
  throw_file_error(net::make_directories(path_), "create", path_);
  give_access_of(about, path_);
}

std::string owned_directory::obstacle_to_swap() const {
  const std::string start = "no snapshot can replace the database's directory " + path_.string();
  if (is_in_lower_layer())
    return start +
           ", since it is in a lower layer of overlayfs, such as a container's image. Stop this node, and "
           "copy the database to a volume, or to a directory that the image lacks";
  std::error_code is_gone;
  for (std::filesystem::recursive_directory_iterator each{path_, is_gone}, end; each != end; each.increment(is_gone)) {
    if (each->symlink_status(is_gone).type() != std::filesystem::file_type::directory) continue;
    if (is_rename_between_mounts(each->path(), path_))
      return start + ", since " + each->path().string() +
             " is a mount point. Stop this node, and keep the whole database on one mount";
  }
  return {};
}

void owned_directory::prepare() {
  if (exists(name_)) return parent_->sync(".");  // a crash may have followed the rename
  if (exists(replaced_) && exists(staged_)) return parent_->rename(staged_, name_);
  remove_leftovers({});  // they must not make the new directory look like the result of a swap
  throw_file_error(net::make_directories(path_), "create", path_);
}

void owned_directory::remove(const std::string& name, const progress_hook& progress) {
  if (!exists(name)) return;
  remove_tree(*parent_, name, progress);
  throw_file_error(net::sync_file(path_.parent_path()), "sync", path_.parent_path());
}

void owned_directory::remove_attempts(const progress_hook& progress) {
  remove(staging_, progress);
  if (exists(staged_)) parent_->rename(staged_, staging_);  // under that name, it is always complete
  remove(staging_, progress);
  remove(failed_, progress);
}

void owned_directory::remove_leftovers(const progress_hook& progress) {
  remove_attempts(progress);
  if (exists(keep_) && exists(replaced_)) {
    std::string aside;
    for (int number = 1; aside.empty() || exists(aside); ++number) aside = name_ + ".aside-" + std::to_string(number);
    parent_->rename(replaced_, aside);
    aside_ = parent_->path_of(aside);
  }
  remove(replaced_, progress);
  remove(keep_, progress);
}

void owned_directory::keep_former() {
  if (has_replaced()) return;  // the present content is from a snapshot
  parent_->append(keep_, {});
  parent_->sync(keep_);
}

void owned_directory::stage(const std::function<void()>& fill, const progress_hook& progress) {
  if (std::string obstacle = obstacle_to_swap(); !obstacle.empty())
    throw job_failure{errc::invalid_configuration, std::move(obstacle)};
  remove_attempts(progress);
  try {
    begin_staging();
    progress();
    fill();
    finish_staging(progress);
  } catch (const std::exception&) {
    remove_obsolete(*parent_, std::array{staging_}, progress);  // it may have filled the disk
    throw;
  }
}

void owned_directory::begin_staging() {
  parent_->make_folder(staging_);
  if (struct stat about{}; ::stat(path_.c_str(), &about) == 0) give_access_of(about, staging());
}

void owned_directory::finish_staging(const progress_hook& progress) {
  std::vector<std::string> names;
  walk_tree(*parent_, staging_, [&](const std::string& name, const file_facts& facts) {
    if (facts.what != file_facts::kind::other) names.push_back(name);
  });
  if (names.size() <= 1)
    throw job_failure{errc::machine_failed, "load has left its target empty. Fill load_context::target"};
  sync_files(*parent_, names, progress);
  parent_->rename(staging_, staged_);
  progress();
}

void owned_directory::swap(const progress_hook& between_renames) {
  parent_->rename(name_, has_replaced() ? failed_ : replaced_);
  between_renames();
  parent_->rename(staged_, name_);
}

}  // namespace artillery::replication::machines
