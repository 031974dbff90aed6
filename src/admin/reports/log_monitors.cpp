#include "admin/reports/log_monitors.hpp"
#include <utility>
#include "admin/text/notation.hpp"

namespace artillery::admin {

void log_monitors::offer(log_level level, std::string_view component, std::string_view message) {
  const std::lock_guard guard{mutex_};
  std::erase_if(readers_, [](const reader& one) { return one.queue.expired(); });
  if (readers_.empty()) return;
  const report made{"log",
                    {{"event", "log"},
                     {"time", time_text()},
                     {"level", artillery::to_string(level)},
                     {"component", component},
                     {"message", message}}};
  subscription::shared_line line;
  for (const reader& one : readers_) {
    if (const auto queue = one.queue.lock(); queue && level >= one.least) queue->offer(made, line);
  }
}

std::shared_ptr<subscription> log_monitors::subscribe(log_level least, std::function<void()> wake) {
  auto made = std::make_shared<subscription>(interest{}, std::move(wake));
  const std::lock_guard guard{mutex_};
  readers_.push_back({least, made});
  return made;
}

void log_monitors::clear() {
  const std::lock_guard guard{mutex_};
  readers_.clear();
}

}  // namespace artillery::admin
