#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace tool::http {

/// A connection is closed if it takes this long to send a request, or to read a response.
inline constexpr int client_timeout_seconds = 30;

/// What the agent uses of a request.
struct request {
  std::string path;
  std::string host;      ///< the header Host; empty if there is none
  std::string after;     ///< the parameter `after`; empty if there is none
  bool reads = false;    ///< the method is GET, HEAD or OPTIONS
  bool is_last = false;  ///< the connection ends after the response
};

struct response {
  int status = 200;
  std::string body;
  const char* type = "text/plain; charset=utf-8";
};

/// Parses requests and writes responses with cpp-httplib, in memory. Its own sockets are not used: each connection
/// would block a thread, so that a few slow clients could keep all others waiting. Not thread-safe.
class syntax {
public:
  /// `policy` is the Content-Security-Policy of all responses.
  explicit syntax(std::string_view policy);
  syntax(const syntax&) = delete;
  syntax& operator=(const syntax&) = delete;
  ~syntax();

  /// `head` is the request line with the headers. Returns nothing if it is invalid.
  [[nodiscard]] std::optional<request> parse(std::string_view head);
  /// Returns the bytes of a response to a valid `head`.
  [[nodiscard]] std::string write(std::string_view head, response answer, bool is_last);

private:
  class engine;

  std::unique_ptr<engine> engine_;
};

}  // namespace tool::http
