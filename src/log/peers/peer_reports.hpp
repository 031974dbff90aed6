#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <system_error>

#include "log/log_effects.hpp"
#include "log/peers/peer_message.hpp"

namespace artillery::replication::machines {

/// Exchanges reports with the replicas, and draws the conclusions from them.
/// A replica of release 0.3 does not evict itself when its journal stops. So the window stops waiting for it if enough
/// other replicas are complete.
class peer_reports {
public:
  /// Call this before any conclusion is drawn. It also forgets old reports.
  void follow_view(const log_step& step);
  void flush(const machine_report& own, const log_step& step);
  /// Takes the report in any message.
  void note(const machine_report& report, const machine_report& own, time_point now);
  void call_ended(ticket which, std::error_code error);

  [[nodiscard]] bool is_at_replica() const noexcept { return is_replica_; }
  [[nodiscard]] std::uint64_t replicas_min(const machine_report& own, const chain_facts& chain) const;
  /// Returns the newest index that may be appended.
  [[nodiscard]] std::uint64_t allowed(const machine_report& own) const;
  /// Asks more often while a replica allows less than this. 0: nothing waits.
  void wait_for(std::uint64_t index) noexcept { awaited_ = index; }
  /// L4: returns the newest entry that may leave the window.
  [[nodiscard]] std::uint64_t stored_by_all(const machine_report& own, const chain_facts& chain) const;
  /// Returns the oldest entry from `first` on that another node will ask for.
  [[nodiscard]] std::uint64_t oldest_needed(std::uint64_t first) const;
  /// Returns the problem of one machine, if those of all replicas have failed.
  [[nodiscard]] std::optional<std::string> common_failure(const machine_report& own) const;
  /// Returns the number of other replicas that are complete in this view.
  [[nodiscard]] std::size_t complete_others(const chain_facts& chain) const { return complete_copies({}, chain); }
  /// Whether the machine of any other node would apply a new entry.
  [[nodiscard]] bool can_any_apply() const;
  /// Returns the newest entry that the machine of another node has applied. L14: one with other skips does not count,
  /// since it may only have skipped the entry at which this node has stopped.
  [[nodiscard]] std::uint64_t newest_applied(const machine_report& own) const;
  /// Whether any other node waits for a digest.
  [[nodiscard]] bool is_any_comparing() const;
  /// Returns the complete replica that commits first, or null.
  [[nodiscard]] const member* last_complete(const chain_facts& chain) const;
  /// Set at a follower that receives no report.
  [[nodiscard]] const std::string& problem() const noexcept { return problem_; }
  /// Whether each replica has answered, or had the time for it.
  [[nodiscard]] bool knows_all() const;
  /// Returns a node whose report fits, and that has checked its position in this view. They take turns, after `former`.
  template <class Condition>
  [[nodiscard]] std::optional<member> source(const node_id& former, const chain_facts& chain, Condition fits) const {
    std::optional<member> found;
    for (const auto& [node, each] : peers_) {
      if (each.report.checked_in < chain.epoch || !fits(each.report)) continue;
      if (node > former) return each.who;
      if (!found) found = each.who;
    }
    return found;
  }

  [[nodiscard]] bool knows(const node_id& node) const { return peers_.contains(node); }
  /// Returns when the last report of a node arrived, or else when it became a replica. `knows(node)` must hold.
  [[nodiscard]] time_point last_report_at(const node_id& node) const { return peers_.at(node).heard_at; }
  /// Returns the newest call at which this replica ran no log; otherwise 0.
  [[nodiscard]] ticket last_refused_call(const node_id& node) const {
    const auto found = peers_.find(node);
    return found == peers_.end() ? 0 : found->second.refused_call;
  }
  /// Calls `visit(node, report, is_replica)` for each other node.
  template <class Visitor>
  void visit_others(Visitor visit) const {
    for (const auto& [node, each] : peers_) visit(node, each.report, each.is_replica);
  }
  void describe(log_status& into) const;

private:
  struct peer {
    member who;
    time_point heard_at;
    bool is_replica = false;
    /// Set while it has a part of this node's snapshot. After a restart it knows only replicas, so a spare calls it.
    std::optional<snapshot_tag> fetches{};
    bool is_new = true;  // it has not answered yet, but still may
    machine_report report{};
    ticket call = 0;
    time_point asked_at = time_point::min();
    std::uint64_t told_applied = 0;
    std::uint64_t told_hashes_at = 0;
    machine_state told_state = machine_state::unknown;
    term_report told_term{};
    ticket refused_call = 0;
  };

  void ask(peer& whom, const machine_report& own, const log_step& step) const;
  [[nodiscard]] std::size_t complete_copies(const machine_report& own, const chain_facts& chain) const;
  void check_contact(const chain_facts& chain);
  template <class Visitor>
  void visit_replicas(const machine_report& own, Visitor visit) const;

  std::map<node_id, peer> peers_;
  bool is_replica_ = false;
  std::uint64_t awaited_ = 0;
  std::string problem_;
};

}  // namespace artillery::replication::machines
