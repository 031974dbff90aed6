#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/keys.hpp"
#include "artillery/node/types.hpp"
#include "catch.hpp"
#include "net/datagram/datagram_guard.hpp"
#include "net/stream/stream_guard.hpp"
#include "node/zone_tag.hpp"

using artillery::endpoint;
using artillery::node_config;

namespace {

std::string problem(const std::function<void(node_config&)>& change) {
  node_config config;
  change(config);
  return config.validate();
}

/// Keys with which only streams can be encrypted.
class only_certificates final : public artillery::cluster_keys {
public:
  [[nodiscard]] std::vector<artillery::key_status> list() const override { return {}; }
  [[nodiscard]] artillery::key_choice choice() const override { return {}; }
  std::vector<std::uint8_t> install(std::string_view /*contents*/) override { return {}; }
  void use(const artillery::key_choice& /*chosen*/) override {}
  void retire(std::uint8_t /*id*/) override {}
  [[nodiscard]] std::string file_problem() const override { return {}; }
  void on_change(std::function<bool()> /*changed*/) override {}
  std::unique_ptr<artillery::net::datagram_guard> guard_datagrams(std::string_view /*purpose*/) override { return {}; }
  std::unique_ptr<artillery::net::stream_guards> guard_streams(std::string_view /*purpose*/) override { return {}; }
};

}  // namespace

TEST_CASE("a node needs the cluster's key in addition to certificates", "[node][config]") {
  CHECK_THAT(problem([](node_config& c) { c.keys = std::make_shared<only_certificates>(); }),
             Catch::Contains("second argument of use_certificates"));
}

TEST_CASE("the default node configuration is valid", "[node][config]") {
  CHECK(node_config{}.validate().empty());
}

TEST_CASE("an invalid node option is reported with its value and the allowed values", "[node][config]") {
  CHECK(problem([](node_config& c) { c.expect = 8; }) == "expect is 8; 0 to 7 are allowed");
  CHECK(problem([](node_config& c) {
          c.timings = artillery::timing_preset::lan;
          c.forget_after = std::chrono::seconds{5};
        }) == "forget_after is 5 s; with the preset lan, 60 s to 365 days are allowed");
  CHECK(problem([](node_config& c) { c.forget_after = std::chrono::hours{1}; }).empty());
  CHECK(problem([](node_config& c) { c.cluster.clear(); }) == "length of cluster is 0; 1 to 64 are allowed");
  CHECK(problem([](node_config& c) { c.name.assign(65, 'n'); }) == "length of name is 65; 0 to 64 are allowed");
  CHECK(problem([](node_config& c) { c.value_size_max = 0; }) == "value_size_max is 0; 1 to 67108864 are allowed");
  CHECK(problem([](node_config& c) { c.events_max = 15; }) == "events_max is 15; 16 to 1000000 are allowed");
  CHECK(problem([](node_config& c) { c.waiting_calls_max = 0; }) == "waiting_calls_max is 0; 1 to 1000000 are allowed");
  CHECK(problem([](node_config& c) { c.tags["chain"] = "mine"; }) ==
        "tags: the key \"chain\" is reserved; choose another one");
  CHECK(problem([](node_config& c) {
          c.expect = 7;
          c.tags["note"].assign(200, 'x');
        }).starts_with("size of all tags is 206; 0 to "));
  CHECK(problem([](node_config& c) { c.bind = endpoint::v4(224, 0, 0, 1, 0); }) ==
        "bind is 224.0.0.1:0; a multicast address is not allowed");
  CHECK(problem([](node_config& c) { c.advertise = endpoint::v4(0, 0, 0, 0, 7000); }) ==
        "advertise is 0.0.0.0:7000; expected an address that other nodes can reach");
  CHECK(problem([](node_config& c) { c.advertise = endpoint::v6({}, 7000); }).starts_with("advertise is "));
  CHECK(problem([](node_config& c) { c.seeds = {endpoint::v4(127, 0, 0, 1, 0)}; }) ==
        "seeds: 127.0.0.1:0 is invalid; expected the address of a node, with a port");
  CHECK(problem([](node_config& c) { c.seeds.assign(257, endpoint::v4(127, 0, 0, 1, 1)); }) ==
        "number of seeds is 257; 0 to 256 are allowed");
  CHECK(problem([](node_config& c) {
          c.bind = endpoint::v4(127, 0, 0, 1, 0);
          c.relay = true;
        }) ==
        "relay is set, but discovery uses only loopback, since bind is 127.0.0.1:0; bind to an address in one of "
        "the networks");
  CHECK(problem([](node_config& c) {
          c.bind = endpoint::v4(127, 0, 0, 1, 0);
          c.remote_links = {endpoint::v4(10, 0, 0, 1, 0)};
        }).starts_with("remote_links is set, but discovery uses only loopback"));
  CHECK(problem([](node_config& c) {
          c.bind = endpoint::v4(10, 0, 0, 2, 0);
          c.relay = true;
          c.discover = false;
        }).starts_with("relay is set, but discovery does not use the links of this host; set discover"));
  CHECK(problem([](node_config& c) { c.discovery_port = 0; }) ==
        "discovery_port is 0; 1 to 65535 are allowed, the same one at all nodes");
  CHECK(problem([](node_config& c) { c.discovery_providers = {nullptr}; }) ==
        "discovery_providers has a null pointer; expected objects");
  CHECK(problem([](node_config& c) {
          c.bind = endpoint::v4(127, 0, 0, 1, 7946);
          c.replication_port = 7946;
        }) == "replication_port is 7946, the port of bind; membership listens there, choose another one");
}

TEST_CASE("each timing preset can be parsed from its name", "[node][config]") {
  using artillery::timing_preset;
  for (const auto preset : {timing_preset::local, timing_preset::lan, timing_preset::wan})
    CHECK(artillery::parse_timing_preset(to_string(preset)) == preset);
  CHECK_FALSE(artillery::parse_timing_preset("LAN"));
}

TEST_CASE("an invalid configuration of a replica names its first wrong field", "[node][config]") {
  artillery::replication::replica_config config;
  CHECK(config.validate() == "self.node is none; expected the id of this node");
  config.self.node = {1, 2};
  CHECK(config.validate().empty());
  config.reconnect_max = std::chrono::milliseconds{5};
  CHECK(config.validate() == "reconnect_max is 5 ms; it must be at least reconnect_min, 20 ms");
  config.freeze_max = std::chrono::nanoseconds{-1};
  CHECK(config.validate() == "freeze_max is -1 ns; it must be above 0");
  config.cluster.assign(256, 'x');
  CHECK(config.validate() == "length of cluster is 256; 1 to 255 are allowed");
}

TEST_CASE("an invalid configuration of a client names its first wrong field", "[node][config]") {
  artillery::replication::client_config config;
  CHECK(config.validate() == "number of replicas is 0; 1 to 32 are allowed");
  config.replicas = {endpoint::v4(127, 0, 0, 1, 7400)};
  CHECK(config.validate().empty());
  config.queue_max = 0;
  CHECK(config.validate() == "queue_max is 0; it must be at least 1");
  config.replicas.push_back(endpoint::v4(127, 0, 0, 1, 0));
  CHECK(config.validate() == "an endpoint in replicas is 127.0.0.1:0; expected an address with a port");
}

TEST_CASE("replicas_min must be a number of copies that the chain can have", "[node][config]") {
  artillery::node_config config;
  config.replicas_min = 2;
  CHECK_THAT(config.validate(), Catch::StartsWith("replicas_min is 2, but expect is 1"));
  config.expect = GENERATE(0U, 2U, 3U);
  CHECK(config.validate().empty());
  config.replicas_min = 0;
  CHECK(config.validate() == "replicas_min is 0; 1 to 7 are allowed");
}

TEST_CASE("a near miss of the tag zone gets a warning", "[node][config]") {
  using artillery::detail::misspelled_zone;
  using tag = std::pair<const std::string, std::string>;
  for (const tag& each : {tag{"Zone", "a"}, tag{"zone ", " a"}, tag{"zone", "a,rack=1"}, tag{"zone", " a"},
                          tag{"rack", "1,zone=a"}, tag{"rack", "1 Zone = a"}, tag{"zone", ""}}) {
    CAPTURE(each.first, each.second);
    CHECK_THAT(misspelled_zone({each}), Catch::Contains("zone"));
  }
  for (const tag& each : {tag{"zone", "us-east-1a"}, tag{"zone", "Berlin, room 2"}, tag{"timezone", "UTC"},
                          tag{"url", "/?timezone=UTC"}, tag{" ", "="}}) {
    CAPTURE(each.first, each.second);
    CHECK(misspelled_zone({each}).empty());
  }
  CHECK(misspelled_zone({{"zone", "a"}, {"Zone", "A"}}).empty());
}
