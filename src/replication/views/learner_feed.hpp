#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/replication/types.hpp"
#include "replication/chain/links.hpp"
#include "replication/views/checkpoint.hpp"
#include "replication/views/disk_feed.hpp"
#include "replication/views/erased_keys.hpp"
#include "replication/views/lag_meter.hpp"
#include "replication/views/learner_disk.hpp"
#include "replication/views/progress_estimate.hpp"
#include "replication/views/write_throttle.hpp"
#include "replication/wire/peer_settings.hpp"

namespace artillery::replication {

/// What the tail knows of one learner of its view, and how far it has synchronised it.
struct learner_feed {
  enum class phase : std::uint8_t {
    away,        // no stream, or its position is not known yet
    from_disk,   // is receiving records from the log on disk
    waits,       // needs a checkpoint, which begins when all records held here are committed
    checkpoint,  // is receiving a checkpoint, and committed records between its parts
    records      // holds everything up to `position`
  };

  struct sent_records {
    std::uint64_t last = 0;
    std::size_t weight = 0;
  };

  /// Maximum number of checkpoint parts in flight.
  static constexpr std::uint64_t parts_max = 4;

  replica_id id;
  std::uint64_t stream = 0;     // 0: none
  std::uint64_t opened_in = 0;  // the epoch of that stream
  phase state = phase::away;
  time_point since{};  // when it got or lost its stream
  bool congested = false;
  std::uint8_t version = stream_version;  // of its latest stream
  bool lags = false;                      // too far behind: it is no longer synchronised
  value_limit takes{};                    // its limit, as reported on this stream
  std::uint32_t refusals = 0;             // streams in a row that it ended while it was receiving, without progress
  std::uint64_t stood = 0;                // its position when the last of them ended

  // the way from the tail to the learner, which opened the stream above
  outgoing_link path{};     // until the learner has answered
  bool is_reached = false;  // it has answered at its address

  disk_feed disk{};

  // a checkpoint
  std::deque<session_row> sessions;  // still to be sent
  std::size_t next_part = 0;         // of the store: being copied, or next
  std::string next_from;             // where the rest of that part begins
  std::size_t parts = 0;             // number of parts of the store
  std::deque<object> objects;        // of the part copied last: still to be sent
  std::uint64_t copying = 0;         // the copy in progress; 0: none
  std::uint64_t parts_sent = 0;
  std::uint64_t parts_taken = 0;
  erased_keys erased{};  // since the last copy began
  std::uint64_t objects_sent = 0;
  std::uint64_t objects_in_all = 0;  // an estimate

  // records
  std::uint64_t sent = 0;
  std::uint64_t position = 0;
  std::size_t in_flight = 0;        // weight of the frames below
  std::uint64_t told = 0;           // watermark last sent to it
  std::deque<sent_records> frames;  // whose records it does not hold yet
  std::uint64_t synced = 0;         // in a durable chain: newest record on its disk, as reported on this stream

  // its speed
  bool is_saturated = false;               // records wait for room on its stream
  duration probation{};                    // for which it must answer promptly before its promotion
  bool stays_slow = false;                 // it is slow, and was dropped for that or has a slow disk
  std::optional<time_point> slow_since{};  // since when only its disk delays its promotion
  learner_disk its_disk{};                 // as reported on this stream
  time_point receiving_at{};               // when it last reported that a long frame is arriving
  lag_meter delay{};                       // of its records
  time_point near_at{};                    // when it was last near, or received a checkpoint
  progress_estimate progress{};            // of the checkpoint, then of the records
  write_throttle throttle{};

  /// Returns the share of the objects that were copied, from 0 to `all`.
  [[nodiscard]] std::uint32_t copied(std::uint32_t all = 100) const noexcept {
    if (is_fed()) return all;
    // Parts are the better measure while the store grows or shrinks, but an engine has only one.
    constexpr std::size_t many_parts = 100;
    const std::uint64_t share =
        parts >= many_parts ? next_part * all / parts : objects_sent * all / (objects_in_all + 1);
    return static_cast<std::uint32_t>(std::min<std::uint64_t>(share, all - 1));
  }
  /// Whether a short freeze lets it catch up with the record `last`: it lacks little, or only very new records.
  [[nodiscard]] bool is_near(std::uint64_t last, duration freeze_max, time_point now) const noexcept {
    // A learner fetches this much well within a freeze, during which nothing is committed.
    constexpr std::uint64_t few_records = 256;
    constexpr std::size_t few_bytes = std::size_t{1} << 20U;
    const bool lacks_little = position + few_records > last && in_flight <= few_bytes && !is_saturated;
    return is_fed() && (lacks_little || delay.is_below(freeze_max / 4, now));
  }
  [[nodiscard]] bool interleaves() const noexcept { return version >= stream_version_with_interleaving; }
  [[nodiscard]] bool is_fed() const noexcept { return state == phase::records; }
  /// Whether it has yet to confirm a part of a checkpoint that has begun.
  [[nodiscard]] bool is_copying() const noexcept { return state == phase::checkpoint || parts_taken < parts_sent; }
  [[nodiscard]] bool is_to_be_reached() const noexcept { return !is_reached && stream != 0; }
  [[nodiscard]] bool takes_parts() const noexcept { return !congested && parts_sent - parts_taken < parts_max; }
  /// Whether the log must keep the records after `position` for it.
  [[nodiscard]] bool has_claim() const noexcept {
    return state == phase::records || state == phase::checkpoint || (state == phase::away && position > 0);
  }
  void sends(std::size_t count, std::size_t weight) {
    sent += count;
    in_flight += weight;
    frames.push_back({sent, weight});
  }
  /// It holds the records up to `seq`.
  void confirmed(std::uint64_t seq) {
    position = std::max(position, seq);
    for (; !frames.empty() && frames.front().last <= position; frames.pop_front()) in_flight -= frames.front().weight;
  }
  /// Its stream is gone. Its position is kept for the next one, except during a checkpoint: an incomplete one is
  /// useless.
  void lost(time_point now) {
    const std::uint64_t stands = state == phase::checkpoint ? 0 : position;
    *this = {.id = id,
             .since = now,
             .lags = lags,
             .refusals = refusals,
             .stood = stood,
             .path = path,
             .is_reached = is_reached,
             .disk = disk.after_loss(),
             .sessions = {},
             .next_from = {},
             .objects = {},
             .position = stands,
             .frames = {}};
  }
};

/// A node that asks to join and is not admitted yet.
struct candidate {
  member who;
  time_point heard_at;
  bool has_served = false;  ///< its process was a replica before, under another name
};

}  // namespace artillery::replication
