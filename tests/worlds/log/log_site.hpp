#pragma once

#include <chrono>
#include <compare>
#include <cstdint>

#include "artillery/replication/log_types.hpp"
#include "artillery/replication/state_machine.hpp"
#include "base/random.hpp"
#include "sim/protocols/simulated_files.hpp"

// What outlasts the process of a simulated log.

namespace artillery::sim {

/// The state of a simulated state machine. It depends on all entries, and on their order.
struct hashed_state {
  std::uint64_t index = 0;
  std::uint64_t hash = 0;

  [[nodiscard]] hashed_state after(const replication::committed_entry& next) const noexcept {
    return {next.index, detail::mix64(hash ^ detail::hash_name(next.data.text()))};
  }
  friend auto operator<=>(const hashed_state&, const hashed_state&) noexcept = default;
};

struct log_directory {
  simulated_files files{1};  ///< the folder `machine`
  hashed_state written{};    ///< of a state machine on disk
  hashed_state synced{};
  bool is_damaged = false;
};

enum class log_kind : std::uint8_t { none, alone, in_memory, on_disk };

struct log_settings {
  log_kind kind = log_kind::none;
  replication::log_config config{.memory_bytes = 1024,
                                 .kept_bytes = 2048,
                                 .apply_timeout = std::chrono::seconds{2},
                                 .snapshot_timeout = std::chrono::seconds{5},
                                 .digest_interval = 10};
  bool resumes_applying = true;  ///< while it writes a snapshot
  bool has_own_disk = false;     ///< its data outlasts the loss of the node's directory
};

/// The present faults of a node's log. They may change at any time.
struct log_ailments {
  duration entry_takes{};
  duration snapshot_takes{};  ///< after its state is fixed
  duration disk_takes{};
  bool hangs = false;
  bool throws = false;          ///< in all functions that may block
  std::uint64_t throws_at = 0;  ///< at this entry
  bool has_other_digest = false;
};

}  // namespace artillery::sim
