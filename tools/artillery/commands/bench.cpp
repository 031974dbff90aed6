#include <algorithm>
#include <set>
#include <stdexcept>
#include <string_view>

#include "bench/cli/run.hpp"
#include "bench/cli/ycsb_workload.hpp"
#include "bench/options.hpp"
#include "command_line/network_options.hpp"
#include "command_line/peer_options.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "system/file_content.hpp"

namespace tool {

namespace {

/// The command line, before the properties are applied.
struct bench_arguments {
  bench_options options;
  std::optional<bench::distribution> spread;
  std::vector<std::string> files;
  std::vector<std::string> assignments;
};

constexpr const char* bench_footer =
    R"(Writes new keys, measures, and deletes them again. Other keys stay as they are, but the load slows down other
users of the chain.

Workloads (a to f are the mixes of YCSB):
  a            50 % read, 50 % update
  b            95 % read, 5 % update
  c            100 % read
  d            95 % read, 5 % insert; the latest keys are read most
  e            95 % scan of 1 to 100 keys, 5 % insert
  f            50 % read, 50 % read and then update
  read-mostly  60 % read, 25 % update, 10 % insert, 5 % scan

With -P or -p, the load is YCSB's core workload, and YCSB's defaults replace those above. Other options override -p,
which overrides -P. YCSB's -threads, -target and -s stand for --clients, --rate and --progress.

Examples:
  artillery bench
  artillery bench --workload b --clients 64 -o json
  artillery bench --workload update=100 --clients 1 --depth 64
  artillery bench --workload c --read-at tail            as in plain chain replication
  artillery bench -P workloada -p threadcount=16 --ycsb-summary
  artillery bench --rate 5000,10000,20000 --warmup 2s    latency against throughput
  artillery bench -P workloada --target redis://127.0.0.1:6379)";

void add_number_option(CLI::App& app, const std::string& name, std::uint64_t& target, std::uint64_t least,
                       std::uint64_t most, const std::string& description) {
  add_parsed_option(app, name, target, number_between(least, most),
                    "a whole number from " + std::to_string(least) + " to " + std::to_string(most), description)
      ->type_name("N")
      ->default_str(std::to_string(target));
}

void add_load_options(CLI::App& app, bench_options& options) {
  add_number_option(app, "--key-count,--objects", options.objects, 1, bench_options::objects_max,
                    "Number of keys that exist at the start");
  const auto parse_value_size = [](const std::string& text) {
    const auto size = parse_size(text);
    return size && *size <= bench_options::value_size_max ? size : std::nullopt;
  };
  add_parsed_option(app, "--value-size", options.record.field_length.most, parse_value_size,
                    "0 to 64M, such as 100, 4K, 1M", "Size of each value, up to 64M")
      ->type_name("SIZE")
      ->default_str(std::to_string(options.record.field_length.most));
  add_number_option(app, "--clients", options.clients, 1, bench_options::clients_max,
                    "Clients, each with connections of its own; up to " + std::to_string(bench_options::clients_max));
  add_number_option(app, "--depth", options.depth, 1, 256, "Requests that each client keeps in flight, up to 256");
  add_number_option(app, "--threads", options.threads, 1, bench_options::threads_max,
                    "Threads of the load generator, which share the clients");
  app.add_flag("--no-delete", options.keeps_objects,
               "Leave the keys in place, for servers that you discard afterwards");
  add_consistency_option(app, options.consistency);
  add_parsed_option(
      app, "--read-at", options.read_at,
      [](const std::string& text) { return bench::find_named<bench::read_place>(bench::read_place_names, text); },
      "any, head or tail", "Which replicas get the reads; not with sharding")
      ->type_name("any|head|tail")
      ->default_str("any");
  add_number_option(app, "--seed", options.seed, 0, std::numeric_limits<std::uint32_t>::max(),
                    "Seed for the choice of operations and keys");
}

void add_workload_options(CLI::App& app, bench_arguments& given) {
  const auto take_workload = [&given](const std::string& text) {
    try {
      given.options.mix = bench::parse_workload(text);
    } catch (const std::invalid_argument& wrong) {
      throw CLI::ValidationError("--workload", wrong.what());
    }
  };
  app.add_option_function<std::string>(
         "--workload", take_workload,
         "A name from the list below, or shares of read, update, insert, read-update and scan")
      ->type_name("WORKLOAD")
      ->default_str(std::string{bench::default_workload});
  app.add_option("-P,--workload-file", given.files, "A workload file of YCSB; may be repeated")
      ->type_name("FILE")
      ->expected(1)
      ->take_all();
  app.add_option("-p,--property", given.assignments, "A property of YCSB's core workload; may be repeated")
      ->type_name("NAME=VALUE")
      ->expected(1)
      ->take_all();
  add_parsed_option(
      app, "--distribution", given.spread,
      [](const std::string& text) { return bench::find_named<bench::distribution>(bench::distribution_names, text); },
      "zipfian, uniform, latest, sequential, hotspot or exponential",
      "Which keys are used; by default zipfian, or latest in the workload d")
      ->type_name("zipfian|uniform|latest|sequential|hotspot|exponential");
}

std::optional<std::vector<std::uint64_t>> parse_rates(const std::string& text) {
  std::vector<std::uint64_t> rates;
  for (std::size_t begin = 0; begin <= text.size();) {
    begin = std::min(text.find_first_not_of(' ', begin), text.size());
    const std::size_t end = std::min(text.find(',', begin), text.size());
    const auto rate = number_between<std::uint64_t>(1, bench_options::rate_max)(text.substr(begin, end - begin));
    // A leading zero suggests a thousands separator, as in 10,050.
    if (!rate || text[begin] == '0') return std::nullopt;
    rates.push_back(*rate);
    begin = end + 1;
  }
  return rates;
}

void add_pace_options(CLI::App& app, bench_options& options) {
  add_parsed_option(app, "--duration", options.length, duration_between(std::chrono::milliseconds{100}),
                    "100ms to 24h, such as 10s, 5m", "How long to measure")
      ->type_name("DURATION")
      ->default_str(to_text(bench_options::default_length));
  add_parsed_option(app, "--operations", options.operations,
                    number_between<std::uint64_t>(1, bench_options::operations_max),
                    "a whole number from 1 to " + std::to_string(bench_options::operations_max),
                    "Measure this many operations, instead of the default duration")
      ->type_name("N");
  add_parsed_option(
      app, "--rate", options.rates, parse_rates,
      "whole numbers from 1 to " + std::to_string(bench_options::rate_max) + ", such as 5000 or 5000,10000",
      "Start this many operations per second, and measure latency from their intended start")
      ->type_name("N[,N...]");
  add_parsed_option(app, "--warmup", options.warmup, duration_between({}), "0s to 24h, such as 2s",
                    "Run the load for this long before each measurement")
      ->type_name("DURATION");
}

void add_result_options(CLI::App& app, bench_options& options) {
  add_parsed_option(app, "--label", options.label, text_up_to(200), "1 to 200 bytes", "Name of the system in reports")
      ->type_name("TEXT");
  add_parsed_option(app, "--title", options.title, text_up_to(200), "1 to 200 bytes", "Name of the load in reports")
      ->type_name("TEXT");
  app.add_flag("--ycsb-summary", options.prints_ycsb_summary, "Print the result in YCSB's text format");
  app.add_flag("--progress", options.prints_progress, "Print a line of progress each second, also without a terminal");
}

void apply_given_properties(const CLI::App& app, const bench_arguments& given, bench_options& options) {
  constexpr std::size_t file_size_max = std::size_t{256} << 10U;
  std::set<std::string> flags;
  for (const CLI::Option* each : app.parse_order()) flags.insert(each->get_name());
  try {
    bench::properties all;
    for (const std::string& file : given.files) bench::read_properties(read_content(file, file_size_max), file, all);
    for (const std::string& each : given.assignments) bench::read_assignment(each, all);
    bench::apply_properties(std::move(all), flags, options);
  } catch (const std::invalid_argument& wrong) {
    throw failure{exit_code::wrong_use, wrong.what()};
  } catch (const failure& unreadable) {
    throw failure{exit_code::wrong_use, std::string{"-P: "} + unreadable.what()};
  }
}

bench_options complete_bench_options(const CLI::App& app, const bench_arguments& given) {
  bench_options options = given.options;
  options.mix.spread = given.spread.value_or(options.mix.spread);
  if (!given.files.empty() || !given.assignments.empty()) apply_given_properties(app, given, options);
  if (!options.length && !options.operations) options.length = bench_options::default_length;
  if (options.threads > options.clients)
    throw CLI::ValidationError("--threads",
                               "exceeds the number of clients (" + std::to_string(options.clients) +
                                   "): raise --clients, which is what YCSB calls threads, or lower --threads");
  if (options.prints_ycsb_summary && options.common.format != output_format::table)
    throw CLI::ValidationError("--ycsb-summary", "cannot be combined with JSON: leave out -o");
  for (const char* each : {"--read-at", "--key"}) {
    if (!options.peer.address.empty() && app.count(each) != 0)
      throw CLI::ValidationError(each, "applies only to artillery's own protocol: leave it out with --target");
  }
  return options;
}

}  // namespace

void add_bench_command(CLI::App& app, std::optional<command>& chosen) {
  auto given = std::make_shared<bench_arguments>();
  bench_options& options = given->options;
  CLI::App* measure = app.add_subcommand("bench", "Measure throughput and latency of the chain, of Redis or of etcd");
  measure->footer(bench_footer);
  add_workload_options(*measure, *given);
  add_load_options(*measure, options);
  add_pace_options(*measure, options);
  add_result_options(*measure, options);
  add_key_option(*measure, options.key_file);
  add_peer_options(*measure, options.peer);
  options.common.timeout = std::chrono::seconds{30};  // longer than a failover
  add_timeout_option(*measure, options.common);
  add_common_options(*measure, options.common);
  add_bench_report_command(*measure, chosen);
  measure->callback([measure, given, &chosen] {
    if (measure->get_subcommands().empty())
      chosen = make_command<bench::run_bench>(complete_bench_options(*measure, *given));
  });
}

}  // namespace tool
