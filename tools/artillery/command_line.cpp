#include "command_line.hpp"

#include <pwd.h>
#include <unistd.h>

#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <algorithm>
#include <array>
#include <map>
#include <memory>

#include "artillery/version.hpp"
#include "config/agent_file.hpp"
#include "control/socket_path.hpp"
#include "exit_code.hpp"
#include "help_format.hpp"
#include "notation.hpp"
#include "verbatim_words.hpp"
#include "version_line.hpp"

namespace tool {

namespace {

constexpr const char* program_footer = R"(Examples:
  artillery agent                              run an agent on this machine, with a chain of its own
  artillery agent --name a --expect 3          run one of three agents that form a chain; call the others b and c
  artillery put greeting hello                 write an object; done when every replica holds it
  artillery get greeting --raw                 read the object (linearizable), and print only its value
  artillery scan jobs/                         list objects by prefix; `artillery changes` follows them
  artillery txn --if-absent a --put a 1        change objects together, if conditions hold
  artillery lock nightly -- ./report.sh        run a program at one machine at a time
  artillery members -o json                    list the members; `artillery watch` shows them live
  artillery query load --timeout 2s            send a query to all members; `artillery answer load 0.7` answers it
  artillery chain status                       show the replicas of the chain, in order
  artillery key generate shop.key              make a key, with which agents on several machines can work together
  artillery backup shop.backup                 write all objects to a file; `artillery restore` founds a chain with it
  artillery bench                              measure throughput and latency of the chain
  artillery discover                           list services on the network; `artillery announce` offers one

Exit codes:
  0  done
  1  refused or failed
  2  wrong command line or configuration file
  3  no agent can be reached
  4  no answer in time, or no service was found
  5  outcome unknown: a write or message may or may not have taken effect
  6  get: there is no such object
  7  cas: the condition did not hold; nothing changed. txn: likewise, but its --else list was applied
  8  a command that needs --yes, without it: nothing was done
  9  changes: the next changes are no longer kept
  10  lock: the lock was lost

`artillery <command> --help` shows the options of a command.)";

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

/// Accepts texts of 1 to `max` bytes.
auto sized(std::size_t max) {
  return
      [max](const std::string& text) { return text.empty() || text.size() > max ? std::nullopt : std::optional{text}; };
}

/// Parses a timeout from 1 ms to `max`.
auto wait_up_to(artillery::duration max) {
  return [max](const std::string& text) {
    auto value = parse_duration(text);
    return value && *value >= std::chrono::milliseconds{1} && *value <= max ? value : std::nullopt;
  };
}

/// CLI11's message, completed by the commands that exist (if none was recognised) and by where to find help.
std::string explain(const CLI::App& app, const CLI::ParseError& error) {
  const auto chosen = app.get_subcommands();
  const CLI::App& at = chosen.empty() ? app : *chosen.front();
  const std::string prefix = chosen.empty() ? "" : at.get_name() + " ";
  const auto commands = at.get_subcommands([](const CLI::App*) { return true; });
  std::string text = error.what();
  for (const char* wording : {": At Most 1 required but received", ": At most 1 required but received"}) {
    if (const auto repeated = text.find(wording); repeated != std::string::npos)
      text = text.substr(0, repeated) + " can be given only once";
  }
  if (!commands.empty() && at.get_subcommands().empty()) {
    const auto unknown = at.remaining();
    if (!unknown.empty()) text = "there is no command '" + prefix + unknown.front() + "'";
    text += "; the commands are:";
    for (const CLI::App* one : commands) text += ' ' + one->get_name();
  }
  return text + "\nSee `artillery " + prefix + "--help`";
}

}  // namespace

std::string common_options::socket_path() const {
  return socket.empty() ? control::default_socket_path(cluster, name) : socket;
}

std::string host_name() {
  std::array<char, 256> name{};
  if (::gethostname(name.data(), name.size() - 1) != 0 || name[0] == '\0') return "agent";
  std::string text{name.data()};
  return text.substr(0, std::min(text.find('.'), artillery::membership::name_size_max));
}

namespace {

void add_agent_options(CLI::App& app, common_options& options) {
  options.cluster = ("local-" + user_name()).substr(0, artillery::node_config::cluster_size_max);
  options.name = host_name();
  add_parsed_option(app, "--cluster", options.cluster, sized(artillery::node_config::cluster_size_max),
                    "1 to " + std::to_string(artillery::node_config::cluster_size_max) + " bytes",
                    "Name of the cluster")
      ->envname("ARTILLERY_CLUSTER")
      ->type_name("TEXT")
      ->default_str(options.cluster)
      ->group(common_options_group);
  add_parsed_option(app, "--name", options.name, sized(artillery::membership::name_size_max),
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
  add_parsed_option(app, "--timeout", options.timeout, wait_up_to(std::chrono::hours{24}),
                    "1ms to 24h, such as 500ms, 2s, 1m", "How long to wait for the answer")
      ->type_name("DURATION")
      ->default_str(to_text(options.timeout));
}

void add_query_timeout_option(CLI::App& app, common_options& options) {
  add_parsed_option(app, "--timeout", options.timeout, wait_up_to(artillery::membership::query_timeout_max),
                    "1ms to 1h, such as 500ms, 2s, 1m",
                    "How long to wait for answers; ends earlier when all have answered")
      ->type_name("DURATION")
      ->default_str(to_text(options.timeout));
}

void add_stream_options(CLI::App& app, stream_options& options, CLI::Option* flag) {
  const auto parse_count = [](const std::string& text) {
    auto number = parse_number(text);
    return number && *number > 0 ? number : std::nullopt;
  };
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

std::unique_ptr<CLI::App> make_command_line(std::optional<command>& chosen) {
  auto app = std::make_unique<CLI::App>(
      "artillery " + std::string{artillery::version_text} + ": " + program_summary + '.', "artillery");
  app->require_subcommand(1);
  app->footer(program_footer);
  app->set_version_flag("-V,--version", version_line(), "Print the version and exit");
  app->formatter(std::make_shared<help_format>());
  add_agent_command(*app, chosen);
  add_config_commands(*app, chosen);
  add_cluster_commands(*app, chosen);
  add_talk_commands(*app, chosen);
  add_chain_commands(*app, chosen);
  add_key_commands(*app, chosen);
  add_object_commands(*app, chosen);
  add_range_commands(*app, chosen);
  add_transaction_commands(*app, chosen);
  add_backup_commands(*app, chosen);
  add_bench_command(*app, chosen);
  add_discovery_commands(*app, chosen);
  return app;
}

command parse_command_line(std::vector<std::string> words) {
  std::optional<command> chosen;
  const auto app = make_command_line(chosen);
  keep_words_verbatim(*app);
  try {
    parse_marked(*app, words);
  } catch (const CLI::CallForHelp&) {
    throw help_requested{app->help()};
  } catch (const CLI::CallForVersion&) {
    throw help_requested{version_line()};
  } catch (const CLI::ParseError& error) {
    throw failure{exit_code::wrong_use, without_marks(explain(*app, error))};
  }
  if (!chosen) throw failure{exit_code::wrong_use, "no command was chosen"};
  if (const auto* agent = std::get_if<agent_options>(&*chosen); agent != nullptr && !agent->config.path.empty()) {
    words.erase(words.begin(), std::next(std::find(words.begin(), words.end(), "agent")));
    return config::read_agent_options(agent->config.path, words);
  }
  return std::move(*chosen);
}

}  // namespace tool
