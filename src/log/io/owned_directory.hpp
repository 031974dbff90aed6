#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "log/files/file_tree.hpp"

namespace artillery::replication::machines {

/// The directory of a database, which a snapshot replaces as a whole. A crash leaves the old content or the new one.
///
/// The new content is built in `<name>.artillery-staging`, and is renamed to `-staged` when it is durable. The old one
/// stays as `-replaced` until a new one has opened; one that has not leaves as `-failed`. All functions throw.
/// While the file `-keep` exists, the old content becomes `<name>.aside-<number>` instead of being deleted.
/// Evidence (durable), for deleting the old content: the snapshot that has replaced it is synced, and has opened.
class owned_directory {
public:
  /// Follows symbolic links, so that a swap does not replace one.
  explicit owned_directory(const std::filesystem::path& path);

  [[nodiscard]] const std::filesystem::path& path() const noexcept { return path_; }
  [[nodiscard]] std::filesystem::path staging() const { return path_.parent_path() / staging_; }
  /// Throws `errc::invalid_configuration` if a swap would fail, or would delete one of these other directories.
  void check_place(const std::string& node_directory, const std::string& snapshot_directory) const;
  /// Replaces an empty directory of a container's image by one that can be renamed. The database must be closed.
  void leave_lower_layer() const;
  /// Returns why a swap would fail although the database works here, or an empty text.
  [[nodiscard]] std::string obstacle_to_swap() const;

  /// Finishes an interrupted swap, or creates the directory if it is missing.
  void prepare();
  /// Whether the content is from a swap after which the database has never worked.
  [[nodiscard]] bool has_replaced() const { return exists(replaced_); }
  /// Call this once the database has opened.
  void remove_leftovers(const progress_hook& progress);
  /// Returns where old content was set aside since the last call, or an empty text.
  [[nodiscard]] std::string take_aside() noexcept { return std::exchange(aside_, {}); }

  /// Calls `fill` with an empty `staging`, and makes its content durable.
  void stage(const std::function<void()>& fill, const progress_hook& progress);
  /// Makes the next swap keep the present content.
  void keep_former();
  /// The database must be closed.
  void swap(const progress_hook& between_renames);

private:
  [[nodiscard]] bool exists(const std::string& name) const {
    return parent_->examine(name).what != file_facts::kind::missing;
  }
  [[nodiscard]] bool is_in_lower_layer() const;
  /// Removes all leftovers but the last database that has worked.
  void remove_attempts(const progress_hook& progress);
  void begin_staging();
  void finish_staging(const progress_hook& progress);
  void remove(const std::string& name, const progress_hook& progress);

  std::filesystem::path path_;
  std::string name_;
  std::string staging_ = name_ + ".artillery-staging";
  std::string staged_ = name_ + ".artillery-staged";
  std::string replaced_ = name_ + ".artillery-replaced";
  std::string failed_ = name_ + ".artillery-failed";
  std::string keep_ = name_ + ".artillery-keep";
  std::unique_ptr<files> parent_;
  std::string aside_;
};

/// Returns the inode number of a directory, which a rename keeps. Throws.
[[nodiscard]] std::string id_of_directory(const std::filesystem::path& path);

/// Whether hard links and renames cannot pass between the two directories. One may be missing, like its parents.
[[nodiscard]] bool are_on_different_mounts(const std::filesystem::path& one, const std::filesystem::path& other);

}  // namespace artillery::replication::machines
