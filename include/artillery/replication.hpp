#pragma once

#include <asio/any_io_executor.hpp>
#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/detail/async.hpp"
#include "artillery/endpoint.hpp"
#include "artillery/keys.hpp"
#include "artillery/logging.hpp"
#include "artillery/metrics.hpp"
#include "artillery/replication/authority.hpp"
#include "artillery/replication/lent_view.hpp"
#include "artillery/replication/memory_store.hpp"
#include "artillery/replication/object_operations.hpp"
#include "artillery/replication/options.hpp"
#include "artillery/replication/session_token.hpp"
#include "artillery/replication/store.hpp"
#include "artillery/replication/types.hpp"

namespace artillery::detail {
struct replica_access;
}

/// Chain replication with apportioned queries (CRAQ: Terrace & Freedman, USENIX ATC 2009). Every replica of a chain
/// holds all objects and answers strong (linearizable) reads, usually from its own memory.
namespace artillery::replication {

/// Options of a replica that do not belong to the protocol.
struct replica_options {
  /// TCP endpoint on which the replica listens. If the port is 0 (default), the system chooses a free port.
  endpoint listen = endpoint::v4(127, 0, 0, 1, 0);
  /// Endpoint at which other replicas and clients reach this replica. Views contain this endpoint. If `advertise` is
  /// not set (default), the replica advertises the endpoint on which it listens. If only the port is missing, the
  /// replica adds the port on which it listens. With an authority, `advertise` is required if `listen` is a wildcard
  /// address.
  endpoint advertise;
  /// Maximum number of events queued for the application. If the queue is full, new events are dropped and counted in
  /// one `event::kind::overflow`.
  std::size_t events_max = 1024;
  /// Function that receives the log messages. If no function is set (default), nothing is logged.
  log_sink log;
  /// Executor on which the store is copied for a new replica. It is not used if `store::has_small_parts` returns true.
  /// Copying one part may occupy a thread of the executor for a long time. If no executor is set (default), the replica
  /// starts a thread for each part.
  asio::any_io_executor copies_on{};
  /// True if the replica's address is not known yet, and `replica::change_address` will set it. Until then, a replica
  /// with an authority listens, but takes no part in the chain. With this option, a wildcard address does not require
  /// `advertise`.
  bool awaits_address = false;
  /// Directory in which the replica keeps its data. It then has the data again after a restart, and a chain whose
  /// replicas all have a directory acknowledges only writes that are on their disks. Each replica needs a directory of
  /// its own, which is created if its parent exists. If the path is empty (default), the replica keeps the data in
  /// memory only. A replica without an authority can have a directory if it is the whole chain.
  std::string directory = {};
  /// Executor for writing to `directory`. An operation may occupy one of its threads for as long as the disk needs. If
  /// no executor is set (default), the replica starts a thread.
  asio::any_io_executor disk_on{};
  /// Keys that protect everything the replica sends: see docs/operating/security.md. Only replicas and clients with one
  /// of these keys can take part. If no keys are set (default), nothing is encrypted, and anyone who reaches the port
  /// can.
  std::shared_ptr<cluster_keys> keys = {};
  /// Executors that serve the connections of clients, so that several threads answer reads. Each new connection goes to
  /// the next executor in turn. Each entry uses one thread at a time: name a thread pool once for each of its threads.
  /// The executors must keep running while the replica does, also when they have no work. Writes, and reads that need
  /// more than this replica's memory, are passed on to the replica's executor. If the list is empty (default), that
  /// executor does everything.
  /// Use this if remote reads are the bottleneck, as with an engine that reads from disk. A request that is passed on
  /// costs two thread switches, so leave the list empty if most requests are writes. An `io_context` needs a work
  /// guard: the clients of a stopped executor get no responses for a few seconds, until they reconnect. Destroy the
  /// replica before you join a thread pool, since its connections count as outstanding work.
  std::vector<asio::any_io_executor> clients_on = {};
  /// See `node_config::snapshot_directory`. If it is missing or not writable, `replicated_log::async_run` fails with
  /// `errc::invalid_configuration`. A change applies to the next snapshot.
  std::string snapshot_directory = {};
};

// Implementations of `replica` and `client`.
class replica_driver;
class client_driver;

/// @{
/// Signature of the completion handlers of `replica` and `client`.
using run_signature = void(std::error_code);
using event_signature = void(std::error_code, event);
using read_signature = void(std::error_code, read_result);
using write_signature = void(std::error_code, write_result);
using change_signature = void(std::error_code);
/// @}

/// One replica of a chain. A replica holds all objects, passes writes down the chain, and answers reads.
///
/// A replica answers no requests until it has a view, either from an authority or from `async_adopt`. A replica with an
/// authority adopts each chosen view, renews its lease, and proposes views without failed replicas. A replica that the
/// view does not list asks the tail for admission and for a copy of the data. A replica that was dropped
/// (`event::kind::removed`) also asks for admission, with its next incarnation. A dropped replica keeps its old data
/// until the tail sends a new copy.
///
/// Thread safety: all member functions may be called from any thread until the destructor begins. Completion handlers
/// run on their associated executors, never inside a call of a member function. The default is the replica's executor.
/// Lifetime: a store or authority that is passed to the constructor must outlive the replica. It need not outlive the
/// completion handlers. The destructor cancels all operations. The destructor may run at any time, even in a completion
/// handler, but not inside a call of the store, the authority or the log sink. If a part of the store is being copied,
/// the destructor waits for the end of that copy.
class replica {
public:
  /// The name by which Asio finds the type of `get_executor`.
  using executor_type = asio::any_io_executor;

  /// @{
  /// Creates a replica, which starts nothing before `async_run`. Without `objects`, it uses its own `memory_store`.
  /// Without `decides`, it gets its view from `async_adopt`.
  /// Writes to its own store are faster than to a `memory_store` that you pass.
  replica(asio::any_io_executor executor, replica_config config, replica_options options = {});
  replica(asio::any_io_executor executor, replica_config config, replica_options options, authority& decides);
  replica(asio::any_io_executor executor, replica_config config, replica_options options, store& objects);
  replica(asio::any_io_executor executor, replica_config config, replica_options options, authority& decides,
          store& objects);
  /// @}
  /// @{
  /// Passes the replica on, with its operations. An assignment first ends the replica that it replaces.
  replica(replica&& other) noexcept;
  replica& operator=(replica&& other) noexcept;
  /// @}
  /// Cancels all operations, and waits for a copy of the store that is in progress.
  ~replica();

  /// Returns the executor on which completion handlers run, unless they have one of their own.
  [[nodiscard]] const executor_type& get_executor() const noexcept;

  /// Runs the replica: opens its port, gets the view from the authority if there is one, and takes part in the chain.
  /// Call `async_run` only once. If peers are down or the authority does not answer, the replica continues to run and
  /// retries.
  /// Completes: with `asio::error::operation_aborted` when the replica is cancelled; with a system error if the replica
  /// cannot listen; with `errc::invalid_configuration` (the configuration or the authority's view is invalid, or
  /// another replica uses the store); with `errc::store_failed` (the store cannot be cleared at the start); with
  /// `errc::node_id_in_use`; with `errc::already_running`; with `errc::not_running` (the replica has run before); with
  /// `errc::invariant_broken` (a bug); with an error of `replica_options::directory`, which the log explains, also when
  /// its disk fails later (`event::kind::disk_failed`).
  /// Signature: void(std::error_code).
  /// Cancellation: all types. The replica stops permanently and answers no more requests.
  template <class Token>
  auto async_run(Token&& token);

  /// Adopts a view that was chosen outside the chain and never changes, as with a `static_authority`. If `async_run`
  /// has not been called yet, the call waits until the replica runs.
  /// If all replicas of the chain start with empty stores, the view needs an epoch that the chain has never used, such
  /// as the number of seconds since 1970. Otherwise, new writes can get the same versions as old ones, and a
  /// compare-and-swap with an old version can succeed by mistake.
  /// Completes: without an error when the replica has adopted the view, even if it had already adopted the same view
  /// before. If the view does not list this replica, the call also succeeds, and `event::kind::not_serving` is
  /// reported.
  /// Signature: void(std::error_code).
  /// Errors, after which nothing has changed: `errc::invalid_configuration` (`check_view` rejects the view, or the view
  /// belongs to another chain), `errc::stale_epoch` (another view is in force, or the replica has an authority),
  /// `errc::would_overflow` (too many calls wait for `async_run`), `errc::not_running` (the replica has ended).
  /// Cancellation: none.
  template <std::convertible_to<view> View, class Token>
  auto async_adopt(View&& chosen, Token&& token);
  /// Overload for a view that is written in braces.
  template <class Token>
  auto async_adopt(lent_view chosen, Token&& token);

  /// Returns the next event, and waits for one if the queue is empty. If several calls wait, each event completes only
  /// one of them.
  /// Completes: with one event. After the replica has ended and the queue is empty, the call completes with the error
  /// of `async_run`.
  /// Signature: void(std::error_code, event).
  /// Cancellation: all types. No event is lost.
  template <class Token>
  auto async_next_event(Token&& token);

  /// Waits until the queue has an event, and takes nothing. So it can lose any race, such as `||` with many operands.
  /// Then call `try_next_event`. Signature: void(std::error_code). Errors: those of `async_next_event`. Cancellation:
  /// all types.
  template <class Token>
  auto async_wait_event(Token&& token) {
    return detail::initiate_weakly<void(std::error_code)>(std::forward<Token>(token), get_executor(), binding_,
                                                          &start_wait_event);
  }
  /// Returns the next event without waiting; nothing if the queue is empty.
  [[nodiscard]] std::optional<event> try_next_event();

  /// Reads an object with strong consistency from this replica's memory. The call needs one look-up, sends no message,
  /// and does not wait for other replicas. This read is described in section 2.3 of the CRAQ paper. A lease replaces
  /// the paper's assumption that nodes never leave the chain. A replica that was idle for seconds holds none: the
  /// result is then inconclusive, and the replica requests one.
  [[nodiscard]] local_read try_read(std::string_view key) const;
  /// Reads many keys at once, which is cheaper than separate calls. `into` must be as long as `keys`. Each result is
  /// exact at some moment during the call. Different results may refer to different moments.
  void try_read(std::span<const std::string_view> keys, std::span<local_read> into) const;

  /// Waits until the engine of this replica's `engine_store` has every write that was acknowledged anywhere before the
  /// call. A direct read of the engine then sees them. The call also waits until this replica answers strong reads.
  /// It makes the replica write its pending batch to the engine.
  /// Under a lease, it sends no message while no write is in flight.
  /// Signature: void(std::error_code).
  /// Errors: `errc::timed_out`, `errc::invalid_configuration` (the store has no engine), `errc::invalid_argument` (the
  /// timeout is not above 0), `errc::not_serving` (this is a spare), `errc::would_overflow`, `errc::not_running`.
  /// Cancellation: all types.
  template <class Token>
  auto async_engine_barrier(Token&& token) {
    return async_engine_barrier(default_timeout, std::forward<Token>(token));
  }
  /// Overload with another time limit than 5 s.
  template <class Token>
  auto async_engine_barrier(duration timeout, Token&& token) {
    return detail::initiate<void(std::error_code)>(
        std::forward<Token>(token), get_executor(),
        [self = binding_, timeout](detail::completion<void(std::error_code)> done) {
          start_engine_barrier(self, timeout, std::move(done));
        });
  }
  /// Passes the barrier without waiting, on any thread. False means "not now": use `async_engine_barrier`.
  [[nodiscard]] bool try_engine_barrier() const;

  /// Reads an object from this replica's memory, and asks the tail if necessary.
  /// Completes: with the result. An absent object is a valid result, not an error.
  /// Signature: void(std::error_code, read_result).
  /// Errors: `errc::invalid_argument` (the key is empty or too long, or the timeout is not above 0),
  /// `errc::not_serving` (this replica is not in the chain, or is cut off from it: ask another one), `errc::busy` (too
  /// many reads are waiting), `errc::timed_out`, `errc::not_running` (the replica has ended), `errc::store_failed`.
  /// The result reflects everything that the session token `after` has seen. If necessary, the read waits until the
  /// replica holds it. Additional errors of a read with a token: `errc::token_void` (a write that the token has seen
  /// was lost), `errc::not_head` (only the head can determine whether such a write was lost).
  /// Cancellation: all types. A cancelled read has no side effects.
  template <class Token>
  auto async_read(bytes key, consistency level, Token&& token);
  /// Overload with another time limit than 5 s.
  template <class Token>
  auto async_read(bytes key, consistency level, duration timeout, Token&& token);
  /// Overload whose result reflects everything that the session token `after` has seen.
  template <class Token>
  auto async_read(bytes key, consistency level, const session_token& after, duration timeout, Token&& token);
  /// Overload that takes the timeout and the session token from `read_options`. It ignores `read_options::where`: this
  /// replica answers.
  template <std::convertible_to<read_options> Options, class Token>
  auto async_read(bytes key, consistency level, const Options& options, Token&& token);

  /// Requests a change of the chain, in addition to the chain's own repairs. Send requests for `add` and `promote` to
  /// the tail. A replica accepts the request to remove itself.
  /// Completes: when this replica has adopted a view that contains the change.
  /// Signature: void(std::error_code).
  /// Errors: `errc::not_serving` (this node is not a replica, or its view never changes), `errc::not_tail`,
  /// `errc::chain_in_use` (for `restart`: a replica of the chain still answers), `errc::invalid_argument` (the node is
  /// unknown or the last replica, or the timeout is not above 0), `errc::busy` (too many changes are waiting),
  /// `errc::timed_out` (the change may still happen), `errc::not_running`.
  /// Cancellation: all types. The change may still happen.
  template <class Token>
  auto async_change(view_change what, Token&& token);
  /// Overload with another time limit than 5 s.
  template <class Token>
  auto async_change(view_change what, duration timeout, Token&& token);

  /// Gives the replica information about a node from another component, such as membership. Hints are optional and
  /// advisory: a wrong hint costs a probe or an unnecessary view change. The replica ignores hints about nodes outside
  /// the view. After the replica has ended, it ignores all hints.
  void hint(const node_id& about, peer_hint what);

  /// Prepares this replica for shutdown: when the chain drops the replica (`event::kind::removed`), it does not ask for
  /// admission again. Until it is dropped, the replica answers requests as before. After it is dropped, the replica
  /// tells the tail at once that it answers no more reads. The tail then need not wait until the replica's lease has
  /// ended.
  void retire();
  /// Reverts `retire`: when the chain drops this replica, the replica asks for admission again.
  void cancel_retire();
  /// Deprecated name of `cancel_retire`.
  void stay() { cancel_retire(); }

  /// Sets the endpoint at which others reach this replica from now on, in place of `replica_options::advertise`. If the
  /// port is missing, the replica adds the port on which it listens. A replica of a chain with an authority keeps its
  /// place and its data, and proposes a view with the new endpoint. So does a replica that is the whole chain.
  /// Returns `errc::invalid_argument` for a wildcard address.
  std::error_code change_address(const endpoint& at);

  /// Makes this replica connect to other addresses than those in the view: to the second address of a pair in place of
  /// the first one. Without a port, a pair applies to all ports of the host, and the port stays the same. Use this if
  /// this machine reaches another one only at a second address, or if a replica has restarted at another port. Replaces
  /// the earlier list. Existing connections continue.
  void set_detours(std::vector<std::pair<endpoint, endpoint>> detours);

  /// Replaces `replica_config::replicas_wanted`. Call it at all replicas. A lower number drops no replica: use
  /// `view_change::withdraw` for that. A size that the chain stores has priority.
  void set_replicas_wanted(std::size_t count);

  /// Replaces `replica_config::tags`.
  void set_tags(std::map<std::string, std::string> tags);

  /// Returns the endpoint on which the replica listens, including a port that the system chose. Before
  /// `event::kind::listening`, the endpoint is not set (`is_none()`).
  [[nodiscard]] endpoint local_endpoint() const;
  /// Returns a snapshot of this replica's state. It asks no other node.
  [[nodiscard]] replica_status status() const;
  /// Returns a snapshot of the counts since the replica was created.
  [[nodiscard]] replica_counters counters() const;
  /// Reports all metrics to `visit`. Their names begin with "replication.". The metrics of the sockets may be slightly
  /// out of date.
  void visit_metrics(const metric_sink& visit) const;
  /// Reports only the names and values of the metrics.
  void metrics(const metric_visitor& visit) const;

private:
  static void start_run(const std::shared_ptr<replica_driver>& self, detail::completion<run_signature> done);
  static void start_adopt(const std::shared_ptr<replica_driver>& self, view chosen,
                          detail::completion<run_signature> done);
  static void start_wait_event(const std::shared_ptr<replica_driver>& self,
                               detail::completion<void(std::error_code)> done);
  static void start_next_event(const std::shared_ptr<replica_driver>& self, detail::completion<event_signature> done);
  static void start_read(const std::shared_ptr<replica_driver>& self, bytes key, consistency level,
                         const read_options& options, detail::completion<read_signature> done);
  static void start_engine_barrier(const std::shared_ptr<replica_driver>& self, duration timeout,
                                   detail::completion<void(std::error_code)> done);
  static void start_change(const std::shared_ptr<replica_driver>& self, view_change what, duration timeout,
                           detail::completion<change_signature> done);

  static void give_hint(replica_driver& to, const node_id& about, peer_hint what);
  friend struct detail::replica_access;
  friend struct detail::forwarding;

  std::shared_ptr<replica_driver> binding_;
};

/// Options of a `client` that do not belong to the protocol.
struct client_options {
  /// Function that receives the log messages. If no function is set (default), nothing is logged.
  log_sink log;
  /// Keys that protect everything the client sends: see `replica_options::keys`.
  std::shared_ptr<cluster_keys> keys = {};
};

/// A client of a chain. A client finds the view of the chain and distributes reads over the replicas. The client sends
/// all writes to the head in one session, without waiting for earlier ones. Each write takes effect at most once, even
/// if it is repeated.
///
/// Operations that are started before `async_run` wait until the client runs. Operations that are in flight at the same
/// time have no defined order.
///
/// Reads complete with the result. An absent object is a valid result, not an error.
/// Signature: void(std::error_code, read_result).
/// Writes complete when every replica holds the write. The result contains the version of the write. If the condition
/// of a write did not hold, `write_result::applied` is false, and there is no error.
/// Signature: void(std::error_code, write_result).
/// Errors of reads and writes, after which nothing has changed: `errc::invalid_argument` (the key is empty or longer
/// than `key_size_max`, or the timeout is not above 0), `errc::would_overflow` (too many operations are waiting),
/// `errc::timed_out` (for a write: the write was not sent, or every attempt was rejected), `errc::not_running`
/// (`async_run` has ended).
/// Additional errors of reads: `errc::token_void` and `errc::not_head` (see `read_options::after`).
/// Additional errors of writes: `errc::too_large` (nothing has changed) and `errc::outcome_unknown` (the write may or
/// may not have taken effect).
/// Cancellation of reads and writes: all types. A cancelled read has no side effects. A cancelled write has no side
/// effects if it was not sent yet. If the write was already sent, it may still take effect.
///
/// `object_operations` has the writes, such as `async_put`, and the calls for transactions, scans, watches, sessions,
/// locks, commands and large values.
///
/// Thread safety, lifetime and the destructor are as described for `replica`.
class client : public object_operations {
public:
  /// The name by which Asio finds the type of `get_executor`.
  using executor_type = asio::any_io_executor;
  using object_operations::async_read;

  /// Creates a client, which starts nothing before `async_run`. That call reports an invalid configuration.
  client(asio::any_io_executor executor, client_config config, client_options options = {});
  /// @{
  /// Passes the client on, with its operations. An assignment first ends the client that it replaces.
  client(client&& other) noexcept;
  client& operator=(client&& other) noexcept;
  /// @}
  /// Ends all operations. A write that was sent ends with `errc::outcome_unknown`, since it may still take effect.
  ~client();

  /// Returns the executor on which completion handlers run, unless they have one of their own.
  [[nodiscard]] const executor_type& get_executor() const noexcept;

  /// Runs the client, which maintains the connections to the chain. Call `async_run` only once.
  /// Completes: with `asio::error::operation_aborted` when the client is cancelled; with `errc::invalid_configuration`;
  /// with `errc::already_running`; with `errc::not_running` (the client has run before); with `errc::invariant_broken`
  /// (a bug).
  /// Signature: void(std::error_code).
  /// Cancellation: all types. Operations in flight end, and writes that were already sent end with
  /// `errc::outcome_unknown`.
  template <class Token>
  auto async_run(Token&& token);

  /// Reads an object at any replica. An absent object is a valid result, not an error.
  /// Signature: void(std::error_code, read_result).
  template <class Token>
  auto async_read(bytes key, consistency level, Token&& token);
  /// Overload with a timeout, a session token or a choice of the replica.
  template <class Token>
  auto async_read(bytes key, consistency level, read_options options, Token&& token);

  /// Replaces `client_config::replicas`, for example because replicas have moved to other addresses. Operations
  /// continue. Returns `errc::invalid_argument` if the list is empty, too long, or contains an endpoint without address
  /// or port.
  std::error_code change_replicas(std::vector<endpoint> replicas);

  /// Like `replica::set_detours`, for the connections of this client.
  void set_detours(std::vector<std::pair<endpoint, endpoint>> detours);

  /// Returns the view that the client currently uses. Before the first view has arrived, its epoch is 0.
  [[nodiscard]] replication::view view() const;
  /// Returns whether the client reaches the chain, and since when it waits for an answer.
  [[nodiscard]] client_status status() const;
  /// Returns a snapshot of the counts since the client was created.
  [[nodiscard]] client_counters counters() const;
  /// Reports all metrics to `visit`. Their names begin with "replication.client.". The metrics of the sockets may be
  /// slightly out of date.
  void visit_metrics(const metric_sink& visit) const;
  /// Reports only the names and values of the metrics.
  void metrics(const metric_visitor& visit) const;

private:
  static void start_run(const std::shared_ptr<client_driver>& self, detail::completion<run_signature> done);
  static void start_read(const std::shared_ptr<client_driver>& self, bytes key, consistency level,
                         const read_options& options, detail::completion<read_signature> done);

  friend class client_driver;

  std::shared_ptr<client_driver> binding_;
};

// ---- templates that start the asynchronous operations; the operations themselves are in src/replication ----

template <class Token>
auto replica::async_run(Token&& token) {
  return detail::initiate<run_signature>(
      std::forward<Token>(token), get_executor(),
      [self = binding_](detail::completion<run_signature> done) { start_run(self, std::move(done)); });
}

template <class Token>
auto replica::async_adopt(lent_view chosen, Token&& token) {
  return async_adopt(chosen.copy(), std::forward<Token>(token));
}

template <std::convertible_to<view> View, class Token>
auto replica::async_adopt(View&& chosen, Token&& token) {
  return detail::initiate<run_signature>(
      std::forward<Token>(token), get_executor(),
      [self = binding_, chosen = view(std::forward<View>(chosen))](detail::completion<run_signature> done) mutable {
        start_adopt(self, std::move(chosen), std::move(done));
      });
}

template <class Token>
auto replica::async_next_event(Token&& token) {
  return detail::initiate<event_signature>(
      std::forward<Token>(token), get_executor(),
      [self = binding_](detail::completion<event_signature> done) { start_next_event(self, std::move(done)); });
}

template <class Token>
auto replica::async_read(bytes key, consistency level, Token&& token) {
  return async_read(std::move(key), level, default_timeout, std::forward<Token>(token));
}

template <class Token>
auto replica::async_read(bytes key, consistency level, duration timeout, Token&& token) {
  return async_read(std::move(key), level, session_token{}, timeout, std::forward<Token>(token));
}

template <class Token>
auto replica::async_read(bytes key, consistency level, const session_token& after, duration timeout, Token&& token) {
  return async_read(std::move(key), level, read_options{timeout}.after(after), std::forward<Token>(token));
}

template <std::convertible_to<read_options> Options, class Token>
auto replica::async_read(bytes key, consistency level, const Options& options, Token&& token) {
  return detail::initiate<read_signature>(std::forward<Token>(token), get_executor(),
                                          [self = binding_, key = std::move(key), level, given = read_options{options}](
                                              detail::completion<read_signature> done) mutable {
                                            start_read(self, std::move(key), level, given, std::move(done));
                                          });
}

template <class Token>
auto replica::async_change(view_change what, Token&& token) {
  return async_change(what, default_timeout, std::forward<Token>(token));
}

template <class Token>
auto replica::async_change(view_change what, duration timeout, Token&& token) {
  return detail::initiate<change_signature>(
      std::forward<Token>(token), get_executor(),
      [self = binding_, what, timeout](detail::completion<change_signature> done) {
        start_change(self, what, timeout, std::move(done));
      });
}

template <class Token>
auto client::async_run(Token&& token) {
  return detail::initiate<run_signature>(
      std::forward<Token>(token), get_executor(),
      [self = binding_](detail::completion<run_signature> done) { start_run(self, std::move(done)); });
}

template <class Token>
auto client::async_read(bytes key, consistency level, Token&& token) {
  return async_read(std::move(key), level, read_options{}, std::forward<Token>(token));
}

template <class Token>
auto client::async_read(bytes key, consistency level, read_options options, Token&& token) {
  return detail::initiate<read_signature>(
      std::forward<Token>(token), get_executor(),
      [self = binding_, key = std::move(key), level, options](detail::completion<read_signature> done) mutable {
        start_read(self, std::move(key), level, options, std::move(done));
      });
}

}  // namespace artillery::replication
