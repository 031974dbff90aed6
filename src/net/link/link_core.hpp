#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "base/codec/cursor.hpp"
#include "base/ring.hpp"

namespace artillery::net {

/// A frame that has arrived on a shared link.
struct shared_frame {
  std::uint64_t index = 0;  ///< within its stream
  bytes content;
};

enum class channel_state : std::uint8_t {
  opening,  ///< the peer has not answered yet
  open,
  closed  ///< by the peer, or with the link
};

/// One end of a shared link: its channels, their credit, and the next batch. Pure.
///
/// No frame ever waits for credit. The link declines it, and its stream uses its own connection.
class link_core {
public:
  /// A larger frame is worth a system call, and is not copied.
  static constexpr std::size_t frame_size_max = std::size_t{4} << 10U;
  /// Bytes of a channel that its receiver has not handled. Part of the wire format.
  static constexpr std::size_t channel_bytes_max = std::size_t{32} << 10U;
  /// Bytes of all channels that the peer has not confirmed. No frame waits behind more.
  static constexpr std::size_t link_bytes_max = std::size_t{64} << 10U;
  /// Number of channels above which an end opens no more. It accepts twice as many.
  static constexpr std::size_t channels_max = 4096;
  /// Number of frames that are declined after a lack of credit, or after a trial that saved too few writes.
  static constexpr std::uint32_t declined_frames = 1024;
  /// Likewise after a large frame, since each change of the path repeats the unconfirmed frames.
  static constexpr std::uint32_t declined_after_large = 16;
  static constexpr std::uint32_t trial_batches = 64;
  static constexpr std::uint32_t trial_savings_min = trial_batches;
  /// Time for which a confirmation waits for a batch.
  static constexpr duration confirm_delay_max = std::chrono::milliseconds{10};
  /// Without a confirmation for this time and a round trip, the link is stalled. A question and its answer may both
  /// wait so long, which failure detectors must not notice.
  static constexpr duration stall_timeout = std::chrono::milliseconds{40};

  /// Returns the credit that a frame takes.
  [[nodiscard]] static constexpr std::size_t cost_of(std::size_t length) noexcept { return length + 32; }

  explicit link_core(bool has_dialed) noexcept : next_channel_{has_dialed ? 1U : 2U} {}

  // --- for streams: a channel is valid from `open` or `claim` until `release` ---

  [[nodiscard]] std::optional<std::uint64_t> open();
  /// Takes a channel that the peer has opened, and gives the peer its first credit.
  [[nodiscard]] bool claim(std::uint64_t number);
  /// Decides whether the channel's next frame takes the link.
  [[nodiscard]] bool admits(std::uint64_t number, std::size_t length);
  /// Adds an admitted frame to the next batch. It has arrived when `confirmed` reaches the result.
  [[nodiscard]] std::uint64_t send(std::uint64_t number, std::uint64_t index, bytes_view frame);
  [[nodiscard]] std::uint64_t confirmed() const noexcept { return confirmed_; }
  /// Whether streams must repeat their unconfirmed frames on their own connections.
  [[nodiscard]] bool is_stalled() const noexcept { return is_stalled_; }
  /// Moves the frames that have arrived to `into`.
  channel_state fetch(std::uint64_t number, detail::ring<shared_frame>& into);
  /// Returns the credit of handled frames. It usually travels with the channel's next frame.
  void give_credit(std::uint64_t number, std::size_t credit);
  void release(std::uint64_t number);

  // --- for the connection: `changed` gets the channels that must call `fetch` ---

  /// Returns false if the batch is malformed.
  [[nodiscard]] bool receive(bytes_view batch, time_point now, std::vector<std::uint64_t>& changed);
  void end(std::vector<std::uint64_t>& changed);
  [[nodiscard]] bool has_batch() const noexcept { return !batch_.empty() && !has_ended_; }
  void take_batch(std::vector<std::byte>& into, time_point now);
  void expire(time_point now, std::vector<std::uint64_t>& changed);
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;
  /// Causes traffic on the link, and declines the next frame of each channel. So no firewall forgets a connection, and
  /// one with a retired key ends.
  void keep_alive();

  [[nodiscard]] bool has_ended() const noexcept { return has_ended_; }
  [[nodiscard]] bool awaits_answer() const noexcept { return unanswered_ != 0 || sent_ != confirmed_; }
  [[nodiscard]] std::size_t channels() const noexcept { return channels_.size(); }

private:
  enum class record : std::uint8_t { frame, credit, open, opened, close, confirm };
  struct channel {
    channel_state state = channel_state::opening;
    bool is_claimed = false;
    bool is_reported = false;  // in `changed`, since the last `fetch`
    std::uint32_t declines = 0;
    std::size_t credit = 0;
    std::size_t peer_credit = 0;
    std::size_t owed = 0;  // credit that the peer has not been sent yet
    std::uint64_t last_batch = 0;
    std::vector<shared_frame> arrived{};
  };

  detail::writer put(record kind, std::uint64_t number);
  [[nodiscard]] bool receive_record(detail::reader& in, std::vector<std::uint64_t>& changed);
  [[nodiscard]] bool receive_frame(detail::reader& in, channel* to);
  [[nodiscard]] bool accept(std::uint64_t number);
  void confirm();
  void note_confirmation(time_point now);

  std::map<std::uint64_t, channel> channels_;
  std::uint64_t next_channel_;
  std::vector<std::byte> batch_;
  std::uint64_t batch_number_ = 1;  // counts only batches with frames
  std::uint32_t senders_ = 0;       // channels with frames in this batch
  std::uint32_t savings_ = 0;       // writes saved in this trial
  std::uint32_t declines_ = 0;
  std::uint64_t sent_ = 0;  // cost of all frames
  std::uint64_t confirmed_ = 0;
  std::size_t unconfirmed_ = 0;  // received
  std::size_t unanswered_ = 0;   // calls of `open`
  std::optional<time_point> confirms_at_;
  std::optional<time_point> stalls_at_;
  std::optional<time_point> timed_since_;  // when frames left while no others were unconfirmed
  std::optional<duration> round_trip_;     // the shortest
  bool is_stalled_ = false;
  bool has_ended_ = false;
};

}  // namespace artillery::net
