// Checks that the study counts correctly. The study itself is `./dev sim study`.
#include "worlds/membership/membership_study.hpp"

#include <algorithm>

#include "catch.hpp"

namespace sim = artillery::sim;
using namespace std::chrono_literals;

namespace {

/// Runs 16 members for ten minutes. `loss` is in thousandths, of datagrams and of stream frames.
sim::study_figures study(std::size_t slow, std::uint32_t loss) {
  sim::membership_study cluster{1, {.members = 16, .slow = slow, .loss = loss, .stream_loss = loss, .length = 10min}};
  return cluster.run();
}

}  // namespace

TEST_CASE("without loss and slow members every crash is reported and no running member is reported as failed",
          "[sim][study]") {
  const sim::study_figures seen = study(0, 0);
  CHECK(seen.false_deaths_of_healthy == 0);
  CHECK(seen.false_deaths_of_slow == 0);
  CHECK(seen.false_reports == 0);
  REQUIRE(seen.deaths.size() > 10);
  for (const sim::scale_detection& one : seen.deaths) {
    CHECK(one.complete);
    CHECK(one.first >= 5s);  // a second for the probe, and the shortest suspicion among 16 members
    CHECK(one.last < 20s);
  }
}

TEST_CASE("slow members are sometimes reported as failed while healthy members are not", "[sim][study]") {
  const sim::study_figures seen = study(4, 0);
  CHECK(seen.false_deaths_of_slow > 0);
  CHECK(seen.false_deaths_of_healthy == 0);
  CHECK(seen.false_reports >= seen.false_deaths_of_slow);
}

TEST_CASE("healthy members are reported as failed when 60 percent of all messages are lost", "[sim][study]") {
  CHECK(study(0, 600).false_deaths_of_healthy > 0);
}

TEST_CASE("two studies with the same seed produce the same trace and the same number of false reports",
          "[sim][study]") {
  const sim::study_figures first = study(2, 100);
  const sim::study_figures second = study(2, 100);
  CHECK(first.trace_hash == second.trace_hash);
  CHECK(first.false_reports == second.false_reports);
}
