#include "commands/get.hpp"

#include <unistd.h>

#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>

#include "artillery/replication/large_values.hpp"
#include "byte_json.hpp"
#include "command_line/object_options.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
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

json read_request(const char* op, const get_options& options) {
  json request{{"op", op}, {"consistency", to_text(options.consistency)}};
  if (!options.route.empty()) request["route"] = bytes_to_json(options.route);
  return request;
}

[[noreturn]] void report_absent(const get_options& options, const control::message& reply) {
  const std::string& key = options.keys.front();
  json answer = plain_head(reply);
  answer["key"] = bytes_to_json(key);
  output::print(options.common.format, answer, {});
  throw failure{exit_code::absent, "there is no key '" + output::printable(key) + "'"};
}

/// Passes a large value to `take`, piece by piece. Updates `object`, since it may have been written again meanwhile.
void download_value(control::client& client, const get_options& options, control::message& object,
                    const std::function<void(std::string_view)>& take) {
  json request = read_request("get_stream", options);
  request["key"] = bytes_to_json(options.keys.front());
  const control::message begun = client.request(std::move(request), options.common.timeout);
  if (!begun.head.value("found", false)) report_absent(options, begun);
  if (begun.head.at("version") != object.head.at("version")) object.head = {{"key", object.head.at("key")}};
  object.head.update(begun.head);
  const bool shares_terminal = options.raw && ::isatty(STDOUT_FILENO) == 1;
  const auto size = begun.head.at("size").get<std::uint64_t>();
  progress_line progress;
  for (std::uint64_t received = 0;;) {
    const control::message piece = client.next_part(options.common.timeout);
    if (!piece.head.value("more", false)) return;
    take(piece.body);
    received += piece.body.size();
    if (!shares_terminal) progress.show("received", received, size);
  }
}

std::string read_text(const control::message& object, bool with_value) {
  std::vector<std::string> headings{"KEY", "VERSION", "SIZE", "LOCAL"};
  std::vector<std::string> row{output::field_text(object.head, "key"), output::field_text(object.head, "version"),
                               size_cell(object), object.head.value("local", false) ? "yes" : "no"};
  if (std::string expiry = expiry_cell(object); !expiry.empty()) {
    headings.emplace_back("EXPIRES");
    row.push_back(std::move(expiry));
  }
  if (with_value) {
    headings.emplace_back("VALUE");
    row.push_back(value_cell(object));
  }
  output::table table{std::move(headings)};
  table.add(std::move(row));
  return table.text();
}

exit_code get_one(control::client& client, const get_options& options) {
  json request = read_request("get", options);
  request["key"] = bytes_to_json(options.keys.front());
  request["large"] = true;
  request["expiry"] = !options.raw;
  control::message object = client.request(request, options.common.timeout);
  if (!options.route.empty() && !object.head.contains("routed")) throw control::older_agent{};
  if (!object.head.value("found", false)) report_absent(options, object);
  object.head["key"] = request["key"];
  const bool is_large = object.head.value("large", false);
  // An older agent takes the descriptor of a large value for the value.
  if (artillery::replication::large_value_size(object.body)) throw control::older_agent{};
  if (!is_large) object.head["size"] = object.body.size();
  if (options.raw) {
    is_large ? download_value(client, options, object, output::write) : output::write(object.body);
  } else if (options.output.empty()) {
    output::print(options.common.format, object_json(object), read_text(object, true));
  } else {
    output_file file{options.output};
    client.interrupt_on(file.interrupts());
    const auto write = [&file](std::string_view piece) { file.write(piece); };
    is_large ? download_value(client, options, object, write) : write(object.body);
    file.finish();
    object.head["output"] = options.output;
    output::print(options.common.format, plain_head(object), read_text(object, false));
  }
  return exit_code::done;
}

exit_code get_several(control::client& client, const get_options& options) {
  std::string keys;
  for (const std::string& key : options.keys) keys += control::encode({{"key", bytes_to_json(key)}});
  output::table table{{"KEY", "VERSION", "SIZE", "EXPIRES", "VALUE"}};
  json rows = json::array();
  std::vector<std::string> absent;
  control::message part = client.request(read_request("read", options), keys, options.common.timeout);
  for (; part.head.value("more", false); part = client.next_part(options.common.timeout)) {
    const std::string key = output::field_text(part.head, "key");
    const std::string version = output::field_text(part.head, "version");
    if (version.empty()) absent.push_back(key);
    part.head["found"] = !version.empty();
    table.add({key, version.empty() ? "absent" : version, size_cell(part), expiry_cell(part), value_cell(part)});
    if (options.common.format != output_format::table) rows.push_back(object_json(part));
  }
  if (options.common.format == output_format::json) {
    output::print(options.common.format, {{"objects", std::move(rows)}, {"as_of", part.head.at("as_of")}}, {});
  } else {
    output::print_rows(options.common.format, rows, table.text());
  }
  if (absent.empty()) return exit_code::done;
  const std::string others = absent.size() == 1 ? "" : "; " + std::to_string(absent.size()) + " keys are absent";
  throw failure{exit_code::absent, "there is no key '" + output::printable(absent.front()) + "'" + others};
}

exit_code run_get(const get_options& options) {
  control::client client{options.common.socket_path()};
  return options.keys.size() == 1 ? get_one(client, options) : get_several(client, options);
}

}  // namespace

void add_get_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<get_options>();
  CLI::App* get = app.add_subcommand("get", "Read a key, or several at one moment");
  get->footer(
      R"(Consistency levels:
  strong          linearizable (the default)
  bounded:50ms    the value is at most 50 ms old
  bounded:3       the value lacks at most 3 writes of the key
  eventual        the newest value that this replica holds, acknowledged or not

Examples:
  artillery get limit
  artillery get stock order/7
  artillery get photo --output photo.jpg
  artillery get limit --raw --consistency bounded:200ms)");
  CLI::Option* keys = add_words(*get, "KEY", "The keys")->required();
  add_consistency_option(*get, options->consistency);
  add_route_option(*get, options->route);
  CLI::Option* raw = get->add_flag("--raw", options->raw, "Print only the value, byte for byte");
  get->add_option("--output", options->output, "Write the value to this file")->type_name("FILE")->excludes(raw);
  add_timeout_option(*get, options->common);
  add_common_options(*get, options->common);
  get->callback([options, keys, &chosen] {
    for (const std::string& key : keys->results()) options->keys.push_back(checked_key("KEY", key));
    if (options->keys.size() > 1 && (options->raw || !options->output.empty()))
      throw CLI::ValidationError(options->raw ? "--raw" : "--output", "takes one value: expected one KEY");
    if (options->raw && options->common.format != output_format::table)
      throw CLI::ValidationError("--raw",
                                 "prints only the value, so -o json and -o jsonl are not allowed: expected -o table");
    chosen = make_command<run_get>(*options);
  });
}

}  // namespace tool
