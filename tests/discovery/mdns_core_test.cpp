#include "discovery/mdns/mdns_core.hpp"

#include <deque>
#include <string>
#include <vector>

#include "catch.hpp"
#include "mdns_lan.hpp"

using namespace mdns_lan;
using names = std::vector<std::string>;

namespace {

dns_name dns(std::string_view text) {
  return dns_name::parse(text).value();
}

/// The records that Avahi sends for a service.
dns_message foreign(const std::string& instance, const std::string& type, std::uint32_t ttl = 4500) {
  dns_message m;
  m.response = true;
  const dns_name full = dns(instance + "." + type + ".local");
  m.answers = {{dns(type + ".local"), dns_type::ptr, 1, false, ttl, full},
               {full, dns_type::srv, 1, true, ttl == 0 ? 0 : 120U, dns_srv{0, 0, 631, dns("other.local")}},
               {full, dns_type::txt, 1, true, ttl, dns_txt{{"color", "rp=a=b"}}},
               {dns("other.local"), dns_type::a, 1, true, 120, dns_v4{10, 0, 0, 99}}};
  return m;
}

void receive(lan& link, host& at, const dns_message& m, endpoint from = endpoint::v4(10, 0, 0, 99, 5353)) {
  at.core.receive(connection::datagram(from, 1), encode_dns(m), link.now, at);
}

}  // namespace

TEST_CASE("a service is listed on another host within 1.1 s, with all its data", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  host& b = link.add();
  b.browse("http");
  link.pass(seconds{5});
  service s = a_service("Büro 1.OG");
  s.txt = {{"path", "/a=b"}, {"long", std::string(380, 'x')}};
  s.load = 7;
  a.announce(s);
  link.pass(milliseconds{1100});
  REQUIRE(b.sees() == names{"Büro 1.OG"});
  const found& seen = b.services.begin()->second;
  s.endpoints = {endpoint::v4(10, 0, 0, 1, 80)};
  CHECK(seen.what == s);
  CHECK(seen.node == node_id{1, 1});
  CHECK(a.services.empty());

  a.withdraw(1);
  link.pass(milliseconds{1500});
  CHECK(b.services.empty());
  CHECK(a.withdrawn == 1);
  CHECK(b.reports == 2);
}

TEST_CASE("a host that browses later finds services by its question", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  a.announce(a_service("one"));
  a.announce(a_service("two", "http", 2));
  link.pass(seconds{60});
  host& b = link.add();
  b.browse("http");
  link.pass(milliseconds{300});
  CHECK(b.sees() == names{"one", "two"});
}

TEST_CASE("a service stays known while its host runs, and is lost when the host has failed", "[discovery][mdns]") {
  lan link{5};
  host& a = link.add();
  host& b = link.add();
  b.browse("http");
  a.announce(a_service("one"));
  link.pass(std::chrono::hours{3});
  CHECK(b.sees() == names{"one"});
  CHECK(b.reports == 1);
  link.fail(a);
  link.pass(seconds{125});
  CHECK(b.sees().empty());
}

TEST_CASE("many hosts find each other on a link that loses a fifth of the packets", "[discovery][mdns]") {
  lan link{20, 3};
  std::vector<host*> hosts;
  for (std::uint64_t i = 1; i <= 12; ++i) {
    hosts.push_back(&link.add());
    hosts.back()->browse("http");
    hosts.back()->announce(a_service("service " + std::to_string(i), "http", i));
  }
  link.pass(seconds{20});
  for (const host* one : hosts) CHECK(one->services.size() == 11);
}

TEST_CASE("two services of the same name get different names", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  host& b = link.add();
  host& c = link.add();
  c.browse("http");
  SECTION("one after the other") {
    a.announce(a_service("same"));
    link.pass(seconds{5});
    b.announce(a_service("same", "http", 2));
  }
  SECTION("at the same time") {
    a.announce(a_service("same"));
    b.announce(a_service("same", "http", 2));
  }
  SECTION("on one host") {
    a.announce(a_service("same"));
    a.announce(a_service("same", "http", 2));
  }
  link.pass(seconds{6});
  CHECK(c.sees() == names{"same", "same (2)"});
}

TEST_CASE("a host name that is in use is changed", "[discovery][mdns]") {
  lan link;
  host& a = link.add("default", "name");
  host& b = link.add("default", "name");
  host& c = link.add();
  c.browse("http");
  a.announce(a_service("one"));
  link.pass(seconds{5});
  b.announce(a_service("two", "http", 2));
  link.pass(seconds{5});
  REQUIRE(b.renamed.size() == 1);
  CHECK(b.renamed.front().starts_with("name-"));
  REQUIRE(c.services.size() == 2);
  CHECK(c.services.at({{2, 2}, {2, 2}}).what.endpoints == std::vector{endpoint::v4(10, 0, 0, 2, 80)});
}

TEST_CASE("services of other programs are reported as the type that is browsed for", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  for (const std::string type : {"ipp", "_ipp._tcp"}) a.browse(type);
  receive(link, a, foreign("HP\\.1", "_ipp._tcp"));
  REQUIRE(a.services.size() == 2);
  for (const auto& [id, seen] : a.services) {
    CHECK(seen.what.name == "HP.1");
    CHECK(seen.what.protocol == "tcp");
    CHECK(seen.what.endpoints == std::vector{endpoint::v4(10, 0, 0, 99, 631)});
    CHECK(seen.what.txt == std::vector<txt_entry>{{"color", ""}, {"rp", "a=b"}});
  }
  link.pass(seconds{2});
  receive(link, a, foreign("HP\\.1", "_ipp._tcp", 0));
  link.pass(seconds{2});
  CHECK(a.services.empty());
}

TEST_CASE("a new service is reported with its IPv4 address, although the link-local one arrives first",
          "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  a.browse("http");
  dns_message by_v6 = foreign("Drucker", "_http._tcp");
  dns_message by_v4;
  by_v4.response = true;
  by_v4.answers = {by_v6.answers.back()};
  by_v6.answers.back() = {dns("other.local"), dns_type::aaaa, 1, true, 120, dns_v6{0xfe, 0x80}};
  receive(link, a, by_v6);
  link.pass(milliseconds{120});
  CHECK(a.reports == 0);

  SECTION("its IPv4 address follows") {
    receive(link, a, by_v4);
    REQUIRE(a.sees() == names{"Drucker"});
    CHECK(a.services.begin()->second.what.endpoints.front() == endpoint::v4(10, 0, 0, 99, 631));
    link.pass(seconds{1});
    CHECK(a.reports == 1);
  }
  SECTION("it has no other address") {
    link.pass(milliseconds{150});
    REQUIRE(a.sees() == names{"Drucker"});
    CHECK(a.services.begin()->second.what.endpoints.front().scope() == 1);
  }
}

TEST_CASE("a name whose dots were sent as several labels is understood", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  a.browse("ipp");
  receive(link, a, foreign("HP.1.left", "_ipp._tcp"));
  CHECK(a.sees() == names{"HP.1.left"});
}

TEST_CASE("browsing for all services finds those of every type, also subtypes", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  host& b = link.add();
  a.announce(a_service("one", "_printer._sub._http._tcp"));
  a.announce(a_service("two", "a-type-that-is-longer-than-15-characters.and_has.dots", 2));
  link.pass(seconds{10});
  b.browse("");
  link.pass(seconds{2});
  REQUIRE(b.sees() == names{"one", "two"});
  CHECK(b.services.at({{1, 1}, {1, 1}}).what.type == "_printer._sub._http._tcp");

  host& c = link.add();
  c.browse("_printer._sub._http._tcp");
  host& d = link.add();
  d.browse("_other._sub._http._tcp");
  link.pass(seconds{2});
  CHECK(c.sees() == names{"one"});
  CHECK(d.sees().empty());
}

TEST_CASE("services of other clusters are ignored", "[discovery][mdns]") {
  lan link;
  host& a = link.add("one");
  host& b = link.add("other");
  b.browse("http");
  a.announce(a_service("x"));
  link.pass(seconds{5});
  CHECK(b.services.empty());
}

TEST_CASE("a changed service is reported with its new data", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  host& b = link.add();
  b.browse("http");
  service s = a_service("x");
  a.announce(s);
  link.pass(seconds{5});
  s.load = 9;
  s.txt = {{"a", "b"}};
  a.announce(s);
  link.pass(seconds{3});
  REQUIRE(b.services.size() == 1);
  CHECK(b.services.begin()->second.what.load == 9);
  CHECK(b.reports == 2);
}

TEST_CASE("a service that gets an address on the link is announced then", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  host& b = link.add();
  b.browse("http");
  service s = a_service("x");
  s.endpoints = {endpoint::v4(127, 0, 0, 1, 80)};
  a.announce(s);
  link.pass(seconds{5});
  CHECK(b.services.empty());
  s.endpoints = {endpoint::v4(10, 0, 0, 1, 81)};
  a.announce(s);
  link.pass(seconds{2});
  REQUIRE(b.services.size() == 1);
  CHECK(b.services.begin()->second.what.endpoints == s.endpoints);
  s.endpoints = {endpoint::v4(10, 0, 0, 7, 82)};
  a.announce(s);
  link.pass(seconds{4});
  CHECK(b.services.begin()->second.what.endpoints == s.endpoints);
  CHECK(b.sees() == names{"x"});
}

TEST_CASE("a service at the IPv6 wildcard address is found at the IPv4 address of its host, too", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  host& b = link.add();
  b.browse("http");
  service s = a_service("x");
  s.endpoints = {endpoint::v6({}, 80)};
  a.announce(s);
  link.pass(seconds{2});
  REQUIRE(b.services.size() == 1);
  CHECK(b.services.begin()->second.what.endpoints == std::vector{endpoint::v4(10, 0, 0, 1, 80)});
}

TEST_CASE("known answers are not sent again, also if they follow in more messages", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  a.announce(a_service("x"));
  link.pass(seconds{10});
  const auto asked = [&](bool truncated, bool knows) {
    link.sent.clear();
    dns_message query;
    query.truncated = truncated;
    query.questions = {{dns("_http._tcp.local"), dns_type::ptr, 1, false}};
    const dns_record known{dns("_http._tcp.local"), dns_type::ptr, 1, false, 4000, dns("x._http._tcp.local")};
    if (knows && !truncated) query.answers = {known};
    receive(link, a, query);
    link.pass(milliseconds{300});
    CHECK(link.sent.size() == (knows || truncated ? 0 : 1));
    if (truncated && knows) {
      dns_message rest;
      rest.answers = {known};
      receive(link, a, rest);
    }
    link.pass(seconds{2});
    return link.sent.size();
  };
  CHECK(asked(false, false) == 1);
  CHECK(asked(false, true) == 0);
  CHECK(asked(true, false) == 1);
  CHECK(asked(true, true) == 0);
}

TEST_CASE("a question for a record that a host does not have is answered with NSEC", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  a.announce(a_service("x"));
  link.pass(seconds{10});
  link.sent.clear();
  dns_message query;
  query.questions = {{dns("host-1.local"), dns_type::aaaa, 1, false}};
  receive(link, a, query);
  link.pass(milliseconds{5});
  REQUIRE(link.sent.size() == 1);
  CHECK(link.sent[0].answers[0].data == dns_data{dns_nsec{dns("host-1.local"), {dns_type::a}}});
  query.questions = {{dns("HOST-1.local"), dns_type::aaaa, 1, false}};
  receive(link, a, query);
  link.pass(milliseconds{5});
  CHECK(link.sent.size() == 1);  // the same question, whose answer has just been sent
}

TEST_CASE("a simple resolver gets its own id and question back", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  a.announce(a_service("x"));
  link.pass(seconds{10});
  link.sent.clear();
  dns_message query;
  query.id = 77;
  query.questions = {{dns("x._http._tcp.local"), dns_type::srv, 1, false}};
  for (int i = 0; i < 100; ++i) receive(link, a, query, endpoint::v4(10, 0, 0, 99, 40000));
  CHECK(link.sent.size() == 20);
  CHECK(link.sent[0].id == 77);
  CHECK(link.sent[0].questions == query.questions);
  CHECK(link.sent[0].answers[0].ttl == 10);
}

TEST_CASE("the answer to a simple resolver has the size of plain DNS", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  for (std::uint64_t i = 1; i <= 40; ++i) a.announce(a_service("service " + std::to_string(i), "http", i));
  link.pass(seconds{10});
  dns_message query;
  query.questions = {{dns("_http._tcp.local"), dns_type::ptr, 1, false}};
  link.sent.clear();
  receive(link, a, query, endpoint::v4(10, 0, 0, 99, 40000));
  REQUIRE(link.sent.size() == 1);
  CHECK(link.sent[0].answers.size() > 10);
  CHECK(encode_dns(link.sent[0]).size() <= 512);
}

TEST_CASE("hosts of another network on the same link are found, but get no direct answers", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  a.browse("ipp");
  a.announce(a_service("x"));
  link.pass(seconds{10});
  receive(link, a, foreign("other", "_ipp._tcp"), endpoint::v4(192, 0, 2, 1, 5353));
  CHECK(a.sees() == names{"other"});
  link.sent.clear();
  dns_message query;
  query.questions = {{dns("x._http._tcp.local"), dns_type::srv, 1, false}};
  receive(link, a, query, endpoint::v4(192, 0, 2, 1, 40000));
  link.pass(milliseconds{5});
  CHECK(link.sent.empty());
  CHECK(a.core.counters().off_link == 1);
  receive(link, a, query, endpoint::v4(192, 0, 2, 1, 5353));
  link.pass(milliseconds{5});
  CHECK(link.sent.size() == 1);  // to all
}

TEST_CASE("floods of one host are counted and dropped", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  a.browse("ipp");
  for (int i = 0; i < 10'000; ++i) receive(link, a, foreign("p" + std::to_string(i), "_ipp._tcp"));
  CHECK(a.core.counters().limited == 9000);
  CHECK(a.services.size() == 1000);
  receive(link, a, foreign("good", "_ipp._tcp"), endpoint::v4(10, 0, 0, 50, 5353));
  CHECK(std::ranges::count(a.sees(), "good") == 1);
}

TEST_CASE("damaged messages neither stop a host nor make it busy", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  host& b = link.add();
  a.announce(a_service("x"));
  b.browse("http");
  detail::random random{5};
  for (int round = 0; round < 20'000; ++round) {
    auto message = encode_dns(foreign("HP", round % 2 == 0 ? "_http._tcp" : "_ipp._tcp"));
    for (int i = 0; i < 3; ++i) {
      const auto at = static_cast<std::size_t>(random.below(message.size()));
      message[at] = static_cast<std::byte>(random.below(256));
    }
    for (host* one : {&a, &b}) {
      one->core.receive(connection::datagram(endpoint::v4(10, 0, 0, 99, 5353), 1), message, link.now, *one);
      one->core.expire(link.now, *one);
      const auto next = one->core.next_deadline();
      REQUIRE((!next || *next > link.now));
    }
    link.pass(milliseconds{21});
  }
  link.pass(seconds{5});
  CHECK(std::ranges::count(b.sees(), "x") == 1);
}

TEST_CASE("a host that lists hundreds of services in one large message is understood", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  a.browse("ipp");
  dns_message m = foreign("p0", "_ipp._tcp");
  for (int i = 1; i < 100; ++i) {
    const dns_message more = foreign("p" + std::to_string(i), "_ipp._tcp");
    m.answers.insert(m.answers.end(), more.answers.begin(), more.answers.begin() + 3);
  }
  receive(link, a, m);
  CHECK(a.services.size() == 100);
}

TEST_CASE("messages larger than multicast DNS allows are dropped", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  a.browse("ipp");
  dns_message m = foreign("HP", "_ipp._tcp");
  std::vector<std::string>& strings = std::get<dns_txt>(m.answers[2].data).strings;
  for (int i = 0; i < 1500; ++i) strings.push_back("k" + std::to_string(i % 1000));
  REQUIRE(encode_dns(m).size() < mdns_core::received_max);
  receive(link, a, m);
  REQUIRE(a.services.size() == 1);
  CHECK(a.services.begin()->second.what.txt.size() == 1002);  // each key once
  strings.resize(strings.size() + 1500, "k");
  const auto large = encode_dns(m, 0xffff);
  a.core.receive(connection::datagram(endpoint::v4(10, 0, 0, 99, 5353), 1), large, link.now, a);
  CHECK(a.core.counters().malformed == 1);
}

TEST_CASE("a service that says goodbye and returns is found again", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  a.browse("ipp");
  const dns_message service = foreign("HP", "_ipp._tcp");
  receive(link, a, service);
  dns_message goodbye = service;
  goodbye.answers.resize(1);
  goodbye.answers[0].ttl = 0;
  receive(link, a, goodbye);
  link.pass(milliseconds{1100});
  CHECK(a.services.empty());
  // A copy of the goodbye that was kept for a while.
  goodbye.answers[0].ttl = 1;
  receive(link, a, goodbye);
  CHECK(a.services.empty());
  receive(link, a, service);  // its other records are still known
  CHECK(a.sees() == names{"HP"});
}

TEST_CASE("a record that is repeated with another ttl or flag is no change", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  a.browse("ipp");
  dns_message service = foreign("HP", "_ipp._tcp");
  for (const std::uint32_t ttl : {120U, 10U, 60U}) {
    for (dns_record& r : service.answers) {
      r.ttl = ttl;
      r.flush = ttl == 10;
    }
    receive(link, a, service);
    link.pass(seconds{5});
  }
  CHECK(a.reports == 1);
}

TEST_CASE("a host name of several labels is resolved", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  a.browse("ipp");
  dns_message service = foreign("HP", "_ipp._tcp");
  std::get<dns_srv>(service.answers[1].data).target = service.answers[3].name = dns("a.b.container.local");
  receive(link, a, service);
  CHECK(a.sees() == names{"HP"});
}

TEST_CASE("two interfaces on one link are no conflict", "[discovery][mdns]") {
  lan link;
  host& a = link.add("default", "name");
  const mdns_link first = a.link();
  mdns_link second = first;
  second.number = 2;
  second.addresses = {{endpoint::v4(10, 0, 0, 200, 0), 24}};
  a.core.links_changed({first, second}, link.now, a);
  a.announce(a_service("x"));
  for (int i = 0; i < 400; ++i) {  // each interface receives what the other sends
    link.sent.clear();
    link.pass(milliseconds{10});
    for (const dns_message& m : link.sent)
      for (const std::uint64_t number : {1U, 2U})
        for (const endpoint& own : {first.addresses[0].at, second.addresses[0].at})
          a.core.receive(connection::datagram(own.with_port(5353), number), encode_dns(m), link.now, a);
  }
  CHECK(a.renamed.empty());
  host& b = link.add();
  b.browse("http");
  link.pass(seconds{2});
  CHECK(b.sees() == names{"x"});
}

TEST_CASE("a service on the same host is first reported with its address on the network", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  host& b = link.add();
  b.browse("http");
  // Only the messages on loopback arrive.
  const mdns_link loopback{1, {{endpoint::v4(127, 0, 0, 1, 0), 8}}, true, true, false};
  mdns_link network{2, {{endpoint::v4(10, 0, 0, 1, 0), 24}}, false, false, false};
  for (host* one : {&a, &b}) one->core.links_changed({loopback, network}, link.now, *one);
  a.announce(a_service("x"));
  link.pass(seconds{10});
  REQUIRE(b.reports == 1);
  CHECK(b.services.begin()->second.what.endpoints ==
        std::vector{endpoint::v4(10, 0, 0, 1, 80), endpoint::v4(127, 0, 0, 1, 80)});

  network.addresses = {{endpoint::v4(10, 0, 0, 7, 0), 24}};
  a.core.links_changed({loopback, network}, link.now, a);
  link.pass(seconds{5});
  CHECK(b.services.begin()->second.what.endpoints.front() == endpoint::v4(10, 0, 0, 7, 80));
}

TEST_CASE("old messages of a host that another one reflects are no conflict", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  host& b = link.add();
  b.browse("http");
  service s = a_service("x");
  a.announce(s);
  std::deque<std::vector<dns_message>> reflected(10);  // what is on its way for 400 ms
  for (int i = 0; i < 500; ++i) {
    s.load = static_cast<std::uint8_t>(i / 8);
    a.announce(s);
    for (const dns_message& m : reflected.front())
      for (int copy = 0; copy < 2; ++copy) receive(link, a, m);  // by IPv4 and IPv6
    reflected.pop_front();
    link.sent.clear();
    link.pass(milliseconds{40});
    reflected.push_back(link.sent);
  }
  CHECK(a.renamed.empty());
  link.pass(seconds{5});
  REQUIRE(b.sees() == names{"x"});
  CHECK(b.services.begin()->second.what.load == s.load);
}

TEST_CASE("questions about many services are sent in messages that others accept", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  a.browse("ipp");
  for (int i = 0; i < 500; ++i) {
    dns_message listed = foreign("p" + std::to_string(i), "_ipp._tcp");
    listed.answers.resize(1);
    receive(link, a, listed);
  }
  // After a change of the link, all questions are sent at once.
  mdns_link changed = a.link();
  changed.addresses.push_back({endpoint::v4(10, 0, 0, 77, 0), 24});
  a.core.links_changed({changed}, link.now, a);
  link.sent.clear();
  link.pass(milliseconds{500});
  CHECK(link.sent.size() > 1);
  CHECK(std::ranges::count(link.sent, dns_message{}) == 0);  // what cannot be decoded
}

TEST_CASE("after random calls and changes of links, each host that browses sees the announced services",
          "[discovery][mdns]") {
  const std::uint64_t seed = GENERATE(range(std::uint64_t{1}, std::uint64_t{21}));
  INFO("seed " << seed);
  artillery::detail::random random{seed};
  lan link{0, seed};
  const std::vector<host*> hosts{&link.add(), &link.add(), &link.add()};
  std::vector<bool> announces(hosts.size());
  const auto name_at = [](std::size_t index) { return "service " + std::to_string(index); };
  for (int step = 0; step < 30; ++step) {
    const auto index = static_cast<std::size_t>(random.below(hosts.size()));
    host& one = *hosts[index];
    const std::uint64_t kind = random.below(6);
    if (kind <= 1) announces[index] = kind == 0;
    if (kind == 0) one.announce(a_service(name_at(index), "http", index + 1));
    if (kind == 1) one.withdraw(index + 1);
    if (kind == 2) one.browse("http");
    if (kind == 3) {
      one.core.stop_browse("http");
      one.services.clear();
    }
    if (kind >= 4)
      one.core.links_changed(kind == 4 ? std::vector<mdns_link>{} : std::vector{one.link()}, link.now, one);
    link.pass(milliseconds{1U << random.below(12)});
  }
  for (host* one : hosts) {
    one->core.links_changed({one->link()}, link.now, *one);
    one->browse("http");
  }
  link.pass(seconds{4600});  // the longest time to live, in case a host could not say goodbye
  for (std::size_t browser = 0; browser < hosts.size(); ++browser) {
    std::vector<std::string> expected;
    for (std::size_t other = 0; other < hosts.size(); ++other) {
      if (other != browser && announces[other]) expected.push_back(name_at(other));
    }
    CHECK(hosts[browser]->sees() == expected);
  }
}
