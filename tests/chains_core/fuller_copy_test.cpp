#include "chains/fuller_copy.hpp"

#include <optional>

#include "catch.hpp"
#include "chains/reports.hpp"

namespace fuller_copy_test {

using namespace artillery;
using namespace artillery::chains;
using replication::version;

/// This node's copy ends with the version 5.20. Without `answer`, the other node does not answer.
std::optional<held_copy> compared_with(const std::optional<bytes>& answer) {
  const node_id self{1, 1};
  const node_id other{1, 2};
  survey_answers answers{{self, {{.last = version{5, 20}}}}};
  if (answer) answers[other] = decode_report(*answer).value();
  status known;
  known.chains.emplace_back();
  known.hosts.push_back({.id = other, .is_present = true, .has_answered = answer.has_value()});
  find_fuller_copies(self, answers, known);
  return known.chains.front().fuller_copy;
}

/// Leaves out the six bytes that 0.3 does not send.
bytes answer_of_older_release(std::uint64_t objects) {
  const bytes whole = encode_report({{.usage = {.objects = objects}}});
  return whole.slice(0, whole.size() - 6);
}

TEST_CASE("copies of a lost chain rank by their epoch, and then by their length") {
  CHECK(compared_with(encode_report({{.last = version{5, 21}}})).value().last == 21U);
  CHECK(compared_with(encode_report({{.last = version{6, 15}}})).value().last == 15U);
  CHECK_FALSE(compared_with(encode_report({{.last = version{5, 20}}})));
  CHECK_FALSE(compared_with(encode_report({{.last = version{4, 90}}})));
  CHECK_FALSE(compared_with(encode_report({})));
}

TEST_CASE("a recovery leaves a chain alone that restarts from a disk") {
  status known;
  known.chains.emplace_back().view.replicas = {{{node_id{1, 2}, 1}, {}}};
  const auto plan_for = [&](const bytes& answer) {
    return plan_restarts(known, {{node_id{1, 2}, decode_report(answer).value()}}, {0});
  };
  const bytes returning = encode_report({{.is_returning = true}});
  CHECK(plan_for(returning).error == errc::has_quorum);
  CHECK_THAT(plan_for(returning).report.explanation, Catch::Contains("restarts shard 0 from its disk"));
  const bytes of_0_5 = returning.slice(0, returning.size() - 1);
  CHECK(plan_for(of_0_5).error == errc::has_quorum);
  const bytes of_0_4 = returning.slice(0, returning.size() - 2);
  CHECK(plan_for(of_0_4).chains == std::vector<std::size_t>{0});
  known.chains.front().view.replicas.front().id.node = {1, 3};  // the node has missed this view
  CHECK(plan_for(returning).chains == std::vector<std::size_t>{0});
}

TEST_CASE("the last copy of a chain counts while its node waits to leave, but not after it has halted") {
  const bool is_leaving = GENERATE(true, false);
  membership::member holder;
  holder.id = {1, 2};
  holder.tags[std::string{node_config::chains_tag}] =
      "1 " + to_string(host_tag{.port = 7100, .is_offered = false, .is_leaving = is_leaving});
  host_list hosts;
  hosts.update({holder}, 1, {});
  table_rows table;
  table.views[0].view.replicas = {{{holder.id, 1}, {}}};
  settings own;
  own.id = {1, 1};
  own.count = 1;
  CHECK(fewest_copies(own, table, hosts) == (is_leaving ? 1U : 0U));
}

TEST_CASE("a node that is silent, has not read its disk, or holds objects under 0.3 may have the fuller copy") {
  CHECK_FALSE(compared_with(std::nullopt).value().last);
  CHECK_FALSE(compared_with(encode_report({{.is_reading = true}})).value().last);
  CHECK_FALSE(compared_with(encode_report({{.has_failed = true}})).value().last);
  CHECK_FALSE(compared_with(answer_of_older_release(3)).value().last);
  CHECK_FALSE(compared_with(answer_of_older_release(0)));
}

}  // namespace fuller_copy_test
