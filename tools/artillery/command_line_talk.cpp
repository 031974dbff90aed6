#include <chrono>
#include <memory>

#include "command_line.hpp"
#include "verbatim_words.hpp"

namespace tool {

namespace {

std::optional<std::string> parse_topic(const std::string& text) {
  return text.empty() || text.size() > artillery::membership::topic_size_max ? std::nullopt : std::optional{text};
}

std::string topic_sizes() {
  return "1 to " + std::to_string(artillery::membership::topic_size_max) + " bytes";
}

CLI::Option* add_topic(CLI::App& app, std::string& topic) {
  return add_parsed_option(app, "TOPIC", topic, parse_topic, topic_sizes(), "Topic")->type_name("TEXT");
}

CLI::Option* add_payload(CLI::App& app, std::optional<std::string>& payload) {
  return add_optional_text(app, "PAYLOAD", payload,
                           "Payload, any bytes; - reads it from standard input; the default is none")
      ->type_name("TEXT|-");
}

void add_event(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<event_options>();
  CLI::App* event = app.add_subcommand("event", "Send an event to all members, or listen for events");
  event->footer(
      R"(Each member receives an event at most once, and the events of one sender and topic in order. Programs that listen at
the sending agent receive it, too. Events too large for a datagram are fetched over TCP. A payload above 1 MiB is
refused.

Examples:
  artillery event deploy v42
  date | artillery event clock -
  artillery event --listen --topic deploy --count 1 --timeout 1m)");
  CLI::Option* listen = event->add_flag("--listen", options->listen,
                                        "Print the events, messages and queries that arrive, until interrupted");
  CLI::Option* topic = add_topic(*event, options->topic)->excludes(listen);
  add_payload(*event, options->payload)->excludes(listen);
  add_parsed_option(*event, "--topic", options->topic, parse_topic, topic_sizes(), "Listen for this topic only")
      ->type_name("TEXT")
      ->needs(listen);
  add_stream_options(*event, options->stream, listen);
  add_common_options(*event, options->common);
  event->callback([options, topic, &chosen] {
    if (!options->listen && topic->empty()) throw CLI::RequiredError("TOPIC (or --listen)");
    chosen = *options;
  });
}

void add_send(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<send_options>();
  CLI::App* send = app.add_subcommand("send", "Send a message to one member");
  send->footer(
      R"(MEMBER is a member's name, its id, or the first 4 or more digits of the id. Programs that listen at that member
(`artillery event --listen`) receive the message. A reliable message is sent until the member confirms it. Exit code
5: the member did not confirm it in time; it may or may not have arrived. A best-effort message is one datagram,
which may be lost.

Examples:
  artillery send b reload
  artillery send b config - < config.json
  artillery send 3f2a job 17 --best-effort)");
  send->add_option("MEMBER", options->member, "The member that receives the message")->type_name("NAME|ID")->required();
  add_topic(*send, options->topic)->required();
  add_payload(*send, options->payload);
  CLI::Option* best_effort =
      send->add_flag("--best-effort", options->best_effort, "Send one datagram, which may be lost");
  send->add_flag_callback(
          "--reliable", [options] { options->best_effort = false; },
          "Send until the member confirms the message (default)")
      ->excludes(best_effort);
  add_timeout_option(*send, options->common);
  add_common_options(*send, options->common);
  send->callback([options, &chosen] { chosen = *options; });
}

void add_query(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<query_options>();
  options->common.timeout = std::chrono::seconds{5};
  CLI::App* query =
      app.add_subcommand("query", "Send a query to the other members, and print their answers as they arrive");
  query->footer(
      R"(Sends the query to all other members, or only to those that --named and --tag select. A member answers only while
`artillery answer TOPIC …` or another program answers there. The command ends when all members have answered, or
after --timeout. Its last line shows how many members were asked, received the query, and answered. A query must fit
into one datagram: about 1,200 bytes. Every agent answers the topic artillery.ping by itself; see `artillery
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
  query->callback([options, &chosen] { chosen = *options; });
}

void add_answer(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<answer_options>();
  CLI::App* answer =
      app.add_subcommand("answer", "Answer the queries of a topic that reach the agent, until interrupted");
  answer->footer(
      R"(Answers each query with PAYLOAD, and prints the query. If several programs answer a query at one agent, the first
answer counts. The answer is the same for all queries. A program that must read the query first can use the agent's
socket (docs/reference/command.md: `watch` and `answer`).

Examples:
  artillery answer load 0.7
  uptime | artillery answer uptime -
  artillery answer ready yes --count 1 --timeout 1m)");
  add_topic(*answer, options->topic)->required();
  add_payload(*answer, options->payload);
  add_stream_options(*answer, options->stream, nullptr);
  add_common_options(*answer, options->common);
  answer->callback([options, &chosen] { chosen = *options; });
}

}  // namespace

void add_talk_commands(CLI::App& app, std::optional<command>& chosen) {
  add_event(app, chosen);
  add_send(app, chosen);
  add_query(app, chosen);
  add_answer(app, chosen);
}

}  // namespace tool
