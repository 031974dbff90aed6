// Reasons for another view: neighbours that cannot be reached, neighbours that report that the authority does not
// answer them, and hints of other nodes. All are advisory: a wrong one costs a reconfiguration.
#include <algorithm>
#include <utility>

#include "replication/core.hpp"
#include "replication/mutant.hpp"
#include "replication/views/next_view.hpp"

namespace artillery::replication {

// --- hints of others ---

void core::heed(outgoing_link& link, peer_hint what, const step_context& at) {
  ++counters_.hints;
  if (what == peer_hint::present) link.hurry(at.now);
  if (what != peer_hint::present && link.open()) link.doubt(at.now);
  tend(link, at);
}

void core::hint(const node_id& about, peer_hint what, const step_context& at) {
  if (what == peer_hint::left) repair_.leaves(about, at.now);
  if (what == peer_hint::present) repair_.returned(about);
  if (what != peer_hint::doubted) lifetimes_.note_member(about, what != peer_hint::present);
  if (position_ == nowhere) return;
  std::erase(reported_failed_, about);
  std::erase_if(missed_, [&](const node_since& of) { return of.who == about; });
  const bool is_gone = what == peer_hint::failed || what == peer_hint::left;
  if (is_gone && follows_views()) note_failed(about);
  if (what == peer_hint::missed && follows_views()) note_missed(about, at);
  if (has_successor() && view_.replicas[position_ + 1].id.node == about) heed(successor_, what, at);
  if (has_successor() && view_.replicas.back().id.node == about) heed(to_tail_, what, at);
  const bool asks = what != peer_hint::present && predecessor_ != 0;
  if (!asks || view_.replicas[position_ - 1].id.node != about) return;
  ++counters_.hints;
  // Act as if the predecessor had missed the time for its next probe of this node, and ping it.
  predecessor_heard_ = std::min(predecessor_heard_, at.now - config_.silence_max);
  encode_bare(scratch_, frame_kind::ping, epoch());
  send(predecessor_, at);
}

void core::note_missed(const node_id& who, const step_context& at) {
  const auto is = [&](const member& other) { return other.id.node == who; };
  // No copy is lost with a learner. A replica is judged only by its neighbours.
  if (std::any_of(view_.learners.begin(), view_.learners.end(), is)) return note_failed(who);
  if (!has_link_to(who)) return;
  if (missed_.size() < view_replicas_max) missed_.push_back({who, at.now});
  tend_missed(at);  // earlier probes may be unanswered already
}

bool core::has_link_to(const node_id& who) const {
  const auto is = [&](const member& other) { return other.id.node == who; };
  if (has_successor() && (is(view_.replicas[position_ + 1]) || is(view_.replicas.back()))) return true;
  return has_predecessor() && is(view_.replicas[position_ - 1]);
}

/// Returns whether the neighbour answers. Nothing while it still has time to. A node that was cut off and is back
/// reports the others as failed, and the receivers accept that. A neighbour's own observation is more reliable.
std::optional<bool> core::answers(const node_since& missed, time_point now) const {
  const duration patience = config_.failed_after / 4;
  bool is_gone = missed.since + patience <= now;
  const auto hears = [&](const outgoing_link& link, const member& other) {
    if (other.id.node != missed.who) return false;
    if (!link.open() || link.unanswered_for(patience, now)) is_gone = true;
    return link.open() && link.heard_since(missed.since);
  };
  if (has_successor()) {
    if (hears(successor_, view_.replicas[position_ + 1]) || hears(to_tail_, view_.replicas.back())) return true;
  }
  if (has_predecessor() && view_.replicas[position_ - 1].id.node == missed.who) {
    if (predecessor_ != 0 && predecessor_heard_ > missed.since) return true;
    if (predecessor_ == 0 || predecessor_heard_ + config_.silence_max + patience <= now) is_gone = true;
  }
  return is_gone ? std::optional{false} : std::nullopt;
}

void core::tend_missed(const step_context& at) {
  std::erase_if(missed_, [&](const node_since& missed) {
    const auto found = answers(missed, at.now);
    if (found == false) note_failed(missed.who);
    return found.has_value();
  });
}

/// When to report to the neighbours that this replica's lease has lapsed. A replica that is cut off only from the
/// authority can be reached by its neighbours. But it answers nothing by itself, and cannot propose a view.
std::optional<time_point> core::lapse_told_at() const {
  const bool is_leased = follows_views() && position_ != nowhere && view_.leases == lease_mode::timed;
  if (!is_leased || view_.replicas.size() == 1) return std::nullopt;
  return std::max(std::max(lease_.until(), adopted_at_) + config_.failed_after, tell_lapse_at_);
}

void core::tend_lapse(const step_context& at) {
  const auto due = lapse_told_at();
  if (due && *due <= at.now) tell_lapse(at);
}

void core::tell_lapse(const step_context& at) {
  tell_lapse_at_ = at.now + config_.failed_after / 2;
  encode_bare(scratch_, frame_kind::lapsed, epoch());
  if (predecessor_ != 0) send(predecessor_, at);
  if (has_successor() && successor_.can_send()) send(successor_.number(), at);
}

void core::handle_lapsed(const connection& from, const step_context& at) {
  const bool is_successor = has_successor() && from.number == successor_.number();
  if (!is_successor && from.number != predecessor_) return malformed(from, at);
  if (disk_.hangs()) return;  // perhaps all have the same disk
  // If this replica had no lease either, it may be the one that is cut off, or nobody could reach the authority.
  const bool had_lease = lease_.until() > at.now && at.now - lease_.held_since() >= config_.failed_after;
  if (view_.leases == lease_mode::timed && !had_lease) return;
  ++counters_.hints;
  note_failed(view_.replicas[is_successor ? position_ + 1 : position_ - 1].id.node);
}

void core::note_failed(const node_id& who) {
  std::erase(reported_failed_, who);
  if (reported_failed_.size() < view_replicas_max) reported_failed_.push_back(who);
}

// --- own observations ---

chain_health core::health(time_point now) const {
  chain_health seen{.self = config_.self, .failed = {}, .candidates = {}, .tail_opened = tail_opened_};
  const auto is_over = [&](std::optional<time_point> since) { return since && *since + config_.failed_after <= now; };
  if (has_successor() && is_over(successor_.down_since())) seen.failed.push_back(view_.replicas[position_ + 1].id);
  if (has_successor() && is_over(to_tail_.down_since())) seen.failed.push_back(view_.replicas.back().id);
  if (has_predecessor() && is_over(predecessor_gone_since_)) seen.failed.push_back(view_.replicas[position_ - 1].id);
  const auto is_said = [&](const node_id& who) {
    return std::find(reported_failed_.begin(), reported_failed_.end(), who) != reported_failed_.end();
  };
  for (const std::vector<member>* list : {&view_.replicas, &view_.learners}) {
    for (const member& each : *list) {
      // A node that asks to join under another name no longer holds what the listed process held. If the process that
      // asks has served before, the listed one is the later process.
      const bool began_anew = std::any_of(candidates_.begin(), candidates_.end(), [&](const candidate& c) {
        return c.who.id.node == each.id.node && c.who.id != each.id && !c.has_served;
      });
      if (began_anew || is_said(each.id.node)) seen.failed.push_back(each.id);
    }
  }
  for (const learner_feed& feed : feeds_) {
    const bool is_in_the_way = seems_unreachable(feed, now) && is_wanted_by_others(feed, now);
    const bool is_away = feed.stream == 0 && is_over(feed.since);
    if (feed.lags || is_in_the_way || is_away || cannot_store(feed.id.node)) seen.failed.push_back(feed.id);
  }
  for (const candidate& each : candidates_) {
    if (!cannot_store(each.who.id.node)) seen.candidates.push_back(each.who);
  }
  return seen;
}

// --- repair ---

void core::note_answer_of(const node_id& who, time_point now) {
  std::erase_if(answers_, [&](const node_since& earlier) { return earlier.who == who; });
  if (answers_.size() == view_replicas_max) answers_.erase(answers_.begin());
  answers_.push_back({who, now});
}

/// Since when the first of its links to or from a neighbour has been down.
std::optional<time_point> core::links_down_since() const {
  std::optional<time_point> first = predecessor_gone_since_;
  const auto consider = [&first](std::optional<time_point> since) {
    if (since) first = first ? std::min(*first, *since) : since;
  };
  if (has_successor()) consider(successor_.down_since());
  if (has_successor()) consider(to_tail_.down_since());
  return first;
}

/// Whether another replica is alive, too. A listed replica may have failed while its link is not down yet. So the
/// neighbours are pinged, and their answers count at the next call.
bool core::has_live_peer(const step_context& at) {
  const bool is_asked = std::exchange(seeks_live_peer_since_, seeks_live_peer_since_.value_or(at.now)).has_value();
  if (!is_asked) ask_neighbours(at);
  return std::any_of(answers_.begin(), answers_.end(), [&](const node_since& answer) {
    const bool is_replica = std::any_of(view_.replicas.begin(), view_.replicas.end(),
                                        [&](const member& each) { return each.id.node == answer.who; });
    return is_replica && answer.since > *seeks_live_peer_since_;
  });
}

/// Pings every node of the chain that has a link to or from this one.
void core::ask_neighbours(const step_context& at) {
  encode_bare(scratch_, frame_kind::ping, epoch());
  for (const accepted_link& link : accepted_) {
    if (link.role != link_role::client) send(link.key, at);
  }
  if (has_successor() && successor_.open()) send(successor_.number(), at);
  if (has_successor() && to_tail_.open()) send(to_tail_.number(), at);
}

void core::begin_suspecting(const step_context& at) {
  suspects_since_ = at.now;
  ask_neighbours(at);
  if (!asks_predecessor()) return;
  to_tail_ = link_to(view_.replicas[position_ - 1]);
  tend(to_tail_, at);
}

void core::stop_accusing(const step_context& at) {
  if (asks_predecessor()) to_tail_.close(at.now, random_, at.out);
  suspects_since_.reset();
}

/// A node whose own links fail sees all others fail. So a replica that would drop others because of its links needs an
/// answer from one of the rest. If it gets none, it waits, so that replicas that reach one another can continue without
/// it.
bool core::may_drop(const view& next, const step_context& at) {
  std::vector<node_id> dropped;
  for (const member& each : view_.replicas) {
    if (!replication::is_replica(next, each.id)) dropped.push_back(each.id.node);
  }
  const auto is_in = [](const std::vector<node_id>& list, const node_id& who) {
    return std::find(list.begin(), list.end(), who) != list.end();
  };
  // A node that asks to join under a new name has itself confirmed that its listed process has ended.
  const auto is_known = [&](const node_id& who) {
    return is_in(reported_failed_, who) || std::any_of(candidates_.begin(), candidates_.end(), [&](const candidate& c) {
             return c.who.id.node == who && !c.has_served;
           });
  };
  if (std::all_of(dropped.begin(), dropped.end(), is_known) || mutant(mutation::believes_own_links)) return true;
  if (!suspects_since_) begin_suspecting(at);
  const bool is_short = short_at_ && *short_at_ + 2 * config_.reconnect_max > at.now;
  if (is_short) return false;
  const time_point since = links_down_since().value_or(*suspects_since_);
  // Nodes that are not replicas can show that this node's links work, but not that more copies remain on this side.
  const bool keeps_most = dropped.size() <= next.replicas.size();
  const bool is_answered = std::any_of(answers_.begin(), answers_.end(), [&](const node_since& answer) {
    const bool is_kept = std::any_of(next.replicas.begin(), next.replicas.end(),
                                     [&](const member& kept) { return kept.id.node == answer.who; });
    return answer.since > since && (is_kept || (keeps_most && !is_in(dropped, answer.who)));
  });
  return is_answered || *suspects_since_ + config_.failed_after + 2 * config_.silence_max <= at.now;
}

/// Returns a view with the address of this replica, if the view in force has another one. New links are opened to the
/// address in the view. In the first epoch it waits, since only the head may end that one.
std::optional<view> core::step_after_move() {
  if (!has_moved_ || listens_at_.is_none() || is_new_chain()) return std::nullopt;
  has_moved_ = view_.replicas[position_].at != listens_at_;
  return has_moved_ ? with_address(view_, {config_.self, listens_at_}, tail_opened_) : std::nullopt;
}

void core::tend_repair(const step_context& at) {
  if (!follows_views() || position_ == nowhere) return;
  const bool looks = next_look_ <= at.now;
  if (looks) next_look_ = at.now + config_.failed_after / 4;
  tend_missed(at);
  if (proposal_ || opening_.is_frozen()) return;
  const bool ends_first_epoch = may_end_first_epoch(at.now);
  // Not in the first epoch, which ends when every replica has adopted it.
  const bool changes_storage = !is_new_chain() && tail_opened_ && next_storage() != view_.storage;
  const bool is_asked = !candidates_.empty() || !reported_failed_.empty() || !changes_.empty() || suspects_since_ ||
                        ends_first_epoch || changes_storage || has_moved_;
  if (!looks && !is_asked) return;
  std::erase_if(candidates_, [&](const candidate& c) { return c.heard_at + 2 * config_.silence_max <= at.now; });
  if (at.now < propose_at_) return;
  if (auto next = asked_step()) return propose(std::move(*next), at);
  if (auto next = step_after_move()) return propose(std::move(*next), at);
  auto next = repair_.next_step(view_, health(at.now), at.now);
  if (!next) {
    stop_accusing(at);
    // Every replica has adopted the first epoch. There may be data from the next one on.
    if (!ends_first_epoch && !changes_storage) return;
    if (auto other = in_use(view_, next_storage())) propose(std::move(*other), at);
  } else if (may_drop(*next, at)) {
    propose(std::move(*next), at);
  }
}

}  // namespace artillery::replication
