#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/logging.hpp"
#include "discovery/mdns/mdns_link.hpp"
#include "net/datagram/datagram_socket.hpp"
#include "net/host/interfaces.hpp"
#include "net/stream/framed_stream.hpp"

namespace artillery::discovery {

/// The sockets of multicast DNS: one for each interface and address family, updated when interfaces change.
///
/// Each is bound to the multicast address, so it receives no unicasts. On a port that several processes share, a
/// unicast reaches only one of them, and it may be meant for another one, such as Avahi.
class mdns_sockets : public std::enable_shared_from_this<mdns_sockets> {
public:
  using received = std::function<void(const connection& from, const bytes& message)>;
  using changed = std::function<void(std::vector<mdns_link> usable)>;
  using logged = std::function<void(log_level level, std::string_view message)>;

  mdns_sockets(const net::strand& executor, std::vector<std::string> interfaces, received on_receive, changed on_change,
               logged log);

  void start();
  void close() noexcept;
  void send(const connection& to, bytes_view message);

private:
  using key = std::pair<std::uint64_t, bool>;  // interface, and whether it is IPv6

  void look_after(duration pause);
  void look();
  [[nodiscard]] bool is_suitable(const net::network_interface& one) const;
  [[nodiscard]] std::vector<mdns_link> usable_links();
  /// Returns whether there is a socket for this interface and family. Opens it if necessary.
  [[nodiscard]] bool open(const net::network_interface& on, bool v6);
  void refused(const key& which, const std::string& name, std::error_code error);
  void report_isolation(bool is_isolated);

  net::strand executor_;
  std::vector<std::string> interfaces_;
  received on_receive_;
  changed on_change_;
  logged log_;
  net::strand_timer timer_;
  std::shared_ptr<net::interface_watch> watch_;
  std::map<key, std::shared_ptr<net::datagram_socket>> sockets_;
  std::map<key, std::error_code> refused_;  // already logged
  struct failure {
    time_point since;
    bool is_logged = false;
  };
  std::map<key, failure> failing_;  // cannot send
  std::vector<mdns_link> usable_;
  bool is_isolated_ = false;
  bool closed_ = false;
};

}  // namespace artillery::discovery
