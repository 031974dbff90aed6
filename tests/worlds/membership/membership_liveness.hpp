#pragma once

#include <cstdint>
#include <vector>

#include "base/random.hpp"
#include "worlds/membership/membership_world.hpp"

namespace artillery::sim {

/// Liveness checks for a cluster after all faults have ended: one function per guarantee. Each lets time pass, and
/// reports violations to the world's checkers.
class membership_liveness {
public:
  membership_liveness(membership_world& world, const detail::random& random)
      : world_{world}, random_{random.fork("demands")} {}

  /// M3: all views become equal within the bound, counted from now. The faults lasted for `faulty`.
  void convergence(const char* when, duration faulty);
  /// Without faults every event reaches every member once. Every earlier event was delivered or reported in a `gap`.
  void events();
  /// An event that is too large for a datagram reaches every member, too.
  void large_events();
  /// An event for a group reaches every member of that group.
  void group_events();
  /// Every reliable message reaches its receiver, and every call has ended in time.
  void messages();
  /// Every query is answered by all members, and every query has ended in time.
  void queries();
  /// A burst of events from one member reaches all others, however few events are kept.
  void burst();
  /// M5: an idle cluster sends no more than its probes.
  void idle_load();
  /// A restarted member is accepted at once by the seed that it contacts, before the earlier process is declared
  /// failed.
  void restarting();
  /// A new member receives the last `events_replayed` events, once and in order, and no earlier ones.
  void replaying();
  /// New members start at the same time, and they and all others are seeds of each other, as with discovery. Each event
  /// reaches all members that its origin knew, and that knew the origin, when it was sent. New members receive no
  /// earlier events.
  void meeting();
  /// A member that leaves is reported as left by all others.
  void leaving();
  /// M2: crashed members are reported as failed by every living member, within the bound.
  void completeness();
  /// M6: idle members hold nothing that is no longer needed.
  void memory();
  /// A member sends an event while a receiver is cut off, and then restarts or leaves. If the other members have the
  /// event, that receiver gets it or a `gap`.
  void last_event();

  struct figures {
    std::uint64_t operations = 0;
    std::uint64_t restarts = 0;
    std::uint64_t deaths_detected = 0;
    std::uint64_t detection_last_ms = 0;       ///< the slowest report of a crash
    std::uint64_t detection_permille_max = 0;  ///< in thousandths of its bound
    std::uint64_t convergence_last_ms = 0;
    std::uint64_t convergence_permille_max = 0;  ///< in thousandths of its bound
  };
  [[nodiscard]] const figures& reached() const noexcept { return figures_; }

private:
  [[nodiscard]] bool broken() { return !world_.checkers().violations().empty(); }
  [[nodiscard]] time_point now() { return world_.world().now(); }
  void violate(std::string what) { world_.checkers().violate(now(), std::move(what)); }
  void settle_health();
  std::vector<host> add_mutual_seeds(std::size_t count);
  void speak_early(host newcomer, const std::vector<host>& to);

  membership_world& world_;
  detail::random random_;
  figures figures_;
};

}  // namespace artillery::sim
