#include "commands/event.hpp"

#include <utility>

#include "byte_json.hpp"
#include "command_line/message_options.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "control/client.hpp"
#include "output/print.hpp"
#include "requests/follow.hpp"

namespace tool {

namespace {

using nlohmann::json;

exit_code run_event(const event_options& options) {
  if (options.listen) {
    json wanted{{"kinds", {"user"}}};
    if (!options.topic.empty()) wanted["topic"] = bytes_to_json(options.topic);
    control::client events = subscribe(options.common, std::move(wanted));
    return follow(events, options.stream, [&](const json& event) {
      output::print_event(options.common.format, event);
      return true;
    });
  }
  control::client client{options.common.socket_path()};
  // An older agent would ignore the tags of an `event`, and send it to all members. It refuses a `group_event`.
  json request{{"op", options.tags.empty() ? "event" : "group_event"}, {"topic", bytes_to_json(options.topic)}};
  for (const auto& [key, value] : options.tags) request["tags"][key] = bytes_to_json(value);
  (void)client.request(std::move(request), content_of(options.payload), options.common.timeout);
  output::print(options.common.format, {{"topic", bytes_to_json(options.topic)}, {"sent", true}}, {});
  return exit_code::done;
}

}  // namespace

void add_event_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<event_options>();
  CLI::App* event = app.add_subcommand("event", "Send an event to all members or to a group, or listen for events");
  event->footer(
      R"(Each member receives an event at most once, and the events of one sender and topic in order. Programs that listen at
the sending agent receive it, too. Events too large for a datagram are fetched over TCP. A payload above 1 MiB is
refused. With --tag, only members that have all these tags receive the event. This also holds for the sender.

Examples:
  artillery event deploy v42
  artillery event flush --tag role=cache
  date | artillery event clock -
  artillery event --listen --topic deploy --count 1 --timeout 1m)");
  CLI::Option* listen = event->add_flag("--listen", options->listen,
                                        "Print the events, messages and queries that arrive, until interrupted");
  CLI::Option* topic = add_topic(*event, options->topic)->excludes(listen);
  add_payload(*event, options->payload)->excludes(listen);
  add_tag_values(*event, options->tags, "Only for members with this tag; may be given several times")->excludes(listen);
  add_topic(*event, options->topic, "--topic", "Listen for this topic only")->needs(listen);
  add_stream_options(*event, options->stream, listen);
  add_common_options(*event, options->common);
  event->callback([options, topic, &chosen] {
    if (!options->listen && topic->empty()) throw CLI::RequiredError("TOPIC (or --listen)");
    chosen = make_command<run_event>(*options);
  });
}

}  // namespace tool
