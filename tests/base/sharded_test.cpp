#include "base/sharded.hpp"

#include <cstdint>

#include "catch.hpp"

TEST_CASE("a sharded table finds its remaining rows after it has shrunk", "[base]") {
  struct numbered_row {
    std::uint64_t key = 0;
  };
  constexpr std::uint64_t count = 20'200;
  artillery::detail::sharded<numbered_row, artillery::detail::number_hash> rows;
  rows.erase(1);
  CHECK(rows.find(1) == nullptr);
  for (std::uint64_t key = 0; key < count; ++key) rows.insert({key});
  for (std::uint64_t key = 0; key < 2 * count; ++key) {
    if (key % 101 != 0) rows.erase(key);
  }
  CHECK(rows.size() == count / 101);
  for (std::uint64_t key = 0; key < count; key += 101) {
    CHECK(rows.find(key) != nullptr);
    CHECK(rows.find(key + 1) == nullptr);
  }
}
