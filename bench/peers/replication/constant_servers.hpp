#pragma once

#include <cstddef>
#include <deque>

#include "addresses.hpp"
#include "child.hpp"
#include "servers.hpp"

namespace peers::replication {

/// Processes of constant_server.cpp.
class constant_servers {
public:
  constant_servers(const storage::place& at, std::size_t count);
  [[nodiscard]] const addresses& all() const noexcept { return all_; }

private:
  std::deque<demo::child> running_;
  addresses all_;
};

}  // namespace peers::replication
