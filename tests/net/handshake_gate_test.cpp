#include "net/stream/handshake_gate.hpp"

#include "catch.hpp"

namespace artillery::net {
namespace {

using namespace std::chrono_literals;

const endpoint one_host = endpoint::v4(192, 0, 2, 1, 1000);
const endpoint other_host = endpoint::v4(192, 0, 2, 2, 1000);

/// Returns how many of 100 handshakes may begin now, one after the other.
template <class Address>
int begun(handshake_gate& gate, time_point now, Address&& address) {
  int count = 0;
  for (int i = 0; i < 100; ++i) {
    const endpoint from = address(i);
    if (!gate.enter(from, now)) continue;
    gate.leave(from);
    ++count;
  }
  return count;
}

}  // namespace

TEST_CASE("a host can begin only so many handshakes at a time, and others still can", "[net][stream]") {
  const stream_limits limits{.handshakes_max = 3, .handshakes_per_host_max = 2};
  handshake_gate gate{limits};
  const time_point now{1h};
  CHECK(gate.enter(one_host, now));
  CHECK(gate.enter(one_host.with_port(2000), now));
  CHECK_FALSE(gate.enter(one_host.with_port(3000), now));
  CHECK(gate.enter(other_host, now));
  CHECK_FALSE(gate.enter(other_host, now));  // three in all
  gate.leave(one_host);
  CHECK(gate.enter(other_host, now));
}

TEST_CASE("one machine with many addresses cannot use up all handshakes", "[net][stream]") {
  const stream_limits limits;
  handshake_gate gate{limits};
  for (std::uint8_t i = 0; i < 250; ++i) {  // none of them ends
    const endpoint from = endpoint::v6({0x20, 0x01, 0x0d, 0xb8, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, i}, 7946);
    for (int tries = 0; tries < 2; ++tries) (void)gate.enter(from, time_point{1h + i * 10ms});
  }
  CHECK(gate.enter(one_host, time_point{1h + 3s}));
}

TEST_CASE("only so many handshakes begin within a second", "[net][stream]") {
  const stream_limits limits{.handshakes_per_second_max = 10};
  handshake_gate gate{limits};
  const auto of_one = [](int) { return one_host; };
  CHECK(begun(gate, time_point{1h}, of_one) == 10);
  CHECK(begun(gate, time_point{1h}, of_one) == 0);
  CHECK(begun(gate, time_point{1h + 500ms}, of_one) == 5);
  CHECK(begun(gate, time_point{2h}, of_one) == 10);
}

TEST_CASE("one host cannot use all handshakes of a second", "[net][stream]") {
  const stream_limits limits{.handshakes_per_second_max = 50, .handshakes_per_second_and_host_max = 10};
  handshake_gate gate{limits};
  const time_point now{1h};
  const auto in_network = [](std::uint8_t network) {
    return [network](int i) {
      return endpoint::v6({0x20, 0x01, 0x0d, 0xb8, 0, 0, 0, network, 0, 0, 0, 0, 0, 0, 0, static_cast<std::uint8_t>(i)},
                          7946);
    };
  };
  const auto of_one = [](int) { return one_host; };
  const auto of_other = [](int) { return other_host; };
  const auto on_link = [](int i) {
    return endpoint::v6({0xfe, 0x80, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, static_cast<std::uint8_t>(i)}, 7946, 2);
  };
  CHECK(begun(gate, now, of_one) == 10);
  CHECK(begun(gate, now, of_other) == 10);
  CHECK(begun(gate, now, in_network(1)) == 10);  // from any of its addresses
  CHECK(begun(gate, now, on_link) == 20);        // the rest: each address is another machine
  CHECK(begun(gate, now + 500ms, of_one) == 5);
  CHECK(begun(gate, now + 500ms, in_network(2)) == 10);
}

}  // namespace artillery::net
