#include <fstream>
#include <iterator>

#include "catch.hpp"
#include "made_up_room.hpp"
#include "support/scratch_directory.hpp"

using Catch::Contains;
using Catch::StartsWith;
using made_up::command;

namespace {

namespace sim = artillery::sim;
using kind = sim::trace_event::kind;

/// A kind of simulation whose seeds draw a number of cards, and whose runs have four events.
simulator::room with_words() {
  simulator::room room = made_up::room();
  room.describe = [](std::uint64_t seed, const sim::run_options& options) -> simulator::drawn {
    return {{"cards", std::to_string(seed % 10)}, {"nodes", std::to_string(options.nodes.value_or(5))}};
  };
  room.words = [](std::uint64_t, const sim::run_options&) -> simulator::room_words {
    return {.name_of = [](sim::host which) { return std::string(1, static_cast<char>('a' + which)); },
            .text_of = [](const artillery::scenarios::utterance& said) { return std::string{said.message.text()}; }};
  };
  room.run = [](std::uint64_t seed, const sim::run_options& options) {
    const artillery::time_point now{std::chrono::milliseconds{7}};
    const auto tell = [&](sim::trace_event what) {
      what.at = now;
      if (options.watch) options.watch(what);
    };
    const auto stream = artillery::connection::stream(2);
    tell({.what = kind::pause, .where = 1});
    tell({.what = kind::link, .where = 1, .other = 0, .on = stream, .state = artillery::link_state::up});
    tell({.what = kind::frame, .where = 1, .other = 0, .on = stream, .message = artillery::as_bytes("a card\n")});
    tell({.what = kind::lost, .where = 1, .other = 0, .message = artillery::as_bytes("another")});
    return made_up::run(seed, options);
  };
  return room;
}

constexpr const char* trace =
    "7000 us  b: process pauses\n"
    "7000 us  b: stream from a opens\n"
    "7000 us  a => b  a card\\x0a\n"
    "7000 us  b -> a  another   (lost)\n";

std::string text_of(const std::string& file) {
  std::ifstream stream{file};
  return {std::istreambuf_iterator<char>{stream}, {}};
}

}  // namespace

TEST_CASE("running a single seed prints the parameters that are drawn from it", "[simulator]") {
  const auto said = command({"made-up", "--seed", "23", "--nodes", "3"}, {with_words()});
  CHECK(said.code == 0);
  CHECK_THAT(said.out, StartsWith("random choices of seed 23 (hash ") &&
                           Contains("):\n  cards  3\n  nodes  3\nseed 23: passed, trace "));
  CHECK_THAT(said.out, Contains(", 16 choices that --without can leave out\n"));
  CHECK_THAT(command({"made-up", "--seed", "23,24"}, {with_words()}).out, !Contains("choices"));
  CHECK_THAT(command({"made-up", "--seed", "23", "-o", "json"}, {with_words()}).out, StartsWith("{"));
}

TEST_CASE("the option --trace prints every event of a run, one per line", "[simulator]") {
  const auto said = command({"made-up", "--seed", "23", "--trace"}, {with_words()});
  CHECK(said.code == 0);
  CHECK_THAT(said.out, Contains("  nodes  5\n" + std::string{trace} + "seed 23: passed, "));
}

TEST_CASE("the option --trace with a file name writes the events to that file, or fails if it cannot", "[simulator]") {
  const support::scratch_directory folder;
  const std::string file = folder.file("run.txt");
  const auto said = command({"made-up", "--seed", "25", "--trace", file}, {with_words()});
  CHECK(said.code == 1);  // the run has a violation, and is traced nevertheless
  CHECK(text_of(file) == trace);
  CHECK_THAT(said.out, !Contains("process pauses"));

  const auto nowhere = command({"made-up", "--seed", "23", "--trace", folder.file("none/run.txt")}, {with_words()});
  CHECK(nowhere.code == 1);
  CHECK_THAT(nowhere.err, Contains("cannot write to "));
}

TEST_CASE("the option --trace is rejected for several seeds, and for JSON output unless it names a file",
          "[simulator]") {
  const auto many = command({"made-up", "--seeds", "3", "--trace"}, {with_words()});
  CHECK(many.code == 2);
  CHECK_THAT(many.err, Contains("--trace") && Contains("--seed 17"));
  const auto mixed = command({"made-up", "--seed", "3", "-o", "json", "--trace"}, {with_words()});
  CHECK(mixed.code == 2);
  CHECK_THAT(mixed.err, Contains("--trace") && Contains("--trace run.txt"));
}
