#pragma once

#include <asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/endpoint.hpp"
#include "net/host/host_lookup.hpp"
#include "net/strand.hpp"

namespace artillery::membership {

/// Parses a host name with or without a port, or the name of SRV records (`net::parse_host_name`). The default port is
/// `config::default_port`.
[[nodiscard]] std::optional<net::host_name> parse_seed_name(std::string_view text);

/// Looks up the names of seeds again and again, since their addresses may appear later and may change. It must be owned
/// by a shared_ptr, and runs on the strand only.
class named_seeds : public std::enable_shared_from_this<named_seeds> {
public:
  struct hooks {
    /// Called on another thread, where it may block. It must not use the object that owns the names.
    std::function<net::host_addresses(const net::host_name&, bool asks_ttl)> look_up = net::look_up;
    /// True while this node needs a seed, because it knows no other member.
    std::function<bool()> is_alone;
    /// Called at each look-up, for each address of the name. After a failure, these are the last known ones.
    std::function<void(const endpoint&)> found;
    /// Called at the first of several failed look-ups of a name.
    std::function<void(const std::string& name, std::error_code)> failed;
    /// Called with true when a name is added, and with false when each name has been looked up once.
    std::function<void(bool)> resolving = [](bool) {};
  };

  named_seeds(const net::strand& on, duration retry, duration retry_max, hooks calls);

  /// Adds a name, and looks it up at once, also if the name is known. Returns false if there are already `max`.
  bool add(net::host_name name, std::size_t max);
  void stop();
  /// Returns the host name whose last look-up gave this address. Empty if there is none.
  [[nodiscard]] std::string name_of(const endpoint& at) const;
  /// Returns the host names that have no address yet.
  [[nodiscard]] std::vector<std::string> unresolved() const;

private:
  struct entry {
    explicit entry(const net::strand& on, net::host_name wanted) : name{std::move(wanted)}, timer{on} {}
    net::host_name name;
    std::vector<endpoint> addresses;  ///< of the last look-up that found any
    asio::steady_timer timer;
    duration wait{};          ///< before the next look-up
    duration ttl{};           ///< of the addresses
    bool is_pending = false;  ///< a look-up has begun and not ended
    bool has_failed = false;
  };

  void look_up(const std::shared_ptr<entry>& which);
  void looked_up(const std::shared_ptr<entry>& which, const net::host_addresses& result);
  void rest(const std::shared_ptr<entry>& which);

  net::strand strand_;
  duration retry_;
  duration retry_max_;
  hooks calls_;
  bool is_stopped_ = false;
  std::vector<std::shared_ptr<entry>> entries_;
};

}  // namespace artillery::membership
