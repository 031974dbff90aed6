// How a register is founded, and what happens when two foundings conflict.
#include "catch.hpp"
#include "replication/small_register.hpp"
#include "replication/views/epoch_layout.hpp"

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;

TEST_CASE("founding a register stores the first view and its genesis hash at every voter", "[replication][register]") {
  small_register table;
  const view first = table.view_of(1, {0, 1});
  table.found(0, first);
  table.deliver();
  const auto told = table.events<founding>(0);
  REQUIRE(told.size() == 1);
  CHECK(told[0].what == founding::outcome::founded);
  CHECK(told[0].first == first);
  for (std::size_t i = 0; i < 3; ++i) {
    CHECK(table.disk(i).value == first);
    CHECK(table.disk(i).genesis == genesis_of(first));
  }
}

TEST_CASE("founding a register waits until every voter is reachable, and names the missing ones",
          "[replication][register]") {
  small_register table;
  table.cut(1);
  table.found(0, table.view_of(1, {0, 1}));
  table.pass(60s);
  CHECK(table.events<founding>(0).empty());
  const auto missing = table.proposer(0).missing();
  REQUIRE(missing.size() == 1);
  CHECK(missing[0].id.node == small_register::voter_node(1));
  CHECK_FALSE(table.disk(0).is_founded());
  table.mend(1);
  table.pass(1s);
  CHECK(table.events<founding>(0).size() == 1);
}

TEST_CASE("a register is founded although no datagram reaches one of its voters", "[replication][register]") {
  small_register table;
  table.has_fallback = true;
  table.restart_proposer(0, 1);
  table.cut(1);
  table.found(0, table.view_of(1, {0, 1}));
  table.pass(2s);
  CHECK(table.events<founding>(0).size() == 1);
  CHECK(table.disk(1).is_founded());
}

TEST_CASE("several nodes can found a register with the same first view, also repeatedly", "[replication][register]") {
  small_register table;
  view first = table.view_of(1, {0, 1});
  table.found(0, first);
  std::swap(first.voters[0], first.voters[2]);
  table.found(1, first);
  table.pass(1s);
  table.found(1, first);  // again, after it is complete
  table.pass(1s);
  REQUIRE(table.events<founding>(0).size() == 1);
  REQUIRE(table.events<founding>(1).size() == 2);
  for (const auto& told : table.events<founding>(1)) CHECK(told.what == founding::outcome::founded);
}

TEST_CASE("a register can be founded again with the same first view after a voter has moved",
          "[replication][register]") {
  small_register table;
  table.voters_move = true;
  for (const std::size_t i : {0U, 1U}) table.restart_proposer(i, i + 1);
  view first = table.view_of(1, {0, 1});
  first.voters.clear();
  table.found(0, first);
  table.pass(1s);
  const endpoint new_place = endpoint::v4(10, 0, 1, 9, 7400);
  table.move(2, new_place);
  table.proposer(1).locate({{{small_register::voter_node(2), 0}, new_place}});
  table.found(1, first);
  table.pass(1s);
  REQUIRE(table.events<founding>(0).size() == 1);
  REQUIRE(table.events<founding>(1).size() == 1);
  CHECK(table.events<founding>(1).front().what == founding::outcome::founded);
  CHECK(table.events<founding>(1).front().genesis == table.events<founding>(0).front().genesis);
}

TEST_CASE("founding a register again does not undo views that were chosen since", "[replication][register]") {
  small_register table;
  table.found(0, table.view_of(1, {0, 1}));
  table.deliver();
  table.ask(0, authority_cas{1, 1, table.view_of(2, {0})});
  table.deliver();
  table.found(1, table.view_of(1, {0, 1}));
  table.deliver();
  CHECK(table.events<founding>(1).back().what == founding::outcome::founded);
  table.ask(1, authority_read{2});
  table.deliver();
  CHECK(table.answer<authority_view>(1)->newest.view.epoch == 2);
}

TEST_CASE("founding a register that already has another first view fails and changes nothing",
          "[replication][register]") {
  small_register table;
  table.found(0, table.view_of(1, {0, 1}));
  table.deliver();
  table.found(1, table.view_of(1, {1, 0}));
  table.deliver();
  const auto told = table.events<founding>(1);
  REQUIRE(told.size() == 1);
  CHECK(told[0].what == founding::outcome::other_genesis);
  CHECK(told[0].genesis == table.disk(0).genesis);
}

TEST_CASE("if two first views each reached some voters, both foundings fail and no voter is overwritten",
          "[replication][register]") {
  small_register table{3, 3};
  table.found(0, table.view_of(1, {0, 1}));
  while (!table.disk(0).is_founded()) REQUIRE(table.deliver_one());
  table.delay();
  table.restart_proposer(0, 50);
  // Voter 1 accepts another first view. Its founder had contacted voter 0 before voter 0 was founded.
  register_request other;
  other.what = register_question::found;
  other.chain = small_register::chain;
  other.voter = 1;
  other.value = table.view_of(1, {1, 0});
  other.genesis = genesis_of(other.value);
  REQUIRE(table.say(1, other).at(0).verdict == voter_verdict::yes);
  table.found(1, table.view_of(1, {0, 1}));
  table.found(2, table.view_of(1, {1, 0}));
  table.pass(1s);
  CHECK(table.events<founding>(1).at(0).what == founding::outcome::other_genesis);
  CHECK(table.events<founding>(2).at(0).what == founding::outcome::other_genesis);
  CHECK(table.disk(0).genesis != table.disk(1).genesis);
  CHECK_FALSE(table.disk(2).is_founded());
}

TEST_CASE("a proposer learns the genesis hash and the voter incarnations from a majority of voters",
          "[replication][register]") {
  small_register table;
  table.found(0, table.view_of(1, {0, 1}));
  table.deliver();
  table.cut(0);
  table.ask(1, authority_renew{5, 1});
  table.pass(100ms);
  CHECK(table.answer<authority_renewed>(1)->yes);
  CHECK(table.proposer(1).genesis() == table.disk(1).genesis);
}

TEST_CASE("a proposer that contacted the voters before the founding can read the first view afterwards",
          "[replication][register]") {
  small_register table{2, 2};
  table.ask(1, authority_read{5});
  table.pass(100ms);
  table.found(0, table.view_of(1, {0, 1}));
  table.pass(1s);
  REQUIRE(table.answer<authority_view>(1));
  CHECK(table.answer<authority_view>(1)->newest.view.epoch == 1);
}

TEST_CASE("repeating a completed founding succeeds while one voter is unreachable", "[replication][register]") {
  small_register table;
  table.found(0, table.view_of(1, {0, 1}));
  table.deliver();
  table.cut(2);
  table.found(1, table.view_of(1, {0, 1}));
  table.pass(100ms);
  REQUIRE(table.events<founding>(1).size() == 1);
  CHECK(table.events<founding>(1)[0].what == founding::outcome::founded);
}

TEST_CASE("a founding that was interrupted by an unreachable voter completes when the voter returns",
          "[replication][register]") {
  small_register table;
  table.found(0, table.view_of(1, {0, 1}));
  while (!table.disk(1).is_founded()) REQUIRE(table.deliver_one());
  table.cut(2);
  table.pass(10s);
  CHECK(table.events<founding>(0).empty());
  CHECK_FALSE(table.disk(2).is_founded());
  table.mend(2);
  table.pass(1s);
  REQUIRE(table.events<founding>(0).size() == 1);
  CHECK(table.events<founding>(0)[0].what == founding::outcome::founded);
  CHECK(table.disk(2).is_founded());
}

TEST_CASE("a founding goes on when a voter that had taken the first view loses its directory",
          "[replication][register]") {
  small_register table;
  table.cut(2);
  const view first = table.view_of(1, {0, 1});
  for (const std::size_t i : {0U, 1U}) {
    register_request question;
    question.what = register_question::found;
    question.chain = small_register::chain;
    question.voter = 1;
    question.value = first;
    question.genesis = genesis_of(first);
    REQUIRE(table.say(i, question).at(0).verdict == voter_verdict::yes);
  }
  table.found(0, first);
  table.pass(200ms);
  for (const std::size_t i : {0U, 1U}) table.lose_disk(i, 2);
  table.pass(200ms);
  table.mend(2);
  table.pass(5s);
  const auto told = table.events<founding>(0);
  REQUIRE(told.size() == 1);
  CHECK(told[0].what == founding::outcome::founded);
  for (std::size_t i = 0; i < 3; ++i) CHECK(table.disk(i).genesis == told[0].genesis);
}

TEST_CASE("another proposer completes a founding whose founder crashed half-way", "[replication][register]") {
  small_register table;
  table.found(0, table.view_of(1, {0, 1}));
  while (!table.disk(1).is_founded()) REQUIRE(table.deliver_one());
  table.delay();
  table.restart_proposer(0, 50);
  REQUIRE_FALSE(table.disk(2).is_founded());
  table.ask(1, authority_read{5});
  table.pass(1s);
  REQUIRE(table.answer<authority_view>(1));
  CHECK(table.answer<authority_view>(1)->newest.view.epoch == 1);
  CHECK(table.disk(2).is_founded());
}

TEST_CASE("once a founding is reported as complete, any majority of voters is enough for a new proposer",
          "[replication][register]") {
  small_register table;
  table.found(0, table.view_of(1, {0, 1}));
  while (table.events<founding>(0).empty()) REQUIRE(table.deliver_one());
  for (const std::size_t away : {0U, 1U, 2U}) {
    table.cut(away);
    table.restart_proposer(1, 60 + away);
    table.ask(1, authority_read{5 + away});
    table.pass(1s);
    REQUIRE(table.answer<authority_view>(1));
    CHECK(table.answer<authority_view>(1)->id == 5 + away);
    table.mend(away);
  }
}

namespace {

/// Makes a voter accept a first view with replica `of` and the voter list `voters`. Its founder had contacted all of
/// these voters before. The two voters that are on both lists accept different views.
void take_half(small_register& table, std::size_t voter, std::size_t of, const std::vector<std::size_t>& voters) {
  register_request found;
  found.what = register_question::found;
  found.chain = small_register::chain;
  found.voter = 1;
  found.value = table.view_of(1, {of});
  found.value.voters.clear();
  for (const std::size_t each : voters) found.value.voters.push_back(table.voters(1)[each]);
  found.genesis = genesis_of(found.value);
  REQUIRE(table.say(voter, found).at(0).verdict == voter_verdict::yes);
}

}  // namespace

TEST_CASE("of two first views with overlapping voters, none takes effect if each reached only a majority",
          "[replication][register]") {
  small_register table{4, 2};
  const std::vector<std::size_t> one{0, 1, 2};
  const std::vector<std::size_t> other{0, 1, 3};
  take_half(table, 0, 0, one);
  take_half(table, 2, 0, one);
  take_half(table, 1, 1, other);
  take_half(table, 3, 1, other);
  table.restart_proposer(0, 50, one);
  table.restart_proposer(1, 51, other);
  table.ask(0, authority_read{1});
  table.ask(1, authority_read{2});
  table.pass(10s);
  for (const std::size_t each : {0U, 1U}) {
    CHECK_FALSE(table.answer<authority_view>(each));
    CHECK(table.proposer(each).genesis() == 0);
    CHECK_FALSE(table.events<voter_alarm>(each).empty());
  }
  SECTION("a further founding fails") {
    view first = table.view_of(1, {0});
    first.voters.clear();
    table.found(0, first);
    table.pass(10s);
    REQUIRE(table.events<founding>(0).size() == 1);
    CHECK(table.events<founding>(0)[0].what == founding::outcome::other_genesis);
  }
}

TEST_CASE("an alarm names the voter that prevents a founding from completing", "[replication][register]") {
  small_register table;
  table.found(0, table.view_of(1, {0, 1}));
  while (!table.disk(1).is_founded()) REQUIRE(table.deliver_one());
  table.delay();
  table.restart_proposer(0, 50);
  table.lose_disk(2, 2);
  table.ask(1, authority_read{5});
  table.pass(10s);
  CHECK_FALSE(table.answer<authority_view>(1));
  const auto alarms = table.events<voter_alarm>(1);
  REQUIRE(alarms.size() == 1);
  CHECK(alarms[0].what == voter_alarm::kind::half_founded);
  CHECK(alarms[0].voter == replica_id{small_register::voter_node(2), 2});
}

TEST_CASE("the first epoch of a chain is derived from the incarnations of its voters", "[replication][register]") {
  small_register table;
  table.draws_epochs = true;
  view first = table.view_of(1, {0, 1});
  table.found(0, first);
  std::swap(first.voters[0], first.voters[2]);
  table.found(1, first);
  table.pass(1s);
  const view begun = table.events<founding>(0).at(0).first;
  CHECK(begun.epoch != 1);
  CHECK(is_first_epoch(begun.epoch));
  CHECK(begun.epoch < std::uint64_t{1} << 53U);
  CHECK(table.events<founding>(1).at(0).first == begun);
  table.ask(1, authority_cas{5, begun.epoch, table.view_of(begun.epoch + 1, {0})});
  table.pass(1s);
  CHECK(table.answer<authority_cas_done>(1)->what == authority_cas_done::outcome::chosen);
  SECTION("a later founder gets the same epoch") {
    table.restart_proposer(0, 50);
    table.found(0, table.view_of(1, {0, 1}));
    table.pass(1s);
    CHECK(table.events<founding>(0).back().first == begun);
  }
  SECTION("another chain on the same nodes gets a different epoch") {
    small_register later;
    later.draws_epochs = true;
    for (const std::size_t each : {0U, 1U, 2U}) later.lose_disk(each, 2);
    later.found(0, later.view_of(1, {0, 1}));
    later.pass(1s);
    CHECK(later.events<founding>(0).at(0).first.epoch >> epoch_step_bits != begun.epoch >> epoch_step_bits);
  }
}

TEST_CASE("the founders choose the generation of the first epoch, for a chain that begins with a backup",
          "[replication][register]") {
  small_register table;
  table.draws_epochs = true;
  const std::uint64_t undrawn = first_epoch_of(3, 0);
  for (const std::size_t each : {0U, 1U}) table.found(each, table.view_of(undrawn, {0}));
  table.pass(1s);
  const view begun = table.events<founding>(0).at(0).first;
  CHECK(generation_of(begun.epoch) == 3);
  CHECK(begun.epoch > undrawn);
  CHECK(begins_chain(begun.epoch));
  CHECK(table.events<founding>(1).at(0).first == begun);
}

TEST_CASE("a founding ignores its time if a voter cannot take a timed epoch", "[replication][register][epoch]") {
  small_register table;
  table.found(0, table.view_of(1, {0, 1}), epoch_time_min);
  table.pass(1s);
  CHECK(table.events<founding>(0).at(0).first.epoch == 1);
}

TEST_CASE("a founder that would derive another first epoch accepts an existing chain that began with epoch 1",
          "[replication][register]") {
  small_register table;
  table.found(0, table.view_of(1, {0, 1}));
  table.pass(1s);
  table.draws_epochs = true;
  table.found(1, table.view_of(1, {0, 1}));
  table.pass(1s);
  CHECK(table.events<founding>(1).at(0).what == founding::outcome::founded);
  CHECK(table.events<founding>(1).at(0).first == table.events<founding>(0).at(0).first);
}

TEST_CASE("a voter that lost its disk after the founding is reported, and the others continue",
          "[replication][register]") {
  small_register table;
  table.found(0, table.view_of(1, {0, 1}));
  table.deliver();
  table.lose_disk(1, 2);
  table.ask(0, authority_cas{5, 1, table.view_of(2, {0})});
  table.pass(1s);
  CHECK(table.answer<authority_cas_done>(0)->what == authority_cas_done::outcome::chosen);
  const auto alarms = table.events<voter_alarm>(0);
  REQUIRE(alarms.size() == 1);
  CHECK(alarms[0].what == voter_alarm::kind::lost);
  CHECK(alarms[0].voter == replica_id{small_register::voter_node(1), 2});
  SECTION("founding again does not restore the lost voter") {
    table.found(1, table.view_of(1, {0, 1}));
    table.pass(1s);
    CHECK(table.events<founding>(1).at(0).what == founding::outcome::founded);
    CHECK_FALSE(table.disk(1).is_founded());
  }
}

TEST_CASE("a voter that lost its disk before the founding takes part under its new incarnation",
          "[replication][register]") {
  small_register table;
  table.cut(2);
  table.found(0, table.view_of(1, {0, 1}));
  table.pass(1s);
  table.lose_disk(1, 2);
  table.mend(2);
  table.pass(1s);
  REQUIRE(table.events<founding>(0).size() == 1);
  CHECK(table.events<founding>(0)[0].first.voters[1].id.incarnation == 2);
}

TEST_CASE("a register cannot be founded with a view of a later epoch", "[replication][register]") {
  small_register table;
  table.found(0, table.view_of(2, {0, 1}));
  table.deliver();
  CHECK(table.events<founding>(0).at(0).what == founding::outcome::unfit);
  CHECK_FALSE(table.disk(0).is_founded());
}

TEST_CASE("voters whose stored voter list differs from the configured one are reported and not counted",
          "[replication][register]") {
  small_register table{4, 1};
  view first = table.view_of(1, {0, 1});
  first.voters.pop_back();
  register_request found;
  found.what = register_question::found;
  found.chain = small_register::chain;
  found.voter = 1;
  found.value = first;
  found.genesis = genesis_of(first);
  for (std::size_t i = 0; i < 3; ++i) REQUIRE(table.say(i, found).at(0).verdict == voter_verdict::yes);
  table.ask(0, authority_read{1});
  table.pass(1s);
  CHECK_FALSE(table.answer<authority_view>(0));
  const auto alarms = table.events<voter_alarm>(0);
  REQUIRE(alarms.size() == 3);
  CHECK(alarms[0].what == voter_alarm::kind::voters_disagree);
}
