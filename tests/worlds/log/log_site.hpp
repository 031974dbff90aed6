#pragma once

#include <chrono>
#include <compare>
#include <cstdint>
#include <string>
#include <utility>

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
  // These two are not compared.
  std::uint64_t flaw = 0;  ///< a divergence, which only the digest shows; snapshots pass it on
  std::string history{};

  [[nodiscard]] hashed_state after(const replication::committed_entry& next) const {
    return {next.index, detail::mix64(hash ^ detail::hash_name(next.data.text())), flaw, history};
  }
  friend auto operator<=>(const hashed_state& a, const hashed_state& b) noexcept {
    return std::pair{a.index, a.hash} <=> std::pair{b.index, b.hash};
  }
  friend bool operator==(const hashed_state& a, const hashed_state& b) noexcept {
    return a.index == b.index && a.hash == b.hash;
  }
};

/// Returns the state with which a log begins that adopts this one.
[[nodiscard]] inline hashed_state adopted_state(const hashed_state& imported) {
  return imported.index == 0 ? imported.after({1, {}}) : imported;
}

struct log_directory {
  simulated_files files{1};  ///< the folder `machine`
  hashed_state written{};    ///< of a state machine on disk
  hashed_state synced{};
  bool is_damaged = false;
  bool is_irreplaceable = false;  ///< the database is from elsewhere, so no snapshot may replace it
  bool is_outvoted = false;       ///< the log has stored a verdict, and no snapshot was loaded since
};

/// In the history id of a database that was put there from elsewhere.
inline constexpr std::uint64_t foreign_epoch = 1;

enum class log_kind : std::uint8_t { none, alone, in_memory, on_disk };

/// To which state `recover_after_exception` returns.
enum class recovery_kind : std::uint8_t { none, last_entry, last_sync };

struct log_settings {
  log_kind kind = log_kind::none;
  replication::log_config config{.memory_bytes = 1024,
                                 .kept_bytes = 2048,
                                 .apply_timeout = std::chrono::seconds{2},
                                 .snapshot_timeout = std::chrono::seconds{5},
                                 .digest_interval = 10};
  bool adopts = false;                 ///< the program calls `async_adopt` at its start
  hashed_state imported{};             ///< its database; a state machine in memory reads it at such a start
  bool resumes_applying = true;        ///< while it writes a snapshot
  bool has_own_disk = false;           ///< its data outlasts the loss of the node's directory
  std::size_t snapshot_padding = 500;  ///< for several pieces
  bool has_digest = true;
  bool resumes_digests = false;
  bool digest_reports_progress = false;
  duration digest_takes{};
  std::uint64_t digest_version = 0;
  bool uses_folder = false;  ///< in its snapshots
  bool stores_history = false;
  bool is_database = false;  ///< it is a `disk_state_machine`; set this with `make_database`
  bool streams = false;      ///< that one supplies the padding of its snapshots on demand
  bool commits_each_entry = false;
  bool reports_data = false;  ///< it implements `has_unreplicated_data`
  recovery_kind recovery = recovery_kind::none;
  /// Each call of `apply` is one transaction, in which an entry that ends with `schema_change` must come first.
  bool commits_groups = false;

  /// A plain state machine refuses the snapshots of such a one, so call this for all nodes.
  void make_database() noexcept {
    kind = log_kind::on_disk;
    is_database = stores_history = reports_data = true;
  }
};

/// Marks a valid entry that an engine cannot apply after others in one transaction.
inline constexpr char schema_change = '!';

/// The present faults of a node's log. They may change at any time.
struct log_ailments {
  duration entry_takes{};
  duration snapshot_takes{};         ///< after its state is fixed
  bool snapshot_progresses = false;  ///< meanwhile
  duration disk_takes{};
  bool hangs = false;
  bool throws = false;          ///< in all functions that may block
  std::uint64_t throws_at = 0;  ///< at this entry, unless it is skipped
  bool dies = false;            ///< that entry ends the process instead
  bool dies_in_snapshot = false;
  bool diverges = false;     ///< each entry leaves a flaw
  bool lacks_space = false;  ///< like `throws`, but with a `std::system_error`
};

}  // namespace artillery::sim
