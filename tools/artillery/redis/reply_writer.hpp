#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace tool::redis {

/// Versions 2 and 3 of the protocol. Version 3 has more kinds of replies.
enum class protocol : std::uint8_t { resp2 = 2, resp3 = 3 };

/// Appends replies to a text.
class reply_writer {
public:
  reply_writer(std::string& out, protocol spoken) noexcept : out_{out}, spoken_{spoken} {}

  /// A short text without line ends, such as "OK".
  reply_writer& simple(std::string_view text);
  /// The text begins with a code in capitals, such as "ERR". Line ends become spaces.
  reply_writer& error(std::string_view text);
  reply_writer& number(std::int64_t value);
  reply_writer& text(std::string_view value);
  /// Text for people, which clients print as it is.
  reply_writer& plain_text(std::string_view value);
  reply_writer& none();
  /// `count` replies follow.
  reply_writer& list(std::size_t count);
  /// Like `none`, where a list is expected.
  reply_writer& no_list();
  /// A list that is no reply to a request. `count` replies follow.
  reply_writer& push(std::size_t count);
  /// Replies that another writer has made.
  reply_writer& encoded(std::string_view replies);
  /// `count` pairs of replies follow.
  reply_writer& map(std::size_t count);

private:
  reply_writer& head(char kind, std::size_t count);

  std::string& out_;
  protocol spoken_;
};

}  // namespace tool::redis
