#pragma once

#include <asio/any_io_executor.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/detail/async.hpp"
#include "artillery/metrics.hpp"
#include "artillery/replication/log_types.hpp"
#include "artillery/replication/options.hpp"
#include "artillery/replication/state_machine.hpp"

namespace artillery {
class node;
}

namespace artillery::replication {

class replica;
class disk_state_machine;
class log_driver;

/// @{
/// Signature of the completion handlers of `replicated_log`.
using submit_signature = void(std::error_code, submit_result);
using index_signature = void(std::error_code, std::uint64_t);
using log_status_signature = void(std::error_code, log_status);
using skip_signature = void(std::error_code, std::string);
using entries_signature = void(std::error_code, std::vector<committed_entry>);
/// @}

/// The log of a chain: entries of any bytes, in one order, beside the chain's objects. Each node applies them to its
/// `state_machine`. Snapshots and trimming happen by themselves. Without machines, the entries stay until `async_trim`.
///
/// Give each node of the chain one such object: all with a machine, or all without. It keeps its files in the directory
/// of its node or replica, and uses their keys and log sink. Calls wait until the log runs and the chain serves.
///
/// At a node with `expect` 0, the log is a *follower*: it applies all entries, but never counts as a copy, and never
/// leads. The writes of other nodes do not wait for it. With certificates, it needs the role `replica`.
/// It keeps its files across restarts only with `node_config::directory` and `store_objects`.
///
/// Thread safety: as for `replica`. Lifetime: the machine must outlive this object. The destructor cancels all
/// operations, and waits for a call of the machine or a write of its files that is in progress. The node or replica
/// may end first. It takes another log only after this one is destroyed.
class replicated_log {
public:
  /// The name by which Asio finds the type of `get_executor`.
  using executor_type = asio::any_io_executor;

  /// @{
  /// Creates a log that applies its entries to `machine`, which must outlive it. Nothing starts before `async_run`.
  replicated_log(node& at, state_machine& machine, log_config config = {});
  replicated_log(replica& at, state_machine& machine, log_config config = {});
  replicated_log(node& at, disk_state_machine& machine, log_config config = {});
  replicated_log(replica& at, disk_state_machine& machine, log_config config = {});
  /// @}
  /// @{
  /// Creates a log without a machine. Fetch its entries with `async_read`, and delete them with `async_trim`.
  explicit replicated_log(node& at, log_config config = {});
  explicit replicated_log(replica& at, log_config config = {});
  /// @}
  /// @{
  /// Passes the log on, with its operations. An assignment first ends the log that it replaces.
  replicated_log(replicated_log&& other) noexcept;
  replicated_log& operator=(replicated_log&& other) noexcept;
  /// @}
  /// Cancels all operations, and waits for a call of the machine or a write of the log's files.
  ~replicated_log();

  /// Returns the executor on which completion handlers run, unless they have one of their own.
  [[nodiscard]] const executor_type& get_executor() const noexcept;

  /// Makes the content of this node's state machine the start of the log, which must have no entries yet. The other
  /// nodes start with empty state machines, and receive a snapshot. Start this call before `async_run`, and wait for it
  /// only after that. If `last_applied` is 0, the state machine first gets one empty entry with the index 1.
  /// The call is idempotent: repeat it at each start of this node, at least until it has succeeded.
  /// For a database that was never replicated, `log_config::adopt` is simpler.
  /// Completes: when the chain has accepted the state. The other nodes may not have it yet. There is no time limit.
  /// Signature: void(std::error_code, std::uint64_t), with the adopted index.
  /// Errors: `errc::invalid_argument` (a second call, or no state machine). All others also end `async_run`,
  /// erase nothing, and are explained by `log_status::problem`: `errc::foreign_data` (the log has begun otherwise),
  /// `errc::unsupported_version`, `errc::machine_failed`, `errc::disk_full`, errors of files,
  /// `errc::invalid_configuration` (the node is a follower), `errc::invalid_argument` (the log runs already).
  /// Cancellation: all types. The adoption continues while the log runs.
  template <class Token>
  auto async_adopt(Token&& token) {
    return start<index_signature>(&start_adopt, std::forward<Token>(token));
  }

  /// Runs the log, beside `async_run` of its node or replica. Call it only once.
  /// Completes: with `asio::error::operation_aborted` when it is cancelled, or its node or replica has ended; with
  /// `errc::foreign_data` (the machine has entries that the chain lacks); with `errc::invalid_configuration`; with
  /// `errc::already_running` (also if the replica has another log); with an error of its files; with
  /// `errc::machine_failed` if the machines of all replicas have failed, and this one has thrown `std::system_error` or
  /// `std::bad_alloc` and cannot recover. Then restart the program, or give a newly constructed machine to a new log.
  /// `log_status::problem` then names cause and remedy.
  /// Signature: void(std::error_code). Cancellation: all types.
  template <class Token>
  auto async_run(Token&& token) {
    return start<void(std::error_code)>(&start_run, std::forward<Token>(token));
  }

  /// Appends an entry exactly once, also across failovers. Entries of this object keep the order of their calls, unless
  /// they end with an error. Such an error does not stop later entries.
  /// Completes: when every replica holds the entry, and this node's machine has applied it.
  /// Signature: void(std::error_code, submit_result).
  /// Errors: `errc::outcome_unknown` (the entry may still be appended). After all others, nothing was appended:
  /// `errc::timed_out`, `errc::too_large`, `errc::would_overflow`, `errc::machine_failed` (no state machine can
  /// apply it, or this one has diverged),
  /// `errc::unsupported_version`, `errc::disk_full`, `errc::store_full`, `errc::not_running`,
  /// `errc::not_serving` (the node finds two chains), `errc::invalid_argument` (the timeout is not above 0).
  /// Cancellation: all types. An entry that was sent may still be appended.
  template <class Token>
  auto async_submit(bytes entry, duration timeout, Token&& token) {
    return async_submit(std::move(entry), submit_options{.timeout = timeout}, std::forward<Token>(token));
  }
  /// Overload with a condition or a term. Further errors: `errc::log_moved`, `errc::not_leader`.
  /// Any error of an entry ends its term, and so does a cancellation. No later entry is appended without that one.
  /// A result without a value is no error: the entry is committed, but this node's state machine may still lack it.
  template <class Token>
  auto async_submit(bytes entry, submit_options options, Token&& token) {
    return start<submit_signature>(&start_submit, std::forward<Token>(token), std::move(entry), options);
  }
  /// Overload with a time limit of 5 s.
  template <class Token>
  auto async_submit(bytes entry, Token&& token) {
    return async_submit(std::move(entry), default_timeout, std::forward<Token>(token));
  }

  /// Makes this node a candidate, and waits without a time limit until it is the log's only writer. Only a complete
  /// replica becomes the leader, and it never deposes a healthy one. From the first term on, every entry needs a term.
  /// Completes: when this node's state machine has all entries of earlier terms; at once if this node leads already.
  /// Signature: void(std::error_code, std::uint64_t), with the term. Terms rise, but are not consecutive.
  /// A term belongs to this object. It uses no index, and also works without a state machine or on a single node.
  /// Errors: `errc::unsupported_version` (before the first term only), `errc::would_overflow`, `errc::not_running`,
  /// `errc::invalid_configuration` (the node is a follower).
  /// Cancellation: all types. It withdraws the candidacy, and ends a term that no call has returned yet.
  template <class Token>
  auto async_lead(Token&& token) {
    return start<index_signature>(&start_lead, std::forward<Token>(token));
  }
  /// Waits until this node takes no more entries in `term`, for any reason. Another node may lead before that, so
  /// reads still need a barrier. Entries that are open get their own results.
  /// Signature: void(std::error_code). Errors: `errc::would_overflow`, `errc::not_running` (the term has ended, too).
  /// Cancellation: all types. The term continues.
  template <class Token>
  auto async_wait_deposed(std::uint64_t term, Token&& token) {
    return start<void(std::error_code)>(&start_wait_deposed, std::forward<Token>(token), term);
  }
  /// Ends `term` after its open entries; later ones are refused. `successor` leads next if it is a candidate and a
  /// complete replica. Otherwise any candidate does, and this node only if there is no other.
  /// A successor that lags has 250 ms to catch up.
  /// Completes: when those entries have their results. It does not wait for the next leader.
  /// Signature: void(std::error_code).
  /// Errors: `errc::not_leader` (this node does not hold `term`), `errc::would_overflow`, `errc::not_running`.
  /// Cancellation: all types. The term still ends.
  template <class Token>
  auto async_resign(std::uint64_t term, std::optional<node_id> successor, Token&& token) {
    return start<void(std::error_code)>(&start_resign, std::forward<Token>(token), term, successor);
  }
  /// Overload without a preferred successor.
  template <class Token>
  auto async_resign(std::uint64_t term, Token&& token) {
    return async_resign(term, std::nullopt, std::forward<Token>(token));
  }

  /// Waits until this node's machine has every entry that was acknowledged or read anywhere before the call. A read of
  /// the machine is then linearizable. A replica sends no message for it while nothing is in flight.
  /// Signature: void(std::error_code, std::uint64_t), with the index of the newest such entry.
  /// Errors: `errc::timed_out`, `errc::machine_failed`, `errc::would_overflow`, `errc::not_running`,
  /// `errc::unsupported_version`, `errc::invalid_argument` (the timeout is not above 0).
  /// Cancellation: all types.
  template <class Token>
  auto async_barrier(duration timeout, Token&& token) {
    return start<index_signature>(&start_barrier, std::forward<Token>(token), timeout);
  }
  /// Overload with a time limit of 5 s.
  template <class Token>
  auto async_barrier(Token&& token) {
    return async_barrier(default_timeout, std::forward<Token>(token));
  }
  /// Passes the barrier without waiting, on any thread. False means "not now": use `async_barrier`.
  /// It is always false at a spare or a follower, where a barrier costs one round trip.
  [[nodiscard]] bool try_barrier() const;

  /// Waits until this node's state machine has applied the entry with this index; without one, until `async_read` has
  /// it. Pass a `submit_result::index` of any node to read that write here. Unlike a barrier, it sends no message.
  /// An index identifies an entry only until the chain is forced or restored.
  /// Signature: void(std::error_code, std::uint64_t), with the index of the newest applied entry.
  /// Errors: those of `async_barrier`. `errc::timed_out` also if the log does not grow to this index in time.
  /// Cancellation: all types.
  template <class Token>
  auto async_wait_applied(std::uint64_t index, duration timeout, Token&& token) {
    return start<index_signature>(&start_wait_applied, std::forward<Token>(token), index, timeout);
  }
  /// Overload with a time limit of 5 s.
  template <class Token>
  auto async_wait_applied(std::uint64_t index, Token&& token) {
    return async_wait_applied(index, default_timeout, std::forward<Token>(token));
  }

  /// Returns the entries from an index on, at least one, until they exceed `bytes_max` (default: 1 MiB). It waits for
  /// them without a time limit, so a loop follows the log. Index 0 stands for the oldest entry.
  /// Signature: void(std::error_code, std::vector<committed_entry>).
  /// Errors: `errc::compacted` (see `log_status::first`), `errc::would_overflow`, `errc::not_running`, errors of files,
  /// `errc::damaged_data` (no node has an intact copy), `errc::machine_failed` (this state machine has diverged).
  /// Cancellation: all types.
  template <class Token>
  auto async_read(std::uint64_t from, std::size_t bytes_max, Token&& token) {
    return start<entries_signature>(&start_read, std::forward<Token>(token), from, bytes_max);
  }
  /// Overload with a `bytes_max` of 1 MiB.
  template <class Token>
  auto async_read(std::uint64_t from, Token&& token) {
    return async_read(from, std::size_t{1} << 20U, std::forward<Token>(token));
  }

  /// Deletes the entries before an index, at all nodes. Only a log without machines takes this call.
  /// Any node may trim, also while another one leads.
  /// Signature: void(std::error_code).
  /// Errors: `errc::future_version` (there are not so many entries), `errc::invalid_argument`, those of `async_submit`.
  template <class Token>
  auto async_trim(std::uint64_t before, Token&& token) {
    return start<void(std::error_code)>(&start_trim, std::forward<Token>(token), before);
  }

  /// Makes this node's state machine write a snapshot with all entries that it has applied, unless the node has one.
  /// It waits without a time limit, also until other nodes and backups have finished reading an older snapshot.
  /// A state machine in memory restarts from it. One on disk keeps it for new nodes, for `snapshot_timeout`.
  /// Signature: void(std::error_code, std::uint64_t), with the snapshot's index; 0 if the log has no entries.
  /// Errors: `errc::machine_failed` and errors of files (see `log_status::problem`), `errc::would_overflow`,
  /// `errc::not_running`, `errc::invalid_argument` (the log has no state machine).
  /// Cancellation: all types. A snapshot that has begun is finished.
  template <class Token>
  auto async_snapshot(Token&& token) {
    return start<index_signature>(&start_snapshot, std::forward<Token>(token));
  }

  /// Discards an entry that no state machine can apply. All state machines then continue after it, also after restarts
  /// and restores. **Its submitter may have been told that it is committed.** `async_read` still returns it.
  /// The entry must be the `log_status::stopped_at` of some node. Each node that may hold a copy must confirm that it
  /// has not applied the entry. Call this at a replica. It takes at least 2 s, and is idempotent.
  /// Completes: when the decision is committed. A state machine that cannot recover continues after its next start.
  /// Signature: void(std::error_code, std::string), with the cause and the remedy of an error.
  /// Errors: `errc::outcome_unknown` (repeat the call). After all others, nothing was skipped: `errc::invalid_argument`
  /// (a node has applied the entry, or none has stopped at it), `errc::future_version` (there is no such entry),
  /// `errc::timed_out` (a node is silent), `errc::unsupported_version` (a node runs release 0.5 or earlier),
  /// `errc::not_serving` (this node is no replica), `errc::too_large` (256 entries are skipped already),
  /// `errc::already_running`, `errc::disk_full`, `errc::not_running`.
  /// Cancellation: all types. The entry may still be skipped.
  template <class Token>
  auto async_skip(std::uint64_t index, duration timeout, Token&& token) {
    return start<skip_signature>(&start_skip, std::forward<Token>(token), index, timeout);
  }
  /// Overload with a time limit of 30 s.
  template <class Token>
  auto async_skip(std::uint64_t index, Token&& token) {
    return async_skip(index, std::chrono::seconds{30}, std::forward<Token>(token));
  }

  /// Returns a snapshot of this node's log, and what it knows of the machines of the other replicas.
  [[nodiscard]] log_status status() const;
  /// Waits without a time limit until the status differs from `known` in `state`, `problem`, `term` or `leader`, or in
  /// the nodes or states of `others`. Pass the result to the next call: no lasting change is then missed. The end of
  /// the log is such a change. Signature: void(std::error_code, log_status). Errors: `errc::not_running` (`known` is
  /// the final status), `errc::would_overflow`. Cancellation: all types.
  template <class Token>
  auto async_wait_status(log_status known, Token&& token) {
    return start<log_status_signature>(&start_wait_status, std::forward<Token>(token), std::move(known));
  }
  /// Reports all metrics to `visit`. Their names begin with "log.".
  void visit_metrics(const metric_sink& visit) const;

private:
  using driver = std::shared_ptr<log_driver>;

  template <class Signature, class Function, class Token, class... Arguments>
  auto start(Function begin, Token&& token, Arguments... given) {
    return detail::initiate<Signature>(
        std::forward<Token>(token), get_executor(),
        [begin, self = driver_, ... kept = std::move(given)](detail::completion<Signature> done) mutable {
          begin(self, std::move(kept)..., std::move(done));
        });
  }
  static void start_adopt(const driver& self, detail::completion<index_signature> done);
  static void start_run(const driver& self, detail::completion<void(std::error_code)> done);
  static void start_submit(const driver& self, bytes entry, submit_options options,
                           detail::completion<submit_signature> done);
  static void start_lead(const driver& self, detail::completion<index_signature> done);
  static void start_wait_deposed(const driver& self, std::uint64_t term,
                                 detail::completion<void(std::error_code)> done);
  static void start_resign(const driver& self, std::uint64_t term, std::optional<node_id> successor,
                           detail::completion<void(std::error_code)> done);
  static void start_wait_applied(const driver& self, std::uint64_t index, duration timeout,
                                 detail::completion<index_signature> done);
  static void start_barrier(const driver& self, duration timeout, detail::completion<index_signature> done);
  static void start_snapshot(const driver& self, detail::completion<index_signature> done);
  static void start_skip(const driver& self, std::uint64_t index, duration timeout,
                         detail::completion<skip_signature> done);
  static void start_read(const driver& self, std::uint64_t from, std::size_t bytes_max,
                         detail::completion<entries_signature> done);
  static void start_wait_status(const driver& self, log_status known, detail::completion<log_status_signature> done);
  static void start_trim(const driver& self, std::uint64_t before, detail::completion<void(std::error_code)> done);

  driver driver_;
};

}  // namespace artillery::replication
