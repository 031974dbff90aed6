#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "artillery/membership/member_map.hpp"
#include "byte_json.hpp"
#include "command_line/object_options.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "command_line/verbatim_words.hpp"
#include "control/client.hpp"
#include "control/reply.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "output/table.hpp"
#include "requests/follow.hpp"
#include "requests/object_messages.hpp"
#include "system/file_content.hpp"

namespace tool {

namespace {

using artillery::membership::map_key_size_max;
using nlohmann::json;
using output::field_text;

/// The new value of a key. Without a text and a file, the key is erased.
struct value_source {
  std::optional<std::string> text{};
  std::string file{};  ///< `-`: standard input
};

/// put, del and write.
struct state_write_options {
  common_options common;
  std::map<std::string, value_source> changes;
  std::optional<artillery::duration> ttl;

  void add(const std::string& option, const std::string& key, value_source value) {
    if (!changes.emplace(checked_key(option, key, map_key_size_max), std::move(value)).second)
      throw CLI::ValidationError(option, "the key '" + output::printable(key) + "' is repeated: give each key once");
  }
};

/// get, list and watch.
struct state_read_options {
  common_options common;
  std::string key;     ///< of list and watch: the prefix
  std::string member;  ///< empty: the agent itself for get, else all
  bool keys_only = false;
  bool raw = false;
  std::string output;
  stream_options stream;
};

exit_code run_state_write(const state_write_options& options) {
  std::string items;
  json keys = json::array();
  for (const auto& [key, source] : options.changes) {
    const std::optional<std::string> value =
        source.file.empty() ? source.text : read_content(source.file, artillery::membership::map_value_size_max);
    keys.push_back(bytes_to_json(key));
    items += control::encode({{"do", value ? "put" : "del"}, {"key", keys.back()}}, value.value_or(""));
  }
  control::client client{options.common.socket_path()};
  json request{{"op", options.ttl ? "state_write_ttl" : "state_write"}};
  if (options.ttl) request["ttl_ms"] = std::chrono::ceil<std::chrono::milliseconds>(*options.ttl).count();
  (void)client.request(std::move(request), items, options.common.timeout);
  output::print(options.common.format, {{"applied", true}, {"keys", std::move(keys)}}, {});
  return exit_code::done;
}

bool is_incomplete(const json& map) {
  return field_text(map, "status") == "incomplete";
}

std::string incomplete_text(const json& map) {
  return "this agent's copy of the map of '" + output::printable(field_text(map, "name")) +
         "' is incomplete: keys may be outdated or missing. Raise artillery agent --state-memory-max";
}

/// Returns the state of a map's owner, with the status of the copy unless that is complete.
std::string map_state_cell(const json& map) {
  const std::string status = field_text(map, "status");
  return field_text(map, "state") + (status == "complete" ? "" : ", " + status);
}

output::table entry_table(bool with_values) {
  return output::table{{"MEMBER", "STATE", "KEY", "SIZE", with_values ? "VALUE" : ""}};
}

/// Each start without a directory leaves a former member with the same name. So these also show their ids.
std::string map_owner_cell(const json& map) {
  const std::string state = field_text(map, "state");
  const bool is_former = state == "failed" || state == "left";
  return field_text(map, "name") + (is_former ? "/" + field_text(map, "id").substr(0, 8) : "");
}

std::vector<std::string> entry_cells(const control::message& entry) {
  return {map_owner_cell(entry.head), map_state_cell(entry.head), field_text(entry.head, "key"), size_cell(entry),
          value_cell(entry)};
}

exit_code run_state_get(const state_read_options& options) {
  json request{{"op", "state_get"}, {"key", bytes_to_json(options.key)}};
  if (!options.member.empty()) request["member"] = bytes_to_json(options.member);
  control::client client{options.common.socket_path()};
  control::message entry = client.request(std::move(request), options.common.timeout);
  if (!entry.head.value("found", false)) {
    output::print(options.common.format, plain_head(entry), {});
    if (is_incomplete(entry.head)) throw failure{exit_code::failed, incomplete_text(entry.head)};
    const std::string owner =
        options.member.empty() ? "this agent; --member names another" : "'" + options.member + "'";
    throw failure{exit_code::absent, output::printable("there is no key '" + options.key + "' in the map of " + owner)};
  }
  if (is_incomplete(entry.head)) output::print_message(incomplete_text(entry.head));
  if (options.raw) {
    output::write(entry.body);
    return exit_code::done;
  }
  if (!options.output.empty()) {
    output_file file{options.output};
    file.write(std::exchange(entry.body, {}));
    file.finish();
    entry.head.erase("body");
    entry.head["output"] = options.output;
  }
  output::table table = entry_table(options.output.empty());
  table.add(entry_cells(entry));
  output::print(options.common.format, object_json(entry), table.text());
  return exit_code::done;
}

control::client open_map_stream(const char* op, const state_read_options& options) {
  json request{{"op", op}, {"prefix", bytes_to_json(options.key)}, {"keys_only", options.keys_only}};
  if (!options.member.empty()) request["member"] = bytes_to_json(options.member);
  control::client client{options.common.socket_path()};
  if (client.request(std::move(request), options.common.timeout).head.value("awaits_member", false))
    output::print_message("waiting for the member '" + output::printable(options.member) + "' to join");
  return client;
}

/// Prints entries as they arrive, so that memory holds at most one page of a table.
class entry_printer {
public:
  entry_printer(output_format format, bool with_values) : format_{format}, with_values_{with_values} {}

  void add(const control::message& entry) {
    constexpr std::size_t page_size = 1000;
    ++count_;
    if (format_ == output_format::table) {
      table_.add(entry_cells(entry));
      if (count_ % page_size == 0) end_page();
      return;
    }
    json row = object_json(entry);
    row.erase("kind");
    row.erase("last");
    if (format_ == output_format::jsonl) return output::write(to_line(row) + '\n');
    output::write(std::string{count_ == 1 ? opening : ","} + "\n    " + to_line(row));
  }

  void end(const json& incomplete) {
    if (format_ == output_format::table) end_page();
    if (format_ != output_format::json) return;
    output::write(std::string{count_ == 0 ? opening : "\n  "} + "],\n  \"incomplete\": " + to_line(incomplete) +
                  "\n}\n");
  }

private:
  static constexpr const char* opening = "{\n  \"entries\": [";

  void end_page() {
    std::string text = std::exchange(table_, entry_table(with_values_)).text();
    if (std::exchange(has_headings_, true)) text.erase(0, text.find('\n') + 1);
    output::write(text);
  }

  output_format format_;
  bool with_values_;
  output::table table_ = entry_table(with_values_);
  std::size_t count_ = 0;
  bool has_headings_ = false;
};

exit_code run_state_list(const state_read_options& options) {
  control::client client = open_map_stream("state_list", options);
  entry_printer printer{options.common.format, !options.keys_only};
  json incomplete = json::array();
  while (true) {
    const control::message part = client.next_part(options.common.timeout);
    if (!part.head.value("more", false)) break;
    if (part.head.contains("key")) printer.add(part);
    if (part.head.value("last", false) && is_incomplete(part.head))
      incomplete.push_back({{"id", part.head.at("id")}, {"name", part.head.at("name")}});
  }
  printer.end(incomplete);
  for (const json& map : incomplete) output::print_message(incomplete_text(map));
  return exit_code::done;
}

std::string map_change_line(const control::message& change) {
  std::string line = field_text(change.head, "kind");
  for (const std::string& cell : entry_cells(change)) line += cell.empty() ? "" : "  " + cell;
  return output::printable(line);
}

exit_code run_state_watch(const state_read_options& options) {
  control::client client = open_map_stream("state_watch", options);
  return follow_messages(client, options.stream, [&](const control::message& change) {
    control::require_ok(change.head);
    const bool is_text = options.common.format == output_format::table;
    output::write((is_text ? map_change_line(change) : to_line(object_json(change))) + '\n');
    return change.head.contains("key");
  });
}

exit_code run_state_maps(const common_options& common) {
  control::client client{common.socket_path()};
  const json maps = client.request({{"op", "state_maps"}}, common.timeout).head.at("maps");
  output::table table{{"MEMBER", "ID", "STATE", "VERSION", "KEYS", "SIZE"}};
  for (const json& map : maps) {
    table.add({field_text(map, "name"), field_text(map, "id"), map_state_cell(map), field_text(map, "version"),
               field_text(map, "keys"), to_size_text(map.at("size").get<std::size_t>())});
  }
  output::print_rows(common.format, maps, table.text());
  return exit_code::done;
}

void add_map_key(CLI::App& app, std::string& key) {
  const auto take = [&key](const std::string& text) { key = checked_key("KEY", text, map_key_size_max); };
  app.add_option_function<std::string>("KEY", take, "The key, any bytes")->type_name("TEXT")->required();
}

void add_map_ttl(CLI::App& app, state_write_options& options) {
  using artillery::membership::map_ttl_max;
  const auto parse = [](const std::string& text) {
    const auto ttl = parse_lifetime(text);
    return ttl && *ttl <= map_ttl_max ? ttl : std::nullopt;
  };
  add_parsed_option(app, "--ttl,--expires", options.ttl, parse,
                    "1ms to " + std::to_string(map_ttl_max / std::chrono::days{1}) + "d, such as 30s, 10m, 7d",
                    "Time after which each key that is set expires, unless it is set again; by default never")
      ->type_name("DURATION");
}

void add_state_put(CLI::App& state, std::optional<command>& chosen) {
  auto options = std::make_shared<state_write_options>();
  auto key = std::make_shared<std::string>();
  auto value = std::make_shared<value_source>();
  CLI::App* put = state.add_subcommand("put", "Set a key in the agent's own map");
  add_map_key(*put, *key);
  CLI::Option* text =
      add_optional_text(*put, "VALUE", value->text, "The value, any bytes; - reads it from standard input")
          ->type_name("TEXT|-");
  put->add_option("--file", value->file, "Read the value from this file")->type_name("FILE")->excludes(text);
  add_map_ttl(*put, *options);
  add_timeout_option(*put, options->common);
  add_common_options(*put, options->common);
  put->callback([options, key, value, &chosen] {
    if (!value->text && value->file.empty()) throw CLI::RequiredError("VALUE (or --file, or - for standard input)");
    options->add("KEY", *key, value->text == "-" ? value_source{.file = "-"} : *value);
    chosen = make_command<run_state_write>(*options);
  });
}

void add_state_del(CLI::App& state, std::optional<command>& chosen) {
  auto options = std::make_shared<state_write_options>();
  CLI::App* del = state.add_subcommand("del", "Delete keys from the agent's own map; succeeds also if they are absent");
  del->alias("delete");
  CLI::Option* keys = add_words(*del, "KEY", "The keys")->required();
  add_timeout_option(*del, options->common);
  add_common_options(*del, options->common);
  del->callback([options, keys, &chosen] {
    for (const std::string& key : keys->results()) options->add("KEY", key, {});
    chosen = make_command<run_state_write>(*options);
  });
}

void add_state_write(CLI::App& state, std::optional<command>& chosen) {
  auto options = std::make_shared<state_write_options>();
  CLI::App* write = state.add_subcommand("write", "Change several keys of the agent's own map as one");
  const auto add = [write](const char* name, const char* arguments, int count, const char* description) {
    return write->add_option(name)->description(description)->type_name(arguments)->type_size(count)->take_all();
  };
  CLI::Option* texts = allow_any_text(add("--put", "KEY VALUE", 2, "Set a key"));
  CLI::Option* files = add("--put-file", "KEY FILE", 2, "Set a key to the content of a file; - is standard input");
  CLI::Option* erased = allow_any_text(add("--del", "KEY", 1, "Delete a key"));
  add_map_ttl(*write, *options);
  add_timeout_option(*write, options->common);
  add_common_options(*write, options->common);
  write->callback([options, texts, files, erased, &chosen] {
    for (std::size_t i = 0; i < texts->results().size(); i += 2)
      options->add("--put", texts->results()[i], {.text = texts->results().at(i + 1)});
    bool reads_input = false;
    for (std::size_t i = 0; i < files->results().size(); i += 2) {
      const std::string& file = files->results().at(i + 1);
      if (file == "-" && std::exchange(reads_input, true))
        throw CLI::ValidationError("--put-file", "standard input has only one value: give - once");
      options->add("--put-file", files->results()[i], {.file = file});
    }
    for (const std::string& key : erased->results()) options->add("--del", key, {});
    if (options->changes.empty()) throw CLI::RequiredError("A change, such as --put KEY VALUE,");
    chosen = make_command<run_state_write>(*options);
  });
}

void add_state_get(CLI::App& state, std::optional<command>& chosen) {
  auto options = std::make_shared<state_read_options>();
  CLI::App* get = state.add_subcommand("get", "Read a key of one member's map");
  add_map_key(*get, options->key);
  get->add_option("--member", options->member, "The member, by name, id or start of the id; by default the agent")
      ->type_name("NAME|ID");
  CLI::Option* raw = get->add_flag("--raw", options->raw, "Print only the value, byte for byte");
  get->add_option("--output", options->output, "Write the value to this file")->type_name("FILE")->excludes(raw);
  add_timeout_option(*get, options->common);
  add_common_options(*get, options->common);
  get->callback([options, &chosen] {
    if (options->raw && options->common.format != output_format::table)
      throw CLI::ValidationError("--raw",
                                 "prints only the value, so -o json and -o jsonl are not allowed: expected -o table");
    chosen = make_command<run_state_get>(*options);
  });
}

void add_entry_filter(CLI::App& app, state_read_options& options) {
  const auto take = [&options](const std::string& text) {
    if (!text.empty()) options.key = checked_key("PREFIX", text, map_key_size_max);
  };
  allow_any_text(app.add_option_function<std::string>("PREFIX", take, "Only keys that begin with this text"))
      ->type_name("TEXT");
  app.add_option("--member", options.member, "Only this member, by name, id or start of the id")->type_name("NAME|ID");
  app.add_flag("--keys-only", options.keys_only, "Leave out the values");
}

void add_state_list(CLI::App& state, std::optional<command>& chosen) {
  auto options = std::make_shared<state_read_options>();
  CLI::App* list = state.add_subcommand("list", "List the keys and values of all members");
  add_entry_filter(*list, *options);
  add_timeout_option(*list, options->common);
  add_common_options(*list, options->common);
  list->callback([options, &chosen] { chosen = make_command<run_state_list>(*options); });
}

void add_state_watch(CLI::App& state, std::optional<command>& chosen) {
  auto options = std::make_shared<state_read_options>();
  CLI::App* watch = state.add_subcommand("watch", "Print the keys and values of all members, and then their changes");
  add_entry_filter(*watch, *options);
  add_stream_options(*watch, options->stream, nullptr);
  add_common_options(*watch, options->common);
  watch->callback([options, &chosen] { chosen = make_command<run_state_watch>(*options); });
}

void add_state_maps(CLI::App& state, std::optional<command>& chosen) {
  auto common = std::make_shared<common_options>();
  CLI::App* maps = state.add_subcommand("maps", "Show the version and size of each member's map");
  add_timeout_option(*maps, *common);
  add_common_options(*maps, *common);
  maps->callback([common, &chosen] { chosen = make_command<run_state_maps>(*common); });
}

}  // namespace

void add_state_command(CLI::App& app, std::optional<command>& chosen) {
  CLI::App* state = app.add_subcommand("state", "Share keys and values with all members, also in a network partition");
  state->footer(
      R"(Each agent writes only its own map, and reads its copies of all others. This needs no chain and no majority. A write
does not wait for other members. With --dir, an agent keeps its map over a restart, and a write is durable when the
command returns. After exit code 5, no member sees the write, but it may appear after a restart.

If the agent's copy of a map is incomplete and lacks the key, `get` exits with code 1 instead of 6. A slow `watch`
skips versions, but always receives the newest one.

A key has up to 256 bytes, and a value up to 256 KiB. A map has up to 2 MiB and 32,768 keys.

Examples:
  artillery state put load 0.7
  artillery state put status typing --ttl 5s
  artillery state write --put job/8 running --del job/7
  artillery state get load --member b --raw
  artillery state list job/
  artillery state watch job/ -o jsonl)");
  state->require_subcommand(1);
  for (const auto add :
       {add_state_put, add_state_del, add_state_write, add_state_get, add_state_list, add_state_watch, add_state_maps})
    add(*state, chosen);
}

}  // namespace tool
