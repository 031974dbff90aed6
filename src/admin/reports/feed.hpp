#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "admin/reports/report.hpp"

namespace artillery::admin {

/// Selects the events of a subscription.
struct interest {
  std::vector<std::string> kinds;    ///< empty: all
  std::optional<std::string> topic;  ///< for user events; nothing: all

  [[nodiscard]] bool covers(const report& what) const;
};

/// Queue of events for one subscriber. If the subscriber is too slow, the oldest events are dropped, and an `overflow`
/// event counts them. Thread-safe.
class subscription {
public:
  static constexpr std::size_t events_max = 1024;
  /// Maximum size of the lines that wait, in bytes. A single line may be larger.
  static constexpr std::size_t bytes_max = std::size_t{16} << 20U;
  /// An event as a line of JSON. All subscriptions share it.
  using shared_line = std::shared_ptr<const std::string>;

  /// Calls `wake` when an event is added to an empty queue.
  subscription(interest wanted, std::function<void()> wake) : wanted_{std::move(wanted)}, wake_{std::move(wake)} {}

  /// Queues the event if it is wanted. Sets `line` if it is needed and still null.
  void offer(const report& what, shared_line& line);
  /// Takes the next line, with its newline. Returns nothing if the queue is empty.
  [[nodiscard]] std::optional<std::string> take();

private:
  interest wanted_;
  std::function<void()> wake_;
  std::mutex mutex_;
  std::deque<shared_line> lines_;
  std::size_t bytes_ = 0;
  std::uint64_t lost_ = 0;
};

/// Passes each event to all subscriptions. A subscription ends when its owner releases it.
class feed {
public:
  /// `observer` receives all events at once.
  explicit feed(std::function<void(const report&)> observer) : observer_{std::move(observer)} {}

  [[nodiscard]] std::shared_ptr<subscription> subscribe(interest wanted, std::function<void()> wake);
  void publish(const report& what);

private:
  std::function<void(const report&)> observer_;
  std::vector<std::weak_ptr<subscription>> subscriptions_;
};

}  // namespace artillery::admin
