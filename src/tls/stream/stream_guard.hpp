#pragma once

#include <ctime>
#include <functional>
#include <memory>
#include <string_view>

#include "artillery/certificates.hpp"
#include "net/stream/stream_guard.hpp"
#include "tls/keys/key_ring.hpp"

namespace artillery::tls {

/// Encrypts streams with TLS 1.3. The two ends prove to each other that they have the same cluster key: it is the
/// origin of a pre-shared key (RFC 9257). `purpose` must be the same at both ends. Throws `std::system_error` if
/// OpenSSL cannot do this.
[[nodiscard]] std::unique_ptr<net::stream_guards> guard_streams(std::shared_ptr<const key_ring> keys,
                                                                std::string_view purpose);

/// Likewise, but the two ends prove by certificates who they are. A stream ends when the peer's certificate expires.
/// Tests can set `time_of_day` for that. Throws `key_error` if a file cannot be used, or if the role of the certificate
/// does not allow `purpose`.
[[nodiscard]] std::unique_ptr<net::stream_guards> guard_streams(const certificate_files& files,
                                                                std::string_view purpose,
                                                                std::function<std::time_t()> time_of_day = {});

}  // namespace artillery::tls
