#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "worlds/chains/chains_process.hpp"
#include "worlds/nodes/node_process.hpp"
#include "worlds/operations/host_disk.hpp"
#include "worlds/operations/plan.hpp"
#include "worlds/operations/verdicts.hpp"

namespace artillery::sim::operations {

/// What the operator intends with a host.
enum class host_role : std::uint8_t {
  unused,
  member,
  to_retire,   ///< gets its signal as soon as enough other hosts serve
  retiring,    ///< has got its signal, and is destroyed after its exit
  restarting,  ///< has got its signal, and starts again after its exit
  draining,    ///< the operator repeats the call until it succeeds or is refused
  undraining,  ///< the drain was refused, but an earlier attempt may have had an effect
  drained,     ///< the call has succeeded, and the host is destroyed when its replicas and its vote have moved
  twin         ///< runs with a copy of another host's directory
};

/// How far a learner has received a checkpoint.
struct copy_progress {
  replication::replica_id learner;
  replication::replica_id tail;
  std::uint64_t objects = 0;
  bool has_grown = false;  ///< with this tail; otherwise the objects may be those of a former one
};

/// The ground truth about one host.
struct host_record {
  explicit host_record(machine& of) : at{of}, disk{of} {}

  machine& at;
  host_disk disk;
  host_role role = host_role::unused;
  bool was_used = false;
  bool has_process = false;   ///< as of the supervisor's last look
  time_point down_until{};    ///< the supervisor starts no process before this time
  time_point signalled_at{};  ///< for its present leave
  /// Chains that had one copy then, at another host. A leave that has timed out can cause that.
  std::vector<chain_choice> short_elsewhere{};
  time_point silent_from{};   ///< beginning of its last time without a process or without a working network
  time_point silent_until{};  ///< the end of that; the present while it lasts
  time_point firewalled_until{};
  time_point moved_at{};              ///< last change of its address
  std::optional<copy_progress> copy;  ///< as of the last look

  /// Whether its process runs and is not paused.
  [[nodiscard]] bool is_awake() const noexcept { return at.process != nullptr && !at.process->modules().is_paused(); }
  [[nodiscard]] bool is_leaving() const noexcept {
    return role == host_role::retiring || role == host_role::restarting;
  }
  [[nodiscard]] bool is_in_cluster() const noexcept { return role != host_role::unused && role != host_role::twin; }
  [[nodiscard]] const std::string& name() const noexcept { return at.config.name; }
};

/// Keeps the order otherwise. (Not std::stable_partition: clang reports the buffer of libstdc++ as deprecated.)
void move_to_front(std::vector<host_record*>& hosts, const std::function<bool(const host_record*)>& is_preferred);

/// Why a directory no longer exists.
struct destruction {
  std::optional<promise> allowed_by;  ///< none: a fault has destroyed it
  time_point at{};                    ///< set by `site::destroy_directory`
};

struct damaged_store {
  const machine* at = nullptr;
  chain_choice chain;
  std::vector<replication::member> intact;  ///< the other replicas at that time, without the damaged ones
};

[[nodiscard]] bool has_store_defect(const machine& at, chain_choice chain);

/// The hosts of a run with their supervisors, and the ground truth that the checks use.
///
/// `node_cluster` also feeds the checks of the scripted worlds. The generator ignores them, since they know the
/// product's timers.
class site {
public:
  site(std::uint64_t seed, const operations::plan& drawn);
  site(const site&) = delete;
  site& operator=(const site&) = delete;
  ~site();

  [[nodiscard]] time_point now() const noexcept { return world.now(); }
  [[nodiscard]] detail::random random_for(std::string_view name) const { return detail::random{world.seed_for(name)}; }
  /// Runs the world. Returns false if the run is over.
  bool advance(duration length);
  bool advance_until(const std::function<bool()>& is_done, duration length_max);
  /// Calls `what` after each pause, as long as it returns true.
  void repeat(duration pause, std::function<bool()> what);
  [[nodiscard]] std::vector<host_record*> hosts_where(const std::function<bool(const host_record&)>& holds);
  /// Returns the next host after `last` that has a process, in a circle. Null if there is none.
  [[nodiscard]] host_record* next_running(const host_record* last);
  /// The chains with the users' keys.
  [[nodiscard]] std::vector<chain_choice> data_chains() const;
  /// Returns the newest view that a replica has adopted, or that the table has.
  [[nodiscard]] replication::view chosen_view(chain_choice chain);

  // --- processes and directories ---
  /// Gives an unused host this role, and an empty directory. Returns null if there is none.
  host_record* take_host(host_role role);
  /// Starts the processes that are due, and handles those that have exited.
  void supervise();
  void kill(host_record& which, bool loses_power);
  /// The host gets its signal to leave.
  void note_signal(host_record& which);
  void destroy_directory(host_record& which, const destruction& why);
  void put_directory(host_record& which, const simulated_directory& image);

  // --- ground truth ---
  /// A fault, or a load that counts as one, is active now.
  void note_fault() noexcept { faults_until_ = now(); }
  [[nodiscard]] bool has_fault_since(time_point since) const noexcept { return faults_until_ >= since; }
  /// Returns why a majority or all replicas of a chain no longer exist, if that is so.
  [[nodiscard]] std::optional<destruction> permanent_loss();
  /// Whether a store is still damaged, and the intact copies beside it have been destroyed.
  [[nodiscard]] bool has_lost_last_intact_store() const;
  void check_votes();
  void check_copy(host_record& which);
  void expect_quick_exit(const host_record& which);

  const operations::plan& plan;
  sim::world world;
  knob_settings knobs;
  operations::verdicts verdicts{world};
  node_cluster cluster;
  std::deque<host_record> hosts;

  std::function<void(const destruction&)> on_destroyed;
  std::vector<time_point> rollbacks;  ///< when an older directory or a copy began to run
  std::vector<damaged_store> damaged_stores;
  time_point clock_stopped_until{};
  time_point restarted_at{};  ///< when a host that will return last got its signal

private:
  void add_shards();
  void on_exit(host_record& which);
  [[nodiscard]] std::optional<promise> promise_of_leave(const host_record& which);
  void note_abandoned_copy(const node_id& learner);
  void check_copies_left(const host_record& retired);
  [[nodiscard]] std::ptrdiff_t copies_of(chain_choice chain);
  [[nodiscard]] bool may_start(const host_record& which);
  [[nodiscard]] std::optional<destruction> loss_among(const std::vector<replication::member>& nodes,
                                                      std::size_t needed) const;

  std::optional<table_checks> table_checks_;
  std::optional<simulated_table> table_;
  std::optional<chains_site> shards_;
  std::map<node_id, destruction> destroyed_;
  std::map<node_id, std::deque<time_point>> abandoned_copies_;  // of the last second, by learner
  time_point faults_until_{};
};

}  // namespace artillery::sim::operations
