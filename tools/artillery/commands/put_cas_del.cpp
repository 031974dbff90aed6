#include "commands/put_cas_del.hpp"

#include <string_view>

#include "artillery/replication/transaction.hpp"
#include "byte_json.hpp"
#include "command_line/object_options.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "command_line/verbatim_words.hpp"
#include "control/client.hpp"
#include "control/reply.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "output/progress_line.hpp"
#include "output/table.hpp"
#include "requests/object_messages.hpp"
#include "system/file_content.hpp"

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

exit_code run_write(const write_options& options) {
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

exit_code run_erase_range(const erase_range_options& options) {
  control::client client{options.common.socket_path()};
  const json answer = final_reply(client, range_request_of("del_range", options.range), options.common.timeout);
  output::table table{{"DELETED", "VERSION"}};
  table.add({output::field_text(answer, "erased"), output::field_text(answer, "version")});
  output::print(options.common.format, answer, table.text());
  return exit_code::done;
}

void add_value(CLI::App& app, write_options& options) {
  CLI::Option* value =
      add_optional_text(app, "VALUE", options.value, "The value, any bytes; - reads it from standard input")
          ->type_name("TEXT|-");
  app.add_option("--file", options.file, "Read the value from this file")->type_name("FILE")->excludes(value);
}

void require_value(const write_options& options) {
  if (!options.value && options.file.empty()) throw CLI::RequiredError("VALUE (or --file, or - for standard input)");
}

}  // namespace

void add_put_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<write_options>();
  CLI::App* put = app.add_subcommand("put", "Write a key");
  put->footer(
      R"(Done when every replica of the chain holds the key. Exit code 5: the write may or may not have taken effect.
Read the key, or put it again.

A file or standard input above the agent's --value-size-max is sent in pieces, and becomes visible when it is whole.
`cas`, `txn` and `append` do not accept such large values.

Examples:
  artillery put limit 100
  artillery put ticket/7 open --ttl 10m
  artillery put photo --file photo.jpg
  tar c . | artillery put backup -)");
  add_object_key(*put, options->key)->required();
  add_value(*put, *options);
  add_parsed_option(*put, "--ttl,--expires", options->expires, parse_lifetime, expected_lifetime,
                    "Time to live: delete the key after this time")
      ->type_name("DURATION");
  add_ack_option(*put, options->head_acknowledges);
  add_timeout_option(*put, options->common);
  add_common_options(*put, options->common);
  put->callback([options, &chosen] {
    require_value(*options);
    chosen = make_command<run_write>(*options);
  });
}

void add_cas_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<write_options>();
  auto absent = std::make_shared<bool>(false);
  options->what = write_options::kind::cas;
  CLI::App* cas =
      app.add_subcommand("cas", "Write a key if it still has the given version, or is still absent (compare and swap)");
  cas->footer(
      R"(Exit code 7: the condition did not hold, and nothing changed. The message shows the version that the key has.

Examples:
  artillery cas lock me --absent
  artillery cas limit 200 --version 1.42)");
  add_object_key(*cas, options->key)->required();
  add_value(*cas, *options);
  CLI::Option* version =
      add_parsed_option(
          *cas, "--version", options->expected, [](const std::string& text) { return parse_version(text); },
          "EPOCH.PLACE as `get` shows it, such as 1.42", "Version that the key must have")
          ->type_name("E.S");
  cas->add_flag("--absent", *absent, "The key must not exist")->excludes(version);
  add_timeout_option(*cas, options->common);
  add_common_options(*cas, options->common);
  cas->callback([options, absent, version, &chosen] {
    require_value(*options);
    if (!*absent && version->empty()) throw CLI::RequiredError("--version (or --absent)");
    chosen = make_command<run_write>(*options);
  });
}

void add_del_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<write_options>();
  options->what = write_options::kind::del;
  CLI::App* del = app.add_subcommand("del", "Delete a key, or a range of keys; succeeds also if there is none");
  del->alias("delete");
  del->footer(
      R"(Done when the key is deleted at every replica of the chain. Exit code 5: it may or may not have been deleted.
Run the command again. A range is deleted in batches of 256 keys.

Examples:
  artillery del limit
  artillery del --prefix jobs/
  artillery del limit --timeout 30s)");
  auto words = std::make_shared<range_words>();
  words->add_to(*del, add_object_key(*del, options->key));
  add_timeout_option(*del, options->common);
  add_common_options(*del, options->common);
  del->callback([options, words, &chosen] {
    if (!words->is_given()) {
      if (options->key.empty()) throw CLI::RequiredError("KEY (or --prefix, --from, --to)");
      chosen = make_command<run_write>(*options);
      return;
    }
    // An unset variable of a script must not erase everything.
    if (words->prefix == "" || words->from == "" || words->to == "")
      throw CLI::ValidationError("--prefix, --from and --to",
                                 "an empty text would delete without a bound: expected 1 byte or more");
    chosen = make_command<run_erase_range>(erase_range_options{options->common, words->range()});
  });
}

}  // namespace tool
