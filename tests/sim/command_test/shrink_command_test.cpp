#include <utility>

#include "catch.hpp"
#include "made_up_room.hpp"
#include "run_words.hpp"

using Catch::Contains;
using Catch::StartsWith;
using made_up::command;

namespace {

/// The kind of simulation after its bug was fixed.
simulator::room mended() {
  simulator::room sound = made_up::room();
  sound.run = [](std::uint64_t, const artillery::sim::run_options& options) { return made_up::run(10, options); };
  return sound;
}

}  // namespace

TEST_CASE("the shrink command minimises a failing run, and the result still has the same violation", "[simulator]") {
  const auto said = command({"shrink", "made-up", "--seed", "17"});
  CHECK(said.code == 0);
  CHECK_THAT(said.out, StartsWith("seed 17: 12 us: a write is lost: that of client 17\nsim shrink made-up: attempts="));
  CHECK_THAT(said.out, Contains(" events=1116 -> 8 choices=16 -> 2\n"));
  const std::string replay = made_up::line_behind(said.out, "replay: ");
  CHECK(replay ==
        "./dev sim made-up --seed 17 --faults crash --nodes 2 --time 0s --operations 3 --without 0-4,6-10,12-15");

  // Smaller runs of this seed still have a stale read, but the seed was shrunk for the lost write.
  const auto again = command(made_up::words_behind_dev_sim(replay));
  CHECK(again.code == 1);
  CHECK_THAT(again.out, Contains("a write is lost"));
}

TEST_CASE("the shrink command rejects a run without violations", "[simulator]") {
  const auto said = command({"shrink", "made-up", "--seed", "17", "--faults", "none", "--without", "5"}, {mended()});
  CHECK(said.code == 1);
  CHECK(said.err ==
        "sim: nothing to shrink, this run does not fail: ./dev sim made-up --seed 17 --faults none --without 5\n");
}

TEST_CASE("the shrink command runs equal draws only once, if they describe the whole run", "[simulator]") {
  simulator::room described = made_up::room();
  std::uint64_t runs = 0;
  described.run = [&runs](std::uint64_t seed, const artillery::sim::run_options& options) {
    ++runs;
    artillery::sim::run_options effective;
    effective.without = options.without;
    return made_up::run(seed, effective);
  };
  described.describe = [](std::uint64_t, const artillery::sim::run_options& options) -> simulator::drawn {
    return {{"without", simulator::numbers_text(options.without)}};
  };
  const std::string usual = command({"shrink", "made-up", "--seed", "17"}, {described}).out;
  const std::uint64_t usual_runs = std::exchange(runs, 0);
  described.describes_all = true;
  CHECK(command({"shrink", "made-up", "--seed", "17"}, {described}).out == usual);
  CHECK(runs < usual_runs / 2);
}
