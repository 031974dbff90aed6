#pragma once

#include <asio/any_io_executor.hpp>
#include <concepts>
#include <cstddef>
#include <cstdint>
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
#include "artillery/membership.hpp"
#include "artillery/metrics.hpp"
#include "artillery/node/forward_hints.hpp"
#include "artillery/node/forward_seeds.hpp"
#include "artillery/node/keys.hpp"
#include "artillery/node/types.hpp"
#include "artillery/replication.hpp"
#include "artillery/replication/backup.hpp"
#include "artillery/replication/object_handle.hpp"

/// The node, and the types that all modules share. Each module has a namespace inside this one.
namespace artillery {

namespace replication {
class replicated_log;
}

namespace detail {

class node_impl;
struct node_access;
struct node_embedding;
using done_signature = void(std::error_code);
using event_signature = void(std::error_code, node_event);
using query_signature = void(std::error_code, std::uint64_t);
using revision_signature = void(std::error_code, std::uint64_t);
using progress_signature = void(std::error_code, membership::query_progress);
using read_signature = void(std::error_code, replication::read_result);
using force_signature = void(std::error_code, forced_chain);
using can_stop_signature = void(std::error_code, std::string);
using resize_signature = void(std::error_code, resize_result);
using settled_signature = void(std::error_code, std::string);
using drain_signature = void(std::error_code, std::string);
using recover_signature = void(std::error_code, recovery_report);

}  // namespace detail

/// A complete cluster node. It finds other nodes (discovery), tracks which of them are alive (membership), and shares
/// data with them (replication).
///
///     artillery::node node{executor, {.cluster = "orders", .expect = 3}};
///     node.async_run(…);                                       // owns all background work
///     co_await node.async_put("limit", "100", use_awaitable);  // waits until the chain is formed
///
/// docs/operating/life-cycle.md explains how a chain is bootstrapped, and how it changes. To connect the modules
/// without a node, use `async_forward_seeds` and `async_forward_hints`.
///
/// Thread safety: all member functions may be called from any thread until the destructor begins. Completion handlers
/// run on their associated executors. The default is the node's executor.
/// Cancellation: every operation supports per-operation cancellation. Its comment describes the effect. A call that
/// takes an item or acquires something consumes nothing if it is cancelled on its handler's executor, as by `||` with
/// two operands. With several threads, that executor must be a strand. **With more than two operands, Asio discards
/// results**: use `async_wait_event`, which takes nothing.
/// docs/embedding/asio.md has all rules for executors, threads, cancellation and shutdown.
///
/// The destructor cancels all operations (`asio::error::operation_aborted`) and closes all sockets. The destructor may
/// run at any time, even in a completion handler. The destructor does not leave the cluster: call `async_leave` first.
/// A moved-from node can only be destroyed or assigned to.
///
/// Signals: the library's threads block them, so they reach only the threads of your program.
///
/// Forking: a child never holds the lock on a data directory, so a program can restart while its workers still run. If
/// the node's own thread forks, the child keeps the ports in use until it exits or calls `exec`. A daemon should fork
/// before it runs a node or creates an `admin::server`, because the library's threads do not survive a fork. A child
/// that continues a running node takes over the locks when the parent exits. It stops with `errc::directory_in_use` if
/// another process takes one first.
class node : public replication::object_operations {
public:
  /// The name by which Asio finds the type of `get_executor`.
  using executor_type = asio::any_io_executor;
  using object_operations::async_read;

  /// Creates a node, which `async_run` starts. If the configuration is invalid, `async_run` reports the error.
  /// `clients_on` serve the connections of other processes to this node's replica: see `replica_options::clients_on`.
  node(asio::any_io_executor executor, node_config config, std::vector<asio::any_io_executor> clients_on = {});
  /// @{
  /// Passes the running node on, with its operations. An assignment first ends the node that it replaces.
  node(node&& other) noexcept;
  node& operator=(node&& other) noexcept;
  /// @}
  /// Cancels all operations and closes all sockets, without leaving the cluster. A write that was sent fails with
  /// `errc::outcome_unknown`. Another node can then start with the same ports and directory, even if the executor never
  /// runs again. The destructor may wait for the disk, and for work of the node that another thread is running.
  ~node();

  /// Returns the executor on which completion handlers run, unless they have one of their own.
  [[nodiscard]] executor_type get_executor() const noexcept;

  /// @name Start and end
  /// @{

  /// Runs the node: binds the sockets, joins the cluster, and forms or finds the chain. The node runs until it is
  /// cancelled, leaves, or cannot continue.
  /// Completes: with `operation_aborted` when the node is cancelled or destroyed; without an error after `async_leave`;
  /// with `errc::invalid_configuration` (nothing was started; the log gives the reason); with a system error if a
  /// socket cannot be bound; with an error of `node_config::directory`, as for
  /// `replication::quorum_authority::async_run`; with `errc::node_id_in_use` if a later process with the same id has
  /// replaced this node, or the directory is a copy of a running node's;
  /// with `errc::invariant_broken`, which is a bug. The node continues to run after temporary
  /// failures, such as an unreachable peer or a network interface that is down.
  /// A directory that is locked, damaged, from a newer release, or from another node or chain is left unchanged.
  /// Of two running replicas with the same id, the older process stops, unless it holds the only copy of the data.
  /// The start blocks the executor for a few fsyncs, and the shutdown for up to 5 s for each write that hangs.
  /// Signature: void(std::error_code).
  /// Call `async_run` only once. A second call fails with `errc::already_running` or `errc::not_running`.
  /// Cancellation: all types. The node stops permanently. Its directory is free when the call completes, unless the
  /// disk hangs.
  template <class Token>
  auto async_run(Token&& token) {
    return initiate<detail::done_signature, start_run>(std::forward<Token>(token));
  }

  /// Returns the next event, and waits for one if the queue is empty. The node queues up to `node_config::events_max`
  /// events, and returns each event only once.
  /// Completes: with one event. After the node has ended and the queue is empty, the call completes with the error of
  /// `async_run`, or with `operation_aborted` if the node has left.
  /// Signature: void(std::error_code, node_event).
  /// Cancellation: all types. No event is lost.
  template <class Token>
  auto async_next_event(Token&& token) {
    return initiate<detail::event_signature, start_next_event>(std::forward<Token>(token));
  }

  /// Waits until the queue has an event, and takes nothing. So it can lose any race, such as `||` with many operands.
  /// Then call `try_next_event`. Signature: void(std::error_code). Errors: those of `async_next_event`. Cancellation:
  /// all types.
  template <class Token>
  auto async_wait_event(Token&& token) {
    return initiate<detail::done_signature, start_wait_event>(std::forward<Token>(token));
  }
  /// Returns the next event without waiting; nothing if the queue is empty.
  [[nodiscard]] std::optional<node_event> try_next_event();

  /// Leaves the cluster: gives up the node's place in the chain, withdraws its announcement, sends `reason` to the
  /// other members, and ends `async_run`.
  ///
  /// A node that the cluster needs first waits until another one has taken its place, for at most `how.timeout()`. It
  /// is needed for the majority of the voters, or for the copies of a chain: `replicas_min`, but at least two from a
  /// size of three on. It serves meanwhile. If no running node could take its place, it does not wait: data that is
  /// only in its memory is then lost. The log and `node_status::leave_remark` explain what the node waits for. The
  /// leader of a `replicated_log` resigns, so its accepted entries finish. With `how.force()` or `how.restart()`, the
  /// node waits for no other one. A further call joins the leave: the latest timeout applies to all calls, and so does
  /// `force` or `restart`.
  /// With a `replicated_log`, a copy includes a complete machine. So let the log run until this call completes.
  /// That also applies to a node whose log has stopped, and to a spare with entries on disk. The call does not wait if
  /// no replica remains, or if the logs of both nodes have stopped and the other one was complete.
  /// A node that has just started gets five seconds to find the chain. A node with a private chain never waits.
  /// Shared state and broadcasts from before the join are delivered first: see `membership::cluster::async_leave`.
  /// Completes: when the other members have been notified, at the latest 6 s after the node has stopped waiting for
  /// another copy.
  /// Signature: void(std::error_code).
  /// Errors, after which the node continues to run: `errc::last_copy` (at the timeout, it still had the last complete
  /// copy or a needed vote), `errc::invalid_argument` (`how.restart()` at a node that keeps its data only in memory),
  /// `errc::too_large` (`reason` is longer than `membership::leave_reason_size_max` bytes). `errc::not_running` means
  /// that the node has ended, or is still starting: wait for the event `node_started`, or cancel `async_run`.
  /// Cancellation: all types. Cancellation ends only the wait: the node still leaves.
  template <class Token>
  auto async_leave(std::string reason, const leave_options& how, Token&& token) {
    return initiate<detail::done_signature, start_leave>(std::forward<Token>(token), std::move(reason), how);
  }
  /// Overload with default options.
  template <class Token>
  auto async_leave(std::string reason, Token&& token) {
    return async_leave(std::move(reason), leave_options{}, std::forward<Token>(token));
  }
  /// Overload without a reason.
  template <class Token>
  auto async_leave(Token&& token) {
    return async_leave(std::string{}, std::forward<Token>(token));
  }
  /// @}

  /// @name Membership
  /// @{

  /// Returns all known members in ascending order of their ids. This node is included as soon as it runs. Failed and
  /// left members are included until they are forgotten (see `node_config::forget_after`).
  [[nodiscard]] std::vector<membership::member> members() const;
  /// Returns this node as other members see it. Before the node is running, the result has no address.
  [[nodiscard]] membership::member self() const;
  /// Returns the id of this node. It is known before the node runs, and never changes.
  [[nodiscard]] node_id id() const noexcept;
  /// Waits until this node has joined, and has the member list and the shared state of the other members. It does not
  /// wait for a chain. You can call it before the node runs; `timeout` then includes the start.
  /// Completion, errors and cancellation are as described for `membership::cluster::async_wait_synced`.
  /// Signature: void(std::error_code).
  template <class Token>
  auto async_wait_synced(duration timeout, Token&& token) {
    return initiate<detail::done_signature, start_wait_synced>(std::forward<Token>(token), timeout);
  }
  /// Returns the cause and the remedy of the last `errc::not_joined`. Empty if that error has not occurred.
  [[nodiscard]] std::string join_remark() const;
  /// Adds the address of another node, through which this node joins the cluster. See `membership::cluster::add_seed`.
  /// If `async_run` has not been called yet, the seed is used when the node runs.
  /// Errors: `errc::invalid_argument` (the endpoint has no port), `errc::not_running` (the node's configuration is
  /// invalid).
  std::error_code add_seed(const endpoint& seed);
  /// Adds a seed by name, in one of the forms that `membership::cluster::add_seed` accepts.
  std::error_code add_seed(std::string_view name);
  /// Replaces this node's own tags (`node_config::tags`). The other members then report `membership::updated`.
  /// Errors, after which the tags are unchanged: `errc::invalid_argument` (a key is reserved), `errc::too_large` (the
  /// tags are larger than `node_config::tags_size_max`), `errc::not_running` (the node's configuration is invalid).
  std::error_code set_tags(membership::tag_map tags);
  /// Returns why `set_tags` would refuse these tags: the reserved key, or their size and the limit. Returns an empty
  /// string if they are valid.
  [[nodiscard]] std::string validate_tags(const membership::tag_map& tags) const;
  /// Replaces the address that membership advertises, while this node runs: see `membership::cluster::set_advertise`.
  /// In a chain of several nodes, the replica and the vote of this node move to the same address. They keep their
  /// ports. Errors: those of `membership::cluster::set_advertise`, and `errc::not_running` (the node's configuration is
  /// invalid).
  std::error_code set_advertise(const endpoint& at);
  /// @}

  /// @name Events, messages and queries
  /// `async_next_event` returns messages from other members as `membership::user_event`, `membership::message` and
  /// `membership::query`. Topics that begin with `node_config::own_topics` are rejected with `errc::invalid_argument`,
  /// except for queries on `node_config::ping_topic` and `node_config::copy_topic`. When the node ends, operations in
  /// progress complete with `operation_aborted`.
  /// @{

  /// Creates a subscription, which receives the events, messages and queries of one topic in a queue of its own: see
  /// `membership::cluster::subscribe`. Call it before `async_run` to miss nothing. If the topic is reserved,
  /// `async_next` fails with `errc::invalid_argument`.
  [[nodiscard]] membership::subscription subscribe(std::string topic);

  /// Sends an event to all other members. Each member receives the event at most once: see `membership::user_event`.
  /// Completes: when the event is queued for sending. If too many events are still being sent, the call waits, as
  /// described for `membership::cluster::async_broadcast`.
  /// Signature: void(std::error_code).
  /// Errors: `errc::invalid_argument` (the topic is invalid), `errc::too_large`, `errc::would_overflow`,
  /// `errc::not_running`, `errc::has_left`. After an error, the event was not sent.
  /// Cancellation: all types, until the event is queued.
  template <class Token>
  auto async_broadcast(std::string topic, bytes payload, Token&& token) {
    return async_broadcast_to({}, std::move(topic), std::move(payload), std::forward<Token>(token));
  }
  /// Like `async_broadcast`, but only members that have all of `tags` receive the event. See
  /// `membership::cluster::async_broadcast_to`.
  template <class Token>
  auto async_broadcast_to(membership::tag_map tags, std::string topic, bytes payload, Token&& token) {
    return initiate<detail::done_signature, start_broadcast>(std::forward<Token>(token), std::move(tags),
                                                             std::move(topic), std::move(payload));
  }

  /// Sends a message to one other member, which receives the message at most once. `how.delivery` selects reliable
  /// delivery or a single datagram. Reliable messages to one member arrive in the order of sending.
  /// Completes: a reliable message completes when it is in the receiver's queue, where it stays until it is read. The
  /// call waits while that queue is full. A best-effort message completes when it has been sent.
  /// Signature: void(std::error_code).
  /// Errors after which the message has not arrived: `errc::unknown_member` (no member with that id is present, or the
  /// member disappeared before the message was sent), `errc::invalid_argument` (the topic is invalid, or `to` is this
  /// node), `errc::too_large` (the payload is larger than `membership::config::message_size_max`, or does not fit into
  /// a datagram for a best-effort message), `errc::would_overflow` (see `membership::config::messages_max`),
  /// `errc::receiver_full` (the receiver's queue had no room in time), `errc::member_unreachable`,
  /// `errc::too_many_links`, `errc::not_running`, `errc::has_left`.
  /// Errors after which the message may or may not have arrived: `errc::timed_out`, `errc::outcome_unknown` (the member
  /// disappeared).
  /// Cancellation: all types. The message is still sent, unless it waits because of `wait_for_room`.
  template <class Token>
  auto async_send(const node_id& to, std::string topic, bytes payload, membership::send_options how, Token&& token) {
    return initiate<detail::done_signature, start_send>(std::forward<Token>(token), to, std::move(topic),
                                                        std::move(payload), how);
  }

  /// Sends a query to all other members, or only to those that `options` selects. Each of these members receives a
  /// `membership::query` and may answer it. Every node answers queries on `node_config::ping_topic` automatically.
  /// Completes: with the number of the query, when the query is queued for sending. Pass the number to
  /// `async_next_answer` until it returns the `membership::query_end`, or to `drop_query`.
  /// Signature: void(std::error_code, std::uint64_t query).
  /// Errors: `errc::invalid_argument` (the topic is invalid, or the timeout is out of range), `errc::too_large` (the
  /// payload, tags and members do not fit into a datagram), `errc::would_overflow` (also if
  /// `membership::config::queries_max` queries are open), `errc::not_running`, `errc::has_left`. After an error, the
  /// query was not sent.
  /// Cancellation: all types. The query may be sent, but is dropped as by `drop_query`.
  template <std::convertible_to<membership::query_options> Options, class Token>
  auto async_query(std::string topic, bytes payload, Options&& options, Token&& token) {
    return initiate<detail::query_signature, start_query>(std::forward<Token>(token), std::move(topic),
                                                          std::move(payload),
                                                          membership::query_options(std::forward<Options>(options)));
  }
  /// Overload for options that are written in braces, such as `{}` or `{.members = ids}`.
  template <class Token>
  auto async_query(std::string topic, bytes payload, membership::lent_query_options options, Token&& token) {
    return async_query(std::move(topic), std::move(payload), options.copy(), std::forward<Token>(token));
  }

  /// Returns the next answer to a query of this node, and waits for one if necessary.
  /// Completes: with a `membership::answer`, at most once for each member. When all members have answered or the
  /// timeout has passed, the call completes with the `membership::query_end`.
  /// Signature: void(std::error_code, membership::query_progress).
  /// Errors: `errc::invalid_argument` (the query does not exist, was dropped, or its `query_end` was already fetched),
  /// `errc::not_running`.
  /// Cancellation: all types. No answer is lost.
  template <class Token>
  auto async_next_answer(std::uint64_t query, Token&& token) {
    return initiate<detail::progress_signature, start_next_answer>(std::forward<Token>(token), query);
  }
  /// Drops a query of this node. Later answers to the query are discarded.
  void drop_query(std::uint64_t query);

  /// Answers a query that `async_next_event` returned. Each query can be answered once.
  /// Completes: when the answer is queued for sending.
  /// Signature: void(std::error_code).
  /// Errors: `errc::timed_out` (the timeout of the query has passed, or the asking member already has the answer),
  /// `errc::invalid_argument` (the query was already answered), `errc::too_large` (the payload is larger than
  /// `membership::config::message_size_max`), `errc::unknown_member` (the asking member is gone),
  /// `errc::would_overflow`, `errc::not_running`, `errc::has_left`. After an error, the answer was not sent.
  /// Cancellation: none. The call completes at once.
  template <std::convertible_to<const membership::query&> Query, class Token>
  auto async_answer(const Query& asked, bytes payload, Token&& token) {
    const membership::query& said = asked;
    return async_answer(membership::lent_query{.origin = said.origin, .number = said.number}, std::move(payload),
                        std::forward<Token>(token));
  }
  /// Overload for a query that is written in braces. Only `origin` and `number` are used.
  template <class Token>
  auto async_answer(membership::lent_query asked, bytes payload, Token&& token) {
    return initiate<detail::done_signature, start_answer>(std::forward<Token>(token), asked, std::move(payload));
  }

  /// Removes a member that failed or left from the lists of all members at once. If the member is in fact alive, it
  /// joins again. The chain does not change: it drops failed replicas by itself, and keeps its voters.
  /// Completion, errors and cancellation are as described for `membership::cluster::async_forget`.
  /// Signature: void(std::error_code).
  template <class Token>
  auto async_forget(const node_id& member, Token&& token) {
    return initiate<detail::done_signature, start_forget>(std::forward<Token>(token), member);
  }
  /// @}

  /// @name Shared state and owners: these need no chain
  /// @{

  /// Returns a handle to the maps of all members. It can be used before the node runs. With `node_config::directory`,
  /// this node's map survives a restart.
  [[nodiscard]] membership::shared_state shared_state() const;

  /// Returns the `count` owners of a key among the present members: see `membership::cluster::owners`. Each side of a
  /// split network has its own owners. The result is empty if no member matches, or the configuration is invalid.
  template <std::convertible_to<const membership::owner_options&> Options>
  [[nodiscard]] std::vector<membership::member> owners(std::string_view key, std::size_t count,
                                                       const Options& options) const {
    return find_owners(key, count, options);
  }
  /// Overload for default options, and for options that are written in braces.
  [[nodiscard]] std::vector<membership::member> owners(std::string_view key, std::size_t count = 1,
                                                       membership::lent_owner_options options = {}) const {
    return find_owners(key, count, options.copy());
  }

  /// Waits until `owners` may have other results. Pass 0 at first, and then the last revision.
  /// Completion, errors and cancellation are as described for `membership::cluster::async_owners_changed`.
  /// Signature: void(std::error_code, std::uint64_t revision).
  template <class Token>
  auto async_owners_changed(std::uint64_t seen, Token&& token) {
    return initiate<detail::revision_signature, start_owners_changed>(std::forward<Token>(token), seen);
  }
  /// @}

  /// @name Data
  /// Reads and writes that start before the chain is formed wait for the chain, but not longer than their timeout.
  /// Errors of reads and writes, after which nothing has changed: errc::invalid_argument (the key is invalid, or the
  /// timeout is not above 0), errc::would_overflow (too many calls are waiting), errc::timed_out (for a write: the
  /// write was not sent, or every attempt was rejected), errc::not_serving (the chain cannot be formed because of a
  /// conflict), errc::not_running. Additional errors of reads: errc::token_void. Additional errors of writes:
  /// errc::too_large (nothing has changed), errc::outcome_unknown (the write may or may not have taken effect).
  /// Cancellation: all types. A cancelled write may still take effect if it was already sent.
  ///
  /// `replication::object_operations` has the writes, such as `async_put`, and the calls for transactions, scans,
  /// watches, sessions, locks, commands and large values.
  /// @{

  /// Returns the calls of the chain that holds `key`. With `node_config::chains`, use it for sessions, commands and
  /// session tokens: at the node itself, what does not fit into one slot fails with `errc::cross_slot`.
  /// A session holds only keys of its own chain: another chain answers `errc::session_ended`.
  [[nodiscard]] replication::object_handle at(std::string_view key) const;

  /// Reads an object. An absent object is a valid result, not an error.
  /// Signature: void(std::error_code, replication::read_result).
  template <class Token>
  auto async_read(bytes key, replication::consistency level, Token&& token) {
    return async_read(std::move(key), level, call_options{}, std::forward<Token>(token));
  }
  /// Overload with a timeout, a session token or a choice of the replica.
  template <class Token>
  auto async_read(bytes key, replication::consistency level, call_options options, Token&& token) {
    return initiate<detail::read_signature, start_read>(std::forward<Token>(token), std::move(key), level, options);
  }

  /// Reads an object with strong consistency from the memory of this process. The call sends no message and does not
  /// wait for other nodes. If the result is `inconclusive`, call `async_read` instead: the object is being written,
  /// this node is not a replica of a chain in force, or it has been idle for seconds and holds no lease.
  [[nodiscard]] replication::local_read try_read(std::string_view key) const;
  /// Like `try_read` for each key, but faster. `into` must be as long as `keys`. Each key is read at its own moment
  /// during the call.
  void try_read(std::span<const std::string_view> keys, std::span<replication::local_read> into) const;

  /// Call this before a direct read of the engine in `node_config::objects`: see
  /// `replication::replica::async_engine_barrier`. At a spare node, it ends with `errc::not_serving`.
  /// Signature: void(std::error_code).
  template <class Token>
  auto async_engine_barrier(Token&& token) {
    return async_engine_barrier(call_options{}.timeout(), std::forward<Token>(token));
  }
  /// Overload with another time limit than 5 s.
  template <class Token>
  auto async_engine_barrier(duration timeout, Token&& token) {
    return initiate<detail::done_signature, start_engine_barrier>(std::forward<Token>(token), timeout);
  }
  /// Passes the barrier without waiting, on any thread. False means "not now": use `async_engine_barrier`.
  [[nodiscard]] bool try_engine_barrier() const;
  /// @}

  /// @name The chain
  /// @{

  /// Requests a change of the chain, in addition to the chain's own repairs. Send requests for `add` and `promote` to
  /// the node that hosts the tail.
  /// Completes: when this node has adopted a view that contains the change.
  /// Signature: void(std::error_code).
  /// Errors and cancellation are as described for `replication::replica::async_change`. A node without a replica
  /// returns `errc::not_serving`. A restart may return `errc::unknown_key` (see `call_options::ignore_other_keys`), and
  /// `errc::stale_epoch` if another running node has a more complete copy (see `call_options::older_copy`).
  template <class Token>
  auto async_change_chain(replication::view_change what, Token&& token) {
    return async_change_chain(what, call_options{}, std::forward<Token>(token));
  }
  /// Overload with another time limit than 5 s.
  template <class Token>
  auto async_change_chain(replication::view_change what, call_options options, Token&& token) {
    return initiate<detail::done_signature, start_change_chain>(std::forward<Token>(token), what, options);
  }

  /// Replaces the node `gone` by the node `by`. If `by` is a spare node, it first receives a copy. It then votes in
  /// place of `gone`, which becomes a spare. Needs a majority of the voters. If `gone` lost its vote and runs again,
  /// replace it by itself. If `gone` is no voter, `by` only gets a vote that the chain lacks. The call can be repeated
  /// at any node whose `node_config::expect` is not 0.
  /// Completes: when `by` has the vote and the replica that `gone` had. Stop `gone` only then.
  /// Signature: void(std::error_code).
  /// Errors: errc::unknown_member (`by` is not present, or does not ask to join the chain); errc::invalid_argument
  /// (`by` is drained, both nodes vote, or `gone` has nothing to hand over); errc::timed_out (the copy continues: call
  /// again); errc::not_serving (no chain is in force here); errc::last_copy (only `gone` has a complete copy of the
  /// replicated log); and those of `replication::quorum_authority::async_change_voter` and `async_change_chain`.
  /// Cancellation: none.
  template <class Token>
  auto async_replace_node(const node_id& gone, const node_id& by, Token&& token) {
    return async_replace_node(gone, by, call_options{}, std::forward<Token>(token));
  }
  /// Overload with another time limit than 5 s.
  template <class Token>
  auto async_replace_node(const node_id& gone, const node_id& by, call_options options, Token&& token) {
    return initiate<detail::done_signature, start_replace_node>(std::forward<Token>(token), gone, by, options);
  }

  /// Sets the number of replicas and voters of the chain, from 1 to `node_config::expect_max`. With many chains, it
  /// sets the number of copies of each. The chain stores its size, which overrides `node_config::expect` from then on.
  /// Reads and writes continue. Start new nodes before you grow. After a shrink, the dropped nodes are spares: stop
  /// them only when the chain has settled. Any node that uses the chain accepts the call. It is idempotent, and
  /// replaces an unfinished resize. The chain must be able to commit, but a full store does not block the call.
  /// Clients, drained nodes and nodes of another chain do not count as available. A shrink waits rather than remove the
  /// last durable copy or the last complete state machine.
  /// In a sharded cluster, the call stores the size of the root first. So after an interruption, only that may have
  /// changed. The size must not be below the `replicas_min` of any node.
  /// Completes: when the size is stored; with `resize_options::wait`, when the chain has settled.
  /// Signature: void(std::error_code, resize_result). `resize_result::reason` explains each error.
  /// Errors, after which nothing has changed: errc::invalid_argument (the size is out of range, below `replicas_min` or
  /// above the available nodes, or an option is invalid); errc::unknown_member (a node to keep is not available);
  /// errc::last_copy (no node to keep has a disk); errc::unsupported_version (a node of the chain runs an older
  /// release); errc::not_serving (no chain answered in time).
  /// Other errors: errc::busy (another resize came first, or has replaced this one); errc::timed_out (the resize
  /// continues); errc::outcome_unknown (retry the call); errc::not_running.
  /// Cancellation: all types. Cancellation ends only the wait: the size may still be stored.
  template <class Token>
  auto async_resize(std::size_t size, const resize_options& how, Token&& token) {
    return initiate<detail::resize_signature, start_resize>(std::forward<Token>(token), size, how);
  }
  /// Overload with default options.
  template <class Token>
  auto async_resize(std::size_t size, Token&& token) {
    return async_resize(size, resize_options{}, std::forward<Token>(token));
  }

  /// Waits until the replicas and the voters match the chain's size, each voter answers, and no replica moves.
  /// Every copy must be complete. A failed voter counts as pending until it returns or is replaced.
  /// The result reflects every resize and drain that completed before the call, at any node.
  /// `duration::max()` means no time limit.
  /// Signature: void(std::error_code, std::string). After errc::timed_out, the text says what is still pending.
  /// Errors: errc::timed_out, errc::invalid_argument (`timeout` is not above 0), errc::would_overflow (64 calls wait),
  /// errc::not_running. At a node that is starting, this call and `async_resize` count their time from `node_started`.
  /// Cancellation: all types.
  template <class Token>
  auto async_wait_settled(duration timeout, Token&& token) {
    return initiate<detail::settled_signature, start_wait_settled>(std::forward<Token>(token), timeout);
  }

  /// Moves all replicas and the vote away from the node `which`, and gives it no new ones until `drain_options::undo`.
  /// Completes: when the cluster has stored the drain. With one chain, another node has received the replica by then.
  /// Call `async_wait_settled` before you stop the node.
  /// An absent node is replaced without waiting for `replace_after`.
  /// The drain survives restarts. One chain stores 31 drains, and then forgets the oldest one of an absent node. A
  /// sharded cluster forgets a drained node that has been absent for `chains::config::replace_after`. If the node
  /// may have been away that long, repeat the drain and the wait.
  /// Signature: void(std::error_code, std::string). The text explains each error.
  /// Errors: errc::unknown_member; errc::last_copy (too few nodes would remain); errc::disk_full (the other disks have
  /// no room for the shards); errc::not_serving (no shared chain is in force here);
  /// errc::invalid_argument (the timeout is not above 0); errc::unsupported_version (finish the
  /// upgrade); errc::timed_out and errc::outcome_unknown (repeat the call); errc::not_running.
  /// Cancellation: none.
  template <class Token>
  auto async_drain(const node_id& which, const drain_options& how, Token&& token) {
    return initiate<detail::drain_signature, start_drain>(std::forward<Token>(token), which, how);
  }

  /// Ends an outage that the cluster cannot repair automatically: a chain has lost all its replicas, the majority of
  /// the voters is gone, or the table of many chains is lost. The call compares the copies of all running nodes, and
  /// chooses the `recovery_kind`. The other nodes then join automatically, and set aside the writes that the recovered
  /// chain lacks. Acknowledged writes that no running node has are lost to the chain. So start all nodes that you can,
  /// and read the report before you set `recover_options::is_confirmed`.
  /// With a `replicated_log`, the call is refused at a node whose state machine is not complete, if that of another
  /// running node is. If none is complete, the call accepts the loss of older entries.
  /// Signature: void(std::error_code, recovery_report). `recovery_report::explanation` explains each error.
  /// Errors, after which nothing has changed: errc::has_quorum (the cluster needs no recovery); errc::stale_epoch (a
  /// running node has a more complete copy: call the function there); errc::not_serving (this node has no copy, or no
  /// shared chain); errc::unknown_key; errc::already_running; errc::invalid_argument (the timeout is not above 0).
  /// Other errors: errc::chain_stopped (some of many chains must be recovered at other nodes), and those of
  /// `async_force_chain`, `async_change_chain` and `chains::async_rebuild`. Cancellation: none.
  template <class Token>
  auto async_recover(const recover_options& how, Token&& token) {
    return initiate<detail::recover_signature, start_recover>(std::forward<Token>(token), how);
  }

  /// Founds a new chain in place of a chain that has permanently lost the majority of its voters. Without a majority of
  /// its voters, the old chain cannot change its view. The new chain consists of this node alone, with all data of its
  /// replica. Prefer `async_recover`, which first compares the copies of all running nodes.
  ///
  /// Possible data loss: acknowledged writes that this node does not hold are lost. A replica in the last view of the
  /// old chain holds all acknowledged writes. However, only the lost voters know whether there was a later view without
  /// this node. Call the function at a node that was a replica of the old chain until the end. The node may have
  /// restarted since then, with its `directory`. Writes that were not acknowledged may or may not take effect.
  ///
  /// Nodes of the old chain stop serving it when they reach the new one, and join that: see docs/operating/recovery.md.
  /// Behind a network partition, they may continue the old chain until then. Nodes up to release 0.4 do not join: stop
  /// them, and start them again with empty directories.
  ///
  /// This node is the only voter of the new chain. While this node is down, the new chain cannot change its view.
  /// Therefore keep the node's `directory`.
  /// Completes: when the new chain is in force at this node. The node first waits until its lease has ended, and then
  /// asks the voters for about three seconds.
  /// Signature: void(std::error_code, forced_chain).
  /// Errors, after which nothing has changed: errc::has_quorum (a majority of the voters answers, so the chain can
  /// recover by itself or with `async_change_chain`); errc::not_serving (this node is not a replica of
  /// a shared chain); errc::stale_epoch (a voter knows a later view without this node, whose copy
  /// may therefore be outdated); errc::machine_failed (its copy of the replicated log is not complete);
  /// errc::unknown_key (see `force_options`); errc::genesis_mismatch, errc::busy, errc::would_overflow,
  /// errc::already_running, errc::not_running, errc::invalid_argument and system errors of the disk, as described for
  /// `replication::quorum_authority::async_force`.
  /// Other errors: errc::outcome_unknown (the lost chain became available again during the call and dropped this node's
  /// replica; the log says what to do).
  /// Cancellation: none.
  template <class Token>
  auto async_force_chain(Token&& token) {
    return async_force_chain(force_options{}, std::forward<Token>(token));
  }
  /// With `how.older_copy()`, the call also accepts a copy that it would refuse with `not_serving`, `stale_epoch` or
  /// `machine_failed`.
  template <class Token>
  auto async_force_chain(const force_options& how, Token&& token) {
    return initiate<detail::force_signature, start_force_chain>(std::forward<Token>(token), how);
  }

  /// Asks all nodes of the chain whether any one node can be stopped or killed now, without losing data or stopping the
  /// chain. During a rolling restart, call this function before you stop each node.
  /// The chain needs more than `replicas_min` replicas, all complete, and one voter more than a majority. No node may
  /// be catching up, or waiting to join a chain that is too short. Each pair of nodes must share a cluster key.
  /// Completes: when all nodes have answered, or after `timeout` (default: 1 s, maximum:
  /// `membership::query_timeout_max`). The text says what is missing. If it is empty, any node can be stopped.
  /// Signature: void(std::error_code, std::string).
  /// Errors: errc::invalid_argument (the timeout is out of range), errc::not_running, errc::would_overflow (too many
  /// queries are open).
  /// Cancellation: none.
  template <class Token>
  auto async_can_stop(Token&& token) {
    return async_can_stop(std::chrono::seconds{1}, std::forward<Token>(token));
  }
  /// Overload with another time limit than 1 s.
  template <class Token>
  auto async_can_stop(duration timeout, Token&& token) {
    return initiate<detail::can_stop_signature, start_can_stop>(std::forward<Token>(token), timeout);
  }

  /// Asks all nodes of the chain for their sync time, lag and bytes on disk. For the next 5 s, `node_status::replicas`
  /// and the metrics contain these figures, and the warnings name slow machines. Calls within 0.5 s share one survey.
  /// It also collects the findings of the other members for `health`. With more than five of them, calls share these
  /// findings for 0.1 s per member. With more than 32, it asks only for those of nodes that host replicas.
  /// Completes: when all nodes have answered, or after 250 ms and two round trips (at most 750 ms).
  /// Signature: void(std::error_code).
  /// Errors: errc::not_running; if the node ends meanwhile, its error or asio::error::operation_aborted.
  /// Cancellation: none.
  template <class Token>
  auto async_survey(Token&& token) {
    return initiate<detail::done_signature, start_survey>(std::forward<Token>(token));
  }
  /// @}

  /// @name Backups
  /// @{

  /// Passes a backup of the chain's data to `to`. Reads and writes continue. artillery/node/backup.hpp restores it.
  /// Signature: void(std::error_code, replication::backup_info).
  /// Completion, errors and cancellation are as described for `replication::async_back_up`. A node that does not host a
  /// replica of the chain returns `errc::not_serving`.
  template <class Token>
  auto async_back_up(replication::backup_sink to, Token&& token) const {
    return initiate<replication::backup_signature, start_backup>(std::forward<Token>(token), std::move(to));
  }
  /// Overload that writes the file `path`.
  template <class Token>
  auto async_back_up(std::string path, Token&& token) const {
    return initiate<replication::backup_signature, start_backup_file>(std::forward<Token>(token), std::move(path));
  }
  /// @}

  /// @name Keys
  /// To replace the key of a cluster, `install` the new one in `node_config::keys` of all nodes, call `use_key` at one,
  /// and then `retire_key` at all. Each step can be repeated. Both functions throw `members_cut_off`, and change
  /// nothing, if a member could not take part any more. They throw another `key_error` if the node has no keys, or as
  /// the function of `cluster_keys` with the same purpose does. They may write to a disk.
  /// A sleeping or failed member without a replica does not prevent the change: a warning in the log names it.
  /// @{

  /// Lets all nodes use the key with this id for their messages.
  void use_key(std::uint8_t id, key_change how = key_change::checked);
  /// Removes a key from this node, which then accepts no messages under it.
  void retire_key(std::uint8_t id, key_change how = key_change::checked);
  /// @}

  /// @name State
  /// @{

  /// Returns the current view of the chain, as known to this node. Returns `std::nullopt` if there is no chain yet.
  [[nodiscard]] std::optional<replication::view> chain() const;
  /// Returns a snapshot of this node's state. It asks no other node: see `async_survey`.
  [[nodiscard]] node_status status() const;
  /// Returns the problems that this node knows of. Call `async_survey` first to include those of the other nodes.
  [[nodiscard]] health_report health() const { return status().health; }
  /// Reports the metrics of all modules to `visit`.
  void visit_metrics(const metric_sink& visit) const;
  /// Reports only the names and values of the metrics.
  void metrics(const metric_visitor& visit) const;
  /// @}

protected:
  /// @{
  /// Deprecated. In a derived class, the public members hide the free functions of the same names. These stand in.
  template <class Token>
  static auto async_back_up(const node& from, replication::backup_sink to, Token&& token) {
    return from.async_back_up(std::move(to), std::forward<Token>(token));
  }
  template <class Token>
  static auto async_back_up(const node& from, std::string path, Token&& token) {
    return from.async_back_up(std::move(path), std::forward<Token>(token));
  }
  static void use_key(node& at, std::uint8_t id, key_change how = key_change::checked) { at.use_key(id, how); }
  static void retire_key(node& at, std::uint8_t id, key_change how = key_change::checked) { at.retire_key(id, how); }
  /// @}

private:
  friend class replication::replicated_log;
  friend struct detail::node_access;
  friend struct detail::node_embedding;
  friend void disregard_other_keys(node& at);

  explicit node(std::shared_ptr<detail::node_impl> impl) noexcept;

  template <class Signature>
  using completion = detail::completion<Signature>;

  /// Calls `Start` with the arguments and the token's handler: at once, or later if the token defers the call.
  template <class Signature, auto Start, class Token, class... Arguments>
  auto initiate(Token&& token, Arguments... arguments) const {
    return detail::initiate_weakly<Signature>(
        std::forward<Token>(token), user_executor(), impl_,
        [... arguments = std::move(arguments)](const std::shared_ptr<detail::node_impl>& impl,
                                               completion<Signature> done) mutable {
          Start(*impl, std::move(arguments)..., std::move(done));
        });
  }
  [[nodiscard]] const executor_type& user_executor() const noexcept;
  [[nodiscard]] std::vector<membership::member> find_owners(std::string_view key, std::size_t count,
                                                            const membership::owner_options& options) const;

  static void start_run(detail::node_impl& impl, completion<detail::done_signature> done);
  static void start_wait_event(detail::node_impl& self, detail::completion<void(std::error_code)> done);
  static void start_next_event(detail::node_impl& impl, completion<detail::event_signature> done);
  static void start_leave(detail::node_impl& impl, std::string reason, const leave_options& how,
                          completion<detail::done_signature> done);
  static void start_broadcast(detail::node_impl& impl, membership::tag_map tags, std::string topic, bytes payload,
                              completion<detail::done_signature> done);
  static void start_send(detail::node_impl& impl, const node_id& to, std::string topic, bytes payload,
                         const membership::send_options& how, completion<detail::done_signature> done);
  static void start_query(detail::node_impl& impl, std::string topic, bytes payload, membership::query_options options,
                          completion<detail::query_signature> done);
  static void start_next_answer(detail::node_impl& impl, std::uint64_t query,
                                completion<detail::progress_signature> done);
  static void start_answer(detail::node_impl& impl, const membership::lent_query& asked, bytes payload,
                           completion<detail::done_signature> done);
  static void start_wait_synced(detail::node_impl& impl, duration timeout, completion<detail::done_signature> done);
  static void start_forget(detail::node_impl& impl, const node_id& member, completion<detail::done_signature> done);
  static void start_owners_changed(detail::node_impl& impl, std::uint64_t seen,
                                   completion<detail::revision_signature> done);
  static void start_read(detail::node_impl& impl, bytes key, replication::consistency level, call_options options,
                         completion<detail::read_signature> done);
  static void start_engine_barrier(detail::node_impl& impl, duration timeout, completion<detail::done_signature> done);
  static void start_change_chain(detail::node_impl& impl, replication::view_change what, call_options options,
                                 completion<detail::done_signature> done);
  static void start_replace_node(detail::node_impl& impl, const node_id& gone, const node_id& by, call_options options,
                                 completion<detail::done_signature> done);
  static void start_force_chain(detail::node_impl& impl, const force_options& how,
                                completion<detail::force_signature> done);
  static void start_drain(detail::node_impl& impl, const node_id& which, const drain_options& how,
                          completion<detail::drain_signature> done);
  static void start_recover(detail::node_impl& impl, const recover_options& how,
                            completion<detail::recover_signature> done);
  static void start_can_stop(detail::node_impl& impl, duration timeout, completion<detail::can_stop_signature> done);
  static void start_resize(detail::node_impl& impl, std::size_t size, resize_options how,
                           completion<detail::resize_signature> done);
  static void start_wait_settled(detail::node_impl& impl, duration timeout, completion<detail::settled_signature> done);
  static void start_survey(detail::node_impl& impl, completion<detail::done_signature> done);
  static void start_backup(detail::node_impl& impl, replication::backup_sink to,
                           completion<replication::backup_signature> done);
  static void start_backup_file(detail::node_impl& impl, std::string path,
                                completion<replication::backup_signature> done);

  std::shared_ptr<detail::node_impl> impl_;
};

}  // namespace artillery
