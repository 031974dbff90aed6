#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/execution_context.hpp>
#include <asio/executor_work_guard.hpp>
#include <atomic>
#include <cstddef>
#include <optional>
#include <utility>

#include "artillery/detail/same_asio.hpp"

// Asio instantiates dozens of functions for each type of function that it executes. With `task`, it sees one type only.
// Do not use this header directly.

namespace artillery::detail {

/// What a `task` points to. Both `run` and `drop` destroy the object.
class task_body {
public:
  task_body(const task_body&) = delete;
  task_body& operator=(const task_body&) = delete;

  virtual void run() = 0;
  virtual void drop() noexcept = 0;

protected:
  task_body() = default;
  ~task_body() = default;
};

/// A type-erased, move-only function without arguments that runs at most once.
class task {
public:
  /// Takes ownership of `body`.
  explicit task(task_body* body) noexcept : body_{body} {}
  task(task&& other) noexcept : body_{std::exchange(other.body_, nullptr)} {}
  task& operator=(task&&) = delete;
  ~task() {
    if (body_ != nullptr) body_->drop();
  }

  template <class Function>
  [[nodiscard]] static task of(Function function) {
    return task{new body_of<Function>{std::move(function)}};
  }

  void operator()() { std::exchange(body_, nullptr)->run(); }

private:
  /// Drops a body at the end of a scope, also after an exception.
  struct dropped_at_end {
    task_body& body;
    ~dropped_at_end() { body.drop(); }
  };

  template <class Function>
  class body_of final : public task_body {
  public:
    explicit body_of(Function&& function) : function_{std::move(function)} {}
    void run() override {
      const dropped_at_end guard{*this};
      function_();
    }
    void drop() noexcept override { delete this; }

  private:
    ~body_of() = default;

    Function function_;
  };

  task_body* body_;
};

/// Like `asio::post` and `asio::dispatch`, but compiled once.
void post_task(const asio::any_io_executor& executor, task what);
void dispatch_task(const asio::any_io_executor& executor, task what);

/// Memory in which Asio can queue a task, so that posting it allocates nothing. The task may own this memory.
struct task_memory {
  alignas(std::max_align_t) std::byte bytes[64];
};

/// Like `asio::executor_work_guard`. For the executor of an `io_context`, it makes no type-erased copies, which would
/// cost a sixth of a read.
class executor_work {
public:
  explicit executor_work(const asio::any_io_executor& executor);
  executor_work(executor_work&& other) noexcept
      : context_{std::exchange(other.context_, nullptr)}, guard_{std::move(other.guard_)} {}
  executor_work& operator=(executor_work&&) = delete;
  ~executor_work() {
    if (context_ != nullptr) finish();
  }

  void post(task what, task_memory& memory) const;
  [[nodiscard]] bool is_on(const asio::any_io_executor& executor) const noexcept;

private:
  void finish() noexcept;

  asio::execution_context* context_;                                       // an `io_context`, or null
  std::optional<asio::executor_work_guard<asio::any_io_executor>> guard_;  // otherwise
};

/// The place of a `pending_call` in the list of its context.
struct pending_links {
  std::atomic<class pending_calls*> list{nullptr};
  pending_calls* former = nullptr;  ///< the list that it has left
  class pending_call* previous = nullptr;
  pending_call* next = nullptr;
  bool is_abandoned = false;
};

/// A call whose handler may own the object that stores it, as a coroutine owns its local node. Asio destroys the
/// handlers of its own objects with their context. This class does that for ours, wherever they are stored.
class pending_call {
public:
  pending_call(const pending_call&) = delete;
  pending_call& operator=(const pending_call&) = delete;

  /// From now on, the end of this executor's context calls `abandon`.
  void enlist(const asio::any_io_executor& of_object);
  /// Moves the handler out of this object, calls `finish_abandoning`, and only then destroys the handler.
  virtual void abandon() noexcept = 0;

  pending_links links;  ///< they belong to the list

protected:
  pending_call() = default;
  ~pending_call() = default;

  /// Undoes `enlist`. Returns false if that is too late: the handler is gone.
  [[nodiscard]] bool delist() noexcept {
    if (links.list.load(std::memory_order_acquire) != nullptr) leave_list();
    return !links.is_abandoned;
  }
  /// Undoes a successful `delist`. The context must still exist.
  void enlist_again();
  [[nodiscard]] bool is_abandoned() const noexcept {
    return links.list.load(std::memory_order_acquire) == nullptr && links.is_abandoned;
  }
  /// Another thread may free this object from here on.
  void finish_abandoning() noexcept;

private:
  void leave_list() noexcept;
};

}  // namespace artillery::detail
