#include "node/diagnosis/replica_survey.hpp"

#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <variant>

#include "catch.hpp"
#include "node/diagnosis/replica_metrics.hpp"

using namespace artillery;
using namespace artillery::detail;
using namespace std::chrono_literals;

namespace {

/// The head a surveys the tail b and the learner c.
struct surveyed_chain {
  node_settings settings;
  node_facts facts;
  replica_survey survey;
  node_output out;
  std::optional<time_point> deadline;

  surveyed_chain() {
    settings.id = {0, 1};
    facts.now = time_point{1h};
    facts.replica.last = 10;
    facts.client_view.epoch = 2;
    for (std::uint64_t low = 1; low <= 3; ++low) {
      (low < 3 ? facts.client_view.replicas : facts.client_view.learners).push_back({{{0, low}, low}, {}});
      membership::member& one = facts.members.emplace_back();
      one.id = {0, low};
      one.name = std::string(1, static_cast<char>('a' + low - 1));
    }
  }
  void update(duration later = {}) {
    facts.now += later;
    node_step step{settings, facts, out};
    survey.update(step);
    deadline = step.deadline();
  }
  /// Answers the open question.
  void answer(const std::string& of_b, const std::string& of_c) {
    REQUIRE(out.actions.size() == 1);
    const ticket asked = std::get<action::ask_members>(out.actions[0]).reply;
    out.actions.clear();
    survey.on_reply({.of = asked, .answers = {{{0, 2}, of_b}, {{0, 3}, of_c}}});
    update();
  }
};

}  // namespace

TEST_CASE("a node asks for figures only on demand, and calls share them", "[node][survey]") {
  surveyed_chain all;
  all.update();
  CHECK(all.out.actions.empty());
  CHECK_FALSE(all.deadline);

  all.survey.begin(1);
  all.update();
  CHECK(all.out.results.empty());
  all.answer("", "9 7 4096 1500 0 0 0");  // b runs an older release
  const auto& rows = all.survey.figures();
  REQUIRE(rows.size() == 3);
  CHECK_FALSE(rows[1].has_answered);
  CHECK(rows[2].role == replication::role::learner);
  CHECK(rows[2].lag == 3);
  CHECK(rows[2].disk.log_bytes == 4096);
  CHECK(rows[2].disk.sync_time == 1500us);

  all.survey.begin(2);
  all.update(100ms);
  CHECK(all.out.results.size() == 2);
  all.update(replica_survey::kept_for);
  CHECK(rows.empty());
  CHECK(all.out.actions.empty());
  CHECK_FALSE(all.deadline);
}

TEST_CASE("a machine that is slow by turns is logged once, and surveys end when it has recovered", "[node][survey]") {
  const std::string fine = to_string(replica_answer{});
  std::string of_b;
  std::string of_c = fine;
  std::string cause;
  SECTION("its disk is slow") {
    of_b = to_string(replica_answer{.disk = {.sync_time = 700ms, .is_slow = true}});
    cause = "the disk is slow: a sync takes 700 ms";
  }
  SECTION("its process is stopped, so only others report it") {
    of_c = to_string(replica_answer{.delays = {{{{0, 2}, 2}, 900ms, true}}});
    cause = "900 ms later";
  }
  surveyed_chain all;
  all.survey.on_event({replication::event::kind::replica_lagging, 2, {}}, all.facts.now);
  for (int i = 0; i <= 100; ++i) {
    all.update(replica_survey::interval);
    i % 10 == 0 ? all.answer(of_b, of_c) : all.answer(fine, fine);
  }
  REQUIRE(all.out.logs.size() == 1);
  CHECK_THAT(all.out.logs[0].second, Catch::Contains("b (") && Catch::Contains(cause));

  all.update(1min);
  all.answer(fine, fine);
  CHECK(all.out.logs.size() == 2);
  all.update(1min);
  CHECK(all.out.actions.empty());
  CHECK_FALSE(all.deadline);
}

TEST_CASE("malformed figures are ignored", "[node][survey]") {
  for (const char* each : {"", "1 2 3", "1 2 3 -4 0 0 0", "1 2 3 4x 0 0 0", "1 2 3 4 0 0 0 nobody 1 1"})
    CHECK_FALSE(parse_replica_answer(each));
}

TEST_CASE("metrics name a replica by its id if its name is no valid label", "[node][survey]") {
  std::set<std::string> labels;
  visit_replica_figures({{{0, 1}, "a"}, {{0, 2}, "twin"}, {{0, 3}, "twin"}, {{0, 4}, "\xff"}},
                        [&labels](const metric& one) { labels.emplace(one.label_value); });
  CHECK(labels ==
        std::set<std::string>{"a", to_string(node_id{0, 2}), to_string(node_id{0, 3}), to_string(node_id{0, 4})});
}

TEST_CASE("a restarted replica has no lag before its first fsync, but a learner has", "[node][survey]") {
  surveyed_chain all;
  all.survey.begin(1);
  all.update();
  all.answer("10 0 4096 0 0 0 0", "10 0 4096 0 0 0 0");
  CHECK(all.survey.figures().at(1).lag == 0);
  CHECK(all.survey.figures().at(2).lag == 10);
}
