// Neither a dead chain nor many patterns hold up other requests.
#include <algorithm>
#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "catch.hpp"
#include "redis/chain_outages.hpp"
#include "redis/glob.hpp"
#include "redis/pattern_index.hpp"
#include "tool/redis_fakes.hpp"

TEST_CASE("after a timeout, Redis requests fail at once until their chain answers a probe", "[redis]") {
  using tool::redis::chain_outages;
  using kind = chain_outages::access;
  std::map<std::pair<std::size_t, kind>, std::function<void(std::error_code)>> probes;
  std::vector<std::function<void()>> timers;
  chain_outages outages{{[&](std::size_t chain, kind how, auto done) { probes[{chain, how}] = std::move(done); },
                         [&](artillery::duration /*delay*/, auto then) { timers.push_back(std::move(then)); }}};
  const auto answer = [&](std::size_t chain, kind how, std::error_code outcome = {}) {
    std::exchange(probes.at({chain, how}), {})(outcome);
  };
  const auto let_time_pass = [&] {
    for (const auto& each : std::exchange(timers, {})) each();
  };

  bool has_verdict = false;
  outages.examine(std::nullopt, 2, [&] { has_verdict = true; });
  CHECK_FALSE(outages.is_down(std::nullopt, kind::read));
  answer(0, kind::read);
  answer(0, kind::write);
  let_time_pass();
  CHECK(has_verdict);
  CHECK_FALSE(outages.is_down(0, kind::write));
  CHECK(outages.is_down(1, kind::read));
  CHECK(outages.is_down(std::nullopt, kind::read));

  answer(1, kind::read);
  answer(1, kind::write, artillery::errc::timed_out);
  let_time_pass();
  CHECK_FALSE(outages.is_down(std::nullopt, kind::read));
  CHECK(outages.is_down(1, kind::write));
  answer(1, kind::write);
  CHECK_FALSE(outages.is_down(1, kind::write));
}

TEST_CASE("a channel is matched with few of a thousand Redis patterns, and with all that fit", "[redis]") {
  const std::string channel = "__keyspace@0__:tenant123:a*cart";
  std::vector<std::string> all{"*", "*[wxyzc]art", "*:a\\*cart", "*t?nant*", "*[^]cart", "*[\\]qqqqc]art", channel};
  for (int i = 0; i < 1000; ++i) all.push_back("__keyspace@*__:tenant" + std::to_string(i) + ":*");
  tool::redis::pattern_index index;
  for (const std::string& each : all) index.add(each);

  const auto found = index.candidates(channel);
  CHECK(found.size() < 20);
  for (const std::string& each : all) {
    if (tool::redis::glob_matches(each, channel))
      CHECK(std::ranges::count_if(found, [&](const auto& one) { return *one == each; }) == 1);
    index.remove(each);
  }
  CHECK(index.candidates(channel).empty());
}

TEST_CASE("costly Redis patterns are matched in steps, and the next changes wait for them", "[redis]") {
  redis_fakes::client one;
  one.say("CONFIG SET notify-keyspace-events KA");
  for (std::size_t i = 0; i < 8; ++i) one.say("PSUBSCRIBE " + std::string(900 + i, '?') + '*');
  one.chain.answers_at_once = false;
  artillery::replication::change_batch batch;
  batch.changes.push_back({.key = std::string(1000, 'k'), .value = "v"});
  one.chain.watcher({}, batch);
  bool is_idle = false;
  one.chain.notifications().when_idle([&] { is_idle = true; });
  REQUIRE_FALSE(is_idle);

  SECTION("the subscriber receives each message once") {
    while (one.chain.waiting() != 0) one.chain.answer_next();
    CHECK(is_idle);
    CHECK(std::ranges::count(one.replies(), '@') == 8);
  }
  SECTION("the subscriber leaves meanwhile") {
    one.say("PUNSUBSCRIBE");
    one.chain.answer_next();
    CHECK(one.replies().empty());
    CHECK(one.chain.waiting() == 0);
  }
}
