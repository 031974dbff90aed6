// The survey that all procedures of a node share, and the steps that must not overlook its silent nodes.
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "asking_node.hpp"
#include "catch.hpp"
#include "node/leave/leave_procedure.hpp"
#include "node/procedures/operator_sequence.hpp"

namespace artillery::detail::survey_tests {
namespace {

using namespace std::chrono_literals;
using membership::member_state;

TEST_CASE_METHOD(asking_node, "procedures share a query, and a slow node delays only those that need it",
                 "[node][survey]") {
  survey_rounds of_b;
  survey_rounds of_both;
  const auto poll = [&](node_step& step) { return std::pair{of_b.poll({b}, step), of_both.poll({b, c}, step)}; };
  after(0s, poll);
  CHECK(count<action::ask_members>() == 1);
  answer({{b, {}}}, true);
  const auto early = after(1ms, poll);
  CHECK(early.first.value().answered.contains(b));
  CHECK_FALSE(early.second);
  answer({{b, {}}});
  CHECK(after(1ms, poll).second.value().silent == std::vector{c});
}

TEST_CASE_METHOD(asking_node, "a call takes a failed node for gone only if that has never answered it",
                 "[node][survey]") {
  call_survey call;
  const auto update = [&](node_step& step) { return call.update({b, c}, step); };
  after(0s, update);
  answer({{b, {.can_host = true}}});
  CHECK(after(1s, update).value().silent == std::vector{c});
  facts.members[1].state = facts.members[2].state = member_state::failed;
  const survey_result later = after(1s, update).value();
  CHECK(later.silent == std::vector{b});
  CHECK(later.earlier.at(b).can_host);
  facts.members[1].state = member_state::left;
  CHECK(after(1s, update).value().silent.empty());
}

TEST_CASE_METHOD(asking_node, "a spare does not leave while the head makes it a voter", "[node][survey]") {
  facts.replica.view.epoch = 2;
  facts.replica.view.replicas = facts.replica.view.voters = {{{b, 1}, {}}};
  leave_procedure leave;
  leave.begin(7, {}, {}, facts.now);
  const auto rounds_with = [&](const peer_report& of_head) {
    for (int i = 0; i < 8; ++i) {
      after(200ms, [&](node_step& step) { leave.update(step); });
      answer({{b, of_head}});
    }
  };
  rounds_with({.view_epoch = 2, .named_voters = {settings.id}, .voter_port = 1});
  CHECK_FALSE(leave.is_going());
  rounds_with({.view_epoch = 2, .voter_port = 1});
  CHECK(leave.is_going());
}

TEST_CASE_METHOD(asking_node, "a resize of shards fails if the root has followed another one", "[node][resize]") {
  settings.chains = 4;
  operator_sequence sequence;
  drain_procedure drain;
  resize_procedure resize;
  stop_check stops;
  // The results stand for those of the root's procedures.
  const auto step_with = [&](const std::vector<call_result>& results) {
    after(1ms, [&](node_step& step) {
      sequence.begin_stages(step, {drain, resize, stops});
      out.results.insert(out.results.end(), results.begin(), results.end());
      sequence.take_results(step);
    });
  };
  sequence.resize({7, 1, {.keep = {settings.id}}});
  step_with({});
  sequence.on_shards_result({.call = 7, .resized = {3, 3, {}}});
  step_with({});
  resize.cancel(7);
  step_with({{.call = 7, .resized = {1, 3, {}}}});
  step_with({});
  CHECK(count<action::call_shards>() == 2);
  sequence.on_shards_result({.call = 7, .resized = {3, 3, {}}});
  step_with({});
  REQUIRE(out.results.empty());

  facts.replica.view.epoch = 2;
  facts.replica.size = {.serial = 2, .replicas = 1, .keep = {GENERATE(node_id{b}, node_id{0, 1})}};
  after(1ms, [&](node_step& step) {
    sequence.begin_stages(step, {drain, resize, stops});
    resize.update(step, true);
    sequence.take_results(step);
  });
  CHECK(out.results.at(0).error == (facts.replica.size.keep.front() == b ? errc::busy : std::error_code{}));
  CHECK(out.results.at(0).resized.former_size == 3);
}

TEST_CASE_METHOD(asking_node, "the drain of a client is refused, and that of a spare goes on", "[node][drain]") {
  facts.replica.view.epoch = 2;
  facts.replica.view.replicas = {{{settings.id, 1}, {}}};
  drain_procedure drain;
  drain.begin(7, b, {}, facts.now);
  const bool is_spare = GENERATE(false, true);
  const peer_report of_b{.can_host = is_spare, .voter_port = is_spare ? 7001 : 0};
  after(1ms, [&](node_step& step) { drain.update(step, true); });
  answer({{b, of_b}, {c, {}}});
  after(1ms, [&](node_step& step) { drain.update(step, true); });
  CHECK((!out.results.empty() && out.results[0].error == errc::unknown_member) == !is_spare);
}

}  // namespace
}  // namespace artillery::detail::survey_tests
