// Opens and replaces the folder of a RocksDB. Nothing in this file depends on artillery.
#pragma once

#include <rocksdb/db.h>

#include <filesystem>
#include <functional>
#include <memory>

namespace example {

/// Throws `std::runtime_error` unless the status is OK.
void check(const rocksdb::Status& status);

/// Returns the absolute path, without symbolic links or a final slash.
std::filesystem::path normal_path(const std::filesystem::path& path);

/// The folder of a database. It must hold nothing else, and must not be a mount point, since a snapshot replaces it.
class database_folder {
public:
  /// Completes a `switch_to_staged` that a crash has interrupted.
  explicit database_folder(const std::filesystem::path& path);

  [[nodiscard]] const std::filesystem::path& path() const { return path_; }
  [[nodiscard]] bool is_empty() const;
  /// Throws if another program wrote the database with options that `open` lacks.
  void check_options() const;
  /// Opens the database without changing a file.
  [[nodiscard]] std::unique_ptr<rocksdb::DB> open_to_read() const;
  /// Opens or creates the database, and cleans up after an interrupted replacement.
  [[nodiscard]] std::unique_ptr<rocksdb::DB> open() const;

  /// Builds a second database from a checkpoint and `changes`. The checkpoint stays as it is.
  void stage(const std::filesystem::path& checkpoint, rocksdb::WriteBatch& changes,
             const std::function<void()>& report_progress) const;
  /// Replaces the closed database by the staged one. A crash leaves one of the two, complete.
  void switch_to_staged() const;

private:
  std::filesystem::path path_, staged_, replaced_;
};

}  // namespace example
