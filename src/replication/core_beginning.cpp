// What a process that has just started may do. It holds no data. If the view lists its name, there are two cases.
// Either the chain is new and no replica holds data, or an earlier process of the same name held a copy that is lost.
// The epoch tells which. Nothing is written in a chain's first epoch, and the head ends that epoch when every replica
// has adopted it. So a process that finds its name in a later view has lost its copy.
#include <algorithm>

#include "replication/core.hpp"
#include "replication/mutant.hpp"
#include "replication/views/next_view.hpp"

namespace artillery::replication {

/// Whether the view lists this process under the name of an earlier one, and it does not hold all that the earlier one
/// held: it has no disk, or the chain did not wait for disks.
bool core::has_lost_copy(bool is_first_view) const noexcept {
  const bool is_new_chain = begins_empty_ || mutant(mutation::trusts_its_name);
  // A log that went on in a forced chain has higher versions than this chain would give to its next writes.
  const bool is_of_later_chain = log_.last().epoch >= view_.epoch + epoch_jump_min;
  const bool has_all =
      passive_ && !is_of_later_chain && (view_.storage == storage_mode::disk || mutant(mutation::counts_any_disk));
  // After `forget_view`, it may hold the log of another chain. That must not become the start of an empty one.
  const bool is_foreign = !passive_ && log_.last_seq() != 0;
  return is_first_view && follows_views() && !has_all && (!is_new_chain || is_foreign);
}

/// The head ends the first epoch. A head of the first release does not: it writes in that epoch. Then the tail ends it,
/// once it can tell that it holds what the others hold. It can tell because its predecessor keeps the link to it.
bool core::may_end_first_epoch(time_point now) const noexcept {
  if (!is_new_chain() || !tail_opened_) return false;
  const time_point patience_over = adopted_at_ + config_.failed_after + 2 * config_.silence_max;
  return is_head() ||
         (is_tail() && predecessor_ != 0 && std::max(predecessor_since_ + config_.silence_max, patience_over) <= now);
}

/// Whether nothing may be written yet. A process that restarted now could not tell that it had held data.
bool core::is_new_chain() const noexcept {
  return follows_views() && begins_empty_ && !mutant(mutation::writes_in_first_epoch);
}

/// Returns an incarnation above every one that the view lists for this node. The distance is random: two processes with
/// one node id, neither of which is listed any more, must not return under the same name.
std::uint64_t core::next_incarnation() noexcept {
  constexpr std::uint64_t drawn_max = std::uint64_t{1} << 20U;
  std::uint64_t newest = config_.self.incarnation;
  const auto consider = [&](const replica_id& each) {
    if (each.node == config_.self.node) newest = std::max(newest, each.incarnation);
  };
  for (const member& each : view_.replicas) consider(each.id);
  for (const member& each : view_.learners) consider(each.id);
  for (const replica_id& each : view_.readers) consider(each);
  return newest + 1 + random_.below(drawn_max);
}

// --- another process with this node's id ---

/// The view lists another process of this node. That may be an earlier one, admitted late because of its last request.
/// So this process asks the other one whether it is alive.
void core::look_for_rival(const step_context& at) {
  passive_ = false;
  rival_at_ = successor_in_place()->at;
  to_tail_ = link_to(*successor_in_place());
  tend(to_tail_, at);
}

void core::end_rivalry(bool is_there, const step_context& at) {
  rival_at_.reset();
  removed_ = true;
  if (!is_there) settled_in_ = view_.epoch;
  at.out.deliver({is_there ? event::kind::replaced : event::kind::removed, view_.epoch, {}});
}

// --- a chain whose replicas are all gone ---

/// Returns why this node cannot begin the chain again, if it cannot.
std::optional<errc> core::objection_to_restart(time_point now) const {
  if (position_ != nowhere) return errc::chain_in_use;
  if (!follows_views() || removed_ || withholds_ || view_.epoch == 0 || listens_at_.is_none()) return errc::not_serving;
  if (log_.last().epoch > view_.epoch) return errc::stale_epoch;  // the log is of another chain, with later versions
  const bool is_answered = replica_answered_at_ && *replica_answered_at_ + 2 * config_.silence_max > now;
  return is_answered ? std::optional{errc::chain_in_use} : std::nullopt;
}

const asked_change* core::asked_restart() const noexcept {
  const auto asked = std::find_if(changes_.begin(), changes_.end(), [](const asked_change& each) {
    return each.what.what == view_change::kind::restart;
  });
  return asked == changes_.end() ? nullptr : &*asked;
}

/// Returns a replica of this view that has not yet failed to answer since a restart was requested.
const member* core::still_to_ask() const noexcept {
  const auto found = std::find_if(view_.replicas.begin(), view_.replicas.end(), [&](const member& each) {
    const bool is_asked = std::find(unanswered_.begin(), unanswered_.end(), each.at) != unanswered_.end();
    return !is_asked && each.at != listens_at_;
  });
  return found == view_.replicas.end() ? nullptr : &*found;
}

/// Records that this node tried to join over this link and got no answer.
void core::note_unanswered(const outgoing_link& link, const step_context& at) {
  if (&link != &to_tail_) return;
  if (asks_to_be_dropped()) election_.attempt_ended(at.now);
  // A learner that has restarted stays listed for as long as no replica is there to drop it.
  const bool is_outside = wants_feed() || (asks_to_be_dropped() && !is_replica(view_, config_.self));
  if (!is_outside || link.open()) return;
  constexpr std::uint32_t rival_attempts_max = 3;
  if (rival_at_ && feed_attempts_ >= rival_attempts_max) return end_rivalry(false, at);
  if (asked_restart() == nullptr) return;
  if (unanswered_.size() < view_replicas_max) unanswered_.push_back(link.to());
  propose_at_ = std::max(propose_at_, at.now + duration{1});  // this step has no further look at the restart
}

/// Returns when the chain begins again with this node. Nothing unless that was requested and no replica of the view
/// answers.
std::optional<time_point> core::restarts_at() const noexcept {
  const asked_change* const asked = position_ == nowhere && !proposal_ ? asked_restart() : nullptr;
  if (asked == nullptr || still_to_ask() != nullptr) return std::nullopt;
  return std::max({asked->asked_at + 2 * config_.failed_after, adopted_at_ + config_.failed_after, propose_at_});
}

void core::tend_chain_restart(const step_context& at) {
  const auto due = restarts_at();
  if (!due || at.now < *due || objection_to_restart(at.now)) return;
  // An incomplete copy is useless. So is one that lacks records, if there is a disk: the disk cannot record that.
  if (!is_whole_ || (disk_.on_disk() && read_back_ > log_.last_seq())) forget_all(at);
  if (auto next = begun_again(view_, {config_.self, listens_at_}, disk_.on_disk())) {
    alone_epoch_ = next->epoch;
    return propose(std::move(*next), at);
  }
  propose_at_ = at.now + config_.failed_after;  // impossible now: too many may still hold leases
}

/// Whether this only replica lacks records whose effects a checkpoint brought. Never with a disk, which records what
/// was cut from its log.
bool core::lacks_records() const noexcept {
  return view_.replicas.size() == 1 && log_.last_seq() < read_back_ && !disk_.on_disk();
}

/// After a restart with a learner's copy, some objects include the effects of later records, which no replica holds any
/// more. The log continues after those records.
void core::count_what_was_brought() {
  if (!lacks_records() || !log_.empty()) return;
  log_.restart({view_.epoch, read_back_});
  restart_history(read_back_);
  commit_ = read_back_;
}

}  // namespace artillery::replication
