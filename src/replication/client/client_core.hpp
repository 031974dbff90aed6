#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "artillery/effects.hpp"
#include "artillery/replication/options.hpp"
#include "artillery/replication/types.hpp"
#include "base/backoff.hpp"
#include "base/indexed.hpp"
#include "base/random.hpp"
#include "replication/chain/links.hpp"
#include "replication/model/query.hpp"
#include "replication/wire/message.hpp"
#include "replication/wire/peer_settings.hpp"

namespace artillery::replication {

/// Identifies a user's call until it is answered.
using request_id = std::uint64_t;

/// Id of the client's own request for a session. No user's call has this id.
inline constexpr request_id session_request = static_cast<request_id>(-1);

/// Receives the effects of a client's core.
class client_effects : public network_effects {
public:
  /// Reports the outcome of a read. On an error, ignore the result.
  virtual void answer(request_id request, std::error_code error, const read_result& result) = 0;
  /// Reports the outcome of a write, likewise.
  virtual void answer(request_id request, std::error_code error, const write_result& result) = 0;
  /// Reports the result of a query, or with `part.goes_on` one of several. Errors come as those of a read.
  virtual void answer_query(request_id /*request*/, query_result&& /*result*/) {}
  /// Reports the result of a plan, and its encoded outcome. Errors come as those of a write.
  virtual void answer_plan(request_id /*request*/, const write_result& /*result*/, const bytes& /*outcome*/) {}
  /// The replica at `who` has another value of a setting that should be the same. Reported once for each value.
  virtual void differs(const settings_difference& /*what*/, const endpoint& /*who*/) {}
};

/// A client of a chain as a pure state machine. It finds the view, opens a session, numbers writes and pipelines them
/// to the head, routes reads, and retries until the deadline. Copyable.
///
/// Operations that are in flight together have no order among them, even if one client starts them one after the other.
///
/// Errors of reads and writes:
/// - `invalid_argument` (an empty or too long key), `too_large`, `would_overflow` (the queue is full): nothing changed.
/// - `wrong_cluster`: the replicas at all configured addresses belong to another cluster.
/// - `timed_out`: there was no answer by the deadline. A write was not sent, or was refused each time.
/// - `outcome_unknown`, only of writes: the write may or may not have happened.
/// - `token_void`, `not_head`, only of reads: see `core::read`.
class client_core {
public:
  /// `check(config)` must have passed.
  client_core(const client_config& config, detail::random random);
  [[nodiscard]] static std::error_code check(const client_config& config) noexcept;

  /// Starts to look for the view. Calls made earlier wait for it.
  void start(time_point now, client_effects& out);
  /// Replaces `client_config::replicas`. There must be at least one, and none without an address.
  void change_contacts(std::vector<endpoint> contacts, time_point now, client_effects& out);

  /// From now on, the client ignores views of other chains, whatever their epochs are. `epoch` is a recent one of its
  /// chain. With 0, its chain is that of its first view.
  void stay_with_chain(std::uint64_t epoch) noexcept { chain_epoch_ = epoch; }

  void read(request_id request, const bytes& key, const consistency& level, const routing& where,
            const session_token& after, std::optional<time_point> deadline, time_point now, client_effects& out);
  void write(request_id request, const replication::write& what, std::optional<time_point> deadline, time_point now,
             client_effects& out, acknowledgement ack = acknowledgement::all);
  /// Like `read` and `write`, for a query and for a plan from `encode_plan`. Both end with `unsupported_version` if
  /// only replicas of an older release could answer.
  void query(request_id request, const replication::query& asked, const consistency& level, const routing& where,
             const session_token& after, std::optional<time_point> deadline, time_point now, client_effects& out);
  void execute(request_id request, bytes plan, acknowledgement ack, std::optional<time_point> deadline, time_point now,
               client_effects& out);
  /// Cancels a call: no answer follows. A write that was sent may still happen.
  void cancel(request_id request, time_point now, client_effects& out);
  /// Gives up all calls (`timed_out` or `outcome_unknown`), ends the session if there is one, and closes all links.
  void stop(time_point now, client_effects& out);

  void receive(const connection& from, const bytes& frame, time_point now, client_effects& out);
  void link(const connection& which, link_state state, time_point now, client_effects& out);
  /// Part of a long frame was transferred.
  void transfer(const connection& which, artillery::transfer what, time_point now, client_effects& out);
  void expire(time_point now, client_effects& out);
  [[nodiscard]] std::optional<time_point> next_deadline() const;

  struct open_write {
    request_id request = 0;
    replication::write what;
    std::optional<time_point> deadline;
  };
  /// Returns the plain writes that have no answer yet, ordered by their ids.
  [[nodiscard]] std::vector<open_write> open_writes() const;
  [[nodiscard]] client_status status() const;
  [[nodiscard]] const std::string& cluster() const noexcept { return config_.cluster; }
  [[nodiscard]] const client_counters& counters() const noexcept;
  /// The view that operations use. Its epoch is 0 until the first view arrives.
  [[nodiscard]] const replication::view& view() const noexcept;
  [[nodiscard]] std::uint64_t hash(time_point now) const;

private:
  enum class phase : std::uint8_t {
    queued,   // waits until fewer operations are in flight
    sent,     // until the answer or `act_at`
    resting,  // until `act_at`, then sent again
    parked    // until a usable link opens, or (for a write) until there is room: see `unsent_`
  };
  /// A user's call that is not answered yet.
  struct operation {
    request_id key = 0;
    bool is_read = false;
    phase state = phase::queued;
    bool is_encoded = false;   // a query in `object`, or a plan in `what.value`
    bool is_poll = false;      // a query for changes: its answer may take long
    bool has_answers = false;  // of a poll: some have come, and more follow
    version reached;           // of a poll: its position
    acknowledgement ack = acknowledgement::all;
    bytes object;
    consistency level;             // of a read
    routing where;                 // of a read
    session_token after;           // of a read
    bool only_head_knows = false;  // for reads: only the head can judge the token
    replication::write what;       // of a write
    std::uint32_t checksum = 0;    // of its value
    std::uint64_t session = 0;     // for writes that were sent
    std::uint64_t number = 0;      // likewise; 0: never sent
    std::uint32_t attempts = 0;
    std::uint64_t stream = 0;  // of the last attempt
    std::uint64_t place = 0;   // for reads: its number among the reads sent over that stream
    std::uint32_t waits = 0;   // for writes: time-outs of the last attempt
    bool has_stray = false;    // for writes: an attempt was sent, and its link ended before the answer
    time_point asked_at;
    std::optional<time_point> deadline;
    time_point act_at = time_point::max();
    detail::backoff rest;
  };
  /// What was exchanged over one stream.
  struct exchange {
    std::uint8_t version = 1;  // that both ends speak
    peer_settings settings;
    std::uint64_t reads_asked = 0;
    std::uint64_t reads_answered = 0;
    bool has_polled = false;
    bool is_of_other_cluster = false;
    time_point part_came_at = time_point::min();  // when part of a long frame last arrived
    std::optional<time_point> pinged_at{};        // to measure the round trip
    std::optional<duration> round_trip{};
  };
  struct peer {
    node_id node;  // none before the view is known, and for a contact
    outgoing_link link;
    replica_id greeted;  // the replica that sent the welcome, while the link is open
    exchange here{};     // on the present stream
  };
  struct alarm {
    time_point when;
    request_id request = 0;
  };

  // client_core.cpp: links, view, session
  /// Where this client reaches a replica of the view.
  [[nodiscard]] const endpoint& place_of(const member& replica) const noexcept {
    return replica.id.node == config_.local_node && !config_.local_at.is_none() ? config_.local_at : replica.at;
  }
  [[nodiscard]] peer* peer_of(std::uint64_t stream) noexcept;
  [[nodiscard]] peer* head() noexcept;
  [[nodiscard]] const peer* head() const noexcept { return view_.epoch == 0 ? nullptr : &peers_.front(); }
  void tend(peer& which, time_point now, client_effects& out);
  void lost(peer& which, time_point now, client_effects& out);
  void drop(peer& which, time_point now, client_effects& out);
  void malformed(peer& which, time_point now, client_effects& out);
  void welcomed(peer& which, const certified_peer& by, const bytes& frame, time_point now, client_effects& out);
  /// Drops the view and the session: the chain is not the one that was known before.
  void forget_chain(time_point now, client_effects& out);
  void add_contacts(std::vector<peer>& next) const;
  void replace_peers(std::vector<peer> next, time_point now, client_effects& out);
  void ask_view(const peer& which, client_effects& out);
  /// The view seems outdated. Asks every reachable replica for a newer one, if views change at all.
  void doubt_view(time_point now, client_effects& out);
  [[nodiscard]] bool is_idle_contact(const peer& which) const noexcept;
  [[nodiscard]] bool is_of_other_chain(std::uint64_t epoch) const noexcept;
  void adopt(const bytes& frame, time_point now, client_effects& out);
  [[nodiscard]] bool checks_writes() const noexcept;
  [[nodiscard]] bool wants_session(time_point now) const noexcept;
  void open_session(time_point now, client_effects& out);
  void session_answered(const write_reply& reply, time_point now);
  [[nodiscard]] bool watched(const peer& which) const noexcept;
  void send(const peer& to, client_effects& out);

  // client_relay.cpp: writes while the head cannot be reached
  [[nodiscard]] const peer* writer() const noexcept;
  [[nodiscard]] static bool passes_writes_on(const peer& which) noexcept;
  [[nodiscard]] std::optional<time_point> cut_off_since() const noexcept;
  [[nodiscard]] std::optional<time_point> relay_due_at() const noexcept;
  void tend_relay(time_point now, client_effects& out);
  void relay_failed(const peer& which) noexcept;

  // client_settings.cpp: the chain's settings, and how they affect this client
  void settings_told(peer& by, const bytes& frame, time_point now, client_effects& out);
  void note_difference(const settings_difference& what, const endpoint& who, client_effects& out);
  void refused_by_other_cluster(peer& by, const bytes& welcome, time_point now, client_effects& out);
  [[nodiscard]] bool finds_only_other_clusters() const noexcept;
  [[nodiscard]] bool is_too_large(const replication::write& what) const noexcept;
  [[nodiscard]] std::uint64_t writes_at_once() const noexcept;
  [[nodiscard]] std::optional<time_point> answer_due_at(const operation& read) const noexcept;

  // client_queries.cpp: queries and plans
  void query_answered(peer& from, const bytes& frame, time_point now, client_effects& out);
  void poll_answered(operation& poll, query_result&& result, client_effects& out);
  void end_poll(const operation& poll, client_effects& out);
  [[nodiscard]] bool is_unsupported(const operation& read) const noexcept;

  // client_routing.cpp: which replica answers a read
  [[nodiscard]] static bool can_answer(const peer& which, const operation& read) noexcept;
  [[nodiscard]] peer* route(const operation& op);
  [[nodiscard]] peer* nearest(const operation& op, const peer* avoided);
  [[nodiscard]] bool is_unlisted(const operation& op) const noexcept;
  void measure_round_trips(time_point now, client_effects& out);
  static void note_round_trip(peer& to, time_point now) noexcept;

  // client_requests.cpp: operations
  void submit(operation&& op, time_point now, client_effects& out);
  void pump(time_point now, client_effects& out);
  void pump_reads(time_point now, client_effects& out);
  void pump_writes(time_point now, client_effects& out);
  [[nodiscard]] bool has_room(const operation& write) const noexcept;
  void become(operation& op, phase next) noexcept;
  void send_read(operation& op, time_point now, client_effects& out);
  void send_write(operation& op, time_point now, client_effects& out);
  void sent(operation& op, const peer& to, time_point now);
  void read_answered(peer& from, const bytes& frame, time_point now, client_effects& out);
  void write_answered(peer& from, const bytes& frame, time_point now, client_effects& out);
  void only_head_knows(operation& op, time_point now, client_effects& out);
  void refused(operation& op, reply_status status, const peer& from, time_point now, client_effects& out);
  void session_gone(operation& op, time_point now, client_effects& out);
  void refuse(operation& op, std::error_code error, client_effects& out);
  void refuse_writes(std::error_code error, client_effects& out);
  void requeue(operation& op);
  void unpark(time_point now, client_effects& out);
  void act(operation& op, time_point now, client_effects& out);
  void wait_on(operation& write, time_point now);
  void arm(operation& op, time_point when);
  void give_up(operation& op, client_effects& out);
  void finish(request_id request);
  void settle(std::uint64_t session, std::uint64_t number);
  void tidy(std::deque<request_id>& queue, bool of_reads);

  client_config config_;
  std::uint32_t cluster_;
  detail::random random_;

  replication::view view_;
  std::optional<std::uint64_t> chain_epoch_;  // see `stay_with_chain`; none: the highest epoch counts
  // replicas of the view, head first; then contacts: configured addresses that are not in the view
  std::vector<peer> peers_;
  time_point views_asked_at_ = time_point::min();
  bool doubts_view_ = false;  // a newer view is requested repeatedly until a reply arrives
  std::uint64_t next_stream_ = 1;
  std::size_t next_turn_ = 0;                   // for routing::round_robin
  std::optional<std::uint64_t> poll_turn_;      // all polls go to one replica, so that their answers travel together
  time_point measures_at_ = time_point::min();  // the earliest time to measure the round trips again
  bool running_ = false;
  std::uint64_t relay_ = 0;                  // stream to the replica that passes writes on to the head; 0: none
  node_id last_relay_;                       // the one that was chosen last
  time_point relay_at_ = time_point::min();  // the earliest time to choose one

  enum class session_state : std::uint8_t { none, opening, open };
  session_state session_state_ = session_state::none;
  std::uint64_t session_ = 0;
  std::uint64_t session_stream_ = 0;               // over which a session was last requested
  time_point session_act_at_ = time_point::min();  // if there is none: the earliest time to open one
  detail::backoff session_rest_;
  std::uint64_t next_number_ = 1;
  std::uint64_t lowest_ = 1;  // lowest number that is not settled
  std::deque<bool> settled_;  // for the numbers from `lowest_` on

  detail::indexed<operation, detail::number_hash> operations_;
  std::deque<request_id> read_queue_;  // may contain ids that are no longer queued: see `tidy`
  std::deque<request_id> write_queue_;
  std::deque<request_id> unsent_;  // parked writes that only lack room; may contain ids of finished writes
  std::size_t queued_ = 0;
  std::size_t reads_in_flight_ = 0;
  std::size_t polls_ = 0;  // they do not count against `reads_in_flight_max`
  std::size_t writes_in_flight_ = 0;
  std::size_t write_bytes_in_flight_ = 0;  // of writes in phase `sent`
  std::vector<alarm> alarms_;              // a heap; may contain alarms that no longer apply

  std::optional<time_point> unanswered_since_;    // start of the first write given up since the last answer
  time_point checks_writes_at_{};                 // when to find out whether writes are answered again
  std::vector<settings_difference> differences_;  // already reported
  std::string other_cluster_;
  client_counters counters_;
  frame scratch_;  // no state: reused memory for the frame being encoded
};

}  // namespace artillery::replication
