#include "replication/io/copier.hpp"

#include <asio/post.hpp>
#include <condition_variable>
#include <mutex>
#include <system_error>
#include <utility>

#include "base/threads.hpp"

namespace artillery::replication {

struct copier::state {
  std::mutex mutex;
  std::condition_variable ended;
  bool is_running = false;
  bool is_stopped = false;

  void run(const std::function<void()>& work) {
    {
      const std::lock_guard guard{mutex};
      if (is_stopped) return;
      is_running = true;
    }
    work();
    // Notify under the mutex. Otherwise a waiting thread might destroy the condition variable first.
    const std::lock_guard guard{mutex};
    is_running = false;
    ended.notify_all();
  }
};

copier::copier(asio::any_io_executor elsewhere) : elsewhere_{std::move(elsewhere)}, state_{std::make_shared<state>()} {}

copier::~copier() {
  stop();
}

void copier::run(std::function<void()> work) {
  auto piece = [state = state_, work = std::move(work)] { state->run(work); };
  if (elsewhere_) return asio::post(elsewhere_, std::move(piece));
  if (thread_.joinable()) thread_.join();  // its work has ended
  try {
    thread_ = detail::start_thread("artillery-copy", piece);
  } catch (const std::system_error&) {
    piece();
  }
}

void copier::stop() noexcept {
  {
    std::unique_lock guard{state_->mutex};
    state_->is_stopped = true;
    state_->ended.wait(guard, [this] { return !state_->is_running; });
  }
  if (thread_.joinable()) thread_.join();
}

}  // namespace artillery::replication
