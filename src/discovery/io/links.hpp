#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <system_error>
#include <vector>

#include "artillery/discovery/types.hpp"
#include "discovery/interface.hpp"
#include "net/datagram/datagram_socket.hpp"
#include "net/driver.hpp"
#include "net/host/interfaces.hpp"
#include "net/stream/framed_stream.hpp"

namespace artillery::discovery {

/// The sockets of the broadcast provider, updated when interfaces appear and disappear. Runs on the driver's strand.
///
/// Linux requires several sockets. One wildcard socket for each address family
/// receives broadcasts and multicasts on the shared port. One on a private port receives answers, since a unicast to a
/// shared port reaches only one of the processes there. One for each network of each interface sends: a broadcast
/// leaves by the right interface only if its socket is bound to that interface's address.
///
/// With `SO_REUSEADDR`, several processes and users of a host share the port. IPv6 frames are sent from the link-local
/// address, so a beacon needs no other.
class links {
public:
  using received = std::function<void(std::uint64_t interface_index, const endpoint& from, const bytes& message)>;
  using changed = std::function<void(std::vector<interface> usable)>;

  /// `on_change` receives all usable interfaces, at the first `look` and after each change.
  links(net::driver_base& driver, const config& options, received on_receive, changed on_change);
  links(const links&) = delete;
  links& operator=(const links&) = delete;
  ~links() { close(); }

  /// Opens the sockets. It fails if the shared port is in use by a program that does not share it, or without
  /// permission.
  [[nodiscard]] std::error_code open();
  void close() noexcept;

  [[nodiscard]] std::uint16_t answer_port() const;
  [[nodiscard]] std::uint64_t send_errors() const noexcept;
  [[nodiscard]] std::uint64_t truncated() const noexcept;
  /// Reads the list of interfaces. Calls `on_change` the first time, and if anything has changed.
  void look();

private:
  class way_out;

  void listen(net::datagram_socket& socket);
  void look_soon();
  void look_after(duration pause);
  [[nodiscard]] std::vector<interface> usable_interfaces();
  void add_remote_links(std::vector<interface>& usable);
  void open_ways(std::vector<interface>& usable);
  void close_ways(const std::vector<interface>& usable);
  [[nodiscard]] std::error_code open_way(const interface& by, way_out& on);
  [[nodiscard]] std::error_code receive_v6();
  [[nodiscard]] net::datagram_socket* receiver_of(const interface& link) const noexcept;

  net::driver_base& driver_;
  std::uint16_t port_;
  std::vector<std::string> wanted_;
  std::vector<endpoint> remote_links_;
  received on_receive_;
  changed on_change_;
  std::shared_ptr<net::datagram_socket> shared_;
  std::shared_ptr<net::datagram_socket> shared_v6_;  // null until an interface has an IPv6 address
  std::shared_ptr<net::datagram_socket> private_;
  std::map<std::uint64_t, std::shared_ptr<way_out>> ways_;
  std::shared_ptr<net::interface_watch> watch_;
  net::strand_timer timer_;
  bool closed_ = false;
  bool looked_before_ = false;
  bool retry_ = false;               // the list could not be read, or a socket could not be opened
  bool is_list_refused_ = false;     // this is already logged
  bool has_too_many_ = false;        // … and this
  std::set<endpoint> open_refused_;  // addresses whose failure is already logged
  std::set<endpoint> routeless_;     // configured links without a route, already logged
  std::vector<interface> usable_;
  std::optional<time_point> looked_;
  std::uint64_t errors_of_closed_ = 0;
  std::shared_ptr<links*> alive_;  // handlers hold it weakly
};

}  // namespace artillery::discovery
