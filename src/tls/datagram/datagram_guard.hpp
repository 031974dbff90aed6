#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string_view>

#include "net/datagram/datagram_guard.hpp"
#include "tls/keys/key_ring.hpp"

namespace artillery::tls {

/// Fills a span with random bytes that nobody can guess. The simulator supplies its own source.
using random_source = std::function<void(std::span<std::byte>)>;

/// Makes the guard for the datagrams of one port or module (docs/internals/wire-format.md). Datagrams open only at
/// guards with the same `purpose`.
[[nodiscard]] std::unique_ptr<net::datagram_guard> guard_datagrams(const std::shared_ptr<const key_ring>& keys,
                                                                   std::string_view purpose,
                                                                   random_source random = fill_with_random);

}  // namespace artillery::tls
