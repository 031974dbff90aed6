#pragma once

#include <cstdint>
#include <string>
#include <system_error>

#include "replication/log_format/window.hpp"

// The refusals of data that does not belong to the chain's log (L7, L12), with their remedies.

namespace artillery::replication::machines {

/// Why a log cannot continue.
struct log_ending {
  std::error_code error;
  std::string problem;
};

[[nodiscard]] log_ending lost_position(const position& own, const position& last, std::uint64_t journal_end);
[[nodiscard]] log_ending other_history(std::uint64_t index);
[[nodiscard]] log_ending missing_history(std::uint64_t index);
/// L14: the node's state and the chain disagree on whether this entry is skipped.
[[nodiscard]] log_ending applied_skip(std::uint64_t index);
[[nodiscard]] log_ending lost_skip(std::uint64_t index);
/// For a database that cannot be set aside.
[[nodiscard]] log_ending unidentified_database(const std::string& database);
[[nodiscard]] log_ending unknown_state(std::uint64_t index);
[[nodiscard]] log_ending unreplicated_data();
/// For `log_config::adopt`. `cause`: how the log has begun.
[[nodiscard]] log_ending unadopted_data(const std::string& cause);
[[nodiscard]] log_ending damaged_marker(const std::string& database);
[[nodiscard]] log_ending older_than_adoption(std::uint64_t index, std::uint64_t adopted_at);
/// `is_marked`: the node has the file `adopting`.
[[nodiscard]] log_ending refused_adoption(const std::string& cause, bool is_marked);
/// The node has the files of a log, for example from a restore.
[[nodiscard]] log_ending adoption_beside_log();
/// Returns a warning.
[[nodiscard]] std::string unchecked_state(std::uint64_t index);

}  // namespace artillery::replication::machines
