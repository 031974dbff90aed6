#include "command_line/shared_options.hpp"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <map>

#include "artillery/node/types.hpp"
#include "command_line/verbatim_words.hpp"
#include "control/socket_path.hpp"

namespace tool {

namespace {

std::string user_name() {
  const uid_t user = ::geteuid();
  std::array<char, 4096> memory{};
  passwd entry{};
  passwd* found = nullptr;
  if (::getpwuid_r(user, &entry, memory.data(), memory.size(), &found) == 0 && found != nullptr) return found->pw_name;
  return std::to_string(user);
}

std::optional<output_format> parse_format(const std::string& text) {
  if (text == "table") return output_format::table;
  if (text == "json") return output_format::json;
  if (text == "jsonl") return output_format::jsonl;
  return std::nullopt;
}

std::optional<output_format> parse_metrics_format(const std::string& text) {
  return text == "prometheus" ? std::optional{output_format::prometheus} : parse_format(text);
}

void add_agent_options(CLI::App& app, common_options& options) {
  options.cluster = ("local-" + user_name()).substr(0, artillery::node_config::cluster_size_max);
  options.name = host_name();
  add_parsed_option(app, "--cluster", options.cluster, text_up_to(artillery::node_config::cluster_size_max),
                    "1 to " + std::to_string(artillery::node_config::cluster_size_max) + " bytes",
                    "Name of the cluster")
      ->envname("ARTILLERY_CLUSTER")
      ->type_name("TEXT")
      ->default_str(options.cluster)
      ->group(common_options_group);
  add_parsed_option(app, "--name", options.name, text_up_to(artillery::membership::name_size_max),
                    "1 to " + std::to_string(artillery::membership::name_size_max) + " bytes", "Name of the agent")
      ->envname("ARTILLERY_NAME")
      ->type_name("TEXT")
      ->default_str(options.name)
      ->group(common_options_group);
  app.add_option("--socket", options.socket, "Path of the agent's socket; by default derived from --cluster and --name")
      ->envname("ARTILLERY_SOCKET")
      ->type_name("PATH")
      ->group(common_options_group);
}

}  // namespace

std::string common_options::socket_path() const {
  return socket.empty() ? control::socket_path_in(control::default_directory(), cluster, name) : socket;
}

std::string host_name() {
  std::array<char, 256> name{};
  if (::gethostname(name.data(), name.size() - 1) != 0 || name[0] == '\0') return "agent";
  std::string text{name.data()};
  return text.substr(0, std::min(text.find('.'), artillery::membership::name_size_max));
}

void add_common_options(CLI::App& app, common_options& options) {
  add_agent_options(app, options);
  add_format_option(app, options.format)->group(common_options_group);
}

CLI::Option* add_format_option(CLI::App& app, output_format& format) {
  return add_parsed_option(app, "-o,--format", format, parse_format, "table, json or jsonl", "Output format")
      ->type_name("table|json|jsonl")
      ->default_str("table");
}

void add_common_options_of_metrics(CLI::App& app, common_options& options) {
  add_agent_options(app, options);
  add_parsed_option(app, "-o,--format", options.format, parse_metrics_format, "table, json, jsonl or prometheus",
                    "Output format")
      ->type_name("table|json|jsonl|prometheus")
      ->default_str("table")
      ->group(common_options_group);
}

void add_consistency_option(CLI::App& app, artillery::replication::consistency& level) {
  add_parsed_option(
      app, "--consistency", level, [](const std::string& text) { return parse_consistency(text); },
      "strong, eventual, bounded:<duration> or bounded:<writes>, such as bounded:50ms or bounded:3",
      "How recent the value must be")
      ->type_name("strong|eventual|bounded:LIMIT")
      ->default_str("strong");
}

void add_timeout_option(CLI::App& app, common_options& options) {
  add_parsed_option(app, "--timeout", options.timeout, duration_between(std::chrono::milliseconds{1}),
                    "1ms to 24h, such as 500ms, 2s, 1m", "How long to wait for the answer")
      ->type_name("DURATION")
      ->default_str(to_text(options.timeout));
}

void add_query_timeout_option(CLI::App& app, common_options& options) {
  add_parsed_option(app, "--timeout", options.timeout,
                    duration_between(std::chrono::milliseconds{1}, artillery::membership::query_timeout_max),
                    "1ms to 1h, such as 500ms, 2s, 1m",
                    "How long to wait for answers; ends earlier when all have answered")
      ->type_name("DURATION")
      ->default_str(to_text(options.timeout));
}

void add_stream_options(CLI::App& app, stream_options& options, CLI::Option* flag) {
  const auto parse_count = number_between<std::uint64_t>(1);
  CLI::Option* count =
      add_parsed_option(app, "--count", options.count, parse_count, "a whole number, at least 1", "End after N events")
          ->type_name("N");
  CLI::Option* timeout =
      add_parsed_option(
          app, "--timeout", options.timeout, [](const std::string& text) { return parse_duration(text); },
          "0s to 24h, such as 500ms, 2s, 1m", "End after this time; exit code 4 if fewer than --count events arrived")
          ->type_name("DURATION");
  if (flag == nullptr) return;
  count->needs(flag);
  timeout->needs(flag);
}

CLI::Option* add_words(CLI::App& app, const std::string& name, const std::string& description) {
  // CLI11 takes words, also after `--`, until it has the minimum number, which `take_all` does not enforce.
  constexpr int words_max = 1 << 20;
  return allow_any_text(app.add_option(name))
      ->description(description)
      ->type_name("TEXT")
      ->take_all()
      ->expected(words_max, -1)
      ->allow_extra_args(false);
}

void require_one_value_per_key(const std::string& option, const std::vector<std::string>& texts) {
  std::map<std::string, std::string> first_of_key;
  for (const std::string& text : texts) {
    const std::string& first = first_of_key.emplace(text.substr(0, text.find('=')), text).first->second;
    if (first != text)
      throw CLI::ValidationError(option, "'" + first + "' and '" + text + "' have the same key: give each key once");
  }
}

CLI::Option* add_tag_filter(CLI::App& app, tag_filter& tags, const std::string& description) {
  const auto take = [&tags](const std::vector<std::string>& texts) {
    for (const std::string& text : texts) {
      const std::size_t equals = text.find('=');
      if (equals == 0 || text.empty())
        throw CLI::ValidationError("--tag", "invalid tag '" + text + "': expected key or key=value");
      tags.emplace_back(text.substr(0, equals),
                        equals == std::string::npos ? std::nullopt : std::optional{text.substr(equals + 1)});
    }
    require_one_value_per_key("--tag", texts);
  };
  return app.add_option_function<std::vector<std::string>>("--tag", take, description)
      ->type_name("KEY[=VALUE]")
      ->expected(1)
      ->take_all();
}

CLI::Option* add_tag_values(CLI::App& app, std::map<std::string, std::string>& tags, const std::string& description) {
  const auto take = [&tags](const std::vector<std::string>& texts) {
    for (const std::string& text : texts) {
      auto tag = parse_tag(text);
      if (!tag) throw CLI::ValidationError("--tag", "invalid tag '" + text + "': expected key=value");
      // A configuration file passes its values one by one.
      const auto& [key, value] = *tags.insert(std::move(*tag)).first;
      require_one_value_per_key("--tag", {key + '=' + value, text});
    }
  };
  return app.add_option_function<std::vector<std::string>>("--tag", take, description)
      ->type_name("KEY=VALUE")
      ->expected(1)
      ->allow_extra_args(false)
      ->take_all();
}

}  // namespace tool
