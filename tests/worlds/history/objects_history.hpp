#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/replication/command.hpp"
#include "artillery/replication/queries.hpp"
#include "artillery/replication/transaction.hpp"

/// Transactions, commands, scans, sessions and watches as their callers saw them, and the judge of such a history. Any
/// harness may create one. All times are of one clock. The chain must be empty when the history begins.
namespace artillery::sim {

/// One call and its answer. The judge recognises a write of unknown outcome by its changes. So give each put a unique
/// value, and combine each `set_lifetime` with such a put.
struct objects_call {
  enum class kind : std::uint8_t {
    write,          ///< a plain put or erase without a condition: `changes` has this one operation
    transaction,    ///< `changes`; answer: `succeeded`, `numbers`
    command,        ///< `name`, `argument`; answer: `value`
    erase_range,    ///< one batch of `range`; answer: `count`
    open_session,   ///< `time_to_live`; answer: `session`
    renew_session,  ///< `session`
    close_session,  ///< `session`
    finish_upload,  ///< `changes` has one put, whose value is ignored: the chain chooses the descriptor
    other_write,    ///< changes no object, such as a piece of an upload
    get,            ///< `keys`; answer: `objects`
    scan,           ///< `range`, `page`, `last_key`; answer: `objects`, `has_more`
    count           ///< `range`, with at most `scan_options::limit_max` objects; answer: `count`
  };
  enum class outcome : std::uint8_t {
    unknown,   ///< no answer, or `errc::outcome_unknown`: a write may take effect at any later time
    answered,  ///< with a result, or with a `refusal` that depends on the objects
    failed     ///< with any other error: nothing has happened
  };

  kind what = kind::transaction;
  time_point invoked_at{};
  time_point completed_at = time_point::max();
  outcome came_to = outcome::unknown;

  // --- the call ---
  replication::transaction changes{};
  std::string name{};
  bytes argument{};
  std::vector<bytes> keys{};
  replication::key_range range{};
  replication::scan_options page{};
  std::optional<bytes> last_key{};  ///< of the page before; not set for the first page
  bool is_strong = true;            ///< false: a read that may be stale. Leave out results that are not committed
  duration time_to_live{};
  replication::session_id session = replication::session_id::none;

  // --- the answer ---
  /// The `version` of a write, or the `as_of` of a read. It may be none for a refusal, which is then not judged.
  replication::version position{};
  std::error_code refusal{};  ///< `not_a_number`, `number_overflow`, `session_ended`, `command_failed` and the like
  bool succeeded = false;
  std::vector<std::int64_t> numbers{};
  bytes value{};
  std::vector<replication::entry> objects{};
  bool has_more = false;  ///< the page has a cursor
  std::uint64_t count = 0;

  [[nodiscard]] bool is_write() const noexcept { return what < kind::get; }
};

/// Everything that one watch reported. A watch that resumes at its position may continue the same record.
struct recorded_watch {
  replication::key_range range{};
  replication::version after{};
  std::vector<replication::change_batch> batches{};
};

/// A committed change, and a time at which the head had certainly made it.
struct logged_change {
  replication::change what{};  ///< only `key`, `value` and `version` count
  time_point seen_at{};
};

struct objects_history {
  std::vector<objects_call> calls{};
  /// All committed changes of all keys that are not reserved, in the order of the chain's log, up to the newest
  /// position in any answer. One watch over all keys provides them. Add that watch to `watches`, too.
  std::vector<logged_change> log{};
  std::vector<recorded_watch> watches{};
  /// The commands of the replicas. The judge runs them again, so they must be deterministic.
  replication::command_map commands{};
  std::size_t value_size_max = std::numeric_limits<std::size_t>::max();  ///< of the replicas

  /// Maximum drift of the replicas' clocks against the history's clock, in parts per million.
  std::uint32_t drift_ppm = 1000;
  /// From this time up to `ended_at` the chain accepted writes, so objects must expire in time. Not set: not judged.
  /// If it is set, `calls` must have every renewal of a session.
  std::optional<time_point> calm_from{};
  time_point ended_at{};
  /// Maximum time from the end of a lifetime until `logged_change::seen_at`.
  duration late_max = std::chrono::seconds{1};
};

struct objects_verdict {
  std::optional<std::string> violation{};  ///< the first one, in words
  std::uint64_t writes = 0;                ///< answered writes that were judged
  std::uint64_t reads = 0;                 ///< reads, pages and counts that were judged
  std::uint64_t unknown_applied = 0;       ///< writes of unknown outcome that took effect
  std::uint64_t expired = 0;               ///< objects that the chain erased by itself
  std::uint64_t changes_watched = 0;
};

/// Replays the log through a reference model, and checks that
/// - each answer is that of the model at the answer's position, and the positions agree with real time,
/// - each change in the log is the whole effect of one call or an expiry, and no call takes effect twice,
/// - each watch reported exactly the changes of its range, once and in order,
/// - no object expired early, and none expired late while the chain was calm.
[[nodiscard]] objects_verdict judge_objects(const objects_history& seen);

}  // namespace artillery::sim
