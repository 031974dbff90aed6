#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/effects.hpp"
#include "artillery/replication/options.hpp"
#include "artillery/replication/types.hpp"
#include "base/state_hash.hpp"
#include "replication/chain/links.hpp"
#include "replication/wire/message.hpp"
#include "replication/wire/peer_settings.hpp"

namespace artillery::replication {

/// How fast a replica answers reads. See `replica_affinity`.
struct read_pace {
  std::uint64_t answered = 0;               // the highest `client_request::place` with an answer
  std::optional<time_point> waits_since{};  // for the next answer
  duration latency{};                       // moving average
  std::optional<duration> fastest{};
  time_point measured_at = time_point::min();
};

/// A replica of the view, or a contact: a configured address that is not in the view.
struct client_peer {
  /// What was exchanged over one stream.
  struct exchange {
    std::uint8_t version = 1;  // that both ends speak
    peer_settings settings;
    std::uint64_t reads_asked = 0;
    std::uint64_t reads_answered = 0;
    std::uint64_t listens_for = 0;  // the session whose writes this replica may answer as the tail
    bool has_polled = false;
    bool owes_view = false;  // a view request has no answer yet
    bool is_of_other_cluster = false;
    time_point part_came_at = time_point::min();    // when part of a long frame last arrived
    time_point answer_came_at = time_point::min();  // when a read that is no poll was last answered
    std::optional<time_point> pinged_at{};          // to measure the round trip
    std::optional<duration> round_trip{};
    read_pace pace{};
  };

  node_id node;  // none before the view is known, and for a contact
  outgoing_link link;
  replica_id greeted;  // the replica that sent the welcome, while the link is open
  exchange stream{};
};

/// The view that a client uses, and its links: first to the replicas in chain order, then to the contacts.
///
/// Replicas send each new view to their clients, so a failed head costs no `attempt_timeout`. Where the view never
/// changes, a listed replica with another incarnation and no newer epoch shows that the chain was restarted. The client
/// then drops its view and session, and its sent writes fail with `outcome_unknown`.
class peer_table {
public:
  explicit peer_table(const client_config& config);

  [[nodiscard]] const replication::view& view() const noexcept { return view_; }
  [[nodiscard]] bool has_view() const noexcept { return view_.epoch != 0; }
  [[nodiscard]] bool view_may_change() const noexcept { return has_view() && view_.leases != lease_mode::endless; }
  [[nodiscard]] auto begin() noexcept { return peers_.begin(); }
  [[nodiscard]] auto end() noexcept { return peers_.end(); }
  [[nodiscard]] auto begin() const noexcept { return peers_.begin(); }
  [[nodiscard]] auto end() const noexcept { return peers_.end(); }
  [[nodiscard]] std::span<client_peer> replicas() noexcept { return {peers_.data(), view_.replicas.size()}; }
  [[nodiscard]] std::span<const client_peer> replicas() const noexcept {
    return {peers_.data(), view_.replicas.size()};
  }
  [[nodiscard]] const client_peer* head() const noexcept { return has_view() ? &peers_.front() : nullptr; }
  [[nodiscard]] client_peer* find(std::uint64_t stream) noexcept;
  [[nodiscard]] std::uint64_t take_stream_number() noexcept { return std::exchange(next_stream_, next_stream_ + 2); }
  [[nodiscard]] const client_peer* find(const endpoint& address) const noexcept;
  [[nodiscard]] bool is_idle_contact(const client_peer& which) const noexcept;
  [[nodiscard]] bool finds_only_other_clusters() const noexcept;

  void connect(client_peer& to, time_point now, network_effects& out);
  void greet(const client_peer& to, std::uint32_t cluster, const hello& message, network_effects& out);
  /// Sends a frame without a body.
  void send(const client_peer& to, frame_kind kind, network_effects& out, std::size_t padding = 0);
  template <class Message>
  void send(const client_peer& to, const Message& message, network_effects& out) {
    encode(scratch_, view_.epoch, message);
    out.send(to.link.connection(), scratch_.header, scratch_.body);
  }

  /// Does nothing while an earlier request is open. Its answer comes after whatever made the client ask again.
  void ask_view(client_peer& which, network_effects& out);
  /// Asks every reachable replica for a newer view, at most once within `pause`.
  void doubt_view(duration pause, time_point now, network_effects& out);
  void trust_view() noexcept { doubts_view_ = false; }
  /// Returns when to ask again, while the view is in doubt.
  [[nodiscard]] std::optional<time_point> asks_again_at(duration pause) const noexcept {
    return doubts_view_ ? std::optional{views_asked_at_ + pause} : std::nullopt;
  }
  /// See `client_core::stay_with_chain`.
  void stay_with_chain(std::uint64_t epoch) noexcept { chain_epoch_ = epoch; }
  [[nodiscard]] bool is_of_other_chain(std::uint64_t epoch) const noexcept;
  /// Whether this welcome shows that a chain whose view never changes has begun anew.
  [[nodiscard]] bool shows_new_chain(const welcome& message, const endpoint& at, const client_config& config) const;
  /// Call `keep_only_contacts` afterwards.
  void forget_view();

  /// These three replace the peers, and keep the links that are still of use. They return the former peers, whose other
  /// links the caller must close.
  [[nodiscard]] std::vector<client_peer> adopt(replication::view chosen, const client_config& config);
  [[nodiscard]] std::vector<client_peer> update_contacts(const client_config& config);
  [[nodiscard]] std::vector<client_peer> keep_only_contacts(const client_config& config);

  void hash(detail::state_hash& into, time_point now) const;

private:
  void add_contacts(std::vector<client_peer>& next, const client_config& config) const;

  replication::view view_;
  std::optional<std::uint64_t> chain_epoch_;  // see `stay_with_chain`; none: the highest epoch counts
  std::vector<client_peer> peers_;
  time_point views_asked_at_ = time_point::min();
  bool doubts_view_ = false;  // a newer view is requested repeatedly until a reply arrives
  std::uint64_t next_stream_ = 1;
  frame scratch_;  // no state: reused memory for the frame being encoded
};

}  // namespace artillery::replication
