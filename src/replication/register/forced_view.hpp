#pragma once

#include <cstdint>
#include <optional>
#include <system_error>

#include "artillery/replication/types.hpp"
#include "replication/register/acceptor.hpp"
#include "replication/register/voter_state.hpp"

// A chain cannot change its view any more when no majority of its voters is left (`next_view`). These functions do not
// continue such a chain. They begin another one, with the data that one replica of the lost chain holds.

namespace artillery::replication {

/// Whether `survivor`, a replica of `known`, holds all committed writes as far as this node knows. It may not if a
/// later view leaves it out. Such a view can be the one accepted by the voter here (`vote`; epoch 0: none), or one that
/// other voters reported (`told`).
[[nodiscard]] bool may_go_on(const view& known, const replica_id& survivor, const view& vote,
                             const view& told) noexcept;

/// State of the node on which another register is to be founded.
struct force_findings {
  std::error_code read;             ///< result of a read of the lost register
  const acceptor* voter = nullptr;  ///< the voter on this node; null: none
  std::uint64_t genesis = 0;        ///< of the lost register, as this node's proposer knows it
  const view* told = nullptr;       ///< the newest view that voters reported to this proposer, chosen or not
};

/// Returns why another register must not be founded with any copy, or no error.
[[nodiscard]] std::error_code objection_to_any_force(const force_findings& found);

/// The same, and also objects if `survivor` may lack committed writes. See `quorum_authority::async_force`.
[[nodiscard]] std::error_code objection_to_force(const force_findings& found, const view& known,
                                                 const replica_id& survivor);

/// Returns the state of the voter of the chain that begins with `first`.
[[nodiscard]] voter_state first_vote(const view& first);

/// Returns the vote that founds a register for the only replica of `first`, which may hold data.
[[nodiscard]] voter_state private_vote(view first);

/// What determines the first epoch of a forced chain.
struct force_time {
  std::uint64_t time_of_day = 0;  ///< in microseconds since 1970
  std::uint64_t above = 0;        ///< the highest epoch that voters are known to hold
};

/// Returns the first view of the chain that continues with `survivor` alone after `known`. Its only voter is `voter`.
/// Its tail waits for the end of every lease of the lost chain, including leases of replicas that were appended after
/// `known`.
///
/// Its epoch is timed, and `epoch_gap` above every known one, in case more of the lost chain is alive than was
/// assumed. So everything that has an epoch can be told apart and fenced. `drawn` is random. It distinguishes two
/// chains that replace the same one by mistake.
///
/// Returns nothing if `survivor` is no replica of `known`, or if the epochs are used up.
///
/// A force at a replica keeps the storage mode. A force with any other copy begins with `syncing`. A passive replica
/// has its copy on disk, and is forced with `disk`.
[[nodiscard]] std::optional<view> forced_view(const view& known, const replica_id& survivor, const member& voter,
                                              std::uint64_t drawn, const force_time& when = {});

/// The same for any replica. `basis` need not list it, and needs only its chain and the settings of its leases.
[[nodiscard]] std::optional<view> forced_view_of_copy(const view& basis, const member& survivor, const member& voter,
                                                      std::uint64_t drawn, const force_time& when);

}  // namespace artillery::replication
