// The files of a replica's log, byte for byte, and what is done with damaged ones.
#include "replication/storage/segment.hpp"

#include <algorithm>
#include <array>
#include <cstdint>

#include "base/random.hpp"
#include "catch.hpp"
#include "replication/storage/made_up_items.hpp"

using namespace storage_items;
using artillery::bytes_view;

namespace {

using file = std::vector<std::byte>;

std::vector<kept_item> one_of_each() {
  record failed = put(7, "k", "v", 3);
  failed.result = {false, {2, 5}};
  record closed;
  closed.what = record::kind::close_session;
  closed.seq = 8;
  closed.epoch = 3;
  closed.session = 0xfedcba9876543210U;
  return {
      kept_name{12},
      kept_epoch{1U << 30U},
      kept_record{put(6, "key", "value")},
      kept_record{failed},
      kept_record{erase(9, "key")},
      kept_record{closed},
      kept_nothing{},
      kept_checkpoint{{3, 9}},
      kept_part{{session(7, 9), session(8, 4)}, {held("a", "", 1), held("b", std::string(large_value_min, 'x'), 2)}},
      kept_whole{},
      kept_copy{{3, 9}, {session(7, 9)}},
      kept_copied{},
      kept_mark{},
      kept_committed{300}};
}

file group_of(const std::vector<kept_item>& items, std::uint64_t mark, std::uint64_t position) {
  log_group group;
  for (const kept_item& each : items) group.add(each);
  file written;
  for (const bytes_view piece : group.seal(mark, position)) written.insert(written.end(), piece.begin(), piece.end());
  CHECK(written.size() == group.size());
  return written;
}

/// Items as bytes, to compare them.
file encoded(const kept_item& item) {
  return group_of({item}, 0, 0);
}

std::string hex(bytes_view data) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text;
  for (const std::byte each : data) {
    const auto value = std::to_integer<unsigned>(each);
    text += digits[value >> 4U];
    text += digits[value & 15U];
  }
  return text;
}

}  // namespace

TEST_CASE("items are read back from a group as they were written", "[replication][storage]") {
  const std::vector<kept_item> items = one_of_each();
  const file written = group_of(items, 5, 9);
  const auto found = group_at(written, 0, 5);
  REQUIRE(found);
  CHECK(found->position == 9);
  CHECK(found->end == written.size());
  kept_reader in{found->items};
  for (const kept_item& each : items) {
    CAPTURE(each.index());
    const auto read = in.next();
    REQUIRE(read);
    CHECK(read->index() == each.index());
    CHECK(encoded(*read) == encoded(each));
  }
  CHECK(in.complete());
}

TEST_CASE("a part with many objects is read in pieces", "[replication][storage]") {
  kept_part part{{session(7, 9)}, {}};
  for (std::uint64_t i = 1; i <= 10; ++i) part.objects.push_back(held("k" + std::to_string(i), "v", i));
  const file written = group_of({part, kept_whole{}}, 5, 9);
  kept_reader in{bytes_view{written}.subspan(group_header_size)};
  kept_part read;
  while (const auto item = in.next()) {
    const auto* const piece = std::get_if<kept_part>(&*item);
    if (piece == nullptr) break;
    read.sessions.insert(read.sessions.end(), piece->sessions.begin(), piece->sessions.end());
    read.objects.insert(read.objects.end(), piece->objects.begin(), piece->objects.end());
  }
  CHECK(in.complete());
  CHECK(encoded(read) == encoded(part));
}

TEST_CASE("the header of a segment and a group have these bytes", "[replication][storage]") {
  const segment_header header{.chain = 1,
                              .node = {2, 3},
                              .number = 4,
                              .begins = segment_begin::copy,
                              .mark = 5,
                              .mark_before = 6,
                              .position = 7,
                              .incarnation = 8,
                              .epoch = 9};
  const file written = encode_segment_header(header);
  CHECK(written.size() == segment_header_size);
  CHECK(hex(written) ==
        "617274696c6c65727920636861696e0a"  // "artillery chain\n"
        "0500"
        "0100000000000000"
        "02000000000000000300000000000000"
        "0400000000000000"
        "02"
        "0500000000000000"
        "0600000000000000"
        "0700000000000000"
        "0800000000000000"
        "0900000000000000"
        "736c657c");
  segment_header read;
  CHECK(decode_segment_header(written, read) == segment_fault::none);
  CHECK(read == header);
  file former = written;  // format 1 has the same header
  former[16] = std::byte{1};
  constexpr std::array checksum{std::byte{0x32}, std::byte{0xc2}, std::byte{0x75}, std::byte{0xa0}};
  std::copy_backward(checksum.begin(), checksum.end(), former.end());
  read = {};
  CHECK(decode_segment_header(former, read) == segment_fault::none);
  CHECK(read.format == 1);
  read.format = segment_format;
  CHECK(read == header);

  CHECK(hex(group_of({kept_epoch{3}, kept_record{put(2, "k", "v")}}, 5, 7)) ==
        "0500000000000000"
        "0700000000000000"
        "2200000000000000"
        "6ffeddbc"
        "020300000000000000"  // epoch 3
        "030001"              // record: a write, applied
        "0201"                // seq, epoch
        "07000000000000000201"
        "01"        // one effect
        "00016b"    // put "k"
        "b4e04405"  // checksum
        "0176");
  CHECK(segment_name(4) == "log-0000000000000004");
  CHECK(segment_number("log-0000000000000004") == 4);
  CHECK_FALSE(segment_number("log-0000000000000004.new"));
  CHECK_FALSE(segment_number("log-0000000000000000"));
  CHECK_FALSE(segment_number("lock"));
}

TEST_CASE("a changed segment header is refused", "[replication][storage]") {
  const file written = encode_segment_header({.chain = 1, .node = {2, 3}, .number = 1, .mark = 5, .position = 1});
  segment_header read;
  for (std::size_t at = 0; at < written.size(); ++at) {
    file changed = written;
    changed[at] ^= std::byte{0x40};
    CHECK(decode_segment_header(changed, read) != segment_fault::none);
    CHECK(decode_segment_header(bytes_view{written}.first(at), read) != segment_fault::none);
  }
  file newer = written;
  newer[16] = std::byte{segment_format_with_engine + 1};
  CHECK(decode_segment_header(newer, read) == segment_fault::newer_format);
  CHECK(decode_segment_header(file(200), read) == segment_fault::not_a_segment);
}

TEST_CASE("a group with any changed or missing byte is not valid", "[replication][storage]") {
  const file written = group_of({kept_epoch{3}, kept_record{put(1, "key", "value")}}, 5, 9);
  for (std::size_t at = 0; at < written.size(); ++at) {
    file changed = written;
    changed[at] ^= std::byte{1};
    CHECK_FALSE(group_at(changed, 0, 5));
    CHECK_FALSE(group_at(bytes_view{written}.first(at), 0, 5));
  }
  CHECK_FALSE(group_at(written, 0, 6));
  CHECK_FALSE(group_at(written, written.size() + 1, 5));
}

TEST_CASE("a group of a later position is found behind damaged bytes", "[replication][storage]") {
  file segment(100, std::byte{5});
  const file later = group_of({kept_mark{}}, 5, 9);
  segment.insert(segment.end(), later.begin(), later.end());
  CHECK(has_later_group(segment, 0, 5, 8));
  CHECK(has_later_group(segment, 100, 5, 8));
  CHECK_FALSE(has_later_group(segment, 101, 5, 8));
  CHECK_FALSE(has_later_group(segment, 0, 5, 9));  // that is the group itself
  CHECK_FALSE(has_later_group(segment, 0, 6, 8));  // of another segment: a value may contain a log
}

TEST_CASE("no changed bytes make the decoder read beyond them or allocate much", "[replication][storage][fuzz]") {
  file valid;
  for (const kept_item& each : one_of_each()) {
    const file one = encoded(each);
    if (one.size() < 1000) valid.insert(valid.end(), one.begin() + group_header_size, one.end());
  }
  artillery::detail::random random{7};
  std::size_t read = 0;
  for (int round = 0; round < 20'000; ++round) {
    file changed = valid;
    for (std::uint64_t changes = 1 + random.below(4); changes > 0; --changes) {
      const auto at = static_cast<std::size_t>(random.below(changed.size()));
      changed[at] = static_cast<std::byte>(random.below(256));
    }
    changed.resize(static_cast<std::size_t>(random.below(changed.size() + 1)));
    kept_reader in{changed};
    for (std::size_t before = in.left(); in.next(); before = in.left()) {
      REQUIRE(in.left() < before);
      ++read;
    }
  }
  CHECK(read > 20'000);
}
