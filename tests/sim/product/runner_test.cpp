#include "artillery/sim/runner.hpp"

#include <atomic>
#include <set>
#include <sstream>

#include "catch.hpp"
#include "sim/product/scratch_folder.hpp"

namespace runner_test {

using namespace artillery;
using namespace std::chrono_literals;

struct report {
  int code = 0;
  std::string text;
  [[nodiscard]] bool has(const std::string& part) const { return text.find(part) != std::string::npos; }
  /// The options of the command that replays the failure, with `--trace`.
  [[nodiscard]] std::string replay() const {
    const std::size_t begin = text.find("replay: test ") + 13;
    return text.substr(begin, text.find('\n', begin) - begin);
  }
};

report run(const std::function<void(sim::trial&)>& test, const std::string& line, sim::runner_options options = {}) {
  std::istringstream in{"test " + line};
  std::ostringstream out;
  options.seeds = 20;
  const int code =
      sim::run_trials(test, std::vector<std::string>{std::istream_iterator<std::string>{in}, {}}, out, options);
  UNSCOPED_INFO(line << "\n" << out.str().substr(0, 2000));
  return {code, out.str()};
}

/// Greets the first host ten times a second, and keeps a number in memory only.
struct forgetful final : sim::program {
  void start(time_point now, network_effects&) override { next = now; }
  void receive(const connection&, const bytes&, time_point, network_effects&) override { ++received; }
  void expire(time_point now, network_effects& out) override {
    out.send(connection::datagram(endpoint::v4(10, 0, 0, 1, 1)), as_bytes("hi\n\x1b"));
    next = now + 100ms;
  }
  [[nodiscard]] std::optional<time_point> next_deadline() const override { return next; }
  time_point next;
  int received = 0;
  bool is_set = false;
};

void add_hosts(sim::trial& trial) {
  for (std::size_t i = 0, count = trial.nodes(2, 6); i < count; ++i) {
    trial.add(endpoint::v4(10, 0, 0, 1, static_cast<std::uint16_t>(i + 1)),
              [](std::uint64_t) { return std::make_unique<forgetful>(); });
  }
}

void passing(sim::trial& trial) {
  add_hosts(trial);
  trial.run_with_faults(2s, {.families = "all", .length_max = 500ms});
  trial.count("runs");
}

/// Fails if the first host crashes after an operation.
void losing(sim::trial& trial) {
  add_hosts(trial);
  bool was_set = false;
  trial.schedule_operations(20, 2s, [&](std::uint64_t, std::uint64_t) {
    trial.call<forgetful>(0, [&](forgetful& on, time_point, network_effects&) { was_set = on.is_set = true; });
  });
  trial.always([&] {
    const forgetful* const first = trial.running<forgetful>(0);
    trial.check(first == nullptr || first->is_set == was_set,
                "the number is lost: of seed " + std::to_string(trial.seed()));
  });
  trial.run_with_faults(2s, {.length_max = 500ms});
  trial.run_for(1s);
}

TEST_CASE("the runner gives the same report with one job and with several") {
  const report alone = run(passing, "--jobs 1 --hashes --first=5");
  CHECK(alone.code == 0);
  CHECK(alone.has("all seeds from 5 to 24 pass:"));
  CHECK(alone.has(" runs=20"));
  CHECK(run(passing, "--jobs 4 --hashes --first 5").text == alone.text);
  CHECK(run(losing, "--jobs 4 --seeds 100").text == run(losing, "--jobs 1 --seeds 100").text);
  CHECK(run(passing, "--within 0s").has("all seeds from 1 to 1 pass:"));
}

TEST_CASE("the runner shrinks a failure to its cause, and prints a command that replays it") {
  const report found = run(losing, "--seeds 100");
  REQUIRE(found.code == 1);
  CHECK(found.has(" -> 1, operations "));
  CHECK(found.has(" -> 1\n"));
  CHECK(found.has("--faults crash"));
  const report replayed = run(losing, found.replay());
  CHECK(replayed.code == 1);
  CHECK(replayed.has(" fails: "));
  CHECK(replayed.has("h1 -> h0  hi\\x0a\\x1b\n"));
  CHECK(run(losing, found.replay(), {.describe = [](bytes_view) { return "greeting"; }}).has("h1 -> h0  greeting\n"));
  CHECK(run(losing, "--seeds 100 --faults loss,partition,pause").code == 0);
}

TEST_CASE("the runner keeps a failure once in the corpus, and runs the corpus first") {
  const sim_product::scratch_folder folder;
  const std::string corpus = "--corpus " + folder.path + "/seeds";
  CHECK(run(passing, corpus).has("does not exist yet"));
  folder.write("seeds", "# no newline follows");
  const report found = run(losing, "--seeds 100 " + corpus);
  const std::string kept = folder.read("seeds");
  CHECK(kept.starts_with("# no newline follows\n--seed "));
  CHECK(run(losing, "--seeds 0 " + corpus).has("of the corpus fails: "));
  CHECK(run(losing, found.replay() + " --shrink " + corpus).code == 1);
  CHECK(folder.read("seeds") == kept);
  CHECK(run(passing, "--seeds 0 " + corpus).text == "the corpus passes: runs=1\n");
  CHECK(run(losing, "--seeds 100 --corpus " + folder.path + "/none/seeds").has("cannot write to the corpus"));
  CHECK(run(passing, "--corpus " + folder.path).has("cannot read the corpus"));
  folder.write("seeds", "--seed 1\r\n\n--faults loss\n");
  const report refused = run(passing, corpus);
  CHECK(refused.code == 2);
  CHECK(refused.has("/seeds:3: --seed is missing"));
}

TEST_CASE("the runner refuses a wrong command line, and says what it expects") {
  const std::vector<std::pair<std::string, std::string>> lines{
      {"--sed 1", "unknown option '--sed'"},
      {"17", "unknown option '17'"},
      {"--seed", "--seed needs a value"},
      {"--seed --trace", "--seed needs a value"},
      {"--seed -1", "invalid --seed '-1': expected a number from 0 to"},
      {"--seed=", "invalid --seed ''"},
      {"--seed 18446744073709551616", "invalid --seed"},
      {"--seed 1x", "invalid --seed"},
      {"--seed 1 --seed 2", "--seed is given twice"},
      {"--seed 1 --seeds 2", "--seeds excludes --seed"},
      {"--seed 1 --trace=yes", "--trace takes no value"},
      {"--seed 1 --without 5-3", "invalid --without"},
      {"--seed 1 --without 0-18446744073709551615", "invalid --without"},
      {"--trace", "add --seed"},
      {"--seeds 0", "nothing to run"},
      {"--first 18446744073709551615", "invalid --first"},
      {"--jobs 0", "expected a number from 1 to 1024"},
      {"--faults loss,", "some of: loss"},
      {"--time 5", "such as 500ms"},
      {"--within 99999999999999h", "at most 24h"},
      {"--nodes 9", "the nearest number that the test allows is 6"}};
  for (const auto& [line, expected] : lines) {
    const report refused = run(passing, line);
    CHECK((refused.code == 2 && refused.has(expected)));
  }
  CHECK(run(passing, "--seed 18446744073709551615 --without 18446744073709551615").code == 0);
  CHECK(run(passing, "--help").has("Usage: test [options]"));
}

TEST_CASE("the runner reports a test that is not deterministic, whether it fails or not") {
  std::atomic<std::uint64_t> runs{0};
  const report differs = run([&](sim::trial& trial) { trial.world().note("run", ++runs); }, "");
  CHECK((differs.code == 1 && differs.has("seed 1 is not deterministic")));
  runs = 0;
  const report flaky = run([&](sim::trial& trial) { trial.check(trial.seed() != 7 || ++runs > 1, "once"); }, "");
  CHECK((flaky.code == 1 && flaky.has("seed 7 is not deterministic") && !flaky.has("shrunk")));
}

TEST_CASE("exceptions, endless runs and mistakes in the test fail a trial") {
  const auto fails_with = [](const std::string& expected, const std::function<void(sim::trial&)>& test) {
    const report found = run(test, "--seed 1", {.events_max = 1000});
    CHECK((found.code == 1 && found.has(expected)));
  };
  fails_with("not derived from std::exception", [](sim::trial&) { throw 1; });
  fails_with("has no hosts", [](sim::trial& trial) { trial.run_with_faults(1s); });
  fails_with("invalid fault_plan::families 'los'", [](sim::trial& trial) { trial.run_with_faults(1s, {"los"}); });
  fails_with("there is no host 0", [](sim::trial& trial) { static_cast<void>(trial.running<forgetful>(0)); });
  fails_with("low is above high", [](sim::trial& trial) { static_cast<void>(trial.nodes(3, 2)); });
  fails_with("too many events", [](sim::trial& trial) {
    add_hosts(trial);
    trial.run_for(24h);
  });
  fails_with("swallowed", [](sim::trial& trial) {
    try {
      trial.fail("swallowed");
    } catch (...) {
    }
  });
}

TEST_CASE("drawn faults are of every kind, and all end with their phase") {
  std::set<sim::trace_event::kind> seen;
  const auto test = [&](sim::trial& trial) {
    add_hosts(trial);
    sim::world& world = trial.world();
    world.watch([&](const sim::trace_event& what) { seen.insert(what.what); });
    trial.run_with_faults(1s, {.length_max = 500ms});
    const std::uint64_t crashes = world.counters().crashes;
    for (sim::host each = 0; each < world.hosts(); ++each)
      trial.check(world.is_up(each) && !world.is_paused(each), "a host does not run");
    trial.run_for(1s);
    const std::uint64_t lost = world.counters().datagrams_lost;
    trial.run_for(1s);
    trial.check(world.counters().crashes == crashes && world.counters().datagrams_lost == lost, "a fault goes on");
  };
  CHECK(run(test, "--jobs 1 --seeds 100").code == 0);
  using kind = sim::trace_event::kind;
  for (const kind each :
       {kind::lost, kind::crash, kind::power_off, kind::pause, kind::suspend, kind::cut, kind::hold, kind::partition})
    CHECK(seen.contains(each));
}

}  // namespace runner_test
