#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace artillery::sim {

/// One event that may happen next in a small set-up. The set-up defines what the numbers mean. They mean the same in
/// all states with the same hash.
struct explore_choice {
  enum class kind : std::uint8_t {
    deliver,    ///< the first message in transit in one direction of a stream, or one datagram
    step,       ///< a node continues what it began: a flush, or the next step of a read
    expire,     ///< time advances to a node's deadline while nothing else is in progress
    ask,        ///< a client issues its next operation
    hasten,     ///< a node's deadline passes while messages are in transit
    lose,       ///< a datagram is lost
    duplicate,  ///< a datagram is duplicated
    cut,        ///< a stream breaks, and loses all or some of the messages in transit on it
    crash,      ///< a node crashes
    restart     ///< a node starts again, without its former state
  };

  kind what = kind::deliver;
  std::uint8_t place = 0;
  std::uint8_t first = 0;
  std::uint8_t second = 0;

  friend constexpr bool operator==(const explore_choice&, const explore_choice&) noexcept = default;
};

inline constexpr std::size_t explore_kinds = 10;
inline constexpr std::array<std::string_view, explore_kinds> explore_kind_names{
    "deliver", "step", "expire", "ask", "hasten", "lose", "duplicate", "cut", "crash", "restart"};

}  // namespace artillery::sim
