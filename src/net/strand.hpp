#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/execution/blocking.hpp>
#include <asio/execution/context.hpp>
#include <asio/execution/outstanding_work.hpp>
#include <asio/io_context.hpp>
#include <concepts>
#include <utility>

#include "artillery/detail/task.hpp"
#include "net/handler_queue.hpp"

namespace artillery::net {

/// An executor that runs handlers one at a time on the user's executor, like `asio::strand`. In addition, objects that
/// share a strand can pass work to each other without a pass of the event loop: see `hand_over`.
///
/// A *turn* is one handler of the user's executor. It runs what was posted before it began, and then the hand-overs.
/// Copies refer to the same strand. Any thread may call all functions.
class strand {
public:
  /// Maximum length of a sequence of hand-overs in one turn. The rest waits for the next turn, so that sockets and the
  /// user's handlers do not starve.
  static constexpr int hand_over_rounds_max = 8;

  /// Makes a new strand, unless `given` is a result of `for_sharing`. A template, since otherwise each copy would ask
  /// whether this class converts to `any_io_executor`, and so whether it can be copied.
  template <std::same_as<asio::any_io_executor> Erased>
  explicit strand(const Erased& given) : strand{state_for(given), {}} {}
  explicit strand(const asio::io_context::executor_type& given);
  strand(const strand& other) noexcept : strand{other.state_, other.mode_} {}
  /// A template, since clang-tidy otherwise reports that Asio's sockets copy their executor when they are moved.
  template <class = void>
  strand(strand&& other) noexcept : state_{std::exchange(other.state_, nullptr)}, mode_{other.mode_} {}
  strand& operator=(strand other) noexcept {
    std::swap(state_, other.state_);
    std::swap(mode_, other.mode_);
    return *this;
  }
  ~strand() {
    if (state_ != nullptr) release();
  }

  [[nodiscard]] const asio::any_io_executor& user_executor() const noexcept;
  [[nodiscard]] bool running_in_this_thread() const noexcept;
  /// Returns true if the user's executor is known to be stopped.
  [[nodiscard]] bool is_stopped() const noexcept;

  /// Runs `what` on this strand without the user's executor, which may never run again: within this call, or else at
  /// the end of the turn that is running. It overtakes posted handlers, but not earlier calls of this function.
  void run_now(detail::task what) const;

  /// Waits until a turn on another thread has ended, with the earlier calls of `run_now`. The wait has a limit, since
  /// that turn may be in a log sink that waits for this thread.
  void await_turn() const;

  /// Returns an executor for the constructor of an object. The object then uses this strand in place of a new one.
  [[nodiscard]] asio::any_io_executor for_sharing() const;
  /// Returns this strand as an executor on which each post is a `hand_over`.
  [[nodiscard]] strand handing_over() const noexcept { return with(&mode::hands_over, true); }
  /// Schedules a turn behind the handlers that the current turn posts to the user's executor. The calls that those
  /// handlers make then need no further pass of the event loop.
  void expect_calls() const;

  // --- what Asio expects of an executor ---

  template <class Function>
  void execute(Function function) const {
    const auto call = [](void* opaque) {
      Function taken{std::move(*static_cast<Function*>(opaque))};  // destroyed on the strand
      taken();
    };
    if (!mode_.never_blocks && try_inline(call, &function)) return;
    handler_queue one{std::move(function)};
    enqueue(one, mode_);
  }
  [[nodiscard]] asio::execution_context& query(asio::execution::context_t /*property*/) const noexcept;
  [[nodiscard]] asio::execution::blocking_t query(asio::execution::blocking_t /*property*/) const noexcept;
  [[nodiscard]] asio::execution::outstanding_work_t query(
      asio::execution::outstanding_work_t /*property*/) const noexcept;
  [[nodiscard]] strand require(asio::execution::blocking_t::never_t /*property*/) const noexcept {
    return with(&mode::never_blocks, true);
  }
  [[nodiscard]] strand require(asio::execution::blocking_t::possibly_t /*property*/) const noexcept {
    return with(&mode::never_blocks, false);
  }
  [[nodiscard]] strand require(asio::execution::outstanding_work_t::tracked_t /*property*/) const noexcept {
    return with(&mode::is_work, true);
  }
  [[nodiscard]] strand require(asio::execution::outstanding_work_t::untracked_t /*property*/) const noexcept {
    return with(&mode::is_work, false);
  }
  friend bool operator==(const strand& a, const strand& b) noexcept { return a.state_ == b.state_; }

private:
  struct state;
  class turn;
  struct mode {
    bool never_blocks = false;
    bool is_work = false;
    bool hands_over = false;
    bool defers_hand_overs = false;  // to the next turn
    bool is_for_sharing = false;
  };

  template <class Function>
  friend void hand_over(const strand& to, Function function);
  friend void dispatch_task(const strand& executor, detail::task what);

  strand(state* shared, mode how) noexcept;
  [[nodiscard]] static state* state_for(const asio::any_io_executor& given);
  void release() noexcept;
  [[nodiscard]] strand with(bool mode::* flag, bool value) const noexcept {
    mode changed = mode_;
    changed.*flag = value;
    return {state_, changed};
  }
  [[nodiscard]] bool try_inline(void (*call)(void*), void* function) const;
  void enqueue(handler_queue& one, mode how) const;

  state* state_;  // counts its references: with a `shared_ptr`, each conversion to `any_io_executor` would allocate
  mode mode_;
};

/// Runs `function` at the end of the current turn if the caller is on this strand; otherwise posts it. It never runs
/// within the caller. Hand-overs from the strand keep their order, but have no order relative to posted handlers.
template <class Function>
void hand_over(const strand& to, Function function) {
  handler_queue one{std::move(function)};
  to.enqueue(one, {.never_blocks = true, .hands_over = true});
}

/// Like `asio::dispatch`, but only `what` may run within this call, and not its hand-overs. So the caller's next calls
/// join the same batch, and no other object runs under the caller's locks.
void dispatch_task(const strand& executor, detail::task what);

}  // namespace artillery::net
