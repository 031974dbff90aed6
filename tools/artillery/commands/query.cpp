#include "commands/query.hpp"

#include <utility>

#include "byte_json.hpp"
#include "command_line/message_options.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "control/client.hpp"
#include "output/print.hpp"
#include "requests/inquiry.hpp"

namespace tool {

namespace {

using nlohmann::json;

exit_code run_query(const query_options& options) {
  json question{{"topic", bytes_to_json(options.topic)}, {"members", options.members}, {"tags", json::object()}};
  for (const auto& [key, value] : options.tags) question["tags"][key] = value ? bytes_to_json(*value) : json(nullptr);
  control::client client{options.common.socket_path()};
  inquire(client, std::move(question), content_of(options.payload), options.common.timeout,
          [&](const json& line) { output::print_event(options.common.format, line); });
  return exit_code::done;
}

}  // namespace

void add_query_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<query_options>();
  options->common.timeout = std::chrono::seconds{5};
  CLI::App* query =
      app.add_subcommand("query", "Send a query to the other members, and print their answers as they arrive");
  query->footer(
      R"(Sends the query to all other members, or only to those that --named and --tag select. A member answers only
while `artillery answer TOPIC …` or another program answers there. The command ends when all members have answered, or
after --timeout. Its last line shows how many members were asked, received the query, and answered. A query must fit
into one datagram: about 1,200 bytes. Every agent answers the topic artillery.ping automatically; see `artillery
reachability`.

Examples:
  artillery query load
  artillery query who-has-disk 20G --tag role=db --tag zone --timeout 2s
  artillery query load --named b --named c -o jsonl | jq -r 'select(.event == "answer") | .payload')");
  add_topic(*query, options->topic)->required();
  add_payload(*query, options->payload);
  query
      ->add_option("--named", options->members,
                   "Only this member, by name, id or start of the id; may be given several times")
      ->type_name("NAME|ID")
      ->expected(1)
      ->take_all();
  add_tag_filter(*query, options->tags,
                 "Only members with this tag, and this value if one is given; may be given several times");
  add_query_timeout_option(*query, options->common);
  add_common_options(*query, options->common);
  query->callback([options, &chosen] { chosen = make_command<run_query>(*options); });
}

}  // namespace tool
