#include "admin/disk_thread.hpp"

#include <asio/post.hpp>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

namespace artillery::admin {

struct disk_thread::queue {
  struct change {
    std::function<void()> work;
    std::function<void(std::exception_ptr)> done;
    asio::any_io_executor executor;
  };

  std::mutex mutex;
  std::condition_variable emptied;
  std::deque<change> changes;                      ///< the first one runs
  std::chrono::steady_clock::time_point began_at;  ///< of the first one

  void serve() {
    std::unique_lock guard{mutex};
    while (!changes.empty()) {
      const std::function<void()> work = std::move(changes.front().work);
      guard.unlock();
      std::exception_ptr thrown;
      try {
        work();
      } catch (...) {
        thrown = std::current_exception();
      }
      guard.lock();
      if (changes.empty()) return;  // abandoned: the executor may be gone
      asio::post(changes.front().executor, std::bind_front(std::move(changes.front().done), std::move(thrown)));
      changes.pop_front();
      began_at = std::chrono::steady_clock::now();
    }
    emptied.notify_all();
  }
};

disk_thread::disk_thread(asio::any_io_executor executor, std::function<void()> on_abandon,
                         std::chrono::milliseconds timeout)
    : executor_{std::move(executor)},
      on_abandon_{std::move(on_abandon)},
      timeout_{timeout},
      queue_{std::make_shared<queue>()} {}

disk_thread::~disk_thread() {
  std::unique_lock guard{queue_->mutex};
  while (!queue_->changes.empty() && std::chrono::steady_clock::now() < queue_->began_at + timeout_)
    queue_->emptied.wait_until(guard, queue_->began_at + timeout_);
  if (queue_->changes.empty()) return;
  queue_->changes.clear();
  guard.unlock();
  on_abandon_();
}

void disk_thread::run(std::function<void()> work, std::function<void(std::exception_ptr)> done) {
  {
    const std::lock_guard guard{queue_->mutex};
    queue_->changes.push_back({std::move(work), std::move(done), executor_});
    if (queue_->changes.size() > 1) return;
    queue_->began_at = std::chrono::steady_clock::now();
  }
  try {
    std::thread{[all = queue_] { all->serve(); }}.detach();
  } catch (const std::system_error& /*no_thread*/) {
    queue_->serve();
  }
}

}  // namespace artillery::admin
