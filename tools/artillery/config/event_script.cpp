#include "event_script.hpp"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>

#include "suggestion.hpp"

namespace tool {

namespace {

/// The kinds, then the events. agent/events/event_report.cpp and discovery_json.cpp make them.
constexpr std::string_view filter_names =
    "member,user,discovery,chain,agent,"
    "joined,suspected,recovered,failed,left,updated,conflict,message,query,gap,"
    "service_found,service_updated,service_lost,discovery_isolated,discovery_connected,"
    "chain_formed,chain_changed,chain_conflict,chain_stopped,chain_resumed,chain_resized,"
    "replica_listening,replica_serving,replica_learning,replica_not_serving,replica_removed,replica_displaced,"
    "replica_fenced,replica_settings_differ,replica_value_refused,learner_unreachable,copy_abandoned,node_id_contested,"
    "needs_witness,replica_slow,replica_lagging,disk_slow,"
    "disk_full,disk_free,disk_failed,data_set_aside,started,paused,moved,overflow";

std::string without_blanks(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
  return std::string{text.substr(0, text.find_last_not_of(" \t") + 1)};
}

std::vector<std::string> between_commas(std::string_view text) {
  std::vector<std::string> parts;
  for (std::size_t at = 0; at <= text.size();) {
    const std::size_t end = std::min(text.find(',', at), text.size());
    parts.push_back(without_blanks(text.substr(at, end - at)));
    at = end + 1;
  }
  return parts;
}

/// `failed=…` and `user:deploy,left=…` begin with filters; `logger a=b` and `./a=b` do not.
bool begins_with_filters(std::string_view text) {
  constexpr std::string_view letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-*";
  const std::size_t next = text.find_first_not_of(" \t", text.find_first_not_of(letters));
  return text.find('=') != std::string_view::npos && next == text.find_first_of("=,:");
}

std::string problem_of_filter(const event_filter& filter) {
  const std::vector<std::string> names = between_commas(filter_names);
  if (std::find(names.begin(), names.end(), filter.name) == names.end()) {
    constexpr std::string_view of_serf = "member-";
    const std::string meant =
        similar_name(filter.name.substr(filter.name.starts_with(of_serf) ? of_serf.size() : 0), names);
    return "there is no event '" + filter.name + "'; " + (meant.empty() ? "" : "did you mean '" + meant + "'? ") +
           (meant.empty() ? "a" : "A") +
           " filter is the name of an event, or one of the kinds member, user, discovery, chain and agent. To set a "
           "variable, write `env NAME=value program`";
  }
  const bool has_topics = filter.name == "user" || filter.name == "message" || filter.name == "query";
  if (filter.topic && (!has_topics || filter.topic->empty()))
    return "invalid filter '" + filter.name + ':' + *filter.topic +
           "': expected user:TOPIC, message:TOPIC or query:TOPIC";
  return {};
}

}  // namespace

bool event_script::wants(std::string_view kind, std::string_view event, const std::optional<std::string>& topic) const {
  return filters.empty() || std::any_of(filters.begin(), filters.end(), [&](const event_filter& filter) {
           return (filter.name == kind || filter.name == event) && (!filter.topic || filter.topic == topic);
         });
}

std::optional<event_script> parse_event_script(std::string_view text, std::string& problem) {
  event_script made;
  made.program = without_blanks(text);
  if (begins_with_filters(made.program)) {
    const std::size_t equals = text.find('=');
    made.program = without_blanks(text.substr(equals + 1));
    for (const std::string& word : between_commas(text.substr(0, equals))) {
      const std::size_t colon = word.find(':');
      event_filter& filter = made.filters.emplace_back();
      filter.name = word.substr(0, colon);
      if (colon != std::string::npos) filter.topic = word.substr(colon + 1);
      problem = problem_of_filter(filter);
      if (!problem.empty()) return std::nullopt;
    }
  }
  if (!made.program.empty()) return made;
  problem = "invalid value '" + std::string{text} + "': expected PROGRAM or FILTER=PROGRAM";
  return std::nullopt;
}

std::string problem_of_program(const event_script& script) {
  const std::string path = script.program.substr(0, script.program.find_first_of(" \t\n"));
  if (path.find('/') == std::string::npos || path.find_first_of("\"'`\\$~*?[]{}()<>|&;=#") != std::string::npos)
    return {};
  const std::string start = "cannot run '" + path + "': ";
  if (::access(path.c_str(), X_OK) != 0) {
    const int number = errno;
    return start + std::generic_category().message(number) +
           (number == EACCES ? ". Make it executable for this user (chmod +x)"
                             : ". Correct the path; one with spaces needs quotes for the shell");
  }
  std::error_code ignored;
  return std::filesystem::is_directory(path, ignored) ? start + "it is a directory" : std::string{};
}

}  // namespace tool
