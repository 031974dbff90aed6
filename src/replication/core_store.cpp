// How the core writes to its store, and handles one that fails. The rules are in artillery/replication/store.hpp.
#include <algorithm>
#include <utility>

#include "replication/core.hpp"
#include "replication/mutant.hpp"

namespace artillery::replication {
namespace {

stored version_made_by(const object_effect& effect, const record& of) {
  stored written{.version = of.version(), .value = {}, .checksum = effect.checksum};
  if (effect.what == object_effect::kind::put) written.value = effect.value;
  return written;
}

}  // namespace

// --- writes ---

/// A deadline stays short only for a direct store, and only while the object's terms are no reserved object there. A
/// checkpoint may bring an object and its terms as of different records, so a learner needs an effect for each.
bool core::needs_long_form(const record& next, const step_context& at) const {
  const auto needs_it = [&](const object_effect& effect) {
    return effect.deadline && (at.direct == nullptr || wants_feed() || lifetimes_.find(effect.key) != nullptr);
  };
  return std::any_of(next.effects.begin(), next.effects.end(), needs_it);
}

void core::apply(record& next, bool commits, const step_context& at) {
  const bool is_copy = wants_feed() || passive_;
  for (object_effect& effect : next.effects) {
    // A checkpoint may have brought the object with the effect of a later record.
    if (is_copy && at.objects.fetch(effect.key.text()).version.seq >= next.seq) {
      if (passive_) found_committed_ = next.version();  // copies and engines hold only committed versions
      continue;
    }
    // A new write of the head is in no log yet, so the store may refuse it, but only before any of it has happened.
    const bool may_refuse = is_head() && at.for_new_writes != nullptr && &effect == next.effects.begin();
    store& objects = may_refuse ? *at.for_new_writes : at.objects;
    bool was_clean = false;  // for certain
    if (at.direct != nullptr) {
      was_clean = apply_directly(effect, next.version(), commits, *at.direct);
    } else if (commits) {
      objects.apply_committed(effect.key.text(), version_made_by(effect, next));
    } else {
      objects.apply(effect.key.text(), version_made_by(effect, next));
    }
    trouble_.is_over();
    if (is_reserved(effect.key.text())) lifetimes_.note(effect.key, version_made_by(effect, next), at.now);
    if (commits) continue;
    // A learner cannot tell when a record was written. It may have been at any time before.
    constexpr time_point long_ago = time_point{} - consistency::staleness_max / 2;
    const time_point arrived = is_copy ? long_ago : at.now;
    was_clean ? dirty_.add_clean(effect.key, next.seq, arrived) : dirty_.add(effect.key, next.seq, arrived);
  }
}

/// Returns whether the object had no uncommitted version.
bool core::apply_directly(object_effect& effect, const version& as, bool commits, direct_store& to) {
  const bytes* const value = effect.what == object_effect::kind::put ? &effect.value : nullptr;
  const direct_store::new_version written{effect.key.text(), as, value, effect.checksum, effect.deadline};
  const direct_store::found_version former = to.write(written, commits);
  if (former.has_value && !is_reserved(written.key)) effect.former = former.version;
  effect.is_first = former.version.is_none();
  lifetimes_.note(written, former);
  return former.version.seq <= commit_;
}

/// Commits the newest version of an object. If the store loses versions in doing so, they are written to it again.
void core::commit_object(const object_effect& effect, const record& of, const step_context& at) {
  const std::uint64_t committed = mutant(mutation::drops_version_early) ? log_.last_seq() : of.seq;
  if (at.direct != nullptr) {
    if (effect.ends_a_version()) at.direct->commit_version(effect.key.text(), committed);
    return;
  }
  try {
    at.objects.commit(effect.key.text(), committed);
  } catch (const store_failure&) {
    at.objects.apply_committed(effect.key.text(), version_made_by(effect, of));
    for (std::uint64_t seq = of.seq + 1; seq <= log_.last_seq(); ++seq) {
      const record& newer = log_.at(seq).record;
      for (const object_effect& each : newer.effects) {
        if (each.key == effect.key) at.objects.apply(each.key.text(), version_made_by(each, newer));
      }
    }
  }
}

// --- reads and new writes that fail ---

/// The answer `busy` does not end the write, since an earlier attempt may still be in flight and may succeed.
void core::refuse_write(const asker& who, const bytes& key, const store_failure& why, const step_context& at) {
  if (why.why() == store_failure::kind::full) return answer_write(who, reply_status::full, {}, at);
  if (why.why() != store_failure::kind::copying) trouble_.refused(key, at.now);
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
