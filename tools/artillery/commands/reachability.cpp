#include "commands/reachability.hpp"

#include <algorithm>
#include <cstdint>
#include <set>

#include "artillery/node/types.hpp"
#include "byte_json.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "control/client.hpp"
#include "output/event_text.hpp"
#include "output/member_text.hpp"
#include "output/print.hpp"
#include "output/table.hpp"
#include "requests/inquiry.hpp"

namespace tool {

namespace {

using nlohmann::json;
using output::field_text;

/// Result of the query.
struct findings {
  json members = json::array();       ///< those present or that answered, without the agent itself
  std::set<std::string> names_twice;  ///< names that several present members have
  std::uint64_t heard = 0;
  std::uint64_t answered = 0;
};

/// Adds the answer of a member. It may have joined after the members were listed.
void add_answer(findings& found, const json& answer) {
  ++found.answered;
  for (json& member : found.members) {
    if (member.at("id") != answer.value("origin", "")) continue;
    member["after_ms"] = answer.value("after_ms", 0U);
    return;
  }
  found.members.push_back({{"id", answer.value("origin", "")},
                           {"name", answer.value("name", json(""))},
                           {"address", nullptr},
                           {"state", "alive"},
                           {"after_ms", answer.value("after_ms", 0U)}});
}

findings ask_all(const reachability_options& options) {
  findings found;
  control::client client{options.common.socket_path()};
  const json reply = client.request({{"op", "members"}}, options.common.timeout).head;
  std::set<std::string> names;
  for (const json& member : reply.value("members", json::array())) {
    if (!is_here(member)) continue;
    const std::string name = field_text(member, "name");
    if (!names.insert(name).second) found.names_twice.insert(name);
    if (member.value("self", false)) continue;
    found.members.push_back({{"id", member.at("id")},
                             {"name", member.at("name")},
                             {"address", member.at("address")},
                             {"state", member.at("state")},
                             {"only_by_tcp", member.value("only_by_tcp", false)},
                             {"after_ms", nullptr}});
  }
  inquire(client, {{"topic", artillery::node_config::ping_topic}}, {}, options.common.timeout, [&](const json& line) {
    if (field_text(line, "event") == "answer") add_answer(found, line);
    if (field_text(line, "event") == "query_end") found.heard = line.value("heard", std::uint64_t{0});
  });
  return found;
}

std::size_t silent_in(const findings& found) {
  const auto is_silent = [](const json& member) { return member.at("after_ms").is_null(); };
  return static_cast<std::size_t>(std::count_if(found.members.begin(), found.members.end(), is_silent));
}

/// Explains the result, with possible causes and what to do.
std::string advice(const findings& found, const reachability_options& options) {
  const std::size_t silent = silent_in(found);
  std::string text;
  if (found.members.empty()) {
    text = "This agent knows of no other member.\n";
  } else if (silent == 0) {
    text = "All other members (" + std::to_string(found.members.size()) + ") answered.\n";
  } else {
    text = std::to_string(silent) + " of " + std::to_string(found.members.size()) +
           " other members gave no answer in " + to_text(options.common.timeout) + ".\n";
  }
  if (silent > 1 && found.answered == 0) {
    text +=
        "No member answered, so probably this agent is cut off. Check that UDP and TCP pass to and from its address.\n";
  } else if (silent > 0) {
    text +=
        "Possible causes: the member failed just now (it is soon reported as failed); it is overloaded; a\n"
        "firewall blocks one direction; or it advertises an address that others cannot reach. Run the command\n"
        "again, also at that member's own agent.\n";
  }
  if (silent > 0 && found.heard > found.answered)
    text += std::to_string(found.heard - found.answered) +
            " received the query but did not answer: they run another program, or an earlier version.\n";
  for (const json& member : found.members) {
    if (member.value("only_by_tcp", false))
      text += "Only TCP passes between this agent and " + output::printable(field_text(member, "name")) +
              ": allow UDP, too, in the firewalls between them.\n";
  }
  for (const std::string& name : found.names_twice)
    text += "More than one member is called '" + output::printable(name) + "': give each a name of its own.\n";
  return text;
}

std::string table_of(const findings& found) {
  if (found.members.empty()) return {};
  output::table table{{"NAME", "ID", "ADDRESS", "STATE", "ANSWER"}};
  for (const json& member : found.members) {
    const bool answered = !member.at("after_ms").is_null();
    table.add({field_text(member, "name"), field_text(member, "id"), field_text(member, "address"),
               field_text(member, "state"), answered ? field_text(member, "after_ms") + " ms" : "none"});
  }
  return table.text();
}

exit_code run_reachability(const reachability_options& options) {
  const findings found = ask_all(options);
  const std::size_t silent = silent_in(found);
  json value{{"members", found.members},
             {"answered", found.answered},
             {"silent", silent},
             {"heard", found.heard},
             {"names_twice", json::array()}};
  for (const std::string& name : found.names_twice) value["names_twice"].push_back(bytes_to_json(name));
  output::print(options.common.format, value, table_of(found) + advice(found, options));
  return silent == 0 ? exit_code::done : exit_code::failed;
}

}  // namespace

void add_reachability_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<reachability_options>();
  options->common.timeout = std::chrono::seconds{5};
  CLI::App* reachability = app.add_subcommand(
      "reachability", "Send all members a query that each agent answers automatically, and list who did not answer");
  reachability->footer(
      R"(Checks that messages from this agent reach each member, and that the answers come back. The states of the members
need not show that, because all members determine them together. Exit code 1: a member that is alive or suspected
did not answer.

Examples:
  artillery reachability
  artillery reachability --timeout 20s -o json | jq '.members[] | select(.after_ms == null)')");
  add_query_timeout_option(*reachability, options->common);
  add_common_options(*reachability, options->common);
  reachability->callback([options, &chosen] { chosen = make_command<run_reachability>(*options); });
}

}  // namespace tool
