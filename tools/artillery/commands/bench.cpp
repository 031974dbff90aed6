#include <algorithm>
#include <memory>
#include <set>

#include "bench/load.hpp"
#include "bench/summary.hpp"
#include "commands/commands.hpp"
#include "control/client.hpp"
#include "key_support.hpp"
#include "notation.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"

namespace tool {
namespace {

/// Asks the agent where its chain is.
artillery::replication::client_config find_chain(const bench_options& options) {
  control::client agent{options.common.socket_path()};
  const nlohmann::json status = agent.request({{"op", "status"}}, options.common.timeout).head;
  artillery::replication::client_config config;
  config.cluster = output::field_text(status, "cluster");
  config.value_size_max = std::max(config.value_size_max, options.value_size);
  for (const nlohmann::json& each : status.at("chain").value("replicas", nlohmann::json::array())) {
    if (const auto at = artillery::parse_endpoint(output::field_text(each, "address"))) config.replicas.push_back(*at);
  }
  if (config.replicas.empty())
    throw failure{
        exit_code::failed,
        "the agent has no chain yet: `artillery status` says why, and `artillery status --wait` waits for one"};
  return config;
}

/// Prints each warning once, although all clients have the same.
artillery::log_sink distinct_warnings() {
  return [seen = std::make_shared<std::set<std::string>>()](artillery::log_level level, std::string_view /*component*/,
                                                            std::string_view text) {
    if (level < artillery::log_level::warning) return;
    if (const auto [at, is_new] = seen->emplace(text); is_new) output::print_message(*at);
  };
}

std::string explain_early_end(const bench_options& options, std::error_code why) {
  using artillery::errc;
  if (!why) return {};
  if (why == std::errc::interrupted) return "interrupted";
  if (why == errc::too_large)
    return "the chain refuses values of " + to_size_text(options.value_size) +
           ": lower --value-size, or raise the agents' --value-size-max";
  if (why == errc::timed_out || why == errc::outcome_unknown)
    return "the chain did not complete an operation within " + to_text(options.common.timeout) +
           " (--timeout): see `artillery status` and the agents' logs. A chain also refuses writes while it is full "
           "(--memory-max)";
  return "an operation failed: " + why.message();
}

}  // namespace

exit_code run(const bench_options& options) {
  bench::load load{options, find_chain(options), {distinct_warnings(), read_keys(options.key_file)}};
  std::error_code error = load.fill();
  if (!load.has_reached_chain())
    throw failure{exit_code::failed,
                  "no replica of the chain answers. If the agents have a key, give the same with --key. Otherwise see "
                  "`artillery status`"};
  const bool is_filled = !error;
  bench::figures found;
  if (is_filled) error = load.measure(found);
  std::string problem = explain_early_end(options, error);
  const nlohmann::json summary = bench::summary_of(options, found, problem);
  // Erase first: the process ends if nobody reads its output.
  if (const std::error_code failed = load.erase()) {
    if (problem.empty()) problem = explain_early_end(options, failed);
    problem += "\nThe objects " + load.prefix() + "0 to " + load.prefix() + std::to_string(load.objects() - 1) +
               " may remain in the chain";
  }
  if (is_filled) output::print(options.common.format, summary, bench::summary_text(summary));
  if (!problem.empty()) throw failure{exit_code::failed, problem};
  return exit_code::done;
}

}  // namespace tool
