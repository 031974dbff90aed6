// Which view is in force, and what it lets this replica do: rules R1 to R3, R6, R8 and R9 of
// docs/internals/replication.md.
#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "replication/core.hpp"
#include "replication/mutant.hpp"
#include "replication/views/epoch_layout.hpp"
#include "replication/views/next_view.hpp"

namespace artillery::replication {

// --- a view that never changes ---

void core::adopt(const view& chosen, duration lease, time_point asked_at, const step_context& at) {
  ARTILLERY_INVARIANT(chosen.chain == config_.chain && !check_view(chosen));
  ARTILLERY_INVARIANT(view_.epoch == 0 && !managed_);
  if (mutant(mutation::lease_from_answer)) asked_at = at.now;
  put_in_force({.view = chosen, .chosen_in = {}}, at);
  if (position_ != nowhere) lease_.hold(asked_at, lease);
}

void core::move(const endpoint& listens_at) noexcept {
  if (!listens_at_.is_none()) listens_at_ = listens_at;  // a retired node stays retired
  has_moved_ = true;
}

void core::move_alone(const endpoint& to, const step_context& at) {
  if (managed_ || position_ == nowhere || view_.replicas.size() != 1 || view_.replicas.front().at == to) return;
  view next = view_;
  ++next.epoch;
  next.replicas.front().at = to;
  put_in_force({.view = std::move(next), .chosen_in = {}}, at);
  lease_.hold(at.now, duration::max());
}

// --- views that change ---

void core::start(const endpoint& listens_at, const step_context& at) {
  ARTILLERY_INVARIANT(view_.epoch == 0 && !managed_);
  managed_ = true;
  listens_at_ = listens_at;
  ask_newest(at);
}

void core::answered(const authority_answer& answer, const step_context& at) {
  std::visit([&](const auto& told) { handle_answer(told, at); }, answer);
}

void core::begin_anew(std::uint64_t incarnation, const step_context& at) {
  ARTILLERY_INVARIANT(removed_ && incarnation != config_.self.incarnation);
  // A name that this process found in the view but never served under may belong to another process, which may still
  // answer.
  if (std::exchange(has_served_, false)) former_ = config_.self.incarnation;
  config_.self.incarnation = incarnation;
  removed_ = false;
  passive_ = false;
  keep(kept_name{incarnation}, at);
  if (mutant(mutation::forgets_when_dropped) && !disk_.on_disk()) forget_all(at);
  // A stream has the same replica at its ends for all its life, so the streams of the old name end.
  std::vector<std::uint64_t> streams;
  for (const accepted_link& link : accepted_) streams.push_back(link.key);
  for (const std::uint64_t number : streams) drop(connection::stream(number), at);
  if (to_tail_.state() != outgoing_link::phase::idle) to_tail_.close(at.now, random_, at.out);
  become_outsider(false, false, at);
  ask_newest(at);
}

void core::forget_view(const step_context& at) {
  if (!managed_ || position_ != nowhere) return;
  close_member_links(at);
  while (accepted_.size() != 0) drop(connection::stream(accepted_.begin()->key), at);
  view_ = {};
  begins_empty_ = false;
  chosen_in_ = {};
  election_ = {};
  withholds_ = false;
  proposal_.reset();
  rival_at_.reset();
  heard_epoch_ = 0;
  settled_in_ = 0;
  alone_epoch_ = 0;
  first_question_ = next_question_;
  settle_changes(at);
  ask_newest(at);
}

// --- R2 ---

void core::put_in_force(const chosen_view& chosen, const step_context& at) {
  const bool was_replica = position_ != nowhere;
  const bool was_tail = is_tail();
  const bool was_learner = is_learner();
  // A replica that missed an epoch may have been in its view. Its name must then not be used again.
  const bool skips = managed_ && chosen.view.epoch > view_.epoch + 1;
  const bool was_listed = position_ != nowhere || was_learner || skips || passive_;
  const bool had_right = was_tail && (opening_.keeps_right() || mutant(mutation::right_by_position));
  lease_.drop();
  close_member_links(at);
  const view before = std::exchange(view_, chosen.view);
  chosen_in_ = chosen.chosen_in;
  ++counters_.views;
  begins_empty_ = begins_empty_chain(view_);
  last_at_adoption_ = log_.last_seq();
  told_durable_ = 0;
  behind_.disks = disks_in_chain::unknown;
  behind_.effects_max = 0;
  const bool has_lost = has_lost_copy(before.epoch == 0);
  // In the first epoch, nothing was written that this replica might have forgotten.
  if (has_lost || (is_new_chain() && log_.last_seq() == 0)) passive_ = false;
  // A chain of this replica alone, which no authority decides on, has no other that might serve.
  if (!managed_ && view_.replicas.size() == 1) passive_ = false;
  if (is_own_restart() || resumes_by_mistake()) passive_ = false;
  const auto own = std::find_if(view_.replicas.begin(), view_.replicas.end(),
                                [&](const member& m) { return same_replica(m.id, config_.self); });
  const bool has_nothing = own != view_.replicas.end() && has_lost;
  const bool takes_part = own != view_.replicas.end() && !passive_ && !has_nothing;
  position_ = takes_part ? static_cast<std::size_t>(own - view_.replicas.begin()) : nowhere;
  note_branch(before.epoch, was_replica, at);
  keep(kept_epoch{view_.epoch}, at);
  disk_.epoch_begins();
  offered_.reset();
  election_ = {};
  later_epochs_ = {};
  proposal_.reset();
  promoting_.reset();
  if (!mutant(mutation::early_before_adoption)) asking_quiet_.reset();
  reported_failed_.clear();
  missed_.clear();
  suspects_since_.reset();
  seeks_live_peer_since_.reset();
  replica_answered_at_.reset();
  rival_at_.reset();
  unanswered_.clear();
  feed_attempts_ = 0;
  told_contested_ = false;
  repair_.followed(before, view_, at.now);
  tail_opened_ = false;
  fenced_ = false;
  sent_ = log_.committed().seq;
  sent_weight_ = 0;
  progress_at_ = at.now;
  adopted_at_ = at.now;
  tell_lapse_at_ = at.now;
  predecessor_gone_since_.reset();
  if (has_predecessor()) predecessor_gone_since_ = at.now;
  lifetimes_.clock.follow(is_head(), view_.epoch, view_.drift_ppm, at.now);
  // A checkpoint does not tell which versions the records after it replace. So the history begins only now.
  if (!was_replica) history_.restart(joined_at_ = log_.last_seq());
  watches_.wake_all(commit_);
  if (position_ == nowhere) {
    become_outsider(was_listed || has_nothing, before.epoch == 0, at);
  } else {
    become_replica(had_right, was_learner, at);
  }
  tell_clients(at);
  serve_waiting_again(at);
  settle_changes(at);
}

/// Sends the view to the clients. A client whose head has failed would otherwise notice that only after a timeout.
void core::tell_clients(const step_context& at) {
  for (const accepted_link& link : accepted_) {
    if (link.role != link_role::client) continue;
    encode_view(scratch_, view_.epoch, view_);
    send(link.key, at);
  }
}

/// Links between replicas end with their epoch. Links of clients stay, since each of their requests contains its epoch.
void core::close_member_links(const step_context& at) {
  if (has_successor()) {
    forget_successor_writes();
    successor_.close(at.now, random_, at.out);
  }
  if (has_tail_link()) to_tail_.close(at.now, random_, at.out);
  for (learner_feed& feed : feeds_) feed.path.close(at.now, random_, at.out);
  queries_.lost();
  if (mutant(mutation::takes_other_epochs)) return;
  std::vector<std::uint64_t> streams;
  for (const accepted_link& link : accepted_) {
    if (link.role != link_role::client) streams.push_back(link.key);
  }
  for (const std::uint64_t number : streams) drop(connection::stream(number), at);
}

outgoing_link core::link_to(const member& other) const {
  return {other.at, {config_.reconnect_min, config_.reconnect_max}, config_.silence_max};
}

void core::become_replica(bool had_right, bool was_learner, const step_context& at) {
  has_served_ = true;
  if (log_.last_seq() == 0) found_committed_ = {};
  if (has_successor()) {
    successor_ = link_to(view_.replicas[position_ + 1]);
    to_tail_ = link_to(view_.replicas.back());
    tend(successor_, at);
    tend(to_tail_, at);
  }
  if (is_tail()) {
    begin_opening(had_right, was_learner, at);
  } else {
    opening_.end();
    stop_feeding();
  }
  at.out.deliver({event::kind::serving, view_.epoch, {}});
  if (managed_ && view_.leases == lease_mode::endless) lease_.hold(at.now, duration::max());
  if (managed_ && view_.leases == lease_mode::timed) ask_lease(at);
}

void core::become_outsider(bool was_listed, bool is_first_view, const step_context& at) {
  end_backup(errc::not_serving, at);
  opening_.end();
  stop_feeding();
  // Clients that wait for a record here ask elsewhere. The record may still be committed.
  for (std::uint64_t seq = log_.committed().seq + 1; seq <= log_.last_seq(); ++seq) {
    for (const asker& who : std::exchange(log_.at(seq).waiting, {})) {
      const bool knows = knows_forwarding(connection::stream(who.stream));
      answer_write(who, knows ? reply_status::unsettled : reply_status::not_serving, {}, at);
    }
  }
  const bool is_listed = replication::is_replica(view_, config_.self) || replication::is_learner(view_, config_.self);
  if (passive_ && (is_listed || mutant(mutation::reopens_when_dropped))) return become_passive(at);
  const bool learns = is_learner();
  if (removed_) return;
  // In the first view, a later name belongs to an earlier process: a replica gets a new name when it returns.
  if (!learns && is_displaced() && !is_first_view) return look_for_rival(at);
  if ((was_listed || is_displaced()) && !learns) {
    removed_ = true;
    return at.out.deliver({event::kind::removed, view_.epoch, {}});
  }
  at.out.deliver({learns ? event::kind::learning : event::kind::not_serving, view_.epoch, {}});
  if (!wants_feed()) return;
  to_tail_ = link_to(view_.replicas.back());
  tend(to_tail_, at);
}

void core::serve_waiting_again(const step_context& at) {
  for (waiting_read& read : queries_.take_all()) serve_read(std::move(read), strong, {}, at);
  for (held_back_read& held : held_back_.take_all()) serve_read(std::move(held.read), held.level, held.after, at);
  for (const found_read& read : stills_.take_all()) refuse_read(read.who, reply_status::not_serving, at);
}

/// Returns another process of this node that the view lists in the place of this one.
const member* core::successor_in_place() const noexcept {
  // A process that has served before is the earlier one, whatever the names are.
  const auto is_later = [&](const member& m) {
    const std::uint64_t own = config_.self.incarnation;
    return m.id.node == config_.self.node && (former_ == 0 ? m.id.incarnation > own : m.id.incarnation != own);
  };
  for (const std::vector<member>* list : {&view_.replicas, &view_.learners}) {
    const auto found = std::find_if(list->begin(), list->end(), is_later);
    if (found != list->end()) return &*found;
  }
  return nullptr;
}

bool core::is_displaced() const noexcept {
  return follows_views() && settled_in_ != view_.epoch && successor_in_place() != nullptr;
}

bool core::is_learner() const noexcept {
  return wants_feed() && replication::is_learner(view_, config_.self);
}

// --- R8: opening ---

void core::begin_opening(bool had_right, bool was_learner, const step_context& at) {
  const bool left_out = mutant(mutation::no_gate) || (was_learner && mutant(mutation::append_without_gate));
  const bool gated = has_gate(view_) && !left_out;
  opening_.begin(had_right, gated ? at.now + gate_length(view_.lease, view_.drift_ppm) : at.now);
  begin_feeding(at.now);
  awaited_.clear();
  if (!gated) return open(at);
  ++counters_.gates_waited;
  awaited_ = view_.readers;
  std::erase_if(awaited_, [&](const replica_id& reader) { return is_replica(view_, reader); });
  if (mutant(mutation::early_before_adoption) && asking_quiet_) return;
  ask_quiet(at);
}

void core::open(const step_context& at) {
  if (!may_open()) return;  // `commit_durable` opens later
  opening_.open();
  tail_opened_ = true;
  if (!mutant(mutation::opens_without_committing)) advance_commit(committable(), at);
  count_what_was_brought();
}

void core::thaw(const step_context& at) {
  opening_.thaw();
  promoting_.reset();
  promote_at_ = at.now + 2 * config_.freeze_max;
  if (opening_.commits()) return advance_commit(committable(), at);
  if (opening_.is_due(at.now)) open(at);
}

// --- requests to the authority ---

void core::heard_of(std::uint64_t epoch, const step_context& at) {
  if (!managed_ || epoch <= view_.epoch) return;
  heard_epoch_ = std::max(heard_epoch_, epoch);
  if (!reading_) ask_newest(at);
}

void core::ask_newest(const step_context& at) {
  reading_ = inquiry{next_question_++, at.now};
  read_at_ = at.now + config_.authority_timeout;
  at.out.ask(authority_read{reading_->id});
}

void core::ask_lease(const step_context& at) {
  const question_id id = next_question_++;
  lease_.asked(id, at.now, view_.lease);
  at.out.ask(authority_renew{id, view_.epoch});
}

/// Requests in flight are forgotten, too: a lease would count from the time at which they were sent.
void core::doubt_lease(const step_context& at) {
  if (!managed_ || position_ == nowhere || view_.leases != lease_mode::timed) return;
  lease_.drop();
  tell_lapse_at_ = std::max(tell_lapse_at_, at.now + config_.failed_after);
  ask_lease(at);
}

void core::ask_quiet(const step_context& at) {
  asking_quiet_ = inquiry{next_question_++, at.now};
  quiet_at_ = at.now + config_.authority_timeout;
  at.out.ask(
      authority_quiet{asking_quiet_->id, view_.epoch, chosen_in_, gate_length(view_.lease, view_.drift_ppm), awaited_});
}

void core::propose(view next, const step_context& at) {
  proposal_ = view_proposal{.cas = {next_question_++, at.now}};
  ++counters_.proposals;
  if (mutant(mutation::early_before_adoption)) {
    asking_quiet_ = inquiry{next_question_++, at.now};
    quiet_at_ = at.now + config_.authority_timeout;
    at.out.ask(authority_quiet{asking_quiet_->id, next.epoch, {}, gate_length(view_.lease, view_.drift_ppm), {}});
  }
  at.out.ask(authority_cas{proposal_->cas.id, view_.epoch, next});
  if (mutant(mutation::adopts_unchosen)) put_in_force({std::move(next), {}}, at);
}

// --- answers ---

void core::handle_answer(const authority_view& told, const step_context& at) {
  if (told.id < first_question_) return;
  const view& newest = told.newest.view;
  if (reading_ && reading_->id == told.id) {
    if (reading_->asked_at > adopted_at_) authority_went_back_ = newest.epoch <= view_.epoch && newest != view_;
    reading_.reset();
    // A replica of the view notices a change when it renews its lease. All other nodes have to ask.
    read_at_ = at.now + (position_ == nowhere ? config_.silence_max / 4 : config_.silence_max);
  }
  if (newest.chain != config_.chain || check_view(newest)) return;
  if (newest.epoch > view_.epoch) {
    put_in_force(told.newest, at);
  } else if (newest.epoch == view_.epoch) {
    later_epochs_.none_chosen(told.id);
    settle_proposal(told, at);
  }
  const bool is_behind = heard_epoch_ > view_.epoch;
  heard_epoch_ = 0;
  // A peer mentioned a later epoch. It may not have been chosen yet when the authority answered, or the peer is wrong.
  if (is_behind) read_at_ = std::min(read_at_, at.now + config_.authority_timeout / 4);
}

/// Handles a proposal with an unknown outcome when its epoch turns out to be still in force.
void core::settle_proposal(const authority_view& told, const step_context& at) {
  if (!proposal_ || !proposal_->unresolved || told.id < proposal_->cas.id) return;
  const bool was_to_promote = promoting_.has_value();
  if (!told.fences && was_to_promote && !mutant(mutation::thaws_unfenced)) {
    // It may still be chosen. Only a newer view rules that out, so propose one without the learner.
    const replica_id learner = *promoting_;
    if (auto next = without(view_, {&learner, 1}, tail_opened_)) propose(std::move(*next), at);
    return;
  }
  proposal_.reset();
  propose_at_ = at.now + propose_pause_.next(random_);
  if (was_to_promote) thaw(at);
}

void core::handle_answer(const authority_cas_done& told, const step_context& at) {
  if (!proposal_ || proposal_->cas.id != told.id) return;
  if (told.what == authority_cas_done::outcome::unknown || !told.now) {
    proposal_->unresolved = true;
    return ask_newest(at);
  }
  const bool is_newer = told.now->view.epoch > view_.epoch && !check_view(told.now->view);
  if (!is_newer) return;
  if (told.what == authority_cas_done::outcome::chosen && promoting_) ++counters_.learners_promoted;
  propose_pause_.reset();
  put_in_force(*told.now, at);
}

void core::handle_answer(const authority_renewed& told, const step_context& at) {
  if (view_.leases == lease_mode::none) return still_told(told, at);
  if (told.yes) return lease_.granted(told.id, view_.lease, at.now);
  if (!reading_) ask_newest(at);
}

void core::handle_answer(const authority_quieted& told, const step_context& at) {
  if (!asking_quiet_ || asking_quiet_->id != told.id) return;
  asking_quiet_.reset();
  if (!is_tail() || opening_.is_open()) return;
  if (!told.yes) {
    quiet_at_ = at.now + view_.lease / 4 + duration{1};
    return;
  }
  ++counters_.gates_ended_early;
  opening_.hurry(at.now);
  if (opening_.is_due(at.now)) open(at);
}

/// R8, the early end of a gate: a replica that begins anew has adopted the view that it names, and its lease has ended.
void core::note_former_name(const hello& peer, const step_context& at) {
  if (!is_tail() || awaited_.empty() || peer.former == 0 || peer.epoch < view_.epoch) return;
  std::erase(awaited_, replica_id{peer.from.node, peer.former});
  if (mutant(mutation::one_confirms_for_all)) awaited_.clear();
  if (!awaited_.empty() || opening_.is_open()) return;
  ++counters_.gates_confirmed;
  opening_.hurry(at.now);
  if (opening_.is_due(at.now)) open(at);
}

// --- time ---

void core::tend_view(const step_context& at) {
  if (!managed_) return;
  const bool is_replica = position_ != nowhere;
  if (is_replica && view_.leases == lease_mode::timed && lease_.next_question() <= at.now) ask_lease(at);
  if (proposal_ && !proposal_->unresolved && proposal_->cas.asked_at + config_.authority_timeout <= at.now) {
    proposal_->unresolved = true;
    ask_newest(at);
  }
  if (read_at_ <= at.now) ask_newest(at);
  refuse_reads_if_cut_off(at);
  if (const auto asked = stills_.asked_at(); asked && *asked + config_.authority_timeout <= at.now) still_lost(at);
  if (is_tail() && opening_.is_due(at.now) && !opening_.is_open()) open(at);
  if (is_tail() && !opening_.is_open() && !awaited_.empty() && quiet_at_ <= at.now) ask_quiet(at);
  tend_restart(at);
  tend_chain_restart(at);
  tend_promotion(at);
  tend_repair(at);
  tend_lapse(at);
  tend_store(at);
  settle_changes(at);
}

std::optional<time_point> core::next_view_deadline() const {
  if (!managed_) return std::nullopt;
  time_point next = read_at_;
  const auto consider = [&next](std::optional<time_point> when) {
    if (when) next = std::min(next, *when);
  };
  const bool is_replica = position_ != nowhere;
  if (is_replica && view_.leases == lease_mode::timed) consider(lease_.next_question());
  if (proposal_ && !proposal_->unresolved) consider(proposal_->cas.asked_at + config_.authority_timeout);
  if (const auto asked = stills_.asked_at()) consider(*asked + config_.authority_timeout);
  if (waiting_reads() > 0 || !watches_.empty()) consider(cut_off_at());
  if (is_tail() && !opening_.is_open()) {
    if (!awaited_.empty()) consider(quiet_at_);
    if (!opening_.is_frozen() && may_open()) consider(opening_.opens_at());
  }
  if (opening_.is_frozen() && !proposal_) consider(opening_.frozen_at() + config_.freeze_max);
  if (is_replica && (follows_views() || mutant(mutation::deadline_stays))) consider(next_look_);
  consider(next_change_deadline());
  consider(lapse_told_at());
  consider(stands_alone_at());
  consider(restarts_at());
  return next;
}

// --- the state ---

void core::hash_views(detail::state_hash& into, time_point now) const {
  into.add(managed_).add(removed_).add(has_moved_).add(tail_opened_).add(told_opened_).add(read_back_);
  opening_.hash(into, now);
  if (!managed_) return;
  into.add_name(next_question_).add(reading_.has_value()).add(read_at_, now).add(heard_epoch_);
  into.add(asking_quiet_.has_value()).add(quiet_at_, now).add(proposal_.has_value()).add(propose_at_, now);
  if (proposal_) into.add_name(proposal_->cas.id).add(proposal_->cas.asked_at, now).add(proposal_->unresolved);
  into.add(changes_.size()).add(adopted_at_, now).add(tell_lapse_at_, now);
  into.add(next_look_, now).add(promote_at_, now).add(promoting_.has_value()).add(reported_failed_.size());
  for (const node_id& each : reported_failed_) into.add(each);
  if (promoting_) into.add(promoting_->node).add(promoting_->incarnation);
  into.add(suspects_since_, now).add(seeks_live_peer_since_, now).add(short_at_, now).add(replica_answered_at_, now);
  // The replicas are asked in rounds, so only the place in the round counts. Attempts to reach a rival are counted in
  // full.
  const std::size_t round = 2 * std::max<std::size_t>(view_.replicas.size(), 2) - 2;
  into.add(settled_in_)
      .add(rival_at_ ? feed_attempts_ : feed_attempts_ % round)
      .add(told_contested_)
      .add(has_served_)
      .add(unanswered_.size())
      .add(rival_at_.has_value())
      .add(answers_.size());
  for (const node_since& each : answers_) into.add(each.who).add(each.since, now);
  trouble_.hash(into, now);
  into.add(untaken_.frames.size()).add(former_).add(awaited_.size());
  for (const replica_id& each : awaited_) into.add(each.node).add(each.incarnation);
  for (const node_since& of : missed_) into.add(of.who).add(of.since, now);
  repair_.hash(into, now);
  stills_.hash(into, now);
  into.add(feeds_.size()).add(candidates_.size());
  for (const node_since& each : newcomers_) into.add(each.who).add(each.since, now);
  for (const learner_feed& feed : feeds_) {
    into.add(feed.id.node).add(feed.stream).add(feed.state).add(feed.congested).add(feed.lags).add(feed.next_part);
    into.add(feed.copying != 0)
        .add(feed.sessions.size())
        .add(feed.objects.size())
        .add(feed.parts_sent)
        .add(feed.parts_taken)
        .add(feed.sent)
        .add(feed.position)
        .add(feed.told)
        .add(feed.synced)
        .add(feed.is_reached);
    if (!feed.is_reached) feed.path.hash(into, now);
  }
  disk_.hash(into, now);
  disk_copy_.hash(into, now);
  if (disk_.on_disk() || waits_for_disks()) {
    into.add(last_at_adoption_).add(told_durable_).add(passive_).add(alone_epoch_).add(withholds_);
    election_.hash(into, now);
    branches_.hash(into);
  }
  into.add(is_whole_).add(checkpoint_base_.epoch).add(checkpoint_base_.seq);
  into.add(reported_.last.epoch).add(reported_.last.seq).add(reported_.parts).add(parts_taken_);
}

std::uint64_t core::hash_of(const authority_question& asked) const {
  detail::state_hash into;
  into.add(asked.index());
  if (const auto* read = std::get_if<authority_read>(&asked)) {
    into.add(reading_ && reading_->id == read->id).add(proposal_ && proposal_->cas.id <= read->id);
  } else if (const auto* cas = std::get_if<authority_cas>(&asked)) {
    into.add(proposal_ && proposal_->cas.id == cas->id);
  } else if (const auto* renewal = std::get_if<authority_renew>(&asked)) {
    into.add(lease_.awaits(renewal->id)).add(stills_.awaits(renewal->id));
  } else {
    into.add(asking_quiet_ && asking_quiet_->id == std::get<authority_quiet>(asked).id);
  }
  return into.value();
}

}  // namespace artillery::replication
