#include "net/host/interfaces.hpp"

#include <algorithm>
#include <asio/io_context.hpp>

#include "catch.hpp"
#include "event_loop.hpp"
#include "net/own_network.hpp"

namespace artillery::net {

TEST_CASE("the loopback interface is listed with its address", "[net][interfaces]") {
  std::error_code error;
  const auto all = list_interfaces(error);
  REQUIRE_FALSE(error);
  const auto found = std::find_if(all.begin(), all.end(), [](const auto& one) { return one.loopback; });
  REQUIRE(found != all.end());
  CHECK(found->index != 0);
  CHECK_FALSE(found->name.empty());
  if (found->up) {
    const auto has = std::any_of(found->addresses.begin(), found->addresses.end(), [](const auto& one) {
      return one.address == endpoint::v4(127, 0, 0, 1, 0) && one.prefix_length == 8;
    });
    CHECK(has);
  }
}

TEST_CASE("the broadcast address is the last one of a network, if the network has more than two", "[net][interfaces]") {
  const auto of = [](unsigned prefix_length) { return broadcast_of(endpoint::v4(10, 9, 8, 1, 7), prefix_length); };
  CHECK(of(24) == endpoint::v4(10, 9, 8, 255, 0));
  CHECK(of(8) == endpoint::v4(10, 255, 255, 255, 0));
  CHECK(of(20) == endpoint::v4(10, 9, 15, 255, 0));
  CHECK(of(30) == endpoint::v4(10, 9, 8, 3, 0));
  for (const unsigned none : {0U, 31U, 32U}) CHECK_FALSE(of(none));
  CHECK_FALSE(broadcast_of(*parse_endpoint("[2001:db8::1]:7"), 24));
}

TEST_CASE("the outgoing address belongs to a local interface, or is the wildcard without a route",
          "[net][interfaces]") {
  const bool v6 = GENERATE(false, true);
  const endpoint out = outgoing_address(v6);
  CHECK(out.is_v6() == v6);
  CHECK(out.port() == 0);
  CHECK_FALSE(out.is_loopback());
  if (!out.is_any()) CHECK(interface_of(out) != 0);
}

TEST_CASE("interface_of finds the interface of each local address, and none for other addresses", "[net][interfaces]") {
  std::error_code error;
  for (const network_interface& one : list_interfaces(error)) {
    for (const interface_address& each : one.addresses) CHECK(interface_of(each.address.with_port(7)) != 0);
  }
  CHECK(interface_of(endpoint::v4(192, 0, 2, 1, 0)) == 0);
  CHECK(interface_of(endpoint::v4(0, 0, 0, 0, 0)) == 0);
}

TEST_CASE("an interface watch reports a change of the routes", "[net][interfaces]") {
  const tests::own_network network;
  if (!network.exists() || !network.start()) {
    WARN("skipped: this machine cannot make network namespaces");
    return;
  }
  asio::io_context io;
  std::error_code error;
  int calls = 0;
  const auto watch = interface_watch::start(strand{io.get_executor()}, [&] { ++calls; }, error);
  REQUIRE_FALSE(error);
  REQUIRE(network.add_route(0x0a070000U, 0xffff0000U));  // 10.7.0.0/16
  CHECK(runs_until(io, [&] { return calls > 0; }));
  watch->close();
}

TEST_CASE("an interface watch can be closed or destroyed at any time", "[net][interfaces]") {
  asio::io_context io;
  const strand executor{io.get_executor()};
  std::error_code error;
  auto watch = interface_watch::start(executor, [] {}, error);
  REQUIRE_FALSE(error);
  SECTION("closed twice") {
    watch->close();
    watch->close();
    io.run();
  }
  SECTION("destroyed before the io_context runs") {
    watch.reset();
    io.run();
  }
  SECTION("destroyed together with the io_context") {
    io.poll();
  }
}

}  // namespace artillery::net
