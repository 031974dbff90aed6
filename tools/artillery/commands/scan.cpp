#include <algorithm>

#include "artillery/replication/key_range.hpp"
#include "byte_json.hpp"
#include "command_line/object_options.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "command_line/verbatim_words.hpp"
#include "control/client.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "output/table.hpp"
#include "requests/object_messages.hpp"

namespace tool {

namespace {

using nlohmann::json;

struct scan_options {
  common_options common;
  artillery::replication::key_range range;
  artillery::replication::consistency consistency = artillery::replication::strong;
  std::string route;  ///< for `parse_route`; empty: the agent chooses
  std::optional<std::uint64_t> limit;
  std::string cursor;  ///< in base64; empty: from the beginning
  bool reverse = false;
  bool keys_only = false;
  bool counts = false;
};

/// Prints the objects of a scan page by page, so that memory holds only one page.
class scan_printer {
public:
  explicit scan_printer(const scan_options& options) : options_{options} {}

  [[nodiscard]] std::uint64_t count() const noexcept { return count_; }

  void add(const control::message& object) {
    if (options_.common.format == output_format::table) {
      std::vector<std::string> row{output::field_text(object.head, "key"), output::field_text(object.head, "version")};
      if (!options_.keys_only) row.insert(row.end(), {size_cell(object), value_cell(object)});
      table_.add(std::move(row));
    } else if (options_.common.format == output_format::json) {
      text_ += (count_ == 0 ? std::string{opening} + "\n    " : ",\n    ") + to_line(object_json(object));
    } else {
      text_ += to_line(object_json(object)) + '\n';
    }
    ++count_;
  }

  void end_page() {
    if (options_.common.format == output_format::table) {
      text_ = std::exchange(table_, headings()).text();
      if (std::exchange(has_headings_, true)) text_.erase(0, text_.find('\n') + 1);
    }
    output::write(std::exchange(text_, {}));
  }

  /// `cursor` is null at the end of the range.
  void end(const json& as_of, const json& cursor) const {
    if (options_.common.format == output_format::json) {
      output::write(std::string{count_ == 0 ? opening : "\n  "} + "],\n  \"as_of\": " + to_line(as_of) +
                    ",\n  \"cursor\": " + to_line(cursor) + "\n}\n");
    } else if (cursor.is_string()) {
      output::print_message("to continue, add --cursor " + cursor.get<std::string>());
    }
  }

private:
  static constexpr const char* opening = "{\n  \"objects\": [";

  [[nodiscard]] output::table headings() const {
    return options_.keys_only ? output::table{{"KEY", "VERSION"}} : output::table{{"KEY", "VERSION", "SIZE", "VALUE"}};
  }

  const scan_options& options_;
  output::table table_ = headings();
  std::string text_;
  std::uint64_t count_ = 0;
  bool has_headings_ = false;
};

exit_code run_scan(const scan_options& options) {
  constexpr std::uint64_t page_size = 1000;
  control::client client{options.common.socket_path()};
  json request = range_request_of(options.counts ? "count" : "scan", options.range);
  request["consistency"] = to_text(options.consistency);
  if (!options.route.empty()) request["route"] = bytes_to_json(options.route);
  if (options.counts) {
    const json answer = final_reply(client, std::move(request), options.common.timeout);
    output::print(options.common.format, answer, output::field_text(answer, "count") + '\n');
    return exit_code::done;
  }
  request["reverse"] = options.reverse;
  request["keys_only"] = options.keys_only;
  const std::uint64_t limit = options.limit.value_or(std::numeric_limits<std::uint64_t>::max());
  scan_printer printer{options};
  json cursor = options.cursor.empty() ? json(nullptr) : json(options.cursor);
  json as_of;  // of the first page: a watch that begins there misses no change of any page
  do {
    if (!cursor.is_null()) request["cursor"] = cursor;
    request["position"] = options.common.format == output_format::json && printer.count() == 0;
    request["limit"] = std::min(page_size, limit - printer.count());
    control::message part = client.request(request, options.common.timeout);
    for (; part.head.value("more", false); part = client.next_part(options.common.timeout)) printer.add(part);
    printer.end_page();
    if (as_of.is_null()) as_of = part.head.at("as_of");
    cursor = part.head.value("cursor", json(nullptr));
  } while (!cursor.is_null() && printer.count() < limit);
  printer.end(as_of, cursor);
  return exit_code::done;
}

}  // namespace

void add_scan_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<scan_options>();
  auto words = std::make_shared<range_words>();
  CLI::App* scan = app.add_subcommand("scan", "List or count keys, in order");
  scan->footer(
      R"(Reads page by page. Each page shows one moment; the next page may show a later one. If --limit ends the scan
early, the command prints the cursor with which it continues. With sharding, a page shows one moment only if its prefix
has a tag, such as {cart7}/.

Examples:
  artillery scan jobs/
  artillery scan --from log/2026-01 --to log/2026-02 --count
  artillery scan log/ --reverse --limit 10
  artillery scan --keys-only -o jsonl)");
  words->add_to(
      *scan, add_optional_text(*scan, "PREFIX", words->prefix, "As --prefix; by default all keys")->type_name("TEXT"));
  const auto parse_limit = number_between<std::uint64_t>(1);
  const auto parse_cursor = [](const std::string& text) {
    constexpr std::size_t cursor_size_max = 4096;
    return text.size() <= cursor_size_max && from_base64(text) ? std::optional{text} : std::nullopt;
  };
  CLI::Option* count = scan->add_flag("--count", options->counts, "Print only the number of keys");
  add_parsed_option(*scan, "--limit", options->limit, parse_limit, "a whole number, at least 1", "End after N keys")
      ->type_name("N")
      ->excludes(count);
  // A loop of a script begins with an empty cursor.
  allow_any_text(add_parsed_option(*scan, "--cursor", options->cursor, parse_cursor,
                                   "the cursor that an earlier scan printed",
                                   "Continue an earlier scan of the same range and order"))
      ->type_name("TEXT")
      ->excludes(count);
  scan->add_flag("--reverse", options->reverse, "Begin with the last key")->excludes(count);
  scan->add_flag("--keys-only", options->keys_only, "Leave out the values")->excludes(count);
  add_consistency_option(*scan, options->consistency);
  add_route_option(*scan, options->route);
  add_timeout_option(*scan, options->common);
  add_common_options(*scan, options->common);
  scan->callback([options, words, &chosen] {
    options->range = words->range();
    chosen = make_command<run_scan>(*options);
  });
}

}  // namespace tool
