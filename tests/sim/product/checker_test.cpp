#include <algorithm>
#include <random>
#include <set>

#include "artillery/sim/linearizability.hpp"
#include "catch.hpp"

namespace checker_test {

using namespace artillery;
using outcome = sim::linearizability::outcome;

struct request {
  char what = 'r';  // read, write, add, or swap if the value is 1
  int value = 0;
  int key = 0;
};
using call = sim::recorded_call<request, int>;
using calls = std::vector<call>;

struct cell {
  int value = 0;
  int apply(const request& in) {
    if (in.what == 'r') return value;
    if (in.what == 'a') return value = (value + in.value) % 3;
    if (in.what == 's' && value != 1) return -1;
    value = in.value;
    return 0;
  }
  bool operator<(const cell& other) const { return value < other.value; }
};
struct hinted_cell : cell {
  static bool is_read(const request& in) { return in.what == 'r'; }
  static int key_of(const request& in) { return in.key; }
  static std::string describe(const request& in, const std::optional<int>& out) {
    return in.what + std::to_string(in.value) + " -> " + (out ? std::to_string(*out) : "?");
  }
};

call put(int value, std::uint64_t from, std::uint64_t to, int key = 0) {
  return {{'w', value, key}, 0, from, to};
}
call get(int value, std::uint64_t from, std::uint64_t to, int key = 0) {
  return {{'r', 0, key}, value, from, to};
}
call unknown_put(int value, std::uint64_t from) {
  return {{'w', value, 0}, std::nullopt, from, 0};
}

/// The definition of linearizability: tries every order.
bool has_order(const calls& rest, const cell& state) {
  if (std::none_of(rest.begin(), rest.end(), [](const call& each) { return each.output.has_value(); })) return true;
  for (std::size_t i = 0; i < rest.size(); ++i) {
    const auto is_earlier = [&](const call& each) { return each.output && each.completed < rest[i].invoked; };
    cell next = state;
    const int answer = next.apply(rest[i].input);
    if (std::any_of(rest.begin(), rest.end(), is_earlier) || rest[i].output.value_or(answer) != answer) continue;
    calls others = rest;
    others.erase(others.begin() + static_cast<std::ptrdiff_t>(i));
    if (has_order(others, next)) return true;
  }
  return false;
}

TEST_CASE("the checker rejects a stale read, and names it") {
  const auto found = sim::check_linearizable(calls{put(1, 1, 2), put(2, 3, 4), get(1, 5, 6)}, hinted_cell{});
  CHECK(found.what == outcome::violated);
  CHECK(found.stuck_at == std::size_t{2});
  CHECK(found.order == std::vector<std::size_t>{0, 1});
  CHECK(found.explanation ==
        "the history is not linearizable: no order explains call 2 (r0 -> 1); the longest valid order ends with "
        "call 0 (w1 -> 0), call 1 (w2 -> 0)");
}

TEST_CASE("the checker lets concurrent calls take effect in any order, but in one only") {
  CHECK(sim::check_linearizable(calls{}, cell{}));
  CHECK(sim::check_linearizable(calls{put(1, 1, 2), get(0, 2, 3)}, cell{}));
  CHECK(sim::check_linearizable(calls{put(1, 1, 9), get(0, 2, 3), get(1, 4, 5)}, cell{}).order ==
        std::vector<std::size_t>{1, 0, 2});
  CHECK_FALSE(sim::check_linearizable(calls{put(1, 1, 9), get(1, 2, 3), get(0, 4, 5)}, cell{}));
}

TEST_CASE("a call of unknown outcome takes effect late or never, and a discarded one never") {
  CHECK(sim::check_linearizable(calls{unknown_put(1, 1), get(0, 2, 3)}, cell{}));
  CHECK(sim::check_linearizable(calls{unknown_put(1, 1), get(0, 2, 3), get(1, 4, 5)}, cell{}));
  CHECK_FALSE(sim::check_linearizable(calls{get(1, 1, 2), unknown_put(1, 3)}, cell{}));
  sim::call_history<request, int> history;
  const std::size_t write = history.invoke({'w', 1, 0});
  history.complete(history.invoke({}), 1);
  CHECK(sim::check_linearizable(history, cell{}));
  history.discard(write);
  CHECK_FALSE(sim::check_linearizable(history, cell{}));
}

TEST_CASE("the checker agrees with a search of all orders on random histories") {
  std::mt19937 random{1};
  const auto below = [&](unsigned bound) { return static_cast<int>(random() % bound); };
  int violated = 0;
  constexpr int rounds = 3000;
  for (int round = 0; round < rounds; ++round) {
    calls history(static_cast<std::size_t>(1 + below(7)));
    for (call& each : history) {
      each.input = {"rrwwas"[below(6)], below(3), 0};
      each.invoked = random() % 12;
      each.completed = each.invoked + random() % 5;
      if (below(5) < 3) each.output = each.input.what == 'w' ? 0 : each.input.what == 's' ? -below(2) : below(3);
    }
    const bool expected = has_order(history, {});
    violated += expected ? 0 : 1;
    INFO("round " << round);
    REQUIRE(static_cast<bool>(sim::check_linearizable(history, cell{})) == expected);
    REQUIRE(static_cast<bool>(sim::check_linearizable(history, hinted_cell{})) == expected);
  }
  CHECK(violated > rounds / 5);
  CHECK(violated < rounds * 4 / 5);
}

TEST_CASE("the checker takes each key alone") {
  calls history{put(1, 1, 2, 7), get(0, 3, 4, 8), get(1, 5, 6, 7)};
  CHECK(sim::check_linearizable(history, hinted_cell{}));
  history.push_back(get(1, 7, 8, 8));
  CHECK(sim::check_linearizable(history, hinted_cell{}).stuck_at == std::size_t{3});
}

TEST_CASE("the checker decides a long history with many unknown outcomes, and says when it gives up") {
  calls history;
  for (int i = 1; i <= 20'000; ++i) {
    const auto at = static_cast<std::uint64_t>(i) * 10;
    history.push_back(put(i, at, at + 1));
    if (i > 19'960) history.push_back(unknown_put(-i, at + 2));
  }
  CHECK(sim::check_linearizable(history, hinted_cell{}));
  const auto found = sim::check_linearizable(history, hinted_cell{}, 100);
  CHECK(found.what == outcome::undecided);
  CHECK_THAT(found.explanation, Catch::Matchers::StartsWith("linearizability is undecided"));
  history.erase(history.begin(), history.end() - 100);
  history.push_back(get(1, 300'000, 300'001));
  CHECK(sim::check_linearizable(history, hinted_cell{}).what == outcome::violated);
}

/// Takes any of its elements.
struct bag {
  std::multiset<int> values;
  bool accepts(const request& in, const std::optional<int>& out) {
    if (in.what == 'w') values.insert(in.value);
    return in.what == 'w' || !out || !values.extract(*out).empty();
  }
  bool operator<(const bag& other) const { return values < other.values; }
};

TEST_CASE("a model may allow several answers") {
  calls history{put(1, 1, 2), put(2, 3, 4), get(2, 5, 6), get(1, 7, 8)};
  CHECK(sim::check_linearizable(history, bag{}));
  history.push_back(get(1, 9, 10));
  CHECK_FALSE(sim::check_linearizable(history, bag{}));
}

struct wrongly_hinted_cell : cell {
  static bool is_read(const request&) { return true; }
};

TEST_CASE("the checker refuses an impossible history and a wrong model") {
  CHECK_THROWS_AS(sim::check_linearizable(calls{put(1, 2, 1)}, cell{}), std::logic_error);
  CHECK_THROWS_AS(sim::check_linearizable(calls{put(1, 1, 2)}, wrongly_hinted_cell{}), std::logic_error);
  sim::call_history<request, int> history;
  CHECK_THROWS_AS(history.complete(0, 0), std::logic_error);
  history.complete(history.invoke({}), 0);
  CHECK_THROWS_AS(history.discard(0), std::logic_error);
}

}  // namespace checker_test
