#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "artillery/detail/enum_names.hpp"

// What the generator checks, and what it excuses, in the words of the manual.

namespace artillery::sim::operations {

enum class promise : std::uint8_t {
  durability,       ///< an acknowledged write stays
  linearizability,  ///< of writes, strong reads, entries and barriers
  refusal,          ///< a write that failed as "not applied" never appears
  leave,            ///< a host that has left may be destroyed
  floor,            ///< without faults, it leaves two copies of three
  votes,            ///< no vote waits for a copy
  progress,         ///< a copy survives view changes
  restart,          ///< a node that will return does not wait
  drain,            ///< a host that was drained may be destroyed
  fullest_copy,     ///< a recovery keeps what the running nodes have
  recovery,         ///< after the faults, all nodes serve, and the operator's calls end
  copies,           ///< each chain returns to its size
  failover,         ///< beside one host that stays faulty, the others serve
  room,             ///< new copies stop no writes
  retry,            ///< a copy that does not fit is not repeated at once
  overload,         ///< writes keep succeeding under more load than the chain can take
  messages,         ///< two connected members exchange messages, in order and at most once
  queries,          ///< they answer each other
  events,           ///< an event arrives, or a gap reports it
  identity          ///< of two processes with one id, one stays out
};
inline constexpr std::size_t promises = static_cast<std::size_t>(promise::identity) + 1;
inline constexpr auto promise_names = detail::enumerator_names<promise, promises>();

/// A situation in which the manual withdraws a promise.
enum class exemption : std::uint8_t {
  last_disk_lost,
  permanent_loss,
  recovered_history,
  rolled_back,
  paused_machine,
  full_disks,
  damaged_stores,
  incomplete_log
};
inline constexpr std::size_t exemptions = static_cast<std::size_t>(exemption::incomplete_log) + 1;
inline constexpr auto exemption_names = detail::enumerator_names<exemption, exemptions>();

/// A test checks that the page has these words.
struct quotation {
  std::string_view page;
  std::string_view words;
};

[[nodiscard]] quotation source_of(promise which) noexcept;
/// The page is always guarantees.md.
[[nodiscard]] quotation source_of(exemption which) noexcept;

}  // namespace artillery::sim::operations
