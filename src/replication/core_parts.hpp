#pragma once

#include <cstdint>
#include <optional>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "artillery/replication/store.hpp"
#include "artillery/replication/types.hpp"
#include "base/random.hpp"
#include "base/state_hash.hpp"
#include "replication/chain/branch_history.hpp"
#include "replication/chain/disk_copy.hpp"
#include "replication/chain/durability.hpp"
#include "replication/chain/forwarded_writes.hpp"
#include "replication/chain/links.hpp"
#include "replication/chain/log.hpp"
#include "replication/chain/sessions.hpp"
#include "replication/chain/versions.hpp"
#include "replication/core_effects.hpp"
#include "replication/model/appends.hpp"
#include "replication/model/change_history.hpp"
#include "replication/model/draft.hpp"
#include "replication/model/lifetimes.hpp"
#include "replication/model/look_up.hpp"
#include "replication/model/waiting_watches.hpp"
#include "replication/reads/held_back_reads.hpp"
#include "replication/reads/later_epochs.hpp"
#include "replication/reads/local_read.hpp"
#include "replication/reads/still_questions.hpp"
#include "replication/reads/watermark_queries.hpp"
#include "replication/store/store_failure.hpp"
#include "replication/store/store_trouble.hpp"
#include "replication/views/backlog.hpp"
#include "replication/views/learner_feed.hpp"
#include "replication/views/lease.hpp"
#include "replication/views/opening.hpp"
#include "replication/views/repair.hpp"
#include "replication/views/restart_election.hpp"
#include "replication/views/view_authority.hpp"
#include "replication/wire/message.hpp"
#include "replication/wire/peer_settings.hpp"

// The parts of a replica's core, and the small types that only the core uses.

namespace artillery::replication {

struct node_since {
  node_id who;
  time_point since;
};

/// A request to the authority.
struct inquiry {
  question_id id = 0;
  time_point asked_at;
};

struct asked_change {
  request_id request = 0;
  view_change what;
  std::optional<time_point> deadline;
  time_point asked_at;
  std::uint64_t asked_in = 0;  // the epoch to which a restart applies
};

struct view_proposal {
  inquiry cas;
  bool unresolved = false;  // the outcome is unknown: the view may still be chosen
};

/// Whether this replica holds what a token has seen. If several states apply, the last one in this list counts.
enum class token_state : std::uint8_t {
  covered,
  coming,           ///< on its way, or not committed here yet
  behind,           ///< of a later epoch, and not known here
  only_head_knows,  ///< of an earlier epoch: only the head can tell whether it was lost
  lost
};

}  // namespace artillery::replication
