#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "base/state_hash.hpp"
#include "replication/chain/links.hpp"
#include "replication/chain/placement.hpp"
#include "replication/replica_step.hpp"

namespace artillery::replication {

/// The stream on which a member is probed.
struct probe_path {
  std::uint64_t stream = 0;                 ///< 0: there is none, or the member knows no probes
  time_point heard_at = time_point::min();  ///< only if it carries the chain's records: when something last arrived
};

/// A replica's streams: the two that it opens, and those that its predecessor, other members and clients open. Knows
/// who has been silent for how long. The core ends streams, since other parts have to forget them, too.
class link_table {
public:
  link_table(const replica_config& config, std::uint64_t seed);

  // --- streams that this node opens ---

  /// Valid if there is a successor.
  [[nodiscard]] outgoing_link& successor() noexcept { return successor_; }
  [[nodiscard]] const outgoing_link& successor() const noexcept { return successor_; }
  /// Separate, so that queries do not wait behind records. A node without a successor reaches any replica by it.
  [[nodiscard]] outgoing_link& to_tail() noexcept { return to_tail_; }
  [[nodiscard]] const outgoing_link& to_tail() const noexcept { return to_tail_; }
  [[nodiscard]] bool is_successor(std::uint64_t stream, const placement& place) const noexcept {
    return place.has_successor() && successor_.open() && stream == successor_.number();
  }
  [[nodiscard]] std::uint8_t successor_speaks() const noexcept { return successor_speaks_; }
  [[nodiscard]] outgoing_link link_to(const member& other) const { return {other.at, pause_, silence_max_, tick_}; }
  /// Opens the links that this replica has in a new view.
  void begin_epoch(const replica_step& step);
  [[nodiscard]] std::uint64_t take_stream_number() noexcept { return std::exchange(next_stream_, next_stream_ + 2); }
  void connect(outgoing_link& link, const replica_step& step);
  /// Unless `may_join` is set, the hello has no address, so that no tail admits this node.
  void send_hello(outgoing_link& link, bool may_join, const replica_step& step);
  void successor_welcomed(std::uint8_t speaks) noexcept;
  void tail_welcomed(std::uint8_t speaks) noexcept;
  /// This machine lacked the resources to open a stream. For a while, links that are down say nothing about peers.
  void note_shortage(time_point now) noexcept { short_at_ = now; }
  [[nodiscard]] bool is_short(const replica_step& step) const noexcept;

  // --- streams that peers open ---

  [[nodiscard]] const accepted_links& accepted() const noexcept { return accepted_; }
  [[nodiscard]] accepted_link* find(std::uint64_t stream) noexcept { return accepted_.find(stream); }
  [[nodiscard]] const accepted_link* find(std::uint64_t stream) const noexcept { return accepted_.find(stream); }
  [[nodiscard]] std::size_t clients() const noexcept { return clients_; }
  [[nodiscard]] bool is_client(std::uint64_t stream) const noexcept;
  /// Returns the numbers of all accepted streams, for a caller that ends some.
  [[nodiscard]] std::vector<std::uint64_t> streams() const;
  void await_hello(std::uint64_t stream, time_point now, const endpoint& source = {}) {
    ungreeted_.push_back({stream, now, source});
  }
  /// Returns the stream of another replica that this hello replaces; 0: none.
  [[nodiscard]] std::uint64_t replaced_by(const hello& peer) const;
  /// `commit`: the watermark that the welcome tells the peer.
  void accept(std::uint64_t stream, const hello& peer, std::uint64_t commit, const replica_step& step);
  /// Removes a stream that has ended. Returns it if it was accepted.
  [[nodiscard]] std::optional<accepted_link> remove(std::uint64_t stream, time_point now);
  /// Sends the view to the clients. A client whose head has failed would otherwise notice that only after a timeout.
  void send_view_to_clients(const replica_step& step) const;
  /// Whether a client may get another large answer. A stream reports its congestion only after the step, so the answers
  /// since the last flush count, too.
  [[nodiscard]] bool takes_answers(std::uint64_t stream) const noexcept;
  void count_answer(std::uint64_t stream, std::size_t weight) noexcept;
  void note_flush() noexcept { ++flushes_; }

  /// The predecessor's stream; 0: none.
  [[nodiscard]] std::uint64_t predecessor() const noexcept { return predecessor_; }
  [[nodiscard]] time_point predecessor_since() const noexcept { return predecessor_since_; }
  [[nodiscard]] time_point predecessor_heard() const noexcept { return predecessor_heard_; }
  [[nodiscard]] std::optional<time_point> predecessor_gone_since() const noexcept { return predecessor_gone_since_; }

  // --- signs of life ---

  /// Something arrived on a stream that a peer opened. Returns its link, or null if it has not been accepted.
  [[nodiscard]] accepted_link* heard(std::uint64_t stream, time_point now) noexcept {
    accepted_link* const peer = accepted_.find(stream);
    if (peer == nullptr) return nullptr;
    peer->heard_at = now;
    peer->heard = true;
    if (stream == predecessor_) predecessor_heard_ = now;
    return peer;
  }
  /// Prefers a link for queries, where nothing waits behind records.
  [[nodiscard]] probe_path path_to(const replica_id& who, const placement& place) const noexcept;
  /// Pings every node of the chain that has a link to or from this one.
  void ask_neighbours(const replica_step& step) const;
  /// Pings the predecessor if it has been silent for long.
  void ask_predecessor(const replica_step& step);
  /// Acts as if the predecessor had missed the time for its next probe of this node, and pings it.
  void doubt_predecessor(const replica_step& step);
  /// Returns the predecessor's stream or one without a hello, if it has been silent for too long.
  [[nodiscard]] std::optional<std::uint64_t> next_silent(time_point now) const;
  /// A client may be idle for any length of time. Only a ping distinguishes it from a client whose machine has failed.
  /// Returns the streams of those that did not answer the last one.
  [[nodiscard]] std::vector<std::uint64_t> ask_silent_clients(const replica_step& step);
  /// Since when the first of its links to or from a neighbour has been down.
  [[nodiscard]] std::optional<time_point> down_since(const placement& place) const;
  /// Returns when this replica counts as cut off from its chain: it has no lease, and its link to the tail (at the
  /// tail: to the predecessor) is down. The chain may have gone on without it. Nothing if the link is open.
  [[nodiscard]] std::optional<time_point> cut_off_at(time_point lease_until, const placement& place,
                                                     const replica_config& config) const noexcept;

  [[nodiscard]] std::optional<time_point> next_deadline(const placement& place, bool has_tail_link) const;
  void hash(detail::state_hash& into, time_point now, const placement& place, bool has_tail_link) const;

private:
  [[nodiscard]] time_point predecessor_silent_at() const noexcept { return predecessor_heard_ + 2 * silence_max_; }
  [[nodiscard]] std::optional<time_point> asks_predecessor_at() const noexcept;

  duration silence_max_;
  duration tick_;  // of the pings
  detail::backoff_limits pause_;
  std::size_t answer_bytes_max_;

  outgoing_link successor_;
  outgoing_link to_tail_;
  std::uint8_t successor_speaks_ = stream_version;
  std::uint8_t tail_speaks_ = stream_version;
  std::uint64_t next_stream_ = 1;
  std::optional<time_point> short_at_;

  accepted_links accepted_;
  std::deque<ungreeted_link> ungreeted_;  // oldest first
  std::size_t clients_ = 0;
  time_point clients_asked_at_{};  // when to look for silent clients again
  std::uint64_t flushes_ = 0;

  std::uint64_t predecessor_ = 0;
  time_point predecessor_since_{};
  time_point predecessor_heard_{};
  time_point predecessor_asked_at_{};
  std::optional<time_point> predecessor_gone_since_;
};

}  // namespace artillery::replication
