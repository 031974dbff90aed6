#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "artillery/sim.hpp"
#include "base/random.hpp"
#include "sim/protocols/membership_host.hpp"

// Measures a cluster of a given size without faults except for crashes of members: how soon all views are complete, how
// much an idle cluster sends, and how soon a crash is known. No checker runs along, since one comparison of all views
// would cost more than the cluster itself.

namespace artillery::sim {

/// What is done to the cluster.
///
/// Members start one after another with three seeds, and their traffic is counted for an idle minute. Then ten members
/// crash in turn and return, and at last a few crash at once. `./dev sim scale` fails if a view stays incomplete, or a
/// report is late or false. 5,000 members take a quarter of an hour. Its columns are:
/// - COMPLETE: seconds from the last start until every member knew all others.
/// - FIRST, LAST: seconds from a crash until its first and its last report. GROUP LAST: for simultaneous crashes.
/// - EXPECTED: the mean of FIRST according to the SWIM paper. LIMIT: the longest LAST that the checks allow.
/// - DATAGRAMS, BYTES, STREAM BYTES: sent per member and second while idle. BUSIEST: the most datagrams of one member.
/// - TO JOIN: what a member sent until the cluster was idle.
/// - SPEED: simulated time per CPU time.
struct scale_plan {
  std::size_t members = 8;
  std::size_t seeds = 3;                                  ///< members that all others have as seeds
  duration start_spacing = std::chrono::milliseconds{5};  ///< from one member's start to the next one's
  duration idle = std::chrono::seconds{60};               ///< how long the idle load is measured
  duration busy{};                 ///< how long the load is measured while members send news; see `scale_news`
  std::size_t single_deaths = 10;  ///< one after another, each followed by a restart, so that the size stays
  std::size_t joint_deaths = 10;   ///< at once, at the end; at most a quarter of the members
  /// Time limit for complete views, for the end of all news, and for reports of a crash.
  duration patience = std::chrono::minutes{20};
  bool restarts_all = false;  ///< at last, one process after the other, spaced like the start
  membership::config settings = membership::config::lan();
};

/// The news in a busy cluster, the same amount for every size: events from random members, and now and then a member
/// that leaves and then returns as a new process.
struct scale_news {
  static constexpr duration event_spacing = std::chrono::milliseconds{500};
  static constexpr std::size_t event_size = 64;
  static constexpr duration leave_spacing = std::chrono::seconds{10};
};

/// What all members together sent in some time.
struct scale_load {
  std::uint64_t datagrams = 0;
  std::uint64_t datagram_bytes = 0;
  std::uint64_t frames = 0;
  std::uint64_t frame_bytes = 0;
  std::uint64_t datagrams_of_busiest = 0;  ///< of the one member that sent most
};

/// Time from a crash until the first and the last of the other members has reported it. If it is not complete, a member
/// never reported it.
struct scale_detection {
  duration first{};
  duration last{};
  bool complete = false;
};

struct scale_figures {
  std::size_t members = 0;
  bool is_whole = false;  ///< every view was complete; otherwise nothing else was measured
  duration joined{};      ///< from the last start until every view was complete
  duration quiet{};       ///< from then until no member had news to send
  scale_load joining;     ///< from the first start until then
  duration idle{};
  scale_load idle_load;
  duration busy{};
  scale_load busy_load;
  std::uint64_t events_sent = 0;
  std::uint64_t events_delivered = 0;
  std::uint64_t leaves = 0;
  std::vector<scale_detection> single_deaths;
  std::vector<scale_detection> joint_deaths;
  std::optional<duration> restarted;  ///< from the last restart until every view was complete, without old processes
  duration first_expected{};  ///< when the first report of a death is due, on average (SWIM, sections 3.1 and 4.2)
  duration last_bound{};      ///< when the last one is due (`completeness_bound`)
  std::uint64_t false_reports = 0;  ///< failures reported of members that run
  duration simulated{};
  std::uint64_t events = 0;
  std::uint64_t trace_hash = 0;
};

class membership_scale final : private membership_observer {
public:
  membership_scale(std::uint64_t seed, scale_plan plan);

  /// Runs the whole measurement. `look` is called regularly with the simulated time and the current step.
  [[nodiscard]] scale_figures run(const std::function<void(duration, const char*)>& look);

private:
  struct node {
    membership::identity who;
    std::uint64_t sent_before = 0;  // datagrams, when the measurement of the load began
    bool has_left = false;
  };
  /// A crash that the other members have to report.
  struct death {
    host which = 0;
    std::uint64_t boot = 0;
    time_point at;
    std::size_t reports = 0;
    time_point first;
    time_point last;
  };

  void delivered(std::size_t process, const membership::event& event, time_point now) override;
  void sent_datagram(std::size_t /*process*/, std::size_t /*size*/, time_point /*now*/) override {}
  void gone(std::size_t process, time_point now) override;

  [[nodiscard]] std::unique_ptr<membership_host> make(host which);
  [[nodiscard]] const membership::core& core(host which);
  void start_all();
  void measure_idle(scale_figures& into);
  void measure_busy(scale_figures& into);
  void make_news(scale_figures& into, time_point begin);
  void send_event();
  void leave_and_return();
  void note_sent();
  [[nodiscard]] scale_load sent_since(const scale_load& before);
  [[nodiscard]] host drawn_member();
  [[nodiscard]] std::vector<scale_detection> kill(std::size_t count);
  void restart_dead();
  void restart_all(scale_figures& into);
  /// Runs until `reached` returns true. Returns false if `scale_plan::patience` ends before.
  template <class Reached>
  bool run_until(const char* what, Reached reached);
  void look(const char* at) const;
  [[nodiscard]] bool is_whole();
  [[nodiscard]] bool knows_no_old_life();
  [[nodiscard]] bool is_quiet();
  [[nodiscard]] scale_load sent_so_far() const;

  scale_plan plan_;
  sim::world world_;
  detail::random identities_;
  detail::random victims_;
  detail::random talkers_;
  std::vector<node> nodes_;
  std::map<node_id, host> host_of_;
  std::map<host, death> deaths_;
  std::size_t living_ = 0;
  std::uint64_t false_reports_ = 0;
  std::uint64_t events_delivered_ = 0;
  time_point begin_;
  time_point last_joined_;  // when a view last grew
  std::function<void(duration, const char*)> look_;
};

}  // namespace artillery::sim
