#include "agent/events/agent_log.hpp"

#include <unistd.h>

#include <algorithm>
#include <string>
#include <utility>

#include "notation.hpp"
#include "output/table.hpp"

namespace tool::agent {

using artillery::log_level;

agent_log::agent_log(log_level least)
    : out_{STDERR_FILENO,
           [](std::uint64_t lost) {
             return "artillery: " + std::to_string(lost) +
                    " log messages were dropped, since they were not read in time\n";
           }},
      least_{least},
      least_of_all_{least} {}

void agent_log::write(log_level level, std::string_view component, std::string_view message) {
  if (wants(level)) pass_on(level, component, message, false);
}

void agent_log::announce(log_level level, std::string_view component, std::string_view message) {
  pass_on(level, component, message, true);
}

void agent_log::pass_on(log_level level, std::string_view component, std::string_view message, bool is_forced) {
  const std::string time = time_text();
  const std::string name{artillery::to_string(level)};
  const std::lock_guard guard{mutex_};
  if (is_forced || level >= least_)
    out_.write(time + "  " + name + "  " + std::string{component} + ": " + output::printable(message) + '\n');
  if (monitors_.empty()) return;
  const report made{
      "log", {{"event", "log"}, {"time", time}, {"level", name}, {"component", component}, {"message", message}}};
  subscription::shared_line line;
  for (const reader& one : monitors_) {
    if (const auto queue = one.queue.lock(); queue && level >= one.least) queue->offer(made, line);
  }
  update_readers();
}

void agent_log::set_level(log_level least) {
  const std::lock_guard guard{mutex_};
  least_ = least;
  update_readers();
}

std::shared_ptr<subscription> agent_log::monitor(log_level least, std::function<void()> wake) {
  auto made = std::make_shared<subscription>(interest{}, std::move(wake));
  const std::lock_guard guard{mutex_};
  monitors_.push_back({least, made});
  update_readers();
  return made;
}

void agent_log::end_monitors() {
  const std::lock_guard guard{mutex_};
  monitors_.clear();
  update_readers();
}

void agent_log::update_readers() {
  std::erase_if(monitors_, [](const reader& one) { return one.queue.expired(); });
  log_level least = least_;
  for (const reader& one : monitors_) least = std::min(least, one.least);
  least_of_all_ = least;
}

}  // namespace tool::agent
