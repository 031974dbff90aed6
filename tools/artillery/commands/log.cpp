#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include "admin/text/byte_json.hpp"
#include "command_line/parsed_option.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "control/client.hpp"
#include "output/print.hpp"
#include "output/table.hpp"

namespace tool {

namespace {

using nlohmann::json;

struct log_command_options {
  common_options common;
  std::uint64_t index = 0;
  std::uint64_t count = 1;
  bool is_raw = false;
  bool confirmed = false;
};

control::message request_entry(control::client& agent, std::uint64_t index, const common_options& common) {
  return agent.request({{"op", "log_entry"}, {"index", index}}, common.timeout);
}

void print_entry(const control::message& reply, const common_options& common) {
  constexpr std::size_t shown_max = 2000;
  const auto index = reply.head.at("index").get<std::uint64_t>();
  const bool is_skipped = reply.head.value("skipped", false);
  output::print(common.format,
                {{"index", index}, {"skipped", is_skipped}, {"data", artillery::admin::bytes_to_json(reply.body)}},
                "entry " + std::to_string(index) + (is_skipped ? ", skipped, " : ", ") +
                    std::to_string(reply.body.size()) + " bytes: " + output::printable(reply.body, shown_max) + '\n');
}

exit_code run_log_show(const log_command_options& options) {
  control::client agent{options.common.socket_path()};
  for (std::uint64_t shown = 0; shown < options.count; ++shown) {
    const control::message reply = request_entry(agent, options.index + shown, options.common);
    options.is_raw ? output::write(reply.body) : print_entry(reply, options.common);
    if (options.index + shown >= reply.head.value("committed", std::uint64_t{0})) break;
  }
  return exit_code::done;
}

exit_code run_log_skip(const log_command_options& options) {
  control::client agent{options.common.socket_path()};
  if (!options.confirmed) {
    const control::message entry = request_entry(agent, options.index, options.common);
    print_entry(entry, options.common);
    if (entry.head.value("skipped", false)) return exit_code::done;
    output::print_to_error(
        "\nNothing was done. Add --yes to discard this entry, provided that no node has applied it.\n");
    return exit_code::not_confirmed;
  }
  static_cast<void>(agent.request({{"op", "log_skip"}, {"index", options.index}}, options.common.timeout));
  output::print(options.common.format, {{"index", options.index}, {"skipped", true}},
                "entry " + std::to_string(options.index) +
                    " is skipped. `artillery status` shows whether the state machines continue, or need a restart\n");
  return exit_code::done;
}

void add_entry_options(CLI::App& to, log_command_options& options) {
  add_parsed_option(to, "INDEX", options.index, number_between<std::uint64_t>(1), "a whole number from 1",
                    "The index of the entry")
      ->type_name("N")
      ->required();
  add_timeout_option(to, options.common);
  add_common_options(to, options.common);
}

}  // namespace

void add_log_command(CLI::App& app, std::optional<command>& chosen) {
  CLI::App* log = app.add_subcommand("log", "Show or skip entries of a program's replicated log");
  log->require_subcommand(1);
  log->footer(R"(An agent has no replicated log. Pass --socket with the admin socket of your program.

Examples:
  artillery log show 4711
  artillery log skip 4711 --yes)");

  auto shown = std::make_shared<log_command_options>();
  CLI::App* show = log->add_subcommand("show", "Show entries, even while the state machine has failed");
  show->footer(R"(The text shows the first 2,000 characters of each entry. --raw and `-o json` give all of it.

Examples:
  artillery log show 4711 --count 3
  artillery log show 4711 --raw > entry.bin)");
  CLI::Option* count = add_parsed_option(*show, "--count", shown->count, number_between<std::uint64_t>(1),
                                         "a whole number from 1", "Show at most this many entries from INDEX on");
  count->type_name("N")->default_str("1");
  show->add_flag("--raw", shown->is_raw, "Print only the bytes of the entry")->excludes(count);
  add_entry_options(*show, *shown);
  show->callback([shown, &chosen] { chosen = make_command<run_log_show>(*shown); });

  auto skipped = std::make_shared<log_command_options>();
  CLI::App* skip = log->add_subcommand("skip", "Discard an entry that no state machine can apply");
  skip->footer(
      R"(The entry's write is lost, although its sender may have been told that it is committed. Run the command at a replica.
It is refused if a node has applied the entry, if a node that may have does not answer, or while a node runs release 0.5
or earlier. Afterwards, no node can return to such a release.

Examples:
  artillery log skip 4711          show the entry
  artillery log skip 4711 --yes)");
  skip->add_flag("--yes", skipped->confirmed, "Skip it. Without --yes only shows the entry, and exits with code 8");
  skipped->common.timeout = std::chrono::seconds{30};
  add_entry_options(*skip, *skipped);
  skip->callback([skipped, &chosen] { chosen = make_command<run_log_skip>(*skipped); });
}

}  // namespace tool
