#include "net/stream/handshake_gate.hpp"

#include <algorithm>
#include <chrono>

namespace artillery::net {
namespace {

constexpr duration second = std::chrono::seconds{1};

/// Returns the address, or its network if one machine may use all addresses there.
endpoint host_of(const endpoint& from) noexcept {
  if (!from.is_v6() || from.is_link_local()) return from.with_port(0);
  auto network = from.address();
  std::fill(network.begin() + 8, network.end(), std::uint8_t{0});
  return endpoint::v6(network, 0);
}

}  // namespace

void handshake_gate::pace::count(time_point now, std::int64_t per_second_max) noexcept {
  // A second without handshakes can be made up for at once.
  used_until_ = std::max(used_until_, now - second) + second / per_second_max;
}

bool handshake_gate::pace::is_rested(time_point now) const noexcept {
  return used_until_ <= now - second;
}

bool handshake_gate::enter(const endpoint& from, time_point now) {
  forget_rested(now);
  const auto address = present_from_.find(from.with_port(0));
  const std::size_t of_address = address == present_from_.end() ? 0 : address->second;
  if (present_ >= limits_.handshakes_max || of_address >= limits_.handshakes_per_host_max || !pace_.allows(now))
    return false;
  const auto known = hosts_.find(host_of(from));
  if (known != hosts_.end() &&
      (known->second.present >= limits_.handshakes_per_network_max || !known->second.begun.allows(now)))
    return false;
  pace_.count(now, limits_.handshakes_per_second_max);
  host& of = hosts_[host_of(from)];
  of.begun.count(now, limits_.handshakes_per_second_and_host_max);
  ++of.present;
  ++present_;
  ++present_from_[from.with_port(0)];
  return true;
}

/// So there are at most as many hosts as handshakes that can begin within two seconds.
void handshake_gate::forget_rested(time_point now) {
  if (now - forgot_ < second) return;
  forgot_ = now;
  std::erase_if(hosts_, [now](const auto& one) { return one.second.present == 0 && one.second.begun.is_rested(now); });
}

void handshake_gate::leave(const endpoint& from) {
  const auto address = present_from_.find(from.with_port(0));
  if (address == present_from_.end()) return;
  --present_;
  --hosts_[host_of(from)].present;
  if (--address->second == 0) present_from_.erase(address);
}

}  // namespace artillery::net
