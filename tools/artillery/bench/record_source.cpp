#include "bench/record_source.hpp"

#include <array>
#include <charconv>
#include <span>
#include <utility>
#include <vector>

namespace tool::bench {

namespace {

/// The bytes of the values repeat at this distance, which exceeds the blocks that stores compress. It is a prime, so
/// that values of one size begin at every offset in turn.
constexpr std::size_t value_period = 1'048'573;

artillery::bytes draw_block(random_bits& random, std::size_t size) {
  std::vector<std::uint64_t> words(size / sizeof(std::uint64_t) + 1);
  for (std::uint64_t& each : words) each = random.next();
  return artillery::bytes::copy(std::as_bytes(std::span{words}));
}

}  // namespace

record_source::record_source(std::string prefix, const record_layout& layout, std::uint64_t seed)
    : prefix_{std::move(prefix)},
      layout_{layout},
      random_{random_bits{seed}.fork("values")},
      field_lengths_{layout.field_length},
      values_{draw_block(random_, value_period + layout.value_size_max())} {}

void record_source::write_key(std::uint64_t object, std::string& key) const {
  // With 63 bits, a hashed number has as many digits as in YCSB.
  const std::uint64_t number = layout_.has_hashed_keys ? artillery::detail::mix64(object) >> 1U : object;
  std::array<char, 20> digits{};
  const char* const end = std::to_chars(digits.data(), digits.data() + digits.size(), number).ptr;
  const auto count = static_cast<std::size_t>(end - digits.data());
  key = prefix_;
  if (count < layout_.key_digits) key.append(layout_.key_digits - count, '0');
  key.append(digits.data(), count);
}

std::string_view record_source::next_value() {
  const std::string_view value = values_.text().substr(offset_, field_lengths_.draw(random_, layout_.fields));
  offset_ = (offset_ + value.size()) % value_period;
  return value;
}

}  // namespace tool::bench
