#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "artillery/sim.hpp"
#include "node/node_actions.hpp"
#include "worlds/nodes/machine.hpp"
#include "worlds/nodes/stored_keys.hpp"

namespace artillery::sim {

/// A read or a write of an object that a node has answered. Each write has its own value.
struct answered_call {
  std::size_t machine = 0;
  std::uint64_t process = 0;
  std::string key;
  bool is_write = false;
  replication::version version;  ///< of the object; none if it is absent
  std::string value;
  std::uint64_t epoch = 0;  ///< in which it was answered
  time_point began_at;
  time_point ended_at;
};

/// Checks the guarantees of docs/concepts/guarantees.md in a simulation of whole nodes.
///
/// After each deletion by a replica, every acknowledged key must still be in the durable part of a log or engine, or in
/// saved data. With `replicas_min`, that many disks must have each acknowledged write, until a directory is damaged or
/// the operator acts.
///
/// A history is a range of the epochs of one chain. It ends where the guarantees allow that writes are lost.
class node_checks {
public:
  node_checks(const world& where, const std::vector<machine>& machines, chain_choice chain = {})
      : world_{where}, machines_{machines}, chain_{chain} {}

  [[nodiscard]] chain_choice chain() const noexcept { return chain_; }
  [[nodiscard]] time_point now() const { return world_.now(); }
  [[nodiscard]] const std::vector<machine>& machines() const noexcept { return machines_; }

  // --- what nodes do ---
  void on_action(const machine& at, const detail::node_action& what);
  /// The replica of this machine has adopted a view.
  void on_view(machine& at);
  /// The table of many chains has this view.
  void on_chosen(const replication::view& next) { views_.emplace(next.epoch, next); }
  /// Checks that each acknowledged write is still on a disk. Call it after each deletion.
  void check_disks();
  void on_answer(const answered_call& call);
  /// A watch that was at `from` has reported these changes, and is at `to`.
  void on_changes(const replication::version& from, const std::vector<replication::change>& changes,
                  const replication::version& to);
  /// The work under a lock begins or ends. `token` is the version with which the lock was taken.
  void on_work(const replication::version& token, bool begins);
  /// The holder's session was renewed in this epoch. After a force, that can be one of another history than its token.
  void on_renewal(const replication::version& token, std::uint64_t epoch);

  // --- what the run does ---
  void on_partition(bool begins) { partition_until_ = begins ? time_point::max() : world_.now(); }
  /// An operator has asked this node to restart the chain.
  void on_restart_command(const machine& at) { asked_to_restart_.insert(at.directory.id); }
  /// A vote was rolled back with its directory. That ends the history of its chain for good.
  void on_rollback(const simulated_directory& older, const simulated_directory& present);
  /// Call these around each change of a directory. Only the writes that such a change destroys may vanish.
  void before_damage();
  void after_damage();
  void on_operator() noexcept { is_undisturbed_ = false; }
  /// The table of many chains went back in time. From now on, it is only checked that no write vanishes from the disks.
  void on_lost_table() noexcept {
    is_undisturbed_ = false;
    has_lost_table_ = true;
  }
  void on_rebuilt_table() noexcept { has_lost_table_ = false; }

  /// Whether a majority of the newest view's voters have their votes, and one of its replicas has an intact disk.
  [[nodiscard]] bool must_return_by_itself() const;
  void finish();
  void fail(const std::string& what);
  [[nodiscard]] const std::vector<std::string>& violations() const noexcept { return violations_; }
  /// The newest view that a replica has adopted.
  [[nodiscard]] replication::view newest_view() const {
    return views_.empty() ? replication::view{} : views_.rbegin()->second;
  }
  [[nodiscard]] const std::map<std::uint64_t, replication::view>& views() const noexcept { return views_; }
  [[nodiscard]] std::uint64_t first_epoch() const noexcept { return views_.empty() ? 0 : views_.begin()->first; }
  [[nodiscard]] bool is_one_history(std::uint64_t one, std::uint64_t other) const;
  [[nodiscard]] bool is_rolled_back(std::uint64_t epoch) const;
  [[nodiscard]] std::uint64_t histories_ended() const noexcept { return breaks_.size(); }
  [[nodiscard]] std::uint64_t alarms() const;
  [[nodiscard]] const std::map<std::string, std::vector<answered_call>>& calls() const noexcept { return calls_; }

private:
  [[nodiscard]] bool may_lose_writes(const machine& at, const replication::view& before) const;
  void check_first_epoch(std::uint64_t epoch, const machine& at);
  void check_order(const answered_call& earlier, const answered_call& later);
  void check_chains_of_process(const answered_call& call);
  void check_watches();
  void check_calls();

  struct watched {
    replication::version from;
    replication::version to;
    std::set<replication::version> changes;
  };

  const world& world_;
  const std::vector<machine>& machines_;
  chain_choice chain_;
  bool has_lost_table_ = false;
  std::vector<std::string> violations_;
  std::map<std::uint64_t, replication::view> views_;
  std::map<std::uint64_t, time_point> chains_;  ///< when each chain was first seen, by its epoch then
  std::set<std::uint64_t> breaks_;              ///< first epochs of histories within a chain
  std::uint64_t private_until_ = 0;             ///< the last start of a private chain; its epochs jump at each start
  std::set<std::uint64_t> rolled_back_;         ///< an epoch of each chain with a vote that was rolled back
  std::set<node_id> asked_to_restart_;
  time_point partition_until_{};
  bool is_undisturbed_ = true;                                     ///< by damage and by operators
  std::map<std::string, std::vector<answered_call>> calls_;        ///< by key
  std::map<std::uint64_t, std::vector<answered_call>> chains_of_;  ///< by process: its last call in each chain in turn
  time_point damaged_at_{};
  key_set on_disk_;  ///< keys that were written once, acknowledged, and on a disk then
  std::vector<watched> watched_;
  std::map<replication::version, std::uint64_t> working_;  ///< by token: the epoch of the last renewal
};

}  // namespace artillery::sim
