#pragma once

#include <cstddef>
#include <mutex>
#include <utility>
#include <vector>

namespace artillery::replication {

/// Passes the user's calls from any thread to a core. All calls that arrive before the strand processes them go into
/// one step.
template <class Call>
class inbox {
public:
  enum class taken {
    first,   ///< the caller must post a handler that takes all calls
    joined,  ///< that handler is already posted
    full
  };

  /// Holds at most `calls_max` calls.
  explicit inbox(std::size_t calls_max) : calls_max_{calls_max} {}

  /// Moves from `call` unless the inbox is full.
  [[nodiscard]] taken put(Call& call) {
    const std::lock_guard guard{mutex_};
    if (calls_.size() >= calls_max_) return taken::full;
    calls_.push_back(std::move(call));
    return std::exchange(awaited_, true) ? taken::joined : taken::first;
  }

  /// Takes all calls. `into` must be empty; its memory is reused for later calls.
  void take(std::vector<Call>& into) {
    const std::lock_guard guard{mutex_};
    awaited_ = false;
    calls_.swap(into);
  }

private:
  const std::size_t calls_max_;
  std::mutex mutex_;
  std::vector<Call> calls_;
  bool awaited_ = false;
};

}  // namespace artillery::replication
