#include <algorithm>

#include "artillery/replication/key_range.hpp"
#include "byte_json.hpp"
#include "command_line/object_options.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "control/client.hpp"
#include "control/reply.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "output/table.hpp"
#include "requests/follow.hpp"
#include "requests/object_messages.hpp"

namespace tool {

namespace {

using nlohmann::json;

/// Prints the changes of objects.
struct changes_options {
  common_options common;
  artillery::replication::key_range range;
  std::vector<artillery::replication::version> after;  ///< one, or one for each chain; empty: from now on
  stream_options stream;
};

/// The position after the changes that were printed: one version for each chain that is watched.
class printed_position {
public:
  explicit printed_position(const json& first_reply) { take(first_reply); }

  void pass(const json& change) {
    const auto chain = change.value("chain", std::size_t{0});
    const auto version = parse_position(output::field_text(change, "version"));
    if (version && chain < versions_.size()) versions_[chain] = *version;
    take(change);
  }

  [[nodiscard]] bool is_of_many() const noexcept { return versions_.size() > 1; }
  [[nodiscard]] std::string text() const { return positions_text(versions_); }

private:
  void take(const json& message) {
    if (auto all = parse_positions(output::field_text(message, "position"))) versions_ = *std::move(all);
  }

  std::vector<artillery::replication::version> versions_;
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
                    " are no longer kept (artillery agent --history-bytes-max). Read the keys again with `artillery "
                    "scan -o json`, and continue after its as_of. Or skip the missing changes: --after " +
                    earliest};
}

exit_code run_changes(const changes_options& options) {
  control::client client{options.common.socket_path()};
  json request = range_request_of("changes", options.range);
  const std::string after = positions_text(options.after);
  const bool is_list = options.after.size() > 1;
  if (!after.empty()) request["after"] = is_list ? "body" : after;
  const control::message begun = is_list ? client.request(std::move(request), after, options.common.timeout)
                                         : client.request(std::move(request), options.common.timeout);
  printed_position position{begun.head};
  try {
    const exit_code result = follow_messages(client, options.stream, [&](const control::message& change) {
      if (change.head.contains("earliest"))
        report_compacted(options.common.format, position.text(), output::field_text(change.head, "earliest"));
      control::require_ok(change.head);
      const bool is_text = options.common.format == output_format::table;
      output::write(is_text ? change_text(change) : to_line(object_json(change)) + '\n');
      position.pass(change.head);
      return true;
    });
    if (position.is_of_many()) output::print_message("to continue, add --after " + position.text());
    return result;
  } catch (const failure& failed) {
    if (failed.code() != exit_code::unreachable) throw;
    throw failure{failed.code(),
                  "the agent has ended; the last version that was printed, or the start, is " + position.text()};
  }
}

}  // namespace

void add_changes_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<changes_options>();
  auto words = std::make_shared<range_words>();
  auto key = std::make_shared<std::string>();
  CLI::App* printing = app.add_subcommand("changes", "Print each change of a key, of a range, or of all keys");
  printing->footer(
      R"(Prints every committed change once, in the order of the chain's log, also through a failover. Exit code 9: the next
changes are no longer kept; the message says where to start again.

With sharding, a range without a tag, such as {cart7}/, spans all shards. There is no order between shards. The
position then has one version for each shard: the command prints it at its end, and in JSON as `position`.

Examples:
  artillery changes limit
  artillery changes --prefix jobs/ -o jsonl
  artillery changes limit --after 1.42 --count 1 --timeout 1m)");
  words->add_to(*printing, add_object_key(*printing, *key));
  add_parsed_option(*printing, "--after", options->after, parse_positions,
                    "EPOCH.PLACE as `get` shows it, such as 1.42, or 0 for the beginning of the log. With sharding, "
                    "one for each shard, separated by commas",
                    "Begin after this version, or after the as_of of a read; by default now")
      ->type_name("E.S");
  add_stream_options(*printing, options->stream, nullptr);
  add_common_options(*printing, options->common);
  printing->callback([options, words, key, &chosen] {
    options->range = key->empty() ? words->range() : artillery::replication::key_range::only(*key);
    chosen = make_command<run_changes>(*options);
  });
}

}  // namespace tool
