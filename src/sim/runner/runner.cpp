#include "artillery/sim/runner.hpp"

#include <algorithm>
#include <atomic>
#include <limits>
#include <map>
#include <ostream>
#include <utility>

#include "sim/runner/corpus_file.hpp"
#include "sim/runner/parallel_runs.hpp"
#include "sim/runner/run_words.hpp"
#include "sim/runner/runner_arguments.hpp"
#include "sim/runner/shrink.hpp"
#include "sim/runner/trace_text.hpp"
#include "sim/runner/trial_state.hpp"
#include "sim/runner/violations.hpp"

namespace artillery::sim {
namespace running {
namespace {

constexpr int all_passed = 0;
constexpr int one_failed = 1;
constexpr int wrongly_used = 2;
constexpr std::size_t traced_bytes_max = 200;
constexpr std::size_t listed_faults_max = 20;

/// Escapes all bytes that are not printable ASCII.
std::string escaped(std::string_view text) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string shown;
  for (const char each : text.substr(0, traced_bytes_max)) {
    const auto code = static_cast<unsigned char>(each);
    shown += code >= ' ' && code <= '~' ? std::string(1, each)
                                        : std::string{'\\', 'x', digits[code >> 4U], digits[code & 15U]};
  }
  return text.size() > traced_bytes_max ? shown + "... (" + std::to_string(text.size()) + " bytes)" : shown;
}

struct finished_trial {
  run_result result;
  std::uint64_t events = 0;
  std::uint64_t operations = 0;
  duration lasted{};
  std::optional<std::size_t> nodes;
  std::vector<std::string> faults;

  [[nodiscard]] bool has_failed() const noexcept { return !result.violations.empty(); }
  [[nodiscard]] const std::string& violation() const { return result.violations.front(); }
};

class trial_runner {
public:
  trial_runner(const std::function<void(trial&)>& test, std::string program, runner_arguments given, std::ostream& out,
               const runner_options& options)
      : test_{test},
        program_{std::move(program)},
        given_{std::move(given)},
        out_{out},
        options_{options},
        corpus_{given_.corpus.value_or(options.corpus)} {}

  int run() {
    if (given_.seed) return run_one();
    return passes_corpus() ? run_many() : one_failed;
  }

private:
  [[nodiscard]] finished_trial perform(std::uint64_t seed, const run_options& fixed) const {
    trial::state state{seed, fixed, options_.events_max};
    state.world.watch(fixed.watch);
    const time_point began = state.world.now();
    finished_trial done;
    trial handle{state};
    done.result = guarded([&] {
      test_(handle);
      return run_result{};
    });
    if (done.has_failed()) done.result.violations = {state.stamped(done.violation())};
    if (state.violation) done.result.violations = {*state.violation};
    done.result.trace_hash = state.world.trace_hash();
    done.result.choices = state.choices;
    done.events = state.world.counters().events;
    done.operations = state.operations;
    done.lasted = state.world.now() - began;
    done.nodes = state.nodes;
    done.faults = state.faults;
    done.result.counters.assign(state.counters.begin(), state.counters.end());
    done.result.counters.emplace_back("events", done.events);
    done.result.counters.emplace_back("faults", done.faults.size());
    done.result.counters.emplace_back("operations", done.operations);
    state.world = world{seed};  // the programs end while `handle` exists
    return done;
  }

  [[nodiscard]] static std::string words_of_run(std::uint64_t seed, const run_options& fixed) {
    return "--seed " + std::to_string(seed) + words_of(fixed);
  }

  void check_nodes(const finished_trial& done) const {
    const auto wanted = given_.fixed.nodes;
    if (!wanted || wanted == done.nodes || (!done.nodes && done.has_failed())) return;
    throw wrong_use{"invalid --nodes '" + std::to_string(*wanted) + "': " +
                    (done.nodes ? "the nearest number that the test allows is " + std::to_string(*done.nodes)
                                : std::string{"the test does not call trial::nodes"})};
  }

  [[nodiscard]] watcher tracer() const {
    const auto text_of = [this](const trace_event& what, const trace_text::envelope&) {
      return options_.describe ? options_.describe(what.message) : escaped(as_text(what.message));
    };
    const auto name_of = [](host which) { return "h" + std::to_string(which); };
    return [this, text = trace_text{{name_of, text_of}}](const trace_event& what) mutable {
      out_ << what.at.time_since_epoch() / std::chrono::microseconds{1} << " us  " << text.line_of(what) << std::endl;
    };
  }

  int run_one() {
    const std::uint64_t seed = *given_.seed;
    run_options fixed = given_.fixed;
    if (given_.traces) fixed.watch = tracer();
    const finished_trial done = perform(seed, fixed);
    check_nodes(done);
    if (done.has_failed() && given_.shrinks) return report_failure(seed, done.result);
    out_ << "seed " << seed << (done.has_failed() ? " fails: " + done.violation() : " passes") << '\n';
    if (done.has_failed()) list_faults(done);
    out_ << "  events=" << done.events << " trace_hash=" << hash_text(done.result.trace_hash) << '\n';
    return done.has_failed() ? one_failed : all_passed;
  }

  [[nodiscard]] std::vector<runner_arguments> read_corpus() const {
    std::vector<corpus_entry> entries;
    const std::error_code error = corpus_.empty() ? std::error_code{} : read_corpus_entries(corpus_, entries);
    if (error == std::errc::no_such_file_or_directory) {
      out_ << "the corpus " << corpus_ << " does not exist yet; the first failure creates it\n";
    } else if (error) {
      throw wrong_use{"cannot read the corpus " + corpus_ + ": " + error.message()};
    }
    std::vector<runner_arguments> runs;
    for (const corpus_entry& each : entries) {
      try {
        runs.push_back(parse_runner_arguments(each.words));
        if (!runs.back().seed) throw wrong_use{"--seed is missing"};
      } catch (const wrong_use& wrong) {
        throw wrong_use{corpus_ + ":" + std::to_string(each.number) + ": " + wrong.what()};
      }
    }
    return runs;
  }

  bool passes_corpus() {
    const std::vector<runner_arguments> runs = read_corpus();
    if (runs.empty() && given_.seeds == std::uint64_t{0})
      throw wrong_use{"nothing to run: --seeds is 0, and there is no corpus with runs"};
    bool passes = true;
    for (const runner_arguments& each : runs) {
      const finished_trial done = perform(*each.seed, each.fixed);
      if (!done.has_failed()) continue;
      passes = false;
      out_ << "seed " << *each.seed << " of the corpus fails: " << done.violation() << '\n';
      print_replay(*each.seed, each.fixed);
    }
    if (passes && !runs.empty()) out_ << "the corpus passes: runs=" << runs.size() << '\n';
    return passes;
  }

  int run_many() {
    const std::uint64_t first = given_.first.value_or(1);
    const std::uint64_t count =
        given_.seeds.value_or(given_.within ? std::numeric_limits<std::uint64_t>::max() - first : options_.seeds);
    if (count == 0) return all_passed;
    const auto is_late = time_limit(given_.within.value_or(duration::max()));
    const finished_trial sample = perform(first, given_.fixed);
    check_nodes(sample);
    if (sample.has_failed()) return report_failure(first, sample.result);
    std::atomic<bool> has_failed{false};
    std::pair<std::uint64_t, run_result> failure;
    std::map<std::string, std::uint64_t> sums;
    std::uint64_t passed = 0;
    std::atomic<bool> has_begun{false};  // one seed runs even if the time is over
    const auto take = [&](std::uint64_t at, const run_result& result) {
      if (has_failed) return;
      if (given_.prints_hashes) out_ << "seed " << first + at << ' ' << hash_text(result.trace_hash) << std::endl;
      if (!result.violations.empty() || (at == 0 && result.trace_hash != sample.result.trace_hash)) {
        failure = {first + at, result};
        has_failed = true;
      }
      for (const auto& [name, amount] : result.counters) sums[name] += amount;
      ++passed;
    };
    run_in_parallel({count, static_cast<unsigned>(given_.jobs.value_or(usable_processors())),
                     [&] { return has_begun.exchange(true) && (has_failed || is_late()); },
                     [&](std::uint64_t at) { return perform(first + at, given_.fixed).result; }, take});
    if (has_failed) return report_failure(failure.first, failure.second);
    out_ << "all seeds from " << first << " to " << first + passed - 1 << " pass:";
    for (const auto& [name, sum] : sums) out_ << ' ' << name << '=' << sum;
    out_ << '\n';
    return all_passed;
  }

  int report_failure(std::uint64_t seed, const run_result& seen) {
    if (!seen.violations.empty()) out_ << "seed " << seed << " fails: " << seen.violations.front() << std::endl;
    const finished_trial again = perform(seed, given_.fixed);
    if (again.has_failed() && again.result.violations == seen.violations && again.result.trace_hash == seen.trace_hash)
      return shrink_failure(seed, again);
    out_ << "seed " << seed << " is not deterministic: two runs differ. Look for clocks, random numbers without the "
         << "seed, addresses, uninitialised bytes, and variables that trials share\n";
    print_replay(seed, given_.fixed);
    return one_failed;
  }

  int shrink_failure(std::uint64_t seed, const finished_trial& whole) {
    const std::string invariant = invariant_of(whole.violation());
    const auto try_it = [&](const run_options& fixed) -> std::optional<run_size> {
      const finished_trial done = perform(seed, fixed);
      if (!done.has_failed() || invariant_of(done.violation()) != invariant) return std::nullopt;
      return run_size{done.events, done.result.choices};
    };
    const auto is_late = time_limit(options_.shrink_time_max);
    // Without this limit, the shrinker could remove all early faults in favour of a later failure.
    run_options start = given_.fixed;
    const duration reached = std::chrono::floor<std::chrono::milliseconds>(whole.lasted) + std::chrono::milliseconds{1};
    if (!start.time && whole.result.choices != 0 && reached <= std::chrono::hours{24}) start.time = reached;
    if (!try_it(start)) start = given_.fixed;
    shrinker smaller{start, {whole.events, whole.result.choices}, try_it, is_late};
    smaller.shrink();
    run_options fixed = smaller.smallest();
    finished_trial least = perform(seed, fixed);
    if (fixed.nodes) fixed.nodes = least.nodes;  // the test may have raised it
    if (!least.has_failed()) least = whole;      // only if the test is not deterministic
    out_ << "shrunk in " << smaller.attempts() << " runs" << (is_late() ? ", until the time was over" : "")
         << ": events " << whole.events << " -> " << least.events << ", faults " << whole.faults.size() << " -> "
         << least.faults.size() << ", operations " << whole.operations << " -> " << least.operations << '\n';
    list_faults(least);
    out_ << "  " << least.violation() << '\n';
    print_replay(seed, fixed);
    keep(seed, fixed, least.violation());
    return one_failed;
  }

  void keep(std::uint64_t seed, const run_options& fixed, const std::string& violation) {
    if (corpus_.empty()) return;
    const std::string words = words_of_run(seed, fixed);
    std::vector<corpus_entry> entries;
    static_cast<void>(read_corpus_entries(corpus_, entries));  // writing reports the error
    for (const corpus_entry& each : entries) {
      std::string known;
      for (const std::string& word : each.words) known += (known.empty() ? "" : " ") + word;
      if (known == words) return;
    }
    const std::error_code error = append_corpus_line(corpus_, corpus_line_of(words, violation));
    out_ << (error ? "cannot write to the corpus " + corpus_ + ": " + error.message() : "added to " + corpus_) << '\n';
  }

  void list_faults(const finished_trial& done) {
    const std::size_t hidden = done.faults.size() - std::min(done.faults.size(), listed_faults_max);
    if (hidden != 0) out_ << "  (" << hidden << " earlier faults)\n";
    for (std::size_t i = hidden; i < done.faults.size(); ++i) out_ << "  " << done.faults[i] << '\n';
  }

  void print_replay(std::uint64_t seed, const run_options& fixed) {
    out_ << "replay: " << program_ << ' ' << words_of_run(seed, fixed) << " --trace\n";
  }

  const std::function<void(trial&)>& test_;
  std::string program_;
  runner_arguments given_;
  std::ostream& out_;
  const runner_options& options_;
  std::string corpus_;
};

}  // namespace
}  // namespace running

int run_trials(const std::function<void(trial&)>& test, const std::vector<std::string>& words, std::ostream& out,
               const runner_options& options) {
  const std::string name = words.empty() ? "test" : words.front();
  int code = running::all_passed;
  try {
    if (name.starts_with("--")) throw running::wrong_use{"the first word must name the program, and options follow it"};
    auto given = running::parse_runner_arguments(std::span{words}.subspan(words.empty() ? 0 : 1));
    if (given.wants_help) {
      out << running::runner_help(name, options);
    } else {
      code = running::trial_runner{test, name, std::move(given), out, options}.run();
    }
  } catch (const running::wrong_use& wrong) {
    out << name << ": " << wrong.what() << '\n';
    code = running::wrongly_used;
  }
  out.flush();
  return code;
}

int run_trials(const std::function<void(trial&)>& test, int argc, const char* const* argv, std::ostream& out,
               const runner_options& options) {
  return run_trials(test, std::vector<std::string>(argv, argv + argc), out, options);
}

}  // namespace artillery::sim
