#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tool {

/// Selects events: `member`, `failed`, `user:deploy`.
struct event_filter {
  std::string name;                  ///< of a kind or of an event
  std::optional<std::string> topic;  ///< nothing: any

  friend bool operator==(const event_filter&, const event_filter&) = default;
};

/// A value of `--on-event`: `[FILTER,…=]PROGRAM`.
struct event_script {
  std::vector<event_filter> filters;  ///< empty: all events
  std::string program;                ///< a command of the shell

  /// `topic`: nothing if the event has none.
  [[nodiscard]] bool wants(std::string_view kind, std::string_view event,
                           const std::optional<std::string>& topic) const;

  friend bool operator==(const event_script&, const event_script&) = default;
};

/// Returns a description of the problem in `problem` if a filter is unknown, or if there is no program.
[[nodiscard]] std::optional<event_script> parse_event_script(std::string_view text, std::string& problem);

/// If the program begins with a plain path that cannot be run, returns the reason. Otherwise returns an empty text.
[[nodiscard]] std::string problem_of_program(const event_script& script);

}  // namespace tool
