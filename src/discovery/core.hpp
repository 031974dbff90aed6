#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <variant>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/discovery/types.hpp"
#include "artillery/effects.hpp"
#include "base/random.hpp"
#include "discovery/announcer.hpp"
#include "discovery/answers.hpp"
#include "discovery/browser.hpp"
#include "discovery/family_choice.hpp"
#include "discovery/interface.hpp"
#include "discovery/message.hpp"
#include "discovery/rate_limit.hpp"
#include "discovery/relay.hpp"
#include "discovery/seeker.hpp"
#include "discovery/service_table.hpp"

namespace artillery::discovery {

struct core_config {
  std::string cluster = "default";
  std::uint16_t port = config::default_port;  ///< UDP port that broadcasts are sent to
  duration announce_interval = std::chrono::seconds{12};
  node_id node;                ///< id of this node; must not be none
  std::uint64_t epoch_us = 0;  ///< wall-clock time when this run of the node began; later runs have higher values
  time_point started;          ///< the protocol's clock at the same moment
  bool relay = false;          ///< forward frames between links
};

/// The last goodbye of a withdrawn service was sent.
struct withdrawn {
  node_id instance;

  friend bool operator==(const withdrawn&, const withdrawn&) = default;
};

/// A seek has ended. `found` is empty if its deadline passed.
struct sought {
  std::uint64_t request = 0;
  std::optional<service> found;

  friend bool operator==(const sought&, const sought&) = default;
};

/// A seek has not found a service through what is known. The other providers should look for one, too.
struct seek_widened {
  std::uint64_t request = 0;
  std::string type;

  friend bool operator==(const seek_widened&, const seek_widened&) = default;
};

using core_event = std::variant<event, withdrawn, sought, seek_widened>;
using core_effects = effects<core_event>;

/// Counts received, sent and dropped frames. The counters never decrease.
struct core_counters {
  std::uint64_t received = 0;  ///< all datagrams, including invalid ones and this node's own
  std::uint64_t echoes = 0;    ///< this node's own frames
  std::uint64_t malformed = 0;
  std::uint64_t foreign_cluster = 0;
  std::uint64_t checksum_mismatches = 0;
  std::uint64_t unsupported = 0;  ///< other wire version, unknown kind or unknown critical field
  std::uint64_t off_link = 0;     ///< forwarded by a router, or from an address that cannot be answered
  std::uint64_t stale = 0;        ///< announcements that were already known, outdated or withdrawn
  std::uint64_t refused = 0;      ///< announcements for which the table had no room
  std::uint64_t evicted = 0;      ///< services removed to make room for others
  std::uint64_t questions_repeated = 0;
  std::uint64_t questions_limited = 0;  ///< not answered because of a rate limit
  std::uint64_t announcements_sent = 0;
  std::uint64_t goodbyes_sent = 0;
  std::uint64_t questions_sent = 0;
  std::uint64_t offers_sent = 0;
  std::uint64_t forwarded = 0;         ///< frames of other nodes, as a relay
  std::uint64_t forwards_limited = 0;  ///< not forwarded because of a limit
};

/// The protocol of the broadcast provider as a value: one node and its links. See docs/internals/discovery.md.
///
/// The connection number of a datagram is the index of its interface. To reach everyone on a link, the core sends to
/// the interface's broadcast address.
class core {
public:
  core(core_config config, detail::random random);

  void receive(const connection& from, bytes_view datagram, time_point now, core_effects& out);
  void expire(time_point now, core_effects& out);
  [[nodiscard]] std::optional<time_point> next_deadline() const;

  /// Sets the port where this node receives answers. Call it before the first `interfaces_changed`.
  void answer_at(std::uint16_t port) noexcept { answer_port_ = port; }
  /// Sets all interfaces that are usable now. On new ones, the core announces its services and repeats its questions.
  void interfaces_changed(std::vector<interface> usable, time_point now, core_effects& out);

  /// Announces a service. `what` must be valid and have an instance id. Errors: `would_overflow`, or `already_running`
  /// if it is being withdrawn.
  std::error_code announce(const service& what, time_point now, core_effects& out);
  /// Withdraws a service. The event `withdrawn` follows. Error: `invalid_argument` if it is not announced.
  std::error_code withdraw(const node_id& instance, time_point now, core_effects& out);
  /// Reports services of this type from now on. Services that are already known are delivered as found at once. An
  /// empty type means all types. Error: `would_overflow`.
  std::error_code browse(std::string_view type, time_point now, core_effects& out);
  void stop_browse(std::string_view type);
  /// Looks for one service of this type with a low load. The event `sought` follows. Error: `would_overflow`.
  std::error_code seek(std::uint64_t request, std::string_view type, time_point deadline, time_point now,
                       core_effects& out);
  bool stop_seek(std::uint64_t request) { return seeker_.stop(request); }
  /// Processes for the seeks that another provider has found this service.
  void found_elsewhere(const service& what, const node_id& node, time_point now, core_effects& out);
  /// Returns true if the service has said goodbye on the links, and was not announced there since.
  [[nodiscard]] bool has_left(const service& what, const node_id& node, time_point now) const noexcept {
    return table_.why_departed({node, what.instance}, now) == loss::goodbye;
  }
  [[nodiscard]] bool browses(std::string_view type) const noexcept { return browser_.browses(type); }

  [[nodiscard]] const core_counters& counters() const noexcept { return counters_; }
  [[nodiscard]] std::size_t services_known() const noexcept { return table_.size(); }
  [[nodiscard]] std::size_t nodes_known() const noexcept { return table_.nodes(); }
  [[nodiscard]] std::size_t interfaces_used() const noexcept { return interfaces_.size(); }
  [[nodiscard]] const node_id& node() const noexcept { return config_.node; }

  /// Returns a hash that is the same for equal states. Deadlines count relative to `now`. Counters and the random state
  /// are left out.
  [[nodiscard]] std::uint64_t hash(time_point now) const;

private:
  using lost_services = std::vector<service_table::lost_service>;

  void count_refusal(std::error_code error) noexcept;
  void process_frame(const frame& what, const connection& from, std::size_t size, time_point now, core_effects& out);
  void hear_announcement(const frame& what, const connection& from, std::size_t size, time_point now,
                         core_effects& out);
  void process_question(const frame& what, const connection& from, std::size_t size, time_point now);
  [[nodiscard]] bool offers_for(const question& asked, bool over_v6) const;
  [[nodiscard]] duration answer_delay(const question& asked);

  void answer(const pending_answer& what, time_point now, core_effects& out);
  void ask(browser::asking what, time_point now, core_effects& out);
  void ask_after(const known_service& who, bool first_wins, time_point now, core_effects& out);
  void advance_seeks(time_point now, core_effects& out);
  void forward(time_point now, core_effects& out);
  [[nodiscard]] std::vector<std::uint64_t> known_of(std::string_view type, time_point now) const;

  [[nodiscard]] frame_header next_header(frame_kind kind, time_point now);
  [[nodiscard]] bytes_view encoded(const frame& what, std::size_t size_min);
  void broadcast(const frame& what, std::size_t size_min, core_effects& out, audience whom = audience::everyone);
  template <class Chosen>
  void send_to_links(frame what, std::size_t size_min, core_effects& out, Chosen chosen);

  template <class Fact>
  void deliver(const known_service& who, core_effects& out) const;
  void deliver_lost(const lost_services& gone, time_point now, core_effects& out);

  core_config config_;
  realm realm_;
  std::uint16_t answer_port_ = 0;
  std::vector<interface> interfaces_;
  std::uint32_t sequence_ = 0;

  detail::random queries_;
  detail::random delays_;
  announcer announcer_;
  browser browser_;
  answers answers_;
  source_limit limit_;
  family_choice families_;
  service_table table_;
  seeker seeker_;
  std::optional<relay> relay_;

  core_counters counters_;
  std::vector<std::byte> scratch_;  // buffer for encoding a frame; holds no state
};

}  // namespace artillery::discovery
