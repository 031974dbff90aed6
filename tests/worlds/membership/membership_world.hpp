#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "artillery/sim.hpp"
#include "base/random.hpp"
#include "sim/protocols/membership_host.hpp"
#include "worlds/membership/membership_bounds.hpp"
#include "worlds/membership/membership_checkers.hpp"
#include "worlds/membership/membership_messages.hpp"
#include "worlds/membership/membership_queries.hpp"

namespace artillery::sim {

/// A cluster of real cores in one simulated world. Starts, stops and inspects them. Tests build scenarios with it, and
/// the seeds run on it.
class membership_world final : private membership_observer {
public:
  explicit membership_world(std::uint64_t seed, membership::config settings = membership::config::lan(),
                            const link_faults& faults = {}, bool is_ipv6 = false);

  /// Adds a new node. Its seeds are the endpoints of the hosts in `seeds`.
  host add(const std::vector<host>& seeds);
  /// Restarts a crashed node: under its old id, or as a new member at the same address.
  void restart(host which, const std::vector<host>& seeds, bool same_id = true);
  void crash(host which) { world_.crash(which); }
  void power_off(host which) { world_.power_off(which); }
  /// Runs a call of the user. Does nothing if the host is down.
  void call(host which, const membership_host::call& what);
  /// Sends the next numbered test event, with `more` further bytes, to the members with the tags `group`.
  void broadcast(host from, const std::string& topic, std::size_t more = 0, const membership::tag_map& group = {});
  /// Divides the hosts into two groups, by a tag. Call this before the first `add`.
  void form_groups() noexcept { has_groups_ = true; }
  /// The tags that all processes of a host keep. Empty without groups.
  [[nodiscard]] membership::tag_map group_of(host which) const;
  /// Sends a numbered test message to the present process of another host, with `more` further bytes. Returns its call.
  std::uint64_t send(host from, host to, bool reliable, std::size_t more = 0);
  /// Sends a numbered test query to all members, or to those in `named`. Members that receive it answer soon. Returns
  /// its call.
  std::uint64_t query(host from, const std::vector<host>& named, duration timeout);
  void leave(host which);
  /// Suspends the machine. If `deaf` is true, everything sent to it meanwhile is lost.
  void suspend(host which, duration length, bool deaf);
  /// Sets the clock drift of each host from now on, in millionths.
  void set_clock_drift(const std::vector<std::int32_t>& of_hosts);
  /// The longest time that a bound may take if clocks drift.
  [[nodiscard]] duration stretched(duration bound) const noexcept;
  /// Delivers a forged datagram, as if from `from`.
  void inject(host at, const endpoint& from, const bytes& datagram);

  /// Notes a disturbance of one host, or of the whole network, that lasts until `until`. Until then, and for some time
  /// afterwards (`doubt`), it explains suspicions.
  void disturb(host which, time_point until);
  /// Likewise, for a host that does not run meanwhile. When it continues, its news and its view are that old.
  void disturb_by_stop(host which, duration length);
  void disturb_network(time_point until);
  /// Marks a host that stays broken. It is no longer checked, and the others must consider it failed.
  void give_up(host which) { given_up_.insert(which); }

  [[nodiscard]] bool is_given_up(host which) const { return given_up_.contains(which); }

  [[nodiscard]] const membership::core* core(host which);
  [[nodiscard]] std::size_t process(host which) const { return nodes_[which].process; }
  [[nodiscard]] const node_id& id(host which) const { return nodes_[which].who.id; }
  [[nodiscard]] std::uint64_t boot(host which) const { return nodes_[which].who.boot; }
  [[nodiscard]] std::size_t hosts() const noexcept { return nodes_.size(); }
  /// True if the host runs, is not given up, and is not leaving.
  [[nodiscard]] bool is_member(host which);
  [[nodiscard]] std::vector<host> members();
  /// The present inputs of the bounds.
  [[nodiscard]] cluster_size size();
  /// True if each member considers exactly the other members alive.
  [[nodiscard]] bool converged();
  /// Describes the first difference between a member's view and the actual state; empty if there is none.
  [[nodiscard]] std::string difference();
  bool run_until_converged(duration limit);
  void run_for(duration length) { world_.run_for(length); }
  [[nodiscard]] sim::world& world() noexcept { return world_; }
  [[nodiscard]] membership_checkers& checkers() noexcept { return checkers_; }
  [[nodiscard]] const message_book& messages() const noexcept { return messages_; }
  [[nodiscard]] const query_book& queries() const noexcept { return queries_; }
  [[nodiscard]] const membership::config& settings() const noexcept { return settings_; }
  /// Number of test events that a process sent on a topic.
  [[nodiscard]] std::uint64_t sent_on(std::size_t process, const std::string& topic) const;
  [[nodiscard]] endpoint at(host which) const { return address_of(which, is_ipv6_); }
  [[nodiscard]] static endpoint address_of(host which, bool is_ipv6 = false);
  /// Returns what the process on a host has reported about its paths since the last call.
  [[nodiscard]] std::vector<membership::path_news> take_path_news(host which) {
    return std::exchange(path_news_[process(which)], {});
  }

private:
  struct node {
    membership::identity who;
    std::size_t process = 0;
    time_point disturbed_until;
    std::optional<time_point> leaves_by;  // when its `leave_timeout` ends
    std::uint64_t goings_before_leaving = 0;
    bool left_heard = false;
    bool deaf = false;  // nothing reaches it
  };

  void delivered(std::size_t process, const membership::event& event, time_point now) override;
  void sent_datagram(std::size_t process, std::size_t size, time_point now) override {
    checkers_.sent_datagram(process, size, now);
  }
  void heard_datagram(std::size_t process, bytes_view datagram, time_point now) override {
    checkers_.heard_datagram(process, datagram, now);
  }
  void gone(std::size_t process, time_point now) override;
  void ended(std::size_t process, const membership::finished_call& what, time_point now) override;
  void came(std::size_t process, const membership::query_news& what, time_point now) override;
  void path_changed(std::size_t process, const membership::path_news& what) override {
    path_news_[process].push_back(what);
  }
  void answer(host by, std::size_t process, const membership::query& asked);
  void complain(time_point now, const std::string& what);
  void look_at(std::size_t process, const membership::core& core, time_point now) override {
    checkers_.holds(process, core, now);
  }
  void hear_again(host which);
  [[nodiscard]] std::unique_ptr<membership_host> make(host which, const std::vector<host>& seeds);
  [[nodiscard]] bool somebody_knows_that_left(const node& who);
  [[nodiscard]] bool somebody_heard_leaving(host which);
  [[nodiscard]] membership_truth truth_of(const membership::event& event);
  /// Number of processes that have crashed or left.
  [[nodiscard]] std::uint64_t goings() const noexcept { return world_.counters().crashes + left_; }
  [[nodiscard]] duration doubt();

  membership::config settings_;
  bool is_ipv6_;
  bool has_groups_ = false;
  sim::world world_;
  detail::random random_;
  membership_checkers checkers_;
  message_book messages_;
  query_book queries_;
  std::uint64_t calls_ = 0;
  std::vector<node> nodes_;
  std::vector<host> host_of_process_;
  std::map<std::pair<std::size_t, std::string>, std::uint64_t> sent_;
  std::set<host> given_up_;
  std::uint64_t left_ = 0;  // number of processes that have left
  time_point network_disturbed_until_;
  duration longest_stop_{};
  std::uint32_t drift_max_ = 0;                                          // in millionths
  std::map<std::size_t, std::vector<membership::path_news>> path_news_;  // by process
};

}  // namespace artillery::sim
