#include "bench/peers/protobuf.hpp"

#include <utility>

namespace tool::bench::protobuf {
namespace {

// The wire types, which are the lowest three bits of a tag.
constexpr unsigned varint = 0;
constexpr unsigned fixed64 = 1;
constexpr unsigned length_delimited = 2;
constexpr unsigned fixed32 = 5;

std::optional<std::uint64_t> take_varint(std::string_view& input) noexcept {
  std::uint64_t value = 0;
  for (unsigned shift = 0; !input.empty() && shift < 64; shift += 7) {
    const auto next = static_cast<unsigned char>(input.front());
    input.remove_prefix(1);
    value |= std::uint64_t{next & 127U} << shift;
    if (next < 128) return value;
  }
  return std::nullopt;
}

/// Returns the value of a varint, or the size of any other value.
std::optional<std::uint64_t> take_value_or_size(std::string_view& input, std::uint64_t type) noexcept {
  if (type == varint || type == length_delimited) return take_varint(input);
  if (type == fixed64) return 8;
  if (type == fixed32) return 4;
  return std::nullopt;
}

struct field_value {
  std::uint64_t field;
  std::uint64_t number;
  std::string_view bytes;
};

std::optional<field_value> take_field(std::string_view& input) noexcept {
  const auto tag = take_varint(input);
  if (!tag) return std::nullopt;
  const std::uint64_t type = *tag & 7U;
  const auto value = take_value_or_size(input, type);
  if (!value) return std::nullopt;
  const std::uint64_t size = type == varint ? 0 : *value;
  if (size > input.size()) return std::nullopt;
  const field_value taken{*tag >> 3U, type == varint ? *value : 0, input.substr(0, size)};
  input.remove_prefix(size);
  return taken;
}

}  // namespace

writer& writer::bytes(unsigned field, std::string_view value) {
  append_varint(field << 3U | length_delimited);
  append_varint(value.size());
  message_ += value;
  return *this;
}

writer& writer::number(unsigned field, std::uint64_t value) {
  append_varint(field << 3U | varint);
  append_varint(value);
  return *this;
}

std::string writer::take() noexcept {
  return std::exchange(message_, {});
}

void writer::append_varint(std::uint64_t value) {
  for (; value >= 128; value >>= 7U) message_ += static_cast<char>((value & 127U) | 128U);
  message_ += static_cast<char>(value);
}

std::optional<occurrences> find(std::string_view message, unsigned field) noexcept {
  occurrences found;
  while (!message.empty()) {
    const auto next = take_field(message);
    if (!next) return std::nullopt;
    if (next->field == field) found = {found.count + 1, next->number, next->bytes};
  }
  return found;
}

std::vector<std::string_view> find_each(std::string_view message, unsigned field) {
  std::vector<std::string_view> values;
  while (const auto next = take_field(message)) {
    if (next->field == field) values.push_back(next->bytes);
  }
  return values;
}

}  // namespace tool::bench::protobuf
