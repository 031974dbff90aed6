// A voter of the register, rule by rule: what it promises, what it keeps on disk, and which renewals it grants.
#include <algorithm>
#include <limits>

#include "catch.hpp"
#include "replication/small_register.hpp"

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;

namespace {

/// One voter that was founded with the view {0, 1}. The test sends it requests directly.
struct one_voter : small_register {
  one_voter() : small_register{3, 1} {
    first = view_of(1, {0, 1});
    found(0, first);
    deliver();
  }

  register_request question(register_question what) const {
    register_request q;
    q.what = what;
    q.number = 5;
    q.chain = chain;
    q.genesis = genesis_of(first);
    q.asker = replica(0);
    q.voter = 1;
    return q;
  }
  register_reply ask_for(const register_request& q) {
    const auto answers = say(0, q);
    REQUIRE(answers.size() == 1);
    CHECK(answers.front().number == q.number);
    CHECK(answers.front().what == q.what);
    return answers.front();
  }
  register_reply prepare(std::uint64_t round) {
    auto q = question(register_question::prepare);
    q.at = {round, {9, 9}, 1};
    return ask_for(q);
  }
  register_request acceptance(std::uint64_t round, const view& value) const {
    auto q = question(register_question::accept);
    q.at = {round, {9, 9}, 1};
    q.value = value;
    return q;
  }
  register_reply accept(std::uint64_t round, const view& value) { return ask_for(acceptance(round, value)); }
  register_reply renew(std::uint64_t epoch, const replica_id& who) {
    auto q = question(register_question::renew);
    q.epoch = epoch;
    q.asker = who;
    return ask_for(q);
  }
  register_reply report(std::uint64_t epoch, std::vector<replica_id> whom = {}) {
    auto q = question(register_question::report);
    q.epoch = epoch;
    q.whom = std::move(whom);
    return ask_for(q);
  }

  view first;
};

}  // namespace

TEST_CASE("a voter promises a higher ballot and returns the view that it accepted last", "[replication][register]") {
  one_voter voter;
  const auto answer = voter.prepare(4);
  CHECK(answer.verdict == voter_verdict::yes);
  CHECK(answer.at == ballot{});
  CHECK(answer.value == voter.first);
}

TEST_CASE("a voter rejects prepare and accept requests with a ballot below its promise", "[replication][register]") {
  one_voter voter;
  static_cast<void>(voter.prepare(4));
  CHECK(voter.prepare(3).verdict == voter_verdict::no);
  const auto refusal = voter.accept(3, voter.view_of(2, {0}));
  CHECK(refusal.verdict == voter_verdict::no);
  CHECK(refusal.at.round == 4);
  CHECK(voter.voter(0).state().value == voter.first);
}

TEST_CASE("a voter accepts a view in the promised ballot, also when the request is repeated",
          "[replication][register]") {
  one_voter voter;
  static_cast<void>(voter.prepare(4));
  const view next = voter.view_of(2, {0});
  CHECK(voter.accept(4, next).verdict == voter_verdict::yes);
  CHECK(voter.accept(4, next).verdict == voter_verdict::yes);
  const auto answer = voter.prepare(5);
  CHECK(answer.at.round == 4);
  CHECK(answer.value == next);
}

TEST_CASE("a voter rejects a second, different view in the same ballot", "[replication][register]") {
  one_voter voter;
  CHECK(voter.accept(4, voter.view_of(2, {0})).verdict == voter_verdict::yes);
  CHECK(voter.accept(4, voter.view_of(2, {1})).verdict == voter_verdict::unfit);
}

TEST_CASE("a voter rejects a view that changes the voters, lease, clock drift or lease mode of the first view",
          "[replication][register]") {
  one_voter voter;
  view other = voter.view_of(2, {0});
  SECTION("no voters") {
    other.voters.clear();
  }
  SECTION("lease") {
    other.lease = 1s;
  }
  SECTION("clock drift") {
    other.drift_ppm = 7;
  }
  SECTION("lease mode") {
    other.leases = lease_mode::endless;
  }
  CHECK(voter.accept(4, other).verdict == voter_verdict::unfit);
}

TEST_CASE("a voter sends no reply before the state that the reply depends on is on disk", "[replication][register]") {
  one_voter voter;
  voter.hold_disks();
  auto q = voter.question(register_question::prepare);
  q.at = {4, {9, 9}, 1};
  CHECK(voter.say(0, q).empty());
  CHECK(voter.writes_under_way() == 1);
  CHECK(voter.disk(0).promised.round < 4);
  SECTION("the reply is sent when the write completes") {
    voter.release_disks();
    REQUIRE(voter.replies().size() == 1);
    CHECK(voter.disk(0).promised.round == 4);
  }
  SECTION("a repeated request waits for the same write") {
    CHECK(voter.say(0, q).empty());
    CHECK(voter.writes_under_way() == 1);
    voter.release_disks();
    CHECK(voter.replies().size() == 2);
  }
  SECTION("a lease renewal does not depend on the promise, and is answered at once") {
    auto renewal = voter.question(register_question::renew);
    renewal.epoch = 1;
    REQUIRE(voter.say(0, renewal).size() == 1);
    CHECK(voter.replies().back().what == register_question::renew);
    CHECK(voter.replies().back().verdict == voter_verdict::yes);
  }
}

TEST_CASE("while a voter writes a view, it renews the lease of a replica that stays, but not of one that is dropped",
          "[replication][register]") {
  one_voter voter;
  voter.hold_disks();
  CHECK(voter.say(0, voter.acceptance(4, voter.view_of(2, {0}))).empty());
  CHECK(voter.renew(1, small_register::replica(0)).verdict == voter_verdict::yes);
  auto renewal = voter.question(register_question::renew);
  renewal.epoch = 1;
  renewal.asker = small_register::replica(1);
  CHECK(voter.say(0, renewal).empty());
  voter.release_disks();
  REQUIRE(voter.replies().size() == 2);
  CHECK(voter.replies().back().verdict == voter_verdict::no);
}

TEST_CASE("after a failed disk write, a voter has not accepted the view, and accepts a repeated request",
          "[replication][register]") {
  one_voter voter;
  voter.hold_disks();
  const register_request asked = voter.acceptance(4, voter.view_of(2, {0}));
  CHECK(voter.say(0, asked).empty());
  voter.fail_write();
  CHECK(voter.voter(0).is_failing());
  CHECK(voter.replies().empty());
  // Meanwhile requests that need no write are answered from the state on the disk.
  CHECK(voter.renew(1, small_register::replica(0)).verdict == voter_verdict::yes);
  CHECK(voter.report(2).at == ballot{});
  voter.release_disks();
  CHECK(voter.ask_for(asked).verdict == voter_verdict::yes);
  CHECK_FALSE(voter.voter(0).is_failing());
  CHECK(voter.disk(0).value.epoch == 2);
}

TEST_CASE("a voter retries a failed disk write by itself, with growing pauses", "[replication][register]") {
  one_voter voter;
  voter.hold_disks();
  CHECK(voter.say(0, voter.acceptance(4, voter.view_of(2, {0}))).empty());
  duration pause{};
  for (int i = 0; i < 10; ++i) {
    voter.fail_write();
    REQUIRE(voter.voter(0).next_deadline());
    const duration next = *voter.voter(0).next_deadline() - voter.now;
    CHECK((next == std::min(2 * pause, acceptor::rewrite_pause_max) || i == 0));
    pause = next;
    voter.pass(next);
    REQUIRE(voter.writes_under_way() == 1);
  }
  voter.release_disks();
  CHECK_FALSE(voter.voter(0).is_failing());
  CHECK_FALSE(voter.voter(0).next_deadline());
}

TEST_CASE("if the first of two pending disk writes fails, the second one stores the changes of both",
          "[replication][register]") {
  one_voter voter;
  voter.hold_disks();
  auto promise = voter.question(register_question::prepare);
  promise.at = {4, {9, 9}, 1};
  CHECK(voter.say(0, promise).empty());
  CHECK(voter.say(0, voter.acceptance(4, voter.view_of(2, {0}))).empty());
  voter.fail_write();
  CHECK_FALSE(voter.voter(0).is_failing());
  voter.release_disks();
  REQUIRE(voter.replies().size() == 2);
  CHECK(voter.disk(0).accepted.round == 4);
}

TEST_CASE("a restarted voter sends no reply until it has rewritten its file", "[replication][register]") {
  one_voter voter;
  voter.hold_disks();
  const register_request asked = voter.acceptance(4, voter.view_of(2, {0}));
  CHECK(voter.say(0, asked).empty());
  voter.restart_in_write(0);
  CHECK(voter.say(0, asked).empty());
  CHECK(voter.say(0, voter.question(register_question::identify)).empty());
  SECTION("it replies when the write completes") {
    voter.release_disks();
    REQUIRE(voter.replies().size() == 2);
    CHECK(voter.replies().front().verdict == voter_verdict::yes);
    CHECK(voter.disk(0).value.epoch == 2);
  }
  SECTION("a power failure before the rewrite brings back the older state") {
    voter.restart_voter(0);
    CHECK(voter.report(2).at == ballot{});
  }
  SECTION("it retries if the first write fails") {
    voter.fail_write();
    CHECK(voter.say(0, asked).empty());
    voter.pass(acceptor::rewrite_pause_min);
    voter.release_disks();
    CHECK(voter.disk(0).value.epoch == 2);
    CHECK(voter.ask_for(asked).verdict == voter_verdict::yes);
  }
}

TEST_CASE("a ballot too far above the promise is dropped as malformed and does not block later ballots",
          "[replication][register]") {
  one_voter voter;
  static_cast<void>(voter.prepare(4));
  const std::uint64_t last = std::numeric_limits<std::uint64_t>::max();
  auto stray = voter.question(register_question::prepare);
  stray.at = {last, {9, 9}, 1};
  for (int times = 0; times < 100; ++times) CHECK(voter.say(0, stray).empty());
  auto value = voter.acceptance(last, voter.view_of(2, {0}));
  CHECK(voter.say(0, value).empty());
  CHECK(voter.voter(0).counters().malformed == 101);
  CHECK(voter.prepare(5).verdict == voter_verdict::yes);
}

TEST_CASE("a ballot just above the allowed distance is dropped once and promised when it is repeated",
          "[replication][register]") {
  one_voter voter;
  static_cast<void>(voter.prepare(4));
  const std::uint64_t farthest = 4 + acceptor::leap_max;
  auto next = voter.question(register_question::prepare);
  next.at = {farthest + 1, {9, 9}, 1};  // higher than the round that another voter has promised
  CHECK(voter.say(0, next).empty());
  CHECK(voter.ask_for(next).verdict == voter_verdict::yes);  // accepted when it is repeated
}

TEST_CASE("a voter keeps its promise and its accepted view across a restart", "[replication][register]") {
  one_voter voter;
  static_cast<void>(voter.accept(4, voter.view_of(2, {0})));
  static_cast<void>(voter.prepare(6));
  voter.restart_voter(0);
  CHECK(voter.accept(5, voter.view_of(2, {1})).verdict == voter_verdict::no);
  CHECK(voter.prepare(7).value == voter.view_of(2, {0}));
}

TEST_CASE("a voter that lost its disk never votes again", "[replication][register]") {
  one_voter voter;
  voter.lose_disk(0, 2);
  auto q = voter.question(register_question::prepare);
  q.at = {4, {9, 9}, 1};
  CHECK(voter.ask_for(q).verdict == voter_verdict::other_voter);
  CHECK(voter.renew(1, small_register::replica(0)).verdict == voter_verdict::other_voter);
  auto again = voter.question(register_question::found);
  again.value = voter.first;
  CHECK(voter.ask_for(again).verdict == voter_verdict::other_voter);
  again.voter = 2;  // not even with its new incarnation, since the first view contains the old one
  CHECK(voter.ask_for(again).verdict == voter_verdict::unfit);
}

TEST_CASE("a voter ignores requests for another chain and rejects those with another genesis hash",
          "[replication][register]") {
  one_voter voter;
  auto q = voter.question(register_question::prepare);
  q.at = {4, {9, 9}, 1};
  q.genesis += 1;
  CHECK(voter.ask_for(q).verdict == voter_verdict::other_genesis);
  q.chain += 1;
  CHECK(voter.say(0, q).empty());
  CHECK(voter.voter(0).counters().other_chain == 1);
}

TEST_CASE("a voter renews leases only for the epoch and the replicas of the view that it accepted last",
          "[replication][register][lease]") {
  one_voter voter;
  CHECK(voter.renew(1, small_register::replica(1)).verdict == voter_verdict::yes);
  CHECK(voter.renew(2, small_register::replica(1)).verdict == voter_verdict::no);
  CHECK(voter.renew(1, small_register::replica(2)).verdict == voter_verdict::no);
  CHECK(voter.renew(1, {small_register::replica(1).node, 2}).verdict == voter_verdict::no);
  static_cast<void>(voter.accept(4, voter.view_of(2, {0})));
  CHECK(voter.renew(1, small_register::replica(0)).verdict == voter_verdict::no);
  CHECK(voter.renew(2, small_register::replica(1)).verdict == voter_verdict::no);
  CHECK(voter.renew(2, small_register::replica(0)).verdict == voter_verdict::yes);
}

TEST_CASE("a voter reports the time since it last renewed a lease of an earlier epoch",
          "[replication][register][gate]") {
  one_voter voter;
  voter.now += 10s;
  static_cast<void>(voter.renew(1, small_register::replica(1)));
  static_cast<void>(voter.accept(4, voter.view_of(2, {0})));
  voter.now += 3s;
  static_cast<void>(voter.renew(2, small_register::replica(0)));
  voter.now += 1s;
  CHECK(voter.report(2).quiet == 4s);
  CHECK(voter.report(2).at.round == 4);
  CHECK(voter.report(3).quiet == 1s);
}

TEST_CASE("a voter reports the time since its last lease renewal separately for each replica",
          "[replication][register][gate]") {
  one_voter voter;
  const replica_id kept = small_register::replica(0);
  const replica_id dropped = small_register::replica(1);
  static_cast<void>(voter.renew(1, dropped));
  voter.now += 3s;
  static_cast<void>(voter.renew(1, kept));
  static_cast<void>(voter.accept(4, voter.view_of(2, {0})));
  voter.now += 1s;
  CHECK(voter.report(2, {dropped}).quiet == 4s);
  CHECK(voter.report(2, {kept}).quiet == 1s);
  CHECK(voter.report(2, {dropped, kept}).quiet == 1s);
  CHECK(voter.report(2).quiet == 1s);
  voter.restart_voter(0);  // after a restart the voter no longer knows its earlier grants
  voter.now += 1s;
  CHECK(voter.report(2, {dropped}).quiet == 1s);
}

TEST_CASE("the start of a voter counts as a lease renewal for every replica", "[replication][register][gate]") {
  one_voter voter;
  voter.now += 10s;
  CHECK(voter.report(2).quiet == 10s);
  voter.restart_voter(0);
  voter.now += 1s;
  CHECK(voter.report(2).quiet == 1s);
}

TEST_CASE("a voter that dropped old renewal times never overstates the time since a lease renewal",
          "[replication][register][gate]") {
  one_voter voter;
  constexpr std::uint64_t epochs = 99;
  for (std::uint64_t epoch = 1; epoch <= epochs; ++epoch) {
    static_cast<void>(voter.renew(epoch, small_register::replica(0)));
    voter.now += 1s;
    static_cast<void>(voter.accept(epoch, voter.view_of(epoch + 1, {0})));
  }
  CHECK(voter.report(epochs + 1).quiet == 1s);
  CHECK(voter.report(epochs).quiet == 2s);
  CHECK(voter.report(3).quiet < 98s);
  CHECK(voter.report(3, {small_register::replica(1)}).quiet < 98s);
}

TEST_CASE("a voter counts and drops datagrams that are not valid requests", "[replication][register]") {
  one_voter voter;
  std::vector<std::byte> reply;
  encode(reply, small_register::cluster(), register_reply{});
  network_effects* nowhere = nullptr;
  voter.voter(0).receive(connection::datagram({}), reply, voter.now, *nowhere);
  voter.voter(0).receive(connection::datagram({}), as_bytes("nonsense"), voter.now, *nowhere);
  CHECK(voter.voter(0).counters().malformed == 2);
}

TEST_CASE("a voter limits the requests that wait for a disk write, and drops the others", "[replication][register]") {
  one_voter voter;
  voter.hold_disks();
  static_cast<void>(voter.say(0, voter.acceptance(4, voter.view_of(2, {0}))));
  for (std::size_t i = 0; i < 2 * acceptor::waiting_max; ++i) {
    static_cast<void>(voter.say(0, voter.question(register_question::identify)));
  }
  CHECK(voter.voter(0).waiting() == acceptor::waiting_max);
  CHECK(voter.voter(0).counters().overflows == acceptor::waiting_max + 1);
}

TEST_CASE("renewals that wait for a disk write leave room for ballots", "[replication][register]") {
  one_voter voter;
  voter.hold_disks();
  static_cast<void>(voter.say(0, voter.acceptance(4, voter.view_of(2, {0}))));
  for (std::size_t i = 0; i < acceptor::waiting_max; ++i)
    static_cast<void>(voter.say(0, voter.question(register_question::renew)));
  static_cast<void>(voter.say(0, voter.acceptance(5, voter.view_of(3, {0}))));
  CHECK(voter.voter(0).state().value.epoch == 3);
}
