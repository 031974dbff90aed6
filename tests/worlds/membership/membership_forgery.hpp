#pragma once

#include <cstdint>
#include <vector>

#include "base/random.hpp"
#include "membership/core.hpp"

namespace artillery::sim {

/// Datagrams that an outsider can send who knows the protocol. Members must reject all of them except `made_up`: nobody
/// can tell its members from real ones until they do not answer.
enum class forgery : std::uint8_t {
  noise,          ///< random bytes
  damaged,        ///< a valid message with a flipped bit
  cut_short,      ///< the beginning of a valid message
  spliced,        ///< the beginning of one valid message and the end of another
  other_version,  ///< valid, but of a version that no member supports
  other_cluster,  ///< valid, but of another cluster
  made_up,        ///< valid claims about members that do not exist
  far_ahead,      ///< a claim about a real member with an impossible incarnation or boot
  old_news,       ///< an outdated claim about a real member
  far_event,      ///< an event of a real member, and a message to one, with impossible numbers
  stray_acks,     ///< acks without a ping
  flood           ///< more requests than a member serves
};
inline constexpr std::size_t forgeries = 12;

/// A real member that a forged datagram names.
struct forgery_target {
  node_id id;
  std::uint64_t boot = 0;
  endpoint at;
};

/// Creates the datagrams of one forgery about `of`, for `to` to receive. The ids of members that do not exist are added
/// to `made_up`, both for `other_cluster` and for `made_up`.
[[nodiscard]] std::vector<bytes> forge(forgery kind, const forgery_target& of, const forgery_target& to,
                                       std::uint32_t cluster, detail::random& random, std::vector<node_id>& made_up);

}  // namespace artillery::sim
