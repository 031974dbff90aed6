#include <cstddef>
#include <memory>
#include <string>

#include "artillery/membership/owners.hpp"
#include "byte_json.hpp"
#include "command_line/object_options.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "command_line/verbatim_words.hpp"
#include "control/client.hpp"
#include "control/reply.hpp"
#include "output/event_text.hpp"
#include "output/member_text.hpp"
#include "output/print.hpp"
#include "output/table.hpp"
#include "requests/follow.hpp"

namespace tool {

namespace {

using nlohmann::json;
using output::field_text;

struct owners_options {
  common_options common;
  std::string key;
  std::size_t count = 1;
  artillery::membership::owner_options choice;
  bool watch = false;
  stream_options stream;
};

std::string no_owner_text(const artillery::membership::owner_options& choice) {
  std::string text = "no member matches: none is present with";
  for (const auto& [key, value] : choice.tags) text += " " + key + "=" + value + " and";
  return output::printable(text + " a weight above 0. `artillery members` shows their tags");
}

std::string owners_line(const json& event) {
  std::string names;
  for (const json& one : event.at("owners"))
    names += (names.empty() ? "" : ", ") + member_name_text(one) + " at " + field_text(one, "address");
  return output::printable(field_text(event, "time") + "  " + (names.empty() ? "no member matches" : names));
}

exit_code run_owners(const owners_options& options) {
  json request{{"op", options.watch ? "owners_watch" : "owners"},
               {"key", bytes_to_json(options.key)},
               {"count", options.count},
               {"weight_tag", bytes_to_json(options.choice.weight_tag)},
               {"zone_tag", bytes_to_json(options.choice.zone_tag)}};
  for (const auto& [key, value] : options.choice.tags) request["tags"][key] = bytes_to_json(value);
  control::client client{options.common.socket_path()};
  const control::message reply = client.request(request, options.common.timeout);
  if (options.watch) {
    return follow(client, options.stream, [&](const json& event) {
      if (event.contains("error")) control::require_ok(event);
      output::write((options.common.format == output_format::table ? owners_line(event) : to_line(event)) + '\n');
      return true;
    });
  }
  const json& owners = reply.head.at("owners");
  if (owners.empty()) throw failure{exit_code::failed, no_owner_text(options.choice)};
  output::print_rows(options.common.format, owners, members_text(owners));
  return exit_code::done;
}

}  // namespace

void add_owners_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<owners_options>();
  CLI::App* owners = app.add_subcommand("owners", "Show which members own a key, to divide work among them");
  owners->footer(
      R"(All agents with the same list of members show the same owners, in the same order. In a network partition, each
part has its own owners: use `artillery lock` if there must never be two. Exit code 1: no member matches.

Examples:
  artillery owners photos/7
  artillery owners photos/7 3 --tag role=cache
  artillery owners leader --watch -o jsonl | jq '.owners[0].self')");
  add_object_key(*owners, options->key)->description("Any text, such as the name of a job")->required();
  add_parsed_option(*owners, "NUMBER", options->count, number_between<std::size_t>(1), "a whole number, at least 1",
                    "Number of owners; there are fewer if fewer members match")
      ->type_name("N")
      ->default_str("1");
  add_tag_values(*owners, options->choice.tags, "Only members with this tag; may be given several times");
  allow_any_text(owners->add_option("--weight-tag", options->choice.weight_tag,
                                    "Tag with a member's weight, which sets its share"))
      ->type_name("KEY")
      ->default_str(options->choice.weight_tag);
  allow_any_text(owners->add_option("--zone-tag", options->choice.zone_tag,
                                    "Tag with a member's zone; owners are spread over zones"))
      ->type_name("KEY")
      ->default_str(options->choice.zone_tag);
  add_stream_options(*owners, options->stream,
                     owners->add_flag("--watch", options->watch, "Print the owners, and again whenever they change"));
  add_common_options(*owners, options->common);
  owners->callback([options, &chosen] { chosen = make_command<run_owners>(*options); });
}

}  // namespace tool
