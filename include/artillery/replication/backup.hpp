#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <system_error>
#include <utility>

#include "artillery/bytes.hpp"
#include "artillery/detail/async.hpp"
#include "artillery/replication.hpp"

/// @file
/// Backups of a running chain. artillery/node/backup.hpp has the same for nodes, and restores them.
/// docs/operating/backup.md has the steps for operators.

namespace artillery::replication {

/// Describes a backup.
struct backup_info {
  std::string cluster;                  ///< `replica_config::cluster` of the chain
  std::uint64_t chain = 0;              ///< `replica_config::chain`
  std::chrono::sys_seconds begun_at{};  ///< wall-clock time at which the backup began
  /// Newest record of the chain's log in the backup. The backup reflects this record, all before it, and no later one.
  version last;
  /// Number of keys, including internal ones for TTLs, sessions and large values. An estimate if keys were written or
  /// deleted during the backup, or are in an `engine`.
  std::uint64_t objects = 0;
  std::uint64_t bytes = 0;      ///< size of the file
  std::uint64_t log_index = 0;  ///< newest entry of the `replicated_log`; 0: the chain has none
  std::string problem;          ///< if the backup has failed because of that log: cause and remedy

  // This constructor exists because g++ 12 destroys owning aggregates twice in the full expression of a `co_await`.
  backup_info() = default;

  friend bool operator==(const backup_info&, const backup_info&) = default;
};

/// Receives a backup piece by piece, for example to send it elsewhere. The pieces, one after another, are the content
/// of the backup file. Call `taken` once for each piece, on any thread, when the next piece may follow. An error
/// cancels the backup. Writes to the chain continue meanwhile and are part of the backup, so the receiver must be
/// faster than these writes.
using backup_sink = std::function<void(bytes piece, std::function<void(std::error_code)> taken)>;

/// A file that appears under its name only when it is complete and synced. Until then, the data is in a file beside it,
/// whose name ends in ".part". Only the user who creates the file can read it. After an error, the object cannot be
/// used any more.
///
/// The calls block until the disk has finished. Thread safety: one call at a time.
class backup_file {
public:
  /// Writes nothing before the first `write`.
  explicit backup_file(std::string path);
  backup_file(const backup_file&) = delete;
  backup_file& operator=(const backup_file&) = delete;
  /// Removes an incomplete file.
  ~backup_file();

  /// Appends `piece`. If `path` already exists, the file keeps its content until `finish`. Errors: those of the system;
  /// `errc::already_running` if another object or process writes a backup to `path`;
  /// `std::errc::operation_not_supported` if `path` is a device or pipe.
  [[nodiscard]] std::error_code write(bytes_view piece);
  /// Syncs the file, and gives it its name.
  [[nodiscard]] std::error_code finish();

private:
  [[nodiscard]] std::error_code open();
  [[nodiscard]] std::error_code append(bytes_view piece);
  void give_up() noexcept;

  std::string path_;
  std::string part_;
  int file_ = -1;
  bool is_over_ = false;
};

/// Result of reading a backup.
struct backup_result {
  std::error_code error;    ///< not set if the backup is complete and undamaged
  std::string explanation;  ///< what is wrong and what to do; empty if there is no error
  backup_info info;         ///< of the file, as far as it could be read
};

/// Called on the calling thread while a backup is read. `bytes_in_all` is 0 if the file is a pipe.
using backup_progress = std::function<void(std::uint64_t bytes_read, std::uint64_t bytes_in_all)>;

/// Reads a whole backup, checks that it is complete and undamaged, and returns what is in it. The call blocks. `path`
/// may also name a pipe, such as /dev/stdin. Errors: `errc::damaged_data` (the file is no backup, incomplete, or
/// damaged), `errc::newer_format`, or a system error.
[[nodiscard]] backup_result check_backup(const std::string& path, const backup_progress& on_progress = {});

/// Signature of the completion handler of `async_back_up`.
using backup_signature = void(std::error_code, backup_info);

}  // namespace artillery::replication

namespace artillery::detail {

struct replica_access {
  [[nodiscard]] static const auto& of(const replication::replica& one) noexcept { return one.binding_; }
};
void start_backup(const std::shared_ptr<replication::replica_driver>& from, replication::backup_sink to,
                  completion<replication::backup_signature> done);
void start_backup(const std::shared_ptr<replication::replica_driver>& from, std::string path,
                  completion<replication::backup_signature> done);

}  // namespace artillery::detail

namespace artillery::replication {

/// Passes a backup of everything that is committed to `to`. Reads and writes continue. The function object is called on
/// the replica's executor. The memory that a backup takes does not depend on the amount of data.
/// With a `replicated_log`, the state machine first writes a snapshot, unless the node has one. The node deletes no
/// entries until the backup ends. A leader keeps its term meanwhile.
/// Completes: when the last piece was taken.
/// Signature: void(std::error_code, backup_info).
/// Errors: `errc::not_serving` (this replica is not in the chain, is cut off from it, or was dropped meanwhile: ask
/// another one), `errc::already_running` (this replica already makes a backup), `errc::would_overflow` (the chain was
/// written faster than `to` took the pieces), `errc::machine_failed` (this node has no complete copy of the chain's
/// `replicated_log`: see `backup_info::problem`), `errc::store_failed`, `errc::not_running`, or the error that `to`
/// returned. Cancellation: all types.
template <class Token>
auto async_back_up(const replica& from, backup_sink to, Token&& token) {
  return detail::initiate<backup_signature>(
      std::forward<Token>(token), from.get_executor(),
      [self = detail::replica_access::of(from), to = std::move(to)](detail::completion<backup_signature> done) mutable {
        detail::start_backup(self, std::move(to), std::move(done));
      });
}
/// Overload that writes a `backup_file` to `path`, on another thread. Completes when the file is on the disk. If there
/// is an error, which can also be a system error of the disk, an existing file at `path` keeps its content.
template <class Token>
auto async_back_up(const replica& from, std::string path, Token&& token) {
  return detail::initiate<backup_signature>(std::forward<Token>(token), from.get_executor(),
                                            [self = detail::replica_access::of(from), path = std::move(path)](
                                                detail::completion<backup_signature> done) mutable {
                                              detail::start_backup(self, std::move(path), std::move(done));
                                            });
}

}  // namespace artillery::replication
