#pragma once

#include <cstddef>
#include <cstdint>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "artillery/membership/types.hpp"

/// Bounds that the protocol must keep, computed from its configuration and the size of the cluster. The checkers
/// compare runs with them. Probabilities below one in a billion are treated as zero.
namespace artillery::sim {

/// Inputs of a bound besides the configuration.
struct cluster_size {
  std::size_t members = 0;        ///< members that run
  std::size_t known = 0;          ///< most members in any view, including failed ones
  std::size_t seeds_missing = 0;  ///< most seeds with an address at which no member runs
  std::uint32_t health = 0;       ///< the worst local health multiplier (Lifeguard) of any of them
};

/// Time from when one member has a piece of news until all others have it.
[[nodiscard]] duration dissemination_bound(const membership::config& config, const cluster_size& size) noexcept;

/// Additional time if all members together send `events` events at once, each with `bytes_each` bytes of topic and
/// payload. Each member is limited by its gossip tick and by the size of a datagram.
[[nodiscard]] duration backlog_bound(const membership::config& config, const cluster_size& size, std::size_t events,
                                     std::size_t bytes_each) noexcept;

/// M2: time from a crash until each living member has reported it.
[[nodiscard]] duration completeness_bound(const membership::config& config, const cluster_size& size) noexcept;

/// M3: time from the end of all faults until all views are equal. The faults began at most `faulty` ago.
[[nodiscard]] duration convergence_bound(const membership::config& config, const cluster_size& size,
                                         duration faulty) noexcept;

/// Datagrams and their bytes.
struct load {
  std::uint64_t datagrams = 0;
  std::uint64_t bytes = 0;
};
/// M5: the most that all members of an idle cluster together send in `length`.
[[nodiscard]] load idle_load_bound(const membership::config& config, const cluster_size& size,
                                   duration length) noexcept;

/// Most datagrams that one may be answered with.
[[nodiscard]] std::uint64_t answers_to(bytes_view datagram) noexcept;

/// M5: bytes per second that do not count towards the cap: probes, their answers, and other immediate answers, each
/// without news.
[[nodiscard]] std::uint64_t exempt_bytes(const membership::config& config, std::uint64_t answers) noexcept;

/// Most replies per second to one query that was delivered to the application.
[[nodiscard]] std::uint64_t replies_to_query(const membership::config& config) noexcept;

/// M5: the most that one member sends in a second in any situation, if the datagrams that it receives in that second
/// may cause `answers` answers.
[[nodiscard]] load burst_bound(const membership::config& config, std::uint64_t answers) noexcept;

/// M6: most entries that a member holds at a time, whatever it receives.
[[nodiscard]] std::size_t held_bound(const membership::config& config) noexcept;

}  // namespace artillery::sim
