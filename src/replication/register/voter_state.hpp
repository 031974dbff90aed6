#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/replication/types.hpp"
#include "replication/views/view_authority.hpp"

namespace artillery::replication {

/// The durable state of a voter. It is written before any answer that depends on it is sent (R13).
struct voter_state {
  std::uint64_t chain = 0;
  replica_id self;            ///< with the incarnation of its directory: another directory holds other promises
  std::uint64_t genesis = 0;  ///< the first view of its chain; 0: none yet
  ballot promised;            ///< ballots below it are refused
  ballot accepted;
  view value;  ///< accepted in that ballot; epoch 0 before the founding
  /// The term: one list of voters decides about all views of a term. It is the epoch of the term's first view; 0: the
  /// chain's first term, which ends with the first change of its voters.
  std::uint64_t term = 0;
  /// First view of the term. In the chain's first term, this is set only while `value` lists other voters: it is the
  /// view that was accepted before.
  view basis;

  [[nodiscard]] bool is_founded() const noexcept { return genesis != 0; }
  /// The voters that decide in this term.
  [[nodiscard]] const std::vector<member>& voters() const noexcept {
    return basis.epoch == 0 ? value.voters : basis.voters;
  }
  /// Whether the accepted view is a hand-over: it lists other voters than those of this term, and so ends the term.
  [[nodiscard]] bool has_hand_over() const noexcept;

  friend bool operator==(const voter_state&, const voter_state&) = default;
};

/// Identifies a first view. Equal views have the same genesis, so all who found a chain from the same list get the same
/// one. Never 0.
[[nodiscard]] std::uint64_t genesis_of(const view& first);

/// Whether two lists name the same voters, in any order. A voter is a node with the incarnation of its directory. Its
/// address may change.
[[nodiscard]] bool are_same_voters(const std::vector<member>& a, const std::vector<member>& b) noexcept;

/// Whether two views agree in what the genesis fixes: chain, length and kind of leases, and drift of clocks.
[[nodiscard]] bool is_same_register(const view& a, const view& b) noexcept;

/// Whether a voter that is writing `next` may confirm a lease without waiting for its disk. `durable` must confirm it:
/// the effect is then the same as if the change had arrived later. A replica that `next` drops gets no such lease,
/// since that would prolong the gate.
[[nodiscard]] bool renews_during_write(const voter_state& durable, const voter_state& next, const replica_id& who,
                                       std::uint64_t epoch) noexcept;
/// Whether two states differ at most in their promise, on which neither renewals nor reports depend.
[[nodiscard]] bool have_same_vote(const voter_state& a, const voter_state& b) noexcept;

// --- the voter's file: docs/internals/register-and-log-formats.md has the bytes ---

/// Newest format that this release reads and writes. Voters whose chain never changed its voters write format 1, which
/// the first release reads, too.
inline constexpr std::uint16_t voter_format = 2;
/// Maximum size of a voter's file. The largest view takes fewer bytes.
inline constexpr std::size_t voter_file_size_max = std::size_t{64} << 10U;

/// Reason why a voter does not start. In none of these cases is anything written.
enum class voter_fault : std::uint8_t {
  none,
  not_a_voter_file,
  zeros,  ///< the file has only zeros, as after a power failure
  truncated,
  damaged,       ///< the checksum does not match: the file was edited, or the disk is failing
  newer_format,  ///< written by a later version of the program
  other_chain,
  other_node,
  voters_disagree  ///< the configured voters are not those of the founding
};

[[nodiscard]] std::vector<std::byte> encode_voter(const voter_state& state);

struct decoded_voter {
  voter_fault fault = voter_fault::none;
  voter_state state;  ///< meaningless if there is a fault
};
[[nodiscard]] decoded_voter decode_voter(bytes_view file);

/// Checks whether a file without damage belongs to this node's voter. `voters`: as configured; empty if the
/// configuration does not list them. Only their nodes are compared, since only the file knows the incarnations. After a
/// change of the voters they are not compared: the configuration may list earlier ones.
[[nodiscard]] voter_fault check_voter(const voter_state& state, std::uint64_t chain, const node_id& node,
                                      const std::vector<member>& voters) noexcept;

/// Returns a message for the user: what is wrong with the voter's file at `path`, and what to do.
[[nodiscard]] std::string describe(voter_fault fault, std::string_view path);

}  // namespace artillery::replication
