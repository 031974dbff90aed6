#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>

#include "net/strand.hpp"

namespace artillery::net {

/// Passes functions from other threads to a strand. The threads may be slow, and use the mailbox even after the
/// execution context of the strand has been destroyed: such functions are dropped.
class mailbox {
public:
  /// Opens a mailbox until `close`, or until the execution context is destroyed.
  [[nodiscard]] static std::shared_ptr<mailbox> open(const strand& to);

  /// Posts `what` to the strand. `what` must hold no executor, nor anything else that belongs to the execution context.
  void post(std::function<void()> what);
  void close() noexcept;
  /// Returns the strand. Call this only in a posted function, and not after `close`.
  [[nodiscard]] strand executor();

  explicit mailbox(const strand& to) : to_{to} {}  // use `open` instead

private:
  class all_of_context;

  std::mutex mutex_;
  std::optional<strand> to_;  // while open
};

}  // namespace artillery::net
