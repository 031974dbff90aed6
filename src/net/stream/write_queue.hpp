#pragma once

#include <array>
#include <cstddef>
#include <deque>
#include <span>

#include "artillery/bytes.hpp"

namespace artillery::net {

/// The frames that wait to be sent on one link. Pure: writes to no socket.
///
/// Lengths, headers and small slices are copied one after another into batch buffers: a copy costs less than a further
/// piece of a gathering write. So are medium slices while the queue is short. All others are shared.
class write_queue {
public:
  static constexpr std::size_t pieces_max = 64;  ///< pieces in one write (the limit of Asio's gathering writes)
  static constexpr std::size_t write_size_max = std::size_t{256} << 10U;
  static constexpr std::size_t copied_size_max = 256;
  static constexpr std::size_t medium_size_max = 2048;

  /// Appends a frame made of these parts, preceded by its length.
  void push(bytes_view header, std::span<const bytes> body);

  /// Number of bytes not written yet.
  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  [[nodiscard]] bool empty() const noexcept { return size_ == 0; }

  /// Sets `pieces` to the front of the queue, for one write. Returns how many were set. They stay valid until
  /// `consume`.
  std::size_t gather(std::array<bytes_view, pieces_max>& pieces) const noexcept;
  /// Returns the whole queue if it is one piece of a batch buffer. Otherwise the result is empty.
  [[nodiscard]] bytes_view only_piece() const noexcept { return segments_.empty() ? last_piece() : bytes_view{}; }
  /// Removes the first `count` bytes, which have been written.
  void consume(std::size_t count) noexcept;
  void clear() noexcept;

private:
  struct segment {
    bytes owner;      // keeps the memory alive
    bytes_view view;  // the part not written yet
  };
  void copy(bytes_view part);
  void end_piece();
  [[nodiscard]] bytes_view last_piece() const noexcept {
    return last_begins_ == batch_used_ ? bytes_view{}
                                       : bytes_view{batch_.data() + last_begins_, batch_used_ - last_begins_};
  }

  bytes_buffer batch_;
  std::size_t last_begins_ = 0;  // in `batch_`: the piece that follows all segments, and still grows
  std::size_t batch_used_ = 0;
  std::size_t size_ = 0;
  std::deque<segment> segments_;
};

}  // namespace artillery::net
