// Rules that a part of a replica decides by itself.
#include "catch.hpp"
#include "replication/chain/link_table.hpp"
#include "replication/chain/placement.hpp"
#include "replication/views/join_requests.hpp"
#include "replication/views/joiner.hpp"

namespace artillery::replication::parts_test {
namespace {

member numbered(std::uint8_t number) {
  return {{{1, number}, 1}, endpoint::v4(10, 0, 0, number, 1)};
}

chosen_view chain_of(std::uint64_t epoch, std::initializer_list<std::uint8_t> numbers) {
  chosen_view chosen;
  chosen.view.epoch = epoch;
  chosen.view.leases = lease_mode::timed;
  for (const std::uint8_t each : numbers) chosen.view.replicas.push_back(numbered(each));
  return chosen;
}

placement started_as(std::uint8_t number) {
  placement place{numbered(number).id};
  place.follow_authority();
  return place;
}

TEST_CASE("a new process takes its place in a first epoch, but not in a later one", "[replication][parts]") {
  placement founder = started_as(2);
  CHECK_FALSE(founder.adopt(chain_of(1, {1, 2, 3}), {}, {}).was_listed);
  CHECK(founder.role() == role::middle);

  placement restarted = started_as(2);
  CHECK(restarted.adopt(chain_of(5, {1, 2, 3}), {}, {}).was_listed);
  CHECK(restarted.role() == role::none);
}

TEST_CASE("a passive replica serves only in a view of itself that it has proposed", "[replication][parts]") {
  const bool has_proposed = GENERATE(false, true);
  placement place = started_as(2);
  place.become_passive();
  chosen_view next = chain_of(6, {2});
  next.view.storage = storage_mode::disk;
  const own_past past{.last = {5, 10}, .kept_epoch = 5, .alone_epoch = has_proposed ? 6U : 0U};
  CHECK_FALSE(place.adopt(next, past, {}).was_replica);
  CHECK(place.is_replica() == has_proposed);
  CHECK(place.is_passive() != has_proposed);
}

TEST_CASE("a node that cannot reach the tail asks the other replicas in between", "[replication][parts]") {
  placement place = started_as(4);
  CHECK_FALSE(place.adopt(chain_of(1, {1, 2, 3}), {}, {}).was_listed);
  joiner asks;
  for (const member& expected : {numbered(3), numbered(1), numbered(3), numbered(2), numbered(3)})
    CHECK(asks.next_target(nullptr, place) == expected.at);
}

TEST_CASE("a process that has served does not displace a new one that asks to join", "[replication][parts]") {
  const replica_config config;
  const node_id node = numbered(4).id.node;
  join_requests joins;
  const auto ask = [&](std::uint64_t incarnation, std::uint64_t former, time_point now) {
    const hello peer{.role = link_role::learner, .from = {node, incarnation}, .former = former};
    joins.note_newcomer(peer, now, config);
    joins.note_candidate(peer, now);
    REQUIRE(joins.candidates().size() == 1);
    return joins.candidates().front().who.id.incarnation;
  };
  CHECK(ask(2, 0, {}) == 2);
  CHECK(ask(9, 1, {}) == 2);
  CHECK(ask(9, 1, time_point{} + 2 * config.silence_max) == 9);  // the new one has stopped asking
}

TEST_CASE("a stream that sends no hello counts as silent at its deadline", "[replication][parts]") {
  const replica_config config;
  link_table links{config, 1};
  links.await_hello(2, {});
  const time_point due = links.next_deadline(started_as(1), false).value();
  CHECK_FALSE(links.next_silent(due - duration{1}));
  CHECK(links.next_silent(due) == 2U);
  CHECK_FALSE(links.remove(2, due));
  CHECK_FALSE(links.next_silent(due));
}

}  // namespace
}  // namespace artillery::replication::parts_test
