#include "node/procedures/force_procedure.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "node/chain_role.hpp"
#include "node/diagnosis/advice.hpp"
#include "node/diagnosis/log_copies.hpp"
#include "node/module_configs.hpp"
#include "node/mutant.hpp"
#include "replication/interface/epochs.hpp"

namespace artillery::detail {

namespace {

/// Time after the start within which other nodes refuse a message under an unknown key, or name the chain's voters.
constexpr duration others_answer_within = std::chrono::seconds{3};

/// Time for the replica to adopt the new view. That includes its wait for other replicas after a restart.
constexpr duration adoption_timeout = std::chrono::seconds{30};

/// Whether the missing voters may run, and only have other keys. They would continue the old chain beside the new one.
bool may_lack_key(const force_call& call, const node_step& step) {
  return !call.disregards_keys && !step.lives.key_mismatches().empty() && !has_majority(step.newest_view(), step.lives);
}

bool takes_any_copy(const force_call& call, const node_step& step) noexcept {
  const replication::replica_status& here = step.facts.replica;
  return call.accepts_older_copy && (has_copy_to_recover(here) || call.needs_no_copy) && !here.disk_failed &&
         !mutant(node_mutation::refuses_older_copy);
}

}  // namespace

void force_procedure::on_reply(node_reply reply) {
  if (attempt_) attempt_->reply = std::move(reply);
}

force_procedure::progress force_procedure::update(node_step& step, succession& successor, bool belongs,
                                                  bool is_leaving) {
  for (const force_call& each : std::exchange(calls_, {})) {
    const std::error_code error = is_leaving ? errc::not_running : objection_to(each, step, belongs);
    if (error) step.out.results.push_back({each.call, error});
    if (!error) attempt_ = attempt{each, step.now};
  }
  if (attempt_ && !attempt_->has_asked) ask_register(step, successor);
  return attempt_ && attempt_->reply ? finish(step, successor) : progress::none;
}

std::error_code force_procedure::objection_to(const force_call& call, const node_step& step, bool belongs) const {
  if (!step.settings.has_replica() || step.facts.is_private) return errc::not_serving;
  if (may_lack_key(call, step)) return errc::unknown_key;
  if (!takes_any_copy(call, step) && !step.has_restarted() && !(belongs && step.is_chain_replica()))
    return errc::not_serving;
  return attempt_ ? errc::already_running : std::error_code{};
}

/// Waits until the lease has ended. If it is renewed meanwhile, a majority of the voters did that, whatever other
/// requests result in. An earlier request proves nothing: its voters may have ended since they answered.
void force_procedure::ask_register(node_step& step, succession& successor) {
  const replication::replica_status& here = step.facts.replica;
  if (here.lease_requested_at > attempt_->begun_at) return end(errc::has_quorum, step);
  if (!step.has_reached(std::max(here.confirmed_until(), started_at_ + others_answer_within))) return;
  if (may_lack_key(attempt_->call, step)) return end(errc::unknown_key, step);
  if (is_incomplete(here.machine) && !attempt_->call.accepts_older_copy) {
    step.log(log_level::error, std::string{force_needs_log_advice});
    return end(errc::machine_failed, step);
  }
  constexpr ticket reply{ticket::owner::force};
  const endpoint voter_at = step.published(step.facts.voter_at);
  const std::uint64_t listed_in = step.is_chain_replica() ? here.view.epoch
                                  : step.has_restarted()  ? here.stored_epoch
                                                          : 0;
  // It stays the same while it is stored, although writes may go on.
  if (!attempt_->fork) attempt_->fork = {std::max(here.last_epoch, replication::epoch_of_view(listed_in)), here.last};
  if (!successor.prepare_force(*attempt_->fork, step)) {
    if (const std::error_code error = successor.store_error()) end(error, step);
    return;
  }
  attempt_->has_asked = true;
  former_size_ = step.size();
  if (takes_any_copy(attempt_->call, step)) {
    replication::view basis = here.view.epoch != 0 ? here.view : first_view_of(step.settings, {});
    // The mark of a restore is no epoch of a view, and lies days ahead.
    const std::uint64_t stored = replication::epoch_of_view(here.stored_epoch);
    basis.epoch = std::max({basis.epoch, here.last_epoch, stored, attempt_->call.above});
    const replication::member survivor{here.self, step.published(step.facts.replica_at)};
    return step.act(action::force_from_copy{reply, {std::move(basis), survivor, here.is_passive, voter_at}});
  }
  if (step.has_restarted()) return step.act(action::force_register{reply, {}, here.self, voter_at});
  if (!step.is_chain_replica()) return end(errc::not_serving, step);
  step.act(action::force_register{reply, here.view, here.self, voter_at});
}

/// The replica receives the new view from the register, and adopts it. After a restart, it first makes sure that no
/// other replica serves, and then adopts another view.
force_procedure::progress force_procedure::finish(node_step& step, succession& successor) {
  const node_reply reply = *attempt_->reply;
  const replication::replica_status& here = step.facts.replica;
  if (reply.error) {
    end(reply.error, step);
    return progress::none;
  }
  if (!attempt_->replied_at) attempt_->replied_at = step.now;
  // Records of the lost chain may have arrived while the voters were asked.
  if (here.last_epoch < reply.view.epoch) successor.prepare_force({attempt_->fork.value().epoch, here.last}, step);
  const bool is_adopted = here.view.epoch >= reply.view.epoch && !here.is_passive;
  if (!is_adopted && !step.has_reached(*attempt_->replied_at + adoption_timeout)) return progress::has_register;
  if (!is_adopted || (here.role == replication::role::none && !attempt_->call.needs_no_copy)) {
    step.log(log_level::error, explain_overtaken_force(reply.path) + caveat_for_root(step.settings));
    end(errc::outcome_unknown, step);
    return progress::none;
  }
  step.log(log_level::warning, "this node alone now forms the chain that replaces the lost one");
  if (is_incomplete(here.machine)) step.log(log_level::error, std::string{forced_without_log_notice});
  end({}, step, forced_chain{reply.view, reply.path});
  return progress::has_chain;
}

void force_procedure::end(std::error_code error, node_step& step, forced_chain result) {
  step.out.results.push_back({attempt_->call.call, error, std::move(result)});
  attempt_.reset();
}

}  // namespace artillery::detail
