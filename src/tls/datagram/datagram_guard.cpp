#include "tls/datagram/datagram_guard.hpp"

#include <string>
#include <utility>

#include "tls/datagram/group_guard.hpp"
#include "tls/datagram/peer_guard.hpp"

namespace artillery::tls {
namespace {

class whole_guard final : public net::datagram_guard {
public:
  whole_guard(const std::shared_ptr<const key_ring>& keys, const std::string& purpose, random_source random)
      : random_{std::move(random)}, peers_{keys, purpose, random_}, groups_{keys, purpose + ", groups", random_} {}

  void send(const connection& to, bytes_view header, std::span<const bytes> body, net::guard_time at,
            effects& out) override {
    peers_.send(to, header, body, at, out);
  }
  void receive(const connection& from, const bytes& datagram, net::guard_time at, effects& out) override {
    peers_.receive(from, datagram, at, out);
  }
  void send_to_group(const connection& to, bytes_view header, std::span<const bytes> body, net::guard_time at,
                     effects& out) override {
    groups_.send(to, header, body, at, out);
  }
  void receive_from_group(const connection& from, const bytes& datagram, net::guard_time at, effects& out) override {
    groups_.receive(from, datagram, at, out);
  }
  void expire(net::guard_time at, effects& out) override { peers_.expire(at, out); }
  [[nodiscard]] std::optional<time_point> next_deadline() const override { return peers_.next_deadline(); }

private:
  random_source random_;
  peer_guard peers_;
  group_guard groups_;
};

}  // namespace

std::unique_ptr<net::datagram_guard> guard_datagrams(const std::shared_ptr<const key_ring>& keys,
                                                     std::string_view purpose, random_source random) {
  return std::make_unique<whole_guard>(keys, std::string{purpose}, std::move(random));
}

}  // namespace artillery::tls
