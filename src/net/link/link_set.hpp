#pragma once

#include <chrono>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/effects.hpp"
#include "net/link/link_core.hpp"

namespace artillery::net {

/// Identifies a channel within a `link_set`.
struct channel_id {
  std::uint64_t link = 0;
  std::uint64_t number = 0;

  friend auto operator<=>(const channel_id&, const channel_id&) = default;
};

/// Identifies a channel for the peer.
struct channel_offer {
  std::uint64_t from = 0;  ///< id of the sender's set
  std::uint64_t rank = 0;  ///< of the link
  std::uint64_t number = 0;
};

/// The shared links of a node. Decides when to dial, which link a stream uses, and when to give up a link. Pure.
///
/// A node dials each address, to learn who listens there. So two nodes may have two links. Both use the older one.
class link_set {
public:
  /// Time for the answer to a greeting, a new channel or a frame.
  static constexpr duration answer_timeout = std::chrono::seconds{2};
  /// Time between two attempts to dial an address. It doubles whenever a link is given up.
  static constexpr duration dial_pause_min = std::chrono::seconds{5};
  static constexpr duration dial_pause_max = std::chrono::minutes{5};
  static constexpr duration keep_alive_interval = std::chrono::seconds{30};
  static constexpr std::size_t addresses_max = 1024;

  /// `id`: random, and new with each start. `prefix`: starts the first frame of a link, and of no other stream.
  link_set(std::uint64_t id, bytes prefix) : id_{id}, prefix_{std::move(prefix)} {}

  // --- for streams ---

  /// Opens a channel to the peer of an outgoing stream, which has just received a frame. Without a link, it dials.
  [[nodiscard]] std::optional<channel_id> open(const connection& stream, time_point now);
  [[nodiscard]] channel_offer offer_of(const channel_id& own) const;
  /// Takes the channel that the peer of an accepted stream has offered.
  [[nodiscard]] std::optional<channel_id> claim(const connection& stream, const channel_offer& offer);
  /// Calls `function` with the link of a channel.
  template <class Function>
  void with_link(const channel_id& own, Function&& function) {
    link_core& core = links_.at(own.link).core;
    function(core);
    needs_flush_ |= core.has_batch();
  }

  // --- for the driver ---

  void link(const connection& which, link_state state, time_point now, network_effects& out);
  void receive(const connection& from, const bytes& frame, time_point now, network_effects& out);
  [[nodiscard]] bool needs_flush() const noexcept { return needs_flush_; }
  void flush(time_point now, network_effects& out);
  void expire(time_point now, network_effects& out);
  [[nodiscard]] std::optional<time_point> next_deadline() const;
  /// Ends all links, whose connections are closed.
  void stop();
  /// Replaces `into` by the channels that must call `link_core::fetch`.
  void take_changed(std::vector<channel_id>& into);

private:
  struct entry {
    link_core core;
    std::uint64_t rank = 0;               // the end with the lower id numbers the links by age
    std::optional<std::uint64_t> peer{};  // from its greeting until the end
    certified_peer certified{};
    std::optional<time_point> gives_up_at{};

    [[nodiscard]] bool leads_to(std::uint64_t id, const connection& stream) const noexcept;
  };
  struct address {
    std::uint64_t link = 0;  // 0: none
    time_point dials_at{};
    duration pause = dial_pause_min;
  };

  void add(std::uint64_t number, time_point now);
  [[nodiscard]] bool take_greeting(entry& from, bytes_view frame) const;
  void give_up(std::uint64_t number, time_point now, network_effects& out);
  void end(std::uint64_t number);
  void note_changes(std::uint64_t number);

  std::uint64_t id_;
  bytes prefix_;
  std::map<std::uint64_t, entry> links_;  // by the number of their connection; one that has ended outlives its channels
  std::map<endpoint, address> addresses_;
  std::vector<connection> to_dial_;
  std::vector<channel_id> changed_;
  std::vector<std::uint64_t> changed_numbers_;
  std::vector<std::byte> scratch_;
  std::uint64_t next_number_ = 1;
  std::uint64_t last_rank_ = 0;
  time_point keeps_alive_at_{};
  bool needs_flush_ = false;
};

}  // namespace artillery::net
