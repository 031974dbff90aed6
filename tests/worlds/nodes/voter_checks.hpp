#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "worlds/nodes/node_cluster.hpp"

namespace artillery::sim {

/// Returns the value of the machine's tag `zone`, or an empty text.
[[nodiscard]] std::string zone_of(const machine& at);

/// Checks that each change of the voters has a reason.
/// - G1: Only an unfinished resize lowers the number of voters, and only to its size. A node gives up its vote before
///   its replica.
/// - G2: Any other hand-over replaces at most one voter. That voter had no replica, it was absent for `replace_after`,
///   its zone had half of the votes, or the operator asked.
/// - G3: Without `replace_voters`, only the operator replaces a voter.
///
/// The checks read the hand-overs that voters write to their disks. They use no state of the node's core.
class voter_checks {
public:
  voter_checks(world& where, node_cluster& cluster);
  voter_checks(const voter_checks&) = delete;
  voter_checks& operator=(const voter_checks&) = delete;
  ~voter_checks();

  /// The operator has asked for this size.
  void on_resize(std::size_t size);
  /// All commands so far have ended, so they justify no further change.
  void on_settled();
  /// Damage may bring back any earlier size.
  void allow_damage() { open_sizes_ = all_sizes_; }

  /// Returns the machine whose directory has this vote, or null.
  [[nodiscard]] const machine* holder_of(const replication::member& voter) const;
  [[nodiscard]] std::size_t votes_in(const std::string& zone, const std::vector<replication::member>& voters) const;

private:
  void on_vote(const replication::voter_state& vote);
  void check_swap(const replication::member& gone, const std::vector<replication::member>& from,
                  const replication::view& next);
  void sample_presence();

  struct presence {
    time_point seen_at;       ///< when all running nodes last listed the voter as alive
    time_point overdue_at{};  ///< when it last had been absent for `replace_after`
  };

  world& world_;
  node_cluster& cluster_;
  std::set<std::size_t> open_sizes_;
  std::set<std::size_t> all_sizes_;
  std::uint64_t ended_replacements_ = 0;  ///< calls of `chain replace` before `on_settled`
  std::set<std::uint64_t> checked_epochs_;
  std::map<replication::replica_id, presence> voters_;
};

}  // namespace artillery::sim
