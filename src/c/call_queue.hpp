#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>

#include "c/results.hpp"

namespace artillery::c_api {

/// The open calls of one node, from their start until the user has their results, and the node's log.
/// Thread safety: all functions may be called from any thread.
class call_queue : public std::enable_shared_from_this<call_queue> {
public:
  /// Watches stay open for long. They have a limit of their own, so that they block no other calls.
  enum class kind : std::uint8_t { other, watch };
  static constexpr std::size_t calls_max = 65'536;  // of each kind
  static constexpr std::size_t lines_max = 1024;

  call_queue();
  call_queue(const call_queue&) = delete;
  call_queue& operator=(const call_queue&) = delete;
  ~call_queue();

  /// Returns the number of a new call, or a status.
  [[nodiscard]] artillery_call open(const artillery_options& options, kind what);
  /// The same for a call whose result is already known.
  [[nodiscard]] artillery_call open_finished(const artillery_options& options, std::unique_ptr<result> outcome);
  /// Removes a call that could not be started.
  void withdraw(artillery_call call) noexcept;
  /// Delivers the result of a call. Only the first result counts.
  void finish(artillery_call call, std::unique_ptr<result> outcome);
  /// Refuses new calls, and cancels those without a result.
  void close();
  /// Runs the remaining callbacks, and ends their thread. Call it after `close`.
  void end_callbacks();

  // As described in artillery.h.
  [[nodiscard]] const artillery_result* wait(artillery_call call, int timeout_ms);
  [[nodiscard]] const artillery_result* poll();
  [[nodiscard]] int descriptor() const noexcept { return descriptor_; }

  void log(log_level level, std::string_view component, std::string_view text);
  /// Opens a call whose result is the next line of the log.
  [[nodiscard]] artillery_call next_line(const artillery_options& options);
  /// Cancels a call of `next_line`. Returns false for any other call.
  bool cancel_next_line(artillery_call call);
  /// Returns the last errors of the log as one text.
  [[nodiscard]] std::string last_errors() const;

private:
  struct entry {
    artillery_callback callback = nullptr;
    void* user_data = nullptr;
    bool is_polled = false;
    bool is_done = false;
    /// Exists from the start, so that a call can be cancelled without memory.
    std::unique_ptr<result> outcome;
    kind what = kind::other;
  };
  struct line {
    log_level level;
    std::string component;
    std::string text;
  };
  using guard = std::unique_lock<std::mutex>;

  // These need the mutex.
  artillery_call add(const artillery_options& options, kind what = kind::other);
  entry take_out(artillery_call call) noexcept;
  void deliver(artillery_call call, entry& found);
  void abort(artillery_call call, entry& found);
  void deliver_lines();
  std::unique_ptr<result> remove(artillery_call call);
  void run_callbacks(guard& lock);

  const int descriptor_;  // an eventfd, which is readable while `polled_` is not empty
  mutable std::mutex mutex_;
  std::condition_variable result_arrived_;
  std::condition_variable callback_due_;
  std::map<artillery_call, entry> open_;
  std::size_t watches_ = 0;  // among them
  std::deque<artillery_call> polled_;
  std::deque<artillery_call> callbacks_;
  artillery_call last_ = 0;
  bool is_closed_ = false;
  bool callbacks_end_ = false;
  std::thread callback_thread_;  // started by the first call with a callback

  std::deque<line> lines_;
  std::uint64_t lines_dropped_ = 0;
  std::deque<artillery_call> line_readers_;
  std::deque<std::string> errors_;
};

}  // namespace artillery::c_api
