#include "commands/answer.hpp"

#include <cstdint>
#include <utility>

#include "byte_json.hpp"
#include "command_line/message_options.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "control/client.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "requests/follow.hpp"

namespace tool {

namespace {

using nlohmann::json;
using output::field_text;

/// Answers one query. A refused answer, for example to an expired query, is reported and does not end the command.
void answer_one(control::client& client, const json& query, const std::string& payload, artillery::duration timeout) {
  json request{
      {"op", "answer"}, {"origin", query.value("origin", "")}, {"number", query.value("number", std::uint64_t{0})}};
  try {
    (void)client.request(std::move(request), payload, timeout);
  } catch (const failure& failed) {
    if (failed.code() == exit_code::unreachable) throw;
    output::print_message(std::string{"a query was not answered: "} + failed.what());
  }
}

exit_code run_answer(const answer_options& options) {
  const std::string payload = content_of(options.payload);
  control::client client{options.common.socket_path()};
  control::client events = subscribe(options.common, {{"kinds", {"user"}}, {"topic", bytes_to_json(options.topic)}});
  return follow(events, options.stream, [&](const json& event) {
    const bool is_query = field_text(event, "event") == "query";
    if (is_query) answer_one(client, event, payload, options.common.timeout);
    if (is_query) output::print_event(options.common.format, event);
    return is_query;
  });
}

}  // namespace

void add_answer_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<answer_options>();
  CLI::App* answer =
      app.add_subcommand("answer", "Answer the queries of a topic that reach the agent, until interrupted");
  answer->footer(
      R"(Answers each query with PAYLOAD, and prints the query. If several programs answer a query at one agent, the first
answer counts. The answer is the same for all queries. A program that must read the query first can use the agent's
socket (docs/reference/control-protocol.md: `watch` and `answer`).

Examples:
  artillery answer load 0.7
  uptime | artillery answer uptime -
  artillery answer ready yes --count 1 --timeout 1m)");
  add_topic(*answer, options->topic)->required();
  add_payload(*answer, options->payload);
  add_stream_options(*answer, options->stream, nullptr);
  add_common_options(*answer, options->common);
  answer->callback([options, &chosen] { chosen = make_command<run_answer>(*options); });
}

}  // namespace tool
