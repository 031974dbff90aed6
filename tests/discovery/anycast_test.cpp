#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "catch.hpp"
#include "worlds/discovery/discovery_network.hpp"
#include "worlds/discovery/relay_world.hpp"

namespace sim = artillery::sim;
using namespace artillery;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

/// Hosts on simulated links, and what they find.
class neighbourhood final : public sim::discovery_observer {
public:
  using links = std::vector<sim::discovery_network::link>;

  sim::host add(const links& on, duration interval = seconds{12}) {
    discovery::core_config config;
    config.announce_interval = interval;
    config.node = {network.hosts() + 1, 7};
    config.started = world.now();
    config.epoch_us = 1;
    config.relay = on.size() > 1;
    return network.add(on, config, *this);
  }
  sim::host add_server(const links& on, std::uint8_t load = 0) {
    const sim::host h = add(on);
    announce(h, load);
    return h;
  }
  void announce(sim::host h, std::uint8_t load, int number = 0) {
    discovery::service s;
    s.type = "kv";
    s.protocol = "udp";
    s.name = std::to_string(h);
    s.instance = {h + 1, static_cast<std::uint64_t>(number) + 1};
    s.endpoints = {endpoint::v4(0, 0, 0, 0, 9000)};
    s.load = load;
    network.call(h, [s](discovery::core& c, time_point now, discovery::core_effects& out) {
      [[maybe_unused]] const auto error = c.announce(s, now, out);
    });
  }
  void browse(sim::host h) {
    network.call(h, [](discovery::core& c, time_point now, discovery::core_effects& out) {
      [[maybe_unused]] const auto error = c.browse("", now, out);
    });
  }
  /// Returns the host that was found, and how long that took.
  std::optional<std::pair<sim::host, duration>> seek(sim::host h, duration timeout = seconds{5}) {
    result.reset();
    const time_point began = world.now();
    network.call(h, [timeout](discovery::core& c, time_point now, discovery::core_effects& out) {
      [[maybe_unused]] const auto error = c.seek(1, "kv", now + timeout, now, out);
    });
    world.run_until([&] { return result.has_value(); }, timeout + seconds{1});
    if (!result || !result->found) return std::nullopt;
    return std::pair{static_cast<sim::host>(std::stoul(result->found->name)), world.now() - began};
  }

  void happened(sim::host at, const discovery::core_event& what, time_point) override {
    if (const auto* ended = std::get_if<discovery::sought>(&what)) result = *ended;
    const auto* event = std::get_if<discovery::event>(&what);
    const auto* fresh = event == nullptr ? nullptr : std::get_if<discovery::found>(event);
    if (fresh != nullptr) found[at].insert(fresh->what.instance);
  }
  void sending(sim::host, const endpoint& to, bytes_view, time_point) override {
    ++sent[sim::discovery_network::link_of(to)];
  }
  void hearing(sim::host, const endpoint&, bytes_view, time_point) override {}
  void heard(sim::host, time_point) override {}

  sim::world world{1};
  sim::discovery_network network{world};
  std::optional<discovery::sought> result;
  std::map<sim::host, std::set<node_id>> found;
  std::map<int, int> sent;  ///< frames, by link
};

}  // namespace

TEST_CASE("a seek finds a server three hops away", "[discovery][anycast]") {
  neighbourhood all;
  for (std::uint8_t on = 0; on < 3; ++on) all.add({on, static_cast<std::uint8_t>(on + 1)});
  const sim::host server = all.add_server({3});
  all.world.run_for(seconds{5});
  const sim::host client = all.add({0});  // it has missed all announcements
  const auto first = all.seek(client);
  REQUIRE(first);
  CHECK(first->first == server);
  CHECK(first->second < seconds{1});
  CHECK(all.result->found->endpoints == std::vector{sim::discovery_network::address(server, 3).with_port(9000)});
  all.world.run_for(seconds{1});
  const auto second = all.seek(client);  // now it knows the server, and asks it through the relays
  REQUIRE(second);
  CHECK(second->second < milliseconds{50});
}

TEST_CASE("of 1,000 seeks over ten equal servers, none gets more than 20 %", "[discovery][anycast]") {
  neighbourhood all;
  const sim::host client = all.add({0});
  for (int i = 0; i < 10; ++i) all.add_server({0});
  all.world.run_for(seconds{5});
  const auto pause = GENERATE(milliseconds{0}, milliseconds{7}, milliseconds{150});
  std::map<sim::host, int> chosen;
  for (int i = 0; i < 1000; ++i) {
    const auto one = all.seek(client);
    REQUIRE(one);
    REQUIRE(one->second < milliseconds{50});
    ++chosen[one->first];
    all.world.run_for(pause);
  }
  CHECK(chosen.size() == 10);
  for (const auto& [server, count] : chosen) CHECK(count <= 200);
}

TEST_CASE("a seek returns the least loaded server, also after the loads have changed", "[discovery][anycast]") {
  neighbourhood all;
  std::vector<sim::host> servers;
  for (int i = 0; i < 5; ++i) servers.push_back(all.add_server({0}, static_cast<std::uint8_t>(40 * (5 - i))));
  const auto cold = all.seek(all.add({0}));  // nothing is known, but loaded servers answer later
  REQUIRE(cold);
  CHECK(cold->first == servers[4]);
  const sim::host client = all.add({0});
  all.world.run_for(seconds{15});
  CHECK(all.seek(client)->first == servers[4]);
  all.announce(servers[4], 250);
  all.world.run_for(seconds{5});
  CHECK(all.seek(client)->first == servers[3]);
}

TEST_CASE("a dead server is never returned while others live", "[discovery][anycast]") {
  neighbourhood all;
  const sim::host client = all.add({0});
  std::vector<sim::host> servers;
  for (int i = 0; i < 5; ++i) servers.push_back(all.add_server({0}, static_cast<std::uint8_t>(40 * i)));
  all.world.run_for(seconds{5});
  for (int dead = 0; dead < 4; ++dead) {
    all.world.crash(servers[static_cast<std::size_t>(dead)]);
    all.world.run_for(milliseconds{150});
    const auto one = all.seek(client);
    REQUIRE(one);
    CHECK(all.world.is_up(one->first));
    CHECK(one->second < milliseconds{200});
  }
}

TEST_CASE("a seek without known services takes less than 15 ms in the median on a quiet link", "[discovery][anycast]") {
  neighbourhood all;
  all.add_server({0});
  all.world.run_for(seconds{5});
  std::vector<duration> times;
  for (int i = 0; i < 101; ++i) times.push_back(all.seek(all.add({0}))->second);
  std::sort(times.begin(), times.end());
  CHECK(times[50] < milliseconds{15});
}

TEST_CASE("two relays between the same links forward each frame once together", "[discovery][anycast]") {
  neighbourhood all;
  const bool is_double = GENERATE(false, true);
  all.add({0, 1});
  if (is_double) all.add({0, 1});
  all.add_server({0});
  const sim::host client = all.add({1});
  all.browse(client);
  all.world.run_for(seconds{60});
  CHECK(all.found[client].size() == 1);
  // Four announcements, then one every 12 s; six questions with their answers.
  CHECK(all.sent[0] <= 25);
  CHECK(all.sent[1] <= 25);
}

TEST_CASE("a thousand announcers send 20 frames a second on their link, and all are found", "[discovery][anycast]") {
  constexpr int hosts = 50;
  neighbourhood all;
  const sim::host client = all.add({0});
  all.browse(client);
  for (int i = 0; i < hosts; ++i) {
    const sim::host server = all.add({0});
    for (int service = 0; service < 1000 / hosts; ++service) all.announce(server, 0, service);
  }
  all.world.run_for(seconds{60});
  CHECK(all.found[client].size() == 1000);
  all.sent.clear();
  all.world.run_for(seconds{100});
  CHECK(all.sent[0] <= 20 * 100 + 60);  // the intervals are random
}

TEST_CASE("in simulations with relays that crash, every service is found behind them", "[discovery][seeds]") {
  std::map<std::string, std::uint64_t> reached;
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    const sim::run_result result = sim::run_relay_seed(seed);
    CAPTURE(seed);
    REQUIRE(result.violations == std::vector<std::string>{});
    for (const auto& [name, value] : result.counters) reached[name] += value;
  }
  CHECK(reached.at("crashes") > 20);
  CHECK(reached.at("found") > 1'000);
  CHECK(reached.at("forwarded") > 2'000);
  CHECK(reached.at("forwards_limited") > 100);
  CHECK(reached.at("seeks_answered") > 200);
}
