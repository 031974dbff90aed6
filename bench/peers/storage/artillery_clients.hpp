#pragma once

#include <string>
#include <vector>

#include "artillery/endpoint.hpp"
#include "writer.hpp"

/// Each of these clients is a `replication::client` with its defaults. They throw tool::failure if a call fails.
namespace peers::storage {

[[nodiscard]] writer_maker artillery_writers(const std::string& cluster, const std::vector<artillery::endpoint>& chain,
                                             const payload& what = {});

/// Clients that make strong reads. The objects must exist.
[[nodiscard]] writer_maker artillery_readers(const std::string& cluster, const std::vector<artillery::endpoint>& chain);

}  // namespace peers::storage
