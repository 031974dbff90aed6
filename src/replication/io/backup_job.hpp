#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/cancellation_signal.hpp>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <system_error>

#include "artillery/replication/backup.hpp"
#include "net/strand.hpp"
#include "replication/storage/backup_codec.hpp"

namespace artillery::replication {

/// One backup of a running replica. The core adds items, and a sink takes them in pieces, one piece at a time. A
/// `shared_ptr` must own the job. Once the backup has begun, use it only on the strand.
class backup_job : public std::enable_shared_from_this<backup_job> {
public:
  using callback = std::function<void(std::error_code)>;

  backup_job(const replica_config& config, backup_sink to, detail::completion<backup_signature> done);
  /// Writes to a file, on other threads.
  backup_job(const replica_config& config, std::string path, const net::strand& on,
             detail::completion<backup_signature> done);

  [[nodiscard]] asio::cancellation_slot slot() const noexcept { return done_.slot(); }
  /// Completes a job that has not begun.
  void refuse(std::error_code why) { done_(why, backup_info{}); }

  void add(const kept_item& what, const store& objects);
  void fail(std::error_code why) noexcept { failure_ = why; }
  /// Returns why the job must end: the error of `fail`, or `errc::would_overflow` if the sink is too slow.
  [[nodiscard]] std::error_code failure() const;
  /// Returns true once for each part that the core should add.
  [[nodiscard]] bool request_part() noexcept;
  /// Whether everything was added.
  [[nodiscard]] bool is_complete() const noexcept { return stage_ == stage::complete; }

  // With a replicated log: its files are held, then the core adds the items, and then the log adds its groups.
  void include_log();
  /// Returns true once for each request to the log, with `window()`.
  [[nodiscard]] bool request_log_group() noexcept;
  [[nodiscard]] std::optional<machines::backup_window> window() const;
  void add(const machines::backup_group& group);
  [[nodiscard]] bool is_holding() const noexcept { return stage_ == stage::holding; }
  [[nodiscard]] bool is_copying() const noexcept { return stage_ == stage::copying; }

  /// Whether the sink has a piece, or the file is being finished.
  [[nodiscard]] bool is_busy() const noexcept { return is_busy_; }
  [[nodiscard]] std::optional<bytes> next_piece() { return out_.take(); }
  /// Calls the sink on `on`. The sink calls `taken` on any thread. Then call `piece_taken`.
  void deliver(bytes piece, const asio::any_io_executor& on, callback taken);
  void piece_taken() noexcept { is_busy_ = false; }
  /// Makes the file durable, if there is one. Calls `finished` on `on`, perhaps before this returns.
  void finish(const net::strand& on, const callback& finished);
  /// Completes the job. The sink gets no further piece.
  void end(std::error_code why);

private:
  enum class stage : std::uint8_t { holding, copying, reading_log, complete };

  backup_header header_;
  const std::size_t waiting_bytes_max_;
  backup_writer out_;
  backup_sink sink_;
  detail::completion<backup_signature> done_;
  std::shared_ptr<backup_file> file_;  // null: the user's function takes the pieces
  std::uint64_t objects_ = 0;
  bool is_awaited_ = false;  // the core or the log was asked for more
  bool is_busy_ = false;
  stage stage_ = stage::copying;
  std::string problem_;
  std::error_code failure_;
  std::atomic<bool> has_ended_{false};  // also read on the user's executor
};

}  // namespace artillery::replication
