#include "membership/maps/versioned_map.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/random.hpp"
#include "catch.hpp"

namespace artillery::membership::versioned_map_test {
namespace {

using plain_map = std::map<std::string, bytes>;

/// A map, and what it must contain.
struct modelled_map {
  versioned_map map{7, 3};
  plain_map model{};
};

std::error_code write_to(versioned_map& map, const std::vector<map_change>& changes) {
  return map.write(changes);
}

member_map snapshot_of(const versioned_map& map) {
  return {.content = std::make_shared<const versioned_map>(map)};
}

/// These bytes have another order if they are compared with a sign, or as C strings.
std::string binary_text(detail::random& random, std::uint64_t size) {
  constexpr std::string_view letters{"\x00\x01\x7f\x80\xff", 5};
  std::string text;
  while (text.size() < size) text += letters[random.below(letters.size())];
  return text;
}

/// Most writes are small, so that versions share chunks. Some erase all keys with a prefix.
std::vector<map_change> draw_changes(detail::random& random, const plain_map& model) {
  std::vector<map_change> changes;
  if (random.chance(1, 15)) {
    const std::string prefix = binary_text(random, random.below(3));
    for (const auto& [key, value] : model) {
      if (key.starts_with(prefix)) changes.push_back({key});
    }
    return changes;
  }
  changes.resize(random.chance(1, 6) ? 500 : 2);
  for (map_change& each : changes) {
    each.key = binary_text(random, 1 + random.below(6));
    if (random.chance(3, 4)) each.value = bytes{binary_text(random, random.below(3))};
  }
  return changes;
}

void write_both(modelled_map& to, const std::vector<map_change>& changes) {
  const modelled_map before = to;
  REQUIRE_FALSE(to.map.write(changes));
  for (const map_change& each : changes) {
    to.model.erase(each.key);
    if (each.value) to.model.emplace(each.key, *each.value);
  }
  REQUIRE(to.map.head().stamp.version == before.map.head().stamp.version + (to.model == before.model ? 0U : 1U));
}

std::vector<map_change> difference(const plain_map& from, const plain_map& to, std::string_view prefix) {
  std::vector<map_change> changes;
  for (const auto& [key, value] : from) {
    if (key.starts_with(prefix) && !to.contains(key)) changes.push_back({key});
  }
  for (const auto& [key, value] : to) {
    if (key.starts_with(prefix) && (!from.contains(key) || from.at(key) != value)) changes.push_back({key, value});
  }
  std::ranges::sort(changes, {}, &map_change::key);
  return changes;
}

void require_content(const versioned_map& map, const plain_map& model) {
  const member_map seen = snapshot_of(map);
  REQUIRE((seen.entries() == model));
  std::size_t size = 0;
  for (const auto& [key, value] : model) size += key.size() + value.size();
  REQUIRE(seen.keys() == model.size());
  REQUIRE(seen.size_bytes() == size);
  const auto all = map.entries().above(0, SIZE_MAX).value();
  std::size_t erased_size = 0;
  for (const map_entry& each : all) erased_size += each.value ? 0 : each.key.size();
  REQUIRE(map.entries().tombstones().count == all.size() - model.size());
  REQUIRE(map.entries().tombstones().size == erased_size);
}

/// Updates a copy through the codec. Returns the start of the delta.
std::uint64_t update_copy(versioned_map& copy, const versioned_map& source) {
  const map_delta sent = source.delta_for(copy.head()).value();
  std::vector<std::byte> buffer;
  detail::writer out{buffer};
  put_map_delta(out, sent);
  REQUIRE(buffer.size() <= encoded_size_max(sent));
  detail::reader in{buffer};
  const map_delta received = take_map_delta(in);
  REQUIRE_FALSE(in.failed());
  REQUIRE(copy.is_continued_by(received));
  copy = copy.after(received).value();
  return received.from;
}

}  // namespace

TEST_CASE("a map and its earlier versions agree with std::map after random writes", "[membership][maps]") {
  const auto seed = GENERATE(1U, 2U, 3U);
  CAPTURE(seed);
  detail::random random{seed};
  std::vector<modelled_map> versions(1);
  std::size_t most_keys = 0;
  for (int step = 0; step < 80; ++step) {
    modelled_map next = versions.back();
    write_both(next, draw_changes(random, next.model));
    next.map.collect(100);
    REQUIRE(next.map.entries().tombstones().count <= 100);
    require_content(next.map, next.model);
    const member_map seen = snapshot_of(next.map);
    REQUIRE(std::ranges::all_of(next.model, [&](const auto& each) { return seen.get(each.first) == each.second; }));
    for (const modelled_map* earlier : {&versions.back(), &versions[random.below(versions.size())]}) {
      const std::string prefix = binary_text(random, random.below(4));
      const member_map old = snapshot_of(earlier->map);
      REQUIRE(seen.get(prefix).has_value() == next.model.contains(prefix));
      REQUIRE((seen.changes_since(old, prefix) == difference(earlier->model, next.model, prefix)));
      REQUIRE((old.changes_since(seen, prefix) == difference(next.model, earlier->model, prefix)));
    }
    most_keys = std::max(most_keys, seen.keys());
    versions.push_back(next);
  }
  CHECK(most_keys > 512);  // several chunks
}

TEST_CASE("copies that update each other and collect tombstones equal versions of the owner", "[membership][maps]") {
  const auto seed = GENERATE(1U, 2U, 3U);
  CAPTURE(seed);
  detail::random random{seed};
  modelled_map owner;
  std::vector<modelled_map> copies(4);
  int continued = 0;
  int replaced = 0;
  for (int step = 0; step < 100; ++step) {
    write_both(owner, draw_changes(random, owner.model));
    owner.map.collect(100);
    modelled_map& copy = copies[random.below(copies.size())];
    const modelled_map& other = copies[random.below(copies.size())];
    const modelled_map& source = other.map.head().stamp > copy.map.head().stamp ? other : owner;
    const bool was_empty = copy.model.empty();
    const std::uint64_t from = update_copy(copy.map, source.map);
    if (!was_empty) ++(from == 0 ? replaced : continued);
    copy.model = source.model;
    copy.map.collect(random.below(100));
    require_content(copy.map, copy.model);
  }
  CHECK(continued > 0);
  CHECK(replaced > 0);
}

TEST_CASE("a map has the checksum that docs/internals/shared-state.md defines", "[membership][maps]") {
  versioned_map map{7, 3};
  CHECK(map.entries().checksum() == 0);
  REQUIRE_FALSE(write_to(map, {{"a", "one"}, {"b", "two"}}));
  REQUIRE_FALSE(write_to(map, {{"b"}, {"c", ""}}));
  CHECK(map.entries().checksum() == 0xbf22393dbb90e816U);
}

TEST_CASE("a delta has only what a copy lacks, and fits no other copy", "[membership][maps]") {
  versioned_map map{7, 3};
  versioned_map diverged = map;
  versioned_map later_generation{7, 4};
  REQUIRE_FALSE(write_to(diverged, {{"a", "other"}}));
  REQUIRE_FALSE(write_to(later_generation, {{"a", "one"}}));
  REQUIRE_FALSE(write_to(map, {{"a", "one"}}));
  const map_head first = map.head();
  REQUIRE_FALSE(write_to(map, {{"b", "two"}}));

  const map_delta delta = map.delta_for(first).value();
  CHECK(delta.entries.size() == 1);
  CHECK(map.delta_for(first, encoded_size_max(delta)).has_value());
  CHECK_FALSE(map.delta_for(first, encoded_size_max(delta) - 1).has_value());
  CHECK_FALSE(versioned_map(7, 3).is_continued_by(delta));
  CHECK_FALSE(later_generation.is_continued_by(delta));
  CHECK_FALSE(diverged.after(delta).has_value());
  CHECK(later_generation.delta_for(first).value().from == 0);
}

TEST_CASE("a write with an invalid key or value changes nothing", "[membership][maps]") {
  versioned_map map{7, 3};
  const std::string key(map_key_size_max, 'k');
  const std::string value(map_value_size_max, 'v');
  CHECK(write_to(map, {{"a", "v"}, {"", "v"}}) == errc::invalid_argument);
  CHECK(write_to(map, {{"a", "v"}, {key + "k", "v"}}) == errc::too_large);
  CHECK(write_to(map, {{"a", "v"}, {"b", bytes{value + "v"}}}) == errc::too_large);
  require_content(map, {});
  REQUIRE_FALSE(write_to(map, {{key, bytes{value}}}));
  versioned_map copy;
  update_copy(copy, map);
  require_content(copy, {{key, bytes{value}}});
}

TEST_CASE("a full map takes a write only if that makes room", "[membership][maps]") {
  const bool by_keys = GENERATE(false, true);
  const bytes value{std::string(by_keys ? 0 : map_value_size_max - 1, 'v')};
  std::vector<map_change> all(by_keys ? map_keys_max : map_size_max / map_value_size_max);
  for (std::size_t i = 0; i < all.size(); ++i) all[i] = {std::to_string(i), value};
  versioned_map map{7, 3};
  REQUIRE_FALSE(map.write(all));
  CHECK(write_to(map, {{"x", ""}}) == errc::map_full);
  CHECK(map.head().stamp.version == 1);
  CHECK(map.entries().find("x") == nullptr);
  CHECK_FALSE(write_to(map, {{"x", value}, {"0"}}));
  versioned_map copy;
  update_copy(copy, map);
  CHECK(copy.entries().live().count == all.size());
}

}  // namespace artillery::membership::versioned_map_test
