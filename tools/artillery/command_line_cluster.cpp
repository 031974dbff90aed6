#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>

#include "command_line.hpp"
#include "local_address.hpp"
#include "notation.hpp"
#include "verbatim_words.hpp"

namespace tool {

namespace {

void add_members(CLI::App& app, std::optional<command>& chosen) {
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
  members->callback([options, &chosen] { chosen = *options; });
}

void add_tags(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<tags_options>();
  CLI::App* tags = app.add_subcommand("tags", "Show or change the agent's own tags, which all members see");
  tags->footer(R"(The tags of the chain (chain, replica) are not shown and cannot be changed.

Examples:
  artillery tags
  artillery tags role=db zone=eu-1
  artillery tags --remove zone)");
  tags->add_option_function<std::vector<std::string>>(
          "TAG",
          [options](const std::vector<std::string>& texts) {
            for (const std::string& text : texts) {
              auto tag = parse_tag(text);
              if (!tag) throw CLI::ValidationError("TAG", "invalid tag '" + text + "': expected key=value");
              options->set.push_back(std::move(*tag));
            }
            require_one_value_per_key("TAG", texts);
          },
          "Tag to set")
      ->type_name("KEY=VALUE");
  tags->add_option("--remove", options->removed, "Tag to remove; may be given several times")->type_name("KEY");
  add_common_options(*tags, options->common);
  tags->callback([options, &chosen] {
    for (const std::string& key : options->removed) {
      if (key.find('=') != std::string::npos)
        throw CLI::ValidationError("--remove", "invalid key '" + key + "': write the tags to set before --remove");
      if (std::any_of(options->set.begin(), options->set.end(), [&](const auto& tag) { return tag.first == key; }))
        throw CLI::ValidationError("--remove", "the tag '" + key + "' is also set: give each key once");
    }
    chosen = *options;
  });
}

void add_join(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<join_options>();
  CLI::App* join = app.add_subcommand("join", "Give the agent addresses of members to join through");
  join->footer(
      R"(The agent tries the addresses until a member answers. `artillery members` shows the members that it found.

Examples:
  artillery join 10.0.0.6
  artillery join db.example:7946 [fd00::6]:7946)");
  join->add_option("SEED", options->seeds, "Host name or address, with or without a port")
      ->required()
      ->type_name("HOST[:PORT]");
  add_common_options(*join, options->common);
  join->callback([options, &chosen] { chosen = *options; });
}

void add_forget(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<forget_options>();
  CLI::App* forget =
      app.add_subcommand("forget", "Remove a member that failed or left from the lists of all members at once");
  forget->footer(
      R"(Without this command, members that failed or left are listed for ten minutes (`artillery members --all`). If the member
is in fact alive, it joins again. The chain does not change: `artillery chain remove` removes a replica.

Examples:
  artillery forget b
  artillery forget 3f2a)");
  forget->add_option("MEMBER", options->member, "The member to remove")->type_name("NAME|ID")->required();
  add_common_options(*forget, options->common);
  forget->callback([options, &chosen] { chosen = *options; });
}

void add_advertise(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<advertise_options>();
  CLI::App* advertise = app.add_subcommand("advertise", "Change the address at which other members reach the agent");
  advertise->footer(
      R"(`auto` makes the agent use the address at which the other members see it. The agent's replica moves to the same address.

Examples:
  artillery advertise 192.0.2.7:7946
  artillery advertise eth1
  artillery advertise auto)");
  const auto parse = [](const std::string& text) {
    return text == "auto" ? std::optional{artillery::endpoint{}} : parse_address_here(text);
  };
  add_parsed_option(*advertise, "ADDRESS", options->address, parse,
                    "auto, a numeric address with or without a port, such as 192.0.2.7 or 192.0.2.7:7946, or a network "
                    "interface of this machine that has an address, such as eth0 or eth0:7946",
                    "New address, or the interface that has it; without a port, the agent's own port")
      ->required()
      ->type_name("ADDRESS[:PORT]");
  add_common_options(*advertise, options->common);
  advertise->callback([options, &chosen] { chosen = *options; });
}

void add_leave(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<leave_options>();
  CLI::App* leave = app.add_subcommand("leave", "Make the agent leave its cluster and end");
  leave->footer(
      R"(The other members report that the agent left, not that it failed. If the agent has the last complete copy of the
chain's data, it first waits until another agent has one; `artillery status` shows the progress. The command waits
until the agent's process has ended. If that takes longer than --timeout, the exit code is 4 and the agent continues
to leave.

Examples:
  artillery leave
  artillery leave --force           at once; the data is lost if no other agent has a complete copy
  artillery leave --reason upgrade
  artillery leave --name b --timeout 30s)");
  allow_any_text(leave->add_option("--reason", options->reason, "Reason that the other members see, at most 64 bytes"))
      ->type_name("TEXT")
      ->check(CLI::Validator(
          [](const std::string& text) {
            return text.size() > artillery::membership::leave_reason_size_max
                       ? "has " + std::to_string(text.size()) + " bytes: expected at most 64"
                       : std::string{};
          },
          ""));
  leave->add_flag("--force", options->force, "Leave at once, even with the last complete copy of the chain's data");
  add_timeout_option(*leave, options->common);
  add_common_options(*leave, options->common);
  leave->callback([options, &chosen] { chosen = *options; });
}

void add_watch(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<watch_options>();
  CLI::App* watch = app.add_subcommand("watch", "Show a live table of the members, until interrupted");
  watch->footer(
      R"(On a terminal the table is redrawn with each change. It shows the state of each member, for how long it has been in
that state, and its tags. Members that failed or left are shown until the agent forgets them. Without a terminal, or
with -o json or jsonl, the command prints a line for each member, then a line for each change.

Examples:
  artillery watch
  artillery watch -o jsonl | jq --unbuffered -r '.event + " " + .member.name')");
  add_stream_options(*watch, options->stream, nullptr);
  add_common_options(*watch, options->common);
  watch->callback([options, &chosen] { chosen = *options; });
}

void add_reachability(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<reachability_options>();
  options->common.timeout = std::chrono::seconds{5};
  CLI::App* reachability = app.add_subcommand(
      "reachability", "Send all members a query that each agent answers by itself, and list who did not answer");
  reachability->footer(
      R"(Checks that messages from this agent reach each member, and that the answers come back. The states of the members
need not show that, because all members determine them together. Exit code 1: a member that is alive or suspected
did not answer.

Examples:
  artillery reachability
  artillery reachability --timeout 20s -o json | jq '.members[] | select(.after_ms == null)')");
  add_query_timeout_option(*reachability, options->common);
  add_common_options(*reachability, options->common);
  reachability->callback([options, &chosen] { chosen = *options; });
}

void add_status(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<status_options>();
  CLI::App* status = app.add_subcommand("status", "Show the state of the agent and its chain");
  status->footer(R"(Examples:
  artillery status
  artillery status --wait --timeout 1m        wait until the agent serves reads and writes
  artillery status -o json | jq .replica.commit)");
  status->add_flag("--wait", options->wait,
                   "Wait until the agent has started and its chain is in force, at most --timeout");
  status->add_flag("--counters", options->counters, "Also show all metrics");
  add_timeout_option(*status, options->common);
  add_common_options(*status, options->common);
  status->callback([options, &chosen] { chosen = *options; });
}

void add_metrics(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<metrics_options>();
  CLI::App* metrics = app.add_subcommand("metrics", "Show all metrics of the agent, with their meaning");
  metrics->footer(
      R"(Prometheus reads the output of -o prometheus from a file, through the textfile collector of node_exporter.

Examples:
  artillery metrics
  artillery metrics -o prometheus > artillery.prom.new && mv artillery.prom.new artillery.prom
  artillery metrics -o jsonl | jq 'select(.name == "membership.dropped")')");
  add_common_options_of_metrics(*metrics, options->common);
  metrics->callback([options, &chosen] { chosen = *options; });
}

void add_can_stop(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<can_stop_options>();
  CLI::App* can_stop =
      app.add_subcommand("can-stop", "Tell whether any one agent of the chain can be stopped without loss");
  can_stop->footer(
      R"(Exit code 0: yes. Exit code 1: no; the message says what is missing, a complete copy or a voter. In a rolling
restart, run this command after each restarted agent, before you stop the next one.

Examples:
  artillery can-stop
  artillery can-stop --wait --timeout 10m && systemctl restart artillery)");
  can_stop->add_flag("--wait", options->wait,
                     "Wait until an agent can be stopped; exit code 4 if that takes longer than --timeout");
  add_timeout_option(*can_stop, options->common);
  add_common_options(*can_stop, options->common);
  can_stop->callback([options, &chosen] { chosen = *options; });
}

}  // namespace

void add_cluster_commands(CLI::App& app, std::optional<command>& chosen) {
  add_members(app, chosen);
  add_tags(app, chosen);
  add_join(app, chosen);
  add_advertise(app, chosen);
  add_forget(app, chosen);
  add_leave(app, chosen);
  add_watch(app, chosen);
  add_reachability(app, chosen);
  add_status(app, chosen);
  add_metrics(app, chosen);
  add_can_stop(app, chosen);
  auto options = std::make_shared<version_options>();
  CLI::App* version = app.add_subcommand("version", "Print the version of this program");
  version->footer(R"(Examples:
  artillery version
  artillery version -o json         also the version of the control protocol)");
  add_common_options(*version, options->common);
  version->callback([options, &chosen] { chosen = *options; });
}

}  // namespace tool
