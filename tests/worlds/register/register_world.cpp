#include "worlds/register/register_world.hpp"

#include <algorithm>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/codec/wire.hpp"
#include "worlds/register/register_checks.hpp"
#include "worlds/register/register_member.hpp"
#include "worlds/register/register_progress.hpp"
#include "worlds/register/register_swarm.hpp"
#include "worlds/register/register_voter.hpp"

namespace artillery::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t chain_number = 1;
/// Time after the end of all faults in which everything must be in order again. Far more than the slowest back-off
/// needs.
constexpr duration register_patience = 60s;

class register_run {
public:
  register_run(std::uint64_t seed, const run_options& options)
      : swarm_{register_swarm_of(seed, options)},
        voters_{swarm_.voters_in_all()},
        checks_{swarm_.voters, voters_ - swarm_.voters},
        disks_(voters_),
        disk_lives_(voters_, 1),
        lives_(swarm_.members, 0),
        world_{seed} {
    world_.watch(options.watch);
    be_calm();
    swarm_.proposer.cluster = register_cluster;
    swarm_.proposer.chain = chain_number;
  }

  run_result run() {
    build();
    go(swarm_.calm, [] { return false; });
    world_.set_faults(swarm_.faults);
    world_.set_disk_faults(swarm_.disks);
    const time_point began = world_.now();
    for (const register_fault& fault : swarm_.fault_events) {
      if (fault.what != register_fault::kind::none) {
        world_.schedule(began + fault.at, [this, fault] { strike(fault); });
      }
    }
    go(swarm_.fault_phase, [] { return false; });
    heal();
    if (must_make_progress()) {
      go(register_patience, [this] { return is_in_order(); });
      if (checks_.violations().empty() && !is_in_order()) tell_what_is_missing();
    } else {
      ++stopped_;
      go(1s, [] { return false; });
    }
    return result();
  }

private:
  // --- building ---

  static endpoint voter_place(std::size_t i) { return endpoint::v4(10, 0, 1, static_cast<std::uint8_t>(i), 7400); }
  static endpoint member_place(std::size_t i) { return endpoint::v4(10, 0, 2, static_cast<std::uint8_t>(i), 7400); }
  /// Number of voters that faults affect: all but the one that only the other founder has.
  [[nodiscard]] std::size_t may_fail() const { return swarm_.voters + swarm_.spares; }
  [[nodiscard]] host voter_host(std::size_t i) const { return i; }
  [[nodiscard]] host member_host(std::size_t i) const { return voters_ + i; }

  [[nodiscard]] replication::member member_now(std::size_t i) const {
    return {{{2, i + 1}, lives_[i]}, member_place(i)};
  }

  std::unique_ptr<program> voter(std::size_t i) {
    voter_program::identity self;
    self.index = i;
    self.cluster = detail::cluster_tag(register_cluster);
    self.chain = chain_number;
    self.fresh = {{1, i + 1}, disk_lives_[i]};
    self.is_of_first_release = (swarm_.old_voters >> i & 1U) != 0;
    return std::make_unique<voter_program>(self, disks_[i], checks_, world_);
  }

  /// Returns the voters on a member's list. The other founder has a voter of its own in the place of the first.
  [[nodiscard]] std::vector<std::size_t> voters_of(std::size_t member) const {
    std::vector<std::size_t> all;
    for (std::size_t v = 0; v < swarm_.voters; ++v) all.push_back(v);
    if (swarm_.has_other_voters && member + 1 == swarm_.members) all.front() = swarm_.voters;
    return all;
  }

  std::unique_ptr<program> member(std::size_t i) {
    ++lives_[i];
    replication::proposer_config config = swarm_.proposer;
    config.node = {2, i + 1};
    for (const std::size_t v : voters_of(i)) config.voters.push_back({{{1, v + 1}, 0}, voter_place(v)});
    const member_program::identity self{{i, lives_[i]}, member_now(i).id, member_place(i)};
    const std::string name = "member " + std::to_string(i) + " life " + std::to_string(lives_[i]);
    return std::make_unique<member_program>(
        self, config, swarm_.driving[i], world_.seed_for(name), checks_, figures_, world_,
        member_program::surroundings{[this] { return members_now(); }, [this] { return voters_now(); }});
  }

  [[nodiscard]] std::vector<replication::member> members_now() const {
    std::vector<replication::member> all;
    for (std::size_t m = 0; m < swarm_.members; ++m) all.push_back(member_now(m));
    return all;
  }
  [[nodiscard]] std::vector<replication::member> voters_now() const {
    std::vector<replication::member> all;
    for (std::size_t v = 0; v < voters_; ++v) all.push_back({{{1, v + 1}, disk_lives_[v]}, voter_place(v)});
    return all;
  }

  [[nodiscard]] replication::view first_view() const {
    replication::view v;
    v.chain = chain_number;
    v.epoch = 1;
    for (const std::size_t i : swarm_.first) v.replicas.push_back(member_now(i));
    for (const replication::member& one : v.replicas) v.readers.push_back(one.id);
    v.leases = replication::lease_mode::timed;
    v.lease = swarm_.lease;
    v.drift_ppm = swarm_.drift_ppm;
    return v;
  }

  void build() {
    for (std::size_t i = 0; i < voters_; ++i) world_.add(voter_place(i), voter(i));
    for (std::size_t i = 0; i < swarm_.members; ++i) world_.add(member_place(i), member(i));
    for (host h = 0; h < world_.hosts(); ++h) {
      world_.set_clock_drift(h, swarm_.clock_drift[h]);
      if (swarm_.clock_drift[h] != 0) ++clocks_drifting_;
    }
    const replication::view first = first_view();
    for (std::size_t i = 0; i < swarm_.founders; ++i) found(i, first);
    if (!swarm_.has_other_founder) return;
    replication::view other = first;
    std::reverse(other.replicas.begin(), other.replicas.end());
    other.drift_ppm += 1;
    found(swarm_.members - 1, other);
  }

  void found(std::size_t i, const replication::view& first) {
    call_member(i, [first](member_program& p, time_point now, network_effects& out) { p.found(first, now, out); });
  }

  template <class Input>
  void call_member(std::size_t i, Input input) {
    world_.call(member_host(i), [input](program& p, time_point now, network_effects& out) {
      input(static_cast<member_program&>(p), now, out);
    });
  }
  [[nodiscard]] const member_program& member_at(std::size_t i) {
    return static_cast<const member_program&>(*world_.running(member_host(i)));
  }

  // --- faults ---

  void strike(const register_fault& fault) {
    const host any = static_cast<host>(fault.draw % world_.hosts());
    const host other = (any + 1 + fault.draw / 7 % (world_.hosts() - 1)) % world_.hosts();
    const auto which = static_cast<std::size_t>(fault.draw / 64 % may_fail());
    switch (fault.what) {
      case register_fault_kind::none: return;
      case register_fault_kind::cut_one_way: return world_.cut(any, other);
      case register_fault_kind::isolate: return world_.isolate(any);
      case register_fault_kind::split: world_.split(); return;
      case register_fault_kind::bridge: return divide(fault.draw);
      case register_fault_kind::heal: return world_.heal();
      case register_fault_kind::pause: return world_.pause(any);
      case register_fault_kind::resume: return world_.resume(any);
      case register_fault_kind::suspend:
        return world_.suspend(any, duration{static_cast<duration::rep>(fault.draw / 64 % 600'000'000)});
      case register_fault_kind::crash_voter: return crash_voter(which, fault.draw, false);
      case register_fault_kind::lose_disk: return crash_voter(which, fault.draw, true);
      case register_fault_kind::crash_voter_midway: return crash_voter_midway(which, fault.draw);
      case register_fault_kind::crash_all_voters: return crash_all_voters(fault.draw);
      case register_fault_kind::crash_member:
        return crash_member(static_cast<std::size_t>(fault.draw / 64 % swarm_.members));
      case register_fault_kind::last_ballot: return ask_for_last_ballot(fault.draw);
    }
  }

  void ask_for_last_ballot(std::uint64_t draw) {
    const endpoint asker = member_place(draw % swarm_.members);
    for (std::size_t i = 0; i < may_fail(); ++i) {
      if ((draw >> (8 + i) & 1U) == 0 || !world_.is_up(voter_host(i))) continue;
      world_.call(voter_host(i), [asker](program& p, time_point now, network_effects& out) {
        static_cast<voter_program&>(p).receive_last_ballot(connection::datagram(asker), now, out);
      });
    }
  }

  void divide(std::uint64_t draw) {
    const host seen_by_all = draw % world_.hosts();
    std::vector<host> side;
    for (host h = 0; h < world_.hosts(); ++h) {
      if (h != seen_by_all && (draw >> (8 + h % 32) & 1U) != 0) side.push_back(h);
    }
    world_.partition(side, seen_by_all);
  }

  static duration downtime(std::uint64_t draw) {
    return duration{static_cast<duration::rep>(draw / 4096 % 300'000'000)};
  }

  void crash_voter(std::size_t i, std::uint64_t draw, bool loses_disk) {
    if (!world_.is_up(voter_host(i)) || (loses_disk && is_last_intact(i))) return;
    world_.crash(voter_host(i));
    disks_[i].loses_power = (draw >> 40U & 1U) != 0;
    voter_is_down(i, draw);
    if (loses_disk) lose_disk(i);
  }

  /// Whether all other voters have lost their disks. If this one did, too, nothing would show that there was a
  /// register, and another one could be founded.
  [[nodiscard]] bool is_last_intact(std::size_t i) const {
    for (std::size_t other = 0; other < voters_; ++other) {
      const bool never_voted = swarm_.spares != 0 && !disks_[other].found.is_founded();
      const bool is_lost = never_voted || std::find(lost_.begin(), lost_.end(), other) != lost_.end();
      if (other != i && !is_lost) return false;
    }
    return true;
  }

  void crash_voter_midway(std::size_t i, std::uint64_t draw) {
    if (!world_.is_up(voter_host(i))) return;
    const crash_point when{.inputs = draw / 64 % 8, .effects = draw / 512 % 3, .machine_goes_dark = false};
    world_.crash_at_event(voter_host(i), when, [this, i, draw] { voter_is_down(i, draw); });
  }

  /// All voters restart one after another, so soon that former leases are still in force.
  void crash_all_voters(std::uint64_t draw) {
    ++power_failures_;
    for (std::size_t i = 0; i < may_fail(); ++i) {
      if (!world_.is_up(voter_host(i))) continue;
      world_.crash(voter_host(i));
      disks_[i].loses_power = true;
      ++voter_crashes_;
      const duration away{static_cast<duration::rep>((draw / 64 >> 4 * i) % 16 * 1'000'000)};
      world_.schedule(world_.now() + away, [this, i] { bring_up(i); });
    }
  }

  void voter_is_down(std::size_t i, std::uint64_t draw) {
    ++voter_crashes_;
    world_.schedule(world_.now() + downtime(draw), [this, i] { bring_up(i); });
  }

  void lose_disk(std::size_t i) {
    world_.set_disk(voter_host(i), {});
    const bool was_a_voter = disks_[i].found.is_founded();
    disks_[i] = {};
    ++disk_lives_[i];
    ++disks_lost_;
    if (was_a_voter) {
      lost_.push_back(i);
      checks_.lost(i);
    }
  }

  void bring_up(std::size_t i) {
    if (!world_.is_up(voter_host(i))) world_.restart(voter_host(i), voter(i));
  }

  void crash_member(std::size_t i) {
    if (!world_.is_up(member_host(i))) return;
    world_.crash(member_host(i));
    ++member_crashes_;
    world_.restart(member_host(i), member(i));
  }

  // --- the run ---

  template <class Done>
  void go(duration length, Done done) {
    world_.run_until(
        [&] {
          watch_openings();
          return !checks_.violations().empty() || done();
        },
        length);
  }

  /// Checks I6 when a tail opens. (When a lease is granted, the member checks it itself.)
  void watch_openings() {
    if (openings_seen_ == checks_.openings()) return;
    openings_seen_ = checks_.openings();
    for (std::size_t i = 0; i < swarm_.members; ++i) {
      if (!world_.is_up(member_host(i))) continue;
      const auto held = member_at(i).lease(world_.local_time(member_host(i)));
      if (held) checks_.no_lease_outlives_gate(*held, world_.now());
    }
  }

  /// Ends all faults. Messages and writes still take their usual time.
  void be_calm() {
    world_.set_faults({.delay_min = swarm_.faults.delay_min, .delay_mean = swarm_.faults.delay_mean});
    world_.set_disk_faults(disk_faults{.delay_mean = swarm_.disks.delay_mean});
  }

  void heal() {
    world_.heal();
    be_calm();
    for (host h = 0; h < world_.hosts(); ++h) world_.resume(h);
    for (std::size_t i = 0; i < voters_; ++i) bring_up(i);
    for (std::size_t i = 0; i < swarm_.members; ++i) {
      call_member(i, [proposes = i == 0](member_program& p, time_point now, network_effects& out) {
        p.settle(proposes, now, out);
      });
    }
  }

  /// Whether the register must make progress. This requires a first view that is in force, or will be once its voters
  /// are asked. It also requires that a majority of its voters still have their disks.
  [[nodiscard]] bool must_make_progress() {
    asked_.clear();
    const register_disks left{disks_, disk_lives_};
    if (left.may_be_handed_to_lost_voters()) return false;
    if (checks_.terms().size() > 1) return do_terms_lead_on(checks_.terms(), left);
    for (const voter_disk& one : disks_) {
      if (one.is_damaged || !one.found.is_founded() || !can_go_on(one.found)) continue;
      for (const replication::member& voter : one.found.voters()) asked_.push_back(voter.id.node.low - 1);
      std::sort(asked_.begin(), asked_.end());
      return true;
    }
    return false;
  }

  [[nodiscard]] bool can_go_on(const replication::voter_state& with) const {
    std::size_t holders = 0;
    std::size_t willing = 0;
    bool is_used = false;  // and its voters' promises show that
    for (const replication::member& named : with.voters()) {
      const auto i = static_cast<std::size_t>(named.id.node.low - 1);
      const replication::voter_state& found = disks_[i].found;
      if (disks_[i].is_damaged || disk_lives_[i] != named.id.incarnation) continue;
      const bool holds = found.genesis == with.genesis;
      if (holds) ++holders;
      if (holds || !found.is_founded()) ++willing;
      if (holds && found.promised.round != 0) is_used = true;
    }
    const std::size_t all = with.voters().size();
    // If there is another founder, voters without a first view may take that founder's view.
    return holders > all / 2 && (is_used || holders == all || (willing == all && !swarm_.has_other_founder));
  }

  /// Whether the member asks the voters whose register must make progress.
  [[nodiscard]] bool is_concerned(std::size_t member) const {
    if (swarm_.spares != 0) return true;
    std::vector<std::size_t> all = voters_of(member);
    std::sort(all.begin(), all.end());
    return all == asked_;
  }

  /// Whether all members have read the newest view, one more was chosen, and its tail has opened if it is one of them.
  [[nodiscard]] bool is_in_order() {
    for (std::size_t i = 0; i < swarm_.members; ++i) {
      if (is_concerned(i) && (!member_at(i).is_settled() || member_at(i).has_gate())) return false;
    }
    return true;
  }

  void tell_what_is_missing() {
    if (!must_make_progress()) return;  // voters that lost their disks were chosen since
    for (std::size_t i = 0; i < swarm_.members; ++i) {
      if (!is_concerned(i) || (member_at(i).is_settled() && !member_at(i).has_gate())) continue;
      checks_.fail("the_register_answers_again", world_.now(),
                   "member " + std::to_string(i) + (member_at(i).has_gate() ? " waits for its gate" : " waits"));
    }
  }

  run_result result() {
    run_result r;
    r.trace_hash = world_.trace_hash();
    r.violations = checks_.violations();
    r.choices = swarm_.fault_events.size();
    for (std::size_t i = 0; i < swarm_.members; ++i) {
      if (world_.is_up(member_host(i))) member_at(i).count_into(figures_);
    }
    const world_counters& w = world_.counters();
    r.counters = {{"events", w.events},
                  {"operations", figures_.reads + figures_.swaps_chosen + figures_.swaps_refused + figures_.renewals +
                                     figures_.renewals_refused},
                  {"view_changes", checks_.steps()},
                  {"reads", figures_.reads},
                  {"short_reads", figures_.short_reads},
                  {"reads_without_ballot", figures_.looks},
                  {"swaps_chosen", figures_.swaps_chosen},
                  {"swaps_refused", figures_.swaps_refused},
                  {"swaps_unknown", figures_.swaps_unknown},
                  {"ballots", figures_.ballots},
                  {"contentions", figures_.contentions},
                  {"renewals", figures_.renewals},
                  {"renewals_refused", figures_.renewals_refused},
                  {"leases_ended", figures_.leases_ended},
                  {"gates_none", figures_.gates_none},
                  {"gates_waited", figures_.gates_waited},
                  {"gates_early", figures_.gates_early},
                  {"hand_overs", figures_.hand_overs},
                  {"foundings", figures_.foundings},
                  {"foundings_refused", figures_.foundings_refused},
                  {"alarms", figures_.alarms},
                  {"voter_crashes", voter_crashes_},
                  {"power_failures", power_failures_},
                  {"member_crashes", member_crashes_},
                  {"disks_lost", disks_lost_},
                  {"disk_errors", w.disk_errors},
                  {"records_torn", w.records_torn},
                  {"bits_rotten", w.bits_rotten},
                  {"clocks_drifting", clocks_drifting_},
                  {"pauses", w.pauses},
                  {"suspensions", w.suspensions},
                  {"datagrams_lost", w.datagrams_lost},
                  {"datagrams_duplicated", w.datagrams_duplicated},
                  {"without_majority", stopped_}};
    return r;
  }

  // These outlive the world, since its programs refer to them.
  register_swarm swarm_;
  std::size_t voters_;  // on all lists together
  register_checks checks_;
  register_figures figures_;
  std::vector<voter_disk> disks_;
  std::vector<std::uint64_t> disk_lives_;  // number of disks that each voter has had
  std::vector<std::uint64_t> lives_;       // number of processes that each member has had
  std::vector<std::size_t> lost_;          // voters that lost their disks after their founding
  std::vector<std::size_t> asked_;         // voters whose register must make progress after the faults
  std::size_t openings_seen_ = 0;
  std::uint64_t voter_crashes_ = 0;
  std::uint64_t power_failures_ = 0;
  std::uint64_t member_crashes_ = 0;
  std::uint64_t disks_lost_ = 0;
  std::uint64_t clocks_drifting_ = 0;
  std::uint64_t stopped_ = 0;
  world world_;
};

}  // namespace

run_result run_register_seed(std::uint64_t seed, const run_options& options) {
  return register_run{seed, options}.run();
}

}  // namespace artillery::sim
