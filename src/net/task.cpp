#include "artillery/detail/task.hpp"

#include <asio/dispatch.hpp>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <asio/query.hpp>
#include <memory>
#include <mutex>
#include <typeinfo>
#include <utility>

#include "artillery/detail/async.hpp"

namespace artillery::detail {

namespace {

/// Returns null unless this is the usual executor of an `io_context`. That one needs no indirect calls.
asio::io_context* plain_context_of([[maybe_unused]] const asio::any_io_executor& executor) noexcept {
#if !defined(ASIO_NO_TYPEID) && !defined(ASIO_NO_TS_EXECUTORS)
  using plain = asio::io_context::executor_type;
  if (executor.target_type() != typeid(plain)) return nullptr;
  asio::io_context& context = executor.target<plain>()->context();
  if (*executor.target<plain>() == context.get_executor()) return &context;  // it may have other properties
#endif
  return nullptr;
}

/// Asio frees the memory of a queued task before it runs or destroys the task.
template <class Operation>
struct in_place_allocator {
  using value_type = Operation;

  explicit in_place_allocator(task_memory& in) noexcept : memory{&in} {}
  template <class Other>
  in_place_allocator(const in_place_allocator<Other>& other) noexcept  // NOLINT(google-explicit-constructor)
      : memory{other.memory} {}

  [[nodiscard]] Operation* allocate(std::size_t count) {
    return fits(count) ? reinterpret_cast<Operation*>(memory->bytes) : std::allocator<Operation>{}.allocate(count);
  }
  void deallocate(Operation* place, std::size_t count) noexcept {
    if (!fits(count)) std::allocator<Operation>{}.deallocate(place, count);
  }
  [[nodiscard]] static bool fits(std::size_t count) noexcept { return count * sizeof(Operation) <= sizeof *memory; }
  friend bool operator==(const in_place_allocator&, const in_place_allocator&) noexcept = default;

  task_memory* memory;
};

asio::io_context::executor_type executor_of(asio::execution_context& plain) noexcept {
  return static_cast<asio::io_context&>(plain).get_executor();
}

}  // namespace

void post_task(const asio::any_io_executor& executor, task what) {
  if (asio::io_context* const context = plain_context_of(executor)) return asio::post(*context, std::move(what));
  asio::post(executor, std::move(what));
}

void dispatch_task(const asio::any_io_executor& executor, task what) {
  asio::dispatch(executor, std::move(what));
}

executor_work::executor_work(const asio::any_io_executor& executor) : context_{plain_context_of(executor)} {
  if (context_ == nullptr) guard_.emplace(executor);
#ifndef ASIO_NO_TS_EXECUTORS
  if (context_ != nullptr) executor_of(*context_).on_work_started();
#endif
}

void executor_work::finish() noexcept {
#ifndef ASIO_NO_TS_EXECUTORS
  executor_of(*context_).on_work_finished();
#endif
}

void executor_work::post(task what, task_memory& memory) const {
  if (guard_) return asio::post(guard_->get_executor(), std::move(what));
  asio::post(executor_of(*context_),
             task_with_allocator<in_place_allocator<void>>{std::move(what), in_place_allocator<void>{memory}});
}

bool executor_work::is_on(const asio::any_io_executor& executor) const noexcept {
  return guard_ ? guard_->get_executor() == executor : context_ == plain_context_of(executor);
}

/// The `pending_call`s of one context.
class pending_calls final : public asio::execution_context::service {
public:
  static const asio::execution_context::id id;

  explicit pending_calls(asio::execution_context& owner) : asio::execution_context::service{owner} {}

  void add(pending_call& call) {
    const std::lock_guard guard{mutex_};
    if (has_shut_down_) return;  // a destructor has made this call, so its object is about to end it
    call.links.previous = nullptr;
    call.links.next = std::exchange(first_, &call);
    if (call.links.next != nullptr) call.links.next->links.previous = &call;
    call.links.list.store(this, std::memory_order_release);
  }
  void remove(pending_call& call) noexcept {
    const std::lock_guard guard{mutex_};
    if (!call.links.is_abandoned) unlink(call);
  }
  /// Releases the lock that `shutdown` has taken.
  void finish_abandoning(pending_call& call) noexcept {
    call.links.is_abandoned = true;
    unlink(call);
    mutex_.unlock();
  }

private:
  void unlink(pending_call& call) noexcept {
    (call.links.previous == nullptr ? first_ : call.links.previous->links.next) = call.links.next;
    if (call.links.next != nullptr) call.links.next->links.previous = call.links.previous;
    call.links.list.store(nullptr, std::memory_order_release);
  }
  /// A handler is destroyed outside the lock, since its objects then end their other calls, or make new ones.
  void shutdown() override {
    mutex_.lock();
    for (; first_ != nullptr; mutex_.lock()) first_->abandon();
    has_shut_down_ = true;
    mutex_.unlock();
  }

  std::mutex mutex_;
  pending_call* first_ = nullptr;
  bool has_shut_down_ = false;
};

const asio::execution_context::id pending_calls::id;

void pending_call::enlist(const asio::any_io_executor& of_object) {
  asio::use_service<pending_calls>(asio::query(of_object, asio::execution::context)).add(*this);
}

void pending_call::leave_list() noexcept {
  links.former = links.list.load(std::memory_order_acquire);
  if (links.former != nullptr) links.former->remove(*this);
}

void pending_call::enlist_again() {
  if (links.former != nullptr) std::exchange(links.former, nullptr)->add(*this);
}

void pending_call::finish_abandoning() noexcept {
  links.list.load(std::memory_order_relaxed)->finish_abandoning(*this);
}

}  // namespace artillery::detail
