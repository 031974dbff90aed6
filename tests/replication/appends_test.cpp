#include "replication/model/appends.hpp"

#include <string>

#include "base/codec/crc32c.hpp"
#include "catch.hpp"
#include "replication/wire/message.hpp"
#include "replication/wire/record_limits.hpp"

using artillery::bytes;
using namespace artillery::replication;

TEST_CASE("a value that grows is seldom copied, and its earlier versions stay as they are", "[replication][appends]") {
  append_buffers buffers;
  const bytes first{std::string(1000, 'a')};
  bytes value = first;
  int copies = 0;
  for (int i = 0; i < 1000; ++i) {
    const bytes longer = buffers.joined(value, "0123456789");
    if (longer.data() != value.data()) ++copies;
    REQUIRE(longer.slice(0, value.size()) == value);
    value = longer;
  }
  CHECK(copies < 10);
  CHECK(value.retained() < 2 * value.size());

  // The head may refuse a write after it has evaluated it.
  const bytes refused = buffers.joined(value, "refused");
  CHECK(buffers.joined(value, "taken").text().ends_with("9taken"));
  CHECK(refused.text().ends_with("9refused"));
}

TEST_CASE("a suffix is added only to the value that it was made for", "[replication][appends]") {
  const auto object_of = [](const bytes& value) { return stored{{1, 1}, value, artillery::detail::crc32c(value)}; };
  record next{.seq = 2, .epoch = 1, .result = {true, {1, 2}}, .effects = {}};
  next.effects.push_back({object_effect::kind::put, "k", "start, end", object_of("start, end").checksum}).kept = 5;
  frame sent;
  encode_record(sent, 1, with_suffixes(next));
  object_effect received = decode_records(sent, next.version(), 1).front().effects.front();
  CHECK(received.value == bytes{", end"});

  append_buffers buffers;
  for (const stored& other : {stored{}, object_of("star"), object_of("other")})
    CHECK_FALSE(make_whole(received, other, buffers));
  REQUIRE(make_whole(received, object_of("start"), buffers));
  CHECK(received == next.effects.front());
}

TEST_CASE("a chain with an older replica gets no record that this one cannot take", "[replication][limits]") {
  constexpr std::size_t value_size_max = 1000;
  record next;
  SECTION("too many changes") {
    for (int i = 0; i < 1025; ++i) next.effects.push_back({object_effect::kind::erase, std::to_string(i), {}});
  }
  SECTION("too many bytes") {
    for (int i = 0; i < 40; ++i) next.effects.push_back({object_effect::kind::put, "k", std::string(1000, 'x')});
  }
  SECTION("too large an outcome") {
    next.outcome = std::string(40'000, 'x');
  }
  CHECK(objection_of_older(effects_of_version(stream_version), value_size_max, next).empty());
  CHECK_THAT(objection_of_older(effects_of_version(5), value_size_max, next), Catch::Contains("Upgrade that replica"));
}
