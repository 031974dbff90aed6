#pragma once

#include <cstdint>

#include "artillery/clock.hpp"
#include "membership/wire/message.hpp"

namespace artillery::membership {

/// What this node knew about the sender of a message when the message arrived.
struct claim_sender {
  enum class status : std::uint8_t {
    current,   ///< its list is taken to be up to date
    returned,  ///< it is back after a long absence, and may still list departed members as present
    absent,    ///< it failed or left long ago, so the ages in its list may be wrong, too
    unknown    ///< likewise, since it may have been forgotten
  };
  status is = status::current;
  short_name name = {};
  endpoint at = {};              ///< source of a datagram
  duration absence = {};         ///< how long it is or was gone, by this node's clock; zero: not lately
  bool sends_own_claim = false;  ///< the message has no other claim
  bool is_answer = false;        ///< the message answers a ping
};

}  // namespace artillery::membership
