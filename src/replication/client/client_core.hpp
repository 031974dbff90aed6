#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "artillery/effects.hpp"
#include "artillery/replication/options.hpp"
#include "artillery/replication/types.hpp"
#include "base/random.hpp"
#include "replication/chain/node_calls.hpp"
#include "replication/client/peer_table.hpp"
#include "replication/client/read_router.hpp"
#include "replication/client/request_queue.hpp"
#include "replication/client/timeout_streak.hpp"
#include "replication/client/write_router.hpp"
#include "replication/client/write_session.hpp"
#include "replication/model/query.hpp"
#include "replication/wire/message.hpp"
#include "replication/wire/peer_settings.hpp"

namespace artillery::replication {

/// Id of the client's own request for a session. No user's call has this id.
inline constexpr request_id session_request = static_cast<request_id>(-1);

/// Receives the effects of a client's core.
class client_effects : public network_effects, public call_effects {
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
/// - `invalid_argument` (an empty or too long key), `too_large`, `would_overflow`: nothing changed. The last one means
///   that the queue is full, or too long for the call's timeout: see `admission`.
/// - `wrong_cluster`: the replicas at all configured addresses belong to another cluster.
/// - `timed_out`: there was no answer by the deadline, or too little time left for one. A write was not sent, or was
///   refused each time.
/// - `outcome_unknown`, only of writes: the write may or may not have happened.
/// - `token_void`, `not_head`, only of reads: see `core::read`.
class client_core {
public:
  /// `check(config)` must have passed.
  client_core(const client_config& config, detail::random random);
  [[nodiscard]] static std::error_code check(const client_config& config);

  /// Starts to look for the view. Calls made earlier wait for it.
  void start(time_point now, client_effects& out);
  /// Replaces `client_config::replicas`. There must be at least one, and none without an address.
  void change_contacts(std::vector<endpoint> contacts, time_point now, client_effects& out);

  /// From now on, the client takes neither views nor answers to reads from other chains, whatever their epochs are.
  /// `epoch` is a recent one of its chain. With 0, its chain is that of its first view.
  void stay_with_chain(std::uint64_t epoch) noexcept { peers_.stay_with_chain(epoch); }

  void read(request_id request, const bytes& key, const consistency& level, const routing& where,
            const session_token& after, std::optional<time_point> deadline, time_point now, client_effects& out);
  void write(request_id request, const replication::write& what, std::optional<time_point> deadline, time_point now,
             client_effects& out, acknowledgement ack = acknowledgement::all);
  /// Like `read` and `write`, for a query and for a plan from `encode_plan` or `encode_series`. Both end with
  /// `unsupported_version` if only replicas of an older release could answer. A `log_append` gets that as its outcome,
  /// which names the replica.
  void query(request_id request, const replication::query& asked, const consistency& level, const routing& where,
             const session_token& after, std::optional<time_point> deadline, time_point now, client_effects& out);
  void execute(request_id request, bytes plan, acknowledgement ack, std::optional<time_point> deadline, time_point now,
               client_effects& out);
  /// Like `core::call`, for the log of a node without a replica. It cannot be cancelled.
  void call_log(request_id request, const node_id& from, const endpoint& to, bytes payload, time_point now,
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
  void submit(client_request& op, time_point now, client_effects& out);

  [[nodiscard]] bool watched(const client_peer& which) const noexcept;
  void tend(client_peer& which, time_point now, client_effects& out);
  void lost(client_peer& which, time_point now, client_effects& out);
  void drop(client_peer& which, time_point now, client_effects& out);
  void malformed(client_peer& which, time_point now, client_effects& out);
  void welcomed(client_peer& which, const certified_peer& by, const bytes& frame, time_point now, client_effects& out);

  [[nodiscard]] caller_step log_call_step(time_point now, client_effects& out) noexcept;
  void log_answered(const connection& from, const bytes& frame, time_point now, client_effects& out);

  void settings_told(client_peer& by, const bytes& frame, time_point now, client_effects& out);
  void note_difference(const settings_difference& what, const endpoint& who, client_effects& out);
  void refused_by_other_cluster(client_peer& by, const bytes& welcome, time_point now, client_effects& out);
  [[nodiscard]] bool is_too_large(const replication::write& what) const noexcept;
  [[nodiscard]] std::uint64_t writes_at_once() const noexcept;

  void doubt_view(time_point now, client_effects& out);
  void report_delay(time_point now, client_effects& out);
  void adopt(const bytes& frame, time_point now, client_effects& out);
  void forget_chain(time_point now, client_effects& out);
  void peers_changed(std::vector<client_peer> before, time_point now, client_effects& out);

  void pump(time_point now, client_effects& out);
  [[nodiscard]] bool is_queue_full() const;
  [[nodiscard]] admission& admission_of(const client_request& op) noexcept {
    return op.is_read ? read_admission_ : write_admission_;
  }
  void pump_reads(time_point now, client_effects& out);
  void pump_writes(time_point now, client_effects& out);
  void unpark(time_point now, client_effects& out);
  [[nodiscard]] const client_peer* writer() const noexcept { return write_router_.target(peers_); }
  [[nodiscard]] bool needs_writer() const noexcept { return requests_.has_writes() || session_.needs_check(requests_); }
  [[nodiscard]] bool can_write() const noexcept;
  void open_session(client_effects& out);
  void send_read(client_request& op, time_point now, client_effects& out);
  void send_write(client_request& op, time_point now, client_effects& out);
  void listen_at_tail(client_effects& out);
  void sent(client_request& op, const client_peer& to, time_point now);

  void read_answered(client_peer& from, const bytes& frame, time_point now, client_effects& out);
  void query_answered(client_peer& from, const bytes& frame, time_point now, client_effects& out);
  void note_read_answer(request_id request, std::size_t size, client_peer& from, time_point now) noexcept;
  void poll_answered(client_request& poll, query_result&& result, client_effects& out);
  void end_poll(const client_request& poll, client_effects& out);
  void write_answered(client_peer& from, const bytes& frame, time_point now, client_effects& out);
  [[nodiscard]] bool is_unknown_to_head(const client_request& op, const write_reply& reply,
                                        const client_peer& from) const;
  void tail_answered(write_reply reply, time_point now, client_effects& out);
  void written(client_request& op, const write_reply& reply, time_point now, client_effects& out);
  void refused(client_request& op, reply_status status, client_peer& from, time_point now, client_effects& out);
  void only_head_knows(client_request& op, time_point now, client_effects& out);
  void session_gone(client_request& op, time_point now, client_effects& out);

  void refuse(client_request& op, std::error_code error, client_effects& out);
  void refuse_unsupported(client_request& op, const node_id& older, client_effects& out);
  void refuse_writes(std::error_code error, client_effects& out);
  void shed(client_request& op, time_point now, client_effects& out);
  void give_up(client_request& op, client_effects& out);
  void finish(request_id request);

  void act(client_request& op, time_point now, client_effects& out);

  client_config config_;
  std::uint32_t cluster_;
  detail::random random_;
  bool running_ = false;

  peer_table peers_;
  request_queue requests_;
  write_session session_;
  read_router read_router_;
  timeout_streak read_timeouts_;  // of strong reads, which need a lease, unlike writes
  timeout_streak write_timeouts_;
  admission read_admission_;  // does not apply to polls
  admission write_admission_;
  write_router write_router_;
  outgoing_calls log_calls_;
  node_id log_node_;
  replication::frame log_frame_;

  std::vector<settings_difference> differences_;  // already reported
  std::string other_cluster_;
  client_counters counters_;
};

}  // namespace artillery::replication
