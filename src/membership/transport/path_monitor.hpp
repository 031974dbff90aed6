#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "membership/step_context.hpp"
#include "membership/transport/stream_table.hpp"

namespace artillery::membership {

/// Finds members that no datagrams reach, to which no streams open, or that answer only at another address. If the
/// paths to several members are blocked, it reports this node as cut off instead. The state of one path is in the
/// member's row.
class path_monitor {
public:
  // --- datagrams ---
  /// Handles the answer of a probed member that arrived over a stream or through another member.
  void on_detour(member_row& row, const step_context& step);
  /// Handles an ack that arrived as a datagram.
  void on_ack(const endpoint& from, const ack& m, member_table& members, const step_context& step);

  // --- streams ---
  /// Handles a stream from this node that has opened.
  void on_opened(member_row& row, const step_context& step);
  /// Handles a stream that did not open. Returns a member to ping, or null. If it answers, only streams are blocked.
  [[nodiscard]] static const member_row* on_unopened(const stream& lost, member_table& members);
  /// After a stream did not open, opens one to each probed member until it is known which paths are blocked.
  void test_streams(const member_row& to, stream_table& streams, const step_context& step) const;
  [[nodiscard]] bool is_cut_off_from_streams() const noexcept { return is_cut_off_from_streams_; }

  // --- other addresses ---
  /// Handles an answer to the probe: this node reaches the member at the address `from`. The published one is
  /// preferred.
  void choose_way(member_row& row, const endpoint& from, member_table& members, const step_context& step);
  /// Handles a member that refutes a suspicion. If it never answers this node, the network between the two is at fault.
  static void on_refutation(member_row& row, const step_context& step);

  /// Increases when a member's path changes in a way that the application sees.
  [[nodiscard]] std::uint64_t revision() const noexcept { return revision_; }
  void hash(detail::state_hash& into) const {
    into.add(detours_).add(is_cut_off_).add(streams_missed_).add(is_cut_off_from_streams_);
  }

private:
  void report_blocked_streams(member_row& row, const step_context& step);

  std::uint32_t detours_ = 0;  ///< probes in a row that were answered, but not by a datagram of the member itself
  bool is_cut_off_ = false;    ///< it was reported that no datagrams pass between this node and the others
  std::uint32_t streams_missed_ = 0;      ///< streams in a row that did not open, although datagrams passed
  bool is_cut_off_from_streams_ = false;  ///< it was reported that no streams open from this node to the others
  // This influences no decision, and is not hashed.
  std::uint64_t revision_ = 0;
};

}  // namespace artillery::membership
