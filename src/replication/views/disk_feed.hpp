#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/state_hash.hpp"
#include "replication/chain/log.hpp"
#include "replication/replica_step.hpp"
#include "replication/storage/log_batch.hpp"

namespace artillery::replication {

/// Sends one learner the committed records that the tail has only on its disk (R4, R9). It holds one batch at a time.
/// The tail keeps no records in memory for this learner meanwhile.
class disk_feed {
public:
  enum class outcome : std::uint8_t {
    continues,
    reached_memory,  ///< all records after `sent()` are in memory
    needs_checkpoint
  };

  /// Starts after the learner's last record. `speaks`: the version of its stream. Returns false if the disk cannot
  /// help.
  [[nodiscard]] bool begin(const version& last, std::uint8_t speaks, const log& records) noexcept;
  /// Sends what the learner has room for, and requests the next batch. Do not call it while the stream is congested.
  [[nodiscard]] outcome send(std::uint64_t stream, const log& records, copy_id& next_copy, const replica_step& step);
  [[nodiscard]] bool awaits(copy_id which) const noexcept { return reading_ == which; }
  void take(log_batch batch);
  /// The learner holds the records up to `seq`. Returns false if they were not sent.
  [[nodiscard]] bool confirm(std::uint64_t seq);
  /// Returns the state for the learner's next stream.
  [[nodiscard]] disk_feed after_loss() const;

  [[nodiscard]] std::uint64_t sent() const noexcept { return sent_.seq; }
  [[nodiscard]] std::uint64_t confirmed() const noexcept { return confirmed_; }
  void hash(detail::state_hash& into) const;

private:
  struct sent_frame {
    std::uint64_t last = 0;
    std::size_t weight = 0;
  };

  void send_frame(std::uint64_t stream, const replica_step& step);

  std::uint8_t speaks_ = 0;
  version sent_;
  std::uint64_t confirmed_ = 0;
  std::vector<sent_frame> unconfirmed_;
  std::size_t in_flight_ = 0;  // their weight
  copy_id reading_ = 0;        // the open request; 0: none
  log_cursor cursor_;
  std::vector<record> unsent_;     // the next one comes last
  std::uint64_t last_suffix_ = 0;  // newest record that was sent with a suffix, also on an earlier stream
  bool is_first_batch_ = true;
  bool has_given_up_ = false;
};

}  // namespace artillery::replication
