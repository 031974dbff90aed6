#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "artillery/sim.hpp"
#include "base/random.hpp"
#include "sim/protocols/membership_host.hpp"
#include "worlds/membership/membership_scale.hpp"

// Measures how often running members are reported as failed, and how soon crashed members are, if datagrams are lost
// and some members are slow. No checker runs along: errors are counted.

namespace artillery::sim {

/// The conditions in a cluster. Slow members are paused and resumed in turns, like processes on an overloaded machine.
/// Or all messages from and to them are delayed, as if they waited in a queue.
struct study_plan {
  std::size_t members = 32;
  std::size_t slow = 0;                             ///< how many are slow; never the first three, which are the seeds
  std::uint32_t loss = 0;                           ///< lost datagrams, in thousandths
  std::uint32_t stream_loss = 0;                    ///< frames at which a stream breaks, in thousandths
  duration stopped_most = std::chrono::seconds{8};  ///< a slow member is paused for up to this long,
  duration running_most = std::chrono::seconds{1};  ///< then runs for up to this long; uniformly drawn
  duration late_mean{};  ///< above 0: they are never paused, but each message is delayed by this much on average
  duration length = std::chrono::hours{1};             ///< duration of the study
  duration between_deaths = std::chrono::seconds{30};  ///< of healthy members; each is restarted when all know of it
  duration patience = std::chrono::minutes{3};         ///< time limit for all members to report a crash
  membership::config settings = membership::config::lan();
};

struct study_figures {
  /// How often running members were considered failed. Each time ends when no member considers the running one failed
  /// any more.
  std::uint64_t false_deaths_of_healthy = 0;
  std::uint64_t false_deaths_of_slow = 0;
  std::uint64_t false_reports = 0;  ///< all reports of these
  /// Crashes of healthy members, as the other healthy ones reported them.
  std::vector<scale_detection> deaths;
  std::uint64_t datagrams = 0;
  duration watched{};
  std::uint64_t trace_hash = 0;
};

class membership_study final : private membership_observer {
public:
  membership_study(std::uint64_t seed, study_plan plan);

  [[nodiscard]] study_figures run();

private:
  struct node {
    membership::identity who;
    bool is_slow = false;
    std::set<host> believers;  ///< members that consider it failed although it runs
  };
  struct death {
    host which = 0;
    time_point at;
    std::set<host> reporters;
    time_point first;
    time_point last;
  };

  void delivered(std::size_t process, const membership::event& event, time_point now) override;
  void sent_datagram(std::size_t /*process*/, std::size_t /*size*/, time_point /*now*/) override {}

  [[nodiscard]] std::unique_ptr<membership_host> make(host which);
  void start_all();
  void slow_down();
  void make_late(host which);
  void stop(host which);
  void go_on(host which);
  void kill_one();
  void reported(host by, host about, std::uint64_t boot, time_point now);
  [[nodiscard]] std::size_t healthy_others() const noexcept { return plan_.members - plan_.slow - 1; }
  [[nodiscard]] static duration drawn(detail::random& from, duration most);

  study_plan plan_;
  sim::world world_;
  detail::random identities_;
  detail::random victims_;
  detail::random slowness_;
  std::vector<node> nodes_;
  std::map<node_id, host> host_of_;
  std::optional<death> death_;
  study_figures figures_;
};

}  // namespace artillery::sim
