#include "commands/members.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <utility>

#include "byte_json.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "control/client.hpp"
#include "output/event_text.hpp"
#include "output/member_text.hpp"
#include "output/print.hpp"
#include "requests/follow.hpp"

namespace tool {

namespace {

using nlohmann::json;
using output::field_text;

/// --state shows failed and left members even without --all.
bool is_wanted(const json& member, const members_options& options) {
  if (!options.all && options.state.empty() && !is_here(member)) return false;
  if (!options.name.empty() && field_text(member, "name") != options.name) return false;
  if (!options.state.empty() && field_text(member, "state") != options.state) return false;
  const json tags = member.value("tags", json::object());
  return std::all_of(options.tags.begin(), options.tags.end(), [&](const auto& wanted) {
    const auto found = tags.find(wanted.first);
    return found != tags.end() && (!wanted.second || bytes_from_json(*found) == wanted.second);
  });
}

exit_code run_members(const members_options& options) {
  if (options.watch) {
    control::client events = subscribe(options.common, {{"kinds", {"member"}}});
    return follow(events, options.stream, [&](const json& event) {
      output::print_event(options.common.format, event);
      return true;
    });
  }
  control::client client{options.common.socket_path()};
  const control::message reply = client.request({{"op", "members"}}, options.common.timeout);
  json members = json::array();
  for (const json& member : reply.head.value("members", json::array())) {
    if (is_wanted(member, options)) members.push_back(member);
  }
  output::print_rows(options.common.format, members, members_text(members));
  return exit_code::done;
}

}  // namespace

void add_members_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<members_options>();
  CLI::App* members = app.add_subcommand("members", "List the members of the cluster, as the agent sees them");
  members->footer(R"(Examples:
  artillery members
  artillery members --all -o jsonl
  artillery members --state failed
  artillery members --tag role=db --tag zone
  artillery members --watch --count 1 --timeout 30s      wait for the next change)");
  CLI::Option* watch =
      members->add_flag("--watch", options->watch, "Print each change as it happens, instead of the list");
  members->add_flag("--all", options->all, "Also list members that failed or left, until the agent forgets them");
  members->add_option("--named", options->name, "Only the member of this name")->type_name("TEXT")->excludes(watch);
  members->add_option("--state", options->state, "Only members in this state")
      ->type_name("alive|suspect|failed|left")
      ->check(CLI::IsMember({"alive", "suspect", "failed", "left"}).description(""))
      ->excludes(watch);
  add_tag_filter(*members, options->tags,
                 "Only members with this tag, and this value if one is given; may be given several times")
      ->excludes(watch);
  add_stream_options(*members, options->stream, watch);
  add_common_options(*members, options->common);
  members->callback([options, &chosen] { chosen = make_command<run_members>(*options); });
}

}  // namespace tool
