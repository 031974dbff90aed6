#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <system_error>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/detail/enum_names.hpp"
#include "artillery/endpoint.hpp"
#include "artillery/node_id.hpp"

/// @file
/// Versions, replicas, and views: which replicas form a chain. All these types are plain values.

namespace artillery::replication {

/// Version of an object. A version identifies the write that created the value: the epoch of the write, and its
/// sequence number in the chain's log. Epoch and sequence number are compared as a pair: if a write is lost with the
/// head, the next epoch assigns its sequence number again.
struct version {
  std::uint64_t epoch = 0;  ///< `view::epoch` in which the write was made
  std::uint64_t seq = 0;    ///< rises with each write of the chain, of any object

  /// Returns true for the version of an absent object.
  [[nodiscard]] constexpr bool is_none() const noexcept { return epoch == 0 && seq == 0; }
  /// Deprecated name of `is_none`.
  [[nodiscard]] constexpr bool none() const noexcept { return is_none(); }

  friend constexpr bool operator==(const version&, const version&) noexcept = default;
  friend constexpr std::strong_ordering operator<=>(const version&, const version&) noexcept = default;
};

/// Identifies one incarnation of a replica. A node that has lost its data returns with a new incarnation, which the old
/// view does not list.
struct replica_id {
  node_id node;                   ///< stays the same across restarts
  std::uint64_t incarnation = 0;  ///< higher each time that the node returns without its place

  friend constexpr bool operator==(const replica_id&, const replica_id&) noexcept = default;
  friend constexpr std::strong_ordering operator<=>(const replica_id&, const replica_id&) noexcept = default;
};

/// A replica and its endpoint.
struct member {
  replica_id id;  ///< node and incarnation
  endpoint at;    ///< where other nodes reach it

  friend bool operator==(const member&, const member&) noexcept = default;
};

/// Selects the replicas that answer strong reads.
enum class read_mode : std::uint8_t {
  apportioned = 0,  ///< every replica answers (CRAQ)
  tail_only = 1     ///< only the tail answers (plain chain replication, for comparison)
};

/// Determines how a replica knows that its epoch is still current.
enum class lease_mode : std::uint8_t {
  endless = 0,  ///< the view never changes, as with `static_authority`
  timed = 1,    ///< the replica holds a lease, which is renewed and expires
  none = 2      ///< clocks cannot be trusted, so the authority confirms each batch of strong reads
};

/// Where the chain keeps what it acknowledges.
enum class storage_mode : std::uint8_t {
  memory = 0,  ///< in memory: the data is lost with the last replica
  /// The replicas write to their disks, but an earlier write may not be on all disks yet. The next view usually says
  /// `disk`.
  syncing = 1,
  disk = 2  ///< on the disks of all replicas that have one, before a write is acknowledged or read
};

/// Maximum number of replicas in a view, and of entries in each of its other lists. A view with a longer list is always
/// rejected.
inline constexpr std::size_t view_replicas_max = 32;

/// Lists the replicas of a chain, in order, for one epoch.
struct view {
  std::uint64_t chain = 0;          ///< `replica_config::chain`
  std::uint64_t epoch = 0;          ///< number of the epoch, from 1; 0 means that there is no view
  std::vector<member> replicas;     ///< all replicas, from head to tail
  std::vector<member> learners;     ///< nodes that the tail synchronises, and that are not replicas yet
  std::vector<replica_id> readers;  ///< all replicas that may still hold a lease
  std::vector<member> voters;       ///< the nodes that agree on the next view
  std::vector<node_id> kept_out;  ///< nodes that an operator removed; they are not admitted until they are added again
  duration lease{};               ///< duration of a lease; 0 unless `leases` is `timed`
  std::uint32_t drift_ppm = 500;  ///< clock drift for which a new tail waits, in ppm; 85,000 are always tolerated
  lease_mode leases = lease_mode::endless;      ///< what permits a strong read
  read_mode reads = read_mode::apportioned;     ///< which replicas answer strong reads
  storage_mode storage = storage_mode::memory;  ///< whether acknowledged writes are on disks

  friend bool operator==(const view&, const view&) = default;
};

/// Checks a view. Returns `errc::invalid_configuration` if the view has no epoch or no replicas, a list is too long, a
/// node occurs twice among the replicas, a replica has no node id or endpoint, or the lease or the clock drift is out
/// of range.
[[nodiscard]] std::error_code check_view(const view& candidate) noexcept;

/// Returns the name of an enumerator.
template <class = void>
[[nodiscard]] constexpr std::string_view to_string(
    detail::enumerator_of<read_mode, lease_mode, storage_mode> value) noexcept {
  return value.name;
}

}  // namespace artillery::replication
