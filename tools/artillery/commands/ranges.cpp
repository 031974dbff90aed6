#include <algorithm>
#include <limits>

#include "byte_json.hpp"
#include "commands/commands.hpp"
#include "commands/follow.hpp"
#include "commands/object_messages.hpp"
#include "control/client.hpp"
#include "control/reply.hpp"
#include "notation.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "output/table.hpp"

// The commands for ranges of keys: scan, del and changes.

namespace tool {

namespace {

using nlohmann::json;

/// Returns the last reply to a request that takes as long as its range requires.
json final_reply(control::client& client, json request, artillery::duration timeout) {
  control::message reply = client.request(std::move(request), timeout);
  while (reply.head.value("more", false)) reply = client.next_part(timeout);
  return plain_head(reply);
}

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

std::string change_text(const control::message& change) {
  constexpr std::size_t kind_columns = 10;
  std::string line = output::field_text(change.head, "kind");
  line.resize(std::max(line.size(), kind_columns), ' ');
  const std::string former = output::field_text(change.head, "former");
  line += "  " + output::field_text(change.head, "key") + "  " + output::field_text(change.head, "version") + "  was " +
          (former.empty() ? "absent" : former);
  if (change.head.contains("size")) line += "  " + value_cell(change);
  return output::printable(line) + '\n';
}

[[noreturn]] void report_compacted(output_format format, const std::string& position, const std::string& earliest) {
  if (format != output_format::table)
    output::write(to_line({{"kind", "compacted"}, {"position", position}, {"earliest", earliest}}) + '\n');
  throw failure{exit_code::compacted,
                "the changes after " + position +
                    " are no longer kept (artillery agent --history-bytes-max). Read the objects again with `artillery "
                    "scan -o json`, and continue after its as_of. Or skip the missing changes: --after " +
                    earliest};
}

}  // namespace

exit_code run(const scan_options& options) {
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

exit_code run(const erase_range_options& options) {
  control::client client{options.common.socket_path()};
  const json answer = final_reply(client, range_request_of("del_range", options.range), options.common.timeout);
  output::table table{{"ERASED", "VERSION"}};
  table.add({output::field_text(answer, "erased"), output::field_text(answer, "version")});
  output::print(options.common.format, answer, table.text());
  return exit_code::done;
}

exit_code run(const changes_options& options) {
  control::client client{options.common.socket_path()};
  json request = range_request_of("changes", options.range);
  if (options.after) request["after"] = to_text(*options.after);
  std::string position =
      output::field_text(client.request(std::move(request), options.common.timeout).head, "position");
  try {
    return follow_messages(client, options.stream, [&](const control::message& change) {
      if (change.head.contains("earliest"))
        report_compacted(options.common.format, position, output::field_text(change.head, "earliest"));
      control::require_ok(change.head);
      const bool is_text = options.common.format == output_format::table;
      output::write(is_text ? change_text(change) : to_line(object_json(change)) + '\n');
      position = output::field_text(change.head, "version");
      return true;
    });
  } catch (const failure& failed) {
    if (failed.code() != exit_code::unreachable) throw;
    throw failure{failed.code(),
                  "the agent has ended; the last version that was printed, or the start, is " + position};
  }
}

}  // namespace tool
