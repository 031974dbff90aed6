#pragma once

#include <asio/any_io_executor.hpp>
#include <chrono>
#include <concepts>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <variant>
#include <vector>

#include "artillery/detail/async.hpp"
#include "artillery/endpoint.hpp"
#include "artillery/keys.hpp"
#include "artillery/logging.hpp"
#include "artillery/metrics.hpp"
#include "artillery/node_id.hpp"
#include "artillery/replication/authority.hpp"
#include "artillery/replication/lent_view.hpp"
#include "artillery/replication/types.hpp"
#include "artillery/replication/voters.hpp"

namespace artillery::replication {

/// Configuration of a `quorum_authority`. The defaults suit a local network.
struct quorum_config {
  // --- identity ---
  std::string cluster = "default";  ///< name of the cluster; the same at all nodes
  std::uint64_t chain = 1;          ///< `replica_config::chain` of the chain's replicas
  node_id node;                     ///< id of this node, even if it does not vote; no other process may use the same id
  /// All voters in any order, at most `view_replicas_max`. The list includes this node if it votes. Use an odd number
  /// of voters: of 2f + 1 voters, f may be down. The list matters until the chain is founded. Later, it says where to
  /// ask first (see `quorum_authority::async_change_voter`). If the list is empty (default), the list in `directory` is
  /// used. If the directory has none, call `use_voters` later. Until then,
  /// a voter on this node already answers requests from other nodes.
  std::vector<voter_address> voters;

  // --- disk and network ---
  /// Directory in which this node's voter stores its state. The voter must never lose this state. Each voter needs its
  /// own directory, which is created if it does not exist. A voter needs a directory even if the chain keeps its
  /// objects only in memory. If the path is empty (default), this node does not vote.
  std::string directory;
  /// UDP endpoint on which this node listens. If the port is 0 (default), a voter uses the port that it had when the
  /// chain was founded, because the other nodes expect it there. A node without such a port uses a free one.
  endpoint bind = endpoint::v4(127, 0, 0, 1, 0);
  /// Executor on which the voter writes and syncs its file, for example that of a thread pool. Each new ballot blocks
  /// the executor until the disk has finished, usually for some milliseconds. If no executor is set (default), the
  /// voter writes on a thread of its own. The end of `async_run` waits for that thread, for up to 5 s.
  asio::any_io_executor disk;

  // --- timing ---
  /// @{
  /// Pause before an unanswered request is sent again. The pause grows from `resend` to `resend_max`. The pause should
  /// be longer than a round trip.
  duration resend = std::chrono::milliseconds{30};
  duration resend_max = std::chrono::milliseconds{500};
  /// @}
  /// @{
  /// Approximate pause after a conflict with an attempt of another node. The pause grows with each conflict, up to
  /// `contention_max`.
  duration contention = std::chrono::milliseconds{10};
  duration contention_max = std::chrono::milliseconds{500};
  /// @}
  /// Time after which an unanswered request to the voters fails. While a majority answers but waits for its disks, a
  /// request may take up to 20 times as long.
  duration patience = std::chrono::seconds{3};

  /// Maximum number of events queued for the application. If the queue is full, new events are dropped and counted in
  /// one `quorum_overflow`.
  std::size_t events_max = 256;
  /// Function that receives the log messages. If no function is set (default), nothing is logged.
  log_sink log;

  /// True if voters may listen at other addresses than those in `voters`, for example after a restart. Report their
  /// addresses through `quorum_authority::locate_voters`. A voter is recognised by its node id and its directory, so
  /// `quorum_alarm::reason::wrong_node` is not raised. If the port of `bind` is 0 and the voter's former port is in
  /// use, the voter takes another port. If false (default), a voter must keep its address.
  bool voters_move = false;

  /// Keys that protect everything this node sends: see docs/operating/security.md. Only nodes with one of these keys
  /// can take part. If no keys are set (default), nothing is encrypted, and anyone who reaches the ports can take part.
  std::shared_ptr<cluster_keys> keys = {};

  /// Checks the configuration. Returns a description of the first problem, or an empty string if the configuration is
  /// valid.
  [[nodiscard]] std::string validate() const;
};

/// Returns the first view of a new chain. `replicas` lists the replicas from head to tail, and `lease` is the duration
/// of each lease. All nodes must found the chain with the same view. The epoch of the returned view is always 1.
/// `quorum_authority::async_found` replaces it by the actual epoch.
[[nodiscard]] view first_view(std::uint64_t chain, std::vector<member> replicas,
                              duration lease = std::chrono::seconds{1});

// --- events ---

/// `lost` events were dropped, because they were not fetched in time.
struct quorum_overflow {
  std::uint64_t lost = 0;  ///< number of dropped events
};

/// Any event that `quorum_authority::async_next_event` returns.
using quorum_event = std::variant<quorum_alarm, quorum_overflow>;

/// Implementation of `quorum_authority`.
class quorum_driver;

/// An authority that needs no external system. The view is kept in a register on 2f + 1 voters (CASPaxos: Rystsov,
/// arXiv 1802.07000). The register is available while at most f voters are down. Each node of a chain has one
/// `quorum_authority`. A node with a directory votes. A node that votes but has no replica is called a witness. See
/// docs/internals/register.md for details.
///
///     replication::quorum_authority decides{context.get_executor(), config};
///     decides.async_run(…);                              // owns the socket; runs until cancelled
///     decides.async_found(first_view(1, replicas), …);   // at every start of every node; the chain is founded once
///     replication::replica replica{context.get_executor(), replica_config, {}, decides};
///
/// Thread safety: all member functions may be called from any thread until the destructor begins. Completion handlers
/// run on their associated executors, never inside a call of a member function. The handlers of `read`,
/// `compare_and_swap`, `renew` and `quiet` run on this object's strand.
/// Lifetime: the authority must outlive the replica that uses it. The destructor cancels all operations without
/// notifying other nodes. The directory is released as soon as a write in progress has ended.
class quorum_authority final : public authority {
public:
  /// Creates an authority, which starts nothing before `async_run`.
  quorum_authority(asio::any_io_executor executor, quorum_config config);
  /// Cancels all operations without notifying other nodes.
  ~quorum_authority() override;
  /// @{
  /// Passes the authority on, with its operations. An assignment first ends the authority that it replaces.
  quorum_authority(quorum_authority&& other) noexcept;
  quorum_authority& operator=(quorum_authority&& other) noexcept;
  /// @}

  /// Opens the directory and the socket, votes, and forwards the requests of the local replica to the voters. Call
  /// `async_run` only once. After a restart of the process, the voter continues with the state in its directory. A
  /// voter with an empty directory is new, and can only take part in the founding of a chain.
  /// Completes: when the authority is cancelled, or cannot start.
  /// Signature: void(std::error_code).
  /// Errors: asio::error::operation_aborted (the authority was cancelled or destroyed); errc::invalid_configuration;
  /// errc::already_running; errc::not_running (the authority has run before); errc::invariant_broken.
  /// Errors of the directory, which is then unchanged (the log says what to do): errc::directory_in_use;
  /// errc::damaged_data (a file is truncated, edited or corrupt); errc::newer_format; errc::foreign_data (the directory
  /// belongs to another chain or node); errc::voters_disagree (the chain was founded with other voters than are
  /// configured); or a system error.
  /// Errors of the socket: a system error, such as std::errc::address_in_use.
  /// `async_run` continues even if voters do not answer. If file descriptors, memory or disk space are exhausted at the
  /// start, the shortage is logged, and the authority starts when there is enough. If the directory or the port is in
  /// use, the authority retries for one second.
  /// Cancellation: all types. This node has then stopped voting.
  template <class Token>
  auto async_run(Token&& token) {
    return detail::initiate<void(std::error_code)>(
        std::forward<Token>(token), get_executor(),
        [self = binding_](detail::completion<void(std::error_code)> done) { start_run(self, std::move(done)); });
  }

  /// Waits until this node is listening.
  /// Completes: with the bound endpoint, after `async_run` has bound the socket.
  /// Signature: void(std::error_code, endpoint).
  /// Errors: the error of `async_run`, after the authority has ended; asio::error::operation_aborted.
  /// Cancellation: all types.
  template <class Token>
  auto async_ready(Token&& token) {
    return detail::initiate<void(std::error_code, endpoint)>(
        std::forward<Token>(token), get_executor(),
        [self = binding_](detail::completion<void(std::error_code, endpoint)> done) {
          start_ready(self, std::move(done));
        });
  }

  /// Founds the chain with the view `first`. Every voter must answer and accept the view. The founding cannot be
  /// undone. Any number of nodes may call this function with the same view, at the same time or later. If the chain is
  /// already founded, answers from a majority of the voters are sufficient. Leave `first.voters` empty: the founding
  /// adds the voters.
  /// Completes: with the first view that is actually in force. This view lists each voter with the incarnation in which
  /// the voter accepted the view. The epoch is derived from these incarnations, so that a chain that is founded again
  /// does not reuse the versions of the previous one. If a voter runs the first release, the epoch is 1.
  /// Signature: void(std::error_code, view).
  /// Errors, after which all voters are unchanged: errc::invalid_argument (`first` is not a first view of this chain,
  /// or lists voters); errc::genesis_mismatch (the voters hold another first view, because the chain was founded
  /// differently; the log says what to do); errc::already_running (a founding with another view is in progress); the
  /// error of `async_run`, after the authority has ended; asio::error::operation_aborted.
  /// Cancellation: all types. Cancellation ends only the wait: the founding continues.
  template <std::convertible_to<view> View, class Token>
  auto async_found(View&& first, Token&& token) {
    return detail::initiate<void(std::error_code, view)>(
        std::forward<Token>(token), get_executor(),
        [self = binding_,
         first = view(std::forward<View>(first))](detail::completion<void(std::error_code, view)> done) mutable {
          start_found(self, std::move(first), std::nullopt, std::move(done));
        });
  }
  /// Overload for a view that is written in braces.
  template <class Token>
  auto async_found(lent_view first, Token&& token) {
    return async_found(first.copy(), std::forward<Token>(token));
  }
  /// Founds the chain with a first epoch that is the time of day `time`, in microseconds since 1970 and to about one
  /// second. So the versions of a chain that is founded again later are higher. If founders pass different times, one
  /// of these times counts. The time is ignored if a voter runs the release 054ca21f or an earlier one, or if the chain
  /// has no data and `first.storage` is not `memory`. The replicas of `first` must not run such a release, unless they
  /// vote. Otherwise like the overload without a time.
  template <std::convertible_to<view> View, class Token>
  auto async_found(View&& first, std::chrono::system_clock::time_point time, Token&& token) {
    return detail::initiate<void(std::error_code, view)>(
        std::forward<Token>(token), get_executor(),
        [self = binding_, first = view(std::forward<View>(first)),
         time](detail::completion<void(std::error_code, view)> done) mutable {
          start_found(self, std::move(first), time, std::move(done));
        });
  }

  /// Replaces, adds or removes one voter of the chain. A majority of the present voters must be alive. The new voter
  /// must run a `quorum_authority` with a directory. Use an odd number of voters: of 2f + 1 voters, f may be down.
  /// Completes: with the view that lists the new voters, when a majority of them has begun to vote. Only then may a
  /// removed voter be stopped. The call can be repeated at any node, also if the change was made already.
  /// Signature: void(std::error_code, view).
  /// Errors, after which nothing has changed (the log says what to do): errc::invalid_argument (`gone` is no voter, or
  /// no voter or too many would remain); errc::timed_out (the new voter, or a majority of the present or of the next
  /// voters, does not answer); errc::genesis_mismatch (the new voter votes on another chain); errc::unsupported_version
  /// (a voter runs a release that cannot change voters); errc::already_running (another change by this object is in
  /// progress); errc::not_running. After errc::outcome_unknown, the change may still take place: call again.
  /// Cancellation: none.
  template <class Token>
  auto async_change_voter(const voter_change& what, Token&& token) {
    return detail::initiate<void(std::error_code, view)>(
        std::forward<Token>(token), get_executor(),
        [self = binding_, what](detail::completion<void(std::error_code, view)> done) {
          start_change_voter(self, what, std::move(done));
        });
  }
  /// Like `async_change_voter`, but changes any number of voters at once. Fails with errc::stale_epoch if the voters
  /// are no longer `what.from`. The change itself may be the reason, so read the view before you plan again.
  template <class Token>
  auto async_hand_over(const voter_hand_over& what, Token&& token) {
    return detail::initiate<void(std::error_code, view)>(
        std::forward<Token>(token), get_executor(),
        [self = binding_, what](detail::completion<void(std::error_code, view)> done) {
          start_hand_over(self, what, std::move(done));
        });
  }

  /// Founds a new register with this node as the only voter. Use this function only if a majority of the chain's voters
  /// is lost permanently. There is no other way to change the view of such a chain. The new register belongs to a new
  /// chain, with another genesis and a higher epoch, which is taken from this node's clock. The new chain begins with
  /// the data of one replica, `survivor`. The caller must make sure that no replica of the lost chain holds more data,
  /// and that none of its replicas serves requests any more. `known` is the last view that `survivor` knew. If
  /// `survivor` has restarted with the data on its disk and has received no view since, pass a view with epoch 0. The
  /// call then uses the newest view that this node's voter has accepted. `reached_at` is the endpoint at which other
  /// nodes reach the voter of this node. The call first asks the voters for the newest view, for at most
  /// `quorum_config::patience`. Completes: when the state of the new register is on disk. The voter's state for the
  /// lost register is kept in a separate file. Signature: void(std::error_code, forced_register). Errors, after which
  /// nothing has changed: errc::has_quorum (a majority of the voters answers, so a new register is refused);
  /// errc::stale_epoch (`known` does not list `survivor`, or a voter has accepted a later view without `survivor`,
  /// whose copy may therefore be outdated); errc::not_serving (this node has no voter, or never knew the register);
  /// errc::genesis_mismatch (the voter of this node belongs to another chain); errc::invalid_argument (the arguments do
  /// not result in a valid view); errc::busy and errc::would_overflow (try again); errc::already_running (another
  /// `async_force` call or a founding is in progress); a system error of the disk; the error of `async_run`, after the
  /// authority has ended; errc::not_running. Cancellation: none.
  template <std::convertible_to<view> View, class Token>
  auto async_force(View&& known, const replica_id& survivor, const endpoint& reached_at, Token&& token) {
    return detail::initiate<void(std::error_code, forced_register)>(
        std::forward<Token>(token), get_executor(),
        [self = binding_, known = view(std::forward<View>(known)), survivor,
         reached_at](detail::completion<void(std::error_code, forced_register)> done) mutable {
          start_force(self, {std::move(known), {survivor, {}}, false, reached_at}, false, std::move(done));
        });
  }
  /// Overload for a view that is written in braces.
  template <class Token>
  auto async_force(lent_view known, const replica_id& survivor, const endpoint& reached_at, Token&& token) {
    return async_force(known.copy(), survivor, reached_at, std::forward<Token>(token));
  }

  /// Like `async_force`, but begins the new chain with any copy, even one that may lack acknowledged writes. Call this
  /// function only if an operator has consented to that loss. This node needs a directory, but its voter need not
  /// belong to the lost chain, or to any. If this authority knows no voters, it uses those of `copy.basis`, if there
  /// are any. Completes, Signature, Cancellation: as for `async_force`. Errors: those of `async_force`, except for
  /// errc::stale_epoch and errc::genesis_mismatch. errc::not_serving means that this node has no directory.
  template <class Token>
  auto async_force_from_copy(const surviving_copy& copy, Token&& token) {
    return detail::initiate<void(std::error_code, forced_register)>(
        std::forward<Token>(token), get_executor(),
        [self = binding_, own = copy](detail::completion<void(std::error_code, forced_register)> done) mutable {
          start_force(self, std::move(own), true, std::move(done));
        });
  }

  /// Returns the next event, and waits for one if the queue is empty. If several calls wait, each event completes only
  /// one of them.
  /// Completes: with one event. After the authority has ended and the queue is empty, the call completes with the error
  /// of `async_run`.
  /// Signature: void(std::error_code, quorum_event).
  /// Cancellation: all types. No event is lost.
  template <class Token>
  auto async_next_event(Token&& token) {
    return detail::initiate<void(std::error_code, quorum_event)>(
        std::forward<Token>(token), get_executor(),
        [self = binding_](detail::completion<void(std::error_code, quorum_event)> done) {
          start_next_event(self, std::move(done));
        });
  }

  /// Waits until the queue has an event, and takes nothing. So it can lose any race, such as `||` with many operands.
  /// Then call `try_next_event`. Signature: void(std::error_code). Errors: those of `async_next_event`. Cancellation:
  /// all types.
  template <class Token>
  auto async_wait_event(Token&& token) {
    return detail::initiate_weakly<void(std::error_code)>(std::forward<Token>(token), get_executor(), binding_,
                                                          &start_wait_event);
  }
  /// Returns the next event without waiting; nothing if the queue is empty.
  [[nodiscard]] std::optional<quorum_event> try_next_event();

  /// Sets the voters of an authority that was configured without voters.
  /// Returns: errc::invalid_argument if the list is empty or invalid (see `quorum_config::voters`). The voters are then
  /// unchanged. If the voters are already known, a different list is ignored and a message is logged.
  std::error_code use_voters(std::vector<voter_address> voters);
  /// Replaces the list of voters. Use this function only after `async_force` has replaced the chain to which the
  /// current list belongs, and only if no replica of the old chain uses this authority. If this node's voter already
  /// belongs to a founded chain, the new list is ignored and a message is logged.
  std::error_code change_voters(std::vector<voter_address> voters);
  /// Gives up this node's vote and forgets the voters, so that `change_voters` is accepted. The former vote is kept in
  /// a file. Use this function only after `async_force` at another node has replaced the chain. It has no effect during
  /// another change: retry until `genesis` and `voted_genesis` of the status are 0.
  void leave_register();
  /// Names the voters in a newer view of the same chain. If the chain has changed its voters while this node was away,
  /// and the earlier ones are gone, this authority finds the present ones through them.
  void follow_voters(std::vector<voter_address> voters);
  /// Sets the addresses at which voters listen now. Call this function again whenever an address changes; each call
  /// replaces the list of the previous one. The voters themselves stay the same: nodes that are no voters, and
  /// endpoints without an address or port, are ignored. Voters that are not listed are asked at the last known address.
  /// Also set `quorum_config::voters_move`.
  void locate_voters(std::vector<voter_address> places);

  /// Sends `message` to the node `to`. There, the program passes it to `take_message`. Messages may get lost.
  using message_path = std::function<void(const node_id& to, const bytes& message)>;
  /// Sets another path to the other voters, for networks in which firewalls drop UDP between some of them. A request to
  /// a voter that has left several requests unanswered is sent over UDP and over this path. By default, there is none.
  /// The authority calls `send` on its strand.
  void use_fallback(message_path send);
  /// Processes a message that another node's authority sent over its fallback path. `from`: that node.
  void take_message(const node_id& from, bytes message);

  // --- authority ---
  /// Additional errors of a `quorum_authority`: errc::timed_out (no majority of the voters answered within
  /// `quorum_config::patience`); errc::would_overflow (too many requests are waiting); errc::not_running (the authority
  /// has ended).
  void read(read_handler done) override;
  /// errc::outcome_unknown means that no majority answered in time, or that it is unknown which of two attempts was
  /// chosen.
  void compare_and_swap(std::uint64_t expected, view next, view_handler done) override;
  void renew(const replica_id& who, std::uint64_t epoch, done_handler done) override;
  [[nodiscard]] bool has_short_leases() const noexcept override { return true; }
  void renew_short(const replica_id& who, std::uint64_t epoch, duration length, done_handler done) override;
  void quiet(std::uint64_t epoch, const ballot& chosen_in, duration length, std::vector<replica_id> whom,
             quiet_handler done) override;

  /// Returns a snapshot of what this node knows. It asks no voter.
  [[nodiscard]] quorum_status status() const;
  /// Returns the endpoint on which this node listens. Before the authority is running, the endpoint is not set
  /// (`is_none()`).
  [[nodiscard]] endpoint local_endpoint() const;
  /// Returns the executor on which completion handlers run, unless they have one of their own.
  [[nodiscard]] const asio::any_io_executor& get_executor() const noexcept;
  /// Reports the metrics to `visit`. The values are those after the last datagram, timer or call.
  void visit_metrics(const metric_sink& visit) const;
  /// Reports only the names and values of the metrics.
  void metrics(const metric_visitor& visit) const;

private:
  friend class quorum_driver;
  using binding = std::shared_ptr<quorum_driver>;

  static void start_run(const binding& self, detail::completion<void(std::error_code)> done);
  static void start_ready(const binding& self, detail::completion<void(std::error_code, endpoint)> done);
  static void start_found(const binding& self, view first, std::optional<std::chrono::system_clock::time_point> time,
                          detail::completion<void(std::error_code, view)> done);
  static void start_force(const binding& self, surviving_copy copy, bool takes_any_copy,
                          detail::completion<void(std::error_code, forced_register)> done);
  static void start_hand_over(const binding& self, const voter_hand_over& what,
                              detail::completion<void(std::error_code, view)> done);
  static void start_change_voter(const binding& self, const voter_change& what,
                                 detail::completion<void(std::error_code, view)> done);
  static void start_wait_event(const binding& self, detail::completion<void(std::error_code)> done);
  static void start_next_event(const binding& self, detail::completion<void(std::error_code, quorum_event)> done);

  binding binding_;
};

}  // namespace artillery::replication
