#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "artillery/node/types.hpp"
#include "replication/register/voter_state.hpp"
#include "sim/protocols/replica_disk.hpp"
#include "worlds/log/log_site.hpp"

namespace artillery::sim {

/// The directory of a simulated node. Copy it with `snapshot`.
struct simulated_directory {
  node_id id;                                    ///< none: the directory is empty
  std::optional<replication::voter_state> vote;  ///< the file `register/voter`
  std::uint64_t genesis = 0;                     ///< the file `register/joined`
  std::shared_ptr<replica_disk> log;             ///< the folder `chain`; null: there is none
  bool has_damaged_log = false;                  ///< a folder `chain/damaged-…`
  log_directory entries;                         ///< of the replicated log and its state machine

  // --- for the checks ---
  bool was_in_chain = false;  ///< a node with this directory has served calls
  bool lacks_writes = false;  ///< the log was cut short or put back, and its replica has not caught up since

  [[nodiscard]] simulated_directory snapshot() const {
    simulated_directory copy = *this;
    if (log == nullptr) return copy;
    copy.log = std::make_shared<replica_disk>(*log);
    copy.log->crash();
    return copy;
  }
};

/// The fault of a disk: each sync takes this long, but none ends after `until`.
struct slow_disk {
  duration sync{};
  time_point until{};
};

class node_process;

/// A machine on which one node after another runs.
struct machine {
  /// Number of addresses between which a machine can change.
  static constexpr std::uint8_t addresses = 2;
  enum class port : std::uint16_t { membership = 7000, replica, voter, client };

  std::size_t index = 0;
  node_config config;  ///< without an id; `directory` only says whether there is one
  simulated_directory directory;
  slow_disk disk;
  log_settings log;
  log_ailments ailments;
  std::uint8_t address = 0;
  std::shared_ptr<node_process> process;  ///< null: no node runs

  [[nodiscard]] bool has_directory() const noexcept { return !config.directory.empty(); }
  [[nodiscard]] endpoint at(port which) const noexcept { return at(which, address); }
  [[nodiscard]] endpoint at(port which, std::uint8_t network) const noexcept {
    return endpoint::v4(10, 1, network, static_cast<std::uint8_t>(index + 1), static_cast<std::uint16_t>(which));
  }
};

}  // namespace artillery::sim
