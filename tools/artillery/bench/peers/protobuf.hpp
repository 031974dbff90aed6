#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// The part of the Protocol Buffers encoding that etcd's messages need.
namespace tool::bench::protobuf {

/// Builds a message: `writer{}.bytes(1, key).number(3, limit).take()`.
class writer {
public:
  /// Appends a string, bytes or an encoded message.
  writer& bytes(unsigned field, std::string_view value);
  /// Appends an integer, a bool or an enumerator.
  writer& number(unsigned field, std::uint64_t value);
  /// Returns the message, and leaves the writer empty.
  [[nodiscard]] std::string take() noexcept;

private:
  void append_varint(std::uint64_t value);

  std::string message_;
};

/// The occurrences of one field in a message.
struct occurrences {
  std::size_t count = 0;
  std::uint64_t number = 0;  ///< the last value, if the field is a varint
  std::string_view bytes;    ///< the last value otherwise; points into the message
};

/// Finds a field. Returns nothing if the message is malformed.
[[nodiscard]] std::optional<occurrences> find(std::string_view message, unsigned field) noexcept;
/// Returns the values of a repeated field that is not a number, as far as the message is well formed.
[[nodiscard]] std::vector<std::string_view> find_each(std::string_view message, unsigned field);

}  // namespace tool::bench::protobuf
