#include "sim/transport_layer.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace artillery::sim {
namespace {
constexpr duration connect_timeout_max = std::chrono::seconds{3};
constexpr std::uint16_t ephemeral_first = 40'000;
constexpr std::uint16_t ephemeral_count = 20'000;
}  // namespace

// --- hosts ---

host transport_layer::add(const endpoint& at) {
  if (by_endpoint_.contains(at)) throw std::logic_error{"the endpoint is taken"};
  const host added = hosts_.size();
  hosts_.emplace_back();
  hosts_.back().at = at;
  by_endpoint_.emplace(at, added);
  return added;
}

std::optional<host> transport_layer::host_at(const endpoint& at) const {
  const auto found = by_endpoint_.find(at);
  return found == by_endpoint_.end() ? std::nullopt : std::optional{found->second};
}

event transport_layer::event_for(host which, event_kind kind, std::uint64_t number) const {
  return {.kind = kind, .life = life_of(which), .at = which, .from = connection::stream(number)};
}

void transport_layer::close_all(host which, bool silent) {
  for (auto& [number, end] : hosts_[which].streams) {
    const bool unheard = silent || network_.is_cut(which, end.peer);
    if (!unheard) send_end(which, end, duration::zero());
  }
  hosts_[which].streams.clear();
  hosts_[which].is_out_of_descriptors = false;
  hosts_[which].port = port_state::refuses;
}

void transport_layer::next_life(host which, bool goes_dark) noexcept {
  ++hosts_[which].life;
  if (goes_dark) hosts_[which].port = port_state::dark;
}

void transport_layer::swap_addresses(host one, host other, duration streams_break_after) {
  std::swap(hosts_[one].at, hosts_[other].at);
  for (const host each : {one, other}) {
    by_endpoint_[hosts_[each].at] = each;
    strand_streams(each, streams_break_after);
  }
}

/// No packet of these streams finds its way any more, not even one that would end them.
void transport_layer::strand_streams(host which, duration break_after) {
  const auto strand = [&](host at, std::uint64_t number, stream_end& end) {
    if (std::exchange(end.over, true)) return;
    end.backlog.reset();
    end.gives_up.reset();
    tell(at, number, end.peer_endpoint, link_state::down, time_.now() + break_after);
  };
  for (auto& [number, end] : hosts_[which].streams) {
    strand(which, number, end);
    host_sockets& peer = hosts_[end.peer];
    const auto other = peer.streams.find(end.peer_number);
    if (peer.life == end.peer_life && other != peer.streams.end()) strand(end.peer, other->first, other->second);
  }
}

// --- links and datagrams ---

void transport_layer::set_faults(const link_faults& faults) {
  const bool was_narrow = network_.usual_faults().stream_frame_max != 0;
  network_.set_faults(faults);
  for (host from = 0; was_narrow && from < hosts_.size(); ++from) release_stalled(from);
}

void transport_layer::set_faults(host from, host to, const link_faults& faults) {
  const bool was_narrow = network_.of(from, to).stream_frame_max != 0;
  network_.set_faults(from, to, faults);
  if (was_narrow) release_stalled(from);
}

/// Schedules the arrival of everything that comes from another host. A held link keeps it back.
void transport_layer::post(host from, host to, time_point when, event what) {
  if (network_.is_held(from, to)) {
    held_links_[{from, to}].emplace_back(when, std::move(what));
  } else {
    time_.push(when, std::move(what));
  }
}

void transport_layer::release(host from, host to) {
  network_.release(from, to);
  const auto found = held_links_.find({from, to});
  if (found == held_links_.end()) return;
  std::vector<std::pair<time_point, event>> held = std::move(found->second);
  held_links_.erase(found);
  for (auto& [when, what] : held) time_.push(std::max(when, time_.now()), std::move(what));
  // Both ends can receive from each other again.
  for (const auto& [one, other] : {std::pair{from, to}, std::pair{to, from}}) {
    for (auto& [number, end] : hosts_[one].streams) {
      const bool stalls = end.backlog && !end.backlog->frames.empty();
      if (end.peer == other && end.peer_life == hosts_[other].life && !stalls) end.gives_up.reset();
    }
  }
}

void transport_layer::heal() {
  network_.heal();
  time_.show({.what = trace_event::kind::heal});
  while (!held_links_.empty()) {
    const auto [from, to] = held_links_.begin()->first;
    release(from, to);
  }
  for (host from = 0; from < hosts_.size(); ++from) release_stalled(from);
}

void transport_layer::send_datagram(host from, const connection& to, bytes message) {
  ++time_.counters().datagrams_sent;
  time_.counters().datagram_bytes_sent += message.size();
  const auto found = by_endpoint_.find(to.peer);
  if (found == by_endpoint_.end()) {
    ++time_.counters().datagrams_lost;
    return;
  }
  const host target = found->second;
  const bool lost = network_.loses(from, target, message.size());
  const duration delay = network_.delay(from, target) + network_.detour(from, target);
  const bool twice = network_.duplicates(from, target);
  std::optional<bytes> garbage = network_.garbage(network_.of(from, target).garbage, message);
  message = network_.tamper(from, target, std::move(message));
  const bool cut = network_.is_cut(from, target);
  event arrival{.kind = event_kind::datagram,
                .life = 0,  // a restarted host receives what was in transit to its address
                .at = target,
                .from = connection::datagram(hosts_[from].at, to.number),
                .message = std::move(message)};
  if (garbage && !cut) {
    ++time_.counters().garbage;
    event nonsense = arrival;
    nonsense.message = std::move(*garbage);
    post(from, target, time_.now() + delay, std::move(nonsense));
  }
  if (lost || cut) {
    ++time_.counters().datagrams_lost;
    time_.show({.what = trace_event::kind::lost, .where = from, .other = target, .message = arrival.message.view()});
    return;
  }
  if (twice) {
    ++time_.counters().datagrams_duplicated;
    post(from, target, time_.now() + delay + network_.echo_delay(), arrival);
  }
  post(from, target, time_.now() + delay, std::move(arrival));
}

// --- streams ---

std::optional<host> transport_layer::peer_of(host which, std::uint64_t number) const {
  const auto& streams = hosts_[which].streams;
  const auto found = streams.find(number);
  return found == streams.end() ? std::nullopt : std::optional{found->second.peer};
}

/// Creates the event that reports a stream's state to the program at one of its ends.
event transport_layer::link_news(host to, std::uint32_t life, std::uint64_t number, const endpoint& peer,
                                 link_state what) {
  return event{
      .kind = event_kind::link, .state = what, .life = life, .at = to, .from = connection::stream(number, peer)};
}

/// Reports what an end of a stream detects by itself.
void transport_layer::tell(host which, std::uint64_t number, const endpoint& peer, link_state what, time_point when) {
  time_.push(when, link_news(which, hosts_[which].life, number, peer, what));
}

void transport_layer::open_stream(host from, std::uint64_t number, const endpoint& to) {
  ++time_.counters().streams_opened;
  host_sockets& opener = hosts_[from];
  if (opener.is_out_of_descriptors) {
    opener.streams[number] = stream_end{.peer = from, .peer_endpoint = to, .last_arrival = time_.now(), .over = true};
    event failure = link_news(from, opener.life, number, to, link_state::down);
    failure.kind = event_kind::not_opened;
    return time_.push(time_.now(), std::move(failure));
  }
  const auto found = by_endpoint_.find(to);
  const auto fail_after = [&](duration wait) {
    opener.streams[number] = stream_end{.peer = from, .peer_endpoint = to, .last_arrival = time_.now(), .over = true};
    tell(from, number, to, link_state::down, time_.now() + wait);
  };
  if (found == by_endpoint_.end()) return fail_after(network_.delay(from, from));
  const host target = found->second;
  host_sockets& acceptor = hosts_[target];
  const duration patience = std::min(stream_timeout_, connect_timeout_max);
  if (acceptor.port == port_state::dark || network_.is_cut(from, target) || network_.is_cut(target, from))
    return fail_after(patience);
  if (network_.of(from, target).blocks_new_streams) return fail_after(patience);
  const duration there = network_.delay(from, target);
  const duration back = network_.delay(target, from);
  if (acceptor.port == port_state::refuses) return fail_after(there + back);

  const std::uint64_t accepted = acceptor.next_accepted;
  acceptor.next_accepted += 2;
  const auto ephemeral = static_cast<std::uint16_t>(ephemeral_first + next_ephemeral_);
  next_ephemeral_ = static_cast<std::uint16_t>((next_ephemeral_ + 1) % ephemeral_count);
  const endpoint opener_endpoint = opener.at.with_port(ephemeral);
  stream_end& mine = opener.streams[number] = stream_end{.peer = target,
                                                         .peer_life = acceptor.life,
                                                         .peer_number = accepted,
                                                         .peer_endpoint = to,
                                                         .last_arrival = time_.now() + there};
  acceptor.streams[accepted] = stream_end{.peer = from,
                                          .peer_life = opener.life,
                                          .peer_number = number,
                                          .peer_endpoint = opener_endpoint,
                                          .last_arrival = time_.now() + there + back};
  // The answer cannot overtake the request: a hold in either direction keeps it back.
  const bool never_asked = network_.is_held(from, target);
  post(from, target, time_.now() + there, link_news(target, acceptor.life, accepted, opener_endpoint, link_state::up));
  event answer = link_news(from, opener.life, number, to, link_state::up);
  post(never_asked ? from : target, never_asked ? target : from, time_.now() + there + back, std::move(answer));
  if (never_asked || network_.is_held(target, from)) await_answer(from, number, mine, patience);
}

void transport_layer::send_frame(host from, std::uint64_t number, bytes message) {
  const auto found = hosts_[from].streams.find(number);
  if (found == hosts_[from].streams.end()) return;  // down, or never up: dropped
  stream_end& end = found->second;
  if (end.over) return;
  ++time_.counters().frames_sent;
  time_.counters().frame_bytes_sent += message.size();
  if (network_.resets(from, end.peer) || message.size() > stream_limits_.frame_size_max) {
    return break_stream(from, number);
  }
  if (end.backlog || network_.is_cut(from, end.peer) || network_.of(from, end.peer).stream_bytes_per_ms != 0 ||
      is_too_long(from, end.peer, message)) {
    return enqueue(from, number, end, std::move(message));
  }
  if (stalls_at(from, number, end)) return;
  transmit(from, end, std::move(message));
}

/// Whether what is sent on the stream now stays without an answer. If so, or if the link is held, the end waits for
/// an answer only until a timeout.
bool transport_layer::stalls_at(host from, std::uint64_t number, stream_end& end) {
  const host_sockets& peer = hosts_[end.peer];
  const bool is_cut = network_.is_cut(from, end.peer);
  if (peer.life != end.peer_life) {
    // The process at the other end is gone, and this end was not notified. Now its machine refuses the data, or this
    // end detects the failure by a timeout.
    const bool refused = peer.port != port_state::dark && !is_cut && !network_.is_cut(end.peer, from);
    duration wait = stream_timeout_;
    if (refused) {
      // Two statements, so that all compilers draw the random delays in the same order.
      wait = network_.delay(end.peer, from);
      wait += network_.delay(from, end.peer);
    }
    await_answer(from, number, end, wait);
    return true;
  }
  if (is_cut || network_.is_held(from, end.peer)) await_answer(from, number, end, stream_timeout_);
  return is_cut;
}

bool transport_layer::is_too_long(host from, host to, const bytes& frame) const noexcept {
  const std::size_t most = network_.of(from, to).stream_frame_max;
  return most != 0 && frame.size() > most;
}

void transport_layer::await_answer(host from, std::uint64_t number, stream_end& end, duration wait) {
  if (end.gives_up) return;
  end.gives_up = time_.now() + wait;
  time_.push(*end.gives_up, event_for(from, event_kind::stream_timeout, number));
}

void transport_layer::transmit(host from, stream_end& end, bytes message, duration takes) {
  const time_point arrival = std::max(end.last_arrival, time_.now() + takes + network_.delay(from, end.peer));
  end.last_arrival = arrival;
  std::optional<bytes> garbage = network_.garbage(network_.of(from, end.peer).stream_garbage, message);
  event frame{.kind = event_kind::frame,
              .life = end.peer_life,
              .at = end.peer,
              .from = connection::stream(end.peer_number),
              .message = std::move(message)};
  if (garbage) {
    ++time_.counters().garbage;
    event nonsense = frame;
    nonsense.message = std::move(*garbage);
    post(from, end.peer, arrival, std::move(nonsense));
  }
  post(from, end.peer, arrival, std::move(frame));
}

/// Notifies the other end that the stream has ended, after everything that was sent on it.
void transport_layer::send_end(host from, stream_end& end, duration extra) {
  if (end.over) return;
  end.over = true;
  const time_point arrival = std::max(end.last_arrival, time_.now() + network_.delay(from, end.peer)) + extra;
  post(from, end.peer, arrival, link_news(end.peer, end.peer_life, end.peer_number, {}, link_state::down));
}

void transport_layer::close_stream(host from, std::uint64_t number) {
  const auto found = hosts_[from].streams.find(number);
  if (found == hosts_[from].streams.end()) return;
  stream_end& end = found->second;
  // Behind a cut, neither the end of the stream nor the frames before it arrive. The other side detects the end by a
  // timeout.
  bool stuck = network_.is_cut(from, end.peer);
  if (!stuck && end.backlog) {
    // The program here has closed the stream. So it needs no reports of how fast the link takes the frames.
    for (bytes& frame : end.backlog->frames) {
      stuck = stuck || is_too_long(from, end.peer, frame);
      if (!stuck) transmit(from, end, std::move(frame));
    }
  }
  send_end(from, end, stuck ? stream_timeout_ : duration::zero());
  hosts_[from].streams.erase(found);
}

void transport_layer::break_stream(host from, std::uint64_t number) {
  const auto found = hosts_[from].streams.find(number);
  if (found == hosts_[from].streams.end() || found->second.over) return;
  ++time_.counters().streams_broken;
  stream_end& end = found->second;
  const endpoint peer = end.peer_endpoint;
  send_end(from, end, duration::zero());
  end.backlog.reset();
  tell(from, number, peer, link_state::down, time_.now());
}

/// Handles the timeout of a stream whose frames get no answer.
void transport_layer::give_up_stream(host from, std::uint64_t number) {
  const auto found = hosts_[from].streams.find(number);
  if (found == hosts_[from].streams.end()) return;
  const auto gives_up = found->second.gives_up;
  if (gives_up && *gives_up <= time_.now()) break_stream(from, number);
}

// --- frames that a sender holds back ---

void transport_layer::enqueue(host from, std::uint64_t number, stream_end& end, bytes message) {
  if (!end.backlog) end.backlog = std::make_unique<stream_backlog>();
  stream_backlog& waiting = *end.backlog;
  waiting.size += message.size();
  waiting.frames.push_back(std::move(message));
  if (!waiting.is_draining) drain(from, number, end);
  if (waiting.size > stream_limits_.queue_bytes_max) {
    waiting.frames.clear();
    return break_stream(from, number);
  }
  if (waiting.size > stream_limits_.queue_bytes_high && !waiting.is_congested) {
    waiting.is_congested = true;
    ++time_.counters().streams_congested;
    tell(from, number, end.peer_endpoint, link_state::congested, time_.now());
  }
}

/// Sends what the link can carry now, and schedules the next call for when it can carry more.
void transport_layer::drain(host from, std::uint64_t number, stream_end& end) {
  stream_backlog& waiting = *end.backlog;
  const std::uint64_t rate = network_.of(from, end.peer).stream_bytes_per_ms;
  bool stalls = !waiting.frames.empty() && stalls_at(from, number, end);
  while (!stalls && !waiting.frames.empty() && waiting.way_is_free_from <= time_.now()) {
    stalls = is_too_long(from, end.peer, waiting.frames.front());
    if (stalls) {
      await_answer(from, number, end, stream_timeout_);
      break;
    }
    bytes frame = std::move(waiting.frames.front());
    waiting.frames.pop_front();
    waiting.size -= frame.size();
    duration arrives_after{};
    if (rate != 0) {
      const duration takes{static_cast<duration::rep>(frame.size() * std::uint64_t{1'000'000} / rate)};
      waiting.way_is_free_from = time_.now() + takes;
      if (network_.of(from, end.peer).stream_frames_take_time) arrives_after = takes;
    }
    announce_parts(from, end, arrives_after);
    transmit(from, end, std::move(frame), arrives_after);
  }
  if (waiting.is_congested && waiting.size <= stream_limits_.queue_bytes_low) {
    waiting.is_congested = false;
    tell(from, number, end.peer_endpoint, link_state::writable, time_.now());
  }
  if (waiting.frames.empty() || stalls) return;
  waiting.is_draining = true;
  time_.push(waiting.way_is_free_from, event_for(from, event_kind::stream_drain, number));
}

void transport_layer::continue_draining(host from, std::uint64_t number) {
  const auto found = hosts_[from].streams.find(number);
  if (found == hosts_[from].streams.end() || !found->second.backlog) return;
  found->second.backlog->is_draining = false;
  drain(from, number, found->second);
}

/// Reports to the receiver that parts of a long frame have arrived. The sender's system has taken the whole frame
/// already, so the sender sees no progress.
void transport_layer::announce_parts(host from, const stream_end& end, duration takes) {
  constexpr duration at_least = std::chrono::milliseconds{5};
  constexpr int parts_max = 64;
  const duration each = std::max(at_least, takes / parts_max);
  for (duration after = each; after < takes; after += each) {
    post(from, end.peer, std::max(time_.now() + after, end.last_arrival),
         event{.kind = event_kind::part,
               .life = end.peer_life,
               .at = end.peer,
               .from = connection::stream(end.peer_number)});
  }
}

/// Continues the streams of `from` on links that are not cut any more.
void transport_layer::release_stalled(host from) {
  for (auto& [number, end] : hosts_[from].streams) {
    if (!end.backlog || end.backlog->frames.empty() || end.over || network_.is_cut(from, end.peer)) continue;
    if (is_too_long(from, end.peer, end.backlog->frames.front())) continue;
    end.gives_up.reset();
    if (!end.backlog->is_draining) drain(from, number, end);
  }
}

}  // namespace artillery::sim
