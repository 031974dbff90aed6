#pragma once

#include <algorithm>
#include <asio/error.hpp>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <system_error>
#include <utility>

#include "artillery/detail/async.hpp"

namespace artillery::net {

/// What a source has for one reader: an item or an error. Nothing: the reader must wait.
template <class Item>
using taken = std::optional<std::pair<std::error_code, Item>>;

/// Passes the items of a source to the calls that read them, under the rule for cancellation in `detail/async.hpp`. A
/// call that can be cancelled is only woken, as by a condition variable, and takes its item on its handler's executor.
///
/// `Source` has `bool empty() const` and `taken<Item> take()`, which is called only if the source is not empty. If it
/// has `Item placeholder() const`, a call that fails gets that value. Use the source only through `change` and
/// `inspect`. Any thread may call all functions.
template <class Item, class Source>
class outlet {
public:
  using reader = detail::completion<void(std::error_code, Item)>;

  using waiter = detail::completion<void(std::error_code)>;

  /// Calls beyond `readers_max` fail with `errc::would_overflow`, or with `errc::already_running` if the limit is 1.
  /// `home` is the usual executor of their handlers, if the source is busy and has `size()`: see `state::post_turns`.
  explicit outlet(Source source, std::size_t readers_max = 1024, asio::any_io_executor home = {})
      : state_{std::make_shared<state>(std::move(source), readers_max, std::move(home))} {}
  outlet(const outlet&) = delete;
  outlet& operator=(const outlet&) = delete;
  ~outlet() { close(asio::error::operation_aborted); }

  /// Call this in the initiating function, since it connects the cancellation slot.
  void read(reader done) { state_->read(std::move(done)); }
  /// Like `read`, but takes nothing. It succeeds while the source has an item, which another call may take first.
  void wait(waiter done) { state_->wait(std::move(done)); }
  [[nodiscard]] std::optional<Item> try_take() {
    const std::lock_guard guard{state_->mutex};
    taken<Item> result = state_->take();
    if (!result || result->first) return std::nullopt;
    return std::move(result->second);
  }

  /// Runs `function(Source&)` under the lock, and then serves the calls that wait.
  template <class Function>
  void change(Function function) {
    const auto kept = state_;  // a handler that its executor drops may own this object
    const std::lock_guard guard{kept->mutex};
    function(kept->source);
    kept->serve();
  }
  template <class Function>
  [[nodiscard]] auto inspect(Function function) const {
    const std::lock_guard guard{state_->mutex};
    return function(std::as_const(state_->source));
  }

  /// Calls fail with `error` once the source is empty. Only the first error counts.
  void close(std::error_code error) {
    change([&](Source&) { state_->closed = state_->closed.value_or(error); });
  }
  [[nodiscard]] bool is_closed() const {
    return inspect([this](const Source&) { return state_->closed.has_value(); });
  }
  /// Returns true if a call waits, and there is nothing for it.
  [[nodiscard]] bool is_starved() const {
    return inspect([this](const Source&) { return !state_->readers.empty() && !state_->has_result(); });
  }

private:
  struct state;
  const std::shared_ptr<state> state_;
};

template <class Item, class Source>
struct outlet<Item, Source>::state : std::enable_shared_from_this<state> {
  state(Source given, std::size_t limit, asio::any_io_executor usual)
      : source{std::move(given)}, readers_max{limit}, home{std::move(usual)} {}

  void read(reader done) {
    const auto kept = this->shared_from_this();
    const std::lock_guard guard{mutex};
    if (readers.size() >= readers_max)
      return done(readers_max == 1 ? errc::already_running : errc::would_overflow, placeholder());
    readers.emplace(number_call(done.slot()), std::move(done));
    serve();
  }

  void wait(waiter done) {
    const auto kept = this->shared_from_this();
    const std::lock_guard guard{mutex};
    if (waiters.size() >= readers_max) return done(errc::would_overflow);
    waiters.emplace(number_call(done.slot()), std::move(done));
    serve();
  }

  /// Returns the number of a new call, and connects its slot.
  [[nodiscard]] std::uint64_t number_call(asio::cancellation_slot slot) {
    const std::uint64_t number = ++last_number;
    if (slot.is_connected()) {
      slot.assign([weak = this->weak_from_this(), number](asio::cancellation_type_t type) {
        const auto self = type == asio::cancellation_type::none ? nullptr : weak.lock();
        if (self != nullptr) self->cancel(number);
      });
    }
    return number;
  }

  void cancel(std::uint64_t number) {
    const std::lock_guard guard{mutex};
    if (const auto found = readers.extract(number)) found.mapped()(asio::error::operation_aborted, placeholder());
    if (const auto found = waiters.extract(number)) found.mapped()(asio::error::operation_aborted);
    serve();
  }

  /// Wakes all waits, and at most one read, which serves the next one. After `close`, it wakes all.
  void serve() {
    while (!waiters.empty() && has_result())
      waiters.extract(waiters.begin())
          .mapped()(source.empty() ? closed.value_or(std::error_code{}) : std::error_code{});
    for (auto next = readers.begin(); next != readers.end() && has_result();) {
      const std::uint64_t number = next->first;
      if (!closed && next->second.runs_on(home)) return post_turns();
      if (next->second.slot().is_connected()) {
        next->second.resume(
            [self = this->shared_from_this(), number](reader done) { self->finish(number, std::move(done)); });
        if (!closed) return;
      } else if (auto result = next->second ? take() : std::nullopt) {
        readers.extract(next).mapped()(result->first, std::move(result->second));
      }
      next = readers.upper_bound(number);
    }
  }

  /// Runs on the handler's executor.
  void finish(std::uint64_t number, reader done) {
    std::unique_lock guard{mutex};
    const bool is_cancelled = !readers.contains(number);
    auto result = is_cancelled ? failure(asio::error::operation_aborted) : take();
    if (!result) {
      done.wait_again();  // another call was faster
      readers[number] = std::move(done);
      return;
    }
    readers.erase(number);
    serve();
    guard.unlock();
    done.call_now(std::move(result->first), std::move(result->second));
  }

  /// Asio polls the sockets before it runs a handler that the previous one has posted. So a loop of reads would make a
  /// system call for each item. While such a loop runs, this posts the wake-ups for several items at once.
  void post_turns() {
    if (turns != 0) return;
    std::size_t count = 1;
    if constexpr (requires { source.size(); }) count = std::clamp<std::size_t>(source.size(), 1, turns_at_once);
    for (turns = count; count > 0; --count)
      detail::post_task(home, detail::task::of([self = this->shared_from_this()] { self->take_turn(); }));
  }

  void take_turn() {
    constexpr std::size_t turns_max = 64;
    std::unique_lock guard{mutex};
    --turns;
    auto result = !readers.empty() && readers.begin()->second.runs_on(home) ? take() : std::nullopt;
    turns_at_once = result ? std::min(turns_at_once + 1, turns_max) : 1;
    if (!result) return serve();
    reader done = std::move(readers.extract(readers.begin()).mapped());
    serve();
    guard.unlock();
    done.call_now(std::move(result->first), std::move(result->second));
  }

  [[nodiscard]] bool has_result() const { return closed || !source.empty(); }
  [[nodiscard]] taken<Item> take() {
    taken<Item> result = source.empty() ? std::nullopt : source.take();
    if (!result && closed) result = failure(*closed);
    return result;
  }
  [[nodiscard]] taken<Item> failure(std::error_code error) const { return std::pair{error, placeholder()}; }
  [[nodiscard]] Item placeholder() const {
    if constexpr (requires { source.placeholder(); })
      return source.placeholder();
    else
      return Item{};
  }

  // Recursive, since an executor that shuts down destroys a handler within the post. That may close this outlet.
  std::recursive_mutex mutex;
  Source source;
  const std::size_t readers_max;
  const asio::any_io_executor home;
  std::map<std::uint64_t, reader> readers;  // oldest first; the entry of a woken call is empty
  std::map<std::uint64_t, waiter> waiters;
  std::uint64_t last_number = 0;
  std::size_t turns = 0;  // posted to `home`
  std::size_t turns_at_once = 1;
  std::optional<std::error_code> closed;
};

}  // namespace artillery::net
