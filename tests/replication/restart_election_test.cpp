// When a passive replica restarts the chain (R14 of docs/internals/replication.md).
#include "replication/views/restart_election.hpp"

#include "catch.hpp"

using namespace std::chrono_literals;

namespace {

/// The middle one of three replicas has restarted with ten records.
struct middle_restarts {
  using welcome = artillery::replication::welcome;
  using status = artillery::replication::reply_status;

  static artillery::replication::view three() {
    artillery::replication::view all;
    all.epoch = 5;
    for (std::uint8_t i = 0; i < 3; ++i) all.replicas.push_back({{{1, i}, 1}, artillery::endpoint::v4(10, 0, 0, i, 1)});
    return all;
  }
  static welcome passive(std::size_t index, std::uint64_t last, std::uint64_t commit = 0) {
    return {status::unsettled, 1, 5, three().replicas[index].id, {5, last}, commit};
  }
  static artillery::replication::hello hello_of(std::size_t index) {
    return {.role = artillery::replication::link_role::restarted, .epoch = 5, .from = three().replicas[index].id};
  }
  void attempt(std::size_t expected, const std::optional<welcome>& answer) {
    REQUIRE(election.ask_next() == three().replicas[expected].at);
    if (answer) election.answered(*answer, now);
    election.attempt_ended(now);
  }

  artillery::time_point start{1h};
  artillery::time_point now = start;
  artillery::replication::restart_election election{three(), three().replicas[1].id, {5, 10}, 3s, now};
};

}  // namespace

TEST_CASE_METHOD(middle_restarts, "the longest log restarts at once when all are compared", "[replication][election]") {
  attempt(0, passive(0, 9));
  CHECK(!election.restarts_at());
  CHECK(election.is_urgent());
  attempt(2, passive(2, 10));
  CHECK(election.restarts_at() == now);
  CHECK(!election.is_urgent());
}

TEST_CASE_METHOD(middle_restarts, "a replica waits for one that wins the tie, serves or is silent",
                 "[replication][election]") {
  welcome serving = passive(0, 9);
  serving.status = status::not_serving;
  welcome starting = serving;
  starting.from.incarnation = 2;
  starting.epoch = 0;
  const std::vector<std::optional<welcome>> answers{passive(0, 10), serving, starting, std::nullopt};
  attempt(0, answers[GENERATE(0U, 1U, 2U, 3U)]);
  attempt(2, passive(2, 9));
  CHECK(election.restarts_at() == start + 3s);
}

TEST_CASE_METHOD(middle_restarts, "a longer log prevents the restart until it has been silent for the patience",
                 "[replication][election]") {
  attempt(0, std::nullopt);
  now += 10s;
  attempt(2, passive(2, 11));
  CHECK(!election.restarts_at());
  attempt(0, std::nullopt);
  attempt(2, std::nullopt);
  CHECK(election.restarts_at() == now + 3s);
}

TEST_CASE_METHOD(middle_restarts, "a replica that sends its first hello is asked before the restart",
                 "[replication][election]") {
  attempt(0, std::nullopt);
  attempt(2, std::nullopt);
  election.greeted(hello_of(2));
  CHECK(!election.restarts_at());
  attempt(2, std::nullopt);
  election.greeted(hello_of(2));
  CHECK(election.restarts_at() == start + 3s);
}

TEST_CASE_METHOD(middle_restarts, "a node with another name and a passive one of an older release count as compared",
                 "[replication][election]") {
  welcome renamed = passive(0, 99, 99);
  renamed.from.incarnation = 2;
  attempt(0, renamed);
  auto older = hello_of(2);
  older.speaks = 5;
  election.greeted(older);
  CHECK(election.restarts_at() == now);
  CHECK(!election.proves_damage(renamed));
}

TEST_CASE_METHOD(middle_restarts, "only a higher commit in the same view and history proves damage",
                 "[replication][election]") {
  CHECK(election.proves_damage(passive(0, 11, 11)));
  CHECK(!election.proves_damage(passive(0, 11, 10)));
  welcome of_later_view = passive(0, 11, 11);
  of_later_view.epoch = 6;
  CHECK(!election.proves_damage(of_later_view));
  welcome of_former_chain = passive(0, 99, 99);
  of_former_chain.last.epoch = 2;
  CHECK(!election.proves_damage(of_former_chain));
}
