#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <stdexcept>
#include <string_view>
#include <utility>
#include <vector>

namespace tool::redis {

/// The client does not follow the protocol. `what()` is the text for it.
class protocol_error : public std::runtime_error {
  using std::runtime_error::runtime_error;
};

using arguments = std::vector<std::string_view>;

/// Splits what a client sends into requests. A request is an array of strings, as client libraries send it, or a line
/// of words, as people type it. What has not arrived yet takes no memory, whatever length the client announces.
class request_reader {
public:
  struct limits {
    std::size_t argument_size_max;
    std::size_t request_size_max;  ///< of all arguments together
  };
  static constexpr std::size_t arguments_max = std::size_t{1} << 20U;
  /// As in Redis, a larger argument is an error of the protocol.
  static constexpr std::int64_t announced_size_max = std::int64_t{512} << 20U;
  static constexpr std::size_t line_size_max = std::size_t{64} << 10U;

  explicit request_reader(const limits& allowed) noexcept : allowed_{allowed} {}

  /// Returns memory for the next bytes from the client. Ends the validity of `request`.
  [[nodiscard]] std::span<char> room();
  void received(std::size_t count) noexcept { end_ += count; }
  /// Bytes that are in memory. Those of earlier requests count until `room` drops them.
  [[nodiscard]] std::size_t size() const noexcept { return end_; }
  /// Lets the memory grow to this size without copies. Ends the validity of `room` and `request`.
  void reserve(std::size_t size) { buffer_.reserve(size); }

  enum class outcome : std::uint8_t {
    incomplete,
    whole,     ///< `request` has it
    too_large  ///< a request is above a limit. The rest of it is dropped as it arrives
  };
  /// Reads on until a request ends. Throws `protocol_error`, after which the rest cannot be read.
  outcome next();
  /// The words of the request. At least one. Valid until the next call of `room` or `next`.
  [[nodiscard]] const arguments& request() const noexcept { return request_; }
  /// Whether bytes after that request have arrived.
  [[nodiscard]] bool has_more() const noexcept { return at_ != end_; }

private:
  static constexpr std::size_t buffer_size_min = 1024;
  static constexpr std::size_t buffer_kept_max = 64 * buffer_size_min;

  void forget_request() noexcept;
  bool begin_request();
  bool take_argument();
  bool skip_argument() noexcept;
  outcome finish_request();
  std::optional<outcome> take_line();
  std::optional<std::int64_t> take_number(const char* name);

  limits allowed_;
  std::vector<char> buffer_;
  std::size_t first_ = 0;            ///< where the request begins in `buffer_`, or what is still needed of it
  std::size_t at_ = 0;               ///< the next byte to read
  std::size_t end_ = 0;              ///< of what has arrived
  std::size_t missing_ = 0;          ///< arguments of the request that have not arrived
  std::optional<std::size_t> size_;  ///< of the next argument
  bool is_too_large_ = false;
  std::vector<std::pair<std::size_t, std::size_t>> places_;  ///< of the arguments: offset from `first_`, and size
  arguments request_;
};

/// Splits a line into words. Words in quotes may have spaces and, in double quotes, escapes as in C. Unescapes in
/// place. Returns false if a quote is not closed.
[[nodiscard]] bool split_line(std::span<char> line, arguments& words);

}  // namespace tool::redis
