#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

/// The part of protobuf's encoding that the messages of etcd need.
namespace peers::storage::protobuf {

[[nodiscard]] inline std::string varint(std::uint64_t number) {
  std::string made;
  for (; number >= 128; number >>= 7U) made += static_cast<char>((number & 127U) | 128U);
  return made += static_cast<char>(number);
}

/// A field with a text or a message.
[[nodiscard]] inline std::string field(unsigned number, const std::string& text) {
  return varint(number << 3U | 2U) + varint(text.size()) + text;
}

[[nodiscard]] inline std::string number_field(unsigned number, std::uint64_t value) {
  return varint(number << 3U) + varint(value);
}

[[nodiscard]] inline std::uint64_t take_varint(std::string_view& from) {
  std::uint64_t number = 0;
  for (unsigned shift = 0; !from.empty() && shift < 64; shift += 7) {
    const auto next = static_cast<unsigned char>(from.front());
    from.remove_prefix(1);
    number |= std::uint64_t{next & 127U} << shift;
    if (next < 128) break;
  }
  return number;
}

struct occurrences {
  std::size_t count = 0;
  std::uint64_t last = 0;  ///< the value of a number, or the size of a text
};

/// Finds a field in a message that has only numbers, texts and messages.
[[nodiscard]] inline occurrences find(std::string_view message, unsigned number) {
  occurrences found;
  while (!message.empty()) {
    const std::uint64_t tag = take_varint(message);
    const std::uint64_t value = take_varint(message);
    if ((tag & 7U) == 2) message.remove_prefix(std::min<std::size_t>(value, message.size()));
    if (tag >> 3U == number) found = {found.count + 1, value};
  }
  return found;
}

}  // namespace peers::storage::protobuf
