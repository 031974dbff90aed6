#pragma once

#include <cstddef>
#include <functional>
#include <nlohmann/json.hpp>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// The control protocol between the command and its agent, over a Unix socket. Described in
/// docs/reference/control-protocol.md.
namespace artillery::admin::control {

/// Increased when an older agent would misunderstand a newer command. A new `op` needs no new version: an older agent
/// refuses it. But that agent ignores a new member of a request.
inline constexpr unsigned protocol_version = 1;

/// Longest line of a request: several times a key of maximum length in base64 with all options.
inline constexpr std::size_t request_line_max = std::size_t{16} << 10U;
/// Longest line of a reply: a list of as many members as a cluster can have.
inline constexpr std::size_t reply_line_max = std::size_t{16} << 20U;
/// Largest body: the largest value that a chain can hold.
inline constexpr std::size_t body_max = std::size_t{64} << 20U;
/// Largest piece of a large value.
inline constexpr std::size_t piece_size_max = std::size_t{256} << 10U;
/// Longest list of positions: one for each of 1,024 chains.
inline constexpr std::size_t positions_size_max = std::size_t{64} << 10U;

/// A JSON object, followed by raw bytes if it has a member `body`, their number.
struct message {
  nlohmann::json head;
  std::string body;
  std::size_t body_size = 0;
  /// The body exceeded the limit of the reader, and was discarded.
  bool body_dropped = false;
};

/// The input does not follow the protocol. Close the connection.
class malformed : public std::runtime_error {
public:
  using std::runtime_error::runtime_error;
};

/// Encodes a message: `head` on one line, then the body.
[[nodiscard]] std::string encode(nlohmann::json head);
[[nodiscard]] std::string encode(nlohmann::json head, std::string_view body);

/// Decodes a body that consists of at most `count_max` messages. Throws `malformed`.
[[nodiscard]] std::vector<message> decode_list(std::string_view body, std::size_t count_max);

/// Splits input, in pieces of any size, into messages. Its memory is bounded by the received bytes of one message plus
/// one piece, whatever length a message claims.
class decoder {
public:
  struct limits {
    std::size_t line_max = request_line_max;
    /// Larger bodies, up to control::body_max, are discarded. A length beyond that is malformed.
    std::size_t body_max = control::body_max;
    /// If set, returns the limit for the message with this head, in place of `body_max`.
    std::function<std::size_t(const nlohmann::json& head)> body_max_of{};
  };

  decoder() noexcept = default;
  explicit decoder(limits allowed) noexcept : allowed_{std::move(allowed)} {}

  void feed(std::string_view piece) { buffer_.append(piece); }

  /// Returns the next complete message, or nothing if more input is needed. Throws `malformed`.
  [[nodiscard]] std::optional<message> next();

  /// Whether no part of another message has arrived.
  [[nodiscard]] bool between_messages() const noexcept { return buffer_.empty() && !awaits_body_; }

private:
  [[nodiscard]] bool read_line();
  [[nodiscard]] bool read_body();

  limits allowed_;
  std::string buffer_;
  std::size_t scanned_ = 0;  ///< bytes of the buffer without an end of line
  bool awaits_body_ = false;
  std::size_t body_left_ = 0;
  message pending_;
};

}  // namespace artillery::admin::control
