#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "net/link/link_set.hpp"

namespace artillery::net {

/// One end of a stream with two paths: its own connection, and a channel of a shared link. Pure.
///
/// The link is only a shortcut. Before the own connection carries anything else, it repeats the frames that the link
/// has not confirmed. So it never waits for the link. The receiver takes each frame from the path that is first.
///
/// The ends exchange *notes* on the own connection. An empty frame announces a note, so the stream cannot carry empty
/// frames. Only a peer that has answered on a link gets notes.
class channel_core {
public:
  /// Number of received frames before each attempt to get a channel. A short stream, such as the check of a network
  /// path, never gets one.
  static constexpr std::uint64_t frames_per_attempt = 4;

  /// Frames that the caller must send on the own connection at once.
  using own_frames = std::vector<bytes>;

  /// `received`: number of frames that the stream has received already.
  channel_core(const connection& identity, std::uint64_t received)
      : identity_{identity}, received_{received}, own_received_{received} {}

  /// Returns false if the frame must take the own connection.
  [[nodiscard]] bool send_shared(link_set& links, bytes_view header, std::span<const bytes> body);
  /// Counts a frame for the own connection, which follows the result.
  [[nodiscard]] own_frames send_own();

  /// Takes a frame of the own connection. Returns whether it is the stream's next frame.
  [[nodiscard]] bool receive_own(bytes_view frame);
  /// Returns the stream's next frame, if that has arrived on the link.
  [[nodiscard]] std::optional<bytes> next_shared();
  /// Whether the own connection must pass on nothing, since `next_shared` has earlier frames.
  [[nodiscard]] bool holds_own() const noexcept { return received_ < own_received_; }

  /// Call this if `needs_update`, and when the channel has changed.
  [[nodiscard]] own_frames update(link_set& links, time_point now);
  [[nodiscard]] bool needs_update() const noexcept { return needs_update_; }
  /// Gives up the channel. Call this before the own connection is closed.
  [[nodiscard]] own_frames release(link_set& links);

  [[nodiscard]] const std::optional<channel_id>& channel() const noexcept { return channel_; }
  /// Whether frames may take the link.
  [[nodiscard]] bool is_bound() const noexcept { return is_bound_; }
  [[nodiscard]] bool has_shared_frames() const noexcept { return !arrived_.empty(); }
  /// Whether the peer has broken the protocol. The stream must then end.
  [[nodiscard]] bool is_malformed() const noexcept;

private:
  enum class note_kind : std::uint8_t { offer, resume };
  struct sent_frame {
    std::uint64_t position = 0;  // on the link
    bytes content;
  };

  [[nodiscard]] bool take_note(bytes_view frame);
  [[nodiscard]] own_frames accept(link_set& links, const channel_offer& offer);
  [[nodiscard]] own_frames catch_up();
  void settle(link_core& link, std::uint64_t number);

  connection identity_;
  std::optional<channel_id> channel_;
  std::optional<channel_offer> offered_;
  detail::ring<shared_frame> arrived_;
  detail::ring<sent_frame> unconfirmed_;  // the stream's newest frames
  // Indexes of the next frame: of the stream, and of its own connection.
  std::uint64_t sent_ = 0;
  std::uint64_t own_sent_ = 0;
  std::uint64_t received_;
  std::uint64_t own_received_;
  std::size_t handled_ = 0;  // credit that the link has not got back yet
  bool is_bound_ = false;
  bool is_note_next_ = false;
  bool has_bad_note_ = false;
  bool needs_update_ = false;
};

}  // namespace artillery::net
