#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "artillery/clock.hpp"
#include "base/state_hash.hpp"

namespace artillery::membership {

/// Tells how long a connection's own frames wait on their way to the peer.
///
/// It gets one-way delays, so the peer's uploads do not count. They include the unknown offset of the two clocks, so
/// only their differences have a meaning. A delay that the smallest window does not cure belongs to the path, or to
/// other traffic. Yielding to it would only starve this link.
class queue_gauge {
public:
  /// The window with which a frame was sent. The present one says nothing about the frame's delay, since the queue of a
  /// larger window takes seconds to drain on a slow path.
  enum class window : std::uint8_t {
    smallest,
    nearly_smallest,
    other,  ///< larger, or not in use
  };

  /// Returns the part of this delay that a smaller window would save.
  [[nodiscard]] duration own_part(duration delay, window sent_with, time_point now);

private:
  /// The delays since a small window has become late.
  struct late_spell {
    time_point began_at;
    duration lowest;
    duration highest;  ///< with the smallest window; a larger one would add its own queue with each spell
  };

  std::optional<duration> lowest_;
  std::optional<late_spell> late_;
  duration tolerated_{};  // the highest delay of the last spell
  time_point tolerated_until_ = time_point::min();
};

/// The frames on one connection whose receipts have not arrived, and how many bytes they may have.
///
/// Nothing overtakes what TCP has taken. So the window holds only what keeps the path busy: it grows while its frames
/// hardly wait, and shrinks when they do. This is the rule of LEDBAT (RFC 6817), except that it does not yield to
/// others.
class send_window {
public:
  [[nodiscard]] bool has_room() const { return unconfirmed_ < size(); }
  [[nodiscard]] bool is_empty() const noexcept { return first_ == frames_.size(); }
  [[nodiscard]] std::size_t piece_size() const;

  /// For a member of an earlier release, which reports no times. With one large message beyond it, this is about what
  /// such a member has in flight itself.
  void use_fixed_size() noexcept { size_ = std::size_t{192} << 10U; }
  void add_message(std::uint64_t number, std::size_t size, time_point now);
  void add_piece(std::size_t size, time_point now);
  /// A receipt also covers all earlier frames. These two return how long it took, or nothing if it is no news.
  std::optional<duration> confirm_message(std::uint64_t number, time_point now) {
    return confirm(&frame::number, number, now);
  }
  std::optional<duration> confirm_pieces(std::uint64_t count, time_point now) {
    return confirm(&frame::pieces, count, now);
  }
  /// The newest confirmed frame has arrived at this time of the peer's clock.
  void note_arrival(time_point there, time_point now);
  [[nodiscard]] bool has_had_receipt() const noexcept { return newest_.has_value(); }

  void hash(detail::state_hash& into) const { into.add(frames_.size() - first_).add(unconfirmed_).add(size_); }

private:
  struct frame {
    std::uint64_t number;  ///< the lowest receipt of a message that covers it
    std::uint64_t pieces;  ///< likewise, of pieces
    std::size_t size;
    std::size_t ahead;  ///< the unconfirmed bytes when it was sent
    time_point sent_at;
  };

  [[nodiscard]] static queue_gauge::window window_of(const frame& sent) noexcept;
  [[nodiscard]] std::size_t size() const;
  std::optional<duration> confirm(std::uint64_t frame::* mark, std::uint64_t value, time_point now);

  std::vector<frame> frames_;  // from `first_` on; unlike a deque, an unused one takes no memory
  std::size_t first_ = 0;
  std::size_t unconfirmed_ = 0;
  std::size_t size_ = 0;  // before the limits apply
  std::uint64_t last_number_ = 0;
  std::uint64_t pieces_ = 0;
  std::optional<frame> newest_;  // of the confirmed frames
  std::size_t untimed_ = 0;      // bytes that were confirmed since the last `note_arrival`
  queue_gauge gauge_;
};

}  // namespace artillery::membership
