#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/execution.hpp>
#include <functional>
#include <memory>
#include <utility>
#include "artillery/detail/task.hpp"
#include "artillery/logging.hpp"

namespace artillery::admin {

/// Runs the handlers of a server on the program's executor, one at a time. It logs their exceptions. After `close` it
/// destroys handlers without calling them, so a handler may refer to the server and the node without owning them.
class guarded_executor {
public:
  /// `log` must not throw.
  guarded_executor(const asio::any_io_executor& inner, log_sink log);

  /// Waits for a handler that runs on another thread, and calls `work` unless the executor is closed. Returns whether
  /// it did.
  bool run_now(const std::function<void()>& work) const;
  /// Call it in a handler, or in `run_now`.
  void close() const noexcept;

  // --- what Asio expects of an executor ---
  template <class Function>
  void execute(Function function) const {
    submit(detail::task::of(std::move(function)));
  }
  [[nodiscard]] asio::execution_context& query(asio::execution::context_t property) const noexcept;
  [[nodiscard]] guarded_executor require(asio::execution::blocking_t::never_t /*property*/) const noexcept {
    guarded_executor changed = *this;
    changed.posts_ = true;
    return changed;
  }
  friend bool operator==(const guarded_executor&, const guarded_executor&) noexcept = default;

private:
  struct state;

  void submit(detail::task what) const;

  std::shared_ptr<state> state_;
  bool posts_ = false;
};

}  // namespace artillery::admin
