#pragma once

#include <cstddef>
#include <cstdint>

#include "base/random.hpp"
#include "replication/chain/placement.hpp"
#include "replication/core_effects.hpp"
#include "replication/wire/message.hpp"

namespace artillery::replication {

/// What the core lends to a part for one call: the configuration and the view to read, and the means to send, count and
/// draw. No part can be changed through it.
struct replica_step : step_context {
  const replica_config& config;
  const placement& place;
  replica_counters& counters;
  detail::random& random;
  frame& scratch;  ///< reused memory for the frame being encoded
  std::uint32_t cluster;

  template <class Message>
  void send(std::uint64_t stream, const Message& what) const {
    encode(scratch, place.epoch(), what);
    send_encoded(stream);
  }
  void send_bare(std::uint64_t stream, frame_kind kind, std::size_t padding = 0) const {
    encode_padded(scratch, kind, place.epoch(), padding);
    send_encoded(stream);
  }
  /// Sends the frame that is in `scratch`.
  void send_encoded(std::uint64_t stream) const { out.send(connection::stream(stream), scratch.header, scratch.body); }
  /// Delivers an event of the view in force.
  void announce(event::kind what, const replica_id& other = {}) const {
    out.deliver({what, place.view().epoch, other});
  }
};

}  // namespace artillery::replication
