#include "membership/io/snapshot_keeper.hpp"

#include <asio/bind_executor.hpp>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <mutex>
#include <utility>

#include "membership/io/member_snapshot.hpp"
#include "net/detached_calls.hpp"

namespace artillery::membership {

namespace {

/// Wait after a change, so that several changes cause one write.
constexpr std::chrono::seconds write_pause{1};
/// Wait after a failed write.
constexpr std::chrono::seconds write_retry_pause{30};

}  // namespace

/// The data that this object shares with the threads that write.
struct snapshot_keeper::file {
  std::string path;
  std::string cluster;
  std::uint64_t last_number = 0;  ///< used only on the strand

  std::mutex mutex;
  std::uint64_t written = 0;  ///< guarded by `mutex`

  /// Writes the file. Has no effect after a write with a higher number.
  std::error_code write(std::uint64_t number, const std::vector<endpoint>& contacts) {
    const std::lock_guard guard{mutex};
    if (number < written) return {};
    written = number;
    return write_snapshot(path, cluster, contacts);
  }
};

snapshot_keeper::snapshot_keeper(const net::strand& on, std::string path, std::string cluster, hooks calls)
    : strand_{on}, calls_{std::move(calls)}, file_{std::make_shared<file>()}, timer_{on} {
  file_->path = std::move(path);
  file_->cluster = std::move(cluster);
}

void snapshot_keeper::changed() {
  is_due_ = true;
  if (!is_writing_ && !is_finished_) write_in(write_pause);
}

void snapshot_keeper::write_in(std::chrono::seconds wait) {
  is_writing_ = true;
  timer_.expires_after(wait);
  timer_.async_wait(asio::bind_executor(strand_, [weak = weak_from_this()](std::error_code error) {
    const auto self = weak.lock();
    if (!error && self != nullptr && !self->is_finished_) self->write();
  }));
}

void snapshot_keeper::write() {
  is_due_ = false;
  const auto result = std::make_shared<std::error_code>(std::make_error_code(std::errc::not_enough_memory));
  const std::error_code refused = net::detached_calls::run(
      strand_,
      [result, file = file_, number = ++file_->last_number, contacts = calls_.contacts()] {
        *result = file->write(number, contacts);
      },
      [weak = weak_from_this(), result] {
        if (const auto self = weak.lock()) self->written(*result);
      });
  if (refused) written(refused);
}

void snapshot_keeper::written(std::error_code error) {
  is_writing_ = false;
  if (is_finished_) return;
  if (error && !has_failed_) calls_.failed(error);
  has_failed_ = static_cast<bool>(error);
  is_due_ |= has_failed_;
  if (is_due_) write_in(has_failed_ ? write_retry_pause : write_pause);
}

void snapshot_keeper::finish(const std::vector<endpoint>& contacts) {
  if (std::exchange(is_finished_, true)) return;
  timer_.cancel();
  if (const auto error = file_->write(++file_->last_number, contacts); error && !has_failed_) calls_.failed(error);
}

void snapshot_keeper::stop() {
  if (is_due_ || is_writing_) finish(calls_.contacts());
  is_finished_ = true;
  timer_.cancel();
}

void snapshot_keeper::stop_and_remove() {
  if (std::exchange(is_finished_, true)) return;
  timer_.cancel();
  const std::lock_guard guard{file_->mutex};
  file_->written = ++file_->last_number;
  std::error_code error;
  std::filesystem::remove(file_->path, error);
  if (error) calls_.failed(error);
}

}  // namespace artillery::membership
