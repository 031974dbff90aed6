#include <limits>
#include <memory>
#include <stdexcept>

#include "command_line.hpp"
#include "notation.hpp"

namespace tool {
namespace {

constexpr const char* bench_footer =
    R"(Writes objects under new keys, measures, and erases them again. Other objects stay as they are, but the load slows down
other users of the chain.

Workloads (a to f are the mixes of YCSB):
  a            50 % read, 50 % update
  b            95 % read, 5 % update
  c            100 % read
  d            95 % read, 5 % insert; the latest objects are read most
  e            95 % scan of 1 to 100 objects, 5 % insert
  f            50 % read, 50 % read and then update
  read-mostly  60 % read, 25 % update, 10 % insert, 5 % scan

Examples:
  artillery bench
  artillery bench --workload b --clients 64 -o json
  artillery bench --workload update=100 --clients 1 --depth 64
  artillery bench --workload c --read-at tail            as in plain chain replication)";

void add_number_option(CLI::App& app, const std::string& name, std::uint64_t& target, std::uint64_t least,
                       std::uint64_t most, const std::string& description) {
  const auto parse = [least, most](const std::string& text) {
    const auto number = parse_number(text);
    return number && *number >= least && *number <= most ? number : std::nullopt;
  };
  add_parsed_option(app, name, target, parse,
                    "a whole number from " + std::to_string(least) + " to " + std::to_string(most), description)
      ->type_name("N")
      ->default_str(std::to_string(target));
}

void add_load_options(CLI::App& app, bench_options& options) {
  add_number_option(app, "--objects", options.objects, 1, 1'000'000'000, "Objects that exist at the start");
  const auto parse_value_size = [](const std::string& text) {
    const auto size = parse_size(text);
    return size && *size <= (std::size_t{64} << 20U) ? size : std::nullopt;
  };
  add_parsed_option(app, "--value-size", options.value_size, parse_value_size, "0 to 64M, such as 100, 4K, 1M",
                    "Size of each value")
      ->type_name("SIZE")
      ->default_str(std::to_string(options.value_size));
  add_number_option(app, "--clients", options.clients, 1, 256, "Clients, each with connections of its own");
  add_number_option(app, "--depth", options.depth, 1, 256, "Requests that each client keeps in flight");
  const auto parse_length = [](const std::string& text) {
    const auto length = parse_duration(text);
    return length && *length >= std::chrono::milliseconds{100} ? length : std::nullopt;
  };
  add_parsed_option(app, "--duration", options.length, parse_length, "100ms to 24h, such as 10s, 5m",
                    "How long to measure")
      ->type_name("DURATION")
      ->default_str(to_text(options.length));
  add_consistency_option(app, options.consistency);
  add_parsed_option(
      app, "--read-at", options.read_at,
      [](const std::string& text) { return bench::find_named<bench::read_place>(bench::read_place_names, text); },
      "any, head or tail", "Which replicas get the reads")
      ->type_name("any|head|tail")
      ->default_str("any");
  add_number_option(app, "--seed", options.seed, 0, std::numeric_limits<std::uint32_t>::max(),
                    "Seed for the choice of operations and objects");
}

}  // namespace

void add_bench_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<bench_options>();
  auto spread = std::make_shared<std::optional<bench::distribution>>();
  CLI::App* measure = app.add_subcommand("bench", "Measure throughput and latency of the running chain");
  measure->footer(bench_footer);
  const auto take_workload = [options](const std::string& text) {
    try {
      options->mix = bench::parse_workload(text);
    } catch (const std::invalid_argument& wrong) {
      throw CLI::ValidationError("--workload", wrong.what());
    }
  };
  measure
      ->add_option_function<std::string>(
          "--workload", take_workload,
          "A name from the list below, or shares of read, update, insert, read-update and scan")
      ->type_name("WORKLOAD")
      ->default_str(std::string{bench::default_workload});
  add_parsed_option(
      *measure, "--distribution", *spread,
      [](const std::string& text) { return bench::find_named<bench::distribution>(bench::distribution_names, text); },
      "zipfian, uniform, latest or sequential",
      "Which objects are used; by default zipfian, or latest in the workload d")
      ->type_name("zipfian|uniform|latest|sequential");
  add_load_options(*measure, *options);
  add_key_option(*measure, options->key_file);
  options->common.timeout = std::chrono::seconds{30};  // longer than a failover
  add_timeout_option(*measure, options->common);
  add_common_options(*measure, options->common);
  measure->callback([options, spread, &chosen] {
    options->mix.spread = spread->value_or(options->mix.spread);
    chosen = *options;
  });
}

}  // namespace tool
