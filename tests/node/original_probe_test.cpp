// The probe with which a node finds out whether its directory is a copy of a running node's.
#include "node/procedures/original_probe.hpp"

#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include "catch.hpp"
#include "membership/core.hpp"

namespace original_probe_test {

using namespace artillery;
using detail::original_probe;

template <class Event>
class outbox final : public effects<Event> {
public:
  using network_effects::send;
  void send(const connection& /*to*/, bytes_view header, std::span<const bytes> /*body*/) override {
    sent.push_back(bytes::copy(header));
  }
  void open(std::uint64_t /*number*/, const endpoint& /*to*/) override {}
  void close(std::uint64_t /*number*/) override {}
  void persist(operation /*op*/, std::span<const bytes> /*slices*/) override {}
  void deliver(Event event) override { events.push_back(std::move(event)); }

  std::vector<bytes> sent;
  std::vector<Event> events;
};

constexpr node_id copied_id{7, 7};

/// Probes a real member with this id, which receives the pings from `first` to `last`.
bool finds_original(const node_id& id, int first, int last) {
  const endpoint former = endpoint::v4(10, 0, 0, 1, 7946);
  time_point now{std::chrono::hours{1}};
  outbox<membership::event> of_member;
  membership::core member{membership::config{}, {id, 5}, detail::random{1}};
  member.start(former, now, of_member);
  of_member.events.clear();

  node_config config;
  config.id = copied_id;
  outbox<original_probe::verdict> of_probe;
  original_probe probe{config, former};
  probe.start(now, of_probe);
  for (int ping = 1; probe.next_deadline(); ++ping) {
    if (first <= ping && ping <= last)
      member.receive(connection::datagram(former.with_port(9)), of_probe.sent.back(), now, of_member);
    for (const bytes& each : std::exchange(of_member.sent, {}))
      probe.receive(connection::datagram(former), each, now, of_probe);
    now = probe.next_deadline().value_or(now);
    probe.expire(now, of_probe);
  }
  CHECK(of_member.events.empty());
  REQUIRE(of_probe.events.size() == 1);
  return of_probe.events.front().original_runs;
}

TEST_CASE("a copy finds its running original, even if most pings are lost") {
  CHECK(finds_original(copied_id, 1, 100));
  CHECK(finds_original(copied_id, 10, 100));
}

TEST_CASE("a node that has moved starts if its former address is silent, falls silent, or has another node") {
  CHECK_FALSE(finds_original(copied_id, 0, 0));
  CHECK_FALSE(finds_original(copied_id, 1, 1));
  CHECK_FALSE(finds_original({8, 8}, 1, 100));
}

}  // namespace original_probe_test
