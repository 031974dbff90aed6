#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "artillery/sim.hpp"
#include "sim/protocols/chain_replica.hpp"
#include "sim/protocols/history.hpp"

namespace artillery::sim {

/// What a checker knows about one life of a replica: its current state or, after its end, the last one.
struct replica_life {
  host at = 0;
  const replication::core* running = nullptr;  // null: it has ended
  std::shared_ptr<const chain_store> objects;
  replication::log log;  // set when it has ended
  std::uint64_t epoch = 0;
  replication::version last;
  std::uint64_t commit = 0;
  replication::version committed;  // the record at `commit`
  std::uint64_t frozen_as = 0;     // number of the freeze that it is in; 0: none
  std::uint64_t answers_without_lease = 0;
  bool has_lost_copy = false;  // takes no part, although the view may contain the id that it restarted with
  time_point lease_until = time_point::min();  // as the threads of its process see it
  bool is_over = false;
  std::uint64_t epoch_before = 0;  // of a replica that restarted: in its former life

  [[nodiscard]] const replication::log& records() const noexcept { return running != nullptr ? running->log() : log; }
};

/// Observes a chain whose view changes, with all lives of all its replicas. Checks the invariants of
/// docs/internals/replication.md that concern more than one view.
class view_observer {
public:
  using views = std::map<std::uint64_t, replication::view>;
  /// Returns the disk of this replica if it is intact and still belongs to it, otherwise null.
  using disks = std::function<const replica_disk*(const replication::replica_id&)>;

  /// Releases up to 0.3 use a lease without a margin. Unless the run `has_slew`, each lease is checked as theirs.
  view_observer(const views& chosen, disks disk_of, bool has_slew)
      : chosen_{chosen}, disk_of_{std::move(disk_of)}, has_slew_{has_slew} {}

  /// To be called after each event, for each running replica.
  void observe(host at, const replica_program& replica);
  /// To be called when a life has ended, with its last state.
  void ended(host at, const replica_program& replica);

  /// Checks all invariants that must hold after each event. `in`: provides the local time of each host.
  [[nodiscard]] std::optional<std::string> check(const world& in) const;

  /// Collects everything that was ever committed, in order: what any life held up to its own watermark. Returns the
  /// fault if there is one.
  [[nodiscard]] std::optional<std::string> committed_log(journal& into) const;
  /// Checks eventual reads. What they return may be lost later, but some replica must have held it.
  [[nodiscard]] std::optional<std::string> check_eventual_reads(const history& seen) const;

  /// Checks that each version stands for one change, wherever it was applied. Only for writes of single objects.
  [[nodiscard]] std::optional<std::string> check_versions() const;

  /// The last life of each replica. A replica with a disk can have several.
  [[nodiscard]] const std::map<replication::replica_id, replica_life>& lives() const noexcept { return lives_; }

private:
  replica_life& look_at(host at, const replica_program& replica);
  template <class Function>
  void for_each_life(Function&& function) const;
  [[nodiscard]] std::optional<std::string> check_prefix_order() const;
  [[nodiscard]] std::optional<std::string> check_committed_held() const;
  [[nodiscard]] std::optional<std::string> check_disks() const;
  [[nodiscard]] std::optional<std::string> check_old_leases(const world& in) const;
  /// Whether any life ever held this version of an object with this value.
  [[nodiscard]] bool was_held(const history_operation& read) const;
  void blame(const std::string& what);

  const views& chosen_;
  disks disk_of_;
  bool has_slew_;
  std::map<replication::replica_id, replica_life> lives_;
  std::vector<std::pair<replication::replica_id, replica_life>> former_lives_;  // earlier lives of restarted replicas
  std::map<std::uint64_t, replication::version> commit_points_;  // by seq: how far some replica has committed
  std::set<std::uint64_t> opened_;                               // epochs whose tails have opened
  std::optional<std::string> fault_;
};

/// Whether two replicas that hold the same log know the same sessions and results.
[[nodiscard]] bool same_sessions(const replication::sessions& one, const replication::sessions& other);

}  // namespace artillery::sim
