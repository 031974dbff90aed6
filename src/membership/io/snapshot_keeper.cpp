#include "membership/io/snapshot_keeper.hpp"

#include <asio/bind_executor.hpp>
#include <chrono>
#include <filesystem>
#include <utility>

#include "membership/io/member_snapshot.hpp"

namespace artillery::membership {

namespace {

/// Wait after a change, so that several changes cause one write.
constexpr std::chrono::seconds write_pause{1};
/// Wait after a failed write.
constexpr std::chrono::seconds write_retry_pause{30};

}  // namespace

snapshot_keeper::snapshot_keeper(const net::strand& on, std::string path, std::string cluster, hooks calls)
    : strand_{on},
      calls_{std::move(calls)},
      path_{std::move(path)},
      cluster_{std::move(cluster)},
      disk_{on},
      timer_{on} {}

void snapshot_keeper::changed() {
  is_due_ = true;
  if (!is_writing_ && !is_finished_) write_in(write_pause);
}

void snapshot_keeper::write_in(std::chrono::seconds wait) {
  is_writing_ = true;
  timer_.expires_after(wait);
  timer_.async_wait(asio::bind_executor(strand_, [weak = weak_from_this()](std::error_code error) {
    const auto self = weak.lock();
    if (!error && self != nullptr && !self->is_finished_) self->write(self->calls_.contacts());
  }));
}

void snapshot_keeper::write(std::vector<endpoint> contacts) {
  is_due_ = false;
  change_file(
      [path = path_, cluster = cluster_, all = std::move(contacts)] { return write_snapshot(path, cluster, all); });
}

void snapshot_keeper::change_file(std::function<std::error_code()> work) {
  disk_.run(std::move(work), [weak = weak_from_this()](std::error_code error) {
    if (const auto self = weak.lock()) self->written(error);
  });
}

void snapshot_keeper::written(std::error_code error) {
  is_writing_ = false;
  if (error && !has_failed_) calls_.failed(error);
  has_failed_ = static_cast<bool>(error);
  is_due_ |= has_failed_;
  if (is_due_ && !is_finished_) write_in(has_failed_ ? write_retry_pause : write_pause);
}

void snapshot_keeper::finish(const std::vector<endpoint>& contacts) {
  if (std::exchange(is_finished_, true)) return;
  timer_.cancel();
  write(contacts);
}

void snapshot_keeper::stop() {
  if (is_due_ || is_writing_) finish(calls_.contacts());
  is_finished_ = true;
  timer_.cancel();
  written(disk_.wait());
}

void snapshot_keeper::stop_and_remove() {
  if (std::exchange(is_finished_, true)) return;
  change_file([path = path_] {
    std::error_code error;
    std::filesystem::remove(path, error);
    return error;
  });
  stop();
}

}  // namespace artillery::membership
