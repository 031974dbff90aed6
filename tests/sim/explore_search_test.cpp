// Tests of the explorer itself, with set-ups so small that the result is known.
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/state_hash.hpp"
#include "catch.hpp"
#include "worlds/explorer/explore_search.hpp"

using namespace artillery;

namespace {

/// Two processes that each read a number, add one, and write it back. The result is correct only if neither process
/// runs between the two steps of the other.
struct two_counters {
  struct state {
    unsigned shared = 0;
    std::array<unsigned, 2> seen{};
    std::array<unsigned, 2> steps{};
  };
  bool locks = false;

  [[nodiscard]] state initial() const { return {}; }
  void choices(const state& at, std::vector<sim::explore_choice>& out) const {
    for (std::uint8_t process = 0; process < 2; ++process) {
      const bool barred = locks && at.steps[1U - process] == 1;
      if (at.steps[process] < 2 && !barred) out.push_back({sim::explore_choice::kind::step, process});
    }
  }
  [[nodiscard]] std::optional<std::string> apply(state& at, const sim::explore_choice& choice) const {
    if (at.steps[choice.place]++ == 0) {
      at.seen[choice.place] = at.shared;
    } else {
      at.shared = at.seen[choice.place] + 1;
    }
    return std::nullopt;
  }
  [[nodiscard]] std::optional<std::string> check_end(const state& at) const {
    return at.shared == 2 ? std::nullopt : std::optional<std::string>{"an addition is lost"};
  }
  [[nodiscard]] std::uint64_t hash(const state& at) const {
    detail::state_hash into;
    for (const unsigned each : {at.shared, at.seen[0], at.seen[1], at.steps[0], at.steps[1]}) into.add(each);
    return into.value();
  }
  [[nodiscard]] std::string describe(const state& at, const sim::explore_choice& choice) const {
    return std::to_string(choice.place) + (at.steps[choice.place] == 0 ? " reads" : " writes");
  }
};

}  // namespace

TEST_CASE("the explorer finds a race condition, and reports a shortest trace that shows it", "[sim][explore]") {
  const auto report = sim::explore(two_counters{}, {});
  REQUIRE(report.found);
  CHECK(report.found->what == "an addition is lost");
  CHECK(report.found->trace.size() == 4);
  CHECK(!report.complete);
}

TEST_CASE("the explorer visits each state of a correct model exactly once", "[sim][explore]") {
  const auto report = sim::explore(two_counters{.locks = true}, {});
  CHECK(!report.found);
  CHECK(report.complete);
  // Start; one process has read (2 states); it is done (2); the other has read, too (2); both are done (2).
  CHECK(report.states == 9);
  CHECK(report.transitions == 8);
  CHECK(report.ends == 2);
  CHECK(report.depth == 4);
  CHECK(report.choices[static_cast<std::size_t>(sim::explore_choice::kind::step)] == 8);
}

TEST_CASE("with a bound on deviations the explorer tries only schedules close to the default one", "[sim][explore]") {
  const auto plain = sim::explore(two_counters{}, {.deviations_max = 0});
  CHECK(!plain.found);
  CHECK(plain.transitions == 4);
  const auto near = sim::explore(two_counters{}, {.deviations_max = 1});
  REQUIRE(near.found);
  CHECK(near.found->trace.size() == 4);
}

TEST_CASE("an exploration that reaches its state limit is not reported as complete", "[sim][explore]") {
  const auto report = sim::explore(two_counters{.locks = true}, {.states_max = 3});
  CHECK(!report.complete);
  CHECK(!report.found);
}

TEST_CASE("the table of visited states keeps all entries when it grows", "[sim][explore]") {
  sim::explore_table table{true};
  for (std::uint64_t i = 0; i < 50'000; ++i) REQUIRE(table.visit(detail::mix64(i), 3));
  CHECK(table.size() == 50'000);
  for (std::uint64_t i = 0; i < 50'000; ++i) REQUIRE(!table.visit(detail::mix64(i), 3));
  CHECK(table.visit(detail::mix64(7), 4));
  CHECK(!table.visit(detail::mix64(7), 4));
  CHECK(table.visit(0, 1));
  CHECK(!table.visit(0, 1));
}
