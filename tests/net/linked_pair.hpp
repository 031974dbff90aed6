#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "net/link/channel_core.hpp"

namespace artillery::net {

/// Two simulated nodes with shared links and streams between them. The caller chooses the order of all events.
class linked_pair {
public:
  /// One direction of a TCP connection. No value: its end.
  using wire = std::deque<std::optional<bytes>>;

  struct stream_end {
    channel_core core;
    wire inbox{};
    std::uint64_t sent = 0;
    std::uint64_t shared = 0;  // of these
    std::uint64_t received = 0;
    bool is_woken = false;
    bool is_stalled = false;
    bool has_ended = false;
  };
  using both_ends = std::array<stream_end, 2>;

  struct tcp_link {
    std::array<std::uint64_t, 2> numbers{};
    std::array<wire, 2> inboxes{};
    std::array<bool, 2> is_up{};
    bool is_silent = false;
  };

  both_ends& open(std::size_t opener, certified_peer certified = {}) {
    const auto end_at = [&](std::size_t side) {
      connection identity = connection::stream(side == opener ? 1 : 2);
      identity.certified = certified;
      return stream_end{{identity, 0}};
    };
    return streams.emplace_back(both_ends{end_at(0), end_at(1)});
  }

  /// Sends a frame that starts with its number.
  void send(both_ends& stream, std::size_t side, std::size_t padding = 0) {
    stream_end& from = stream[side];
    if (from.has_ended) return;
    const bytes frame{std::to_string(from.sent++) + std::string(padding + 1, ' ')};
    if (from.core.send_shared(sets[side], {}, {&frame, 1})) {
      ++from.shared;
      return;
    }
    send_own(stream[1 - side], from.core.send_own());
    stream[1 - side].inbox.emplace_back(frame);
  }

  void close(both_ends& stream, std::size_t side) {
    if (std::exchange(stream[side].has_ended, true)) return;
    send_own(stream[1 - side], stream[side].core.release(sets[side]));
    stream[1 - side].inbox.emplace_back();
  }

  /// Handles a wake-up, or else a frame of the own connection. Returns false if there is neither.
  bool run(both_ends& stream, std::size_t side, bool takes_wake_up = true) {
    stream_end& here = stream[side];
    if (here.has_ended || here.is_stalled) return false;
    if (takes_wake_up && std::exchange(here.is_woken, false)) {
      send_own(stream[1 - side], here.core.update(sets[side], now));
    } else if (here.inbox.empty() || here.core.holds_own()) {
      return false;
    } else if (const auto frame = take(here.inbox); !frame) {
      close(stream, side);
      return true;
    } else if (here.core.receive_own(*frame)) {
      deliver(here, *frame);
    }
    for (;;) {
      if (here.core.needs_update()) send_own(stream[1 - side], here.core.update(sets[side], now));
      const auto frame = here.core.next_shared();
      if (!frame) break;
      deliver(here, *frame);
    }
    if (here.core.is_malformed()) close(stream, side);
    return true;
  }

  bool run(tcp_link& link, std::size_t side) {
    if (link.is_silent || (link.is_up[side] && link.inboxes[side].empty())) return false;
    const auto which = connection::stream(link.numbers[side]);
    network out{*this, side};
    if (!std::exchange(link.is_up[side], true)) {
      side == older_release ? out.close(which.number) : sets[side].link(which, link_state::up, now, out);
    } else if (const auto frame = take(link.inboxes[side])) {
      sets[side].receive(which, *frame, now, out);
    } else {
      sets[side].link(which, link_state::down, now, out);
    }
    wake(side);
    return true;
  }

  bool flush(std::size_t side) {
    if (!sets[side].needs_flush()) return false;
    network out{*this, side};
    sets[side].flush(now, out);
    return true;
  }

  static void reset(tcp_link& link) {
    link.is_silent = false;
    link.inboxes.fill({std::nullopt});
  }

  void pass(duration time) {
    now += time;
    for (const std::size_t side : {0U, 1U}) {
      network out{*this, side};
      if (const auto due = sets[side].next_deadline(); due && *due <= now) sets[side].expire(now, out);
      wake(side);
    }
  }

  void settle() {
    for (bool is_busy = true; std::exchange(is_busy, false);) {
      for (const std::size_t side : {0U, 1U}) {
        is_busy |= flush(side);
        for (tcp_link& each : links) is_busy |= run(each, side);
        for (both_ends& each : streams) is_busy |= run(each, side);
      }
    }
  }

  /// In each round, all streams send a frame in each direction. The default is enough to get channels.
  void talk(std::uint64_t rounds = 3 * channel_core::frames_per_attempt) {
    for (std::uint64_t i = 0; i < 2 * rounds; ++i) {
      for (both_ends& each : streams) send(each, i % 2);
      settle();
    }
  }

  std::array<link_set, 2> sets{link_set{1, "link"}, link_set{2, "link"}};
  std::deque<both_ends> streams;
  std::deque<tcp_link> links;
  std::optional<std::size_t> older_release;  // the side that closes links
  time_point now{};
  std::uint64_t link_writes = 0;
  std::uint64_t out_of_order = 0;

private:
  class network final : public network_effects {
  public:
    network(linked_pair& pair, std::size_t side) : pair_{pair}, side_{side} {}

    void send(const connection& to, bytes_view header, std::span<const bytes> /*body*/) override {
      ++pair_.link_writes;
      push(to.number, bytes::copy(header));
    }
    void open(std::uint64_t number, const endpoint& /*to*/) override {
      tcp_link& made = pair_.links.emplace_back();
      made.numbers[side_] = number;
      made.numbers[1 - side_] = 2 * pair_.links.size();
    }
    void close(std::uint64_t number) override { push(number, std::nullopt); }
    void persist(operation /*op*/, std::span<const bytes> /*slices*/) override {}

  private:
    void push(std::uint64_t number, const std::optional<bytes>& what) {
      for (tcp_link& each : pair_.links) {
        if (each.numbers[side_] == number) each.inboxes[1 - side_].push_back(what);
      }
    }

    linked_pair& pair_;
    std::size_t side_;
  };

  static std::optional<bytes> take(wire& from) {
    std::optional<bytes> first = std::move(from.front());
    from.pop_front();
    return first;
  }

  static void send_own(stream_end& to, const channel_core::own_frames& frames) {
    to.inbox.insert(to.inbox.end(), frames.begin(), frames.end());
  }

  void deliver(stream_end& to, const bytes& frame) {
    if (!frame.text().starts_with(std::to_string(to.received++) + ' ')) ++out_of_order;
  }

  void wake(std::size_t side) {
    std::vector<channel_id> changed;
    sets[side].take_changed(changed);
    for (const channel_id& id : changed) {
      for (both_ends& each : streams) each[side].is_woken |= each[side].core.channel() == id;
    }
  }
};

}  // namespace artillery::net
