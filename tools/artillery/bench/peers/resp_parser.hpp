#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace tool::bench {

/// One reply of Valkey or Redis. Its views are valid only until the handler returns.
struct resp_reply {
  /// The strings and integers, as text. Nested arrays are flattened, and a null is an empty part.
  std::span<const std::string_view> parts = {};
  std::size_t nulls = 0;
  /// The first error in the reply, or why no reply arrived. Empty on success.
  std::string_view error = {};
  bool is_lost = false;  ///< the connection has failed, so `error` is not from the server
};

/// Parses RESP2 replies. An announced length allocates no memory.
class resp_parser {
public:
  static constexpr std::size_t line_size_max = std::size_t{64} << 10U;
  static constexpr std::size_t reply_size_max = std::size_t{1} << 30U;
  static constexpr std::size_t parts_max = std::size_t{1} << 22U;

  enum class outcome : std::uint8_t { incomplete, complete, malformed, too_large };

  /// Parses the reply at the start of `input`, and removes it if it is complete. After `incomplete`, pass the same
  /// bytes again with more at their end: parsing resumes where it stopped.
  [[nodiscard]] outcome parse(std::string_view& input);
  /// The latest complete reply, which points into the input.
  [[nodiscard]] const resp_reply& reply() const noexcept { return reply_; }

private:
  struct element {
    char type;
    std::size_t offset;
    std::size_t size;
  };

  outcome parse_element(std::string_view input);
  outcome parse_sized(std::string_view input, char type, std::string_view length, std::size_t content);

  std::size_t offset_ = 0;   ///< of the next element
  std::size_t missing_ = 1;  ///< elements until the end of the reply
  std::vector<element> elements_;
  std::vector<std::string_view> parts_;
  resp_reply reply_;
};

}  // namespace tool::bench
