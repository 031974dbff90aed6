#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

/// Faults of a replica in a chain.
namespace failover {

enum class fault_kind : std::uint8_t {
  kill,     ///< SIGKILL; later started again with its directory
  stop,     ///< SIGSTOP, later SIGCONT: messages sent to it meanwhile are queued
  cut,      ///< no messages between it and the other replicas; clients still reach it
  cut_in,   ///< it receives nothing from the others, but they receive its messages
  cut_out,  ///< the others receive nothing from it, but it receives their messages
  remove    ///< cut off, and removed by an operator at once, during its lease; later added again
};

enum class victim_role : std::uint8_t { head, middle, tail };

[[nodiscard]] std::string_view to_string(fault_kind kind) noexcept;
[[nodiscard]] std::string_view to_string(victim_role role) noexcept;
[[nodiscard]] std::optional<fault_kind> parse_fault_kind(std::string_view text) noexcept;
[[nodiscard]] const std::vector<fault_kind>& all_fault_kinds();

struct fault {
  fault_kind kind{};
  victim_role role{};
  /// The fault ends soon after the victim's lease, whether or not the others have removed the victim by then.
  bool is_short = false;
  std::uint64_t draw = 0;  ///< seed for all other random choices
};

/// Draws each kind `times` times, in turn for head, middle and tail. The seed determines the order. Every fourth fault
/// of a kind is short, except for kills.
[[nodiscard]] std::vector<fault> draw_faults(const std::vector<fault_kind>& kinds, std::size_t times,
                                             std::uint64_t seed);

}  // namespace failover
