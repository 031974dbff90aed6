#include "membership/io/group_receiver.hpp"

#include <chrono>
#include <utility>

namespace artillery::membership {
namespace {

/// Pause before a failed attempt is repeated. The system does not report every remedy, such as a free file descriptor.
constexpr std::chrono::seconds retry_pause{5};

/// Returns true for the multicast groups of one interface: ffx1:: and ffx2:: (RFC 4291, section 2.7).
bool needs_scope(const endpoint& group) noexcept {
  const int reach = group.address()[1] & 0x0f;
  return group.is_v6() && group.is_multicast() && (reach == 1 || reach == 2);
}

}  // namespace

group_receiver::group_receiver(net::driver_base& driver, const endpoint& group, const endpoint& bind,
                               received on_receive)
    : driver_{driver}, group_{group}, bind_{bind}, on_receive_{std::move(on_receive)}, retry_{driver.executor()} {}

void group_receiver::start() {
  std::error_code error;
  watch_ = net::interface_watch::start(
      driver_.executor(),
      [weak = weak_from_this()] {
        if (const auto self = weak.lock()) self->join();
      },
      error);
  if (error) driver_.log(log_level::warning, "cannot detect changes of the group's interface: " + error.message());
  join();
}

void group_receiver::close() noexcept {
  retry_.cancel();
  if (watch_ != nullptr) watch_->close();
  if (socket_ != nullptr) socket_->close();
}

void group_receiver::join() {
  const std::error_code before = std::exchange(failure_, open());
  if (!failure_) {
    retry_.cancel();
    if (before) driver_.log(log_level::warning, "now receives from the group " + to_string(group_));
    return;
  }
  if (failure_ != before) {
    const bool lacks_interface = needs_scope(group_) && group_.scope() == 0 && bind_.is_any();
    driver_.log(log_level::warning, "cannot listen to the group " + to_string(group_) + " (" + failure_.message() +
                                        "): this node receives its messages by gossip only. " +
                                        (lacks_interface ? "The group is link-local, so name its interface by the "
                                                           "number, such as [ff02::7%2]:7947, or set `bind` to an "
                                                           "address of that interface"
                                                         : "It tries again"));
  }
  retry_.expires_after(retry_pause);
  retry_.async_wait([weak = weak_from_this()](std::error_code cancelled) {
    const auto self = weak.lock();
    if (!cancelled && self != nullptr && self->driver_.running()) self->join();
  });
}

/// Joins with a new socket, since the system does not report whether the old one is still a member. The old socket is
/// closed afterwards, so that the machine does not leave the group in between.
std::error_code group_receiver::open() {
  const std::uint32_t interface = group_.scope() != 0 ? group_.scope() : net::interface_of(bind_);
  // An interface that was removed and added again has another index.
  if (const auto error = driver_.send_multicast_by(0, interface)) return error;
  net::datagram_options options;
  // A link-local group needs the interface in its address.
  options.bind = group_.is_v6() ? endpoint::v6(group_.address(), group_.port(), interface) : group_;
  options.share_port = true;
  std::error_code error;
  const auto fresh = net::datagram_socket::open(driver_.executor(), options, error);
  if (!error && group_.is_multicast()) error = fresh->join(group_, interface);
  if (error) return error;
  driver_.receive_from(*fresh, [this](const bytes& message, const net::received_datagram& details) {
    on_receive_(details.from, message);
  });
  if (socket_ != nullptr) socket_->close();
  socket_ = fresh;
  return {};
}

}  // namespace artillery::membership
