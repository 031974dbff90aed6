#include "replication/views/authority_client.hpp"

#include <variant>

#include "replication/mutant.hpp"

namespace artillery::replication {

void authority_client::begin_epoch() noexcept {
  lease_.drop();
  proposal_.reset();
  if (!mutant(mutation::early_before_adoption)) asking_quiet_.reset();
}

void authority_client::forget_view() noexcept {
  proposal_.reset();
  heard_epoch_ = 0;
  first_question_ = next_question_;
}

void authority_client::ask_newest(const replica_step& at) {
  reading_ = inquiry{next_question_++, at.now};
  read_at_ = at.now + at.config.authority_timeout;
  at.out.ask(authority_read{reading_->id});
}

bool authority_client::on_view(const authority_view& told, const replica_step& at) {
  if (told.id < first_question_) return false;
  const view& newest = told.newest.view;
  if (reading_ && reading_->id == told.id) {
    if (reading_->asked_at > at.place.adopted_at())
      went_back_ = newest.epoch <= at.place.view().epoch && newest != at.place.view();
    reading_.reset();
    // A replica of the view notices a change when it renews its lease. All other nodes have to ask.
    read_at_ = at.now + (!at.place.is_replica() ? at.config.silence_max / 4 : at.config.silence_max);
  }
  return newest.chain == at.config.chain && !check_view(newest);
}

void authority_client::compare_with_heard(const replica_step& at) {
  const bool is_behind = heard_epoch_ > at.place.view().epoch;
  heard_epoch_ = 0;
  // A peer mentioned a later epoch. It may not have been chosen yet when the authority answered, or the peer is wrong.
  if (is_behind) read_at_ = std::min(read_at_, at.now + at.config.authority_timeout / 4);
}

void authority_client::begin_lease(const replica_step& at) {
  lease_.drop();
  if (at.place.is_managed() && at.place.view().leases == lease_mode::endless) lease_.hold(at.now, duration::max());
  if (renews_lease(at.place)) ask_lease(at);
}

question_id authority_client::ask_still(const replica_step& at) {
  const question_id id = next_question_++;
  at.out.ask(authority_renew{id, at.place.view().epoch});
  return id;
}

void authority_client::on_renewed(const authority_renewed& told, const replica_step& at) {
  if (!told.yes) return refresh(at);
  if (at.place.view().leases != lease_mode::none) lease_.granted(told.id, at.place.view().lease, at.now);
}

void authority_client::propose(const view& next, const replica_step& at) {
  proposal_ = view_proposal{.cas = {next_question_++, at.now}};
  ++at.counters.proposals;
  if (mutant(mutation::early_before_adoption)) ask_quiet(next.epoch, {}, {}, at);
  at.out.ask(authority_cas{proposal_->cas.id, at.place.view().epoch, next});
}

bool authority_client::on_proposed(const authority_cas_done& told, const replica_step& at) {
  if (!proposal_ || proposal_->cas.id != told.id) return false;
  if (told.what == authority_cas_done::outcome::unknown || !told.now) {
    proposal_->unresolved = true;
    ask_newest(at);
    return false;
  }
  const bool is_newer = told.now->view.epoch > at.place.view().epoch && !check_view(told.now->view);
  if (is_newer) propose_pause_.reset();
  return is_newer;
}

void authority_client::give_up_proposal(const replica_step& at) {
  proposal_.reset();
  propose_at_ = at.now + propose_pause_.next(at.random);
}

void authority_client::ask_quiet(std::uint64_t epoch, const ballot& chosen_in, const std::vector<replica_id>& readers,
                                 const replica_step& at) {
  asking_quiet_ = inquiry{next_question_++, at.now};
  quiet_at_ = at.now + at.config.authority_timeout;
  at.out.ask(authority_quiet{asking_quiet_->id, epoch, chosen_in,
                             gate_length(at.place.view().lease, at.place.view().drift_ppm), readers});
}

bool authority_client::on_quieted(const authority_quieted& told, bool is_gated, const replica_step& at) {
  if (!asking_quiet_ || asking_quiet_->id != told.id) return false;
  asking_quiet_.reset();
  if (is_gated && !told.yes) quiet_at_ = at.now + at.place.view().lease / 4 + duration{1};
  return is_gated && told.yes;
}

void authority_client::expire(const replica_step& at) {
  if (renews_lease(at.place) && lease_.next_question() <= at.now) ask_lease(at);
  if (proposal_ && !proposal_->unresolved && proposal_->cas.asked_at + at.config.authority_timeout <= at.now) {
    proposal_->unresolved = true;
    ask_newest(at);
  }
  if (read_at_ <= at.now) ask_newest(at);
}

time_point authority_client::next_deadline(const placement& place, const replica_config& config) const {
  time_point next = read_at_;
  if (renews_lease(place)) next = std::min(next, lease_.next_question());
  if (proposal_ && !proposal_->unresolved) next = std::min(next, proposal_->cas.asked_at + config.authority_timeout);
  return next;
}

void authority_client::hash(detail::state_hash& into, time_point now, hash_scope scope) const {
  lease_.hash(into, now);
  if (!scope.views) return;
  into.add_name(next_question_).add(reading_.has_value()).add(read_at_, now).add(heard_epoch_);
  into.add(asking_quiet_.has_value()).add(quiet_at_, now).add(proposal_.has_value()).add(propose_at_, now);
  if (proposal_) into.add_name(proposal_->cas.id).add(proposal_->cas.asked_at, now).add(proposal_->unresolved);
}

std::uint64_t authority_client::hash_of(const authority_question& asked, const still_questions& reads) const {
  detail::state_hash into;
  into.add(asked.index());
  if (const auto* read = std::get_if<authority_read>(&asked)) {
    into.add(reading_ && reading_->id == read->id).add(proposal_ && proposal_->cas.id <= read->id);
  } else if (const auto* cas = std::get_if<authority_cas>(&asked)) {
    into.add(proposal_ && proposal_->cas.id == cas->id);
  } else if (const auto* renewal = std::get_if<authority_renew>(&asked)) {
    into.add(lease_.awaits(renewal->id)).add(reads.awaits(renewal->id));
  } else {
    into.add(asking_quiet_ && asking_quiet_->id == std::get<authority_quiet>(asked).id);
  }
  return into.value();
}

void authority_client::ask_lease(const replica_step& at) {
  lease_.asked(ask_still(at), at.now, at.place.view().lease);
}

}  // namespace artillery::replication
