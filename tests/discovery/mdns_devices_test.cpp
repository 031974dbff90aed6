// Tests multicast DNS with what real devices, reflectors and users do.
#include "catch.hpp"
#include "mdns_lan.hpp"

using namespace mdns_lan;

namespace {

/// Passes the announcement of a device to a host. All devices have the same sender, as behind a reflector.
void announce_device(lan& link, host& to, const std::string& label, const std::string& txt = "a=b",
                     std::uint16_t port = 80) {
  const dns_name instance = dns_name::parse(label + "._hap._tcp.local").value();
  const dns_name machine = dns_name::parse(label + ".local").value();
  dns_message m;
  m.response = true;
  m.answers = {{instance.parent(), dns_type::ptr, 1, false, 4500, instance},
               {instance, dns_type::srv, 1, true, 120, dns_srv{0, 0, port, machine}},
               {instance, dns_type::txt, 1, true, 4500, dns_txt{{txt}}},
               {machine, dns_type::a, 1, true, 120, dns_v4{10, 8, 0, 1}}};
  to.core.receive(connection::datagram(endpoint::v4(10, 0, 0, 99, 5353), 1), encode_dns(m), link.now, to);
}

}  // namespace

TEST_CASE("all devices behind a reflector are listed, up to a limit that is counted", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  a.browse("hap");
  constexpr std::size_t room = record_cache::records_of_source_max / 4;
  for (std::size_t i = 0; i <= room; ++i) {
    announce_device(link, a, "d" + std::to_string(i));
    link.now += milliseconds{20};
  }
  CHECK(a.services.size() == room);
  CHECK(a.services.size() > 2000);
  CHECK(a.core.browser().records().refused() == 4);
}

TEST_CASE("a value that changes back is reported with its last state", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  a.browse("hap");
  announce_device(link, a, "lamp", "state=off", 80);
  link.pass(milliseconds{GENERATE(100, 3000)});
  announce_device(link, a, "lamp", "state=on", 81);
  link.pass(milliseconds{300});
  announce_device(link, a, "lamp", "state=off", 80);
  link.pass(seconds{10});
  REQUIRE(a.services.size() == 1);
  CHECK(a.services.begin()->second.what.attribute("state") == "off");
  CHECK(a.services.begin()->second.what.endpoints.front().port() == 80);
}

TEST_CASE("a type may have the domain and the final dot of DNS", "[discovery][mdns]") {
  const std::string type = GENERATE("_http._tcp.", "_http._tcp.local", "_http._tcp.LOCAL.");
  lan link;
  host& a = link.add();
  host& b = link.add();
  a.announce(a_service("short", "http"));
  a.browse("http");
  b.announce(a_service("long", type, 2));
  b.browse(type);
  link.pass(seconds{3});
  CHECK(a.sees() == std::vector<std::string>{"long"});
  CHECK(b.sees() == std::vector<std::string>{"short"});
}

TEST_CASE("a service with a ttl stays listed while its host runs, and for that ttl afterwards", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  host& b = link.add();
  b.browse("http");
  service s = a_service("x");
  s.ttl = seconds{GENERATE(1, 10, 600)};
  a.announce(s);
  link.pass(seconds{200});
  CHECK(b.reports == 1);
  link.fail(a);
  link.pass(s.ttl / 2);
  if (s.ttl > seconds{200}) CHECK(b.services.size() == 1);
  link.pass(s.ttl / 2 + seconds{3});
  CHECK(b.services.empty());
}

TEST_CASE("a name that another service of the same host has is reported as changed", "[discovery][mdns]") {
  lan link;
  host& a = link.add();
  a.announce(a_service("shop"));
  a.announce(a_service("shop", "http", 2));
  CHECK(a.renamed == std::vector<std::string>{"shop (2)"});
}
