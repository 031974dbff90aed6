#pragma once

#include <asio/any_io_executor.hpp>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/detail/async.hpp"
#include "artillery/endpoint.hpp"
#include "artillery/key_mismatch.hpp"
#include "artillery/membership/owners.hpp"
#include "artillery/membership/shared_state.hpp"
#include "artillery/membership/subscription.hpp"
#include "artillery/membership/types.hpp"
#include "artillery/metrics.hpp"
#include "artillery/node_id.hpp"

namespace artillery::membership {

/// One node of a cluster. A node finds other nodes through seeds, reports which members are present, and sends events
/// and messages to them.
///
///     membership::cluster cluster{context.get_executor(), membership::config::lan()};
///     cluster.add_seed(*parse_endpoint("192.0.2.1:7946"));
///     cluster.async_run(…);                   // owns the sockets; until cancelled
///     cluster.async_next_event(…);            // joined, failed, user_event …
///
/// A `cluster` is move-only. The destructor may run at any time. The destructor cancels all operations without leaving
/// the cluster, so the other members report this node as failed. To leave the cluster properly, complete `async_leave`
/// first. Thread safety: all member functions may be called from any thread until the destructor begins. Completion
/// handlers run on their associated executors, never inside a call of a member function.
class cluster {
public:
  /// Creates a node, which starts nothing before `async_run`. The executor's context must outlive the cluster and its
  /// subscriptions.
  cluster(asio::any_io_executor executor, config options);
  /// Cancels all operations. Without `async_leave` before it, the other members report this node as failed.
  ~cluster();
  /// @{
  /// Passes the cluster on, with its operations. An assignment first ends the cluster that it replaces.
  cluster(cluster&& other) noexcept;
  cluster& operator=(cluster&& other) noexcept;
  /// @}

  /// Runs this node: binds its sockets, joins the cluster through the seeds, and then probes and gossips.
  /// Completes: when the node is cancelled, or cannot continue.
  /// Signature: void(std::error_code).
  /// Errors: asio::error::operation_aborted (the node was cancelled or destroyed); errc::invalid_configuration (the log
  /// gives the reason, as does `config::validate`); errc::already_running; errc::not_running (the node has run before);
  /// errc::invariant_broken; a system error if the node cannot listen on `config::bind`, such as
  /// std::errc::address_in_use or std::errc::address_not_available; errc::newer_format or a system error if it cannot
  /// read `config::map_file`. If no seed answers, the node continues to run and tries the seeds again.
  /// Cancellation: all types. The node stops permanently, without leaving the cluster.
  template <class Token>
  auto async_run(Token&& token) {
    return detail::initiate<void(std::error_code)>(
        std::forward<Token>(token), executor_,
        [state = state_](detail::completion<void(std::error_code)> done) { start_run(state, std::move(done)); });
  }

  /// Waits until this node is listening.
  /// Completes: with the bound address, after `async_run` has bound the sockets.
  /// Signature: void(std::error_code, endpoint).
  /// Errors: the error of `async_run`, after the node has ended; asio::error::operation_aborted.
  /// Cancellation: all types.
  template <class Token>
  auto async_ready(Token&& token) {
    return detail::initiate<void(std::error_code, endpoint)>(
        std::forward<Token>(token), executor_,
        [state = state_](detail::completion<void(std::error_code, endpoint)> done) {
          start_ready(state, std::move(done));
        });
  }

  /// Returns the next event, and waits for one if the queue is empty. This node never reports itself as a member that
  /// joined, failed or left.
  /// Completes: with one event. Events are returned in the order in which they happened.
  /// Signature: void(std::error_code, event).
  /// Errors: the error of `async_run`, after the node has ended and the queue is empty; asio::error::operation_aborted;
  /// errc::would_overflow (1,024 calls are already waiting).
  /// Cancellation: all types. No event is lost.
  template <class Token>
  auto async_next_event(Token&& token) {
    return detail::initiate<void(std::error_code, event)>(
        std::forward<Token>(token), executor_, [state = state_](detail::completion<void(std::error_code, event)> done) {
          start_next_event(state, std::move(done));
        });
  }

  /// Waits until the queue has an event, and takes nothing. So it can lose any race, such as `||` with many operands.
  /// Then call `try_next_event`. Signature: void(std::error_code). Errors: those of `async_next_event`. Cancellation:
  /// all types.
  template <class Token>
  auto async_wait_event(Token&& token) {
    return detail::initiate_weakly<void(std::error_code)>(std::forward<Token>(token), executor_, state_,
                                                          &start_wait_event);
  }
  /// Returns the next event without waiting; nothing if the queue is empty.
  [[nodiscard]] std::optional<event> try_next_event();

  /// Adds the address of another node, through which this node joins the cluster. This node contacts the seed at once,
  /// and retries with increasing pauses until a member is present at that address. If `async_run` has not been called
  /// yet, the seed is used when the node runs. Known seeds and this node's own address are ignored.
  /// Returns: errc::invalid_argument if the endpoint has no port. If there are already `config::seeds_max` seeds, or
  /// this node has left, the seed is dropped and a message is logged. After this node has stopped, new seeds are
  /// ignored.
  std::error_code add_seed(const endpoint& at);
  /// Adds an address at which a member may be, such as one that discovery has found. The address is used like a seed,
  /// but is dropped when the member there leaves. If this node knows other members, the address is also dropped
  /// `config::tombstone` after it was last added. If there are already `config::seeds_max` seeds, the address
  /// replaces the oldest one of its kind, or is ignored if there is none.
  /// Returns: errc::invalid_argument if the endpoint has no port.
  std::error_code add_advisory_seed(const endpoint& at);
  /// Adds a seed by name, in one of these forms:
  /// - "host", "host:port" and "[address]:port". Without a port, `config::default_port` is used.
  /// - "_service._protocol.domain" and "srv:name": the name of SRV records, which contain hosts and their ports
  ///
  /// Each address of the name becomes a seed. The addresses may change, so the name is resolved again with growing
  /// pauses, from `config::seed_retry` to half of `config::seed_retry_max`. While this node knows no other member, the
  /// name is also resolved when the time to live of its records ends.
  /// An address is dropped 5 minutes after the name last resolved to it, but not while look-ups fail, or while this
  /// node knows no other member.
  /// To resolve a known name at once, add it again. Names are resolved on
  /// separate threads, which never delay the end of the program.
  /// Returns: errc::invalid_argument if `name` has none of these forms. If the name cannot be resolved, a message is
  /// logged.
  std::error_code add_seed(std::string_view name);

  /// Waits until this node has joined other members.
  /// Completes: when at least one other member is present, possibly at once.
  /// Signature: void(std::error_code).
  /// Errors: errc::has_left; the error of `async_run`, after the node has ended; asio::error::operation_aborted.
  /// Cancellation: all types.
  template <class Token>
  auto async_join(Token&& token) {
    return detail::initiate<void(std::error_code)>(
        std::forward<Token>(token), executor_,
        [state = state_](detail::completion<void(std::error_code)> done) { start_join(state, std::move(done)); });
  }

  /// Waits until this node has joined, and has the member list and the shared state of the other members. Each call
  /// compares them with the longest-running members. You can call it before `async_run`.
  /// It skips members that are suspected or accept no TCP connection. After a sleep or a network partition, it also
  /// waits until the listed members are verified, 32 per probe interval. If many have departed, allow a minute.
  /// Completes: when this node has what those members had at the time of the call, but not within 500 ms of the start.
  /// A map that exceeds `config::maps_bytes_max` is marked as `incomplete`, and does not delay the call.
  /// Signature: void(std::error_code).
  /// Errors: errc::not_joined (no other member is present after `timeout`; see `join_remark`); errc::timed_out (members
  /// are present, but their state is still missing); errc::invalid_argument (`timeout` is negative); errc::has_left;
  /// errc::would_overflow (1,024 calls are already waiting); the error of `async_run`, after the node has ended;
  /// asio::error::operation_aborted.
  /// Cancellation: all types.
  template <class Token>
  auto async_wait_synced(duration timeout, Token&& token) {
    return detail::initiate<void(std::error_code)>(
        std::forward<Token>(token), executor_,
        [state = state_, timeout](detail::completion<void(std::error_code)> done) {
          start_wait_synced(state, timeout, std::move(done));
        });
  }
  /// Returns the cause and the remedy of the last errc::not_joined, such as the seeds that did not answer. Returns an
  /// empty string if that error has not occurred.
  [[nodiscard]] std::string join_remark() const;

  /// Leaves the cluster, so that the other members report this node as `left` and not as `failed`. The other members
  /// also receive `reason`, for example "upgrade". Afterwards this node is no longer a member, but `async_run`
  /// continues until it is cancelled. As part of the leave, this node passes its shared state to other members.
  ///
  /// If this node wrote shared state or broadcast before it had joined, it first waits at most 1.5 s for discovery,
  /// name look-ups and the join, and delivers these writes. It logs a warning if no member has confirmed them.
  /// With `config::local`, that limit is 750 ms. If no member is found, the wait ends 500 ms after the last write.
  /// Completes: when other members have been notified, or after `config::leave_timeout`.
  /// Signature: void(std::error_code).
  /// Errors: errc::has_left (the node has already left, or is leaving); errc::too_large (`reason` is longer than
  /// `leave_reason_size_max` bytes, and the node remains a member); errc::not_running; the error of `async_run`, after
  /// the node has ended; asio::error::operation_aborted.
  /// Cancellation: all types. Cancellation ends only the wait: the node still leaves.
  template <class Token>
  auto async_leave(std::string reason, Token&& token) {
    return detail::initiate<void(std::error_code)>(
        std::forward<Token>(token), executor_,
        [state = state_, reason = std::move(reason)](detail::completion<void(std::error_code)> done) mutable {
          start_leave(state, std::move(reason), std::move(done));
        });
  }
  /// Overload without a reason.
  template <class Token>
  auto async_leave(Token&& token) {
    return async_leave(std::string{}, std::forward<Token>(token));
  }

  /// Sends an event to all other members. Each member receives the event at most once, and in order with this node's
  /// other events on the same topic. A new member receives the events that are sent after it and this node know each
  /// other. `config::events_replayed` adds recent earlier ones. An event that is sent during this node's first attempt
  /// to join also reaches the members that the attempt finds.
  /// Completes: when the event is queued for sending, not when the event has arrived. The call waits while
  /// `config::broadcasts_max` events or `config::broadcast_bytes_max` bytes are still being sent. The wait limits a
  /// fast sender to the rate at which the node can send.
  /// Signature: void(std::error_code).
  /// Errors: errc::too_large (the payload is larger than `config::event_size_max`); errc::invalid_argument (the topic
  /// is empty or longer than `topic_size_max`); errc::would_overflow (1,024 calls are already waiting); errc::has_left;
  /// errc::not_running; the error of `async_run`, after the node has ended; asio::error::operation_aborted. After an
  /// error, the event was not sent.
  /// Cancellation: all types, until the event is queued.
  /// Lifetime: the topic is copied; the payload shares its memory with the caller.
  template <class Token>
  auto async_broadcast(std::string topic, bytes payload, Token&& token) {
    return async_broadcast_to({}, std::move(topic), std::move(payload), std::forward<Token>(token));
  }
  /// Like `async_broadcast`, but only members that have all of `tags` receive the `user_event`. Other members may carry
  /// it, so it is no secret. Tags above `tags_size_max` fail with errc::too_large.
  /// A member checks its own tags when the payload arrives. The call also succeeds if no member has the tags.
  template <class Token>
  auto async_broadcast_to(tag_map tags, std::string topic, bytes payload, Token&& token) {
    return detail::initiate<void(std::error_code)>(
        std::forward<Token>(token), executor_,
        [state = state_, tags = std::move(tags), topic = std::move(topic),
         payload = std::move(payload)](detail::completion<void(std::error_code)> done) mutable {
          start_broadcast(state, std::move(tags), std::move(topic), std::move(payload), std::move(done));
        });
  }

  /// Sends a message to one member, which receives the message at most once. `how.delivery` selects reliable delivery
  /// or a single datagram. Reliable messages for one queue of the member arrive in the order of sending, even if a
  /// connection breaks.
  /// Completes: a reliable message completes when it is in the receiver's queue, where it stays until it is read. The
  /// call waits while that queue is full. A best-effort message completes when it has been sent.
  /// Signature: void(std::error_code).
  /// Errors after which the message has not arrived: errc::unknown_member (no member with that id is present, or the
  /// member disappeared before the message was sent); errc::too_large (the payload is larger than
  /// `config::message_size_max` allows at either end, or than `datagram_message_size_max` for a best-effort message);
  /// errc::invalid_argument (the topic is longer than `topic_size_max`, or `to` is this node); errc::would_overflow
  /// (`config::messages_max` or `config::messages_bytes_max` is reached; for a best-effort message,
  /// `config::bytes_per_second_max` is reached); errc::receiver_full (the receiver's queue had no room in time);
  /// errc::member_unreachable (no link opened in time); errc::too_many_links (one end has too few file descriptors);
  /// errc::has_left; errc::not_running.
  /// Errors after which the message may or may not have arrived: errc::timed_out; errc::outcome_unknown (the member
  /// disappeared); asio::error::operation_aborted.
  /// Cancellation: all types. The message is still sent, unless it waits because of `wait_for_room`.
  /// Lifetime: the topic is copied; the payload shares its memory with the caller.
  template <class Token>
  auto async_send(const node_id& to, std::string topic, bytes payload, send_options how, Token&& token) {
    return detail::initiate<void(std::error_code)>(
        std::forward<Token>(token), executor_,
        [state = state_, to, topic = std::move(topic), payload = std::move(payload),
         how](detail::completion<void(std::error_code)> done) mutable {
          start_send(state, to, std::move(topic), std::move(payload), how, std::move(done));
        });
  }

  /// Sends a query to all other members, or only to those that `options` selects. Each of these members receives a
  /// `query` and may answer it.
  /// Completes: with the number of the query, when the query is queued for sending. Pass the number to
  /// `async_next_answer` until it returns the `query_end`, or to `drop_query`.
  /// Signature: void(std::error_code, std::uint64_t query).
  /// Errors: those of `async_broadcast`; errc::too_large (the payload is larger than `query_size_max`, or the tags and
  /// members in `options` are larger than `query_filter_size_max`); errc::invalid_argument (also if the timeout is out
  /// of range); errc::would_overflow (also if `config::queries_max` queries are open). After an error, the query was
  /// not sent.
  /// Cancellation: all types. The query may be sent, but is dropped as by `drop_query`.
  template <std::convertible_to<query_options> Options, class Token>
  auto async_query(std::string topic, bytes payload, Options&& options, Token&& token) {
    return detail::initiate<void(std::error_code, std::uint64_t)>(
        std::forward<Token>(token), executor_,
        [state = state_, topic = std::move(topic), payload = std::move(payload),
         options = query_options(std::forward<Options>(options))](
            detail::completion<void(std::error_code, std::uint64_t)> done) mutable {
          start_query(state, std::move(topic), std::move(payload), std::move(options), std::move(done));
        });
  }
  /// Overload for options that are written in braces, such as `{}` or `{.members = ids}`.
  template <class Token>
  auto async_query(std::string topic, bytes payload, lent_query_options options, Token&& token) {
    return async_query(std::move(topic), std::move(payload), options.copy(), std::forward<Token>(token));
  }

  /// Returns the next answer to a query of this node, and waits for one if necessary.
  /// Completes: with an `answer`, at most once for each member. When all members have answered or the timeout has
  /// passed, the call completes with the `query_end`.
  /// Signature: void(std::error_code, query_progress).
  /// Errors: errc::invalid_argument (the query does not exist, was dropped, or its `query_end` was already fetched);
  /// the error of `async_run`, after the node has ended; asio::error::operation_aborted.
  /// Cancellation: all types. No answer is lost.
  template <class Token>
  auto async_next_answer(std::uint64_t query, Token&& token) {
    return detail::initiate<void(std::error_code, query_progress)>(
        std::forward<Token>(token), executor_,
        [state = state_, query](detail::completion<void(std::error_code, query_progress)> done) {
          start_next_answer(state, query, std::move(done));
        });
  }
  /// Drops a query of this node. Later answers to the query are discarded.
  void drop_query(std::uint64_t query);

  /// Answers a query that `async_next_event` or a subscription returned. Each query can be answered once. A small
  /// answer is sent as a datagram, and repeated until the asking member confirms it. A larger answer is sent over TCP.
  /// Completes: when the answer is queued for sending.
  /// Signature: void(std::error_code).
  /// Errors: errc::timed_out (the timeout of the query has passed, or the asking member already has the answer);
  /// errc::invalid_argument (the query was already answered); errc::too_large (the payload is larger than
  /// `config::message_size_max`); errc::unknown_member (the asking member is gone); errc::would_overflow (too many
  /// large answers and messages are waiting); errc::has_left; errc::not_running. After an error, the answer was not
  /// sent. If the asking member is only reported as failed, a small answer is accepted, and sent when the member
  /// returns.
  /// Cancellation: none. The call completes at once.
  template <std::convertible_to<const query&> Query, class Token>
  auto async_answer(const Query& asked, bytes payload, Token&& token) {
    const query& said = asked;
    return async_answer(lent_query{.origin = said.origin, .number = said.number}, std::move(payload),
                        std::forward<Token>(token));
  }
  /// Overload for a query that is written in braces. Only `origin` and `number` are used.
  template <class Token>
  auto async_answer(lent_query asked, bytes payload, Token&& token) {
    return detail::initiate<void(std::error_code)>(
        std::forward<Token>(token), executor_,
        [state = state_, origin = asked.origin, number = asked.number,
         payload = std::move(payload)](detail::completion<void(std::error_code)> done) mutable {
          start_answer(state, origin, number, std::move(payload), std::move(done));
        });
  }

  /// Creates a subscription, which receives the events of one topic separately until it is destroyed. The subscription
  /// does not receive events that arrived before this call. Only events with exactly this topic are received. A
  /// subscription of the empty topic receives only messages. A subscription of a topic longer than `topic_size_max`
  /// receives nothing.
  [[nodiscard]] subscription subscribe(std::string topic);

  /// Returns a handle to the maps of all members. It can be used before the node runs.
  [[nodiscard]] membership::shared_state shared_state() const;

  /// Returns the `count` owners of a key among the present members, including this node: see `owners_of`. The result is
  /// shorter, or empty, if fewer members match. Each side of a network partition has its own owners, and a node that
  /// has not joined yet owns every key. Use a lock of replication if there must never be two.
  template <std::convertible_to<const owner_options&> Options>
  [[nodiscard]] std::vector<member> owners(std::string_view key, std::size_t count, const Options& options) const {
    return find_owners(key, count, options);
  }
  /// Overload for default options, and for options that are written in braces.
  [[nodiscard]] std::vector<member> owners(std::string_view key, std::size_t count = 1,
                                           lent_owner_options options = {}) const {
    return find_owners(key, count, options.copy());
  }

  /// Waits until `owners` may have other results. Pass 0 at first, and then the last revision. The revision rises when
  /// the present members, their tags or their addresses change, including this node, and when a member restarts.
  /// A suspicion does not change it.
  /// A `node` publishes the state of its chain in tags, so a change of the chain may also complete the call.
  /// Completes: with the current revision, as soon as the node runs and the revision differs from `seen`.
  /// Signature: void(std::error_code, std::uint64_t revision).
  /// Errors: the error of `async_run`, after the node has ended; asio::error::operation_aborted; errc::would_overflow
  /// (1,024 calls are already waiting).
  /// Cancellation: all types. No change is lost.
  template <class Token>
  auto async_owners_changed(std::uint64_t seen, Token&& token) {
    return detail::initiate<void(std::error_code, std::uint64_t)>(
        std::forward<Token>(token), executor_,
        [state = state_, seen](detail::completion<void(std::error_code, std::uint64_t)> done) {
          start_owners_changed(state, seen, std::move(done));
        });
  }

  /// Replaces this node's tags. The other members then report `updated`.
  /// Returns: errc::too_large if the tags are larger than `tags_size_max`; the tags are then unchanged. After this node
  /// has left, the call has no effect.
  std::error_code set_tags(tag_map tags);
  /// Returns why `set_tags` would refuse these tags, with their size and the limit. Empty if they are valid.
  [[nodiscard]] static std::string validate_tags(const tag_map& tags);

  /// Removes a member that failed or left from the lists of all members at once. Otherwise it is listed until
  /// `config::tombstone` has passed. If the member is in fact alive, it joins again as soon as this node or another
  /// member can reach it.
  /// Completes: when this node no longer lists the member. The other members learn it by gossip. Members of commit
  /// 27cdf93 list it as left.
  /// Signature: void(std::error_code).
  /// Errors, after which nothing has changed: errc::unknown_member; errc::invalid_argument (the member is alive or
  /// suspected); errc::has_left; errc::not_running; the error of `async_run`, after the node has ended.
  /// Cancellation: none. The call completes at once.
  template <class Token>
  auto async_forget(const node_id& member, Token&& token) {
    return detail::initiate<void(std::error_code)>(
        std::forward<Token>(token), executor_,
        [state = state_, member](detail::completion<void(std::error_code)> done) {
          start_forget(state, member, std::move(done));
        });
  }

  /// Replaces `config::advertise` while this node runs. The other members then report `updated`. If the port is 0, the
  /// bound port is used. If `at` is not set (`endpoint{}`), this node chooses its address itself again.
  /// Returns: errc::invalid_argument if `at` is a wildcard or multicast address. After this node has left, the call has
  /// no effect.
  std::error_code set_advertise(const endpoint& at);

  /// Returns a snapshot of all known members. This node is the first element. Failed and left members are included
  /// until `config::tombstone` has passed.
  [[nodiscard]] std::vector<member> members() const;
  /// Returns this node's own entry of `members`.
  [[nodiscard]] member self() const;
  /// Returns `config::id`, or the generated id if that is not set.
  [[nodiscard]] node_id id() const noexcept;
  /// Returns the address on which this node listens, including a port that the system chose. Before the node is
  /// running, the returned endpoint is not set (`is_none()`).
  [[nodiscard]] endpoint local_endpoint() const;
  /// Returns the source address of this node's datagrams as other members see it. The result is the address that most
  /// of the last eight answering members reported. Behind network address translation (NAT), this address differs from
  /// the advertised one. Before the first answer, the returned endpoint is not set (`is_none()`).
  [[nodiscard]] endpoint observed_endpoint() const;
  /// Returns the addresses of nodes that sent messages of another cluster within the last two minutes, at most 16. If a
  /// seed is among them, its `config::cluster` differs from that of this node. The log names each of these nodes once.
  [[nodiscard]] std::vector<endpoint> foreign_endpoints() const;
  /// Returns the nodes that sent messages under other cluster keys within the last two minutes, at most 64. They are no
  /// members of this node's cluster, or only other members connect them. Anyone can send such messages.
  [[nodiscard]] std::vector<key_mismatch> key_mismatches() const;
  /// Explains why other members may not reach this node at its advertised address, and what to do. The text is empty if
  /// no problem is known. Each problem is also logged once.
  [[nodiscard]] std::string address_remark() const;
  /// Returns the executor on which completion handlers run, unless they have one of their own.
  [[nodiscard]] asio::any_io_executor get_executor() const noexcept { return executor_; }

  /// Reports the metrics to `visit`. The values are those after the last datagram, timer or call.
  void visit_metrics(const metric_sink& visit) const;
  /// Reports only the names and values of the metrics.
  void metrics(const metric_visitor& visit) const;

private:
  friend class subscription;
  friend struct embedding;
  friend struct detail::forwarding;
  struct state;

  [[nodiscard]] std::vector<member> find_owners(std::string_view key, std::size_t count,
                                                const owner_options& options) const;
  static void start_run(const std::shared_ptr<state>& self, detail::completion<void(std::error_code)> done);
  static void start_wait_event(const std::shared_ptr<state>& self, detail::completion<void(std::error_code)> done);
  static std::error_code give_advisory_seed(const std::shared_ptr<state>& to, const endpoint& at);
  static void start_next_event(const std::shared_ptr<state>& self,
                               detail::completion<void(std::error_code, event)> done);
  static void start_ready(const std::shared_ptr<state>& self, detail::completion<void(std::error_code, endpoint)> done);
  static void start_join(const std::shared_ptr<state>& self, detail::completion<void(std::error_code)> done);
  static void start_wait_synced(const std::shared_ptr<state>& self, duration timeout,
                                detail::completion<void(std::error_code)> done);
  static void start_leave(const std::shared_ptr<state>& self, std::string reason,
                          detail::completion<void(std::error_code)> done);
  static void start_broadcast(const std::shared_ptr<state>& self, tag_map tags, std::string topic, bytes payload,
                              detail::completion<void(std::error_code)> done);
  static void start_send(const std::shared_ptr<state>& self, const node_id& to, std::string topic, bytes payload,
                         const send_options& how, detail::completion<void(std::error_code)> done);
  static void start_query(const std::shared_ptr<state>& self, std::string topic, bytes payload, query_options options,
                          detail::completion<void(std::error_code, std::uint64_t)> done);
  static void start_next_answer(const std::shared_ptr<state>& self, std::uint64_t query,
                                detail::completion<void(std::error_code, query_progress)> done);
  static void start_answer(const std::shared_ptr<state>& self, const node_id& asker, std::uint64_t number,
                           bytes payload, detail::completion<void(std::error_code)> done);
  static void start_owners_changed(const std::shared_ptr<state>& self, std::uint64_t seen,
                                   detail::completion<void(std::error_code, std::uint64_t)> done);
  static void start_forget(const std::shared_ptr<state>& self, const node_id& member,
                           detail::completion<void(std::error_code)> done);

  asio::any_io_executor executor_;
  std::shared_ptr<state> state_;
};

}  // namespace artillery::membership
