#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/associated_allocator.hpp>
#include <asio/associated_cancellation_slot.hpp>
#include <asio/associated_executor.hpp>
#include <asio/async_result.hpp>
#include <asio/cancellation_signal.hpp>
#include <asio/cancellation_type.hpp>
#include <asio/dispatch.hpp>
#include <asio/error.hpp>
#include <asio/executor_work_guard.hpp>
#include <asio/post.hpp>
#include <asio/strand.hpp>
#include <asio/system_executor.hpp>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <system_error>
#include <tuple>
#include <type_traits>
#include <utility>

#include "artillery/detail/task.hpp"
#include "artillery/error.hpp"

/// Common implementation of all functions `async_x(…, token)` of the library. A type-erased `completion` stores the
/// completion handler of the token. So the operation itself can be implemented in a .cpp file, independently of the
/// handler's type.
///
/// The rule for cancellation: a call that is cancelled on its handler's executor, before the handler has run, consumes
/// nothing. Asio's `||` discards the result of such a call. So a call that takes an item or acquires something decides
/// its result in `completion::resume`, where no such cancellation can come between the decision and the handler.
/// That does not help with more than two operands of `||`: Asio nests them, and the outer one discards results.
///
/// Do not use this header directly. It is public only because the function templates that take a completion token need
/// it.
namespace artillery::detail {

/// Type-erased handler that a `completion` points to. `post`, `call_now` and `drop` take ownership of the object.
template <class... Values>
class held_handler {
public:
  explicit held_handler(asio::cancellation_slot slot) noexcept : slot_{slot} {}
  held_handler(const held_handler&) = delete;
  held_handler& operator=(const held_handler&) = delete;

  virtual void post(std::tuple<Values...>&& values) = 0;
  virtual void drop() noexcept = 0;
  /// Posts a task, which may own this object, to the handler's executor. The default is for adapters without one.
  virtual void schedule(task what) { what(); }
  virtual void wait_again() {}
  virtual void call_now(std::tuple<Values...>&& values) { post(std::move(values)); }
  [[nodiscard]] virtual bool runs_on(const asio::any_io_executor& /*executor*/) const noexcept { return false; }
  [[nodiscard]] asio::cancellation_slot slot() const noexcept { return slot_; }

protected:
  ~held_handler() = default;

private:
  asio::cancellation_slot slot_;
};

/// Executor on which outstanding work is counted for a handler. This executor is the handler's own one, except for
/// strands: Asio 1.22 cannot count work on a strand.
template <class Executor>
struct work_executor {
  using type = Executor;
};
template <class Inner>
struct work_executor<asio::strand<Inner>> {
  using type = asio::any_io_executor;
};

/// Whether the library can post to this executor of a handler. That of a future would run it on Asio's global thread
/// pool. So, like Asio's own objects, the library posts to the object's executor, and dispatches such a handler there.
template <class Executor>
inline constexpr bool takes_posts =
    std::is_convertible_v<Executor, asio::any_io_executor> && !std::is_same_v<Executor, asio::system_executor>;
/// That of a future. Only with newer versions of Asio does it convert to `any_io_executor`.
template <template <class, class> class Executor, class Result>
inline constexpr bool takes_posts<Executor<Result, asio::execution::blocking_t::possibly_t>> = false;

/// The handler of a plain `use_future` runs no code of the user, so it needs no executor at all. Its future becomes
/// ready even if the object's executor has stopped.
template <class Handler>
inline constexpr bool only_sets_future = false;
template <template <class, class> class Handler, class... Args, class Allocator>
inline constexpr bool only_sets_future<Handler<void(Args...), Allocator>> =
    requires(Handler<void(Args...), Allocator>& handler) { handler.get_future().wait(); };

/// A task for which Asio allocates memory with the allocator of a handler.
template <class Allocator>
struct task_with_allocator {
  using allocator_type = Allocator;
  [[nodiscard]] allocator_type get_allocator() const noexcept { return allocator; }
  void operator()() { what(); }

  task what;
  Allocator allocator;
};

/// Counts as work on a handler's executor, and posts to it with the handler's allocator.
template <class Executor, class Allocator>
class handler_work {
public:
  handler_work(const Executor& executor, const Allocator& allocator) : guard_{executor}, allocator_{allocator} {}

  void post(task what, task_memory& /*memory*/) const {
    asio::post(guard_.get_executor(), task_with_allocator<Allocator>{std::move(what), allocator_});
  }
  /// Returns a task that dispatches `what` to the executor.
  [[nodiscard]] task relay(task what) const {
    return task::of([guard = guard_, next = task_with_allocator<Allocator>{std::move(what), allocator_}]() mutable {
      asio::dispatch(guard.get_executor(), std::move(next));
    });
  }
  [[nodiscard]] bool is_on(const asio::any_io_executor& /*executor*/) const noexcept { return false; }

private:
  asio::executor_work_guard<Executor> guard_;
  [[no_unique_address]] Allocator allocator_;
};
/// An `any_io_executor` takes no allocator.
template <class Allocator>
class handler_work<asio::any_io_executor, Allocator> : public executor_work {
public:
  handler_work(const asio::any_io_executor& executor, const Allocator& /*allocator*/) : executor_work{executor} {}
};

/// The part of a held handler that does not depend on the handler's type, so that it is compiled only a few times. It
/// counts as work until it has posted itself as a task.
template <class Executor, class Allocator, class... Values>
class posting_handler : public held_handler<Values...>, public task_body, public pending_call {
public:
  void post(std::tuple<Values...>&& values) override {
    if (!delist()) return as_held().drop();
    task self{this};
    values_.emplace(std::move(values));
    // Another thread may destroy this object as soon as it is posted.
    const auto work = std::move(work_);
    const auto object_work = std::move(object_work_);
    if constexpr (takes_posts<Executor>)
      work.post(std::move(self), memory_);
    else
      object_work->post(work.relay(std::move(self)), memory_);
  }
  void schedule(task what) final {
    if (!delist()) return;  // the handler now belongs to its executor, whose context may outlive that of the object
    if constexpr (takes_posts<Executor>) {
      const auto object_work = std::move(object_work_);
      work_.post(std::move(what), memory_);
    } else {
      object_work_->post(work_.relay(std::move(what)), memory_);
    }
  }
  void wait_again() final { enlist_again(); }
  void call_now(std::tuple<Values...>&& values) final {
    if (!delist()) return as_held().drop();
    values_.emplace(std::move(values));
    this->run();
  }
  [[nodiscard]] bool runs_on(const asio::any_io_executor& executor) const noexcept final {
    return !is_abandoned() && work_.is_on(executor);
  }

protected:
  posting_handler(asio::cancellation_slot slot, const Executor& executor, const asio::any_io_executor& of_object,
                  const Allocator& allocator)
      : held_handler<Values...>{slot}, work_{executor, allocator}, allocator_{allocator} {
    if (static_cast<const void*>(&executor) != &of_object && !work_.is_on(of_object)) object_work_.emplace(of_object);
  }
  ~posting_handler() = default;

  [[nodiscard]] const Allocator& allocator() const noexcept { return allocator_; }
  [[nodiscard]] std::tuple<Values...> take_values() { return std::move(*values_); }
  /// Ends the work on both executors, whose contexts may end before this object.
  void end_work() noexcept {
    [[maybe_unused]] const auto ended = std::move(work_);
    object_work_.reset();
  }

private:
  /// A drop through `task_body`, which is not the first base, gets a false -Wfree-nonheap-object from g++.
  [[nodiscard]] held_handler<Values...>& as_held() noexcept { return *this; }

  handler_work<Executor, Allocator> work_;
  // Set if the handler runs on another executor than the object. The operation continues on the object's executor, so
  // that executor must keep running, too.
  std::optional<executor_work> object_work_;
  std::optional<std::tuple<Values...>> values_;  // from `post` on
  task_memory memory_;
  [[no_unique_address]] Allocator allocator_;
};

template <class Handler>
using work_executor_of = typename work_executor<asio::associated_executor_t<Handler, asio::any_io_executor>>::type;

/// Returns the executor of a handler. If it has none, that is `of_object` itself, and not a copy.
template <class Handler>
decltype(auto) executor_for(const Handler& handler, const asio::any_io_executor& of_object) {
  if constexpr (std::is_same_v<asio::associated_executor_t<Handler>, asio::system_executor> &&
                std::is_same_v<work_executor_of<Handler>, asio::any_io_executor>) {
    return (of_object);
  } else {
    return work_executor_of<Handler>{asio::get_associated_executor(handler, of_object)};
  }
}

template <class Handler, class... Values>
class held_handler_of final
    : public posting_handler<work_executor_of<Handler>, asio::associated_allocator_t<Handler>, Values...> {
  using base = posting_handler<work_executor_of<Handler>, asio::associated_allocator_t<Handler>, Values...>;
  using own_allocator =
      typename std::allocator_traits<asio::associated_allocator_t<Handler>>::template rebind_alloc<held_handler_of>;

public:
  static held_handler_of* make(Handler&& handler, const asio::any_io_executor& executor) {
    own_allocator memory{asio::get_associated_allocator(handler)};
    held_handler_of* place = memory.allocate(1);
    try {
      return ::new (static_cast<void*>(place)) held_handler_of{std::move(handler), executor};
    } catch (...) {
      memory.deallocate(place, 1);
      throw;
    }
  }

  /// Whether the end of the context must destroy the handler: see `pending_call`. An allocator with a state excludes
  /// that, since the handler may own this object's memory.
  static constexpr bool is_enlisted =
      !std::is_trivially_destructible_v<Handler> && !only_sets_future<Handler> && std::is_empty_v<own_allocator>;

  void post(std::tuple<Values...>&& values) override {
    only_sets_future<Handler> ? this->call_now(std::move(values)) : base::post(std::move(values));
  }
  void run() override { call(std::index_sequence_for<Values...>{}); }

  void drop() noexcept override {
    static_cast<void>(this->delist());
    [[maybe_unused]] const std::optional<Handler> handler{std::move(handler_)};  // it may own the memory
    free();
  }

private:
  void abandon() noexcept override {
    [[maybe_unused]] const std::optional<Handler> handler{std::move(handler_)};
    handler_.reset();
    this->end_work();
    this->finish_abandoning();
  }

  // The base is constructed before the handler is moved. A moved-from handler may have no cancellation slot.
  held_handler_of(Handler&& handler, const asio::any_io_executor& executor)
      : base{asio::get_associated_cancellation_slot(handler), executor_for(handler, executor), executor,
             asio::get_associated_allocator(handler)},
        handler_{std::in_place, std::move(handler)} {}
  ~held_handler_of() = default;

  // Moves all members to the stack and frees the memory before the handler runs. The handler may start the next
  // operation, which can then reuse the memory.
  template <std::size_t... Index>
  void call(std::index_sequence<Index...>) {
    Handler handler{std::move(*handler_)};
    [[maybe_unused]] std::tuple<Values...> values = this->take_values();
    free();
    std::move(handler)(std::move(std::get<Index>(values))...);
  }

  void free() noexcept {
    own_allocator memory{this->allocator()};
    this->~held_handler_of();
    memory.deallocate(this, 1);
  }

  std::optional<Handler> handler_;  // empty once it is abandoned
};

template <class Signature>
class completion;
/// Connects the modules: see `event_feed.hpp`.
struct forwarding;

/// A type-erased completion handler. A `completion` is move-only, allocates memory once (with the handler's allocator),
/// and calls the handler at most once.
///
/// A `completion` counts as work on the handler's executor, so the execution context runs until the completion is
/// called. Calling the completion posts the handler to that executor. The handler never runs inside the call, so an
/// object may complete operations in the middle of its own work. If a completion is destroyed before it is called, the
/// handler is destroyed without a call.
template <class... Args>
class completion<void(Args...)> {
public:
  completion() noexcept = default;
  template <class Handler>
  completion(Handler&& handler, const asio::any_io_executor& executor)
      : held_{held_handler_of<std::decay_t<Handler>, std::decay_t<Args>...>::make(
            std::decay_t<Handler>{std::forward<Handler>(handler)}, executor)} {}
  /// Lets one operation pass its completion to another one as the token, without a second post.
  completion(completion&& other, const asio::any_io_executor& /*executor*/) noexcept : completion{std::move(other)} {}
  /// Takes ownership of `held`.
  explicit completion(held_handler<std::decay_t<Args>...>* held) noexcept : held_{held} {}
  /// For the handler of a user's call. The end of the executor's context destroys it, wherever this completion is.
  template <class Handler>
  [[nodiscard]] static completion of_call(Handler&& handler, const asio::any_io_executor& executor) {
    completion made{std::forward<Handler>(handler), executor};
    if constexpr (!std::is_same_v<std::decay_t<Handler>, completion>) {
      using held = held_handler_of<std::decay_t<Handler>, std::decay_t<Args>...>;
      if constexpr (held::is_enlisted) static_cast<held*>(made.held_)->enlist(executor);
    }
    return made;
  }
  completion(completion&& other) noexcept : held_{std::exchange(other.held_, nullptr)} {}
  completion& operator=(completion&& other) noexcept {
    completion moved{std::move(other)};
    std::swap(held_, moved.held_);
    return *this;
  }
  ~completion() {
    if (held_ != nullptr) held_->drop();
  }

  /// Returns true if there is a handler that has not been called yet.
  explicit operator bool() const noexcept { return held_ != nullptr; }

  /// Returns the handler's cancellation slot. Connect the slot with `on_cancel` in the initiating function, before the
  /// completion is passed to another thread.
  [[nodiscard]] asio::cancellation_slot slot() const noexcept {
    return held_ == nullptr ? asio::cancellation_slot{} : held_->slot();
  }

  /// Posts the handler with these arguments. A second call has no effect.
  void operator()(std::decay_t<Args>... args) {
    if (auto* held = std::exchange(held_, nullptr)) held->post({std::move(args)...});
  }

  /// Posts `decide(completion)` to the handler's executor, and moves the handler there. There must be one.
  template <class Decide>
  void resume(Decide decide) {
    auto* const held = held_;
    held->schedule(
        task::of([self = std::move(*this), decide = std::move(decide)]() mutable { decide(std::move(self)); }));
  }
  /// Call this if `decide` stores the completion instead of calling it. The object must still exist.
  void wait_again() { held_->wait_again(); }
  /// Returns true if the handler is known to run on this executor.
  [[nodiscard]] bool runs_on(const asio::any_io_executor& executor) const noexcept {
    return held_ != nullptr && held_->runs_on(executor);
  }
  /// Runs the handler within this call. Use it only as the last step of a task that was posted to its executor.
  void call_now(std::decay_t<Args>&&... args) { std::exchange(held_, nullptr)->call_now({std::move(args)...}); }

private:
  held_handler<std::decay_t<Args>...>* held_ = nullptr;
};

template <class... Args>
void abort_call(completion<void(std::error_code, Args...)>& done) {
  done(asio::error::operation_aborted, std::decay_t<Args>{}...);
}

/// The initiation function object that is passed to `asio::async_initiate`. The object erases the handler's type and
/// calls `Initiation` with the resulting completion.
///
/// `erasing_initiation` is a class with a constructor and not a lambda, because g++ 12 destroys capturing lambdas twice
/// in some coroutines.
template <class Signature, class Initiation>
class erasing_initiation {
public:
  using executor_type = asio::any_io_executor;

  erasing_initiation(const asio::any_io_executor& executor,
                     Initiation initiation)  // NOLINT(modernize-pass-by-value): a move costs as much
      : executor_{executor}, initiation_{std::move(initiation)} {}

  [[nodiscard]] executor_type get_executor() const noexcept { return executor_; }

  template <class Handler>
  void operator()(Handler&& handler) && {
    // A suspended coroutine keeps this object in its frame, and the state that the initiation shares keeps the frame
    // alive. Nothing would break this reference cycle. So move the initiation out of this object before calling it.
    Initiation once{std::move(initiation_)};
    std::move(once)(completion<Signature>::of_call(std::forward<Handler>(handler), executor_));
  }
  template <class Handler>
  void operator()(Handler&& handler) const& {
    Initiation copy{initiation_};
    std::move(copy)(completion<Signature>::of_call(std::forward<Handler>(handler), executor_));
  }

private:
  asio::any_io_executor executor_;
  Initiation initiation_;
};

/// Starts an asynchronous operation. Calls `initiation(completion<Signature>)` at once, or later if the token defers
/// the call. The initiation must therefore own everything that it needs: strings by value, and the object's state by a
/// shared pointer. It must not refer to the object itself.
template <class Signature, class Token, class Initiation>
auto initiate(Token&& token, const asio::any_io_executor& executor, Initiation initiation) {
  return asio::async_initiate<Token, Signature>(
      erasing_initiation<Signature, Initiation>{executor, std::move(initiation)}, token);
}

/// Like `initiate`, for an object whose state ends with its last owner. A call that has not started yet must not be
/// one. `start(owner, completion)` gets the state; if that is gone, the call ends with `operation_aborted`.
template <class Signature, class Token, class State, class Start>
auto initiate_weakly(Token&& token, const asio::any_io_executor& executor, const std::shared_ptr<State>& state,
                     Start start) {
  return initiate<Signature>(std::forward<Token>(token), executor,
                             [weak = std::weak_ptr{state}, is_null = state == nullptr,
                              start = std::move(start)](completion<Signature> done) mutable {
                               const std::shared_ptr<State> owner = weak.lock();
                               if (owner == nullptr && !is_null) return abort_call(done);
                               start(owner, std::move(done));
                             });
}

/// Connects a cancellation slot to an operation. When cancellation is requested, `cancel(Owner&)` runs on
/// `owner->executor()`.
///
/// Cancellation may be requested on any thread, long after the operation has ended, and even after the owner was
/// destroyed. The slot's handler therefore holds only a weak pointer to the owner. The handler posts the call of
/// `cancel`, so that `cancel` runs after the start of the operation. `cancel` must accept operations that have already
/// ended. `is_requested`, if given, is set at once.
template <class Owner, class Cancel>
void on_cancel(asio::cancellation_slot slot, const std::shared_ptr<Owner>& owner, Cancel cancel,
               std::shared_ptr<std::atomic<bool>> is_requested = nullptr) {
  if (!slot.is_connected()) return;
  slot.assign([weak = std::weak_ptr<Owner>{owner}, cancel,
               is_requested = std::move(is_requested)](asio::cancellation_type_t type) {
    if (type == asio::cancellation_type::none) return;
    if (is_requested != nullptr) *is_requested = true;
    const auto alive = weak.lock();
    if (alive == nullptr) return;
    post_task(alive->executor(), task::of([weak, cancel] {
                if (const auto still_alive = weak.lock()) cancel(*still_alive);
              }));
  });
}

/// The completion of a call that acquires something, such as a lock. A cancellation overrules a success until the
/// handler runs.
template <class Result>
class acquisition {
public:
  using done = completion<void(std::error_code, Result)>;

  explicit acquisition(done when_over) : done_{std::move(when_over)} {}

  explicit operator bool() const noexcept { return static_cast<bool>(done_); }
  /// See `detail::on_cancel`.
  template <class Owner, class Cancel>
  void on_cancel(const std::shared_ptr<Owner>& owner, Cancel cancel) {
    detail::on_cancel(done_.slot(), owner, std::move(cancel), is_cancelled_);
  }

  /// Completes the call. After a success, `settle(bool is_delivered)` runs just before the handler. If the result is
  /// not delivered, `settle` or the result's destructor must give back what was acquired.
  template <class Settle>
  void operator()(std::error_code error, Result result, Settle settle) {
    if (error || !done_) return done_(error, std::move(result));
    done_.resume(
        [is_cancelled = is_cancelled_, result = std::move(result), settle = std::move(settle)](done resumed) mutable {
          const bool is_delivered = !*is_cancelled;
          Settle{std::move(settle)}(is_delivered);  // frees its captures, since the handler may run for long
          if (is_delivered) return resumed.call_now({}, std::move(result));
          result = Result{};
          resumed.call_now(asio::error::operation_aborted, Result{});
        });
  }

private:
  done done_;
  std::shared_ptr<std::atomic<bool>> is_cancelled_ = std::make_shared<std::atomic<bool>>(false);
};

template <class Signature>
class waiting_list;

/// List of operations that wait for an event, oldest first. Each operation completes exactly once: with a result, by
/// cancellation, or with `asio::error::operation_aborted` when the list is destroyed. `close` completes all operations
/// with its error.
///
/// Thread safety: `reserve` may be called from any thread. Call all other functions on the owner's strand.
template <class... Args>
class waiting_list<void(std::error_code, Args...)> {
public:
  using waiting = completion<void(std::error_code, Args...)>;

  /// While `operations_max` operations wait, each further operation completes at once with `errc::would_overflow`.
  explicit waiting_list(std::size_t operations_max = 1024) : operations_max_{operations_max} {}
  waiting_list(const waiting_list&) = delete;
  waiting_list& operator=(const waiting_list&) = delete;
  ~waiting_list() { close(asio::error::operation_aborted); }

  /// Returns a new number for an operation that is about to start. The number identifies the operation in calls of
  /// `add`, `complete` and `cancel`.
  [[nodiscard]] std::uint64_t reserve() noexcept { return next_.fetch_add(1, std::memory_order_relaxed); }

  void add(std::uint64_t number, waiting what) {
    if (closed_) return what(closed_, std::decay_t<Args>{}...);
    if (waiting_.size() >= operations_max_) return what(make_error_code(errc::would_overflow), std::decay_t<Args>{}...);
    waiting_.emplace(number, std::move(what));
  }

  [[nodiscard]] bool empty() const noexcept { return waiting_.empty(); }
  [[nodiscard]] std::size_t size() const noexcept { return waiting_.size(); }

  /// Completes the operation that has waited longest. Returns false if no operation waits.
  bool complete_first(std::error_code error, std::decay_t<Args>... args) {
    if (waiting_.empty()) return false;
    auto node = waiting_.extract(waiting_.begin());
    node.mapped()(error, std::move(args)...);
    return true;
  }

  /// Completes one operation. Returns false if the operation has already ended.
  bool complete(std::uint64_t number, std::error_code error, std::decay_t<Args>... args) {
    auto node = waiting_.extract(number);
    if (node.empty()) return false;
    node.mapped()(error, std::move(args)...);
    return true;
  }

  /// Completes one operation with `asio::error::operation_aborted`. Returns false if the operation has already ended.
  bool cancel(std::uint64_t number) {
    return complete(number, asio::error::operation_aborted, std::decay_t<Args>{}...);
  }

  /// Completes all operations that are waiting.
  void complete_all(std::error_code error, const std::decay_t<Args>&... args) {
    auto all = std::exchange(waiting_, {});
    for (auto& [number, what] : all) what(error, args...);
  }

  /// Completes all waiting operations with `error`. Operations added later complete at once with the same error.
  void close(std::error_code error) {
    closed_ = error;
    complete_all(error, std::decay_t<Args>{}...);
  }

private:
  std::atomic<std::uint64_t> next_{1};
  std::size_t operations_max_;
  std::error_code closed_;
  std::map<std::uint64_t, waiting> waiting_;
};

}  // namespace artillery::detail
