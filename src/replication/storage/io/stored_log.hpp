#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <system_error>

#include "artillery/replication/backup.hpp"
#include "artillery/replication/engine.hpp"
#include "artillery/replication/memory_store.hpp"
#include "net/file/log_files.hpp"
#include "replication/chain/durability.hpp"
#include "replication/storage/disk_problem.hpp"
#include "replication/storage/log_groups.hpp"

namespace artillery::replication {

/// The log in a directory that no replica uses, as the source of a backup. Its objects are in memory, unless they
/// are in an engine, or were saved from one.
class stored_log {
public:
  using writer = std::function<std::error_code(const bytes& piece)>;
  /// See `artillery::engine_opener`.
  using engine_opener = std::function<std::shared_ptr<const engine>(const std::string& path)>;

  /// Reads the log in the directory at `path`, and changes nothing there.
  [[nodiscard]] disk_problem read(const std::string& path, const backup_progress& on_progress,
                                  const engine_opener& open_engine = {});

  /// Newest record that the log shows to be committed.
  [[nodiscard]] const version& committed() const noexcept {
    return data_.committed.seq > data_.base.seq ? data_.committed : data_.base;
  }
  /// Passes the pieces of a backup with all records to `to`, and describes it in `info`. Returns the first error of
  /// `to`, or that of the engine or the replicated log, with `backup_info::problem`.
  [[nodiscard]] std::error_code back_up(const log_group_source& groups, const writer& to, backup_info& info) const;

private:
  using item_sink = std::function<std::error_code(const kept_item&)>;

  [[nodiscard]] bool is_log_empty() const noexcept { return data_.base.seq == 0 && data_.records.empty(); }
  [[nodiscard]] disk_problem find_engine(const engine_opener& open_engine);
  [[nodiscard]] disk_problem check_engine_objects(const backup_progress& on_progress);
  [[nodiscard]] disk_problem read_engine_objects(const item_sink& to) const;
  [[nodiscard]] disk_problem pass_objects(const item_sink& to) const;

  std::unique_ptr<net::log_files> files_;  // keeps the directory locked; null if the log has the objects
  std::shared_ptr<const engine> engine_;   // null if the objects are in the directory
  version in_engine_;                      // its newest record
  std::uint64_t count_ = 0;                // of the objects after the records
  bool has_window_ = false;                // of a replicated log, before the records
  memory_store objects_;
  restored data_;
  std::string path_;
  std::uint64_t chain_ = 0;
};

/// Explains why the directory at `path` cannot be opened for a backup.
[[nodiscard]] disk_problem cannot_back_up(const std::string& path, std::error_code error);

}  // namespace artillery::replication
