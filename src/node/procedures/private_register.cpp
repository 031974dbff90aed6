#include "node/procedures/private_register.hpp"

#include <chrono>
#include <utility>

#include "node/module_configs.hpp"
#include "replication/interface/epochs.hpp"

namespace artillery::detail {

namespace {

constexpr duration share_retry = std::chrono::seconds{1};

}  // namespace

bool private_register::update(node_step& step, bool has_other_chain) {
  advise_on_expect(step);
  if (!step.facts.is_private) return false;
  if (check_.update(step) && !std::exchange(is_founded_, true)) found(step);
  if (!step.is_chain_replica() || conflict()) return false;
  if (grows_ || step.is_resized()) {
    share(step);
    return false;
  }
  if (step.settings.expect == 1) return false;
  // Beside a second shared chain, new nodes could not choose. A node needs a moment to learn of the members.
  grows_ = step.has_reached(started_at_ + 2 * step.settings.settle) && !has_other_chain;
  if (grows_) share(step);
  return grows_;
}

void private_register::on_reply(const node_reply& reply) {
  if (reply.of.to == ticket::owner::resized_check) return check_.on_reply(reply);
  reply_ = reply.problem;
}

void private_register::advise_on_expect(node_step& step) {
  if (step.settings.expect != 1 || step.size() == 1 || std::exchange(has_advised_, true)) return;
  step.log(log_level::warning,
           "`expect` is 1, so this node would not rejoin its chain after a start without its directory. Set it to " +
               std::to_string(step.size()) + " for the next start (artillery agent --expect)");
}

void private_register::found(node_step& step) {
  const node_facts& facts = step.facts;
  const replication::replica_id& self = facts.replica.self;
  const endpoint at = reached_from_here(step.published(facts.replica_at));
  replication::view first = first_view_of(step.settings, {{self, at}});
  first.epoch = replication::first_private_epoch(facts.time_of_day, facts.replica.stored_epoch, self.incarnation);
  if (step.settings.stores_objects) first.storage = replication::storage_mode::disk;
  // A voter without a port will first try the number of the replica's port.
  first.voters = {{{self.node, random_.next() | 1U}, facts.voter_at.is_none() ? at : step.published(facts.voter_at)}};
  step.act(action::found_private_register{std::move(first)});
}

void private_register::share(node_step& step) {
  if (const auto reply = std::exchange(reply_, std::nullopt)) {
    const std::string text = "other nodes cannot join this node yet: " + *reply;
    if (std::exchange(problem_, text) != text) step.log(log_level::error, text + ". It retries every second");
    shares_at_ = step.now + share_retry;
  }
  step.pending.emplace_back(problem_.empty() ? "this node stores its vote" : problem_);
  if (!shares_at_ || !step.has_reached(*shares_at_)) return;
  shares_at_.reset();
  step.act(action::share_register{{ticket::owner::sharing}});
}

}  // namespace artillery::detail
