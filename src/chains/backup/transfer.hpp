#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/effects.hpp"
#include "artillery/replication/types.hpp"

// The two cores that carry the backup of a chain from a replica to another node
// (docs/internals/register-and-log-formats.md).

namespace artillery::chains {

inline constexpr std::size_t backup_frame_size_max = std::size_t{1} << 20U;
/// Number of frames that may be sent before the receiver has stored the first of them.
inline constexpr std::size_t backup_frames_max = 4;
inline constexpr duration backup_answer_timeout = std::chrono::seconds{3};
/// Either side ends a transfer after this time without a frame that it waits for.
inline constexpr duration backup_progress_timeout = std::chrono::seconds{50};

/// Returns the number of the chain, if this first frame of a stream requests a backup.
[[nodiscard]] std::optional<std::uint64_t> decode_backup_request(bytes_view frame, std::uint32_t cluster) noexcept;

/// How a backup has ended. The members are those of `replication::backup_info`.
struct backup_outcome {
  std::error_code error{};
  std::int64_t begun_at = 0;
  replication::version last{};
  std::uint64_t objects = 0;
  std::uint64_t bytes = 0;
};

/// Answers the request on one accepted stream.
class backup_sender {
public:
  enum class event : std::uint8_t { requested, piece_sent, closed };

  explicit backup_sender(time_point now) noexcept : deadline_{now + backup_answer_timeout} {}

  /// Takes the first piece after `requested`, and each further one after `piece_sent`.
  void send(bytes piece, time_point now, effects<event>& out);
  void end(const backup_outcome& how, time_point now, effects<event>& out);

  void receive(const connection& from, const bytes& frame, time_point now, effects<event>& out);
  void link(const connection& which, link_state became, time_point now, effects<event>& out);
  void expire(time_point now, effects<event>& out);
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept { return deadline_; }

private:
  void send_frames(effects<event>& out);
  void close(effects<event>& out);

  std::optional<connection> peer_;
  std::optional<bytes> unsent_;
  std::size_t in_flight_ = 0;
  std::optional<time_point> deadline_;  // none after `closed`
};

/// Requests a backup from the replicas of a chain, one after another, until one of them begins to send.
class backup_receiver {
public:
  /// A piece, which `take_next` must follow, or the end.
  struct event {
    bytes piece{};
    std::optional<backup_outcome> end{};
  };

  /// The last of `replicas` is tried first: the tail has the least work with writes.
  backup_receiver(std::uint32_t cluster, std::uint64_t chain, std::vector<endpoint> replicas)
      : cluster_{cluster}, chain_{chain}, untried_{std::move(replicas)} {}

  void take_next(time_point now, effects<event>& out);

  void receive(const connection& from, const bytes& frame, time_point now, effects<event>& out);
  void link(const connection& which, link_state became, time_point now, effects<event>& out);
  void expire(time_point now, effects<event>& out);
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;

private:
  void give_up_replica(std::error_code why, time_point now, effects<event>& out);
  void finish(const backup_outcome& how, effects<event>& out);

  std::uint32_t cluster_;
  std::uint64_t chain_;
  std::vector<endpoint> untried_;
  std::uint64_t stream_ = 0;
  std::deque<bytes> pieces_;  // the first one was delivered
  std::uint64_t size_ = 0;
  std::optional<backup_outcome> end_;
  time_point deadline_{};  // the first one starts the transfer
};

}  // namespace artillery::chains
