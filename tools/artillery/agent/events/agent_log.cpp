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
      least_{least} {}

void agent_log::write(log_level level, std::string_view component, std::string_view message) {
  if (level >= least_) print(level, component, message);
  monitors_->offer(level, component, message);
}

void agent_log::announce(log_level level, std::string_view component, std::string_view message) {
  print(level, component, message);
  monitors_->offer(level, component, message);
}

void agent_log::write_for_node(log_level level, std::string_view component, std::string_view message) {
  // Warnings about refused clients appear at every level.
  if (level >= least_ || component == "admin") print(level, component, message);
}

void agent_log::print(log_level level, std::string_view component, std::string_view message) {
  out_.write(time_text() + "  " + std::string{artillery::to_string(level)} + "  " + std::string{component} + ": " +
             output::printable(message) + '\n');
}

}  // namespace tool::agent
