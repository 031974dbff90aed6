#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "artillery/sim.hpp"
#include "sim/network.hpp"
#include "sim/timeline.hpp"

namespace artillery::sim {

/// Frames that a stream's sender holds back, because the link is cut or too slow.
struct stream_backlog {
  std::deque<bytes> frames;
  std::size_t size = 0;
  bool is_congested = false;      // and its program has been notified
  bool is_draining = false;       // a `stream_drain` is scheduled
  time_point way_is_free_from{};  // when everything sent so far has left
};

/// One end of a stream, as its host sees it.
struct stream_end {
  host peer = 0;
  std::uint32_t peer_life = 0;
  std::uint64_t peer_number = 0;
  endpoint peer_endpoint;
  time_point last_arrival{};  // of frames sent by this end: they do not overtake each other
  std::unique_ptr<stream_backlog> backlog{};
  std::optional<time_point> gives_up{};  // when this end stops waiting for an answer
  bool over = false;                     // nothing sent from now on arrives; `link(down)` is on its way
};

/// Carries datagrams and framed streams between hosts, as events on the timeline. It never calls a program. A stream
/// delivers frames in order and at most once.
class transport_layer {
public:
  transport_layer(timeline& time, std::uint64_t seed, const link_faults& faults)
      : time_{time}, network_{seed, faults} {}

  /// Throws if the address is taken.
  host add(const endpoint& at);
  [[nodiscard]] const endpoint& address(host which) const noexcept { return hosts_[which].at; }
  [[nodiscard]] std::optional<host> host_at(const endpoint& at) const;
  /// Returns the incarnation of the host's process, to which events are addressed.
  [[nodiscard]] std::uint32_t life_of(host which) const noexcept { return hosts_[which].life; }
  /// Creates an event for the present incarnation of a host.
  [[nodiscard]] event event_for(host which, event_kind kind, std::uint64_t number) const;
  void listen(host which) noexcept { hosts_[which].port = port_state::listens; }
  /// Closes all sockets of a process that ends. `silent`: the other ends are not notified.
  void close_all(host which, bool silent);
  void next_life(host which, bool goes_dark) noexcept;
  [[nodiscard]] bool is_out_of_descriptors(host which) const noexcept { return hosts_[which].is_out_of_descriptors; }
  void set_out_of_descriptors(host which, bool is_out) noexcept { hosts_[which].is_out_of_descriptors = is_out; }

  void send_datagram(host from, const connection& to, bytes message);
  void open_stream(host from, std::uint64_t number, const endpoint& to);
  void send_frame(host from, std::uint64_t number, bytes message);
  void close_stream(host from, std::uint64_t number);
  /// Returns the host at the other end of a stream, or nothing if the stream is closed here.
  [[nodiscard]] std::optional<host> peer_of(host which, std::uint64_t number) const;
  /// Removes a stream when its program learns of the end. Returns false if it was closed already.
  bool remove_stream(host which, std::uint64_t number) { return hosts_[which].streams.erase(number) != 0; }
  /// These two handle the events `stream_timeout` and `stream_drain`.
  void give_up_stream(host from, std::uint64_t number);
  void continue_draining(host from, std::uint64_t number);

  [[nodiscard]] sim::network& network() noexcept { return network_; }
  void set_faults(const link_faults& faults);
  void set_faults(host from, host to, const link_faults& faults);
  void swap_addresses(host one, host other, duration streams_break_after);
  void set_stream_timeout(duration timeout) noexcept { stream_timeout_ = timeout; }
  void set_stream_limits(const stream_limits& limits) noexcept { stream_limits_ = limits; }
  /// Ends the hold of a link, and schedules what it kept back.
  void release(host from, host to);
  void release_stalled(host from);
  /// Ends all cuts and holds.
  void heal();

private:
  enum class port_state : std::uint8_t {
    listens,
    refuses,
    dark  // powered off: it does not even refuse connections
  };
  struct host_sockets {
    endpoint at;
    std::uint32_t life = 0;
    port_state port = port_state::refuses;
    bool is_out_of_descriptors = false;
    std::uint64_t next_accepted = 2;
    std::map<std::uint64_t, stream_end> streams;
  };

  void post(host from, host to, time_point when, event what);
  [[nodiscard]] static event link_news(host to, std::uint32_t life, std::uint64_t number, const endpoint& peer,
                                       link_state what);
  void tell(host which, std::uint64_t number, const endpoint& peer, link_state what, time_point when);
  void transmit(host from, stream_end& end, bytes message, duration takes = {});
  void send_end(host from, stream_end& end, duration extra);
  void break_stream(host from, std::uint64_t number);
  [[nodiscard]] bool stalls_at(host from, std::uint64_t number, stream_end& end);
  [[nodiscard]] bool is_too_long(host from, host to, const bytes& frame) const noexcept;
  void strand_streams(host which, duration break_after);
  void await_answer(host from, std::uint64_t number, stream_end& end, duration wait);
  void enqueue(host from, std::uint64_t number, stream_end& end, bytes message);
  void drain(host from, std::uint64_t number, stream_end& end);
  void announce_parts(host from, const stream_end& end, duration takes);

  timeline& time_;
  sim::network network_;
  std::deque<host_sockets> hosts_;
  std::map<endpoint, host> by_endpoint_;
  std::map<std::pair<host, host>, std::vector<std::pair<time_point, event>>> held_links_;  // with their arrival times
  std::uint16_t next_ephemeral_ = 0;
  duration stream_timeout_ = std::chrono::seconds{10};
  stream_limits stream_limits_;
};

}  // namespace artillery::sim
