#include <map>

#include "catch.hpp"
#include "discovery/one_node.hpp"

using namespace scenario;

namespace {

/// A node that knows two services, which were announced a second ago.
struct seeking_node : one_node {
  seeking_node() {
    hear(announcing(idle(), 1));
    hear(announcing(busy(), 2));
    pass(seconds{1});
  }
  static service idle() { return a_service("kv", 1); }
  static service busy() {
    service s = a_service("kv", 2);
    s.load = 100;
    return s;
  }

  void seek(duration timeout = seconds{10}) { REQUIRE_FALSE(node().seek(1, "kv", now + timeout, now, *this)); }
  /// Returns the instances that were asked by unicast.
  std::vector<node_id> asked() {
    std::vector<node_id> result;
    for (const sent& s : take_sent(frame_kind::seek)) {
      if (s.to.peer != everyone) result.push_back(std::get<question>(s.what.body).instance);
    }
    return result;
  }
  /// Returns the results of seeks.
  std::vector<sought> results() {
    std::vector<sought> all;
    for (const core_event& e : take_events())
      if (const auto* one = std::get_if<sought>(&e)) all.push_back(*one);
    return all;
  }
};

}  // namespace

TEST_CASE("a seek asks the least loaded known service, and returns its answer", "[discovery][seek]") {
  seeking_node n;
  n.seek();
  CHECK(n.asked() == std::vector{seeking_node::idle().instance});
  CHECK(n.results().empty());
  n.hear(one_node::announcing(seeking_node::idle(), 3));
  const auto results = n.results();
  REQUIRE(results.size() == 1);
  CHECK(results[0].found->instance == seeking_node::idle().instance);
  n.pass(seconds{10});
  CHECK(n.results().empty());
}

TEST_CASE("known services that do not answer are skipped after 50 ms each, then everyone is asked",
          "[discovery][seek]") {
  seeking_node n;
  n.seek();
  n.pass(milliseconds{49});
  CHECK(n.asked() == std::vector{seeking_node::idle().instance});
  n.pass(milliseconds{1});
  CHECK(n.asked() == std::vector{seeking_node::busy().instance});
  SECTION("a late answer counts") {
    n.hear(one_node::announcing(seeking_node::idle(), 3));
    CHECK(n.results().at(0).found->instance == seeking_node::idle().instance);
  }
  SECTION("the first answer of anyone wins") {
    n.pass(milliseconds{50});
    const auto asked = n.take_sent(frame_kind::seek);
    REQUIRE(asked.size() == 1);
    CHECK(asked[0].to.peer == everyone);
    CHECK(std::get<question>(asked[0].what.body).known.empty());  // also known services must answer
    n.hear(one_node::announcing(a_service("kv", 3), 3));
    CHECK(n.results().at(0).found->instance == a_service("kv", 3).instance);
  }
}

TEST_CASE("if the load has grown, the second candidate is asked, too, and the better one returned",
          "[discovery][seek]") {
  seeking_node n;
  service grown = seeking_node::idle();
  grown.load = 200;
  n.seek();
  n.hear(one_node::announcing(grown, 3));
  CHECK(n.results().empty());
  CHECK(n.asked() == std::vector{seeking_node::idle().instance, seeking_node::busy().instance});
  SECTION("it answers") {
    n.hear(one_node::announcing(seeking_node::busy(), 4));
    CHECK(n.results().at(0).found->instance == seeking_node::busy().instance);
  }
  SECTION("it does not answer") {
    n.pass(milliseconds{50});
    CHECK(n.results().at(0).found->load == 200);
  }
  SECTION("both have ended") {
    n.hear(one_node::leaving(grown, 4));
    n.hear(one_node::leaving(seeking_node::busy(), 5));
    n.pass(milliseconds{50});
    CHECK(n.results().empty());
  }
}

TEST_CASE("a service that was heard within the last 100 ms is returned without a question", "[discovery][seek]") {
  seeking_node n;
  n.hear(one_node::announcing(seeking_node::idle(), 3));
  for (int i = 0; i < 100; ++i) {
    n.seek();
    CHECK(n.results().size() == 1);
    n.pass(milliseconds{1});
  }
  CHECK(n.asked().empty());
  n.pass(milliseconds{1});
  n.seek();
  n.seek();  // one question serves both
  CHECK(n.asked().size() == 1);
  n.hear(one_node::announcing(seeking_node::idle(), 4));
  CHECK(n.results().size() == 2);
}

TEST_CASE("a seek without known services reaches further with each question, until its deadline", "[discovery][seek]") {
  one_node n;
  const time_point start = n.now;
  REQUIRE_FALSE(n.node().seek(1, "kv", n.now + seconds{3}, n.now, n));
  n.pass(seconds{5});
  std::vector<std::pair<std::int64_t, int>> asked;
  for (const auto& s : n.take_sent(frame_kind::seek))
    asked.emplace_back((s.at - start) / milliseconds{1}, s.what.header.hop_limit);
  CHECK(asked ==
        std::vector<std::pair<std::int64_t, int>>{{0, 0}, {60, 1}, {180, 2}, {430, 4}, {930, 8}, {1930, 8}, {2930, 8}});
  const auto events = n.take_events();
  REQUIRE(events.size() == 2);
  CHECK(std::get<seek_widened>(events[0]) == seek_widened{1, "kv"});
  CHECK(std::get<sought>(events[1]) == sought{1, std::nullopt});
}

TEST_CASE("a loaded service that announces itself during a seek leaves the others time to answer",
          "[discovery][seek]") {
  one_node n;
  REQUIRE_FALSE(n.node().seek(1, "kv", n.now + seconds{3}, n.now, n));
  const auto result = [&]() -> std::string {
    for (const core_event& e : n.take_events())
      if (const auto* one = std::get_if<sought>(&e)) return one->found ? to_string(one->found->instance) : "none";
    return "waits";
  };
  n.hear(one_node::announcing(seeking_node::busy(), 1));  // load 100: 15.7 ms
  n.pass(milliseconds{15});
  CHECK(result() == "waits");
  SECTION("an idle one announces itself, too") {
    n.hear(one_node::announcing(seeking_node::idle(), 2));
    CHECK(result() == to_string(seeking_node::idle().instance));
  }
  SECTION("no other one answers") {
    n.pass(milliseconds{1});
    CHECK(result() == to_string(seeking_node::busy().instance));
  }
  SECTION("it leaves") {
    n.hear(one_node::leaving(seeking_node::busy(), 2));
    n.pass(seconds{3});
    CHECK(result() == "none");
  }
}

namespace {

/// A seek without known services. Other providers report services that are not on the link.
struct lonely_node : seeking_node {
  lonely_node() { REQUIRE_FALSE(node().seek(2, "db", now + seconds{10}, now, *this)); }
  void find_elsewhere(std::uint64_t number, std::uint8_t load = 0) {
    service s = a_service("db", number);
    s.load = load;
    node().found_elsewhere(s, {9, 9}, now, *this);
  }
  node_id result() {
    const auto all = results();
    return all.empty() || !all[0].found ? node_id{} : all[0].found->instance;
  }
};

}  // namespace

TEST_CASE("a service that only another provider knows is returned if no one on the links answers",
          "[discovery][seek]") {
  seeking_node n;
  n.seek();
  const service elsewhere = a_service("kv", 9);
  n.node().found_elsewhere(elsewhere, {9, 9}, n.now, n);
  n.pass(milliseconds{99});
  CHECK(n.results().empty());
  n.pass(milliseconds{1});
  n.node().found_elsewhere(seeking_node::idle(), {2, 2}, n.now, n);  // it would have answered
  n.pass(milliseconds{60});
  CHECK(n.results().empty());
  n.node().found_elsewhere(elsewhere, {9, 9}, n.now, n);
  SECTION("nobody answers") {
    n.pass(milliseconds{60});
    CHECK(n.results().at(0).found == elsewhere);
  }
  SECTION("a busy service on the link answers") {
    n.pass(milliseconds{50});
    n.hear(one_node::announcing(seeking_node::busy(), 3));
    n.pass(milliseconds{16});
    CHECK(n.results().at(0).found->instance == seeking_node::busy().instance);
  }
}

TEST_CASE("of the services that other providers report together, a seek returns the least loaded one",
          "[discovery][seek]") {
  lonely_node n;
  n.find_elsewhere(5, 100);
  n.find_elsewhere(6, 20);
  n.find_elsewhere(7, 200);
  n.pass(milliseconds{60});
  CHECK(n.result() == a_service("db", 6).instance);
}

TEST_CASE("a seek chooses at random between equal services of other providers", "[discovery][seek]") {
  std::map<node_id, int> chosen;
  lonely_node n;
  for (int i = 0; i < 300; ++i) {
    for (std::uint64_t number = 5; number < 8; ++number) n.find_elsewhere(number);
    n.pass(milliseconds{60});
    ++chosen[n.result()];
    REQUIRE_FALSE(n.node().seek(2, "db", n.now + seconds{10}, n.now, n));
  }
  REQUIRE(chosen.size() == 3);
  for (const auto& [instance, count] : chosen) CHECK(count > 60);
}

TEST_CASE("a seek chooses between SRV records of equal priority by their weights", "[discovery][seek]") {
  std::map<node_id, int> chosen;
  lonely_node n;
  for (int i = 0; i < 300; ++i) {
    for (const std::uint64_t weight : {0U, 10U, 90U}) {
      service s = a_service("db", 100 + weight);
      s.protocol = "dns";
      s.txt = {{"weight", std::to_string(weight)}};
      n.node().found_elsewhere(s, {}, n.now, n);
    }
    n.pass(milliseconds{60});
    ++chosen[n.result()];
    REQUIRE_FALSE(n.node().seek(2, "db", n.now + seconds{10}, n.now, n));
  }
  CHECK(chosen[a_service("db", 110).instance] > 10);
  CHECK(chosen[a_service("db", 190).instance] > 250);
}

TEST_CASE("a service that other providers still list after it has failed or left is not preferred",
          "[discovery][seek]") {
  lonely_node n;
  n.hear(one_node::announcing(a_service("db", 5), 3));
  CHECK(n.result() == a_service("db", 5).instance);
  SECTION("it has left") {
    n.hear(one_node::leaving(a_service("db", 5), 4));
    REQUIRE_FALSE(n.node().seek(2, "db", n.now + milliseconds{500}, n.now, n));
    n.node().found_elsewhere(a_service("db", 5), {2, 2}, n.now, n);
    n.pass(seconds{1});
    CHECK(n.result() == node_id{});
  }
  SECTION("it has failed") {
    n.pass(seconds{31});
    service busy = a_service("db", 6);
    busy.load = 255;
    const auto seek = [&] { REQUIRE_FALSE(n.node().seek(2, "db", n.now + milliseconds{500}, n.now, n)); };
    seek();
    n.node().found_elsewhere(a_service("db", 5), {2, 2}, n.now, n);
    n.node().found_elsewhere(busy, {9, 9}, n.now, n);
    n.pass(milliseconds{60});
    CHECK(n.result() == busy.instance);
    seek();
    n.node().found_elsewhere(a_service("db", 5), {2, 2}, n.now, n);
    n.pass(milliseconds{60});
    CHECK(n.result() == a_service("db", 5).instance);  // its link may have failed instead
  }
}
