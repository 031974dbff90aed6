// Who counts as a copy in a chain with a replicated log.
#include "node/diagnosis/log_copies.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <variant>

#include "catch.hpp"
#include "node/core.hpp"
#include "node/diagnosis/advice.hpp"
#include "surveyed_step.hpp"

using namespace artillery;
using namespace artillery::detail;
using namespace std::chrono_literals;
using replication::machine_state;

namespace {

/// The procedures of the head a, whose machine is complete. The other replicas are b and c.
struct chain_with_log {
  node_settings settings;
  node_facts facts;
  peer_survey survey;
  leave_procedure leaving;
  replace_procedure replacing;
  force_procedure forcing{time_point{}};
  succession successor{{}};
  node_output out;
  stop_check stopping;
  std::size_t answered = 0;  ///< actions in `out`
  peer_report::release others;

  explicit chain_with_log(peer_report::release of_others = peer_report::release::current) : others{of_others} {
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
    surveyed_step now{settings, facts, out, survey};
    leaving.update(now);
    replacing.update(now, true);
    static_cast<void>(forcing.update(now, successor, true, false));
    stopping.update(now, {});
  }
  void leave() {
    leaving.begin(7, {}, leave_options{}.timeout(10s), facts.now);
    update();
  }
  /// Lets b and c answer a whole survey. The arguments are what releases up to 0.4 say about their machines.
  void answer(const std::string& of_b, const std::string& of_c) {
    if (answered != 0) update(250ms);
    for (; answered < out.actions.size(); update()) {
      for (; answered < out.actions.size(); ++answered) {
        const auto* const asked = std::get_if<action::ask_members>(&out.actions[answered]);
        if (asked == nullptr) continue;
        node_reply reply{asked->reply};
        for (const node_id& who : asked->members)
          reply.answers.emplace_back(who, answer_to(asked->reply.asks, who.low == 2 ? of_b : of_c));
        survey.on_reply(reply);
      }
    }
  }
  [[nodiscard]] std::string answer_to(ticket::question what, const std::string& machine) const {
    if (machine.empty()) return what == ticket::question::epoch ? "2" : "";  // release 0.2
    if (what == ticket::question::machine) return machine;
    if (what == ticket::question::epoch) return machine == "incomplete" ? "000" : machine == "absent" ? "00" : "2";
    peer_report report{
        .can_host = machine != "leaving", .is_leaving = machine == "leaving", .is_sound = true, .epoch = 2};
    report.has_size = true;
    report.log = machine == "absent"       ? log_copy::absent
                 : machine == "stopped"    ? log_copy::stopped
                 : machine == "incomplete" ? log_copy::incomplete
                                           : log_copy::complete;
    report.holds_log = report.log != log_copy::absent;
    std::string text{encode_peer_report(report).text()};
    while (decode_peer_report(text).value_or(peer_report{}).runs != others) text.pop_back();
    return text;
  }
  template <class Action>
  [[nodiscard]] bool did() const {
    return std::ranges::any_of(out.actions, [](const auto& each) { return std::holds_alternative<Action>(each); });
  }
};

/// A scenario must lead to the same decisions beside nodes of 0.4.
peer_report::release each_release() {
  return GENERATE(peer_report::release::current, peer_report::release::of_0_4);
}

}  // namespace

TEST_CASE("a node with the only complete machine leaves after another one is complete", "[node][machine]") {
  chain_with_log all{each_release()};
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
  chain_with_log all{each_release()};
  all.facts.replica.role = GENERATE(replication::role::head, replication::role::none);
  all.leave();
  all.answer("leaving", "incomplete");
  all.update(10s);
  CHECK(all.out.results.at(0).error == errc::last_copy);
  CHECK_FALSE(all.did<action::leave_cluster>());
}

TEST_CASE("all nodes of a chain with a log can leave together", "[node][machine]") {
  chain_with_log all{each_release()};
  all.leave();
  all.answer("leaving", "leaving");
  CHECK(all.did<action::leave_cluster>());
}

TEST_CASE("a node whose log has ended stays while no other node has entries", "[node][machine]") {
  chain_with_log all{each_release()};
  all.facts.replica.machine = machine_state::absent;
  if (GENERATE(false, true)) all.facts.replica.machine.reset();  // as at a spare
  all.facts.replica.has_log_entries = true;
  all.leave();
  all.answer("absent", "incomplete");
  CHECK_FALSE(all.did<action::retire>());
  all.answer("absent", GENERATE("complete", "stopped"));
  CHECK(all.did<action::retire>());
}

TEST_CASE("a node that has no copy of a log waits for none", "[node][machine]") {
  chain_with_log all{each_release()};
  all.facts.replica.machine = machine_state::absent;
  if (GENERATE(false, true)) all.facts.replica.machine.reset();
  all.leave();
  all.answer("absent", "incomplete");
  CHECK(all.did<action::retire>());
}

TEST_CASE("the node with the only complete machine is not replaced", "[node][machine]") {
  chain_with_log all{each_release()};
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
  chain_with_log all{each_release()};
  all.facts.replica.machine = machine_state::catching_up;
  SECTION("it leaves") {
    all.leave();
  }
  SECTION("it is replaced, here or at another node") {
    all.replacing.begin({7, {0, GENERATE(1U, 2U)}, {0, 3}, 10s}, all.facts.now);
    all.update();
  }
  all.answer("incomplete", "absent");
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
  chain_with_log all{each_release()};
  const machine_state state = GENERATE(machine_state::absent, machine_state::catching_up);
  const chain_lives lives = lives_of(all.settings, all.facts);
  const std::string text = explain_incomplete_machine(lives.name_of({0, 3}), state);

  all.stopping.begin(7, 1s);
  all.update();
  all.answer("complete", state == machine_state::absent ? "absent" : "incomplete");
  CHECK(all.out.results.at(0).text == text);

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
  chain_with_log all{each_release()};
  const bool is_older = GENERATE(false, true);
  all.stopping.begin(7, 1s);
  all.update();
  all.answer("complete", is_older ? "" : "complete");
  CHECK(all.out.results.at(0).text.empty() == !is_older);
}

TEST_CASE("no node can stop while another one is silent, has restarted, or uses another view", "[node][lives]") {
  const auto obstacle = [](const std::optional<peer_report>& of_c) {
    chain_with_log all;
    all.facts.replica.machine.reset();
    all.stopping.begin(7, 1s);
    all.update();
    node_reply reply{std::get<action::ask_members>(all.out.actions.at(0)).reply};
    reply.answers.emplace_back(node_id{0, 2}, encode_peer_report({.epoch = 2}).text());
    if (of_c) reply.answers.emplace_back(node_id{0, 3}, encode_peer_report(*of_c).text());
    all.survey.on_reply(reply);
    all.update(1s);
    return all.out.results.at(0).text;
  };
  CHECK(obstacle(peer_report{.epoch = 2}).empty());
  CHECK_THAT(obstacle(std::nullopt), Catch::Contains("does not answer"));
  CHECK_THAT(obstacle(peer_report{}), Catch::Contains("needs a complete copy"));
  CHECK_THAT(obstacle(peer_report{.is_blocked = true, .epoch = 2}), Catch::Contains("cannot write"));
  CHECK(obstacle(peer_report{.epoch = 1}) == "the chain is changing");
  CHECK(obstacle(peer_report{.epoch = 3}) == "the chain is changing");
}
