#include "membership/maps/map_file.hpp"

#include <string_view>
#include <vector>

#include "artillery/error.hpp"
#include "catch.hpp"

namespace map_file_test {

using namespace artillery;
using namespace artillery::membership;
using namespace std::string_view_literals;

constexpr std::string_view format_1 =
    "ARTILMAP\1\0\0\0"                    // magic, format
    "\7\0\0\0\0\0\0\0\x09\0\0\0\0\0\0\0"  // owner, boot
    "\2\0\x92\1\0\0"                      // version, generation, memory, from, collected
    "\xf6\x0b\xe2\x5e\x11\xf7\x64\x98"    // checksum of the map
    "\2\1j\2\0\1k\1\2v"                   // a tombstone and a value
    "\x63\x59\x26\xab"sv;                 // checksum of the file

TEST_CASE("a map's file of format 1 has these bytes", "[membership][maps]") {
  versioned_map map{7, 9};
  REQUIRE_FALSE(map.write(std::vector<map_change>{{"j", "old"}, {"k", "v"}}));
  REQUIRE_FALSE(map.write(std::vector<map_change>{{"j"}}));
  CHECK(as_text(encode_map_file(map, {})) == format_1);
  versioned_map decoded;
  REQUIRE_FALSE(decode_map_file(as_bytes(format_1), {}, decoded));
  CHECK(as_text(encode_map_file(decoded, {})) == format_1);
}

TEST_CASE("a map's file that is cut or changed at any byte is damaged", "[membership][maps]") {
  const bytes_view whole = as_bytes(format_1);
  versioned_map decoded;
  for (std::size_t at = 0; at < whole.size(); ++at) {
    CHECK(decode_map_file(whole.first(at), {}, decoded) == errc::damaged_data);
    std::vector<std::byte> changed{whole.begin(), whole.end()};
    changed[at] ^= std::byte{2};
    CHECK(decode_map_file(changed, {}, decoded) == errc::damaged_data);
  }
}

TEST_CASE("a map's file has format 2 while a key expires, and the downtime counts", "[membership][maps]") {
  using namespace std::chrono_literals;
  versioned_map map{7, 9};
  REQUIRE_FALSE(map.write(std::vector<map_change>{{"j", "old"}, {"k", "v"}}, time_point{150ms}));
  REQUIRE_FALSE(map.write(std::vector<map_change>{{"j"}}));
  const std::vector<std::byte> file = encode_map_file(map, {time_point{50ms}, 16});
  CHECK(file[8] == std::byte{2});
  CHECK(as_text(file).substr(format_1.size() - 4, 10) == "\x10\0\0\0\0\0\0\0\0\x65"sv);
  const auto left_at = [&](std::uint64_t wall_ms) {
    versioned_map decoded;
    REQUIRE_FALSE(decode_map_file(file, {time_point{1h}, wall_ms}, decoded));
    return decoded.entries().next_expiry() - time_point{1h};
  };
  CHECK(left_at(46) == 70ms);
  CHECK(left_at(0) == 100ms);  // the clock was set back
  CHECK(left_at(UINT64_MAX) < 0ms);
  map.erase_expired(time_point{150ms});
  CHECK(encode_map_file(map, {})[8] == std::byte{1});
}

}  // namespace map_file_test
