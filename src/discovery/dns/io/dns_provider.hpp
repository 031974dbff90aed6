#pragma once

#include <functional>
#include <memory>

#include "artillery/discovery/dns.hpp"
#include "artillery/discovery/provider.hpp"
#include "net/host/host_lookup.hpp"

namespace artillery::discovery {

/// Looks a name up, and may block. Called on other threads, so it must own everything that it uses.
using name_resolver = std::function<net::host_addresses(const net::host_name&, bool asks_ttl)>;

[[nodiscard]] std::shared_ptr<provider> make_dns_provider(dns_options options, name_resolver resolver);

}  // namespace artillery::discovery
