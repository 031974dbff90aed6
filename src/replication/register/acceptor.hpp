#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "artillery/effects.hpp"
#include "replication/register/register_message.hpp"
#include "replication/register/voter_state.hpp"

namespace artillery::replication {

struct acceptor_counters {
  std::uint64_t promises = 0;
  std::uint64_t accepts = 0;
  std::uint64_t refusals = 0;  ///< ballots below the promise
  std::uint64_t renewals = 0;  ///< renewals answered with yes
  std::uint64_t renewals_refused = 0;
  std::uint64_t reports = 0;
  std::uint64_t strangers = 0;  ///< questions for another voter, or of another genesis
  std::uint64_t malformed = 0;
  std::uint64_t other_chain = 0;
  std::uint64_t overflows = 0;  ///< questions dropped because too many waited for the disk
  std::uint64_t failed_writes = 0;
};

/// A voter of the register: the acceptor of CASPaxos (arXiv 1802.07000) as a pure state machine. Copyable.
///
/// It holds one promise and one accepted view. Each change goes out as a `persist` of the voter's whole file
/// (`encode_voter`). Answers that depend on the change wait for its `completed`, so no answer leaves before the disk
/// has the state (R13).
///
/// A failed persist leaves either the old file or the new one, whole. So the voter returns to the last state that is
/// certainly on disk, as if the questions since then had been lost. It may find the newer state after a restart; that
/// is the same as if those questions had arrived late. Meanwhile it answers questions that need no write. It writes its
/// file anew, at the next ballot or after a pause, until a write succeeds.
///
/// A chain may change its voters. A view that lists other voters is a hand-over: the last view that the voters of a
/// term choose, and the first view of the next term. A voter takes part in one term at a time, and never returns to an
/// earlier one.
///
/// The voter also confirms to replicas that their epoch is still the one it accepted (R6). To a new tail it reports how
/// long ago it last confirmed an older epoch (R8). Times are those of its own clock, which must count suspended time.
class acceptor {
public:
  /// Number of questions that may wait for the disk. Further ones are dropped, and the asker repeats them.
  /// Renewals get only half of these places, so that those of a busy chain keep no ballot out.
  static constexpr std::size_t waiting_max = 256;
  /// Pause before a failed write is repeated. It doubles from the first value up to the second.
  static constexpr duration rewrite_pause_min = std::chrono::milliseconds{100};
  static constexpr duration rewrite_pause_max = std::chrono::seconds{5};
  /// A ballot more than this many rounds above the promise is dropped as malformed. Proposers raise their rounds one by
  /// one, so no real ballot is that far ahead. This also keeps the last possible round out of reach.
  static constexpr std::uint64_t leap_max = std::uint64_t{1} << 32U;

  /// `durable` is the state that is certainly on disk. The process started at `started`.
  acceptor(std::uint32_t cluster, voter_state durable, time_point started);

  /// Writes the state anew, and answers nothing before that has succeeded. To be called if the state may have been read
  /// from a cache whose contents never reached the disk.
  void write_anew(network_effects& out);
  void receive(const connection& from, bytes_view datagram, time_point now, network_effects& out);
  /// Persists complete in the order in which they were requested.
  void completed(operation op, std::error_code error, time_point now, network_effects& out);
  void expire(time_point now, network_effects& out);
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;

  /// The newest state. It may not be on disk yet.
  [[nodiscard]] const voter_state& state() const noexcept { return state_; }
  /// Whether the accepted view is still the one with which the chain was founded.
  [[nodiscard]] bool has_first_view() const noexcept { return has_first_view_; }
  /// Whether the last write failed. No ballot is answered before a write succeeds.
  [[nodiscard]] bool is_failing() const noexcept { return rewrite_at_.has_value(); }
  /// Whether the newest state is on disk.
  [[nodiscard]] bool is_settled() const noexcept { return writes_.empty() && durable_.has_value(); }
  [[nodiscard]] std::size_t waiting() const noexcept { return waiting_.size(); }
  [[nodiscard]] const acceptor_counters& counters() const noexcept { return counters_; }
  [[nodiscard]] std::uint64_t hash(time_point now) const;

private:
  /// A state that is being written to disk.
  struct write {
    operation op = 0;
    voter_state state;
  };
  /// An answer to be sent once all writes up to `after` are on disk.
  struct waiting_answer {
    operation after = 0;
    connection to;
    register_request question;
    std::optional<register_reply> answer;  // none: the question is taken up then, as if it had just arrived
  };
  /// The latest date of a yes to a replica, and its epoch. A yes to a short lease is dated back.
  struct last_yes {
    replica_id who;
    std::uint64_t epoch = 0;
    time_point at;
  };
  /// Number of yeses that are remembered. Older ones count as said to every replica.
  static constexpr std::size_t yeses_max = 2 * view_replicas_max;

  void take(const connection& from, register_request question, time_point now, network_effects& out);
  [[nodiscard]] bool needs_no_write(const register_request& question) const noexcept;
  [[nodiscard]] voter_verdict fence(const register_request& question) const noexcept;
  void found(const register_request& question, register_reply& answer);
  void begin_term(const register_request& question, register_reply& answer, time_point now);
  void prepare(const register_request& question, register_reply& answer);
  void accept(const register_request& question, register_reply& answer);
  void renew(const register_request& question, register_reply& answer, time_point now);
  void report(const register_request& question, register_reply& answer, time_point now);
  void note_yes(const replica_id& who, std::uint64_t epoch, time_point date);
  [[nodiscard]] duration quiet_before(std::uint64_t epoch, const std::vector<replica_id>& whom,
                                      time_point now) const noexcept;
  [[nodiscard]] register_reply reply_to(const register_request& question) const;
  [[nodiscard]] bool leaps(const register_request& question) noexcept;
  void write_failed(time_point now, network_effects& out);
  void changed() noexcept { is_changed_ = true; }
  void note_value();
  void persist(network_effects& out);
  void send(const connection& to, const register_reply& answer, network_effects& out);

  std::uint32_t cluster_;
  voter_state state_;
  bool has_first_view_ = false;  // follows from `state_`, but takes long to find
  time_point started_;
  std::vector<last_yes> yeses_;               // in the order of their requests
  time_point forgotten_ = time_point::min();  // every yes up to this time counts as said to every replica
  operation last_ = 0;                        // the newest persist requested
  std::deque<write> writes_;                  // in progress, oldest first
  std::optional<voter_state> durable_;        // state that is certainly on disk; none: not known yet
  std::deque<waiting_answer> waiting_;
  bool is_changed_ = false;               // by the current question
  std::optional<time_point> rewrite_at_;  // set while the last write has failed
  duration rewrite_pause_ = rewrite_pause_min;
  std::uint64_t reach_ = 0;  // rounds up to `leap_max` above this one are accepted, too
  acceptor_counters counters_;
  std::vector<std::byte> scratch_;  // not part of the state: buffer for outgoing datagrams
};

}  // namespace artillery::replication
