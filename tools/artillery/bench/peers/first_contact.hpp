#pragma once

#include <algorithm>
#include <chrono>
#include <string>
#include <string_view>

#include "bench/client.hpp"
#include "exit_code.hpp"

namespace tool::bench {

/// The timeout of the requests before a run. A wrong address should not take as long as a failover may.
[[nodiscard]] inline artillery::duration first_contact_timeout(const run_scope& scope) {
  return std::min<artillery::duration>(scope.timeout, std::chrono::seconds{10});
}

[[nodiscard]] inline failure unreachable_peer(const std::string& product, std::string_view cause) {
  return {exit_code::unreachable,
          std::string{cause} + ". Check that " + product + " serves clients at this address (--target), without TLS"};
}

}  // namespace tool::bench
