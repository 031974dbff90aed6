// Replaces one member of a fleet each minute, and checks that lists, memory and traffic level off.
#include <malloc.h>

#include <algorithm>
#include <cstdio>
#include <deque>
#include <vector>

#include "catch.hpp"
#include "worlds/membership/fleet.hpp"

using namespace artillery;
using namespace std::chrono_literals;

namespace {

struct churn_figures {
  std::size_t listed = 0;      ///< longest list of any member
  std::size_t rows = 0;        ///< likewise, with the unlisted rows
  std::size_t oldest_kib = 0;  ///< heap of a copy of the oldest member, without shared payloads
  std::size_t heap_kib = 0;    ///< heap of all members and the simulator
  std::uint64_t bytes = 0;     ///< sent per member and second, in datagrams and frames
};

std::size_t heap_in_use() {
  const auto heap = ::mallinfo2();
  return heap.uordblks + heap.hblkhd;
}

/// A fifth of the members stay for good. Half of the others leave, and half fail.
class churning_fleet {
public:
  explicit churning_fleet(std::size_t size) : members_{fleet_.add({}, std::nullopt)} {
    while (members_.size() < size) members_.push_back(fleet_.add({}, members_.front()));
  }

  churn_figures run_for(std::chrono::minutes length) {
    churn_figures seen;
    const std::uint64_t sent_before = bytes_sent();
    for (auto left = length; left > 0min; --left) {
      run_one_minute();
      for (const sim::host each : members_) {
        const membership::member_table& table = fleet_.core(each).table();
        const auto listed = std::ranges::count_if(table, &membership::member_row::is_listed);
        seen.listed = std::max(seen.listed, static_cast<std::size_t>(listed) + 1);
        seen.rows = std::max(seen.rows, table.size() + 1);
      }
    }
    fleet_.check_complete();
    REQUIRE(fleet_.violations() == std::vector<std::string>{});
    seen.bytes = (bytes_sent() - sent_before) / members_.size() / static_cast<std::uint64_t>(length / 1s);
    const std::size_t heap = heap_in_use();
    const std::vector<membership::core> copies(16, fleet_.core(members_.front()));  // more than malloc caches
    seen.oldest_kib = (heap_in_use() - heap) / copies.size() / 1'024;
    seen.heap_kib = heap / 1'024;
    return seen;
  }

private:
  void run_one_minute() {
    using enum sim::fleet::departure;
    fleet_.world().run_for(1s);
    const std::size_t place = random_.between(members_.size() / 5, members_.size() - 1);
    const auto failure = random_.chance(1, 2) ? crash : power_off;
    fleet_.remove(members_[place], random_.chance(1, 2) ? leave : failure);
    members_[place] = fleet_.add({}, members_[random_.below(place)]);
    for (int i = 0; i < 2; ++i) fleet_.use(members_[random_.below(members_.size())]);
    fleet_.world().run_for(59s);
    fleet_.check_expiry();
  }

  std::uint64_t bytes_sent() {
    return fleet_.world().counters().datagram_bytes_sent + fleet_.world().counters().frame_bytes_sent;
  }

  sim::fleet fleet_{1, 30};
  detail::random random_{1};
  std::vector<sim::host> members_;
};

/// The bounded tables are full after about ten hours. Later periods are compared with the first one after that.
void check_churn_levels_off(std::size_t members, std::chrono::hours period, int periods) {
  churning_fleet fleet{members};
  std::vector<churn_figures> settled;
  std::puts("| hours | listed | rows | oldest member, KiB | whole heap, KiB | bytes per member and second |");
  for (int i = 1; i <= periods; ++i) {
    const churn_figures seen = fleet.run_for(period);
    std::printf("| %d | %zu | %zu | %zu | %zu | %zu |\n", i * static_cast<int>(period.count()), seen.listed, seen.rows,
                seen.oldest_kib, seen.heap_kib, static_cast<std::size_t>(seen.bytes));
    static_cast<void>(std::fflush(stdout));
    CHECK(seen.listed <= members + 11);
    CHECK(seen.rows <= members + 11 + 256);
    if ((i - 1) * period < 12h) continue;
    settled.push_back(seen);
    CHECK(seen.oldest_kib <= settled.front().oldest_kib * 105 / 100);
    CHECK(seen.heap_kib <= settled.front().heap_kib * 110 / 100);
    CHECK(seen.bytes <= settled.front().bytes * 110 / 100);
  }
}

}  // namespace

TEST_CASE("a small fleet levels off under endless churn", "[membership][fleet]") {
  check_churn_levels_off(5, 6h, 5);
}

TEST_CASE("a partition heals after one side was replaced many times, at new addresses", "[membership][fleet]") {
  sim::fleet fleet{GENERATE(1U, 2U), 1'000};
  const sim::host server = fleet.add({}, std::nullopt);
  fleet.world().run_for(1h);
  std::deque<sim::host> jobs;
  while (jobs.size() < 5) jobs.push_back(fleet.add({}, server));
  fleet.world().run_for(1min);
  fleet.put_to_sleep(server, sim::fleet::absence::offline, 5h);
  for (auto left = 300min; left > 0min; --left) {
    fleet.remove(jobs.front(), sim::fleet::departure::crash);
    jobs.pop_front();
    jobs.push_back(fleet.add({}, jobs.back()));
    fleet.world().run_for(1min);
  }
  fleet.world().run_for(20min);
  fleet.check_complete();
  CHECK(fleet.violations() == std::vector<std::string>{});
}

TEST_CASE("a fleet of 50 levels off within a day of churn", "[.][fleet-day]") {
  check_churn_levels_off(50, 4h, 6);
}

TEST_CASE("a fleet of 50 stays level for a week of churn", "[.][fleet-week]") {
  check_churn_levels_off(50, 24h, 7);
}
