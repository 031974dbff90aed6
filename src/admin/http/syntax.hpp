#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace artillery::admin::http {

/// A connection is closed if it takes this long to send a request, or to read a response.
inline constexpr int client_timeout_seconds = 30;

/// What the agent uses of a request.
struct request {
  std::string path{};
  std::string host{};       ///< the header Host; empty if there is none
  std::string after{};      ///< the parameter `after`; empty if there is none
  bool reads = false;       ///< the method is GET, HEAD or OPTIONS
  bool is_last = false;     ///< the connection ends after the response
  bool omits_body = false;  ///< the method is HEAD
};

struct response {
  int status = 200;
  std::string body;
  const char* type = "text/plain; charset=utf-8";
};

// The server reads no bodies, and so needs only this part of RFC 9112. cpp-httplib is not an option in a library: its
// parser belongs to a class whose constructor ignores SIGPIPE for the whole process.

/// `head` is the request line, the headers and the empty line. Returns nothing if it is invalid.
[[nodiscard]] std::optional<request> parse_request(std::string_view head);

/// Returns the bytes of a response. `policy` is its Content-Security-Policy.
[[nodiscard]] std::string encode_response(const request& asked, const response& answer, std::string_view policy);

}  // namespace artillery::admin::http
