#include "command_line/program.hpp"

#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <algorithm>
#include <utility>

#include "artillery/version.hpp"
#include "command_line/help_format.hpp"
#include "command_line/verbatim_words.hpp"
#include "config/agent_file.hpp"
#include "config/agent_options.hpp"
#include "output/version_line.hpp"

namespace tool {

namespace {

constexpr const char* program_footer = R"(Examples:
  artillery agent                              run an agent on this host, with a chain of its own
  artillery agent --name a --expect 3          run one of three agents that form a chain; call the others b and c
  artillery resize 3 --wait                    grow or shrink the cluster while it serves
  artillery drain db7                          move all replicas and the vote away from a node
  artillery recover                            after a lasting outage, show how to continue with the best copy
  artillery put greeting hello                 write an object; done when every replica holds it
  artillery get greeting --raw                 read the object (linearizable), and print only its value
  artillery scan jobs/                         list objects by prefix; `artillery changes` follows them
  artillery txn --if-absent a --put a 1        change objects together, if conditions hold
  artillery lock nightly -- ./report.sh        run a program at one host at a time
  artillery members -o json                    list the members; `artillery watch` shows them live
  artillery query load --timeout 2s            send a query to all members; `artillery answer load 0.7` answers it
  artillery state put load 0.7                 share a value without a chain; `artillery state list` shows those of all
  artillery chain status                       show the replicas of the chain, in order
  artillery key generate shop.key              make a key, with which agents on several hosts can work together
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
  6  get: there is no such object. state get: there is no such key
  7  cas: the condition did not hold; nothing changed. txn: likewise, but its --else list was applied
  8  a command that needs --yes, without it: nothing was done
  9  changes: the next changes are no longer kept
  10  lock: the lock was lost

`artillery <command> --help` shows the options of a command.)";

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
  if (at.get_require_subcommand_min() > 0 && at.get_subcommands().empty()) {
    const auto unknown = at.remaining();
    if (!unknown.empty()) text = "there is no command '" + prefix + unknown.front() + "'";
    text += "; the commands are:";
    for (const CLI::App* one : commands) text += ' ' + one->get_name();
  }
  return text + "\nSee `artillery " + prefix + "--help`";
}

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
#define ARTILLERY_ADD_COMMAND(add) add(*app, chosen);
  ARTILLERY_FOR_EACH_COMMAND(ARTILLERY_ADD_COMMAND)
#undef ARTILLERY_ADD_COMMAND
  return app;
}

command parse_command_line(std::vector<std::string> words) {
  std::optional<command> chosen;
  const auto app = make_command_line(chosen);
  keep_words_verbatim(*app);
  if (!words.empty() && words.front() == "bench") translate_ycsb_options(*app->get_subcommand("bench"), words);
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
  const auto* agent = std::any_cast<agent_options>(&chosen->options);
  if (agent != nullptr && !agent->config.path.empty()) {
    words.erase(words.begin(), std::next(std::find(words.begin(), words.end(), "agent")));
    return {config::read_agent_options(agent->config.path, words), nullptr};
  }
  return std::move(*chosen);
}

}  // namespace tool
