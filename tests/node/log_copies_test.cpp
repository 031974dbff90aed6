// Who counts as a copy in a chain with a replicated log.
#include "node/diagnosis/log_copies.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <variant>

#include "catch.hpp"
#include "node/core.hpp"
#include "node/diagnosis/advice.hpp"

using namespace artillery;
using namespace artillery::detail;
using namespace std::chrono_literals;
using replication::machine_state;

namespace {

/// The procedures of the head a, whose machine is complete. The other replicas are b and c.
struct chain_with_log {
  node_settings settings;
  node_facts facts;
  leave_procedure leaving;
  replace_procedure replacing;
  force_procedure forcing{time_point{}};
  node_output out;
  ticket asked;

  chain_with_log() {
    settings.id = {0, 1};
    settings.expect = 3;
    facts.now = time_point{1h};
    facts.replica.self = {settings.id, 1};
    facts.replica.role = replication::role::head;
    facts.replica.machine = machine_state::complete;
    facts.replica.view.epoch = 2;
    for (std::uint64_t low = 1; low <= 3; ++low) {
      facts.replica.view.replicas.push_back({{{0, low}, low}, {}});
      membership::member& one = facts.members.emplace_back();
      one.id = {0, low};
      one.name = std::string(1, static_cast<char>('a' + low - 1));
    }
  }
  void update(duration later = {}) {
    facts.now += later;
    node_step now{settings, facts, out};
    leaving.update(now);
    replacing.update(now, true);
    static_cast<void>(forcing.update(now, true, false));
    for (const node_action& each : out.actions) {
      if (const auto* question = std::get_if<action::ask_members>(&each)) asked = question->reply;
    }
  }
  void leave() {
    leaving.begin(7, {}, leave_options{}.timeout(10s), facts.now);
    update();
  }
  void answer(const std::string& of_b, const std::string& of_c) {
    const node_reply reply{.of = asked, .answers = {{{0, 2}, of_b}, {{0, 3}, of_c}}};
    leaving.on_census(reply);
    replacing.on_census(reply);
    update(250ms);
  }
  template <class Action>
  [[nodiscard]] bool did() const {
    return std::ranges::any_of(out.actions, [](const auto& each) { return std::holds_alternative<Action>(each); });
  }
};

}  // namespace

TEST_CASE("a node with the only complete machine leaves after another one is complete", "[node][machine]") {
  chain_with_log all;
  all.leave();
  all.answer("incomplete", "");
  all.facts.replica.machine = machine_state::catching_up;  // it stalls for a moment
  all.update();
  CHECK_FALSE(all.did<action::retire>());
  CHECK(all.leaving.remark().find("replicated log") != std::string::npos);
  all.answer("complete", "");
  CHECK(all.did<action::retire>());

  all.facts.members[1].state = membership::member_state::failed;
  all.update();
  CHECK(all.did<action::cancel_retire>());
}

TEST_CASE("neither a replica nor a spare relies on a machine that leaves, too", "[node][machine]") {
  chain_with_log all;
  all.facts.replica.role = GENERATE(replication::role::head, replication::role::none);
  all.leave();
  all.answer(std::string{machine_census::answer_of(all.facts.replica, true)}, "incomplete");
  all.update(10s);
  CHECK(all.out.results.at(0).error == errc::last_copy);
  CHECK_FALSE(all.did<action::leave_cluster>());
}

TEST_CASE("all nodes of a chain with a log can leave together", "[node][machine]") {
  chain_with_log all;
  all.leave();
  all.answer("leaving", "leaving");
  CHECK(all.did<action::retire>());
}

TEST_CASE("a node whose log has ended stays while no other node has entries", "[node][machine]") {
  chain_with_log all;
  all.facts.replica.machine = machine_state::absent;
  if (GENERATE(false, true)) all.facts.replica.machine.reset();  // as at a spare
  all.facts.replica.has_log_entries = true;
  all.leave();
  all.answer("absent", "incomplete");
  CHECK_FALSE(all.did<action::retire>());
  all.answer("absent", GENERATE("complete", "stopped"));
  CHECK(all.did<action::retire>());
}

TEST_CASE("a node that has no copy of a log asks nobody for one", "[node][machine]") {
  chain_with_log all;
  all.facts.replica.machine = machine_state::absent;
  if (GENERATE(false, true)) all.facts.replica.machine.reset();
  all.leave();
  CHECK(all.did<action::retire>());
  CHECK_FALSE(all.did<action::ask_members>());
}

TEST_CASE("the node with the only complete machine is not replaced", "[node][machine]") {
  chain_with_log all;
  all.facts.replica.machine = machine_state::catching_up;
  all.replacing.begin({7, {0, 2}, {0, 1}, 10s}, all.facts.now);
  all.update();
  all.answer("complete", "incomplete");
  CHECK_FALSE(all.did<action::change_voter>());
  SECTION("no other one completes") {
    all.update(10s);
    CHECK(all.out.results.at(0).error == errc::last_copy);
  }
  SECTION("another one completes") {
    all.answer("complete", "complete");
    CHECK(all.did<action::change_voter>());
  }
}

TEST_CASE("a node whose machine is not complete for a moment neither leaves nor is replaced", "[node][machine]") {
  chain_with_log all;
  all.facts.replica.machine = machine_state::catching_up;
  SECTION("it leaves") {
    all.leave();
  }
  SECTION("it is replaced, here or at another node") {
    all.replacing.begin({7, {0, GENERATE(1U, 2U)}, {0, 3}, 10s}, all.facts.now);
    all.update();
  }
  all.answer(std::string{machine_census::answer_of(all.facts.replica, false)}, "absent");
  all.update(10s);
  CHECK(all.out.results.at(0).error == errc::last_copy);
}

TEST_CASE("a chain is forced without a complete machine only on request", "[node][machine]") {
  chain_with_log all;
  all.facts.replica.machine = machine_state::absent;
  CHECK(explain_silent_voters({all.settings, all.facts, all.out}).ends_with("has no complete state machine"));
  all.forcing.begin({.call = 7});
  all.update();
  CHECK(all.out.results.at(0).error == errc::machine_failed);
  CHECK(all.out.actions.empty());
  all.forcing.begin({.call = 8, .accepts_older_copy = true});
  all.update();
  CHECK(all.did<action::force_from_copy>());
}

TEST_CASE("the status and can-stop name a replica without a complete machine", "[node][machine]") {
  chain_with_log all;
  const machine_state state = GENERATE(machine_state::absent, machine_state::catching_up);
  const chain_lives lives = lives_of(all.settings, all.facts);
  const std::string text = explain_incomplete_machine(lives.name_of({0, 3}), state);

  chain_answers answers{all.facts.replica.view, all.settings.id};
  answers.take({0, 2}, "2");
  answers.take({0, 3}, chain_answers::answer_without_log(state).text());
  CHECK(answers.why_not_to_stop(3, lives) == text);

  node_report report;
  report.chain = chain_state::formed;
  report.is_serving = true;
  CHECK(detail::status_of(all.settings, report, all.facts).stop_remark.empty());
  const auto surveyed = parse_replica_answer(to_string(replica_answer{.machine = state}));
  report.replicas.push_back({.id = {0, 3}, .role = replication::role::tail, .machine = surveyed.value().machine});
  CHECK(detail::status_of(all.settings, report, all.facts).stop_remark == text);
  all.facts.replica.machine = state;
  CHECK(detail::status_of(all.settings, report, all.facts).warnings.size() == 2);
}

TEST_CASE("no node can stop while a replica of an older release claims a copy", "[node][machine]") {
  chain_with_log all;
  stop_check stopping;
  const auto ask_and_get = [&](const std::string& of_b, const std::string& of_c) {
    node_step now{all.settings, all.facts, all.out};
    stopping.update(now, {});
    const ticket asked = std::get<action::ask_members>(all.out.actions.back()).reply;
    stopping.on_reply({.of = asked, .answers = {{{0, 2}, of_b}, {{0, 3}, of_c}}});
    stopping.update(now, {});
  };
  const bool is_older = GENERATE(false, true);
  stopping.begin(7, 1s);
  ask_and_get("2", "2");  // the epoch of their copies
  ask_and_get("complete", is_older ? "" : "complete");
  CHECK(all.out.results.at(0).stop_remark.empty() == !is_older);
}
