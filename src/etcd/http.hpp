#pragma once

#include <cstdint>
#include <string>

#include "artillery/clock.hpp"

// What the core and the HTTP client exchange.

namespace artillery::etcd {

using request_id = std::uint64_t;

/// It is open until it has a result, or is cancelled.
struct http_request {
  request_id id = 0;
  std::string url{};
  std::string body{};          ///< empty: GET
  bool is_sent_once = false;   ///< it must not be repeated after a connection has broken
  duration connect_timeout{};  ///< includes the TLS handshake; 0: none
};

enum class http_fault : std::uint8_t {
  none,
  unknown_host,
  late_lookup,
  unreachable,
  no_answer,
  broken,
  handshake,
  untrusted_server,
  rejected_client,
  unusable_file,
  not_http,
  too_large,
  local,
};

struct http_result {
  request_id id = 0;
  http_fault fault = http_fault::none;
  bool was_sent = true;  ///< false only if the server cannot have received the request
  int status = 0;
  std::string body{};  ///< with a fault: its details, if any
};

}  // namespace artillery::etcd
