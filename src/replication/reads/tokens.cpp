#include "replication/reads/tokens.hpp"

#include <algorithm>
#include <optional>

#include "replication/mutant.hpp"

namespace artillery::replication {

namespace {

/// What is committed here is in the log of every epoch, earlier or later, that reached that place. What is not
/// committed is certain only for the log of this epoch. The log of an earlier epoch holds those of its records that
/// were made by then. The reasons: all logs of one epoch are prefixes of one another (R4), and each epoch begins with a
/// prefix of the log before it.
token_state weigh_version(const version& seen, bool settled, bool must_be_committed, const ledger& data,
                          const placement& place) {
  if (seen.is_none() || mutant(mutation::token_ignored)) return token_state::covered;
  // Where the view never changes, another epoch is that of an earlier life of the chain.
  if (!place.follows_views() && seen.epoch != place.epoch()) return token_state::lost;
  if (seen.epoch > place.epoch()) return seen.seq <= data.commit() ? token_state::covered : token_state::behind;
  if (seen.seq <= data.log().last_seq()) {
    const std::optional<bool> is_that = data.log().was_assigned_by(seen.seq, seen.epoch);
    const bool is_lost = settled ? is_that == false : is_that != true;
    if (is_lost && !mutant(mutation::token_by_seq)) return token_state::lost;
    return must_be_committed && seen.seq > data.commit() ? token_state::coming : token_state::covered;
  }
  // No replica holds more than the head.
  if (place.is_head()) return token_state::lost;
  return settled || seen.epoch == place.epoch() ? token_state::coming : token_state::only_head_knows;
}

}  // namespace

token_state weigh_token(const session_token& after, const consistency& level, const ledger& data,
                        const placement& place) {
  const bool must_be_committed = level != eventual;
  const token_state settled = weigh_version(after.committed(), true, must_be_committed, data, place);
  const token_state seen = weigh_version(after.seen(), false, must_be_committed, data, place);
  return std::max(settled, seen);
}

}  // namespace artillery::replication
