#include "net/detached_calls.hpp"

#include <asio/post.hpp>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <thread>
#include <utility>

#include "base/threads.hpp"

namespace artillery::net {

/// The state that the threads share with the service.
struct detached_calls::calls : std::enable_shared_from_this<calls> {
  struct call {
    std::uint64_t number;
    std::function<void()> work;
  };
  struct pool {
    std::deque<call> waiting;
    std::size_t threads = 0;
  };

  std::mutex mutex;
  pool general;
  pool lookups;
  /// Functions that post the completion of each call. Only the service owns them, since they hold executors.
  std::map<std::uint64_t, std::function<void()>> finished;
  std::uint64_t last = 0;
  bool is_shut_down = false;

  /// Returns the number of a new call. The mutex is locked.
  std::uint64_t add(const strand& on, std::function<void()> done) {
    finished.emplace(++last, [on, done = std::move(done)]() mutable { asio::post(on, std::move(done)); });
    return last;
  }

  void perform(call next, std::unique_lock<std::mutex>& guard) {
    guard.unlock();
    try {
      next.work();
    } catch (...) {  // NOLINT(bugprone-empty-catch): the caller sees that there is no result
    }
    next.work = {};
    guard.lock();
    // Under the mutex, so that the execution context cannot be destroyed meanwhile.
    if (auto found = finished.extract(next.number)) found.mapped()();
  }

  /// Runs calls until none waits.
  void serve(pool& from) {
    std::unique_lock guard{mutex};
    while (!from.waiting.empty()) {
      call next = std::move(from.waiting.front());
      from.waiting.pop_front();
      perform(std::move(next), guard);
    }
    --from.threads;
  }

  std::error_code enqueue(pool& into, const strand& on, std::function<void()>&& work, std::function<void()>&& done) {
    const std::lock_guard guard{mutex};
    if (is_shut_down) return std::make_error_code(std::errc::operation_canceled);
    if (into.threads < threads_max) {
      try {
        detail::start_thread("artillery-call", [all = shared_from_this(), &into] { all->serve(into); }).detach();
        ++into.threads;
      } catch (const std::system_error& error) {
        if (into.threads == 0) return error.code();
      }
    }
    into.waiting.push_back({add(on, std::move(done)), std::move(work)});
    return {};
  }
};

const asio::execution_context::id detached_calls::id;

detached_calls::detached_calls(asio::execution_context& owner)
    : asio::execution_context::service{owner}, calls_{std::make_shared<calls>()} {}

detached_calls::~detached_calls() = default;

std::error_code detached_calls::run(const strand& on, std::function<void()> work, std::function<void()> done) {
  calls& all = *asio::use_service<detached_calls>(asio::query(on, asio::execution::context)).calls_;
  return all.enqueue(all.general, on, std::move(work), std::move(done));
}

std::error_code detached_calls::run_lookup(const strand& on, std::function<void()> work, std::function<void()> done) {
  calls& all = *asio::use_service<detached_calls>(asio::query(on, asio::execution::context)).calls_;
  return all.enqueue(all.lookups, on, std::move(work), std::move(done));
}

std::error_code detached_calls::run_alone(const strand& on, std::function<void()> work, std::function<void()> done) {
  auto& context = asio::query(on, asio::execution::context);
  const std::shared_ptr<calls> all = asio::use_service<detached_calls>(context).calls_;
  const std::lock_guard guard{all->mutex};
  if (all->is_shut_down) return std::make_error_code(std::errc::operation_canceled);
  try {
    detail::start_thread("artillery-call", [all, only = calls::call{all->add(on, std::move(done)),
                                                                    std::move(work)}]() mutable {
      std::unique_lock own{all->mutex};
      all->perform(std::move(only), own);
    }).detach();
  } catch (const std::system_error& error) {
    all->finished.erase(all->last);
    return error.code();
  }
  return {};
}

std::function<void()> detached_calls::package(const strand& on, std::function<void()> work,
                                              std::function<void()> done) {
  auto& context = asio::query(on, asio::execution::context);
  const std::shared_ptr<calls> all = asio::use_service<detached_calls>(context).calls_;
  const std::lock_guard guard{all->mutex};
  // After the shutdown only `work` runs: no completion has the number 0.
  const std::uint64_t number = all->is_shut_down ? 0 : all->add(on, std::move(done));
  return [all, only = calls::call{number, std::move(work)}]() mutable {
    std::unique_lock own{all->mutex};
    all->perform(std::exchange(only, {}), own);
  };
}

/// Drops all calls that wait, since the execution context is about to be destroyed.
void detached_calls::shutdown() {
  std::deque<calls::call> waiting;
  std::deque<calls::call> lookups;
  std::map<std::uint64_t, std::function<void()>> finished;  // destroyed without the mutex
  const std::lock_guard guard{calls_->mutex};
  calls_->is_shut_down = true;
  waiting.swap(calls_->general.waiting);
  lookups.swap(calls_->lookups.waiting);
  finished.swap(calls_->finished);
}

}  // namespace artillery::net
