// Many reads share one watermark query, and no answer is older than its read (R7).
#include "replication/reads/watermark_queries.hpp"

#include "catch.hpp"

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;

namespace {
waiting_read from(std::uint64_t request, std::optional<time_point> deadline = {}) {
  return {{2, request}, "k", deadline};
}
}  // namespace

TEST_CASE("reads that arrive before a watermark query is sent share that query", "[replication][watermark]") {
  watermark_queries queries{10};
  CHECK_FALSE(queries.due());
  REQUIRE(queries.join(from(1)));
  REQUIRE(queries.join(from(2)));
  REQUIRE(queries.due());
  const auto question = queries.ask();
  CHECK(queries.answered(question).size() == 2);
  CHECK(queries.size() == 0);
}

TEST_CASE("a read that arrives after a watermark query was sent waits for the next query", "[replication][watermark]") {
  watermark_queries queries{10};
  REQUIRE(queries.join(from(1)));
  const auto first = queries.ask();
  REQUIRE(queries.join(from(2)));
  CHECK_FALSE(queries.due());  // only one query at a time
  const auto answered = queries.answered(first);
  REQUIRE(answered.size() == 1);
  CHECK(answered[0].who.request == 1);
  REQUIRE(queries.due());
  CHECK(queries.answered(queries.ask())[0].who.request == 2);
}

TEST_CASE("a late answer to a watermark query that was given up as lost is ignored", "[replication][watermark]") {
  watermark_queries queries{10};
  REQUIRE(queries.join(from(1)));
  const auto lost = queries.ask();
  queries.lost();
  REQUIRE(queries.due());
  CHECK(queries.answered(lost).empty());
  const auto again = queries.ask();
  CHECK(again != lost);
  CHECK(queries.answered(again).size() == 1);
}

TEST_CASE("reads that wait for a watermark are limited in number, have a deadline and can be cancelled",
          "[replication][watermark]") {
  const time_point now{1h};
  watermark_queries queries{2};
  REQUIRE(queries.join(from(1, now + 1s)));
  REQUIRE(queries.join(from(2, now + 2s)));
  CHECK_FALSE(queries.join(from(3)));
  CHECK(queries.next_deadline() == now + 1s);
  CHECK(queries.expire(now).empty());
  const auto late = queries.expire(now + 1s);
  REQUIRE(late.size() == 1);
  CHECK(late[0].who.request == 1);
  CHECK(queries.next_deadline() == now + 2s);
  queries.forget(2);
  CHECK(queries.size() == 0);
}

TEST_CASE("reads of this process are cancelled together, and those of clients stay", "[replication][watermark]") {
  watermark_queries queries{10};
  for (const std::uint64_t request : {1U, 2U, 3U}) REQUIRE(queries.join({{0, request}, "k", {}}));
  static_cast<void>(queries.ask());
  REQUIRE(queries.join({{0, 4}, "k", {}}));
  REQUIRE(queries.join(from(1)));

  const std::vector<std::uint64_t> cancelled{1, 3, 4};
  queries.cancel({cancelled});

  const auto left = queries.take_all();
  REQUIRE(left.size() == 2);
  CHECK(left[0].who == asker{0, 2});
  CHECK(left[1].who == asker{2, 1});
}
