// Plans and queries: their bytes, chains with replicas of an older release, and the choice of the nearest replica.
#include <chrono>
#include <string>

#include "catch.hpp"
#include "replication/model/chain_clock.hpp"
#include "replication/model/request.hpp"
#include "replication/simulated_chain.hpp"

namespace plans {

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;
using namespace std::string_view_literals;

/// A chain of three, whose client also sends plans and queries.
class planning_chain : public simulated_chain {
public:
  struct answer {
    std::error_code error;
    plan_outcome outcome{};
    query_result found{};
  };

  /// `older`: place of a replica that behaves like the first release.
  explicit planning_chain(std::size_t older = 3)
      : simulated_chain{
            3, read_mode::apportioned, {}, [older](std::size_t i, replica_config&, sim::replica_driving& driving) {
              driving.is_older = i == older;
            }} {}

  answer execute(const transaction& what) {
    const request_id request =
        call([&what](sim::client_program& p, request_id id, time_point now, network_effects& out) {
          p.execute(id, encode_plan(what), std::nullopt, now, out);
        });
    return last_ ? *last_ : answer{end_write(request).error};
  }
  answer scan(const routing& where = {}) {
    const request_id request =
        call([&where](sim::client_program& p, request_id id, time_point now, network_effects& out) {
          p.query(id, {.what = query::kind::scan}, strong, where, std::nullopt, now, out);
        });
    return last_ ? *last_ : answer{end_read(request).error};
  }

private:
  template <class Start>
  request_id call(const Start& start) {
    const request_id request = ++next_;
    last_.reset();
    world.call(client_host(), [&](sim::program& p, time_point now, network_effects& out) {
      auto& client = static_cast<sim::client_program&>(p);
      client.on_query = [this](request_id, const query_result& found) { last_ = {{}, {}, found}; };
      client.on_plan = [this](request_id, const write_result&, const bytes& outcome) {
        const plan_outcome decoded = decode_outcome(outcome).value();
        last_ = {decoded.refusal.error, decoded};
      };
      start(client, request, now, out);
    });
    REQUIRE(world.run_until([&] { return last_ || answered(request); }, patience));
    return request;
  }

  request_id next_ = 1000;
  std::optional<answer> last_;
};

transaction puts(std::size_t count) {
  transaction all;
  for (std::size_t i = 0; i < count; ++i) all.put(std::to_string(i), "v");
  return all;
}

TEST_CASE("a plan, an outcome and a query have the documented bytes", "[replication][plans]") {
  transaction what;
  what.if_version("a", {2, 9}).put("a", "v", expires_after(5ns)).otherwise().add("n", -2);
  CHECK(encode_plan(what).text() == "\0\1\2\1a\2\x09\1\0\1a\1v\2\5\1\2\1n\3"sv);
  CHECK(encode_outcome({.numbers = {1, -1}, .value = "r"}).text() == "\0\2\2\1r"sv);
  CHECK(encode_outcome({.refusal = {errc::not_a_number, "why"}}).text() == "\5why"sv);
  CHECK(encode_query({.what = query::kind::changes, .range = {"a", "b"}, .after = {2, 9}, .window = 5}).text() ==
        "\3\1a\1b\2\x09\5"sv);
  CHECK(encode_row(object_terms{.deadline = 5ns, .pieces = session_id{7}}).text() == "\5\0\7"sv);
  CHECK(piece_key(session_id{7}, 1).text() ==
        "\xff\xff"
        "artillery/p\0\0\0\0\0\0\0\7\0\0\0\0\0\0\0\1"sv);
}

TEST_CASE("a replica of an older release keeps transactions and lifetimes that fit its records",
          "[replication][plans]") {
  const std::size_t older = GENERATE(1U, 2U);
  planning_chain chain{older};
  CHECK_FALSE(chain.execute(puts(64)).error);
  const auto refused = chain.execute(puts(65));
  CHECK(refused.error == errc::too_large);
  CHECK(refused.outcome.refusal.text.find("older release") != std::string::npos);
  CHECK(chain.execute(transaction{}.add("n", 3).put("brief", "v", expires_after(2s))).outcome.numbers.at(0) == 3);
  chain.run(1990ms);
  CHECK(chain.read("brief", strong, older).value() == "v");
  chain.run(20ms);
  CHECK(chain.read("brief", strong, older).value() == "(absent)");
  for (int i = 0; i < 6; ++i) CHECK(chain.scan().found.found.objects.size() == 65);
  CHECK(chain.scan(routing::to(simulated_chain::node(older))).error == errc::unsupported_version);
  CHECK(chain.read("n").value() == "3");
}

TEST_CASE("a head of an older release takes no transaction, and the client says so", "[replication][plans]") {
  planning_chain chain{0};
  CHECK(chain.execute(puts(1)).error == errc::unsupported_version);
  CHECK_FALSE(chain.put("k", "v").error);
  CHECK(chain.scan().found.found.objects.size() == 1);
}

TEST_CASE("reads go to the replica with the shortest round trip, and follow when it changes", "[replication][plans]") {
  planning_chain chain;
  REQUIRE_FALSE(chain.put("k", "v").error);
  for (const std::size_t near : {2U, 1U}) {
    chain.run(2s);
    // The pings of the next read take 100 ms to the two other replicas.
    for (std::size_t i = 0; i < 3; ++i) {
      if (i != near) chain.world.hold(chain.client_host(), chain.host(i));
    }
    chain.world.schedule(chain.world.now() + 100ms, [&] { chain.world.heal(); });
    REQUIRE_FALSE(chain.scan(routing::nearest()).error);
    chain.run(200ms);
    const std::uint64_t before = chain.replica(near).core().counters().queries;
    for (int i = 0; i < 10; ++i) REQUIRE_FALSE(chain.scan(routing::nearest()).error);
    CHECK(chain.replica(near).core().counters().queries == before + 10);
  }
}

TEST_CASE("a new head's time is not ahead of the former head's, even if its clock was fast for a day",
          "[replication][plans]") {
  chain_clock replica;
  replica.follow(false, 1, time_point{});
  const auto local = [](duration head) { return time_point{} + head * 13 / 11; };  // both are slewed by a twelfth
  for (duration head = 1s; head <= 24h; head += 1s) replica.note({1, head}, local(head));
  replica.note({1, 24h - 1min}, local(24h));  // a reading that was delayed
  replica.follow(true, 2, local(24h + 900ms));
  CHECK(replica.time(local(24h + 900ms)) <= 24h + 900ms);
  CHECK(replica.time(local(24h + 900ms)) >= 24h + 890ms);
}

TEST_CASE("a failover delays expiry by less than 0.2 s, however long it takes", "[replication][plans]") {
  chain_clock replica;
  replica.note({1, 1h}, time_point{});
  CHECK(replica.time(time_point{1min}) == 1h + 1min);
  replica.follow(true, 2, time_point{1min});
  CHECK(replica.time(time_point{1min}) > 1h + 1min - 200ms);
}

}  // namespace plans
