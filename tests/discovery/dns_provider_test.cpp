#include <mutex>

#include "artillery/discovery/dns.hpp"
#include "catch.hpp"
#include "discovery/dns/io/dns_provider.hpp"
#include "discovery/meeting.hpp"
#include "net/detached_calls.hpp"

using namespace meeting;
using std::chrono::seconds;

namespace {

/// A name server that the test controls. Look-ups may outlive the test, so they share its state.
struct name_server {
  std::mutex mutex;
  std::map<std::string, std::vector<endpoint>> addresses;
  bool is_silent = false;
  int asked = 0;

  static discovery::name_resolver resolver(const std::shared_ptr<name_server>& server) {
    return [server](const net::host_name& name, bool) {
      const std::lock_guard lock{server->mutex};
      ++server->asked;
      net::host_addresses result;
      result.all = server->addresses[name.host];
      if (server->is_silent) result = {{}, std::make_error_code(std::errc::timed_out), {}};
      return result;
    };
  }
  void set(const std::string& host, std::vector<endpoint> all) {
    const std::lock_guard lock{mutex};
    addresses[host] = std::move(all);
  }
};

/// A beacon that finds services only by the name "peers".
struct looking {
  looking(asio::io_context& context, const std::shared_ptr<name_server>& server) : node{context, options(server)} {}

  discovery::config options(const std::shared_ptr<name_server>& server) {
    discovery::config options = on_loopback(own_port());
    options.interfaces = {"none"};
    options.providers = {discovery::make_dns_provider({.names = {"peers"}}, name_server::resolver(server))};
    options.log = [this](log_level, std::string_view, std::string_view text) { log += std::string{text} + "\n"; };
    return options;
  }
  [[nodiscard]] std::size_t logged(std::string_view text) const {
    std::size_t count = 0;
    for (std::size_t at = log.find(text); at != std::string::npos; at = log.find(text, at + 1)) ++count;
    return count;
  }

  std::string log;
  running_beacon node;
};

const endpoint one_peer = endpoint::v4(10, 0, 0, 1, 9000);
const endpoint other_peer = endpoint::v4(10, 0, 0, 2, 9000);

}  // namespace

TEST_CASE("addresses of a name are found for each browsed type, and lost when the name no longer has them",
          "[discovery][beacon][dns]") {
  asio::io_context context;
  const auto server = std::make_shared<name_server>();
  server->set("peers", {one_peer, other_peer});
  looking here{context, server};
  here.node.beacon.browse("kv");
  REQUIRE(run_until(context, [&] { return here.node.told_of<discovery::found>("10.0.0.2:9000"); }));
  CHECK(here.node.told_of<discovery::found>("10.0.0.1:9000")->what.type == "kv");
  server->set("peers", {one_peer});
  REQUIRE(run_until(context, [&] { return here.node.told_of<discovery::lost>("10.0.0.2:9000"); }));
  CHECK_FALSE(here.node.told_of<discovery::lost>("10.0.0.1:9000"));
  here.node.events.clear();
  here.node.beacon.browse("other");
  REQUIRE(run_until(context, [&] { return here.node.told_of<discovery::found>("10.0.0.1:9000"); }));
  CHECK(here.node.told_of<discovery::found>("10.0.0.1:9000")->what.type == "other");
}

TEST_CASE("while no name server answers, known addresses stay, and the log says so once", "[discovery][beacon][dns]") {
  asio::io_context context;
  const auto server = std::make_shared<name_server>();
  server->set("peers", {one_peer});
  looking here{context, server};
  here.node.beacon.browse("kv");
  REQUIRE(run_until(context, [&] { return here.node.told<discovery::found>(); }));
  const auto set_silent = [&](bool is_silent) {
    const std::lock_guard lock{server->mutex};
    server->is_silent = is_silent;
    return server->asked;
  };
  const int before = set_silent(true);
  REQUIRE(run_until(context, [&] {
    const std::lock_guard lock{server->mutex};
    return server->asked >= before + 3;
  }));
  CHECK(here.logged("peers cannot be looked up") == 1);
  CHECK_FALSE(here.node.told<discovery::lost>());
  set_silent(false);
  CHECK(run_until(context, [&] { return here.logged("peers has addresses") == 1; }, seconds{30}));
}

TEST_CASE("a node does not find its own service by its name", "[discovery][beacon][dns]") {
  asio::io_context context;
  const auto server = std::make_shared<name_server>();
  looking here{context, server};
  discovery::service own = a_service("own");
  own.endpoints = {one_peer};
  here.node.beacon.announce(own);
  server->set("peers", {one_peer, other_peer});
  here.node.beacon.browse("kv");
  REQUIRE(run_until(context, [&] { return here.node.told<discovery::found>(); }));
  CHECK(here.node.told_of<discovery::found>("10.0.0.2:9000"));
  CHECK_FALSE(here.node.told_of<discovery::found>("10.0.0.1:9000"));
}

TEST_CASE("invalid names are logged, and the others are used", "[discovery][beacon][dns]") {
  CHECK(discovery::dns_options{.names = {"a", "b:1", "_c._udp.d"}}.validate().empty());
  CHECK(discovery::dns_options{.names = {"a:b"}}.validate().find("'a:b'") != std::string::npos);
  CHECK_FALSE(discovery::dns_options{.names = std::vector<std::string>(65, "a")}.validate().empty());
  asio::io_context context;
  discovery::config options = on_loopback(own_port());
  std::string log;
  options.log = [&](log_level, std::string_view, std::string_view text) { log += text; };
  options.providers = {discovery::make_dns_provider({.names = {"a:b", "127.0.0.9:9"}})};
  running_beacon node{context, options};
  node.beacon.browse("kv");
  REQUIRE(run_until(context, [&] { return node.told_of<discovery::found>("127.0.0.9:9"); }));
  CHECK(log.find("invalid name 'a:b'") != std::string::npos);
}
