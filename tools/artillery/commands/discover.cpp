#include "commands/discover.hpp"

#include <algorithm>
#include <asio/steady_timer.hpp>
#include <map>
#include <system_error>
#include <tuple>
#include <utility>
#include <variant>

#include "admin/reports/discovery_json.hpp"
#include "byte_json.hpp"
#include "command_line/network_options.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "network/discovery_run.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "output/reader_watch.hpp"
#include "output/screen.hpp"
#include "output/table.hpp"

namespace tool {

namespace {

using nlohmann::json;
using output::field_text;
namespace discovery = artillery::discovery;

/// How long `--once` looks for services, and after which time their absence is explained.
constexpr std::chrono::seconds usual_search{2};
/// The size of the terminal changes without an event, so the table is redrawn at this interval.
constexpr std::chrono::seconds redrawn_every{1};
/// Events within this time are drawn together.
constexpr std::chrono::milliseconds gathered_for{50};

std::string joined(const json& texts) {
  std::string all;
  for (const json& text : texts) all += (all.empty() ? "" : ", ") + text.get<std::string>();
  return all;
}

std::string txt_text(const json& service) {
  std::string all;
  for (const auto& [key, value] : service.at("txt").items())
    all += (all.empty() ? "" : " ") + key + (value == "" ? "" : '=' + bytes_from_json(value).value_or(""));
  return all;
}

std::string table_text(const json& services) {
  output::table table{{"TYPE", "NAME", "ADDRESS", "PROTOCOL", "LOAD", "TXT"}};
  for (const json& one : services) {
    table.add({field_text(one, "type"), field_text(one, "name"), joined(one.at("endpoints")),
               field_text(one, "protocol"), field_text(one, "load"), txt_text(one)});
  }
  return table.text();
}

class service_list {
public:
  explicit service_list(const discover_options& options)
      : options_{options},
        is_live_{!options.once && options.common.format == output_format::table && output::screen()} {}

  exit_code run();

private:
  void take(const discovery::event& happened);
  void browse();
  [[nodiscard]] json sorted() const;
  void time_is_over();
  void finish_once();
  void draw();
  void draw_after(std::chrono::milliseconds pause);
  void explain_absence();
  /// Says that there is `what`, and why that may be.
  [[nodiscard]] std::string absence(const std::string& what) const;

  const discover_options& options_;
  const bool is_live_;  ///< shows a table that updates itself
  discovery_run run_{options_.common};
  asio::steady_timer end_timer_{run_.context()};
  asio::steady_timer other_timer_{run_.context()};  ///< draws the table, or explains that there is no service
  output::reader_watch reader_{run_.context(), [this] { run_.end(exit_code::done); }};
  std::map<std::string, json> known_;  ///< by instance id
  std::uint64_t seen_ = 0;             ///< events about services
  bool is_drawn_soon_ = false;
  std::string remark_;
  std::optional<failure> failure_;
};

exit_code service_list::run() {
  browse();
  const auto time = options_.once ? options_.stream.timeout.value_or(usual_search) : options_.stream.timeout;
  if (time) {
    end_timer_.expires_after(std::chrono::duration_cast<std::chrono::microseconds>(*time));
    end_timer_.async_wait([this](std::error_code error) {
      if (!error) time_is_over();
    });
  }
  if (is_live_) {
    run_.show_remarks([this](const std::string& text) { remark_ = text; });
    output::write("\x1b[2J");
    draw();
  } else if (!options_.once) {
    explain_absence();
  }
  const exit_code result = run_.run([this](const discovery::event& happened) { take(happened); });
  if (failure_) throw failure{*failure_};
  return result;
}

void service_list::browse() {
  if (options_.types.empty()) run_.beacon().browse("");
  for (const std::string& type : options_.types) run_.beacon().browse(type);
}

void service_list::take(const discovery::event& happened) {
  json event = artillery::admin::discovery_json(happened);
  if (std::holds_alternative<discovery::overflow>(happened)) {
    known_.clear();
    browse();  // reports all services again
  } else {
    ++seen_;
    if (std::holds_alternative<discovery::lost>(happened))
      known_.erase(field_text(event, "instance"));
    else
      known_.insert_or_assign(field_text(event, "instance"), event);
  }
  if (options_.once) {
    if (options_.stream.count && known_.size() >= *options_.stream.count) finish_once();
    return;
  }
  if (is_live_) {
    if (!std::exchange(is_drawn_soon_, true)) draw_after(gathered_for);
  } else {
    event["time"] = time_text();
    output::print_event(options_.common.format, event);
  }
  if (options_.stream.count && seen_ >= *options_.stream.count) {
    if (is_live_) draw();
    run_.end(exit_code::done);
  }
}

json service_list::sorted() const {
  std::vector<json> rows;
  for (const auto& [instance, event] : known_) {
    rows.push_back(event);
    rows.back().erase("event");
  }
  const auto key = [](const json& one) {
    return std::tuple{field_text(one, "type"), field_text(one, "name"), field_text(one, "instance")};
  };
  std::sort(rows.begin(), rows.end(), [&](const json& a, const json& b) { return key(a) < key(b); });
  return rows;
}

void service_list::time_is_over() {
  if (options_.once) return finish_once();
  if (options_.stream.count)
    failure_.emplace(exit_code::timed_out, std::to_string(seen_) + " of " + std::to_string(*options_.stream.count) +
                                               " events arrived in time");
  run_.end(exit_code::done);
}

void service_list::finish_once() {
  const json services = sorted();
  const bool is_enough = services.size() >= options_.stream.count.value_or(1);
  output::print_rows(options_.common.format, services, services.empty() ? "" : table_text(services));
  if (!is_enough) {
    failure_.emplace(exit_code::timed_out,
                     absence(services.empty() ? "no service was found" : "too few services were found"));
  }
  run_.end(exit_code::done);
}

void service_list::draw() {
  is_drawn_soon_ = false;
  std::string text = std::to_string(known_.size()) + (known_.size() == 1 ? " service " : " services ") + run_.where();
  if (!remark_.empty()) text += '\n' + remark_;
  if (const std::string others = run_.possible_causes(); known_.empty() && !others.empty()) text += '\n' + others;
  if (const auto size = output::screen()) output::write(output::drawn(text + "\n\n" + table_text(sorted()), *size));
  draw_after(redrawn_every);
}

void service_list::draw_after(std::chrono::milliseconds pause) {
  other_timer_.expires_after(pause);
  other_timer_.async_wait([this](std::error_code error) {
    if (!error) draw();
  });
}

/// Without a service, the cause is often another name of the cluster.
void service_list::explain_absence() {
  other_timer_.expires_after(usual_search);
  other_timer_.async_wait([this](std::error_code error) {
    if (!error && seen_ == 0) output::print_message(absence("there is no service yet"));
  });
}

std::string service_list::absence(const std::string& what) const {
  const std::string others = run_.possible_causes();
  return what + ' ' + run_.where() + (others.empty() ? "" : ". " + others);
}

exit_code run_discover(const discover_options& options) {
  return service_list{options}.run();
}

constexpr std::size_t types_max = 16;  // for which a beacon browses

}  // namespace

void add_discover_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<discover_options>();
  CLI::App* discover = app.add_subcommand("discover", "List services on the network, and show changes");
  discover->footer(
      R"(On a terminal, shows a table that updates itself. Otherwise prints a line for each service that is found, changed or
lost. Needs no agent. Agents announce themselves as artillery-node in their cluster, local-<user> by default.

)" + provider_help() +
      R"(

Examples:
  artillery discover
  artillery discover printer --once -o json
  artillery discover db --count 1 --timeout 30s      wait for a service
  artillery discover --cluster shop artillery-node   list the agents of a cluster)");
  const auto add_types = [options](const std::vector<std::string>& texts) {
    for (const std::string& text : texts) options->types.push_back(parse_type(text));
  };
  discover->add_option_function<std::vector<std::string>>("TYPE", add_types, "Only services of these types")
      ->type_name("TEXT");
  discover->add_option_function<std::vector<std::string>>("--type", add_types, "The same as TYPE")
      ->type_name("TEXT")
      ->expected(1)
      ->take_all();
  discover->add_flag("--once", options->once,
                     "Look for services for two seconds (or --timeout), list them, and end; exit code 4 if there are "
                     "none");
  add_stream_options(*discover, options->stream, nullptr);
  add_discovery_options(*discover, options->common, "--discovery-port,--port");
  discover->callback([options, &chosen] {
    if (options->types.size() > types_max)
      throw CLI::ValidationError(
          "TYPE", std::to_string(options->types.size()) + " types: expected at most " + std::to_string(types_max));
    chosen = make_command<run_discover>(*options);
  });
  take_one_value_each(*discover);
}

}  // namespace tool
