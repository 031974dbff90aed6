#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/effects.hpp"
#include "base/codec/cursor.hpp"
#include "fuzz/target.hpp"

// Messages that reach a core one after another.

namespace fuzz {

/// The way in which a message arrives.
enum class way : std::uint8_t {
  datagram,
  accepted_stream,  ///< on a stream that the peer opens first if necessary
  own_stream,       ///< on a stream that the core opened
  accepted_ends,    ///< not at all: the stream of the peer ends
  own_ends          ///< likewise, the one that the core opened
};

/// The input has four bytes before each message: the way and the peer, how much time passes before, and the size.
class conversation {
public:
  static constexpr unsigned peers = 8;

  struct step {
    fuzz::way way = way::datagram;
    unsigned peer = 0;
    artillery::duration after{};
    bytes_view message;
  };

  explicit conversation(bytes_view data) noexcept : in_{data} {}

  [[nodiscard]] bool next(step& into) noexcept {
    if (in_.left() == 0) return false;
    const unsigned how = in_.take<std::uint8_t>();
    into.way = static_cast<fuzz::way>(how / peers % ways);
    into.peer = how % peers;
    const unsigned wait = in_.take<std::uint8_t>();
    into.after = wait == 0 ? artillery::duration{} : std::chrono::milliseconds{1U << wait % wait_steps};
    const auto size = in_.take<std::uint16_t>();
    into.message = in_.take_raw(std::min<std::size_t>(size, in_.left()));
    return !in_.failed();
  }

  static void add(input& to, fuzz::way how, unsigned peer, std::uint8_t wait, bytes_view message) {
    artillery::detail::writer out{to};
    out.put(static_cast<std::uint8_t>(static_cast<unsigned>(how) * peers + peer)).put(wait);
    out.put(static_cast<std::uint16_t>(message.size())).put_raw(message);
  }

private:
  static constexpr unsigned ways = 5;
  static constexpr unsigned wait_steps = 15;  // up to 16 s

  artillery::detail::reader in_;
};

/// The streams of a core under test. `Link` passes the state of a stream to the core, as a driver does.
class streams {
public:
  void open(std::uint64_t number) { own_.push_back({number, false}); }
  void close(std::uint64_t number) {
    std::erase_if(own_, [&](const own& each) { return each.number == number; });
    std::replace(accepted_.begin(), accepted_.end(), number, std::uint64_t{0});
  }

  /// Returns the number of the stream on which a message arrives, or 0.
  template <class Link>
  std::uint64_t carry(const conversation::step& next, Link link) {
    using artillery::link_state;
    std::uint64_t& accepted = accepted_[next.peer];
    if (next.way == way::accepted_stream && accepted == 0) {
      accepted = newest_ += 2;
      link(accepted, link_state::up);
    }
    if (next.way == way::accepted_stream) return accepted;
    if (next.way == way::accepted_ends && accepted != 0) link(std::exchange(accepted, 0), link_state::down);
    if (own_.empty() || (next.way != way::own_stream && next.way != way::own_ends)) return 0;
    own& chosen = own_[next.peer % own_.size()];
    const std::uint64_t number = chosen.number;
    if (next.way == way::own_ends) {
      own_.erase(own_.begin() + static_cast<std::ptrdiff_t>(next.peer % own_.size()));
      link(number, link_state::down);
      return 0;
    }
    if (!std::exchange(chosen.is_up, true)) link(number, link_state::up);
    return std::any_of(own_.begin(), own_.end(), [&](const own& each) { return each.number == number; }) ? number : 0;
  }

private:
  struct own {
    std::uint64_t number;
    bool is_up;
  };

  std::vector<own> own_;
  std::array<std::uint64_t, conversation::peers> accepted_{};  // by peer
  std::uint64_t newest_ = 0;
};

/// Moves the time on, and runs the timers of a core at their deadlines.
template <class Core, class Expire>
void pass(const Core& core, artillery::time_point& now, artillery::duration length, Expire expire) {
  const artillery::time_point end = now + length;
  for (auto due = core.next_deadline(); due && *due <= end; due = core.next_deadline()) {
    now = std::max(now, *due);
    expire();
    const auto next = core.next_deadline();
    check(!next || *next > now, "the next deadline lies in the future");
  }
  now = end;
}

}  // namespace fuzz
