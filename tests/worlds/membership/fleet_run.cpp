#include "worlds/membership/fleet_run.hpp"

#include <deque>

#include "membership/retention.hpp"
#include "worlds/membership/fleet.hpp"

namespace artillery::sim {
namespace {

using namespace std::chrono_literals;

class fleet_run {
public:
  fleet_run(std::uint64_t seed, const run_options& options)
      : random_{detail::random{seed}.fork("fleet.run")},
        fleet_{seed,
               random_.chance(1, 2) ? 2U : 100U,
               {.loss = random_.chance(1, 2) && options.has(fault_family::loss) ? 10U : 0U}},
        has_sleeps_{options.has(fault_family::clock)} {
    fleet_.world().watch(options.watch);
  }

  void add_to(run_result& result) {
    server_ = fleet_.add(draw_settings(), std::nullopt);
    for (auto left = random_.between(2, 5); left > 0; --left) workers_.push_back(fleet_.add(draw_settings(), server_));
    const std::uint64_t laptops = random_.between(1, 2);
    for (std::uint64_t i = 0; i < laptops; ++i) add_laptop();
    const time_point end = fleet_.world().now() + 8min;
    while (fleet_.world().now() < end && fleet_.violations().empty()) {
      fleet_.world().run_for(std::chrono::milliseconds{random_.between(2'000, 40'000)});
      fleet_.check_expiry();
      replace_worker();
    }
    fleet_.world().run_for(1min);
    // Two laptops may have found only each other. Each member then tries one buried member per minute.
    fleet_.world().run_until([&] { return fleet_.core(server_).present() == workers_.size() + laptops; }, 30min);
    fleet_.world().run_for(1min);
    fleet_.check_expiry();
    fleet_.check_complete();
    result.violations.insert(result.violations.end(), fleet_.violations().begin(), fleet_.violations().end());
    result.trace_hash ^= fleet_.world().trace_hash();
  }

private:
  membership::config draw_settings() {
    membership::config settings;
    settings.tombstone = membership::safe_tombstone_min(settings) * (random_.chance(1, 4) ? 3 : 1);
    return settings;
  }

  /// Half of the laptops wake at the same time, so that they meet each other's lists.
  void add_laptop() {
    const host laptop = fleet_.add(draw_settings(), server_);
    const auto how = static_cast<fleet::absence>(random_.below(4));
    const std::chrono::milliseconds from{random_.between(20'000, 120'000)};
    const std::chrono::milliseconds until{random_.chance(1, 2) ? 300'000 : random_.between(125'000, 360'000)};
    if (!has_sleeps_) return;
    const time_point now = fleet_.world().now();
    fleet_.world().schedule(now + from, [=, this] { fleet_.put_to_sleep(laptop, how, until - from); });
  }

  void replace_worker() {
    fleet_.remove(workers_.front(), static_cast<fleet::departure>(random_.below(3)));
    workers_.pop_front();
    const host contact = random_.chance(1, 3) ? server_ : workers_.back();
    workers_.push_back(fleet_.add(draw_settings(), contact));
  }

  detail::random random_;
  fleet fleet_;
  bool has_sleeps_;
  host server_ = 0;
  std::deque<host> workers_;
};

}  // namespace

void add_fleet_run(std::uint64_t seed, const run_options& options, run_result& result) {
  if (seed % 8 == 0 && options.has(fault_family::crash)) fleet_run{seed, options}.add_to(result);
}

}  // namespace artillery::sim
