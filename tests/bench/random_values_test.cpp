#include "random_values.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <unordered_set>

#include "catch.hpp"

TEST_CASE("consecutive values of a benchmark repeat nothing that a compressor could use", "[bench]") {
  const auto size = GENERATE(std::size_t{1}, std::size_t{100}, std::size_t{16'384});
  constexpr std::size_t block_size = std::size_t{128} << 10U;  // the most that file systems usually compress at once
  constexpr std::size_t match_size = 6;
  std::string block;
  while (block.size() < block_size) block += bench::random_value(size);
  std::unordered_set<std::string_view> pieces;
  for (std::size_t i = 0; i + match_size <= block.size(); ++i) pieces.emplace(block.data() + i, match_size);
  CHECK(pieces.size() == block.size() - match_size + 1);
  CHECK(std::unordered_set<char>(block.begin(), block.end()).size() == 256);
}

TEST_CASE("a value of a benchmark can be larger than the period of the values", "[bench]") {
  CHECK(bench::random_value(3 * bench::value_period).size() == 3 * bench::value_period);
}
