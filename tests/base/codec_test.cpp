#include <cereal/types/string.hpp>
#include <cereal/types/vector.hpp>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/codec/archive.hpp"
#include "base/codec/cursor.hpp"
#include "base/random.hpp"
#include "catch.hpp"

using namespace artillery;
using detail::reader;
using detail::writer;

namespace {

struct letter {
  std::uint32_t number = 0;
  std::string text;
  std::vector<node_id> ids;
  bytes payload;
  endpoint from;
  bool urgent = false;

  template <class Archive>
  void serialize(Archive& archive) {
    archive(number, text, ids, payload, from, urgent);
  }
  bool operator==(const letter&) const = default;
};

letter sample() {
  return {7, "dear reader", {{1, 2}, {3, 4}}, "payload", endpoint::v6({0xfe, 0x80}, 80, 3), true};
}

std::vector<std::byte> encoded(const letter& value) {
  std::vector<std::byte> out;
  detail::encode(value, out);
  return out;
}

}  // namespace

TEST_CASE("fields are written little-endian and read back", "[base][codec]") {
  std::vector<std::byte> out;
  writer{out}.put(std::uint32_t{0x01020304}).put_varint(300).put_sized("ab");
  REQUIRE(out == std::vector<std::byte>{std::byte{4}, std::byte{3}, std::byte{2}, std::byte{1}, std::byte{0xac},
                                        std::byte{2}, std::byte{2}, std::byte{'a'}, std::byte{'b'}});
  reader in{out};
  REQUIRE(in.take<std::uint32_t>() == 0x01020304);
  REQUIRE(in.take_varint() == 300);
  REQUIRE(as_text(in.take_sized(2)) == "ab");
  REQUIRE(in.complete());
}

TEST_CASE("after a failed read the reader returns only zeros", "[base][codec]") {
  const std::vector<std::byte> three(3, std::byte{1});
  reader in{three};
  REQUIRE(in.take<std::uint32_t>() == 0);
  REQUIRE(in.take<std::uint8_t>() == 0);
  REQUIRE(in.failed());
  REQUIRE_FALSE(in.complete());
}

TEST_CASE("varints round-trip, and padded or overlong encodings are rejected", "[base][codec]") {
  const std::size_t more = GENERATE(0U, 9U);  // bytes that follow: a reader takes many at once if it can
  const auto read = [more](std::vector<std::byte> in) -> std::optional<std::uint64_t> {
    in.resize(in.size() + more, std::byte{0x81});
    reader from{in};
    const std::uint64_t value = from.take_varint();
    if (from.failed()) return std::nullopt;
    REQUIRE(from.left() == more);
    return value;
  };
  const auto encoded_as = [](std::size_t size, unsigned last) {
    std::vector<std::byte> made(size, std::byte{0xff});
    made.back() = static_cast<std::byte>(last);
    return made;
  };
  for (unsigned bits = 0; bits <= 64; ++bits) {
    const std::uint64_t largest = bits == 64 ? ~std::uint64_t{0} : (std::uint64_t{1} << bits) - 1;
    for (const std::uint64_t value : {largest, largest / 2 + 1, largest / 3}) {
      std::vector<std::byte> out;
      writer{out}.put_varint(value);
      CHECK(read(out) == value);
    }
  }
  for (std::size_t size = 2; size <= 10; ++size) CHECK_FALSE(read(encoded_as(size, 0)));
  CHECK(read(encoded_as(10, 1)) == ~std::uint64_t{0});
  CHECK_FALSE(read(encoded_as(10, 2)));
  CHECK_FALSE(read(encoded_as(11, 1)));
}

TEST_CASE("the direct writer encodes numbers of all lengths as the other writer does", "[base][codec]") {
  detail::random random{1};
  for (unsigned bits = 0; bits <= 64; ++bits) {
    const std::uint64_t largest = bits == 64 ? ~std::uint64_t{0} : (std::uint64_t{1} << bits) - 1;
    for (const std::uint64_t value : {largest, largest / 2 + 1, largest / 3, largest & random.next()}) {
      CAPTURE(value);
      const auto low = static_cast<std::uint32_t>(value);
      std::vector<std::byte> expected;
      writer{expected}.put(value).put(low).put_varint(value);
      std::vector<std::byte> out;
      detail::direct_writer{out, expected.size()}.put_u64(value).put_u32(low).put_varint(value).finish();
      CHECK(out == expected);
    }
  }
}

TEST_CASE("an element count that the remaining input cannot hold is rejected", "[base][codec]") {
  std::vector<std::byte> out;
  writer{out}.put_varint(1'000'000);
  reader in{out};
  REQUIRE(in.take_count(2'000'000, 16) == 0);
  REQUIRE(in.failed());
}

TEST_CASE("a message round-trips through encode and decode", "[base][codec]") {
  REQUIRE(detail::decode<letter>(encoded(sample())) == sample());
}

TEST_CASE("a truncated message, or one with a trailing byte, is rejected", "[base][codec]") {
  std::vector<std::byte> out = encoded(sample());
  for (std::size_t length = 0; length < out.size(); ++length) {
    INFO(length);
    REQUIRE_FALSE(detail::decode<letter>({out.data(), length}).has_value());
  }
  out.push_back(std::byte{0});
  REQUIRE_FALSE(detail::decode<letter>(out).has_value());
}

TEST_CASE("a corrupted message is rejected, or decodes to a value that round-trips", "[base][codec]") {
  detail::random random{1};
  const std::vector<std::byte> good = encoded(sample());
  for (int round = 0; round < 20'000; ++round) {
    std::vector<std::byte> bad = good;
    for (std::uint64_t flips = 1 + random.below(4); flips > 0; --flips) {
      bad[random.below(bad.size())] = static_cast<std::byte>(random.below(256));
    }
    const auto decoded = detail::decode<letter>(bad);
    if (decoded) REQUIRE(detail::decode<letter>(encoded(*decoded)) == decoded);
  }
}
