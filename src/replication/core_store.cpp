// How the core handles a store that fails. The rules are in artillery/replication/store.hpp.
#include <utility>

#include "replication/core.hpp"
#include "replication/mutant.hpp"

namespace artillery::replication {

/// The answer `busy` does not end the write, since an earlier attempt may still be in flight and may succeed.
void core::refuse_write(const asker& who, const bytes& key, const store_failure& why, const step_context& at) {
  const bool is_sound = why.why() == store_failure::kind::copying || why.why() == store_failure::kind::full;
  if (!is_sound) trouble_.refused(key, at.now);
  refuse_busy(who, at);
}

/// Refuses the read. A client then asks another replica.
void core::fail_read(const asker& who, const step_context& at) {
  if (who.stream == 0) return at.out.answer(who.request, errc::store_failed, {});
  refuse_read(who, reply_status::not_serving, at);
}

// --- records and objects from other replicas ---

/// Queues a frame that the store cannot take yet, and all later ones of the same stream. The sender stops when enough
/// is in flight. Only the predecessor or the tail sends such frames. Those of other peers are malformed, and must not
/// replace what waits here.
void core::dispatch_in_order(const frame_header& header, const connection& from, const bytes& frame,
                             const step_context& at) {
  const bool is_in_order = header.kind == frame_kind::append || header.kind == frame_kind::checkpoint ||
                           header.kind == frame_kind::committed;
  const bool is_expected = from.number == predecessor_ || (wants_feed() && from.number == to_tail_.number()) ||
                           mutant(mutation::no_seq_check);
  if (!is_in_order || !is_expected) return dispatch(header, from, frame, at);
  if (untaken_.stream != from.number) untaken_ = {from.number, {}, {}};
  if (!untaken_.frames.empty()) return untaken_.frames.push_back(frame.compact());
  try {
    dispatch(header, from, frame, at);
  } catch (const store_failure& why) {
    wait_for_store(header, why, at);
    untaken_.frames.push_back(frame.compact());
  }
}

void core::wait_for_store(const frame_header& header, const store_failure& why, const step_context& at) {
  if (header.kind == frame_kind::checkpoint) --parts_taken_;  // it will be counted again
  if (why.why() != store_failure::kind::copying) trouble_.blocks(at.now);
  untaken_.again_at = at.now + store_retry_pause;
}

void core::store_ready(const step_context& at) {
  is_again_ = true;
  while (!untaken_.frames.empty()) {
    const connection from = connection::stream(untaken_.stream);
    const bool is_current = from.number == predecessor_ || (wants_feed() && from.number == to_tail_.number());
    if (!is_current) {
      untaken_.frames.clear();
      break;
    }
    const bytes frame = untaken_.frames.front();
    const frame_header header = decode_header(frame).value();
    try {
      dispatch(header, from, frame, at);
    } catch (const store_failure& why) {
      wait_for_store(header, why, at);
      break;
    }
    untaken_.frames.pop_front();
  }
  is_again_ = false;
}

// --- a store that keeps failing, or a disk that hangs ---

/// Sends the neighbours the same report as a replica without a lease. They then propose a view without this replica.
void core::tend_store(const step_context& at) {
  const bool is_due = position_ != nowhere && tell_lapse_at_ <= at.now;
  const bool blocks = (disk_.hangs() && waits_for_disks()) || trouble_.lasts(config_.failed_after, at.now);
  if (is_due && follows_views() && blocks) tell_lapse(at);
}

}  // namespace artillery::replication
