// The pure rules of src/node/life_cycle.
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/random.hpp"
#include "catch.hpp"
#include "node/life_cycle/accusation.hpp"
#include "node/life_cycle/copy_policy.hpp"
#include "node/life_cycle/leave_rule.hpp"
#include "node/life_cycle/restart_rule.hpp"
#include "node/life_cycle/witnesses.hpp"

namespace artillery::detail::life_cycle_tests {
namespace {

using namespace std::chrono_literals;

node_id id(char name) {
  return {1, static_cast<std::uint64_t>(name)};
}

std::vector<node_id> ids(std::string_view names) {
  std::vector<node_id> all;
  for (const char each : names) all.push_back(id(each));
  return all;
}

/// A chain on disks. All named nodes run, and are healthy.
struct reported_chain {
  replication::view chain;
  peer_reports reports;
  peer_reports earlier;

  reported_chain(std::string_view replicas, std::string_view voters, std::string_view running) {
    chain.epoch = 5;
    for (const node_id& each : ids(replicas)) chain.replicas.push_back({{each, 1}, {}});
    for (const node_id& each : ids(voters)) chain.voters.push_back({{each, 1}, {}});
    for (const char each : running) {
      of(each) = {.can_host = true, .is_sound = true, .is_durable = true, .keeps_vote = true};
      of(each).epoch = replicas.find(each) == std::string_view::npos ? 0 : chain.epoch;
    }
  }
  void silence(char name) { earlier.insert(reports.extract(id(name))); }
  peer_report& of(char name) { return reports[id(name)]; }
  [[nodiscard]] release_verdict release(char name, std::size_t copies_min = 1) const {
    release_request asked{id(name), copies_min};
    for (const replication::member& each : chain.voters) asked.voters.push_back(each.id.node);
    return may_release(asked, chain, {reports, {}, earlier});
  }
};

TEST_CASE("a node that the chain does not need may go at once", "[node][life]") {
  const reported_chain all{"abc", "abc", "abcd"};
  CHECK(all.release('a').is_safe());
  CHECK(all.release('a', 2).is_safe());
  CHECK(all.release('d').is_safe());
}

TEST_CASE("the last complete copy waits only if another node could take it", "[node][life]") {
  reported_chain all{"ab", "", "abd"};
  shortfall lacks = shortfall::copy;
  SECTION("the other replica does not answer") {
    all.reports.erase(id('b'));
  }
  SECTION("the other replica leaves, too") {
    all.of('b').is_leaving = true;
  }
  SECTION("the other replica has no disk") {
    all.of('b').is_durable = false;
    lacks = shortfall::disk;
  }
  SECTION("the disk of the other replica is full") {
    all.of('b').is_sound = false;
    lacks = shortfall::health;
  }
  CHECK(all.release('a').lacks == lacks);
  CHECK(all.release('a').successors == ids("d"));
  all.chain.kept_out = ids("d");
  CHECK_FALSE(all.release('a').is_worth_waiting());
}

TEST_CASE("the only copy on a disk goes to a node with a disk, if there is one", "[node][life]") {
  reported_chain all{"a", "", "abc"};
  all.of('b').is_durable = false;
  CHECK(all.release('a').successors == ids("c"));
  all.of('c').is_durable = false;
  CHECK(all.release('a').successors == ids("bc"));
}

TEST_CASE("a voter that the majority needs waits for a successor", "[node][life]") {
  reported_chain all{"abd", "abc", "abd"};
  CHECK(all.release('a').lacks == shortfall::vote);
  CHECK(all.release('a').successors == ids("d"));
  all.of('d').keeps_vote = false;
  CHECK_FALSE(all.release('a').is_worth_waiting());
}

TEST_CASE("nodes that leave neither rely on each other nor wait for each other", "[node][life]") {
  for (unsigned leaving = 1; leaving < 16; ++leaving) {
    reported_chain all{"abc", "abc", "abcd"};
    std::set<node_id> leavers;
    for (unsigned i = 0; i < 4; ++i) {
      const char name = static_cast<char>('a' + i);
      all.of(name).is_leaving = (leaving >> i & 1U) != 0;
      if (all.of(name).is_leaving) leavers.insert(id(name));
    }
    for (const node_id& each : leavers) {
      const release_verdict verdict = all.release(static_cast<char>(each.low));
      for (const node_id& other : verdict.holders) CHECK_FALSE(leavers.contains(other));
      for (const node_id& other : verdict.successors) CHECK_FALSE(leavers.contains(other));
    }
  }
}

TEST_CASE("a silent node keeps its offer, but counts neither as a copy nor as a vote", "[node][life]") {
  reported_chain all{"ab", "abc", "abcd"};
  all.silence('b');
  all.silence('d');
  const release_verdict verdict = all.release('a');
  CHECK(verdict.is_last_copy);
  CHECK(verdict.is_vote_needed);
  CHECK(verdict.successors == ids("bcd"));
  all.earlier.at(id('d')).is_leaving = true;
  CHECK(all.release('a').successors == ids("bc"));
}

TEST_CASE("a node without room offers only for a last copy or a needed vote", "[node][life]") {
  reported_chain all{"ab", "", "abd"};
  all.of('d').is_sound = false;
  CHECK_FALSE(all.release('a', 2).is_worth_waiting());
  all.of('b').is_leaving = true;
  CHECK(all.release('a', 2).successors == ids("d"));
}

TEST_CASE("a needed voter without a replica waits for the copies of others", "[node][life]") {
  reported_chain all{"a", "abd", "abd"};
  all.of('a').is_leaving = true;
  const release_verdict verdict = all.release('b');
  CHECK(verdict.lacks == shortfall::copy);
  CHECK(verdict.successors == ids("d"));
  CHECK_FALSE(verdict.is_last_copy);
}

TEST_CASE("the first row that applies decides a leave", "[node][life]") {
  using enum leave_step;
  leave_case given{.verdict = {shortfall::copy, ids("b"), ids("d")}};
  CHECK(next_leave_step(given) == wait_for_copy);
  SECTION("the caller takes the responsibility") {
    given.manner = GENERATE(leave_manner::restart, leave_manner::force);
    CHECK(next_leave_step(given) == go);
  }
  SECTION("nobody offers") {
    given.verdict = {.lacks = shortfall::copy, .is_last_copy = true, .is_vote_needed = true};
    CHECK(next_leave_step(given) == go);
  }
  SECTION("the chain cannot change") {
    given.outlook = chain_outlook::is_in_doubt;
    CHECK(next_leave_step(given) == go);
    given.verdict.is_vote_needed = true;
    CHECK(next_leave_step(given) == wait_for_copy);
    given.outlook = chain_outlook::may_return;
    CHECK(next_leave_step(given) == go);
    given.verdict.is_last_copy = true;
    CHECK(next_leave_step(given) == wait_for_copy);
    given.outlook = chain_outlook::is_stuck;
    CHECK(next_leave_step(given) == go);
    given.is_in_memory = true;
    CHECK(next_leave_step(given) == wait_for_copy);
  }
  SECTION("the time is over") {
    given.is_overdue = true;
    CHECK(next_leave_step(given) == go_although_needed);
    (GENERATE(true, false) ? given.verdict.is_last_copy : given.verdict.is_vote_needed) = true;
    CHECK(next_leave_step(given) == stay);
  }
  SECTION("only the vote is needed") {
    given.verdict.lacks = shortfall::vote;
    CHECK(next_leave_step(given) == wait_for_vote);
  }
}

TEST_CASE("only a committed record of the same history proves that a copy was reverted", "[node][life]") {
  const peer_report own{.known = {7}, .last = {4, 90}};
  CHECK(has_more_committed({.known = {7}, .last = {4, 95}, .commit = 91}, own));
  CHECK_FALSE(has_more_committed({.known = {7}, .last = {5, 95}, .commit = 90}, own));
  CHECK_FALSE(has_more_committed({.known = {7}, .last = {3, 95}, .commit = 95}, own));
  CHECK_FALSE(has_more_committed({.known = {8}, .last = {4, 95}, .commit = 95}, own));
}

TEST_CASE("any node with more committed records objects to a restart, unless it serves", "[node][life]") {
  const bool is_listed = GENERATE(false, true);
  reported_chain all{is_listed ? "ab" : "a", "abc", "abc"};
  all.of('a') = {.known = {7}, .last = {5, 50}};
  all.of('b') = {.known = {7}, .last = {8, 58}, .commit = 58};
  CHECK(judge_restart(id('a'), all.chain, {all.reports}).witness == id('b'));
  all.of('b').epoch = 8;
  CHECK(judge_restart(id('a'), all.chain, {all.reports}).witness.has_value() == !is_listed);
}

TEST_CASE("the best copy has a complete log, and then the latest committed record", "[node][life]") {
  reported_chain all{"", "", "abc"};
  all.of('a').last = {4, 90};
  all.of('b').last = {4, 95};
  all.of('b').commit = 90;
  CHECK(best_copy(id('a'), all.reports) == id('a'));
  all.of('c').last = {5, 80};
  all.of('c').commit = 80;
  CHECK(best_copy(id('a'), all.reports) == id('c'));
  all.of('b').log = log_copy::complete;
  CHECK(best_copy(id('a'), all.reports) == id('b'));
  CHECK(best_copy(id('b'), all.reports) == id('b'));
  CHECK(best_copy(id('c'), all.reports) == id('b'));
}

TEST_CASE("a report survives its encoding, and a cut one is refused or read as that of an older release",
          "[node][life]") {
  const peer_report sent{.known = {7, {1, 3}},
                         .lineage = {7, 3, 3, 900, {5, 6}},
                         .missing = {"db1"},
                         .named_voters = ids("d"),
                         .newest_voters = ids("bd"),
                         .voters_epoch = 9,
                         .voter_port = 7001,
                         .commit = 6};
  const bytes encoded = encode_peer_report(sent);
  const auto read = decode_peer_report(std::string{encoded.text()} + "a later field");
  REQUIRE(read);
  CHECK(encode_peer_report(*read) == encoded);
  for (std::size_t size = 1; size < encoded.size(); ++size) {
    if (const auto cut = decode_peer_report(encoded.text().substr(0, size))) {
      CHECK_FALSE(cut->voter_port);
      CHECK(cut->lineage == (cut->runs == peer_report::release::of_0_4 ? lineage{} : sent.lineage));
    }
  }
}

TEST_CASE("only a later recovery of the same origin supersedes a chain", "[node][life]") {
  const lineage first = lineage::of_first(1);
  const lineage recovered{2, 1, 1, 100};
  const lineage concurrent{3, 1, 1, 101};
  CHECK(recovered.supersedes(first));
  CHECK(concurrent.supersedes(recovered));
  CHECK_FALSE(recovered.supersedes(concurrent));
  CHECK_FALSE(recovered.supersedes(lineage::of_first(9)));  // such as a restored backup
  CHECK_FALSE(lineage::of_first(9).supersedes(first));

  std::string file{encode_lineage(recovered).text()};
  CHECK(decode_lineage(as_bytes(file)) == recovered);
  file[3] ^= 1;
  CHECK(decode_lineage(as_bytes(file)) == lineage{});
}

TEST_CASE("only a majority of its own voters can report a successor", "[node][life]") {
  const lineage first = lineage::of_first(1);
  peer_reports reports{{id('a'), {.lineage = {2, 1, 1, 100}}}};
  CHECK_FALSE(find_successor(first, reports));
  reports[id('b')] = {.lineage = {2, 1, 1, 100}, .voters = 3};
  CHECK_FALSE(find_successor(first, reports));
  reports[id('a')].voters = 3;
  CHECK(find_successor(first, reports).value_or(successor_chain{}).voters == ids("ab"));
}

/// Node a accuses its last peer b. Node c is the witness.
struct accusing_node {
  replication::replica_status own;
  witnesses accuser;
  time_point now{1h};
  bool b_lacks_authority = false;

  accusing_node() { own.accused = ids("b"); }
  /// Returns the answer of a node with this replica. Its own probes are answered by `reached`.
  std::string testimony_of(char name, const bytes& question, const replication::replica_status& replica,
                           std::string_view reached) const {
    witnesses asked;
    membership::query query;
    query.payload = question;
    asked.on_question(query);
    witness_step step{id(name), now, {&replica}};
    step.lacks_authority = name == 'b' && b_lacks_authority;
    asked.update(step);
    std::vector<std::pair<node_id, std::string>> answers;
    for (const node_id& each : ids(reached)) answers.emplace_back(each, "");
    if (!step.queries.empty()) asked.on_answers(step.queries.front().number, {}, answers);
    asked.update(step);
    return std::string{step.answers.at(0).second.text()};
  }
  /// Runs a round in which these nodes answer. Returns whether it confirms the accusation.
  bool round(std::string_view answering, std::string_view reached_by_c, bool does_b_serve = true) {
    now += 1s;
    witness_step step{id('a'), now, {&own}, ids("bc")};
    accuser.update(step);
    const witness_step::query asked = std::exchange(step.queries, {}).at(0);
    replication::replica_status other;
    other.role = does_b_serve ? replication::role::tail : replication::role::none;
    std::vector<std::pair<node_id, std::string>> answers;
    for (const char each : answering)
      answers.emplace_back(id(each), testimony_of(each, asked.payload, other, reached_by_c));
    accuser.on_answers(asked.number, {}, answers);
    accuser.update(step);
    return !step.confirmed.empty();
  }
};

TEST_CASE("one round confirms the failure of a replica that is down or does not serve", "[node][life]") {
  CHECK(accusing_node{}.round("c", ""));
  CHECK(accusing_node{}.round("bc", "b", false));
}

TEST_CASE("one round confirms the failure of a replica that is cut off from the authority", "[node][life]") {
  accusing_node a;
  CHECK_FALSE(a.round("bc", "b"));
  a.b_lacks_authority = true;
  CHECK(a.round("bc", "b"));
}

TEST_CASE("a host that loses packets gets no confirmation against a healthy replica", "[node][life]") {
  accusing_node a;
  for (int i = 0; i < 50; ++i) {
    for (const char* answering : {"bc", "c", "", "b", "bc"}) CHECK_FALSE(a.round(answering, "b"));
  }
}

TEST_CASE("a witness answers many questions about one node with one probe", "[node][life]") {
  accusing_node a;
  witness_step of_a{id('a'), a.now, {&a.own}, ids("bc")};
  a.accuser.update(of_a);
  membership::query question;
  question.payload = of_a.queries.at(0).payload;
  witnesses c;
  for (int i = 0; i < 100; ++i) c.on_question(question);
  witness_step step{id('c'), a.now};
  c.update(step);
  REQUIRE(step.queries.size() == 1);
  const bool was_sent = GENERATE(true, false);
  c.on_answers(step.queries.front().number, was_sent ? std::error_code{} : errc::would_overflow, {});
  c.update(step);
  CHECK(step.answers.size() == (was_sent ? 100 : 0));
}

TEST_CASE("a lasting fault between two replicas is confirmed in the end", "[node][life]") {
  accusing_node a;
  int rounds = 1;
  while (rounds < 100 && !a.round("c", "b")) ++rounds;
  CHECK(rounds == 64);
}

TEST_CASE("one round in which nobody hears a replica that was heard before confirms nothing", "[node][life]") {
  accusing_node a;
  CHECK_FALSE(a.round("bc", "b"));
  int rounds = 1;
  while (rounds < 100 && !a.round("c", "")) ++rounds;
  CHECK(rounds > 2);
  CHECK(rounds < 20);
}

/// Returns the round that confirms an accusation, within a minute. Each number is the loss of a thousand exchanges.
std::optional<int> confirming_round(std::uint64_t seed, std::string_view witnesses, std::uint32_t of_accuser,
                                    std::uint32_t of_accused, std::uint32_t of_all) {
  detail::random random{seed};
  const auto arrives = [&](std::uint32_t loss) { return !random.chance(loss + of_all, 1000); };
  accusation one;
  for (int round = 1; round <= 1000; ++round) {
    std::map<node_id, accusation::answer> answers;
    if (round == 1 || arrives(of_accuser + of_accused)) answers[id('b')] = accusation::answer::serves;
    for (const node_id& each : ids(witnesses)) {
      if (arrives(of_accuser))
        answers[each] = arrives(of_accused) ? accusation::answer::reached : accusation::answer::missed;
    }
    if (one.weigh(answers)) return round;
  }
  return std::nullopt;
}

TEST_CASE("of two replicas that accuse each other, the one with the better network goes on", "[node][life]") {
  const std::string_view witnesses = GENERATE("c", "cd", "cde");
  const std::uint32_t of_all = GENERATE(0U, 20U, 40U);
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(witnesses, of_all, seed);
    CHECK(confirming_round(seed, witnesses, 0, 0, of_all).value_or(1000) < 320);
    CHECK(confirming_round(seed, witnesses, 0, 190, of_all).value_or(1000) < 160);
    CHECK_FALSE(confirming_round(seed, witnesses, 190, 0, of_all));
  }
}

}  // namespace
}  // namespace artillery::detail::life_cycle_tests
