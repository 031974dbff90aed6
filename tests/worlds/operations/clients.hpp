#pragma once

#include <array>
#include <deque>
#include <optional>

#include "worlds/operations/key_clients.hpp"
#include "worlds/operations/log_clients.hpp"

namespace artillery::sim::operations {

/// All clients of the replicated data.
class clients {
public:
  explicit clients(site& where);
  clients(const clients&) = delete;
  clients& operator=(const clients&) = delete;

  /// Offers more calls at one host than its chain can take, while all disks are slow. It counts as a fault.
  void flood(const step& what);
  [[nodiscard]] bool is_flooding() const noexcept { return flood_.has_value(); }

  /// Whether each kind of call has succeeded at this host within the time in which the clients make all of them twice.
  [[nodiscard]] bool serves(const host_record& at) const;
  [[nodiscard]] duration round_takes() const;

  std::deque<key_clients> keys;  ///< for each chain
  std::optional<log_clients> log;

private:
  /// Of the writes that have ended in one quarter of a flood.
  struct flood_results {
    std::uint64_t succeeded = 0;
    std::uint64_t unknown = 0;
  };
  struct flood_state {
    host_record* at;
    time_point began_at;
    std::uint64_t per_second;
    bool has_reads;
    std::uint64_t sent = 0;
    std::array<flood_results, 4> quarters{};
  };

  bool continue_flood();
  void judge_flood(const flood_state& ended);

  site& site_;
  std::optional<flood_state> flood_;
};

}  // namespace artillery::sim::operations
