// Explores a small register with one mutant of register_mutant.hpp at a time. A short run finds each of them. The
// explorer requests no leases, so mutants that need them are tested step by step.
#include <cstdint>
#include <string>

#include "catch.hpp"
#include "replication/mutant.hpp"
#include "replication/register/register_mutant.hpp"
#include "replication/small_register.hpp"
#include "worlds/explorer/explore_register.hpp"
#include "worlds/explorer/explore_search.hpp"

using namespace artillery;
using replication::register_mutation;

namespace {

struct small_search {
  sim::register_scope scope;
  std::uint32_t deviations = sim::explore_limits::unlimited;
};

/// The smallest set-up in which the mutant can cause a violation.
small_search search_for(register_mutation mistake) {
  using scope = sim::register_scope;
  switch (mistake) {
    case register_mutation::answers_before_persisted:
    case register_mutation::votes_by_what_it_read:
    case register_mutation::forgets_promise_on_restart:
      return {scope{.voters = 1, .swaps = {{true}, {true}}, .crashes = 1, .rounds = 3}};
    case register_mutation::ballots_without_incarnation:
      return {scope{.voters = 2, .swaps = {{true, true}}, .restarts = 1, .rounds = 2}};
    case register_mutation::looks_by_minority:
      return {scope{.voters = 3, .swaps = {{true}, {false, false}}, .losses = 1, .rounds = 2}, 4};
    default: return {scope{.voters = 3, .swaps = {{true}, {true}}, .hastened = 1, .rounds = 3}, 4};
  }
}

sim::explore_report report_of(const small_search& small) {
  return sim::explore(
      sim::register_setup{small.scope},
      {.states_max = 1'000'000, .depth_max = 60, .deviations_max = small.deviations, .shortest = false});
}

/// A proposer's request to a voter of the table.
replication::register_request said(small_register& table, replication::register_question what, std::uint64_t round,
                                   const replication::view& value = {}) {
  replication::register_request question;
  question.what = what;
  question.number = round;
  question.chain = small_register::chain;
  question.genesis = table.proposer(0).genesis();
  question.voter = 1;
  question.at = {round, {2, 9}, 1};
  question.value = value;
  return question;
}

/// A voter accepts epoch 2 in a ballot that fails, and reports. Afterwards it accepts epoch 1. Returns whether the tail
/// of epoch 2 opens while a replica may still read in epoch 1.
bool does_a_lease_outlive_an_early_end() {
  using namespace std::chrono_literals;
  using replication::register_question;
  small_register table;
  const replication::view first = table.view_of(1, {0, 1, 2});
  const replication::view second = table.view_of(2, {0, 1});
  table.found(0, first);
  table.ask(1, replication::authority_read{1});
  table.pass(100s);
  for (const std::size_t voter : {0U, 1U}) table.say(voter, said(table, register_question::prepare, 10));
  table.say(0, said(table, register_question::accept, 10, second));
  for (const std::size_t voter : {1U, 2U}) table.say(voter, said(table, register_question::prepare, 11));
  for (const std::size_t voter : {1U, 2U}) table.say(voter, said(table, register_question::accept, 11, first));
  // A replica renews its lease of epoch 1, and only voter 1 answers.
  table.cut(0);
  table.cut(2);
  table.ask(1, replication::authority_renew{2, 1});
  table.deliver();
  table.pause(1);
  for (const std::size_t voter : {1U, 2U}) table.say(voter, said(table, register_question::prepare, 12));
  for (const std::size_t voter : {1U, 2U}) table.say(voter, said(table, register_question::accept, 12, second));
  table.mend(0);
  table.mend(2);
  table.ask(0, replication::authority_quiet{3, 2, {12, {2, 9}, 1}, small_register::lease, {}});
  table.pass(200ms);
  const auto quiet = table.answer<replication::authority_quieted>(0);
  // The accept request of ballot 11 reaches voter 0 late.
  table.say(0, said(table, register_question::accept, 11, first));
  table.cut(2);
  table.resume(1);
  table.pass(500ms);
  const auto renewed = table.answer<replication::authority_renewed>(1);
  return quiet && quiet->yes && renewed && renewed->yes;
}

/// A proposer proposes epoch 2, and asks the voters when they last granted a lease. Voter 0 accepts epoch 2 and
/// reports. Then it accepts epoch 1 again and grants a lease in it, as voter 2 does. Voter 1 accepts epoch 2 from
/// another proposer, and reports, too. Only then is epoch 2 chosen. Returns whether the tail of epoch 2 opens because
/// of these reports, while a replica that is not in it may still read in epoch 1.
/// `asks_early`: the tail breaks R8, and asks for the reports before the view is chosen.
bool does_a_lease_outlive_reports_from_before(bool asks_early) {
  using namespace std::chrono_literals;
  using replication::register_question;
  small_register table;
  const replication::view first = table.view_of(1, {0, 1});
  const replication::view second = table.view_of(2, {0});
  table.found(0, first);
  table.ask(1, replication::authority_read{1});
  table.pass(100s);
  table.cut(2);
  table.ask(0, replication::authority_cas{2, 1, second});
  while (table.disk(0).value.epoch == 1 && table.deliver_one()) continue;
  table.cut(1);
  if (asks_early) table.ask(0, replication::authority_quiet{3, 2, {}, small_register::lease, {}});
  table.pass(50ms);  // voter 0 reports
  table.pause(0);
  for (const std::size_t voter : {1U, 2U}) table.say(voter, said(table, register_question::prepare, 100));
  table.say(0, said(table, register_question::accept, 100, first));
  table.mend(2);
  table.ask(1, replication::authority_renew{2, 1});
  table.pass(50ms);
  const auto renewed = table.answer<replication::authority_renewed>(1);
  table.cut(0);
  table.cut(2);
  for (const std::size_t voter : {1U, 2U}) table.say(voter, said(table, register_question::prepare, 200));
  table.say(1, said(table, register_question::accept, 200, second));
  table.mend(1);
  table.resume(0);
  table.pass(200ms);  // voter 1 reports
  table.say(2, said(table, register_question::accept, 200, second));
  for (const std::size_t voter : {0U, 2U}) table.mend(voter);
  table.pass(200ms);
  const auto swapped = table.answer<replication::authority_cas_done>(0);
  const replication::ballot chosen_in = swapped.value().now.value().chosen_in;
  if (!asks_early) table.ask(0, replication::authority_quiet{3, 2, chosen_in, small_register::lease, {}});
  table.pass(200ms);
  const auto quiet = table.answer<replication::authority_quieted>(0);
  return quiet && quiet->yes && renewed && renewed->yes;
}

/// Restarts all voters right after a view was chosen. Returns whether they then report that they have granted no lease
/// recently.
bool does_a_restart_end_a_gate() {
  using namespace std::chrono_literals;
  small_register table;
  table.found(0, table.view_of(1, {0, 1, 2}));
  table.deliver();
  table.ask(0, replication::authority_cas{1, 1, table.view_of(2, {0, 1})});
  table.pass(300ms);
  const auto swapped = table.answer<replication::authority_cas_done>(0);
  for (const std::size_t voter : {0U, 1U, 2U}) table.restart_voter(voter);
  table.ask(0, replication::authority_quiet{2, 2, swapped.value().now->chosen_in, small_register::lease, {}});
  table.pass(1s);
  const auto quiet = table.answer<replication::authority_quieted>(0);
  return quiet && quiet->yes;
}

/// Voters 0 and 1 grant replica 2 a lease. The next view leaves out that replica, and voter 2 alone decides from then
/// on. Returns whether the tail opens because voter 2 has granted no lease, while replica 2 may still read.
bool does_a_change_of_the_voters_end_a_gate() {
  using namespace std::chrono_literals;
  small_register table{3, 3};
  table.found(0, table.view_of(1, {0, 1, 2}));
  table.ask(2, replication::authority_read{1});
  table.pass(100s);
  table.cut(2);
  table.ask(2, replication::authority_renew{2, 1});
  table.pass(100ms);
  const auto renewed = table.answer<replication::authority_renewed>(2);
  table.mend(2);
  replication::view next = table.view_of(2, {0, 1});
  next.voters = {table.voters(1)[2]};
  table.ask(0, replication::authority_cas{3, 1, next});
  table.pass(300ms);
  const auto swapped = table.answer<replication::authority_cas_done>(0);
  REQUIRE(swapped.value().now);
  table.ask(0, replication::authority_quiet{
                   4, 2, swapped->now->chosen_in, small_register::lease, {small_register::replica(2)}});
  table.pass(300ms);
  const auto quiet = table.answer<replication::authority_quieted>(0);
  return quiet && quiet->yes && renewed && renewed->yes;
}

/// Voter 1 misses a change of the voters. Later, voters 1 and 3 choose another view, in a lower ballot
/// than the one in which voter 0 had accepted the change. Returns whether a read finds the older view.
bool does_a_change_of_the_voters_hide_later_views() {
  using namespace std::chrono_literals;
  small_register table{4, 2};
  for (const std::size_t each : {0U, 1U}) table.restart_proposer(each, 20 + each, {0, 1, 2});
  replication::view next = table.view_of(1, {0, 1});
  next.voters.resize(3);
  table.found(0, next);
  table.pass(100ms);
  const auto swap = [&] {
    ++next.epoch;
    table.ask(0, replication::authority_cas{next.epoch, next.epoch - 1, next});
  };
  for (int i = 0; i < 6; ++i) {
    swap();
    table.pass(100ms);
  }
  next.voters[2] = table.voters(1)[3];
  table.cut(1);
  swap();
  while (table.voter(0).state().term == 0) REQUIRE(table.deliver_one());
  table.cut(0);
  table.mend(1);
  table.pass(1s);
  swap();
  table.pass(1s);
  REQUIRE(table.voter(1).state().value == next);
  table.mend(0);
  table.cut(3);
  table.ask(1, replication::authority_read{99});
  table.pass(2s);
  const auto read = table.answer<replication::authority_view>(1);
  return read.value().newest.view != next;
}

/// Founds a chain again after all its voters have lost their disks. Returns whether it begins in the same epoch as
/// before.
bool does_an_epoch_come_again() {
  using namespace std::chrono_literals;
  small_register table;
  table.draws_epochs = true;
  table.found(0, table.view_of(1, {0, 1, 2}));
  table.pass(1s);
  const std::uint64_t first = table.disk(0).value.epoch;
  for (const std::size_t voter : {0U, 1U, 2U}) table.lose_disk(voter, 100 + voter);
  table.restart_proposer(0, 5);
  table.found(0, table.view_of(1, {0, 1, 2}));
  table.pass(1s);
  REQUIRE(table.disk(0).value.epoch != 0);
  return table.disk(0).value.epoch == first;
}

/// Founds a chain again and again, a minute later each time. Returns whether one begins below the one before.
bool does_an_epoch_fall() {
  std::uint64_t former = 0;
  for (std::uint64_t minute = 0; minute < 10; ++minute) {
    small_register table;
    table.draws_epochs = true;
    for (const std::size_t voter : {0U, 1U, 2U}) table.lose_disk(voter, 100 + minute);
    table.found(0, table.view_of(1, {0, 1, 2}), (30'000'000 + minute) * 60'000'000);
    table.pass(std::chrono::seconds{1});
    if (table.disk(0).value.epoch <= former) return true;
    former = table.disk(0).value.epoch;
  }
  return false;
}

}  // namespace

TEST_CASE("mutant: a chain created again after all voters lost their disks reuses the first epoch",
          "[sim][register][mutants]") {
  detail::plant(register_mutation::none);
  CHECK_FALSE(does_an_epoch_come_again());
  detail::plant(register_mutation::repeats_first_epoch);
  CHECK(does_an_epoch_come_again());
  detail::plant(register_mutation::none);
}

TEST_CASE("mutant: a founding that ignores the time of day begins below an earlier chain", "[sim][register][mutants]") {
  detail::plant(register_mutation::none);
  CHECK_FALSE(does_an_epoch_fall());
  detail::plant(register_mutation::draws_first_epoch);
  CHECK(does_an_epoch_fall());
  detail::plant(register_mutation::none);
}

TEST_CASE("exploring a small view register detects each mutant", "[sim][explore][register][mutants]") {
  const auto mistake =
      GENERATE(register_mutation::answers_before_persisted, register_mutation::forgets_promise_on_restart,
               register_mutation::accepts_below_promise, register_mutation::ignores_accepted_values,
               register_mutation::minority_counts, register_mutation::answers_unfinished_read,
               register_mutation::ballots_without_incarnation, register_mutation::votes_by_what_it_read,
               register_mutation::looks_by_minority);
  INFO(replication::register_mutation_names[static_cast<std::size_t>(mistake)]);
  const small_search small = search_for(mistake);
  detail::plant(mistake);
  const sim::explore_report report = report_of(small);
  detail::plant(register_mutation::none);
  REQUIRE(report.found);
  std::string trace = report.found->what;
  for (const std::string& line : report.found->trace) trace += "\n  " + line;
  UNSCOPED_INFO(trace);
  // Without the mutant this set-up has no violation, so the mutant caused it.
  CHECK(!sim::explore(sim::register_setup{small.scope}, {.states_max = 50'000, .deviations_max = small.deviations})
             .found);
}

TEST_CASE("mutant: reports of voters that accepted another ballot end the wait for old leases too early",
          "[sim][register][mutants]") {
  detail::plant(register_mutation::none);
  CHECK_FALSE(does_a_lease_outlive_an_early_end());
  detail::plant(register_mutation::reports_of_any_ballot);
  CHECK(does_a_lease_outlive_an_early_end());
  detail::plant(register_mutation::none);
}

TEST_CASE("mutant: reports that voters sent before a view was chosen end the wait for old leases too early",
          "[sim][register][mutants]") {
  detail::plant(register_mutation::none);
  CHECK_FALSE(does_a_lease_outlive_reports_from_before(false));
  detail::plant(register_mutation::reports_of_any_ballot);
  CHECK_FALSE(does_a_lease_outlive_reports_from_before(false));
  CHECK(does_a_lease_outlive_reports_from_before(true));
  detail::plant(register_mutation::none);
}

TEST_CASE("mutant: voters that forget granted leases on restart end the wait for old leases too early",
          "[sim][register][mutants]") {
  detail::plant(register_mutation::none);
  CHECK_FALSE(does_a_restart_end_a_gate());
  detail::plant(register_mutation::restart_forgets_yes);
  CHECK(does_a_restart_end_a_gate());
  detail::plant(register_mutation::none);
}

TEST_CASE("mutant: a change of the voters ends the wait for old leases too early", "[sim][register][mutants]") {
  const auto mistake = GENERATE(register_mutation::term_without_yes, register_mutation::old_voters_without_yes);
  detail::plant(register_mutation::none);
  CHECK_FALSE(does_a_change_of_the_voters_end_a_gate());
  detail::plant(mistake);
  CHECK(does_a_change_of_the_voters_end_a_gate());
  detail::plant(register_mutation::none);
}

TEST_CASE("mutant: a voter that keeps its ballot across a change of the voters hides later views",
          "[sim][register][mutants]") {
  detail::plant(register_mutation::none);
  CHECK_FALSE(does_a_change_of_the_voters_hide_later_views());
  detail::plant(register_mutation::keeps_ballot_across_terms);
  CHECK(does_a_change_of_the_voters_hide_later_views());
  detail::plant(register_mutation::none);
}
