#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <system_error>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/replication/types.hpp"
#include "replication/views/view_authority.hpp"

// Messages between proposers and voters of the register (docs/internals/register-and-log-formats.md): one datagram for
// the question, and one for the answer. Either may be lost, duplicated or late. Each concerns one chain with one
// genesis, and names both processes with their incarnations. It has a number, which the answer repeats.

namespace artillery::replication {

enum class register_question : std::uint8_t {
  identify = 0,  ///< who are you?
  found = 1,     ///< take this first view of the chain, or of a later term
  prepare = 2,   ///< promise this ballot, and report the view that you accepted
  accept = 3,    ///< accept this view in this ballot
  renew = 4,     ///< is this still the epoch, and am I in it?
  report = 5     ///< how long ago did you last say yes to any of these replicas, for an epoch before this one?
};
inline constexpr std::uint8_t register_question_max = 5;

/// Maximum number of replicas that a report names. If there are more, it is about all replicas.
inline constexpr std::size_t report_whom_max = 64;

/// A voter's answer to a question. These are codes on the wire: never renumber them.
enum class voter_verdict : std::uint8_t {
  yes = 0,
  no = 1,             ///< another ballot was promised; another epoch is in force, or the asker is not in it
  not_founded = 2,    ///< this voter never took a first view
  other_genesis = 3,  ///< this voter took another first view
  other_voter = 4,    ///< not the voter that is asked: its directory was lost, or is another voter's
  unfit = 5,          ///< a view that this register cannot hold
  earlier_term = 6,   ///< this voter is still in an earlier term than the asker
  later_term = 7,     ///< this voter is in a later term, whose first view it reports
  /// Advisory: the answer waits for a slow disk. Proposers of 0.2 and earlier drop this reply, and count it in
  /// `quorum.answers_malformed`.
  writing = 8
};
inline constexpr std::uint8_t voter_verdict_max = 8;

/// Features that a voter supports beyond the first release: bits of `register_reply::features`.
inline constexpr std::uint8_t feature_drawn_epoch = 1;  ///< takes any first epoch for which `begins_chain` holds
inline constexpr std::uint8_t feature_terms = 2;        ///< accepts views that change the voters, and knows terms
inline constexpr std::uint8_t feature_timed_epoch = 4;  ///< takes any first epoch for which `is_timed_epoch` holds
inline constexpr std::uint8_t feature_short_lease = 8;  ///< takes renewals that name a length

struct register_request {
  register_question what = register_question::identify;
  std::uint64_t number = 0;
  std::uint64_t chain = 0;
  std::uint64_t genesis = 0;  ///< for `identify`: 0 if it is not known
  std::uint64_t term = 0;     ///< epoch of the first view of the asker's term; 0: the chain's first term
  replica_id asker;
  std::uint64_t voter = 0;       ///< incarnation of the voter that is asked; for `identify`: 0
  ballot at;                     ///< for `prepare` and `accept`
  std::uint64_t epoch = 0;       ///< for `renew` and `report`
  view value;                    ///< for `found` and `accept`
  std::vector<replica_id> whom;  ///< for `report`; empty: all replicas
  bool asks_features = false;    ///< for `identify`: the asker understands `features`
  duration length{};             ///< for `renew`, to voters with `feature_short_lease`; 0: the view's lease

  friend bool operator==(const register_request&, const register_request&) = default;
};

struct register_reply {
  register_question what = register_question::identify;  ///< the question that is answered
  voter_verdict verdict = voter_verdict::yes;
  std::uint64_t number = 0;
  std::uint64_t chain = 0;
  std::uint64_t genesis = 0;  ///< the voter's own; 0: not founded
  std::uint64_t term = 0;     ///< the voter's own
  replica_id voter;
  ballot at;                ///< yes to `prepare` or `report`: accepted; no to `prepare` or `accept`: promised
  std::uint64_t epoch = 0;  ///< for `renew` and `report`: epoch of the accepted view
  duration quiet{};         ///< for `report`: minimum time since the last yes
  /// Yes to `prepare`: accepted. `later_term`, and yes to `identify` in a later term: the term's first view. Yes to
  /// `identify` in the chain's first term: accepted, or epoch 0 if there is none.
  view value;
  std::uint8_t features = 0;  ///< yes to `identify` with `asks_features`

  friend bool operator==(const register_reply&, const register_reply&) = default;
};

/// Encodes a whole datagram. Clears `out` first.
void encode(std::vector<std::byte>& out, std::uint32_t cluster, const register_request& message);
void encode(std::vector<std::byte>& out, std::uint32_t cluster, const register_reply& message);

/// Returns nothing, and sets `error`, unless every byte of the datagram is well-formed.
[[nodiscard]] std::optional<register_request> decode_register_request(bytes_view datagram, std::uint32_t cluster,
                                                                      std::error_code& error);
[[nodiscard]] std::optional<register_reply> decode_register_reply(bytes_view datagram, std::uint32_t cluster,
                                                                  std::error_code& error);
/// Whether a datagram is a proposer's question, and not a voter's answer. Reads only its first bytes. A process that
/// has both at one socket uses this to tell them apart.
[[nodiscard]] bool is_register_request(bytes_view datagram) noexcept;

}  // namespace artillery::replication
