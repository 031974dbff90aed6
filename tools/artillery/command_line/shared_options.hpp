#pragma once

#include <CLI/App.hpp>
#include <chrono>
#include <cstddef>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/replication/types.hpp"
#include "command_line/options.hpp"
#include "command_line/parsed_option.hpp"
#include "notation.hpp"
#include "output/format.hpp"

namespace tool {

/// The name of this machine without its domain.
[[nodiscard]] std::string host_name();

/// The group of the options that all commands have.
inline constexpr const char* common_options_group = "Agent and output";

/// Adds --cluster, --name, --socket and -o.
void add_common_options(CLI::App& app, common_options& options);
/// Likewise, for a command that can also write the format of Prometheus.
void add_common_options_of_metrics(CLI::App& app, common_options& options);
/// Adds -o for tables and JSON.
CLI::Option* add_format_option(CLI::App& app, output_format& format);
/// Adds --consistency, for reads.
void add_consistency_option(CLI::App& app, artillery::replication::consistency& level);
/// Adds --timeout for a request to the agent.
void add_timeout_option(CLI::App& app, common_options& options);
/// Adds --timeout for a query to members.
void add_query_timeout_option(CLI::App& app, common_options& options);
/// Adds --count and --timeout for commands that print events. If `flag` is not null, both options require it.
void add_stream_options(CLI::App& app, stream_options& options, CLI::Option* flag);
/// Adds an argument that takes all remaining words as they are. They are the `results` of the option.
CLI::Option* add_words(CLI::App& app, const std::string& name, const std::string& description);
/// Throws `CLI::ValidationError` if two different texts of the form KEY or KEY=VALUE have the same key.
void require_one_value_per_key(const std::string& option, const std::vector<std::string>& texts);
/// Adds --tag KEY[=VALUE], which may be given several times.
CLI::Option* add_tag_filter(CLI::App& app, tag_filter& tags, const std::string& description);
/// Adds --tag KEY=VALUE, which may be given several times.
CLI::Option* add_tag_values(CLI::App& app, std::map<std::string, std::string>& tags, const std::string& description);

/// Returns a parser of whole numbers from `least` to `most`.
template <class Number>
auto number_between(Number least, Number most = std::numeric_limits<Number>::max()) {
  return [least, most](const std::string& text) {
    const auto number = parse_number(text);
    return number && *number >= least && *number <= most ? std::optional{static_cast<Number>(*number)} : std::nullopt;
  };
}

/// Returns a parser of durations from `least` to `most`.
inline auto duration_between(artillery::duration least, artillery::duration most = std::chrono::hours{24}) {
  return [least, most](const std::string& text) {
    const auto time = parse_duration(text);
    return time && *time >= least && *time <= most ? time : std::nullopt;
  };
}

/// Returns a parser of texts of 1 to `max` bytes.
inline auto text_up_to(std::size_t max) {
  return
      [max](const std::string& text) { return text.empty() || text.size() > max ? std::nullopt : std::optional{text}; };
}

}  // namespace tool
