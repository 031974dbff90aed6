#include "net/serial_worker.hpp"

#include <condition_variable>
#include <deque>
#include <exception>
#include <mutex>
#include <utility>

#include "base/threads.hpp"

namespace artillery::net {

/// The state that the thread shares with its owner.
struct serial_worker::queue {
  std::mutex mutex;
  std::condition_variable changed;
  std::deque<std::function<void()>> jobs;
  std::chrono::steady_clock::time_point began_at;  ///< of the job that runs, or is about to
  bool is_draining = false;
  bool is_stopped = false;

  [[nodiscard]] bool is_idle() const noexcept { return !is_draining && jobs.empty(); }

  void drain(std::unique_lock<std::mutex>& guard) {
    is_draining = true;
    while (!jobs.empty()) {
      std::function<void()> job = std::exchange(jobs.front(), {});
      jobs.pop_front();
      guard.unlock();
      job();
      job = {};  // it may hold the lock of a directory
      guard.lock();
      began_at = std::chrono::steady_clock::now();
    }
    is_draining = false;
    changed.notify_all();
  }
};

serial_worker::serial_worker() : queue_{std::make_shared<queue>()} {}

serial_worker::~serial_worker() {
  if (!thread_.joinable()) return;
  stop();
  thread_.join();
}

void serial_worker::add(std::function<void()> job) {
  {
    const std::lock_guard guard{queue_->mutex};
    if (queue_->is_stopped) return;
    if (queue_->is_idle()) queue_->began_at = std::chrono::steady_clock::now();
    queue_->jobs.push_back(std::move(job));
  }
  queue_->changed.notify_all();
}

void serial_worker::start() {
  if (thread_.joinable()) return;
  thread_ = detail::start_thread("artillery-work", [all = queue_] {
    std::unique_lock guard{all->mutex};
    while (!all->is_stopped) {
      all->changed.wait(guard, [&all] { return all->is_stopped || !all->jobs.empty(); });
      all->drain(guard);
    }
  });
}

void serial_worker::drain_detached() {
  std::unique_lock guard{queue_->mutex};
  if (queue_->jobs.empty() || std::exchange(queue_->is_draining, true)) return;
  try {
    detail::start_thread("artillery-work", [all = queue_] {
      std::unique_lock own{all->mutex};
      all->drain(own);
    }).detach();
  } catch (const std::exception& /*no_thread_or_memory*/) {
    queue_->drain(guard);
  }
}

void serial_worker::stop() noexcept {
  const std::lock_guard guard{queue_->mutex};
  queue_->is_stopped = true;
  queue_->jobs.clear();
  queue_->changed.notify_all();
}

bool serial_worker::wait(std::chrono::milliseconds timeout) {
  std::unique_lock guard{queue_->mutex};
  while (!queue_->is_idle()) {
    const auto hangs_at = queue_->began_at + timeout;
    if (std::chrono::steady_clock::now() >= hangs_at) return false;
    queue_->changed.wait_until(guard, hangs_at);
  }
  return true;
}

}  // namespace artillery::net
