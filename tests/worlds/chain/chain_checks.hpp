#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/protocols/chain_replica.hpp"
#include "sim/protocols/history.hpp"

namespace artillery::sim {

/// What a checker knows about a member of a chain: its current state or, if it is down, its last one. A member is a
/// replica's first process. Later ones are unknown to the chain.
struct chain_member {
  std::shared_ptr<const chain_store> objects;
  std::uint64_t epoch = 0;
  std::uint64_t epoch_before = 0;
  std::uint64_t last = 0;
  std::uint64_t commit = 0;
  std::uint64_t commit_before = 0;
  std::uint64_t sessions_hash = 0;
  bool is_contiguous = true;  ///< no gap between the dropped part of the log and its end

  // Numbers of things that take memory.
  std::size_t log_size = 0;
  std::size_t log_weight = 0;
  std::size_t record_weight_max = 0;
  std::size_t sessions = 0;
  std::size_t results_max = 0;  ///< the most that any session keeps
  std::size_t waiting_reads = 0;
  std::size_t client_links = 0;
  std::size_t member_links = 0;

  std::uint64_t answers_without_lease = 0;
};
using chain_members = std::vector<chain_member>;

/// Copies the current state of a member's core to `seen`. Returns whether it has new records.
bool look_at(const replication::core& core, chain_member& seen);

/// Observes the members of a chain.
class chain_observer {
public:
  explicit chain_observer(std::size_t size) : members_(size) {}

  void observe(std::size_t position, const replica_program& replica);
  [[nodiscard]] const chain_members& members() const noexcept { return members_; }
  /// Number of requests that the head added to its log although they were there already.
  [[nodiscard]] std::uint64_t repeated_requests() const noexcept { return repeated_; }

private:
  void observe_requests(const replication::log& log);

  chain_members members_;
  std::uint64_t requests_seen_to_ = 0;
  std::set<std::pair<std::uint64_t, std::uint64_t>> requests_;  // (session, number)
  std::uint64_t repeated_ = 0;
};

// One function for each invariant of docs/internals/replication.md. It returns nothing if the invariant holds,
// otherwise a description of the fault.

/// I2: a replica's epoch never decreases.
[[nodiscard]] std::optional<std::string> check_epochs(const chain_members& members);
/// I3: what a replica holds is a prefix of what its predecessor holds. `check_prefix_order` compares numbers after each
/// step, and `check_equal_prefixes` compares everything at the end.
[[nodiscard]] std::optional<std::string> check_prefix_order(const chain_members& members);
[[nodiscard]] std::optional<std::string> check_equal_prefixes(const chain_members& members);
/// I3: a watermark never decreases, and is never ahead of the tail's. Only the head's may be ahead of the successor's.
[[nodiscard]] std::optional<std::string> check_commit_order(const chain_members& members);
/// I4: every member holds what is committed at any member.
[[nodiscard]] std::optional<std::string> check_committed_held_by_all(const chain_members& members);
/// I6: no replica gives a strong answer, or a watermark for one, after its lease has ended.
[[nodiscard]] std::optional<std::string> check_leases(const chain_members& members);
/// I7: each request is in the log at most once. Checked in the head's log, and at the end in the applied effects.
[[nodiscard]] std::optional<std::string> check_exactly_once(const chain_observer& seen);
[[nodiscard]] std::optional<std::string> check_applied_once(const journal& applied);
/// I8: there is no gap between what was dropped and what is held.
[[nodiscard]] std::optional<std::string> check_no_hole(const chain_members& members);
/// R11, and all other named limits: nothing exceeds them.
[[nodiscard]] std::optional<std::string> check_memory_bounds(const chain_members& members,
                                                             const replication::replica_config& limits);
/// Successive reads of one client or thread at one replica never go back. This applies to the log position that they
/// reflect, and to the versions of each object.
[[nodiscard]] std::optional<std::string> check_monotone_reads(const history& operations);
/// After a quiet period everything is committed, clean and the same at all members.
[[nodiscard]] std::optional<std::string> check_converged(const chain_members& members);

/// All checks that are cheap enough for every step.
[[nodiscard]] std::optional<std::string> check_step(const chain_observer& seen,
                                                    const replication::replica_config& limits);

}  // namespace artillery::sim
