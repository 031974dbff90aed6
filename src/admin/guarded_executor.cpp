#include "admin/guarded_executor.hpp"
#include <asio/post.hpp>
#include <exception>
#include <mutex>
#include <string>
#include "net/strand.hpp"

namespace artillery::admin {

struct guarded_executor::state {
  state(const asio::any_io_executor& inner, log_sink to) : strand{inner}, log{std::move(to)} {}

  net::strand strand;
  log_sink log;
  std::recursive_mutex mutex;  ///< only `run_now` competes with the strand for it
  bool is_closed = false;
};

guarded_executor::guarded_executor(const asio::any_io_executor& inner, log_sink log)
    : state_{std::make_shared<state>(inner, std::move(log))} {}

bool guarded_executor::run_now(const std::function<void()>& work) const {
  const std::lock_guard lock{state_->mutex};
  if (state_->is_closed) return false;
  work();
  return true;
}

void guarded_executor::close() const noexcept {
  state_->is_closed = true;
  state_->log = nullptr;
}

asio::execution_context& guarded_executor::query(asio::execution::context_t property) const noexcept {
  return state_->strand.query(property);
}

void guarded_executor::submit(detail::task what) const {
  auto guarded = detail::task::of([shared = state_, what = std::move(what)]() mutable {
    const std::lock_guard lock{shared->mutex};
    detail::task handler = std::move(what);  // its destructor needs the lock, too
    try {
      if (!shared->is_closed) handler();
    } catch (const std::exception& thrown) {
      if (shared->log)
        shared->log(log_level::error, "admin", std::string{"a request was not answered: "} + thrown.what());
    }
  });
  if (posts_) return asio::post(state_->strand, std::move(guarded));
  net::dispatch_task(state_->strand, std::move(guarded));
}

}  // namespace artillery::admin
