#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <system_error>

#include "artillery/clock.hpp"
#include "artillery/effects.hpp"
#include "artillery/replication/store.hpp"
#include "artillery/replication/types.hpp"
#include "replication/chain/call_effects.hpp"
#include "replication/chain/durability.hpp"
#include "replication/log_format/window.hpp"
#include "replication/model/query.hpp"
#include "replication/storage/log_batch.hpp"
#include "replication/store/direct_store.hpp"
#include "replication/views/view_authority.hpp"

// What a replica's core needs from its driver in each step, and what it passes back.

namespace artillery::replication {

/// Identifies a user's call until it is answered.
using request_id = std::uint64_t;

/// Identifies the copy of one part of the store until its result arrives.
using copy_id = std::uint64_t;

/// Objects of the store that are to be copied.
struct copy_request {
  copy_id which = 0;
  std::size_t part = 0;
  std::string from;  ///< see `store::copy_range`
  std::uint64_t watermark = 0;
};

/// Receives the effects of a replica's core.
class core_effects : public effects<event>, public call_effects {
public:
  /// Reports the outcome of `core::read`. On an error, ignore the result.
  virtual void answer(request_id request, std::error_code error, const read_result& result) = 0;
  /// Reports the result of `core::query`. Errors come by `answer`.
  virtual void answer_query(request_id /*request*/, query_result&& /*result*/) {}
  /// Reports the outcome of `core::change`.
  virtual void changed(request_id request, std::error_code error) = 0;
  /// Sends a request to the authority over the views. `answered` may follow. Only a core that was started calls this.
  virtual void ask(const authority_question& question) = 0;
  /// Only with a disk: writes this item there, after all earlier ones. `core::synced` reports the progress.
  virtual void keep(const kept_item& /*what*/) {}
  /// Only with a disk: measures its space. `core::measured` follows as a later input.
  virtual void measure_disk() {}
  /// Passes the next item of the backup that `core::begin_backup` began: an epoch, a `kept_copy`, then parts and
  /// records, and at last a `kept_copied`.
  virtual void back_up(const kept_item& /*what*/) {}
  /// The backup cannot be completed. No item follows.
  virtual void backup_failed(std::error_code /*why*/) {}
  /// Copies objects of the store, as they are at this call. `core::copied` follows as a later input.
  virtual void copy(const copy_request& /*what*/) {}
  /// Reads records from the log on disk. `core::log_read` follows as a later input. Returns false if there is no log.
  [[nodiscard]] virtual bool read_log(const log_request& /*what*/) { return false; }
  /// Only with `storage::engine`: makes everything durable that is committed now. `core::copied` follows as a later
  /// input, without objects.
  virtual void sync_engine(copy_id /*which*/) {}
  /// Only while a log is attached: a change of its window is committed. Those that a checkpoint brings are skipped.
  virtual void log_committed(const machines::window_bounds& /*bounds*/,
                             const std::optional<machines::batch>& /*appended*/) {}
  /// Only while a log is attached: another node calls. `core::reply` follows as a later input. `caller` is never 0.
  virtual void called(std::uint64_t /*caller*/, const bytes& /*request*/) {}
  /// Logs a warning.
  virtual void warn(const std::string& /*text*/) {}
  /// Returns the time at this call. The last step of a strong read must not use a time sampled before the read.
  [[nodiscard]] virtual time_point sample_clock() = 0;
};

/// Context of one step of the core.
struct step_context {
  time_point now;
  store& objects;
  core_effects& out;
  /// The same store for writes that are not in the log yet. It may throw `store_failure`. If null, `objects` is used.
  store* for_new_writes = nullptr;
  /// The same store, if it is the replica's own. Either all steps of a core have it, or none.
  direct_store* direct = nullptr;
};

}  // namespace artillery::replication
