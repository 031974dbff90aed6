#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string_view>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "artillery/detail/enum_names.hpp"
#include "artillery/effects.hpp"

namespace artillery::sim {

/// Identifies a host of a world. Hosts are numbered from 0, in the order in which they were added.
using host = std::size_t;

/// Deprecated name of `trace_event`. The type keeps this name, because existing programs may forward-declare it.
struct happening {
  /// What has happened. The comments name the members that are set.
  enum class kind : std::uint8_t {
    start,      ///< the program on `where` starts or restarts
    datagram,   ///< the datagram `message` from `other` arrives
    lost,       ///< a datagram from `where` to `other` is lost
    frame,      ///< the frame `message` from `other` arrives on the stream `on`
    link,       ///< the stream `on`, to or from `other`, changes to `state`
    completed,  ///< a `persist` call has completed
    timer,      ///< the deadline of the program on `where` is reached
    call,       ///< the user calls the program (`world::call`)
    crash,      ///< the process on `where` is killed
    power_off,  ///< the machine `where` loses its power
    pause,      ///< the process on `where` is stopped
    resume,     ///< that process continues
    suspend,    ///< the machine `where` is suspended
    wake,       ///< that suspension ends
    cut,        ///< the link from `where` to `other` is blocked
    uncut,      ///< that link is open again
    /// Deprecated name of `uncut`.
    mend = uncut,
    hold,  ///< traffic from `where` to `other` is delayed
    /// Deprecated name of `hold`.
    clog = hold,
    release,  ///< that traffic is let through
    /// Deprecated name of `release`.
    unclog = release,
    partition,  ///< all links between `side` and the other hosts are blocked, except those of the bridge `other`
    heal,       ///< all links are open again
    note        ///< the user recorded `text` and `value` (`world::note`)
  };

  kind what = kind::start;              ///< selects the members that count
  time_point at = {};                   ///< true time of the event
  host where = 0;                       ///< the host that the event is about
  std::optional<host> other = {};       ///< not set if no other host is involved, or if it is unknown
  connection on = {};                   ///< the stream, for `frame` and `link`
  link_state state = link_state::down;  ///< for `link`
  bytes_view message = {};              ///< for `datagram` and `frame`
  std::span<const host> side = {};      ///< for `partition`
  std::string_view text = {};           ///< for `note`
  std::uint64_t value = 0;              ///< for `note`
};

/// A trace event, as reported by `world::watch`. It describes an input that a program is about to receive, or an action
/// of the network or the user. The kind of the event determines which fields are set. Views in a trace event are valid
/// only during the call.
using trace_event = happening;

/// Receives each trace event: see `world::watch`.
using watcher = std::function<void(const trace_event&)>;

/// Returns the name of an enumerator.
template <class = void>
[[nodiscard]] constexpr std::string_view to_string(detail::enumerator_of<trace_event::kind> value) noexcept {
  return value.name;
}

}  // namespace artillery::sim
