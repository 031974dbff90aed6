#include <algorithm>
#include <chrono>
#include <deque>
#include <system_error>

#include "artillery/discovery/dht.hpp"
#include "artillery/discovery/provider.hpp"
#include "catch.hpp"
#include "discovery/meeting.hpp"
#include "discovery_dht/io/table.hpp"
#include "net/no_descriptors.hpp"

using namespace meeting;
using std::chrono::milliseconds;
using std::chrono::seconds;
namespace dht = artillery::discovery::dht;

namespace {

dht::table::options table_of_shop(std::function<bool(bytes_view)> is_foreign) {
  return {endpoint::v4(127, 0, 0, 1, 0), "shop", {}, std::move(is_foreign)};
}

/// Nodes on loopback that find each other's services in their table only.
struct dht_meeting {
  asio::io_context context;
  std::uint16_t first = own_port();  ///< port of the node that the others contact first
  std::uint16_t links = own_port();
  std::chrono::milliseconds interval{500};
  std::deque<std::string> log;
  std::deque<running_beacon> nodes;

  running_beacon& start(std::uint16_t port = 0, const std::string& secret = {}, const std::string& cluster = "shop") {
    discovery::dht_options options;
    options.listen = endpoint::v4(127, 0, 0, 1, port);
    options.bootstrap = {"127.0.0.1:" + std::to_string(first)};
    options.interval = interval;
    options.secret = secret;
    discovery::config made = on_loopback(links);
    made.cluster = cluster;
    made.interfaces = {"none"};
    made.providers = {discovery::make_dht_provider(options)};
    made.log = [this](log_level, std::string_view, std::string_view text) { log.emplace_back(text); };
    return nodes.emplace_back(context, std::move(made));
  }

  bool until(const std::function<bool()>& done) { return run_until(context, done, seconds{60}); }
  bool finds(const running_beacon& node, const std::string& name) {
    return until([&] { return node.told_of<discovery::found>(name); });
  }
  bool loses(const running_beacon& node, const std::string& name) {
    return until([&] { return node.told_of<discovery::lost>(name); });
  }
  /// Waits until a table without a beacon makes a report of this kind.
  template <class Report>
  std::optional<Report> report_of(dht::table& from, const std::function<void()>& ask = [] {}) {
    std::optional<Report> found;
    static_cast<void>(until([&] {
      ask();
      for (const auto& one : from.take_reports())
        if (const auto* wanted = std::get_if<Report>(&one)) found = *wanted;
      return found.has_value();
    }));
    return found;
  }
  bool joins(dht::table& table) {
    return until([&] {
      table.join(endpoint::v4(127, 0, 0, 1, first));
      return report_of<dht::nodes_counted>(table, [&] { table.count_nodes(); }).value().count > 0;
    });
  }
  bool logs(std::string_view text) {
    return until([&] {
      return std::any_of(log.begin(), log.end(), [&](const std::string& line) { return line.find(text) != line.npos; });
    });
  }
};

}  // namespace

TEST_CASE("a service is found in the table, and lost when it is withdrawn", "[dht]") {
  dht_meeting all;
  running_beacon& offering = all.start(all.first);
  running_beacon& looking = all.start();
  all.start();
  const node_id instance = offering.beacon.announce(a_service("far away"));
  offering.beacon.announce(a_service("of another type", "other"));
  looking.beacon.browse("kv");
  REQUIRE(all.finds(looking, "far away"));
  CHECK(looking.told_of<discovery::found>("far away")->node == offering.beacon.id());
  CHECK_FALSE(looking.told_of<discovery::found>("of another type"));

  std::optional<std::error_code> withdrawn;
  offering.beacon.async_withdraw(instance, [&](std::error_code error) { withdrawn = error; });
  REQUIRE(all.loses(looking, "far away"));
  CHECK(all.until([&] { return withdrawn.has_value(); }));
  CHECK_FALSE(*withdrawn);
}

TEST_CASE("a goodbye arrives although a node of the table has ended, and its sender ends next", "[dht]") {
  dht_meeting all;
  all.interval = seconds{30};
  running_beacon& looking = all.start(all.first);
  looking.beacon.browse("kv");
  running_beacon& offering = all.start();
  const node_id instance = offering.beacon.announce(a_service("ending"));
  REQUIRE(all.finds(looking, "ending"));
  all.start().beacon.browse("kv");
  REQUIRE(all.finds(all.nodes.back(), "ending"));
  all.nodes.pop_back();
  bool is_withdrawn = false;
  offering.beacon.async_withdraw(instance, [&](std::error_code) { is_withdrawn = true; });
  REQUIRE(all.until([&] { return is_withdrawn; }));
  all.nodes.pop_back();
  CHECK(all.loses(looking, "ending"));
}

TEST_CASE("withdrawn services leave the list of slots", "[dht]") {
  dht_meeting all;
  all.start(all.first);
  dht::table writing{table_of_shop([](bytes_view) { return false; })};
  REQUIRE(all.joins(writing));
  for (const std::size_t size : {10U, 0U}) {
    writing.write(7, std::vector<std::byte>(size));
    REQUIRE(all.report_of<dht::value_written>(writing));
  }
  writing.write(8, std::vector<std::byte>(10));
  REQUIRE(all.report_of<dht::value_written>(writing));
  writing.list_slots();
  CHECK(all.report_of<dht::slots_listed>(writing).value().all == std::vector<dht::slot>{8});
}

TEST_CASE("a seek is answered from the table", "[dht]") {
  dht_meeting all;
  all.start(all.first).beacon.announce(a_service("sought"));
  std::optional<discovery::service> found;
  all.start().beacon.async_seek("kv", seconds{60}, [&](std::error_code error, discovery::service what) {
    if (!error) found = std::move(what);
  });
  REQUIRE(all.until([&] { return found.has_value(); }));
  CHECK(found->name == "sought");
}

TEST_CASE("in a table of more nodes than store a value, each finds the services of all", "[dht]") {
  dht_meeting all;
  all.interval = seconds{2};  // more traffic would exceed the limits for one address
  constexpr int nodes = 12;
  for (int i = 0; i < nodes; ++i) {
    running_beacon& one = all.start(i == 0 ? all.first : std::uint16_t{0});
    one.beacon.announce(a_service("service " + std::to_string(i)));
    one.beacon.browse("kv");
  }
  for (int at = 0; at < nodes; ++at) {
    for (int i = 0; i < nodes; ++i) {
      if (i != at) REQUIRE(all.finds(all.nodes[static_cast<std::size_t>(at)], "service " + std::to_string(i)));
    }
  }
}

TEST_CASE("the service of a killed node expires, and its restarted node is found again", "[dht]") {
  dht_meeting all;
  running_beacon& looking = all.start(all.first);
  looking.beacon.browse("kv");
  all.start().beacon.announce(a_service("first run"));
  REQUIRE(all.finds(looking, "first run"));
  all.nodes.pop_back();
  REQUIRE(all.loses(looking, "first run"));
  CHECK(looking.told_of<discovery::lost>("first run")->reason == discovery::loss::expired);
  all.start().beacon.announce(a_service("second run"));
  CHECK(all.finds(looking, "second run"));
}

TEST_CASE("a node that starts later finds the service of its only neighbour", "[dht]") {
  dht_meeting all;
  all.start(all.first).beacon.announce(a_service("here since long"));
  for (int i = 0; i < 2; ++i) {
    running_beacon& late = all.start();
    late.beacon.browse("kv");
    REQUIRE(all.finds(late, "here since long"));
    all.nodes.pop_back();
  }
}

TEST_CASE("nodes with another secret or cluster do not find the service", "[dht]") {
  dht_meeting all;
  all.start(all.first, "secret").beacon.announce(a_service("hidden"));
  running_beacon& without = all.start();
  running_beacon& elsewhere = all.start(0, "secret", "another cluster");
  for (running_beacon* one : {&without, &elsewhere}) one->beacon.browse("");
  // Both search at least once before a node that starts after them has found the service.
  running_beacon& with = all.start(0, "secret");
  with.beacon.browse("");
  REQUIRE(all.finds(with, "hidden"));
  all.start().beacon.announce(a_service("open"));
  REQUIRE(all.finds(without, "open"));
  CHECK_FALSE(without.told_of<discovery::found>("hidden"));
  CHECK_FALSE(elsewhere.told<discovery::found>());
}

TEST_CASE("values that are no services are ignored, and the log says so", "[dht]") {
  dht_meeting all;
  running_beacon& looking = all.start(all.first);
  looking.beacon.browse("kv");
  dht::table hostile{table_of_shop([](bytes_view) { return false; })};
  REQUIRE(all.joins(hostile));
  for (dht::slot at = 1; at < 100; ++at) hostile.write(at, std::vector<std::byte>(at));
  REQUIRE(all.logs("no services of this cluster"));
  all.start().beacon.announce(a_service("sound"));
  CHECK(all.finds(looking, "sound"));
}

TEST_CASE("a slot that holds the service of another node is not overwritten", "[dht]") {
  dht_meeting all;
  all.start(all.first);
  dht::table earlier{table_of_shop([](bytes_view) { return false; })};
  dht::table later{table_of_shop([](bytes_view value) { return value.size() == 10; })};
  REQUIRE(all.joins(earlier));
  REQUIRE(all.joins(later));
  earlier.write(7, std::vector<std::byte>(10));
  REQUIRE(all.report_of<dht::value_written>(earlier));
  later.write(7, std::vector<std::byte>(20));
  CHECK(all.report_of<dht::slot_taken>(later));
  later.read(7);
  const auto kept = all.report_of<dht::value_read>(later);
  REQUIRE(kept);
  CHECK(kept->value.size() == 10);
}

TEST_CASE("a node whose first contact does not answer says so, and joins the table when it appears", "[dht]") {
  dht_meeting all;
  running_beacon& early = all.start();
  early.beacon.browse("kv");
  REQUIRE(all.logs("no node of the table answers: 127.0.0.1:" + std::to_string(all.first)));
  all.start(all.first).beacon.announce(a_service("at last"));
  CHECK(all.finds(early, "at last"));
  CHECK(all.logs("nodes of the table answer"));
}

TEST_CASE("a table that cannot be opened is opened later, and the log says so once", "[dht]") {
  dht_meeting all;
  all.start(all.first).beacon.announce(a_service("waiting"));
  discovery::dht_options options;
  options.listen = endpoint::v4(127, 0, 0, 1, 0);
  options.bootstrap = {"127.0.0.1:" + std::to_string(all.first)};
  options.interval = all.interval;
  const auto late = discovery::make_dht_provider(options);
  std::vector<std::string> found;
  discovery::provider_context context;
  context.executor = all.context.get_executor();
  context.cluster = "shop";
  context.node = {5, 5};
  context.found = [&](const discovery::service& what, const node_id&) { found.push_back(what.name); };
  context.lost = [](const discovery::service&, const node_id&) {};
  context.log = [&](log_level, std::string_view text) { all.log.emplace_back(text); };
  {
    const net::no_descriptors none;
    late->start(context);
    late->browse("kv");
  }
  CHECK(all.logs("cannot open the table"));
  CHECK(all.until([&] { return !found.empty(); }));
  CHECK(all.logs("the table is open now"));
  late->stop();
}

TEST_CASE("invalid options are refused with the reason", "[dht]") {
  discovery::dht_options options;
  CHECK(options.validate() == "");
  options.bootstrap = {"dht.example.org:27947", "[2001:db8::1]:27947", "192.0.2.1:1"};
  CHECK(options.validate() == "");
  for (const char* wrong :
       {"", "host", ":1", "host:", "host:0", "host:65536", "host:x", "2001:db8::1:27947", "[x]:1"}) {
    options.bootstrap = {wrong};
    CHECK(options.validate() == "bootstrap: '" + std::string{wrong} + "' is not host:port");
  }
  options.bootstrap = {};
  options.interval = milliseconds{1};
  CHECK_THROWS_AS(discovery::make_dht_provider(options), std::system_error);
}
