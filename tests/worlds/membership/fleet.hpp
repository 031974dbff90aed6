#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/protocols/membership_host.hpp"

namespace artillery::sim {

/// Members with small maps that come, go and sleep. Checks that departed members expire and do not return. Its own
/// memory is bounded, so it can run for any time.
class fleet final : private membership_observer {
public:
  enum class departure : std::uint8_t { leave, crash, power_off };
  enum class absence : std::uint8_t {
    stopped,    ///< the clock runs, and messages wait
    suspended,  ///< the clock runs, and messages are lost
    frozen,     ///< the clock stands still, and messages are lost
    offline     ///< the process runs without a network
  };

  /// The address of a departed member is used again after `addresses_idle` further departures.
  fleet(std::uint64_t seed, std::size_t addresses_idle, const link_faults& faults = {});

  /// Starts a new member. `contact` is its advisory seed.
  host add(membership::config settings, std::optional<host> contact);
  void remove(host which, departure how);
  void put_to_sleep(host which, absence how, duration length);
  /// Changes the member's map, and broadcasts an event.
  void use(host which);

  /// Checks that no member lists a departed one for much longer than its `tombstone`.
  void check_expiry();
  /// Checks that each member has exactly the running ones as present, verified and with their maps.
  void check_complete();

  [[nodiscard]] sim::world& world() noexcept { return world_; }
  [[nodiscard]] const membership::core& core(host which) const { return machines_[which].process->core(); }
  [[nodiscard]] const std::vector<std::string>& violations() const noexcept { return violations_; }

private:
  class machine_program;
  struct machine {
    membership::config settings{};
    node_id id{};
    membership_host* process = nullptr;  // null: departed
    duration clock_lag{};
    time_point wakes_at{};
  };

  // The number of a process is its host.
  void delivered(host at, const membership::event& event, time_point now) override;
  void sent_datagram(host /*at*/, std::size_t /*size*/, time_point /*now*/) override {}

  void call(host which, const membership_host::call& what);
  void connect(host which, bool is_connected);
  /// Returns zero for a member that runs.
  [[nodiscard]] duration time_since_departure(const node_id& id) const;
  void violate(host at, const std::string& what);

  sim::world world_;
  detail::random random_;
  std::size_t addresses_idle_;
  std::deque<machine> machines_;
  std::deque<host> idle_;
  std::vector<host> disconnected_;
  std::map<node_id, std::optional<time_point>> departures_;  // none: it runs; no entry: it departed over an hour ago
  std::uint64_t started_ = 0;
  std::vector<std::string> violations_;
};

}  // namespace artillery::sim
