#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/bytes.hpp"
#include "base/random.hpp"
#include "discovery/mdns/mdns_link.hpp"
#include "discovery/mdns/responder.hpp"
#include "discovery/mdns/sd_browser.hpp"

namespace artillery::discovery {

struct mdns_core_config {
  node_id node;
  std::string cluster = "default";
  std::string host;  ///< first label of the host name
};

/// Counts received and sent messages. The counters never decrease.
struct mdns_counters {
  std::uint64_t received = 0;  ///< all datagrams, including this node's own
  std::uint64_t echoes = 0;    ///< this node's own messages
  std::uint64_t malformed = 0;
  std::uint64_t off_link = 0;  ///< from a simple resolver whose address is outside the link
  std::uint64_t limited = 0;   ///< from a host that sends too many

  friend bool operator==(const mdns_counters&, const mdns_counters&) = default;
};

/// Multicast DNS and DNS-SD as a value: one node on all its links (artillery/discovery/mdns.hpp). The
/// connection number of a datagram is the index of its interface.
class mdns_core {
public:
  /// Hosts whose rate is limited separately. Others share one limit.
  static constexpr std::size_t sources_max = 1024;
  /// Maximum size of a received message (RFC 6762, section 17).
  static constexpr std::size_t received_max = 9000;

  mdns_core(const mdns_core_config& config, detail::random random);

  void receive(const connection& from, bytes_view datagram, time_point now, mdns_effects& out);
  void expire(time_point now, mdns_effects& out);
  [[nodiscard]] std::optional<time_point> next_deadline() const;

  /// Sets all links that are usable now.
  void links_changed(std::vector<mdns_link> usable, time_point now, mdns_effects& out);

  /// See `provider`. All services must be valid, with an instance id.
  void announce(const service& what, time_point now, mdns_effects& out);
  void withdraw(const node_id& instance, time_point now, mdns_effects& out);
  void browse(std::string_view type, time_point now, mdns_effects& out);
  void stop_browse(std::string_view type);

  [[nodiscard]] const mdns_counters& counters() const noexcept { return counters_; }
  [[nodiscard]] const sd_browser& browser() const noexcept { return browser_; }

private:
  [[nodiscard]] bool is_allowed(const endpoint& source, time_point now);

  mdns_links links_;
  responder responder_;
  sd_browser browser_;
  std::map<endpoint, token_bucket> sources_;
  mdns_counters counters_;
};

}  // namespace artillery::discovery
