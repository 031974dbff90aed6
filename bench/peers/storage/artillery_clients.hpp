#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "artillery/endpoint.hpp"
#include "writer.hpp"

/// Each of these callers uses a `replication::client` with its defaults. They throw tool::failure if a call fails.
namespace peers::storage {

[[nodiscard]] writer_maker artillery_writers(const std::string& cluster, const std::vector<artillery::endpoint>& chain,
                                             const payload& what = {});

/// Whether each caller has a `replication::client` of its own, or all callers of a load share one.
enum class client_use : std::uint8_t { separate, shared };

/// Callers that make strong reads. The objects must exist.
[[nodiscard]] writer_maker artillery_readers(const std::string& cluster, const std::vector<artillery::endpoint>& chain,
                                             client_use use, const payload& what = {});

}  // namespace peers::storage
