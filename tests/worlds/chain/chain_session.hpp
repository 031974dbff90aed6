#pragma once

#include <algorithm>
#include <array>
#include <cstddef>

#include "artillery/replication/session_token.hpp"
#include "sim/protocols/history.hpp"
#include "worlds/chain/chain_swarm.hpp"

namespace artillery::sim {

/// A user's session: its token, and what else the user remembers. From this a checker knows what answers under the
/// token must reflect (`check_sessions`).
class chain_session {
public:
  /// Gives this read the session's token.
  void begin(history_operation& read, std::size_t key) const {
    read.after = token_;
    read.counted_before = floors_[key];
    read.saw = saw_;
  }

  void read_done(const history_operation& read, std::size_t key, const replication::read_result& result) {
    // The read was sent before the session saw its newest uncommitted write. So its answer may reflect less.
    if (read.saw != saw_ || (read.after.is_none() && !token_.is_none())) return;
    token_.include(result);
    const bool is_witness = token_.seen() == result.as_of && result.found() && result.version.seq == result.as_of.seq;
    if (token_.seen().is_none()) saw_ = {};
    if (is_witness) saw_ = result.version;
    // An object that was absent can return only by a later write.
    const replication::version seen = result.found() ? result.version : result.as_of;
    const bool counts = result.found() || result.committed;
    if (counts && seen.seq > floors_[key].seq) floors_[key] = seen;
  }

  void write_done(std::size_t key, const replication::write_result& result) {
    token_.include(result);
    if (token_.seen().is_none()) saw_ = {};
    if (!result.applied) return;
    floors_[key] = result.version;
  }

private:
  replication::session_token token_;
  replication::version saw_;  ///< version by which the token has seen something uncommitted
  std::array<replication::version, chain_swarm::keys_max>
      floors_{};  ///< by object: no later read may find an older version
};

}  // namespace artillery::sim
