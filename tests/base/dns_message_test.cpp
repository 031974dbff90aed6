#include "base/dns/dns_message.hpp"

#include <string>
#include <vector>

#include "base/random.hpp"
#include "catch.hpp"

using namespace artillery;

namespace {

std::vector<std::byte> from_hex(std::string_view hex) {
  std::vector<std::byte> out;
  const auto digit = [](char c) { return c <= '9' ? c - '0' : c - 'a' + 10; };
  for (std::size_t i = 0; i < hex.size(); ++i) {
    if (hex[i] == ' ') continue;
    const int high = digit(hex[i++]);
    out.push_back(static_cast<std::byte>(high * 16 + digit(hex[i])));
  }
  return out;
}

dns_name named(std::string_view text) {
  return dns_name::parse(text).value();
}

/// A response with one record of each type, as a printer sends it.
dns_message a_response() {
  const dns_name type = named("_ipp._tcp.local");
  const dns_name instance = named("Büro 1\\.OG._ipp._tcp.local");
  const dns_name host = named("printer.local");
  dns_message m;
  m.response = true;
  m.authoritative = true;
  m.answers = {{type, dns_type::ptr, 1, false, 4500, instance}};
  m.additionals = {{instance, dns_type::srv, 1, true, 120, dns_srv{0, 0, 631, host}},
                   {instance, dns_type::txt, 1, true, 4500, dns_txt{{"txtvers=1", "color"}}},
                   {host, dns_type::a, 1, true, 120, dns_v4{192, 0, 2, 7}},
                   {host, dns_type::aaaa, 1, true, 120, dns_v6{0xfe, 0x80, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 7}},
                   {host, dns_type::nsec, 1, true, 120, dns_nsec{host, {dns_type::a, dns_type::aaaa}}},
                   {host, 13, 1, false, 120, std::string{"opaque"}}};
  return m;
}

dns_message a_query() {
  dns_message m;
  m.truncated = true;
  m.questions = {{named("_ipp._tcp.local"), dns_type::ptr, 1, true}, {named("printer.local")}};
  m.answers = {{named("_ipp._tcp.local"), dns_type::ptr, 1, false, 4000, named("other._ipp._tcp.local")}};
  m.authorities = {{named("printer.local"), dns_type::a, 1, false, 120, dns_v4{192, 0, 2, 7}}};
  return m;
}

}  // namespace

TEST_CASE("DNS messages round-trip through encode and decode", "[base][dns]") {
  for (const dns_message& m : {a_response(), a_query(), dns_message{}}) CHECK(decode_dns(encode_dns(m)) == m);
}

TEST_CASE("a DNS query has the bytes that RFC 1035 and RFC 6762 demand", "[base][dns]") {
  dns_message query;
  query.questions = {{named("_ipp._tcp.local"), dns_type::ptr, 1, true}};
  query.answers = {{named("_ipp._tcp.local"), dns_type::ptr, 1, false, 4500, named("a._ipp._tcp.local")}};
  CHECK(encode_dns(query) == from_hex("0000 0000 0001 0001 0000 0000"
                                      "04 5f697070 04 5f746370 05 6c6f63616c 00 000c 8001"
                                      "c00c 000c 0001 00001194 0004 01 61 c00c"));
}

TEST_CASE("the message with compressed names from RFC 1035 is understood", "[base][dns]") {
  // F.ISI.ARPA at offset 20, FOO.F.ISI.ARPA, ARPA, and the root (section 4.1.4)
  const auto bytes = from_hex(
      "0000 8000 0004 0000 0000 0000"
      "03 666f6f c014"  // forward
      "0001 0001"
      "01 46 03 495349 04 41525041 00 0001 0001");
  CHECK_FALSE(decode_dns(bytes));
  const auto right =
      decode_dns(from_hex("0000 8000 0004 0000 0000 0000"
                          "01 46 03 495349 04 41525041 00 0001 0001"
                          "03 464f4f c00c 0001 0001 c012 0001 0001 00 0001 0001"));
  REQUIRE(right);
  CHECK(to_string(right->questions[0].name) == "F.ISI.ARPA");
  CHECK(to_string(right->questions[1].name) == "FOO.F.ISI.ARPA");
  CHECK(to_string(right->questions[2].name) == "ARPA");
  CHECK(right->questions[3].name.is_root());
}

TEST_CASE("names with loops, forward pointers or too many hops are rejected", "[base][dns]") {
  const std::string header = "0000 0000 0001 0000 0000 0000";
  CHECK_FALSE(decode_dns(from_hex(header + "c00c 00ff 0001")));           // itself
  CHECK_FALSE(decode_dns(from_hex(header + "01 61 c00c 00ff 0001")));     // its own start
  CHECK_FALSE(decode_dns(from_hex(header + "c00e 01 61 00 00ff 0001")));  // forward
  CHECK_FALSE(decode_dns(from_hex(header + "c000 00ff 0001")));           // into the header
  CHECK_FALSE(decode_dns(from_hex(header + "40 61 00 00ff 0001")));       // unknown kind of label
  CHECK_FALSE(decode_dns(from_hex(header + "01 61")));                    // without an end
  const auto chain = [](std::size_t hops) {
    std::vector<std::byte> out = from_hex("0000 0000 0000 0000 0000 0000 00");
    out[5] = static_cast<std::byte>(hops + 1);
    out.insert(out.end(), 4, std::byte{0});
    std::size_t last = 12;
    for (std::size_t i = 0; i < hops; ++i) {
      const std::size_t at = out.size();
      out.push_back(std::byte{0xc0});
      out.push_back(static_cast<std::byte>(last));
      out.insert(out.end(), 4, std::byte{0});
      last = at;
    }
    return decode_dns(out).has_value();
  };
  CHECK(chain(16));
  CHECK_FALSE(chain(17));
}

TEST_CASE("names that contain each other are encoded with no more pointers than a reader follows", "[base][dns]") {
  dns_message m;
  for (std::string name = "local"; m.questions.size() < 40; m.questions.push_back({named(name)})) name.insert(0, "a.");
  CHECK(decode_dns(encode_dns(m)) == m);
}

TEST_CASE("names longer than 255 bytes and messages with too many records are rejected", "[base][dns]") {
  dns_name name;
  for (int i = 0; i < 3; ++i) REQUIRE(name.append(std::string(63, 'x')));
  CHECK_FALSE(name.append(std::string(62, 'x')));
  CHECK(name.append(std::string(61, 'x')));
  CHECK_FALSE(name.append("y"));
  dns_message m;
  m.questions = {{name}};
  CHECK(decode_dns(encode_dns(m)) == m);

  m.questions.assign(dns_message::records_max, {named("a.local")});
  CHECK(decode_dns(encode_dns(m)));
  m.questions.push_back({named("a.local")});
  CHECK_FALSE(decode_dns(encode_dns(m)));
  CHECK(decode_dns(encode_dns(m), dns_message::records_max + 1));
}

TEST_CASE("names are compared without regard to case, and keep dots in labels", "[base][dns]") {
  CHECK(named("_HTTP._tcp.Local") == named("_http._tcp.local."));
  CHECK(named("a\\.b.local") != named("a.b.local"));
  CHECK(named("a\\.b.local").first() == "a.b");
  CHECK(to_string(named("a\\.b\\\\.local")) == "a\\.b\\\\.local");
  CHECK(named("x._http._tcp.local").ends_with(named("_http._tcp.local")));
  CHECK_FALSE(named("x_http._tcp.local").ends_with(named("_http._tcp.local")));
  CHECK_FALSE(dns_name::parse("a..b"));
  CHECK_FALSE(dns_name::parse(std::string(64, 'x')));
}

TEST_CASE("a record that does not fit leaves the message as it was", "[base][dns]") {
  dns_writer out{{}, 60};
  const dns_record small{named("a.local"), dns_type::a, 1, false, 1, dns_v4{1, 2, 3, 4}};
  const dns_record large{named("b.local"), dns_type::txt, 1, false, 1, dns_txt{{std::string(60, 'x')}}};
  REQUIRE(out.add(dns_writer::section::answer, small));
  CHECK_FALSE(out.add(dns_writer::section::answer, large));
  dns_record other = small;
  other.name = named("b.local");
  REQUIRE(out.add(dns_writer::section::answer, other));
  const auto decoded = decode_dns(out.message());
  REQUIRE(decoded);
  CHECK(decoded->answers == std::vector{small, other});
}

TEST_CASE("a record with damaged data does not hide the others", "[base][dns]") {
  const auto m =
      decode_dns(from_hex("0000 8400 0000 0002 0000 0000"
                          "01 61 00 0001 0001 00000078 0003 c00002"
                          "01 61 00 0001 0001 00000078 0004 c0000207"));
  REQUIRE(m);
  CHECK(m->answers[0].data == dns_data{std::string{"\xc0\0\x02", 3}});
  CHECK(m->answers[1].data == dns_data{dns_v4{192, 0, 2, 7}});
}

TEST_CASE("truncated and damaged DNS messages are rejected or decode to valid values", "[base][dns]") {
  for (const dns_message& m : {a_response(), a_query()}) {
    const auto whole = encode_dns(m);
    for (std::size_t size = 0; size < whole.size(); ++size) REQUIRE_FALSE(decode_dns(bytes_view{whole}.first(size)));
  }
  detail::random random{1};
  std::size_t accepted = 0;
  for (int round = 0; round < 50'000; ++round) {
    auto datagram = encode_dns(round % 2 == 0 ? a_response() : a_query());
    const auto changes = random.between(1, 6);
    for (std::uint64_t i = 0; i < changes; ++i) {
      const auto at = static_cast<std::size_t>(random.below(datagram.size()));
      // Half of the values are compression pointers.
      datagram[at] = static_cast<std::byte>(random.below(256) | (random.chance(1, 2) ? 0xc0U : 0U));
    }
    const auto decoded = decode_dns(datagram);
    if (!decoded) continue;
    ++accepted;
    REQUIRE(decode_dns(encode_dns(*decoded, 0xffff)));
  }
  CHECK(accepted > 1000);
}
