#include <memory>

#include "byte_json.hpp"
#include "command_line.hpp"
#include "notation.hpp"
#include "object_options.hpp"
#include "verbatim_words.hpp"

namespace tool {

namespace {

void add_scan(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<scan_options>();
  auto words = std::make_shared<range_words>();
  CLI::App* scan = app.add_subcommand("scan", "List or count objects in the order of their keys");
  scan->footer(
      R"(Reads page by page. Each page shows one moment; the next page may show a later one. If --limit ends the scan early,
the command prints the cursor with which it continues.

Examples:
  artillery scan jobs/
  artillery scan --from log/2026-01 --to log/2026-02 --count
  artillery scan log/ --reverse --limit 10
  artillery scan --keys-only -o jsonl)");
  words->add_to(
      *scan, add_optional_text(*scan, "PREFIX", words->prefix, "As --prefix; by default all keys")->type_name("TEXT"));
  const auto parse_limit = [](const std::string& text) {
    const auto number = parse_number(text);
    return number && *number > 0 ? number : std::nullopt;
  };
  const auto parse_cursor = [](const std::string& text) {
    constexpr std::size_t cursor_size_max = 4096;
    return text.size() <= cursor_size_max && from_base64(text) ? std::optional{text} : std::nullopt;
  };
  CLI::Option* count = scan->add_flag("--count", options->counts, "Print only the number of objects");
  add_parsed_option(*scan, "--limit", options->limit, parse_limit, "a whole number, at least 1", "End after N objects")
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
    chosen = *options;
  });
}

void add_changes(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<changes_options>();
  auto words = std::make_shared<range_words>();
  auto key = std::make_shared<std::string>();
  CLI::App* printing = app.add_subcommand("changes", "Print each change of an object, of a range, or of all objects");
  printing->footer(
      R"(Prints every committed change once, in the order of the chain's log, also through a failover. Exit code 9: the next
changes are no longer kept; the message says where to start again.

Examples:
  artillery changes limit
  artillery changes --prefix jobs/ -o jsonl
  artillery changes limit --after 1.42 --count 1 --timeout 1m)");
  words->add_to(*printing, add_object_key(*printing, *key));
  add_parsed_option(*printing, "--after", options->after, parse_position,
                    "EPOCH.PLACE as `get` shows it, such as 1.42, or 0 for the beginning of the log",
                    "Begin after this version, or after the as_of of a read; by default now")
      ->type_name("E.S");
  add_stream_options(*printing, options->stream, nullptr);
  add_common_options(*printing, options->common);
  printing->callback([options, words, key, &chosen] {
    options->range = key->empty() ? words->range() : artillery::replication::key_range::only(*key);
    chosen = *options;
  });
}

}  // namespace

void add_range_commands(CLI::App& app, std::optional<command>& chosen) {
  add_scan(app, chosen);
  add_changes(app, chosen);
}

}  // namespace tool
