// The first view of a forced chain. It replaces a chain that has lost the majority of its voters.
#include "replication/register/forced_view.hpp"

#include "artillery/error.hpp"
#include "artillery/replication/quorum_authority.hpp"
#include "catch.hpp"
#include "replication/views/epoch_layout.hpp"
#include "replication/views/opening.hpp"
#include "replication/wire/message.hpp"

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;

namespace {

member replica(std::uint64_t id) {
  return {{node_id{0, id}, 100 + id}, endpoint::v4(127, 0, 0, 1, static_cast<std::uint16_t>(7000 + id))};
}

member voter(std::uint64_t id) {
  return {{node_id{0, id}, 900 + id}, endpoint::v4(127, 0, 0, 1, static_cast<std::uint16_t>(8000 + id))};
}

/// Replicas 1 and 2 are left. Replica 3 may still hold a lease, 4 is a learner, and 5 was taken out of service.
view lost_chain() {
  view lost = first_view(7, {replica(1), replica(2)}, 300ms);
  lost.epoch = 12;
  lost.readers.push_back(replica(3).id);
  lost.learners = {replica(4)};
  lost.voters = {voter(1), voter(2), voter(3)};
  lost.kept_out = {node_id{0, 5}};
  return lost;
}

view of_epoch(std::uint64_t epoch, std::vector<member> replicas) {
  view later = first_view(7, std::move(replicas), 300ms);
  later.epoch = epoch;
  return later;
}

constexpr std::uint64_t drawn = 0xabcde'00000000001;

}  // namespace

TEST_CASE("a forced chain starts with one replica and one voter, and waits for all leases of the lost chain",
          "[replication][register][force]") {
  const view lost = lost_chain();
  const auto first = forced_view(lost, replica(2).id, voter(2), drawn);
  REQUIRE(first);
  CHECK_FALSE(check_view(*first));
  CHECK(first->replicas == std::vector{replica(2)});
  CHECK(first->voters == std::vector{voter(2)});
  CHECK(first->learners.empty());
  CHECK(first->readers == std::vector{replica(1).id, replica(2).id, replica(3).id, unknown_reader});
  CHECK(first->kept_out == lost.kept_out);
  CHECK(first->chain == 7);
  CHECK(first->lease == 300ms);
  CHECK(first->leases == lease_mode::timed);
}

TEST_CASE("a forced chain begins far above the lost one, and elsewhere than another that is forced at the same time",
          "[replication][register][force]") {
  const view lost = lost_chain();
  const auto first = forced_view(lost, replica(1).id, voter(1), drawn);
  const auto other = forced_view(lost, replica(2).id, voter(2), drawn << 1U);
  REQUIRE((first && other));
  CHECK(first->epoch >= lost.epoch + epoch_gap);
  CHECK(other->epoch != first->epoch);
  CHECK(genesis_of(*first) != genesis_of(*other));
  // Forces a chain again at the same time, after the first forced chain has changed its view.
  view lost_again = *first;
  lost_again.epoch += 1000;
  const auto second = forced_view(lost_again, replica(1).id, voter(1), 0);
  REQUIRE(second);
  CHECK(second->epoch >= lost_again.epoch + epoch_gap);
  CHECK(second->epoch > other->epoch);
  CHECK(second->readers == first->readers);
}

TEST_CASE("a chain cannot be forced when its epoch would exceed 53 bits", "[replication][register][force]") {
  view lost = lost_chain();
  lost.epoch = epoch_max - 2 * epoch_gap;
  const auto last = forced_view(lost, replica(1).id, voter(1), ~std::uint64_t{0});
  REQUIRE(last);
  CHECK(last->epoch < std::uint64_t{1} << 53U);
  CHECK_FALSE(forced_view(*last, replica(1).id, voter(1), 0));
}

TEST_CASE("a forced chain is not taken for an empty one, whatever is drawn", "[replication][register][force]") {
  view empty = of_epoch(1, {replica(1)});
  empty.voters = {voter(1)};
  const std::uint64_t epoch = timed_first_view(empty, 0).value().epoch;
  const view first = forced_view(lost_chain(), replica(1).id, voter(1), epoch << (64U - epoch_drawn_bits)).value();
  CHECK((first.epoch ^ epoch) == 1);
  CHECK_FALSE(begins_empty_chain(first));
}

TEST_CASE("only a replica of the lost chain can start a forced one, however many readers the last view lists",
          "[replication][register][force]") {
  view lost = lost_chain();
  for (const std::uint64_t stranger : {3U, 4U, 5U})
    CHECK_FALSE(forced_view(lost, replica(stranger).id, voter(1), drawn));
  CHECK_FALSE(forced_view(lost, {node_id{0, 1}, 5}, voter(1), drawn));  // the same node with another incarnation
  while (lost.readers.size() < view_replicas_max) lost.readers.push_back({node_id{1, lost.readers.size()}, 1});
  CHECK(forced_view(lost, replica(1).id, voter(1), drawn));
  lost.replicas.push_back(replica(6));
  const auto crowded = forced_view(lost, replica(1).id, voter(1), drawn);
  REQUIRE(crowded);
  CHECK(has_gate(*crowded));
}

TEST_CASE("a forced chain waits for old leases even if its last known view had only one replica",
          "[replication][register][force]") {
  const view alone = of_epoch(12, {replica(1)});
  REQUIRE_FALSE(has_gate(alone));
  const auto first = forced_view(alone, replica(1).id, voter(1), drawn);
  REQUIRE(first);
  CHECK(has_gate(*first));
  // Replicas and clients of the first release can decode the view, since they accept any reader.
  std::vector<std::byte> encoded;
  encode_view_body(encoded, *first);
  CHECK(decode_view_body(encoded) == first);
}

TEST_CASE("a replica that a later view excludes, chosen or not, cannot start a forced chain",
          "[replication][register][force]") {
  const view lost = lost_chain();
  const replica_id one = replica(1).id;
  const view none;
  CHECK(may_go_on(lost, one, none, none));
  CHECK(may_go_on(lost, one, lost, lost));
  CHECK(may_go_on(lost, one, of_epoch(13, {replica(1)}), of_epoch(13, {replica(1), replica(2)})));
  CHECK(may_go_on(lost, one, of_epoch(11, {replica(2)}), none));  // its voter has missed the view that added it
  CHECK_FALSE(may_go_on(lost, one, of_epoch(13, {replica(2)}), none));
  CHECK_FALSE(may_go_on(lost, one, none, of_epoch(13, {replica(2)})));
  CHECK_FALSE(may_go_on(lost, replica(4).id, none, none));
}

TEST_CASE("forcing a chain is refused unless its majority of voters is lost and the local copy may be the newest",
          "[replication][register][force]") {
  const view lost = lost_chain();
  voter_state vote;
  vote.chain = lost.chain;
  vote.self = voter(1).id;
  vote.genesis = 5;
  vote.value = lost;
  const acceptor here{1, vote, time_point{}};
  const view nothing_told;
  force_findings found{.read = errc::timed_out, .voter = &here, .genesis = 5, .told = &nothing_told};
  const auto objection = [&] { return objection_to_force(found, lost, replica(1).id); };
  CHECK_FALSE(objection());

  SECTION("a majority of the voters answers") {
    found.read = {};
    CHECK(objection() == errc::has_quorum);
  }
  SECTION("the request to the voters could not be sent") {
    found.read = errc::would_overflow;
    CHECK(objection() == errc::would_overflow);
  }
  SECTION("this node is not a voter") {
    found.voter = nullptr;
    CHECK(objection() == errc::not_serving);
  }
  SECTION("the local voter has another genesis hash") {
    found.genesis = 6;
    CHECK(objection() == errc::other_genesis);
  }
  SECTION("a voter reported a later view without this replica") {
    const view later = of_epoch(lost.epoch + 1, {replica(2)});
    found.told = &later;
    CHECK(objection() == errc::stale_epoch);
  }
}

TEST_CASE("the voter of a forced chain starts with the first view accepted and no ballot promised",
          "[replication][register][force]") {
  const auto first = forced_view(lost_chain(), replica(2).id, voter(2), drawn);
  REQUIRE(first);
  const voter_state vote = first_vote(*first);
  CHECK(vote.self == voter(2).id);
  CHECK(vote.genesis == genesis_of(*first));
  CHECK(vote.value == *first);
  CHECK(vote.promised == ballot{});
  CHECK(decode_voter(encode_voter(vote)).state == vote);
}
