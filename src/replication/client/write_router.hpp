#pragma once

#include <cstdint>
#include <optional>

#include "artillery/clock.hpp"
#include "artillery/replication/options.hpp"
#include "base/state_hash.hpp"
#include "replication/client/peer_table.hpp"

namespace artillery::replication {

/// Chooses the replica that takes a client's writes. That is the head or, while the head cannot be reached, a relay:
/// another replica, which forwards them.
class write_router {
public:
  /// Returns null only before the first view. The link of the result may be down.
  [[nodiscard]] const client_peer* target(const peer_table& peers) const noexcept;
  /// Returns since when no replica could take a write.
  [[nodiscard]] std::optional<time_point> cut_off_since(const peer_table& peers) const noexcept;

  /// Returns when to choose a relay, if writes cannot be sent. The client first waits for `attempt_timeout`, since the
  /// chain soon replaces a head that has failed.
  [[nodiscard]] std::optional<time_point> next_deadline(const peer_table& peers,
                                                        const client_config& config) const noexcept;
  /// Chooses a relay if that is due, and returns whether it did. It prefers the replica closest to the head, but
  /// another one than last time.
  bool choose_relay(const peer_table& peers, const client_config& config, time_point now);
  [[nodiscard]] bool is_relay(std::uint64_t stream) const noexcept { return stream == relay_; }
  void drop_relay() noexcept { relay_ = 0; }
  /// Gives up a relay that cannot reach the head either, or has lost its link to the head.
  void on_refusal(const client_peer& which) noexcept;
  void on_lost(std::uint64_t stream, time_point now) noexcept;

  void hash(detail::state_hash& into, time_point now) const { into.add(relay_).add(last_relay_).add(relay_at_, now); }

private:
  std::uint64_t relay_ = 0;                  // stream to the replica that passes writes on to the head; 0: none
  node_id last_relay_;                       // the one that was chosen last
  time_point relay_at_ = time_point::min();  // the earliest time to choose one
};

}  // namespace artillery::replication
