#pragma once

#include <cstdint>

#include "membership/swim/roster.hpp"
#include "membership/transport/datagram_channel.hpp"

namespace artillery::membership {

/// The digest of all present members, including this node.
[[nodiscard]] std::uint32_t view_digest(const step_context& step) noexcept;
/// Likewise for each bucket.
[[nodiscard]] view_buckets own_buckets(const step_context& step) noexcept;
[[nodiscard]] bucket_set differing_buckets(const bucket_sums& theirs, const step_context& step) noexcept;

/// Repairs by datagrams the claims that gossip did not deliver: digests detect a difference, summaries find it
/// (docs/internals/membership.md, "How news travels").
class view_repair {
public:
  /// Returns true at most twice in a probe interval.
  [[nodiscard]] bool try_begin(const step_context& step) noexcept {
    return pause_.try_start(step.now, step.settings.probe_interval / 2);
  }
  /// Sends a summary, or the bucket sums of a large view, to a member with another digest.
  void on_difference(const endpoint& from, datagram_channel& datagrams, const step_context& step);
  /// Handles the bucket sums of a view that is too large for one datagram. Requests a few of the buckets that differ.
  static void on_buckets(const endpoint& from, const view_buckets& m, datagram_channel& datagrams,
                         const step_context& step);
  /// Answers with the claims that differ, and with the own summary if the sender may know more.
  void on_summary(const endpoint& from, const view_summary& m, const roster& known, datagram_channel& datagrams,
                  const step_context& step);

  void hash(detail::state_hash& into, time_point now) const { pause_.hash(into, now); }

private:
  cooldown pause_;
};

}  // namespace artillery::membership
