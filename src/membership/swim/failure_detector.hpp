#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "membership/step_context.hpp"
#include "membership/swim/probe.hpp"
#include "membership/swim/suspicion.hpp"
#include "membership/transport/datagram_channel.hpp"

namespace artillery::membership {

/// SWIM's failure detector (section 3.1), with Lifeguard's nacks and local health. It numbers all pings of this node
/// and matches their answers. The core sends the pings, since they also carry news.
///
/// A ping is the *probe* of the current interval, a *relay* for the probe of another member, or a single *check*.
class failure_detector {
public:
  failure_detector(std::uint32_t awareness_max, std::uint32_t last_sequence)
      : awareness_{awareness_max}, last_sequence_{last_sequence} {}

  void add_target(member_row& row, detail::random& random) { ring_.add(row, random); }
  void remove_target(member_row& row) { ring_.remove(row); }
  [[nodiscard]] std::uint32_t next_sequence() noexcept { return ++last_sequence_; }
  /// Returns the first of `count` consecutive sequence numbers.
  [[nodiscard]] std::uint32_t reserve_sequences(std::uint32_t count) noexcept {
    return std::exchange(last_sequence_, last_sequence_ + count) + 1;
  }

  // --- the probe, in the order of its steps ---
  /// Begins an interval. Returns the member to ping, or null.
  [[nodiscard]] const member_row* start_probe(member_table& members, const step_context& step,
                                              const member_row* preferred = nullptr);
  [[nodiscard]] const std::optional<probe>& current() const noexcept { return probe_; }
  [[nodiscard]] const std::optional<time_point>& interval_end() const noexcept { return probe_at_; }
  /// Chooses the probe's helpers once its ping has timed out. Returns the request for them.
  [[nodiscard]] std::optional<ping_request> ask_helpers(const step_context& step);
  /// Handles a refused TCP connection to the probed member: as far as this node can see, no process listens there. The
  /// helpers get two more timeouts instead of the whole interval.
  void on_refusal(const endpoint& by, time_point now);
  /// Returns the member to suspect once these timeouts have passed, or null.
  [[nodiscard]] member_row* expire_refused(member_table& members, time_point now);
  /// Ends the interval. Returns the member to suspect, or null.
  [[nodiscard]] member_row* end_probe(member_table& members, const step_context& step);

  // --- relays ---
  /// Returns the sequence number of the ping to send to `target`, which is null if unknown. None: send a nack.
  [[nodiscard]] std::optional<std::uint32_t> add_relay(const connection& asker, const ping_request& m,
                                                       const member_row* target, const step_context& step);
  /// Sends the nacks that are due.
  void expire_relays(datagram_channel& datagrams, const step_context& step);

  // --- checks ---
  /// Returns the sequence number of the ping to send; none if too many checks wait.
  [[nodiscard]] std::optional<std::uint32_t> add_check(check what, counters& counted);
  /// Likewise for a ping that says that this node leaves. It replaces the oldest check if necessary.
  [[nodiscard]] std::uint32_t add_farewell(const member_row& to, counters& counted);
  void cancel_twin_checks(const node_id& id, std::uint64_t boot);
  void cancel_checks() noexcept { checks_.clear(); }
  [[nodiscard]] std::size_t free_checks() const noexcept { return checks_max - checks_.size(); }

  // --- answers ---
  struct probe_success {
    node_id target;
    bool is_detour = false;  ///< the ack came over a stream or through a helper
  };
  /// Returns the ping that an ack answers, if any.
  [[nodiscard]] std::variant<std::monostate, relay, check, probe_success> on_ack(const endpoint& from, const ack& m,
                                                                                 member_table& members);
  /// Returns the target of the probe if it has sent this ack itself, or null.
  [[nodiscard]] member_row* acking_target(const endpoint& from, const ack& m, member_table& members) const;
  /// Measures the round trip of the ping itself, not of acks over TCP or from a helper. Returns the member, or null.
  [[nodiscard]] const member_row* measure_round_trip(const endpoint& from, const ack& m, member_table& members,
                                                     time_point now);
  void on_nack(const endpoint& from, const nack& m);
  /// Returns the member at whose published address another process has answered, or null.
  [[nodiscard]] member_row* on_stranger(const endpoint& from, const stranger& m, member_table& members);

  // --- this node ---
  /// A node that had to refute a suspicion may be slow itself (Lifeguard, section IV.A).
  void on_own_refutation() noexcept { awareness_.worse(); }
  /// Restores local health, once a mass failure explains the missing nacks.
  void reset_health() noexcept { awareness_.reset(); }
  /// Handles a pause of this process. The probe that it interrupted says nothing about its target.
  void on_pause(duration length) noexcept;
  void on_leave() noexcept {
    probe_.reset();
    checks_.clear();
  }
  [[nodiscard]] std::uint32_t health() const noexcept { return awareness_.score(); }

  void schedule(const step_context& step);
  void add_deadlines(earliest_deadline& first) const noexcept;
  [[nodiscard]] std::uint64_t round_trips() const noexcept { return round_trips_; }
  [[nodiscard]] std::size_t held() const noexcept { return relays_.size() + checks_.size(); }
  void check_invariants() const;
  void hash(detail::state_hash& into, time_point now) const;

private:
  awareness awareness_;
  std::uint32_t last_sequence_;
  probe_ring ring_;
  std::optional<probe> probe_;
  std::optional<time_point> probe_at_;
  std::vector<relay> relays_;
  std::vector<check> checks_;
  std::uint64_t round_trips_ = 0;  ///< influences no decision, and is not hashed
};

}  // namespace artillery::membership
