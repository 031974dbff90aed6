#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <system_error>
#include <tuple>
#include <utility>
#include <vector>

#include "replication/log_format/window.hpp"
#include "worlds/log/copy_checks.hpp"
#include "worlds/log/term_checks.hpp"
#include "worlds/log/transfer_checks.hpp"
#include "worlds/nodes/health_checks.hpp"
#include "worlds/nodes/node_checks.hpp"

namespace artillery::sim {

namespace logs = replication::machines;

/// Checks the replicated log of simulated nodes against the rules of docs/internals/replicated-log.md.
/// - Each state follows from the committed entries. An acknowledged entry is there once, with its result, in its
///   submitter's order. A refused one is not.
/// - No append is committed without its predecessor, even if entries are cancelled.
/// - A barrier includes all that was committed before the call. A wait ends only when the state machine has its entry.
/// - An outvoted state gets no call. Neither it nor a changed database passes a barrier. A right state is never
///   outvoted by copies of one wrong state.
/// - A skip is confirmed only once it is committed.
/// - A log stops only where recovery may lose writes.
///
/// The committed entries form a tree, which branches only where a history of the chain ends. Each entry begins with a
/// number, which rises with each call.
class log_checks {
public:
  /// The newest entry that is committed in an epoch.
  struct progress {
    std::uint64_t epoch = 0;
    std::uint64_t index = 0;
  };

  /// Numbers of appends that were sent while an earlier one was in flight.
  struct pipeline_totals {
    std::uint64_t sent = 0;
    std::uint64_t refused = 0;   ///< for a cause of their own
    std::uint64_t orphaned = 0;  ///< refused since the head lacked their predecessor
    std::uint64_t unknown = 0;
  };

  explicit log_checks(node_checks& of_nodes) noexcept : of_nodes_{of_nodes} {}

  // --- what the chain says ---
  void on_window(const machine& at, const logs::window_bounds& bounds, std::uint64_t epoch);
  /// `seen_in`: the epoch of the replica that reports it.
  void on_batch(const logs::batch& committed, std::uint64_t seen_in);
  void on_page(const machine& at, const logs::position& own, const logs::window_page& page);
  [[nodiscard]] const progress& newest() const noexcept { return newest_; }

  [[nodiscard]] bool is_skipped(std::uint64_t index) const noexcept { return skipped_.contains(index); }
  /// Whether this state has applied an entry that is skipped now.
  [[nodiscard]] bool is_overruled(const hashed_state& state) const { return overruled_.contains(state); }

  // --- what the logs send ---
  void on_append(const logs::log_append& sent);
  /// Some node has this state, and may offer it for adoption.
  void on_import(const hashed_state& state) { states_.emplace(state, 0); }
  void on_adoption(std::uint64_t log, const hashed_state& state) { adoptions_.emplace(log, state); }
  void on_outcome(const logs::batch_origin& of, const logs::append_outcome& outcome);
  [[nodiscard]] const pipeline_totals& pipelined() const noexcept { return pipelined_; }

  // --- what users see ---
  /// The log calls its machine, other than to start it or to load a snapshot.
  void on_use(const machine& at);
  void on_state(const machine& at, const hashed_state& state);
  /// L8: the log has stored that its machine is outvoted.
  void on_verdict(const machine& at);
  void on_submitted(std::uint64_t submitter, std::uint64_t number, std::error_code error,
                    replication::submit_result result);
  /// `before`: `newest()` at the call.
  void on_barrier(const machine& at, const progress& before, const progress& seen);
  void on_read(const machine& at, const replication::committed_entry& found);

  [[nodiscard]] copy_checks& copies() noexcept { return copies_; }
  [[nodiscard]] term_checks& terms() noexcept { return terms_; }
  [[nodiscard]] outage_checks& outages() noexcept { return outages_; }
  [[nodiscard]] transfer_checks& transfers() noexcept { return transfers_; }
  void finish();
  /// For a scenario that has made up a position which the chain lacks.
  void forget_suspects() noexcept { suspects_.clear(); }
  void fail(const machine& at, const std::string& what) { of_nodes_.fail("the log of " + at.config.name + " " + what); }

private:
  using place = std::tuple<std::uint64_t, std::uint64_t, std::uint64_t>;  // index, epoch, log
  struct known_batch {
    logs::batch batch;
    std::uint64_t epoch = 0;  // of the chain that has committed it
  };
  struct known_entry {
    std::uint64_t epoch = 0;
    std::uint64_t index = 0;
  };
  struct submission {
    std::uint64_t submitter = 0;
    std::error_code error;
    replication::submit_result result;
  };

  void on_skip(std::uint64_t index);
  void add_states(const logs::batch& next, hashed_state state);
  /// Notes a violation, unless a history turns out to end between these epochs.
  void suspect(std::uint64_t one, std::uint64_t other, const std::string& what) {
    suspects_.try_emplace({one, other}, what);
  }
  void check_submissions();
  void check_pipelines();

  node_checks& of_nodes_;
  outage_checks outages_{of_nodes_};
  copy_checks copies_{of_nodes_};
  term_checks terms_{of_nodes_};
  transfer_checks transfers_{of_nodes_};
  progress newest_;
  std::set<std::uint64_t> skipped_;
  std::set<hashed_state> overruled_;
  std::set<std::uint64_t> flaws_;
  std::set<std::size_t> flawed_machines_;            // now or earlier
  std::map<std::uint64_t, hashed_state> adoptions_;  // by the id of their log
  pipeline_totals pipelined_;
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::uint64_t> predecessors_;  // by submitter and number
  std::multimap<place, known_batch> batches_;                                      // by the place before them
  std::multimap<place, hashed_state> ends_{
      {place{}, hashed_state{}}};  // of the batches whose predecessors are all known
  std::map<hashed_state, std::uint64_t> states_{{hashed_state{}, 0}};  // with the number of the last entry
  std::multimap<std::uint64_t, known_entry> entries_;                  // by number
  std::map<std::uint64_t, submission> submissions_;                    // by number
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::string> suspects_;
};

}  // namespace artillery::sim
