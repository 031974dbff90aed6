#include "bench/cli/run.hpp"

#include <algorithm>
#include <cmath>
#include <csignal>
#include <mutex>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "artillery/logging.hpp"
#include "bench/cli/chain_lookup.hpp"
#include "bench/cli/preconditions.hpp"
#include "bench/cli/summary.hpp"
#include "bench/cli/ycsb_summary.hpp"
#include "bench/load.hpp"
#include "network/key_support.hpp"
#include "notation.hpp"
#include "output/print.hpp"
#include "output/progress_line.hpp"

namespace tool::bench {

namespace {

/// Prints each warning once, although all clients have the same.
artillery::log_sink distinct_warnings() {
  return [seen = std::make_shared<std::set<std::string>>(), mutex = std::make_shared<std::mutex>()](
             artillery::log_level level, std::string_view /*component*/, std::string_view text) {
    if (level < artillery::log_level::warning) return;
    const std::scoped_lock lock{*mutex};
    if (const auto [at, is_new] = seen->emplace(text); is_new) output::print_message(*at);
  };
}

/// The opener throws if the run does not fit the target.
target_opener opener_of(const bench_options& options) {
  const bool is_peer = !options.peer.address.empty();
  const artillery::replication::client_options native{distinct_warnings(), read_keys(options.key_file)};
  return [&options, is_peer, native, is_first = true](asio::io_context& io, const run_scope& scope) mutable {
    std::unique_ptr<target> opened = is_peer ? open_peer(io, options.peer, scope, options.consistency)
                                             : open_chain(io, find_chain(options), native, options, scope);
    if (std::exchange(is_first, false)) {
      require_room(options, opened->limits());
      require_connections(options, opened->limits());
    }
    return opened;
  };
}

double unix_seconds() {
  return std::chrono::duration<double>{std::chrono::system_clock::now().time_since_epoch()}.count();
}

std::string progress_text(const pace& limits, const figures& found, artillery::duration passed) {
  std::string text = to_age_text(passed) + (limits.length ? " of " + to_text(*limits.length) : "") + ", " +
                     std::to_string(found.succeeded());
  if (limits.operations) text += " of " + std::to_string(*limits.operations);
  if (passed - found.length() > std::chrono::seconds{1})
    return text + " done, no reply for " + to_age_text(passed - found.length());
  return text + " done, " + std::to_string(std::llround(found.throughput())) + "/s, 99 % within " +
         to_milliseconds(found.all().quantile(990));
}

/// Returns an observer that shows the progress of a phase each second: in place on a terminal, or as lines with
/// --progress.
load::observer progress_of(const bench_options& options, std::string work, const pace& limits) {
  constexpr artillery::duration interval = std::chrono::seconds{1};
  if (limits.rate != 0) work += " at " + std::to_string(limits.rate) + "/s";
  if (options.prints_progress) output::print_message(work);
  return [&options, work, limits, interval, line = std::make_shared<progress_line>(), next = interval](
             const figures& found, artillery::duration passed) mutable {
    if (passed < next) return;
    next = (passed / interval + 1) * interval;
    const std::string text = work + ": " + progress_text(limits, found, passed);
    if (options.prints_progress) return output::print_message(text);
    line->show(text);
  };
}

void measure_each_rate(const bench_options& options, load& generator, run_outcome& into) {
  for (const std::uint64_t rate : options.rates.empty() ? std::vector<std::uint64_t>{0} : options.rates) {
    if (const pace warmup{rate, options.warmup}; options.warmup.count() != 0)
      into.ended_early = generator.run_workload(warmup, progress_of(options, "warming up", warmup)).ended_early;
    if (!into.ended_early.empty()) return;
    const pace measured{rate, options.length, options.operations};
    const double from = into.measured ? into.measured->from : unix_seconds();
    into.measurements.push_back(generator.measure(measured, progress_of(options, "measuring", measured)));
    into.measured = {from, unix_seconds()};
    figures& found = into.measurements.back();
    if (found.evicted_keys != 0 && !options.peer.allows_eviction)
      found.ended_early = "the server has evicted " + std::to_string(found.evicted_keys) +
                          " keys, also of other clients: its maxmemory settings have changed during the run";
    into.ended_early = found.ended_early;
    if (!into.ended_early.empty()) return;
  }
}

std::string explain_remains(const bench_options& options, const load& generator) {
  const std::string& prefix = generator.prefix();
  if (options.mix.follows_ycsb || !options.peer.address.empty() || generator.objects() == 0)
    return "Keys that begin with " + prefix + " may remain";
  return "The keys " + prefix + "0 to " + prefix + std::to_string(generator.objects() - 1) + " may remain in the chain";
}

void print_outcome(const bench_options& options, const run_outcome& outcome) {
  const nlohmann::json summary = summary_of(options, outcome);
  if (!options.prints_ycsb_summary) return output::print(options.common.format, summary, summary_text(summary));
  // YCSB's format has no place for guarantees and caveats.
  output::print_to_error(summary_text(summary));
  output::write(ycsb_summary(outcome));
}

/// Loads, measures and erases. Returns what went wrong, or an empty text.
std::string run_phases(const bench_options& options, load& generator, run_outcome& outcome) {
  outcome.loading = generator.fill(progress_of(options, "loading " + generator.prefix(),
                                               {.operations = std::max(options.objects, options.clients)}));
  outcome.ended_early = outcome.loading.ended_early;
  if (outcome.ended_early.empty()) measure_each_rate(options, generator, outcome);
  if (options.keeps_objects) {
    output::print_message("the keys that begin with " + generator.prefix() + " remain (--no-delete)");
    return outcome.ended_early;
  }
  const bool may_write_later = generator.awaits_replies();
  const figures erasing = generator.erase(progress_of(options, "erasing", {.operations = generator.objects()}));
  std::string problem = outcome.ended_early.empty() ? erasing.ended_early : outcome.ended_early;
  if (may_write_later || !erasing.ended_early.empty()) problem += '\n' + explain_remains(options, generator);
  return problem;
}

}  // namespace

exit_code run_bench(const bench_options& options) {
  for (const std::string& each : options.notes) output::print_message("note: " + each);
  require_memory(options, process_memory_limit());
  load generator{options, opener_of(options), [&options](const load& stopping) {
                   if (options.keeps_objects) return;
                   output::print_message("deleting the keys that begin with " + stopping.prefix() +
                                         "; another Ctrl-C leaves them");
                 }};
  // Ctrl-C also ends a program that reads the progress from a pipe. The objects must still be erased.
  const auto on_broken_pipe = std::signal(SIGPIPE, SIG_IGN);
  run_outcome outcome{.system = generator.describe(), .loading = {}, .prefix = generator.prefix()};
  if (const std::string& name = outcome.system.memory_file_system; !name.empty())
    output::print_message("warning: the agent's data is on a " + name +
                          ", so no write is durable. To measure durable writes, give it a --dir on a disk");
  std::string problem;
  try {
    problem = run_phases(options, generator, outcome);
  } catch (const std::exception& error) {
    const bool lacks_memory = dynamic_cast<const std::bad_alloc*>(&error) != nullptr;
    throw failure{exit_code::failed,
                  std::string{lacks_memory ? "out of memory: lower --value-size, --clients, --depth or --threads"
                                           : error.what()} +
                      "\nKeys that begin with " + generator.prefix() + " may remain"};
  }
  // Printing comes last: the process ends if nobody reads its output.
  std::signal(SIGPIPE, on_broken_pipe);
  if (outcome.loading.ended_early.empty()) print_outcome(options, outcome);
  if (!problem.empty()) throw failure{exit_code::failed, problem};
  return exit_code::done;
}

}  // namespace tool::bench
