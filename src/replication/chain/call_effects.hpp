#pragma once

#include <cstdint>
#include <system_error>

#include "artillery/bytes.hpp"

namespace artillery::replication {

/// Receives the outcomes of the calls that a replica or a client makes for a replicated log.
class call_effects {
public:
  virtual void call_ended(std::uint64_t /*request*/, std::error_code /*error*/, const bytes& /*answer*/) {}

protected:
  call_effects() = default;
  call_effects(const call_effects&) = default;
  call_effects& operator=(const call_effects&) = default;
  ~call_effects() = default;
};

}  // namespace artillery::replication
