#pragma once

#include <functional>
#include <memory>
#include <system_error>

#include "artillery/bytes.hpp"
#include "artillery/endpoint.hpp"
#include "net/datagram/datagram_socket.hpp"
#include "net/driver.hpp"
#include "net/host/interfaces.hpp"

namespace artillery::membership {

/// Receives what members send to `config::group`. Joining a group requires an interface with a route or an address. The
/// membership in the group ends when the interface disappears. So this object joins again when the interfaces or routes
/// change, and repeats an attempt that failed. It also selects the interface by which the node sends to the group. Runs
/// on the driver's strand.
class group_receiver : public std::enable_shared_from_this<group_receiver> {
public:
  using received = std::function<void(const endpoint& from, const bytes& message)>;

  /// `bind` is the node's own address, whose interface is used unless `group` names one. For a wildcard address, the
  /// system chooses the interface by its routes.
  group_receiver(net::driver_base& driver, const endpoint& group, const endpoint& bind, received on_receive);

  void start();
  void close() noexcept;

private:
  void join();
  [[nodiscard]] std::error_code open();

  net::driver_base& driver_;
  endpoint group_;
  endpoint bind_;
  received on_receive_;
  std::shared_ptr<net::datagram_socket> socket_;
  std::shared_ptr<net::interface_watch> watch_;
  net::strand_timer retry_;
  std::error_code failure_;  // of the last attempt
};

}  // namespace artillery::membership
