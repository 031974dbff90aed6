#pragma once

#include <CLI/App.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "options.hpp"

namespace tool {

/// The name of this machine without its domain.
[[nodiscard]] std::string host_name();

/// Thrown for --help and --version: carries the text to print.
struct help_requested {
  std::string text;
};

/// Parses the words after the program's name, and the agent's configuration file. Throws `help_requested`, or `failure`
/// with exit_code::wrong_use, whose text names the option, the wrong value and what is expected.
[[nodiscard]] command parse_command_line(std::vector<std::string> words);

inline constexpr const char* program_summary = "runs an agent, and sends commands to a running agent";
/// The group of the options that all commands have.
inline constexpr const char* common_options_group = "Agent and output";

/// Defines all commands. Parsing the command line sets `chosen`, which must outlive the result.
[[nodiscard]] std::unique_ptr<CLI::App> make_command_line(std::optional<command>& chosen);

/// With --config, the options are checked against each other only if `has_read_file`: the file may have the others.
void add_agent_command(CLI::App& app, std::optional<command>& chosen, bool has_read_file = false);
// One function for each group of subcommands, each in its own file.
void add_config_commands(CLI::App& app, std::optional<command>& chosen);
void add_cluster_commands(CLI::App& app, std::optional<command>& chosen);
void add_talk_commands(CLI::App& app, std::optional<command>& chosen);
void add_chain_commands(CLI::App& app, std::optional<command>& chosen);
void add_key_commands(CLI::App& app, std::optional<command>& chosen);
void add_object_commands(CLI::App& app, std::optional<command>& chosen);
void add_range_commands(CLI::App& app, std::optional<command>& chosen);
void add_transaction_commands(CLI::App& app, std::optional<command>& chosen);
void add_backup_commands(CLI::App& app, std::optional<command>& chosen);
void add_bench_command(CLI::App& app, std::optional<command>& chosen);
void add_discovery_commands(CLI::App& app, std::optional<command>& chosen);

/// Adds --cluster, --name, --socket and -o.
void add_common_options(CLI::App& app, common_options& options);
/// Likewise, for a command that can also write the format of Prometheus.
void add_common_options_of_metrics(CLI::App& app, common_options& options);
/// Adds -o for tables and JSON.
CLI::Option* add_format_option(CLI::App& app, output_format& format);
/// Adds --provider NAME[:ARGUMENT], which may be given several times.
CLI::Option* add_provider_option(CLI::App& app, std::vector<provider_choice>& providers);
/// Adds --remote-link ADDRESS[:PORT], which may be given several times.
CLI::Option* add_remote_link_option(CLI::App& app, std::vector<artillery::endpoint>& links);
/// Adds --key FILE, for commands that use the network by themselves.
CLI::Option* add_key_option(CLI::App& app, std::string& file);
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

/// Adds an option whose text is converted by `parse`. If that returns nothing, the error says that `expected` was
/// expected.
template <class Value, class Parse>
CLI::Option* add_parsed_option(CLI::App& app, const std::string& name, Value& target, Parse parse,
                               const std::string& expected, const std::string& description) {
  const std::string shown = name.substr(name.find("--") == std::string::npos ? 0 : name.find("--"));
  return app.add_option_function<std::string>(
      name,
      [&target, parse, expected, shown](const std::string& text) {
        auto value = parse(text);
        if (!value) throw CLI::ValidationError(shown, "invalid value '" + text + "': expected " + expected);
        target = std::move(*value);
      },
      description);
}

}  // namespace tool
