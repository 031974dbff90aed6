#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "artillery/replication/log_types.hpp"
#include "artillery/replication/view.hpp"
#include "log/jobs.hpp"

namespace artillery::replication::machines {

struct state_digest {
  std::uint64_t index = 0;
  std::uint64_t value = 0;
};

/// Whether a node that waits for a comparison can expect a digest of this one.
enum class digest_offer : std::uint8_t { none, soon, ready };

/// What a node knows of the newest term (L11).
struct term_report {
  std::uint64_t number = 0;
  bool has_ended = false;
  node_id successor{};        ///< preferred as the next leader
  bool is_candidate = false;  ///< the sender is

  friend bool operator==(const term_report&, const term_report&) noexcept = default;
};

/// L14: what decides whether an entry may be skipped. A follower sends it, too.
struct skip_report {
  std::uint64_t checked_in = 0;  ///< as in `machine_report`
  std::uint64_t version = 0;     ///< of the `log_skips` that the node has recorded, and obeys
  std::uint64_t mark = 0;        ///< a hash of their entries; 0: none
  std::uint64_t has = 0;         ///< newest entry in its state machine or its snapshot
  std::uint64_t may_have = 0;    ///< likewise, with those of a call whose outcome is not known
  std::uint64_t stopped_at = 0;  ///< see `log_status`
};

/// What a node tells the others about its copy.
struct machine_report {
  static constexpr std::size_t digests_max = 4;
  static constexpr std::size_t problem_size_max = 1000;
  static constexpr std::uint64_t no_limit = UINT64_MAX;

  member self{};
  std::uint64_t log = 0;
  std::uint64_t checked_in = 0;  ///< epoch of the view in which it has checked its position
  machine_state state = machine_state::unknown;
  bool has_directory = false;
  std::uint64_t first = 1;  ///< of its journal, after all known damage
  std::uint64_t last = 0;
  std::uint64_t stored = 0;  ///< newest entry that outlasts a power cut
  std::uint64_t applied = 0;
  std::uint64_t allows = no_limit;  ///< newest index that may be appended
  std::uint64_t needs = 0;          ///< it will ask for the entries from this one on; 0: none
  std::uint64_t kept_from = 1;
  std::vector<state_digest> digests{};
  std::string problem{};

  bool is_of_0_3 = false;    ///< that release does not send the following fields; the first two are derived for it
  bool is_behind = false;    ///< its journal ends before the window
  bool can_apply = false;    ///< its machine will apply a new entry without the help of another node
  bool is_adopting = false;  ///< L12: it is about to begin the log with its state
  digest_offer offer = digest_offer::none;
  std::uint64_t digest_version = 0;
  std::uint64_t compares_from = no_limit;  ///< it waits for a digest of this index or a later one
  std::uint64_t hashes_at = 0;             ///< index of the digest that it is computing; 0: none
  std::uint64_t digest_millis = 0;         ///< see `digest_schedule::cost`
  std::uint64_t outvoted_at = 0;
  term_report term{};
  /// L13: the message then omits all that could make it count, also at a node of release 0.3.
  bool is_follower = false;
  bool has_machine = false;
  bool has_blocking_digest = false;  ///< with writers, it then computes none for a follower
  std::uint64_t replicas_min = 0;    ///< of its node; 0: unknown
  snapshot_tag offers{};             ///< the stored snapshot, if it would send it
  snapshot_tag receives{};           ///< the snapshot of which it has stored a part

  // Release 0.4 does not send these.
  snapshot_tag copy_of{};      ///< see `witnesses`; none: its state machine is no copy
  std::uint64_t meets_at = 0;  ///< it asks all nodes for a digest of this index; 0: none
  bool is_contested = false;   ///< see `digest_check::is_contested`

  std::optional<skip_report> skips{};  ///< release 0.5 does not send it

  [[nodiscard]] std::uint64_t skip_mark() const noexcept { return skips ? skips->mark : 0; }
  [[nodiscard]] duration digest_cost() const noexcept {
    constexpr std::uint64_t millis_max = 86'400'000;  // keeps the multiples of a cost in range
    return std::chrono::milliseconds{std::min(digest_millis, millis_max)};
  }
};

/// A request or a reply between two logs (docs/internals/register-and-log-formats.md).
struct peer_message {
  enum class kind : std::uint8_t {
    report = 0,    // as a reply also: it does not have what was asked for; with `index`: see `change_watch`
    entries = 1,   // request: `index`; reply: `batches`
    snapshot = 2,  // request: the lowest `index`, and `snapshot` and `offset` to continue; reply: these two and `piece`
    damaged = 3,   // request: `snapshot` has failed its check
    preparing = 4  // reply: ask for the snapshot again soon
  };

  kind what = kind::report;
  machine_report from{};
  std::uint64_t index = 0;
  snapshot_info snapshot{};
  std::uint64_t offset = 0;
  bytes piece{};
  std::vector<batch> batches{};
  // Release 0.3 does not send these.
  std::uint64_t length = 0;       ///< of the piece that is asked for; in a reply: of the largest one. 0: any
  std::uint32_t held_micros = 0;  ///< time between the request and its reply, at the donor
  // Release 0.5 does not send this.
  std::uint64_t hole_bytes = 0;  ///< with a piece: the zeros of the whole snapshot that take no space at the donor
};

[[nodiscard]] bytes encode_peer_message(const peer_message& message);
/// The result shares the memory of `in`.
[[nodiscard]] std::optional<peer_message> decode_peer_message(const bytes& in);

}  // namespace artillery::replication::machines
