#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "membership/step_context.hpp"
#include "membership/swim/failure_detector.hpp"
#include "membership/transport/stream_table.hpp"

namespace artillery::membership {

/// Detects mass failures. SWIM relies on many members that probe and confirm, so a few survivors would need minutes.
///
/// A roll call pings a sample of the members, and then all of them. Each *pass* pings those that have not answered yet.
/// The roll call ends without a result as soon as only a few are silent. It accepts an ack however late, so local
/// health need not slow it down.
///
/// With `config::lan()`, the passes over the sample are one second apart, and the full ones three. Each retry also asks
/// a member that has answered to ping the target, and some retries use TCP.
///
/// It also continues for unverified members, however few. The others may have forgotten them, and then confirm nothing.
class roll_call {
public:
  struct call {
    const member_row* target = nullptr;
    std::uint32_t sequence = 0;
    endpoint helper = {};  ///< also gets a request to ping the target; not set: none
  };
  struct actions {
    std::vector<call> pings;
    std::vector<node_id> failed;  ///< must not be gossiped: this node may be the one that is cut off
    bool has_contact = false;     ///< the roll call has ended, and some members have answered
    bool has_failures = false;    ///< it has ended with failed members, even if suspicions had found them all
  };

  /// Starts a roll call, unless one is running.
  void start(failure_detector& detector, const step_context& step);
  /// Continues the roll call, and opens its streams.
  [[nodiscard]] actions expire(failure_detector& detector, const byte_budget& budget, stream_table& streams,
                               const step_context& step);
  /// Returns the ping for a stream that has opened to `who`, unless that member has answered meanwhile.
  [[nodiscard]] std::optional<call> call_to(const node_id& who, const member_table& members) const;
  void on_datagram_ack(const endpoint& from, const ack& m);
  void on_nack(const endpoint& from) { unresponsive_.erase(from); }
  void on_stream_ack(const ack& m);

  /// True if most members are silent, or were within the longest suspicion. Suspects then may have had no chance to
  /// refute.
  [[nodiscard]] bool may_be_cut_off(time_point now) const noexcept;

  void add_deadlines(earliest_deadline& first) const noexcept { first.add(continues_at_); }
  void postpone(duration by) noexcept;
  void hash(detail::state_hash& into, time_point now) const;

private:
  struct entry {
    node_id id;
    std::uint32_t addressee = 0;
    std::uint64_t incarnation = 0;
    bool has_answered = false;
    bool had_stream = false;
  };

  void enlist(std::size_t count, failure_detector& detector, const step_context& step);
  bool accept(const ack& m) noexcept;
  void accept_newer_claims(const member_table& members);
  [[nodiscard]] static const member_row* awaited(const entry& one, const member_table& members) noexcept;
  [[nodiscard]] bool awaits_unverified(const member_table& members) const noexcept;
  [[nodiscard]] bool is_mass_failure() const noexcept;
  [[nodiscard]] bool is_majority_silent() const noexcept { return silent_ * 2 > entries_.size(); }
  void begin_pass(failure_detector& detector, stream_table& streams, const step_context& step);
  void choose_helpers();
  void open_streams(stream_table& streams, const step_context& step);
  [[nodiscard]] std::vector<call> next_batch(const byte_budget& budget, const step_context& step);
  [[nodiscard]] actions finish(failure_detector& detector, const step_context& step);

  std::vector<entry> entries_;
  std::uint32_t first_sequence_ = 0;    ///< all pings to an entry have this number plus its index
  std::size_t silent_ = 0;              ///< entries without an answer, including those that have failed meanwhile
  std::vector<endpoint> helpers_;       ///< senders of the acks that arrived as datagrams
  std::set<endpoint> unresponsive_;     ///< helpers that have not answered their last request
  std::vector<endpoint> pass_helpers_;  ///< those that the current pass asks
  std::size_t stream_acks_ = 0;
  std::uint32_t pass_ = 0;       ///< number of passes that have begun
  std::size_t next_ping_ = 0;    ///< index of an entry
  std::size_t next_stream_ = 0;  ///< index of an entry
  std::optional<time_point> next_pass_at_;
  std::optional<time_point> continues_at_;  ///< none: no roll call is running
  time_point cut_off_until_;
};

}  // namespace artillery::membership
