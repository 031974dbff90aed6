#include "c/call_queue.hpp"

#include <sys/eventfd.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <utility>

#include "base/threads.hpp"

namespace artillery::c_api {

call_queue::call_queue() : descriptor_{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)} {
  if (descriptor_ < 0) throw std::system_error{errno, std::system_category(), "cannot open a descriptor"};
}

call_queue::~call_queue() {
  ::close(descriptor_);
}

artillery_call call_queue::open(const artillery_options& options, kind what) {
  const guard lock{mutex_};
  return is_closed_ ? artillery_call{ARTILLERY_NOT_RUNNING} : add(options, what);
}

artillery_call call_queue::open_finished(const artillery_options& options, std::unique_ptr<result> outcome) {
  const guard lock{mutex_};
  const artillery_call call = is_closed_ ? artillery_call{ARTILLERY_NOT_RUNNING} : add(options);
  if (call < 0) return call;
  try {
    entry& made = open_.at(call);
    made.outcome = std::move(outcome);
    deliver(call, made);
  } catch (...) {
    take_out(call);
    throw;
  }
  return call;
}

void call_queue::withdraw(artillery_call call) noexcept {
  const guard lock{mutex_};
  take_out(call);
}

artillery_call call_queue::add(const artillery_options& options, kind what) {
  if ((what == kind::watch ? watches_ : open_.size() - watches_) >= calls_max) return ARTILLERY_BUSY;
  if (options.callback != nullptr && !callback_thread_.joinable()) {
    // The thread shares the queue, since a callback may destroy the node.
    callback_thread_ = detail::start_thread("artillery-calls", [self = shared_from_this()] {
      guard lock{self->mutex_};
      while (!self->callbacks_end_ || !self->callbacks_.empty()) {
        self->callback_due_.wait(lock, [&] { return self->callbacks_end_ || !self->callbacks_.empty(); });
        self->run_callbacks(lock);
      }
    });
  }
  open_.emplace(last_ + 1,
                entry{options.callback, options.user_data, options.poll != 0, false, std::make_unique<result>(), what});
  if (what == kind::watch) ++watches_;
  return ++last_;
}

call_queue::entry call_queue::take_out(artillery_call call) noexcept {
  auto found = open_.extract(call);
  if (!found) return {};
  if (found.mapped().what == kind::watch) --watches_;
  return std::move(found.mapped());
}

void call_queue::finish(artillery_call call, std::unique_ptr<result> outcome) {
  const guard lock{mutex_};
  const auto found = open_.find(call);
  if (found == open_.end() || found->second.is_done) return;
  found->second.outcome.swap(outcome);
  deliver(call, found->second);
}

void call_queue::deliver(artillery_call call, entry& found) {
  if (found.callback != nullptr) {
    callbacks_.push_back(call);
    callback_due_.notify_one();
  } else if (found.is_polled) {
    polled_.push_back(call);
    if (polled_.size() == 1) ::eventfd_write(descriptor_, 1);
  } else {
    result_arrived_.notify_all();
  }
  found.is_done = true;
}

void call_queue::abort(artillery_call call, entry& found) {
  if (found.is_done) return;
  found.outcome->fail(ARTILLERY_CANCELLED, {});
  deliver(call, found);
}

std::unique_ptr<result> call_queue::remove(artillery_call call) {
  entry found = take_out(call);
  found.outcome->call = call;
  found.outcome->user_data = found.user_data;
  return std::move(found.outcome);
}

void call_queue::close() {
  const guard lock{mutex_};
  is_closed_ = true;
  line_readers_.clear();
  for (auto& [call, found] : open_) abort(call, found);
}

void call_queue::run_callbacks(guard& lock) {
  while (!callbacks_.empty()) {
    const artillery_call call = callbacks_.front();
    callbacks_.pop_front();
    const artillery_callback callback = open_.at(call).callback;
    const std::unique_ptr<result> outcome = remove(call);
    lock.unlock();
    callback(outcome.get());
    lock.lock();
  }
}

void call_queue::end_callbacks() {
  guard lock{mutex_};
  callbacks_end_ = true;
  callback_due_.notify_one();
  std::thread ending = std::move(callback_thread_);
  if (ending.get_id() == std::this_thread::get_id()) {
    ending.detach();
    return run_callbacks(lock);
  }
  lock.unlock();
  if (ending.joinable()) ending.join();
}

const artillery_result* call_queue::wait(artillery_call call, int timeout_ms) {
  guard lock{mutex_};
  // Another thread may take the result meanwhile, so each check looks the call up again.
  const auto is_unknown = [&] {
    const auto found = open_.find(call);
    return found == open_.end() || found->second.callback != nullptr || found->second.is_polled;
  };
  const auto is_over = [&] { return is_unknown() || open_.at(call).is_done; };
  if (timeout_ms < 0)
    result_arrived_.wait(lock, is_over);
  else if (!result_arrived_.wait_for(lock, std::chrono::milliseconds{timeout_ms}, is_over))
    return nullptr;
  return is_unknown() ? static_result(ARTILLERY_INVALID_ARGUMENT) : remove(call).release();
}

const artillery_result* call_queue::poll() {
  const guard lock{mutex_};
  if (polled_.empty()) return nullptr;
  const artillery_call call = polled_.front();
  polled_.pop_front();
  eventfd_t ignored = 0;
  if (polled_.empty()) ::eventfd_read(descriptor_, &ignored);
  return remove(call).release();
}

// ---- the log ----

void call_queue::log(log_level level, std::string_view component, std::string_view text) {
  constexpr std::size_t errors_max = 3;
  const guard lock{mutex_};
  if (level == log_level::error) errors_.emplace_back(text);
  if (errors_.size() > errors_max) errors_.pop_front();
  lines_.push_back({level, std::string{component}, std::string{text}});
  if (lines_.size() > lines_max) {
    lines_.pop_front();
    ++lines_dropped_;
  }
  deliver_lines();
}

void call_queue::deliver_lines() {
  while (!line_readers_.empty() && !lines_.empty()) {
    entry& reader = open_.at(line_readers_.front());
    if (lines_dropped_ != 0) {
      reader.outcome->take_log(
          log_level::warning, "c",
          std::to_string(std::exchange(lines_dropped_, 0)) + " lines are missing here: fetch the log sooner");
    } else {
      reader.outcome->take_log(lines_.front().level, lines_.front().component, lines_.front().text);
      lines_.pop_front();
    }
    deliver(line_readers_.front(), reader);
    line_readers_.pop_front();
  }
}

artillery_call call_queue::next_line(const artillery_options& options) {
  const guard lock{mutex_};
  if (callbacks_end_ || (is_closed_ && lines_.empty())) return ARTILLERY_NOT_RUNNING;
  const artillery_call call = add(options);
  if (call < 0) return call;
  try {
    line_readers_.push_back(call);
    deliver_lines();
  } catch (...) {
    std::erase(line_readers_, call);
    take_out(call);
    throw;
  }
  return call;
}

bool call_queue::cancel_next_line(artillery_call call) {
  const guard lock{mutex_};
  if (std::erase(line_readers_, call) == 0) return false;
  abort(call, open_.at(call));
  return true;
}

std::string call_queue::last_errors() const {
  const guard lock{mutex_};
  std::string all;
  for (const std::string& one : errors_) all += (all.empty() ? "" : "; ") + one;
  return all;
}

}  // namespace artillery::c_api
