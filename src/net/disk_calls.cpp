#include "net/disk_calls.hpp"

#include <asio/post.hpp>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <new>
#include <utility>

#include "net/detached_calls.hpp"

namespace artillery::net {

/// The state that the threads share with their owner.
struct disk_calls::queue {
  struct call {
    std::uint64_t number = 0;
    std::function<std::error_code()> work;
    std::error_code result;
  };

  std::mutex mutex;
  std::condition_variable changed;
  std::uint64_t added = 0;
  std::uint64_t ended = 0;
  std::error_code last_result;
  std::chrono::steady_clock::time_point began_at;  ///< of the call that runs

  std::uint64_t add() {
    const std::lock_guard guard{mutex};
    if (added == ended) began_at = std::chrono::steady_clock::now();
    return added++;
  }

  void perform(call& next) {
    std::unique_lock guard{mutex};
    changed.wait(guard, [&] { return ended == next.number; });
    guard.unlock();
    try {
      next.result = next.work();
    } catch (...) {
      next.result = std::make_error_code(std::errc::not_enough_memory);
    }
    next.work = {};  // it may hold the lock of a directory
    guard.lock();
    ++ended;
    last_result = next.result;
    began_at = std::chrono::steady_clock::now();
    changed.notify_all();
  }
};

disk_calls::disk_calls(strand on, std::chrono::milliseconds timeout)
    : strand_{std::move(on)}, timeout_{timeout}, queue_{std::make_shared<queue>()} {}

void disk_calls::run(std::function<std::error_code()> work, std::function<void(std::error_code)> done) {
  const auto next = std::make_shared<queue::call>();
  next->work = std::move(work);
  const std::function<void()> perform = [all = queue_, next] { all->perform(*next); };
  std::function<void()> report = [next, then = std::move(done)] { then(next->result); };
  next->number = queue_->add();
  try {
    if (!detached_calls::run_alone(strand_, perform, report)) return;
  } catch (const std::bad_alloc&) {  // NOLINT(bugprone-empty-catch): it runs here, since later calls wait for it
  }
  perform();
  asio::post(strand_, std::move(report));
}

std::error_code disk_calls::wait() {
  std::unique_lock guard{queue_->mutex};
  while (queue_->ended != queue_->added) {
    const auto hangs_at = queue_->began_at + timeout_;
    if (std::chrono::steady_clock::now() >= hangs_at) return std::make_error_code(std::errc::timed_out);
    queue_->changed.wait_until(guard, hangs_at);
  }
  return queue_->last_result;
}

}  // namespace artillery::net
