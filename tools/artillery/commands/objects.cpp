#include <optional>
#include <string_view>

#include "byte_json.hpp"
#include "commands/commands.hpp"
#include "commands/file_content.hpp"
#include "commands/object_messages.hpp"
#include "commands/progress_line.hpp"
#include "control/client.hpp"
#include "control/reply.hpp"
#include "notation.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "output/table.hpp"
#include "transaction_words.hpp"

// The commands that write objects.

namespace tool {

namespace {

using nlohmann::json;

std::string op_of(write_options::kind what) {
  switch (what) {
    case write_options::kind::put: return "put";
    case write_options::kind::cas: return "cas";
    case write_options::kind::del: return "del";
  }
  return "put";
}

json request_of(const write_options& options) {
  json request{{"op", op_of(options.what)}, {"key", bytes_to_json(options.key)}};
  if (options.what == write_options::kind::cas) {
    request["expected"] = nullptr;
    if (!options.expected.is_none()) request["expected"] = to_text(options.expected);
  }
  return request;
}

json send_transaction(control::client& client, const artillery::replication::transaction& what, bool head_acknowledges,
                      artillery::duration timeout) {
  return plain_head(
      client.request({{"op", "txn"}, {"ack", head_acknowledges ? "head" : "all"}}, transaction_body(what), timeout));
}

json write_value(control::client& client, const write_options& options, const std::string& value) {
  if (!options.expires && !options.head_acknowledges)
    return plain_head(client.request(request_of(options), value, options.common.timeout));
  // An older agent would ignore these options in a `put`, but it refuses a transaction.
  artillery::replication::transaction what;
  what.put(
      options.key, value,
      options.expires ? artillery::replication::expires_after(*options.expires) : artillery::replication::lifetime{});
  const json result = send_transaction(client, what, options.head_acknowledges, options.common.timeout);
  return {{"applied", true}, {"version", result.at("version")}};
}

/// Writes a large value that consists of `first` and the rest of `input`.
json upload_value(control::client& client, const write_options& options, std::string_view first, input_file& input) {
  json request{
      {"op", "put_stream"}, {"key", bytes_to_json(options.key)}, {"ack", options.head_acknowledges ? "head" : "all"}};
  if (const auto size = input.size()) request["size"] = *size;
  if (options.expires) request["expires_ms"] = whole_milliseconds(*options.expires);
  (void)client.request(std::move(request), options.common.timeout);
  progress_line progress;
  for (std::uint64_t sent = 0;;) {
    const std::string piece =
        first.empty() ? input.read(control::piece_size_max) : std::string{first.substr(0, control::piece_size_max)};
    if (piece.empty()) break;
    if (!first.empty()) first.remove_prefix(piece.size());
    (void)client.request({{"op", "piece"}}, piece, options.common.timeout);
    sent += piece.size();
    progress.show("sent", sent, input.size());
  }
  // The agent first waits for the last pieces, and then writes the object.
  return plain_head(client.request({{"op", "finish"}}, 2 * options.common.timeout));
}

/// Returns the size of the largest value of one write, or nothing if the agent cannot write larger ones.
std::optional<std::size_t> single_write_max(control::client& client, artillery::duration timeout) {
  try {
    return client.request({{"op", "limits"}}, timeout).head.at("value_size_max").get<std::size_t>();
  } catch (const control::older_agent&) {
    return std::nullopt;
  }
}

/// Writes all of `input` at an agent that cannot write in pieces.
json write_at_older_agent(control::client& client, const write_options& options, input_file& input) {
  try {
    return write_value(client, options, input.read_all(control::body_max));
  } catch (const failure& refused) {
    const std::string why = refused.what();
    if (why.find("--value-size-max") == std::string::npos) throw;
    throw failure{refused.code(), why +
                                      ". The agent is of an older release, which cannot write a value in pieces: "
                                      "restart the agent with this release"};
  }
}

json ask(const write_options& options) {
  // Opens the file before it connects, so that a missing file causes no request.
  std::optional<input_file> input;
  if (!options.file.empty() || options.value == "-") input.emplace(options.file.empty() ? "-" : options.file);
  control::client client{options.common.socket_path()};
  if (options.what == write_options::kind::del)
    return plain_head(client.request(request_of(options), options.common.timeout));
  if (!input) return write_value(client, options, options.value.value_or(""));
  if (options.what == write_options::kind::cas) return write_value(client, options, input->read_all(control::body_max));
  const auto limit = single_write_max(client, options.common.timeout);
  if (!limit) return write_at_older_agent(client, options, *input);
  const std::string first = input->read(*limit + 1);
  return first.size() <= *limit ? write_value(client, options, first) : upload_value(client, options, first, *input);
}

/// Describes the number that an operation has returned.
std::string result_text(artillery::replication::transaction::operation::kind what, std::int64_t number) {
  using kind = artillery::replication::transaction::operation::kind;
  switch (what) {
    case kind::put: return "written";
    case kind::erase: return number == 0 ? "was absent" : "erased";
    case kind::add: return std::to_string(number);
    case kind::append: return std::to_string(number) + " bytes";
    case kind::set_lifetime: return number == 0 ? "unchanged" : "changed";
  }
  return {};
}

}  // namespace

exit_code run(const write_options& options) {
  json answer = ask(options);
  answer["key"] = bytes_to_json(options.key);
  const bool applied = answer.value("applied", false);
  output::table table{{"KEY", applied ? "VERSION" : "VERSION THERE"}};
  const std::string version = output::field_text(answer, "version");
  table.add({options.key, version.empty() ? "absent" : version});
  output::print(options.common.format, answer, applied ? table.text() : std::string{});
  if (applied) return exit_code::done;
  throw failure{exit_code::condition_not_met, "not written: '" + output::printable(options.key) + "' is " +
                                                  (version.empty() ? std::string{"absent"} : "at version " + version)};
}

exit_code run(const transaction_options& options) {
  using kind = artillery::replication::transaction::operation::kind;
  control::client client{options.common.socket_path()};
  const json result = send_transaction(client, options.what, options.head_acknowledges, options.common.timeout);
  const bool succeeded = result.at("succeeded").get<bool>();
  const auto& applied = succeeded ? options.what.on_success() : options.what.on_failure();
  output::table table{{"OPERATION", "KEY", "VERSION", "RESULT"}};
  json rows = json::array();
  for (std::size_t i = 0; i < applied.size(); ++i) {
    const auto& one = applied[i];
    const std::string word{change_words.at(static_cast<std::size_t>(one.what))};
    const auto number = result.at("numbers").at(i).get<std::int64_t>();
    table.add(
        {word, std::string{one.key.text()}, output::field_text(result, "version"), result_text(one.what, number)});
    rows.push_back({{"do", word}, {"key", bytes_to_json(one.key.text())}, {"result", number}});
  }
  json answer{{"version", result.at("version")}};
  if (options.is_single) {
    answer["key"] = rows.at(0).at("key");
    answer[applied.front().what == kind::add ? "sum" : "size"] = rows.at(0).at("result");
    output::print(options.common.format, answer, output::field_text(rows.at(0), "result") + '\n');
    return exit_code::done;
  }
  answer["succeeded"] = succeeded;
  answer["operations"] = std::move(rows);
  output::print(options.common.format, answer, applied.empty() ? std::string{} : table.text());
  if (succeeded) return exit_code::done;
  throw failure{exit_code::condition_not_met,
                std::string{"a condition did not hold; "} +
                    (applied.empty() ? "nothing changed" : "the operations after --else were applied")};
}

}  // namespace tool
