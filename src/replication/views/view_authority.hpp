#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/replication/authority.hpp"
#include "artillery/replication/types.hpp"

// The requests of a replica's core to the authority over its views, and the answers. Requests are effects of the core,
// and answers are its inputs. Both are plain values. So the authority may be a register on voters, a plain register of
// the simulator, or another system.
//
// The authority answers a request at most once: at any later time, in any order, or never. The core then asks again
// under another id. The authority may forget all requests of a replica that has ended.

namespace artillery::replication {

/// Identifies one request until its answer. Ids start at 1, and a process never reuses one.
using question_id = std::uint64_t;

/// Stands for unknown replicas among the readers of a view. It names no replica, so nobody can confirm that its lease
/// has ended. The gate of such a view lasts as long as any lease can.
inline constexpr replica_id unknown_reader{};

/// Returns the replicas that a request concerns. If `unknown_reader` is among them, the result is empty, which means
/// all.
[[nodiscard]] inline std::vector<replica_id> known_of(const std::vector<replica_id>& whom) {
  const bool are_known = std::find(whom.begin(), whom.end(), unknown_reader) == whom.end();
  return are_known ? whom : std::vector<replica_id>{};
}

// --- requests ---

/// Asks which view is the newest that was chosen. Linearizable.
struct authority_read {
  question_id id = 0;

  friend bool operator==(const authority_read&, const authority_read&) noexcept = default;
};

/// Makes `next` (of epoch `expected` + 1) the newest view, if `expected` is still the newest epoch.
struct authority_cas {
  question_id id = 0;
  std::uint64_t expected = 0;
  view next;

  friend bool operator==(const authority_cas&, const authority_cas&) = default;
};

/// R6: asks whether `epoch` is still the newest and this replica is in it. A voter says yes only while the view it
/// accepted last is of `epoch`, and remembers when it last did so. The answer yes needs a majority of voters, each
/// asked for this very request.
struct authority_renew {
  question_id id = 0;
  std::uint64_t epoch = 0;
  /// How long the replica uses the lease; 0: as long as the view allows. A voter may date its yes back accordingly.
  duration length{};

  friend bool operator==(const authority_renew&, const authority_renew&) noexcept = default;
};

/// R8: asks whether a gate may end early. The answer is yes if each voter of a majority
/// - has accepted `chosen_in` or a higher ballot, and
/// - has said yes to none of `whom` for an epoch below `epoch` for at least `quiet`.
///
/// Each voter measures by its own clock, which counts suspended time. The start of its process counts as a yes to
/// everybody. The voters must be asked after this request, not before.
struct authority_quiet {
  question_id id = 0;
  std::uint64_t epoch = 0;
  ballot chosen_in;
  duration quiet{};
  /// Replicas that are not in the view of `epoch`. Empty, or with the `unknown_reader`, it means everybody.
  std::vector<replica_id> whom;

  friend bool operator==(const authority_quiet&, const authority_quiet&) = default;
};

using authority_question = std::variant<authority_read, authority_cas, authority_renew, authority_quiet>;

// --- answers; `id` is that of the request ---

/// Answer to `authority_read`.
struct authority_view {
  question_id id = 0;
  chosen_view newest;
  /// R9: whether the read was made at a ballot above everything that this process proposed before it asked. If so, none
  /// of those proposals can be chosen any more, unless it is `newest`. False if the authority cannot tell.
  bool fences = false;
};

/// Answer to `authority_cas`.
struct authority_cas_done {
  enum class outcome : std::uint8_t {
    chosen,   ///< `next` was chosen; `now` is that view
    refused,  ///< another epoch is in force; `now` is its view, and the proposal will never be chosen
    unknown   ///< it may have been chosen, or may still be
  };
  question_id id = 0;
  outcome what = outcome::unknown;
  std::optional<chosen_view> now;  ///< for `chosen` and `refused`
};

/// Answer to `authority_renew`. If there is no answer, that means neither yes nor no.
struct authority_renewed {
  question_id id = 0;
  bool yes = false;
  bool ignores_length = false;  ///< advisory: a short lease ends no gate earlier with this authority
};

/// Answer to `authority_quiet`. No means "not yet, ask again".
struct authority_quieted {
  question_id id = 0;
  bool yes = false;
};

using authority_answer = std::variant<authority_view, authority_cas_done, authority_renewed, authority_quieted>;

}  // namespace artillery::replication
