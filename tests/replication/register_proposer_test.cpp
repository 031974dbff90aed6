// Reads, compare-and-swaps and polls of a proposer, with voters in memory.
#include <limits>

#include "catch.hpp"
#include "replication/small_register.hpp"
#include "replication/views/opening.hpp"

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;
using outcome = authority_cas_done::outcome;

namespace {

/// Three voters that were founded with the view {0, 1, 2}, and proposers without any state.
struct founded_register : small_register {
  explicit founded_register(std::size_t voters = 3) : small_register{voters, 3} {
    first = view_of(1, {0, 1, 2});
    found(0, first);
    deliver();
  }

  /// The result of a read by proposer `of`, once all messages are delivered.
  std::optional<authority_view> read(std::size_t of) {
    ask(of, authority_read{++last_id});
    pass(300ms);
    auto said = answer<authority_view>(of);
    return said && said->id == last_id ? said : std::nullopt;
  }
  std::optional<authority_cas_done> swap(std::size_t of, std::uint64_t expected, const view& next) {
    ask(of, authority_cas{++last_id, expected, next});
    pass(300ms);
    auto said = answer<authority_cas_done>(of);
    return said && said->id == last_id ? said : std::nullopt;
  }
  std::optional<bool> renew(std::size_t of, std::uint64_t epoch) {
    ask(of, authority_renew{++last_id, epoch});
    pass(300ms);
    auto said = answer<authority_renewed>(of);
    return said && said->id == last_id ? std::optional{said->yes} : std::nullopt;
  }

  view first;
  question_id last_id = 0;
};

}  // namespace

TEST_CASE("a read of an unchanged register returns the first view after the prepare phase alone",
          "[replication][register]") {
  founded_register table;
  const auto read = table.read(1);
  REQUIRE(read);
  CHECK(read->newest.view == table.first);
  CHECK(read->newest.chosen_in == ballot{});
  CHECK(read->fences);
  CHECK(table.proposer(1).counters().short_reads == 1);
}

TEST_CASE("after a successful compare-and-swap, other proposers read the new view", "[replication][register]") {
  founded_register table;
  const view next = table.view_of(2, {0, 1});
  const auto swapped = table.swap(0, 1, next);
  REQUIRE(swapped);
  CHECK(swapped->what == outcome::chosen);
  REQUIRE(swapped->now);
  CHECK(swapped->now->view == next);
  CHECK(table.read(2)->newest == *swapped->now);
}

TEST_CASE("a compare-and-swap that expects an older epoch is refused and returns the current view",
          "[replication][register]") {
  founded_register table;
  const view next = table.view_of(2, {0, 1});
  static_cast<void>(table.swap(0, 1, next));
  const auto late = table.swap(1, 1, table.view_of(2, {1, 2}));
  REQUIRE(late);
  CHECK(late->what == outcome::refused);
  CHECK(late->now->view == next);
}

TEST_CASE("a compare-and-swap to a view that is not a valid successor is refused", "[replication][register]") {
  founded_register table;
  view next = table.view_of(2, {0});
  SECTION("no voters") {
    next.voters.clear();
  }
  SECTION("a skipped epoch") {
    next.epoch = 3;
  }
  const auto refused = table.swap(0, 1, next);
  REQUIRE(refused);
  CHECK(refused->what == outcome::refused);
  CHECK(refused->now->view == table.first);
}

TEST_CASE("compare-and-swap and read succeed while one of three voters is unreachable", "[replication][register]") {
  founded_register table;
  table.cut(1);
  const auto swapped = table.swap(0, 1, table.view_of(2, {0}));
  REQUIRE(swapped);
  CHECK(swapped->what == outcome::chosen);
  table.mend(1);
  table.cut(2);
  CHECK(table.read(1)->newest.view == table.view_of(2, {0}));
}

TEST_CASE("without a majority of voters, a compare-and-swap ends with an unknown outcome", "[replication][register]") {
  founded_register table;
  table.cut(1);
  table.cut(2);
  CHECK_FALSE(table.swap(0, 1, table.view_of(2, {0})));
  table.pass(5s);
  REQUIRE(table.answer<authority_cas_done>(0));
  CHECK(table.answer<authority_cas_done>(0)->what == outcome::unknown);
  CHECK_FALSE(table.read(1));
}

TEST_CASE("a proposer retransmits requests that were lost", "[replication][register]") {
  founded_register table;
  table.ask(0, authority_cas{1, 1, table.view_of(2, {0})});
  table.delay();  // these datagrams are lost
  table.pass(1s);
  REQUIRE(table.answer<authority_cas_done>(0));
  CHECK(table.answer<authority_cas_done>(0)->what == outcome::chosen);
}

TEST_CASE("voters that have exchanged their addresses are found there, and each vote counts for its own voter",
          "[replication][register]") {
  founded_register table;
  table.voters_move = true;
  table.restart_proposer(0, 9);
  REQUIRE(table.read(0));
  table.cut(0);
  table.move(1, small_register::voter_place(2));
  table.move(2, small_register::voter_place(1));
  table.proposer(0).locate({{{small_register::voter_node(1), 0}, small_register::voter_place(2)},
                            {{small_register::voter_node(2), 0}, small_register::voter_place(1)}});
  const auto swapped = table.swap(0, 1, table.view_of(2, {0, 1}));
  REQUIRE(swapped);
  CHECK(swapped->what == outcome::chosen);
  CHECK(table.renew(0, 2) == true);
  CHECK(table.events<voter_alarm>(0).empty());
}

TEST_CASE("a voter that lost its disk is not counted at its new address either", "[replication][register]") {
  founded_register table;
  table.voters_move = true;
  table.restart_proposer(0, 9);
  REQUIRE(table.read(0));
  table.cut(0);
  const endpoint new_place = endpoint::v4(10, 0, 1, 9, 7400);
  table.lose_disk(1, 2);
  table.move(1, new_place);
  table.proposer(0).locate({{{small_register::voter_node(1), 0}, new_place}});
  CHECK_FALSE(table.read(0));
  REQUIRE(table.events<voter_alarm>(0).size() == 1);
  CHECK(table.events<voter_alarm>(0).front().what == voter_alarm::kind::lost);
}

TEST_CASE("reads of an unchanged view cause no disk writes at the voters", "[replication][register]") {
  founded_register table;
  REQUIRE(table.read(1));
  const ballot promised = table.disk(0).promised;
  const std::uint64_t ballots = table.proposer(1).counters().ballots;
  table.hold_disks();
  for (int i = 0; i < 10; ++i) {
    const auto read = table.read(1);
    REQUIRE(read);
    CHECK(read->newest.view == table.first);
    CHECK(read->fences);
  }
  CHECK(table.writes_under_way() == 0);
  CHECK(table.disk(0).promised == promised);
  CHECK(table.proposer(1).counters().ballots == ballots);
  table.release_disks();
  SECTION("the next read finds a view that was chosen since") {
    static_cast<void>(table.swap(0, 1, table.view_of(2, {0})));
    CHECK(table.read(1)->newest.view.epoch == 2);
  }
  SECTION("it finds the new view even if one of the answering voters lacks it") {
    table.cut(2);
    static_cast<void>(table.swap(0, 1, table.view_of(2, {0})));
    table.mend(2);
    table.cut(0);
    CHECK(table.read(1)->newest.view.epoch == 2);
  }
}

TEST_CASE("a read that needs an outdated voter for its majority brings that voter up to date",
          "[replication][register]") {
  founded_register table;
  table.cut(2);
  static_cast<void>(table.swap(0, 1, table.view_of(2, {0})));
  REQUIRE(table.read(0));
  table.mend(2);
  table.cut(1);
  const auto read = table.read(0);
  REQUIRE(read);
  CHECK(read->newest.view.epoch == 2);
  CHECK(table.disk(2).value.epoch == 2);
}

TEST_CASE("a voter that promised the highest possible ballot is reported and does not block the others",
          "[replication][register]") {
  founded_register table;
  const auto spoil = [&](std::size_t voter) {
    voter_state spoilt = table.disk(voter);
    spoilt.promised = {std::numeric_limits<std::uint64_t>::max(), {9, 9}, 1};
    table.restart_voter_with(voter, spoilt);
  };
  spoil(0);
  for (std::uint64_t epoch = 1; epoch < 9; ++epoch) {
    const auto swapped = table.swap(0, epoch, table.view_of(epoch + 1, {0}));
    REQUIRE(swapped);
    CHECK(swapped->what == outcome::chosen);
  }
  CHECK(table.disk(1).promised.round < 1000);
  const auto alarms = table.events<voter_alarm>(0);
  REQUIRE(alarms.size() == 1);
  CHECK(alarms[0].what == voter_alarm::kind::out_of_rounds);
  SECTION("with a majority of such voters, the view cannot change, but leases are still renewed") {
    spoil(2);
    CHECK_FALSE(table.swap(0, 9, table.view_of(10, {0})));
    CHECK(table.renew(0, 9) == true);
    table.pass(5s);
    CHECK(table.answer<authority_cas_done>(0)->what == outcome::unknown);
    REQUIRE(table.read(0));
    CHECK(table.read(0)->newest.view.epoch == 9);
  }
}

TEST_CASE("a read completes or invalidates a compare-and-swap that reached only one voter", "[replication][register]") {
  founded_register table;
  static_cast<void>(table.read(0));
  const view next = table.view_of(2, {0});
  table.ask(0, authority_cas{50, 1, next});
  // Two promises arrive, and the accept requests are on their way.
  for (int i = 0; i < 5; ++i) table.deliver_one();
  while (table.voter(0).state().value.epoch == 1 && table.deliver_one()) {
  }
  table.delay();
  table.pause(0);
  REQUIRE(table.voter(0).state().value == next);
  REQUIRE(table.voter(1).state().value == table.first);
  SECTION("it completes the proposal if a voter that accepted it answers") {
    table.cut(2);
    const auto read = table.read(1);
    REQUIRE(read);
    CHECK(read->newest.view == next);
    CHECK(table.voter(1).state().value == next);
  }
  SECTION("it invalidates the proposal if no such voter answers") {
    table.cut(0);
    const auto read = table.read(1);
    REQUIRE(read);
    CHECK(read->newest.view == table.first);
    table.deliver_late();
    CHECK(table.voter(1).state().value == table.first);
    CHECK(table.voter(2).state().value == table.first);
  }
}

TEST_CASE("a read invalidates an earlier proposal of its process even if no voter that accepted it answers",
          "[replication][register]") {
  founded_register table;
  static_cast<void>(table.read(0));
  static_cast<void>(table.read(1));
  table.ask(0, authority_cas{50, 1, table.view_of(2, {0})});
  while (table.voter(0).state().value.epoch == 1) REQUIRE((table.deliver_one() || (table.pass(1ms), true)));
  table.delay();
  table.proposer(0).forget(50);
  table.cut(0);
  const auto read = table.read(0);
  REQUIRE(read);
  CHECK(read->fences);
  CHECK(read->newest.view == table.first);
  table.mend(0);
  table.cut(1);
  CHECK(table.read(1)->newest.view == table.first);
}

TEST_CASE("of two concurrent compare-and-swaps one is chosen, and both return the chosen view",
          "[replication][register]") {
  founded_register table;
  const view ours = table.view_of(2, {0});
  const view theirs = table.view_of(2, {1});
  table.ask(0, authority_cas{50, 1, ours});
  table.ask(1, authority_cas{51, 1, theirs});
  table.pass(5s);
  const auto first = table.answer<authority_cas_done>(0);
  const auto second = table.answer<authority_cas_done>(1);
  REQUIRE((first && second));
  CHECK((first->what == outcome::chosen) != (second->what == outcome::chosen));
  CHECK(first->now->view == second->now->view);
}

TEST_CASE("a proposer that reads rarely is not starved by others that start ballots constantly",
          "[replication][register]") {
  founded_register table;
  static_cast<void>(table.read(0));
  table.pass(1s);
  table.ask(2, authority_read{1000});
  // The others start ballots so often that each ballot of this proposer arrives too late.
  for (question_id id = 1; id < 1000 && !table.answer<authority_view>(2); ++id) {
    for (const std::size_t other : {0U, 1U}) table.ask(other, authority_read{id});
    table.pass(2ms);
  }
  CHECK(table.answer<authority_view>(2));
}

TEST_CASE("a compare-and-swap that another proposer completed is reported as chosen", "[replication][register]") {
  founded_register table;
  static_cast<void>(table.read(0));
  const view next = table.view_of(2, {0});
  table.ask(0, authority_cas{50, 1, next});
  while (table.voter(0).state().value.epoch == 1 && table.deliver_one()) {
  }
  table.delay();
  table.pause(0);
  table.cut(2);
  CHECK(table.read(1)->newest.view == next);
  table.mend(2);
  table.resume(0);
  table.pass(3s);
  REQUIRE(table.answer<authority_cas_done>(0));
  CHECK(table.answer<authority_cas_done>(0)->what == outcome::chosen);
}

TEST_CASE("a proposal that may have been chosen and then replaced has an unknown outcome, not a refusal",
          "[replication][register]") {
  founded_register table;
  static_cast<void>(table.read(0));
  const view next = table.view_of(2, {0});
  table.ask(0, authority_cas{50, 1, next});
  while (table.voter(0).state().value.epoch == 1 && table.deliver_one()) {
  }
  table.delay();
  table.pause(0);
  table.cut(2);
  CHECK(table.read(1)->newest.view == next);
  CHECK(table.swap(1, 2, table.view_of(3, {1}))->what == outcome::chosen);
  table.mend(2);
  table.resume(0);
  table.pass(3s);
  CHECK(table.answer<authority_cas_done>(0)->what == outcome::unknown);
}

TEST_CASE("a proposer handles requests in order, and answers adjacent waiting reads with one round",
          "[replication][register]") {
  founded_register table;
  static_cast<void>(table.read(0));
  const auto rounds = [&] { return table.proposer(0).counters().ballots + table.proposer(0).counters().looks; };
  const std::uint64_t before = rounds();
  table.ask(0, authority_read{60});
  table.ask(0, authority_read{61});  // after the ballot for question 60 has begun
  table.ask(0, authority_cas{62, 1, table.view_of(2, {0})});
  table.ask(0, authority_read{63});
  table.deliver();
  CHECK(rounds() == before + 4);
  CHECK(table.answer<authority_view>(0)->newest.view.epoch == 2);
  table.ask(0, authority_cas{64, 2, table.view_of(3, {0})});
  table.ask(0, authority_read{65});
  table.ask(0, authority_read{66});
  table.deliver();
  CHECK(rounds() == before + 6);
}

TEST_CASE("a proposer stops working on a request that was cancelled", "[replication][register]") {
  founded_register table;
  table.ask(1, authority_read{50});
  table.proposer(1).forget(50);
  table.pass(1s);
  CHECK_FALSE(table.answer<authority_view>(1));
  CHECK_FALSE(table.proposer(1).next_deadline());
}

TEST_CASE("a proposer limits its waiting requests and drops the others", "[replication][register]") {
  founded_register table;
  for (question_id id = 1; id <= 2 * proposer::questions_max; ++id) table.ask(1, authority_read{id});
  CHECK(table.proposer(1).counters().dropped == proposer::questions_max);
  for (question_id id = 1; id <= 2 * epoch_polls::polls_max; ++id) table.ask(1, authority_renew{1000 + id, 1});
  table.pass(1s);
  CHECK(table.answer<authority_renewed>(1)->yes);
}

TEST_CASE("a restarted proposer never reuses a ballot of its former process", "[replication][register]") {
  founded_register table;
  static_cast<void>(table.swap(0, 1, table.view_of(2, {0})));
  const ballot before = table.voter(0).state().promised;
  table.lose_disk(2, 2);  // only the other voters still have the view
  table.restart_proposer(0, 99);
  const auto read = table.read(0);
  REQUIRE(read);
  CHECK(read->newest.view.epoch == 2);
  CHECK(table.voter(0).state().promised.incarnation != before.incarnation);
}

TEST_CASE("a replica can renew its lease only while its epoch is current and its view lists it",
          "[replication][register][lease]") {
  founded_register table;
  CHECK(table.renew(1, 1) == true);
  static_cast<void>(table.swap(0, 1, table.view_of(2, {0})));
  CHECK(table.renew(1, 1) == false);
  CHECK(table.renew(1, 2) == false);
  CHECK(table.renew(0, 2) == true);
}

TEST_CASE("a lease renewal needs grants from a majority of voters for the same request",
          "[replication][register][lease]") {
  founded_register table;
  static_cast<void>(table.renew(1, 1));
  table.cut(1);
  table.ask(1, authority_renew{50, 1});
  table.deliver_one();  // voter 0 has granted it, and its answer is on its way
  table.delay();
  table.cut(2);
  table.ask(1, authority_renew{51, 1});
  table.deliver();  // voter 0 grants this one, too
  table.mend(1);
  table.mend(2);
  table.deliver_late();
  CHECK(table.answer<authority_renewed>(1)->id == 50);
  table.pass(100ms);
  CHECK(table.answer<authority_renewed>(1)->id == 51);
}

TEST_CASE("a lease is renewed over the fallback path while datagrams do not reach the voters",
          "[replication][register][lease]") {
  founded_register table;
  table.has_fallback = true;
  table.restart_proposer(1, 5);
  CHECK(table.renew(1, 1) == true);
  table.cut(1);
  table.cut(2);
  CHECK_FALSE(table.renew(1, 1));  // it first repeats its datagrams
  table.pass(1s);
  // From now on, every request takes both paths at once.
  table.ask(1, authority_renew{++table.last_id, 1});
  table.deliver();
  const auto said = table.answer<authority_renewed>(1);
  REQUIRE(said);
  CHECK(said->id == table.last_id);
  CHECK(said->yes);
}

TEST_CASE("a lease renewal that gets no majority ends without an answer", "[replication][register][lease]") {
  founded_register table;
  static_cast<void>(table.renew(1, 1));
  table.cut(1);
  table.cut(2);
  table.ask(1, authority_renew{50, 1});
  table.pass(10s);
  CHECK(table.answer<authority_renewed>(1)->id != 50);
  CHECK_FALSE(table.proposer(1).next_deadline());
}

TEST_CASE("a quiet check succeeds once the voters have renewed no older lease for the required time",
          "[replication][register][gate]") {
  founded_register table;
  table.pass(10s);
  static_cast<void>(table.renew(2, 1));
  const auto swapped = table.swap(0, 1, table.view_of(2, {0, 1}));
  const ballot chosen_in = swapped->now->chosen_in;
  table.ask(0, authority_quiet{50, 2, chosen_in, 2s, {}});
  table.pass(1s);
  CHECK_FALSE(table.answer<authority_quieted>(0));
  table.pass(2s);
  REQUIRE(table.answer<authority_quieted>(0));
  CHECK(table.answer<authority_quieted>(0)->yes);
}

TEST_CASE("a quiet check succeeds as soon as a short lease has ended", "[replication][register][gate]") {
  founded_register table;
  table.draws_epochs = true;                   // the voters report their features
  table.ask(2, authority_renew{40, 1, 50ms});  // the features of the voters are not known yet
  table.pass(10s);
  table.ask(2, authority_renew{41, 1, 50ms});
  table.deliver();
  table.cut(2);
  table.ask(0, authority_cas{42, 1, table.view_of(2, {0, 1})});
  table.pass(10ms);
  const auto swapped = table.answer<authority_cas_done>(0);
  REQUIRE(swapped);
  const duration gate = gate_length(table.first.lease, table.first.drift_ppm);
  table.ask(0, authority_quiet{43, 2, swapped->now->chosen_in, gate, {}});
  table.pass(40ms);
  CHECK_FALSE(table.answer<authority_quieted>(0));
  table.pass(3ms);
  REQUIRE(table.answer<authority_quieted>(0));
  CHECK(table.answer<authority_quieted>(0)->yes);
}

TEST_CASE("voters that return to an older release still renew short leases", "[replication][register][lease]") {
  founded_register table;
  table.draws_epochs = true;  // the voters report their features
  table.ask(2, authority_renew{40, 1, 50ms});
  table.pass(epoch_polls::features_interval);
  table.draws_epochs = false;
  table.ask(2, authority_renew{41, 1, 50ms});
  table.pass(50ms);
  CHECK(table.answer<authority_renewed>(2)->id == 41);
  table.ask(2, authority_renew{42, 1, 50ms});
  table.deliver();
  CHECK(table.answer<authority_renewed>(2)->id == 42);
  CHECK(table.voter(0).counters().malformed == 1);
}

TEST_CASE("a quiet check fails if the required time does not pass before its timeout",
          "[replication][register][gate]") {
  founded_register table;
  static_cast<void>(table.renew(2, 1));
  const auto swapped = table.swap(0, 1, table.view_of(2, {0, 1}));
  table.ask(0, authority_quiet{50, 2, swapped->now->chosen_in, 20s, {}});
  table.pass(5s);
  REQUIRE(table.answer<authority_quieted>(0));
  CHECK_FALSE(table.answer<authority_quieted>(0)->yes);
}

TEST_CASE("a quiet check ignores voters that have not accepted the ballot of the current view",
          "[replication][register][gate]") {
  founded_register table;
  table.pass(100s);
  table.cut(2);
  const auto swapped = table.swap(0, 1, table.view_of(2, {0, 1}));
  table.mend(2);
  table.cut(1);
  table.ask(0, authority_quiet{50, 2, swapped->now->chosen_in, 2s, {}});
  table.pass(2s);
  CHECK_FALSE(table.answer<authority_quieted>(0));
  table.mend(1);
  table.pass(1s);
  REQUIRE(table.answer<authority_quieted>(0));
  CHECK(table.answer<authority_quieted>(0)->yes);
}

TEST_CASE("a quiet check counts a restarted voter only after it has been up for the required time",
          "[replication][register][gate]") {
  founded_register table;
  table.pass(100s);
  const auto swapped = table.swap(0, 1, table.view_of(2, {0, 1}));
  table.restart_voter(0);
  table.restart_voter(1);
  table.ask(0, authority_quiet{50, 2, swapped->now->chosen_in, 2s, {}});
  table.pass(1s);
  CHECK_FALSE(table.answer<authority_quieted>(0));
  table.pass(1500ms);
  REQUIRE(table.answer<authority_quieted>(0));
  CHECK(table.answer<authority_quieted>(0)->yes);
}

TEST_CASE("a proposer configuration with missing, duplicate or incomplete voters is rejected",
          "[replication][register]") {
  proposer_config config;
  config.node = {1, 1};
  CHECK_FALSE(proposer::check(config));  // the voters can be set later
  CHECK(proposer::check(config.voters));
  config.genesis = 5;  // a proposer with a genesis must know its voters
  CHECK(proposer::check(config));
  config.genesis = 0;
  config.voters = {{{{1, 1}, 0}, endpoint::v4(10, 0, 0, 1, 1)}, {{{1, 2}, 0}, endpoint::v4(10, 0, 0, 2, 1)}};
  CHECK_FALSE(proposer::check(config));
  config.genesis = 5;  // and it must know their incarnations
  CHECK(proposer::check(config));
  config.genesis = 0;
  config.voters[1].id.node = {1, 1};
  CHECK(proposer::check(config));
  config.voters[1] = {{{1, 2}, 0}, config.voters[0].at};
  CHECK(proposer::check(config));
}
