#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/associated_allocator.hpp>
#include <asio/associated_cancellation_slot.hpp>
#include <asio/associated_executor.hpp>
#include <asio/async_result.hpp>
#include <asio/cancellation_signal.hpp>
#include <asio/cancellation_type.hpp>
#include <asio/error.hpp>
#include <asio/executor_work_guard.hpp>
#include <asio/post.hpp>
#include <asio/strand.hpp>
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

#include "artillery/error.hpp"

/// Common implementation of all functions `async_x(…, token)` of the library. A type-erased `completion` stores the
/// completion handler of the token. So the operation itself can be implemented in a .cpp file, independently of the
/// handler's type.
///
/// Do not use this header directly. It is public only because the function templates that take a completion token need
/// it.
namespace artillery::detail {

/// A handler with its arguments, ready to be posted to the handler's executor.
template <class Handler, class... Values>
class bound_handler {
public:
  using allocator_type = asio::associated_allocator_t<Handler>;

  bound_handler(Handler&& handler, std::tuple<Values...>&& values)
      : handler_{std::move(handler)}, values_{std::move(values)} {}

  [[nodiscard]] allocator_type get_allocator() const noexcept { return asio::get_associated_allocator(handler_); }

  void operator()() {
    std::apply([this](Values&... values) { std::move(handler_)(std::move(values)...); }, values_);
  }

private:
  Handler handler_;
  std::tuple<Values...> values_;
};

/// Type-erased handler that a `completion` points to. Both `post` and `drop` destroy the object.
template <class... Values>
class held_handler {
public:
  explicit held_handler(asio::cancellation_slot slot) noexcept : slot_{slot} {}
  held_handler(const held_handler&) = delete;
  held_handler& operator=(const held_handler&) = delete;

  virtual void post(std::tuple<Values...>&& values) = 0;
  virtual void drop() noexcept = 0;
  [[nodiscard]] asio::cancellation_slot slot() const noexcept { return slot_; }

protected:
  virtual ~held_handler() = default;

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

template <class Handler, class... Values>
class held_handler_of final : public held_handler<Values...> {
  using associated_executor = typename work_executor<asio::associated_executor_t<Handler, asio::any_io_executor>>::type;
  using allocator =
      typename std::allocator_traits<asio::associated_allocator_t<Handler>>::template rebind_alloc<held_handler_of>;
  using allocator_traits = std::allocator_traits<allocator>;

public:
  static held_handler_of* make(Handler&& handler, const asio::any_io_executor& executor) {
    allocator memory{asio::get_associated_allocator(handler)};
    held_handler_of* place = allocator_traits::allocate(memory, 1);
    try {
      return ::new (static_cast<void*>(place)) held_handler_of{std::move(handler), executor};
    } catch (...) {
      allocator_traits::deallocate(memory, place, 1);
      throw;
    }
  }

  void post(std::tuple<Values...>&& values) override {
    // Move all members to the stack and free the memory before the handler can run. The handler may start the next
    // operation, which can then reuse the memory.
    Handler handler{std::move(handler_)};
    const auto work = std::move(work_);
    const auto object_work = std::move(object_work_);
    free(handler);
    asio::post(work.get_executor(), bound_handler<Handler, Values...>{std::move(handler), std::move(values)});
  }

  void drop() noexcept override {
    Handler handler{std::move(handler_)};
    free(handler);
  }

private:
  // Reads the cancellation slot before the handler is moved, because a moved-from handler may have no slot.
  held_handler_of(Handler&& handler, const asio::any_io_executor& executor)
      : held_handler<Values...>{asio::get_associated_cancellation_slot(handler)},
        work_{associated_executor{asio::get_associated_executor(handler, executor)}},
        handler_{std::move(handler)} {
    bool elsewhere = true;
    if constexpr (std::is_same_v<associated_executor, asio::any_io_executor>)
      elsewhere = work_.get_executor() != executor;
    if (elsewhere) object_work_.emplace(executor);
  }
  ~held_handler_of() override = default;

  void free(const Handler& handler) noexcept {
    allocator memory{asio::get_associated_allocator(handler)};
    this->~held_handler_of();
    allocator_traits::deallocate(memory, this, 1);
  }

  asio::executor_work_guard<associated_executor> work_;
  // Set if the handler runs on another executor than the object. The operation continues on the object's executor, so
  // that executor must keep running, too.
  std::optional<asio::executor_work_guard<asio::any_io_executor>> object_work_;
  Handler handler_;
};

template <class Signature>
class completion;

/// A type-erased completion handler. A `completion` is move-only, allocates memory once (with the handler's allocator),
/// and calls the handler at most once.
///
/// A `completion` counts as work on the handler's executor, so the execution context runs until the completion is
/// called. Calling the completion posts the handler to that executor. The handler never runs inside the call, so an
/// object may complete operations in the middle of its own work. If a completion is destroyed before it is called, for
/// example because an io_context is destroyed, the handler is destroyed without a call.
template <class... Args>
class completion<void(Args...)> {
public:
  completion() noexcept = default;
  template <class Handler>
  completion(Handler&& handler, const asio::any_io_executor& executor)
      : held_{held_handler_of<std::decay_t<Handler>, std::decay_t<Args>...>::make(
            std::decay_t<Handler>{std::forward<Handler>(handler)}, executor)} {}
  /// Takes ownership of `held`.
  explicit completion(held_handler<std::decay_t<Args>...>* held) noexcept : held_{held} {}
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

private:
  held_handler<std::decay_t<Args>...>* held_ = nullptr;
};

/// The initiation function object that is passed to `asio::async_initiate`. The object erases the handler's type and
/// calls `Initiation` with the resulting completion.
///
/// `erasing_initiation` is a class with a constructor and not a lambda, because g++ 12 destroys capturing lambdas twice
/// in some coroutines.
template <class Signature, class Initiation>
class erasing_initiation {
public:
  using executor_type = asio::any_io_executor;

  erasing_initiation(asio::any_io_executor executor, Initiation initiation)
      : executor_{std::move(executor)}, initiation_{std::move(initiation)} {}

  [[nodiscard]] executor_type get_executor() const noexcept { return executor_; }

  template <class Handler>
  void operator()(Handler&& handler) && {
    // A suspended coroutine keeps this object in its frame, and the state that the initiation shares keeps the frame
    // alive. Nothing would break this reference cycle. So move the initiation out of this object before calling it.
    Initiation once{std::move(initiation_)};
    std::move(once)(completion<Signature>{std::forward<Handler>(handler), executor_});
  }
  template <class Handler>
  void operator()(Handler&& handler) const& {
    Initiation copy{initiation_};
    std::move(copy)(completion<Signature>{std::forward<Handler>(handler), executor_});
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

/// Connects a cancellation slot to an operation. When cancellation is requested, `cancel(Owner&)` runs on
/// `owner->executor()`.
///
/// Cancellation may be requested on any thread, long after the operation has ended, and even after the owner was
/// destroyed. The slot's handler therefore holds only a weak pointer to the owner. The handler posts the call of
/// `cancel`, so that `cancel` runs after the start of the operation. `cancel` must accept operations that have already
/// ended.
template <class Owner, class Cancel>
void on_cancel(asio::cancellation_slot slot, const std::shared_ptr<Owner>& owner, Cancel cancel) {
  if (!slot.is_connected()) return;
  slot.assign([weak = std::weak_ptr<Owner>{owner}, cancel](asio::cancellation_type_t type) {
    if (type == asio::cancellation_type::none) return;
    if (auto alive = weak.lock()) {
      const auto executor = alive->executor();
      asio::post(executor, [alive = std::move(alive), cancel] { cancel(*alive); });
    }
  });
}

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
