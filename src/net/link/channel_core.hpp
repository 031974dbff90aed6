#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "net/link/link_set.hpp"

namespace artillery::net {

/// One end of a stream with two paths: its own connection, and a channel of a shared link. Binds the channel, restores
/// the order of the frames, and decides when the stream has ended. Pure.
///
/// The ends exchange *notes* on the own connection. An empty frame announces a note, so the stream cannot carry empty
/// frames. Only a peer that has answered on a link gets notes.
class channel_core {
public:
  /// Number of received frames before each attempt to get a channel. A short stream, such as the check of a network
  /// path, never gets one.
  static constexpr std::uint64_t frames_per_attempt = 4;

  using note = std::vector<std::byte>;  ///< empty: none

  /// `received`: number of frames that the stream has received already.
  channel_core(const connection& identity, std::uint64_t received) : identity_{identity}, own_received_{received} {}

  /// Returns false if the frame must take the own connection.
  [[nodiscard]] bool send_shared(link_set& links, bytes_view header, std::span<const bytes> body);
  /// Counts a frame for the own connection. Returns the note that must precede it.
  [[nodiscard]] note send_own();

  /// Takes a frame of the own connection. Returns whether it is the stream's next frame.
  [[nodiscard]] bool receive_own(bytes_view frame);
  /// Returns the stream's next frame, if that has arrived on the link.
  [[nodiscard]] std::optional<bytes> next_shared();
  /// Whether the own connection must pass on nothing, since earlier frames took the link.
  [[nodiscard]] bool holds_own() const noexcept { return shared_received_ < shared_awaited_; }
  /// The peer has closed the own connection. Its last frames may still be on the link.
  void own_closed() noexcept { is_own_closed_ = needs_update_ = true; }

  /// Call this if `needs_update`, and when the channel has changed. Returns a note to send.
  [[nodiscard]] note update(link_set& links, time_point now);
  [[nodiscard]] bool needs_update() const noexcept { return needs_update_; }
  /// Gives up the channel. Frames that were sent still arrive.
  void release(link_set& links);

  [[nodiscard]] const std::optional<channel_id>& channel() const noexcept { return channel_; }
  /// Whether frames may take the link.
  [[nodiscard]] bool is_bound() const noexcept { return is_bound_; }
  /// Whether nothing follows the frames that `next_shared` returns now.
  [[nodiscard]] bool has_ended() const noexcept;

private:
  enum class note_kind : std::uint8_t { offer, resume };

  [[nodiscard]] bool take_note(bytes_view frame);

  connection identity_;
  std::optional<channel_id> channel_;
  std::optional<channel_offer> offered_;
  channel_state state_ = channel_state::opening;
  detail::ring<shared_frame> arrived_;
  std::uint64_t own_sent_ = 0;
  std::uint64_t own_received_;
  std::uint64_t shared_sent_ = 0;
  std::uint64_t shared_announced_ = 0;
  std::uint64_t shared_received_ = 0;
  std::uint64_t shared_awaited_ = 0;
  std::size_t handled_ = 0;  // credit that the link has not got back yet
  bool is_bound_ = false;
  bool is_note_next_ = false;
  bool is_own_closed_ = false;
  bool is_malformed_ = false;
  bool needs_update_ = false;
};

}  // namespace artillery::net
