#include "sim/runner/runner_arguments.hpp"

#include <limits>
#include <set>

#include "sim/runner/run_words.hpp"

namespace artillery::sim::running {
namespace {

constexpr std::uint64_t any_number = std::numeric_limits<std::uint64_t>::max();
constexpr std::uint64_t runner_seeds_max = 1'000'000'000'000;
constexpr std::uint64_t runner_jobs_max = 1024;

/// One option with its value, as `--name value` or `--name=value`.
class given_option {
public:
  given_option(std::span<const std::string> words, std::size_t& next) : words_{words}, next_{next} {
    const std::string& word = words_[next_++];
    name = word.substr(0, word.find('='));
    if (name != word) attached_ = word.substr(name.size() + 1);
  }

  [[nodiscard]] bool flag() const {
    if (attached_) throw wrong_use{name + " takes no value"};
    return true;
  }
  template <class Parse>
  [[nodiscard]] auto value(const Parse& parse, const std::string& expected) {
    if (!attached_ && (next_ == words_.size() || words_[next_].starts_with("--")))
      throw wrong_use{name + " needs a value: expected " + expected};
    const std::string text = attached_ ? *attached_ : words_[next_++];
    const auto parsed = parse(text);
    if (!parsed) throw wrong_use{"invalid " + name + " '" + text + "': expected " + expected};
    return *parsed;
  }
  [[nodiscard]] std::uint64_t number(std::uint64_t low, std::uint64_t high) {
    const auto parse = [&](const std::string& text) {
      const auto parsed = parse_count(text);
      return parsed && *parsed >= low && *parsed <= high ? parsed : std::nullopt;
    };
    return value(parse, "a number from " + std::to_string(low) + " to " + std::to_string(high));
  }
  [[nodiscard]] duration time() { return value(parse_time, "a time of at most 24h, such as 500ms, 30s or 5m"); }

  std::string name;

private:
  std::span<const std::string> words_;
  std::size_t& next_;
  std::optional<std::string> attached_;
};

void take_option(given_option& option, runner_arguments& into) {
  const std::string& name = option.name;
  if (name == "--seed") {
    into.seed = option.number(0, any_number);
  } else if (name == "--seeds") {
    into.seeds = option.number(0, runner_seeds_max);
  } else if (name == "--first") {
    into.first = option.number(0, any_number - runner_seeds_max);
  } else if (name == "--jobs") {
    into.jobs = option.number(1, runner_jobs_max);
  } else if (name == "--within") {
    into.within = option.time();
  } else if (name == "--corpus") {
    into.corpus = option.value([](const std::string& text) { return std::optional{text}; }, "a file");
  } else if (name == "--faults") {
    into.fixed.families = option.value(parse_families, known_families());
  } else if (name == "--nodes") {
    into.fixed.nodes = static_cast<std::size_t>(option.number(0, 1'000'000));
  } else if (name == "--time") {
    into.fixed.time = option.time();
  } else if (name == "--operations") {
    into.fixed.operations = static_cast<std::uint32_t>(option.number(0, std::numeric_limits<std::uint32_t>::max()));
  } else if (name == "--without") {
    into.fixed.without = option.value(parse_numbers, "numbers and ranges, such as 3,7-9");
  } else if (name == "--trace") {
    into.traces = option.flag();
  } else if (name == "--shrink") {
    into.shrinks = option.flag();
  } else if (name == "--hashes") {
    into.prints_hashes = option.flag();
  } else if (name == "--help" || name == "-h") {
    into.wants_help = option.flag();
  } else {
    throw wrong_use{"unknown option '" + name + "': --help lists the options"};
  }
}

}  // namespace

runner_arguments parse_runner_arguments(std::span<const std::string> words) {
  runner_arguments given;
  std::set<std::string> names;
  for (std::size_t next = 0; next < words.size();) {
    given_option option{words, next};
    take_option(option, given);
    if (!names.insert(option.name).second) throw wrong_use{option.name + " is given twice"};
  }
  for (const char* const name : {"--trace", "--shrink", "--without"}) {
    if (names.contains(name) && !given.seed)
      throw wrong_use{std::string{name} + " works with one seed only: add --seed, such as --seed 17"};
  }
  for (const char* const name : {"--seeds", "--first", "--within"}) {
    if (names.contains(name) && given.seed) throw wrong_use{std::string{name} + " excludes --seed: give one of them"};
  }
  return given;
}

std::string runner_help(const std::string& program, const runner_options& options) {
  return "Usage: " + program + R"( [options]
Runs a simulated test with many seeds. The first seed that fails is shrunk and added to the corpus.

  --seeds N        Number of seeds (default: )" +
         std::to_string(options.seeds) + R"(); 0 runs only the corpus
  --first N        The first seed (default: 1)
  --within TIME    Start no seed after this real time, such as 5m; without --seeds, run until then
  --jobs N         Number of runs at the same time (default: all processors)
  --corpus FILE    Runs that failed once; they run first (default: )" +
         (options.corpus.empty() ? "none" : options.corpus) + R"()
  --hashes         Print the trace hash of every seed
  --seed N         Run only this seed
  --trace          With --seed: print every message, timer and fault
  --shrink         With --seed: shrink the failure, and add it to the corpus

Options that make a run smaller:
  --faults NAMES   Allow only these families, separated by commas
  --nodes N        Number of nodes, in place of the drawn one
  --time TIME      End the faults and operations after this simulated time
  --operations N   Perform only the first N operations
  --without LIST   With --seed: leave out these faults and operations, such as 3,7-9

Families of faults: )" +
         known_families() + R"(
Exit code: 0 if all runs pass, 1 if one fails, 2 if the command line or the corpus is invalid.
)";
}

}  // namespace artillery::sim::running
