#include "artillery/prometheus.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "control/client.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "output/table.hpp"

namespace tool {

namespace {

using nlohmann::json;
using output::field_text;

struct metrics_options {
  common_options common;
};

std::string metrics_text(const json& metrics) {
  output::table table{{"NAME", "VALUE", "KIND", "MEANING"}};
  for (const json& one : metrics) {
    std::string name = field_text(one, "name");
    const json labels = one.value("labels", json::object());  // a name: items() refers to it
    for (const auto& [label, value] : labels.items()) name += " " + label + "=" + value.get<std::string>();
    table.add({std::move(name), field_text(one, "value"), field_text(one, "kind"), field_text(one, "help")});
  }
  return table.text();
}

/// The agent's cluster and name are labels, since one machine may run several agents.
std::string prometheus_page(const json& reply) {
  const artillery::prometheus_text::label_list of_agent{{"cluster", output::printable(field_text(reply, "cluster"))},
                                                        {"node", output::printable(field_text(reply, "name"))}};
  artillery::prometheus_text page;
  for (const json& one : reply.value("metrics", json::array())) {
    const std::string name = field_text(one, "name");
    const std::string help = field_text(one, "help");
    const bool is_gauge = field_text(one, "kind") == to_string(artillery::metric_kind::gauge);
    auto labels = of_agent;
    const json own = one.value("labels", json::object());
    for (const auto& [label, value] : own.items()) labels.emplace_back(label, value.get<std::string>());
    page.add({.name = name,
              .kind = is_gauge ? artillery::metric_kind::gauge : artillery::metric_kind::counter,
              .value = one.value("value", std::uint64_t{0}),
              .help = help},
             labels);
  }
  return page.text();
}

exit_code run_metrics(const metrics_options& options) {
  control::client client{options.common.socket_path()};
  const bool has_time = options.common.timeout >= std::chrono::seconds{1};  // to wait for a silent replica
  const json reply = client.request({{"op", "metrics"}, {"survey", has_time}}, options.common.timeout).head;
  const json metrics = reply.value("metrics", json::array());
  const bool is_page = options.common.format == output_format::prometheus;
  output::print_rows(options.common.format, metrics, is_page ? prometheus_page(reply) : metrics_text(metrics));
  return exit_code::done;
}

}  // namespace

void add_metrics_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<metrics_options>();
  CLI::App* metrics = app.add_subcommand("metrics", "Show all metrics of the agent, with their meaning");
  metrics->footer(
      R"(Prometheus reads the output of -o prometheus from a file, through the textfile collector of node_exporter.

Examples:
  artillery metrics
  artillery metrics -o prometheus > artillery.prom.new && mv artillery.prom.new artillery.prom
  artillery metrics -o jsonl | jq 'select(.name == "membership.dropped")')");
  add_common_options_of_metrics(*metrics, options->common);
  metrics->callback([options, &chosen] { chosen = make_command<run_metrics>(*options); });
}

}  // namespace tool
