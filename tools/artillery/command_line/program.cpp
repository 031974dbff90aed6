#include "command_line/program.hpp"

#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <algorithm>
#include <utility>

#include "artillery/version.hpp"
#include "command_line/help_format.hpp"
#include "command_line/usage_errors.hpp"
#include "command_line/verbatim_words.hpp"
#include "config/agent_file.hpp"
#include "config/agent_options.hpp"
#include "output/version_line.hpp"

namespace tool {

namespace {

constexpr const char* program_footer = R"(Examples:
  artillery agent                              run a single-node cluster on this host
  artillery agent --name a --expect 3          run one of three replicas; call the others b and c
  artillery put greeting hello                 write a key; done when every replica holds it
  artillery get greeting --raw                 read the key (linearizable), and print only its value
  artillery lock nightly -- ./report.sh        run a program on one host at a time
  artillery status                             show the state of the cluster, and its problems
  artillery resize 3 --wait                    grow or shrink the cluster while it serves
  artillery backup shop.backup                 back up all keys to a file
  artillery recover                            after a lasting outage, show how to continue with the best copy

Exit codes:
  0  done
  1  refused or failed
  2  wrong command line or configuration file
  3  no agent can be reached, or it belongs to another user. bench: the server of --target cannot be reached
  4  no answer in time, or no service was found
  5  outcome unknown: a write or message may or may not have taken effect
  6  get, state get: there is no such key
  7  cas: the condition did not hold; nothing changed. txn: likewise, but its --else list was applied
  8  a command that needs --yes, without it: nothing was done
  9  changes: the next changes are no longer kept
  10  lock: the lock was lost

`artillery <command> --help` shows the options of a command.)";

/// Replaces YCSB's options of `artillery bench`, since CLI11 has no long names with one dash.
void translate_ycsb_options(const CLI::App& bench, std::vector<std::string>& words) {
  for (std::size_t i = 1; i < words.size() && words[i] != "report"; ++i) {
    const std::string value = i + 1 < words.size() ? words[i + 1] : "";
    if (words[i] == "-threads") {
      words[i] = "--clients";
    } else if (words[i] == "-s") {
      words[i] = "--progress";
    } else if (words[i] == "-target" && value == "0") {
      // It means no limit, which --rate cannot express.
      words[i] = "-p";
      words[i + 1] = "target=0";
    } else if (words[i] == "-target") {
      words[i] = value.find("://") == std::string::npos ? "--rate" : "--target";
    }
    const CLI::Option* option = bench.get_option_no_throw(words[i]);
    if (option != nullptr && option->get_items_expected_min() > 0) ++i;  // a value stays as it is
  }
}

}  // namespace

std::unique_ptr<CLI::App> make_command_line(std::optional<command>& chosen) {
  auto app = std::make_unique<CLI::App>(
      "artillery " + std::string{artillery::version_text} + ": " + program_summary + '.', "artillery");
  app->require_subcommand(1);
  app->footer(program_footer);
  app->set_version_flag("-V,--version", version_line(), "Print the version and exit");
  app->formatter(std::make_shared<help_format>());
  const char* group = "";
#define ARTILLERY_BEGIN_GROUP(title) group = title;
#define ARTILLERY_ADD_COMMAND(add) \
  add(*app, chosen);               \
  app->get_subcommands([](CLI::App*) { return true; }).back()->group(group);
  ARTILLERY_FOR_EACH_COMMAND(ARTILLERY_BEGIN_GROUP, ARTILLERY_ADD_COMMAND)
#undef ARTILLERY_BEGIN_GROUP
#undef ARTILLERY_ADD_COMMAND
  return app;
}

command parse_command_line(std::vector<std::string> words) {
  std::optional<command> chosen;
  const auto app = make_command_line(chosen);
  keep_words_verbatim(*app);
  if (!words.empty() && words.front() == "help") {
    words.erase(words.begin());
    words.emplace_back("--help");
  }
  if (!words.empty() && words.front() == "bench") translate_ycsb_options(*app->get_subcommand("bench"), words);
  try {
    parse_marked(*app, words);
  } catch (const CLI::CallForHelp& asked) {
    if (has_unknown_command(*app)) throw failure{exit_code::wrong_use, explain_usage_error(*app, asked)};
    throw help_requested{app->help()};
  } catch (const CLI::CallForVersion&) {
    throw help_requested{version_line()};
  } catch (const CLI::ParseError& error) {
    throw failure{exit_code::wrong_use, explain_usage_error(*app, error)};
  }
  if (!chosen) throw failure{exit_code::wrong_use, "no command was chosen"};
  const auto* agent = std::any_cast<agent_options>(&chosen->options);
  if (agent != nullptr && !agent->config.path.empty()) {
    words.erase(words.begin(), std::next(std::find(words.begin(), words.end(), "agent")));
    return {config::read_agent_options(agent->config.path, words), nullptr};
  }
  return std::move(*chosen);
}

}  // namespace tool
