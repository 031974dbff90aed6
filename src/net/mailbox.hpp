#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "net/strand.hpp"

namespace artillery::net {

/// Passes functions from other threads to a strand. The threads may be slow, and use the mailbox even after the
/// execution context of the strand has been destroyed: such functions are dropped.
class mailbox {
public:
  /// Opens a mailbox until `close`, or until the execution context is destroyed.
  [[nodiscard]] static std::shared_ptr<mailbox> open(const strand& to);

  /// Posts `what` to the strand. `what` must hold no executor, nor anything else that belongs to the execution context.
  template <class Function>
  void post(Function what) {
    // Under the mutex, so that the execution context cannot be destroyed meanwhile.
    const std::lock_guard guard{mutex_};
    if (to_) to_->execute(std::move(what));
  }
  void close() noexcept;
  /// Returns the strand. Call this only in a posted function, and not after `close`.
  [[nodiscard]] strand executor();

  explicit mailbox(const strand& to) : to_{to.require(asio::execution::blocking_t::never)} {}  // use `open` instead

private:
  class all_of_context;

  std::mutex mutex_;
  std::optional<strand> to_;  // while open
};

}  // namespace artillery::net
