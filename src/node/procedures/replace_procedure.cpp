#include "node/procedures/replace_procedure.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "base/deadline.hpp"
#include "node/diagnosis/log_copies.hpp"

namespace artillery::detail {

namespace {

/// The replica here asks for the newest view when its lease is not renewed, which takes less than a lease.
constexpr duration adoption_max = std::chrono::seconds{5};

/// Returns where this node votes, or would vote. No value if it is not present, or has no replica of the chain.
std::optional<replication::voter_address> voter_of(const node_id& who, const node_step& step) {
  if (who == step.settings.id) return {{who, step.published(step.facts.voter_at)}};
  const auto all = step.lives.possible_voters(step.newest_view());
  const auto found = std::find_if(all.begin(), all.end(), [&who](const auto& one) { return one.node == who; });
  return found == all.end() ? std::nullopt : std::optional{*found};
}

}  // namespace

void replace_procedure::begin(const replace_call& call, time_point now) {
  replacements_.push_back({call, deadline_after(now, call.timeout).value_or(time_point::max())});
}

void replace_procedure::on_reply(const node_reply& reply) {
  for (replacement& each : replacements_) {
    if (each.call.call != reply.of.number) continue;
    each.reply = reply.error;
    each.epoch = reply.view.epoch;
  }
}

void replace_procedure::on_census(const node_reply& reply) {
  for (replacement& each : replacements_) {
    if (each.call.call == reply.of.number) each.census.on_reply(reply);
  }
}

void replace_procedure::update(node_step& step, bool is_serving) {
  for (replacement& each : replacements_) advance(each, step, is_serving);
  std::erase_if(replacements_, [](const replacement& each) { return each.reached == stage::done; });
}

void replace_procedure::advance(replacement& one, node_step& step, bool is_serving) {
  if (one.reached == stage::find_voter) {
    if (!step.settings.has_replica() || step.facts.is_private || !is_serving) return end(one, errc::not_serving, step);
    if (!may_lose_log(one, step)) return replace_vote(one, step);
    if (!one.census.has_reply() || !step.has_reached(one.until)) return;
    step.log(log_level::error, std::string{last_log_stays_advice});
    return end(one, errc::last_copy, step);
  }
  if (const auto reply = std::exchange(one.reply, std::nullopt)) {
    if (*reply || one.reached == stage::change_replicas) return end(one, *reply, step);
    one.reached = stage::adopt_view;
    one.until = step.now + adoption_max;
  }
  // The status of this node should show the new voters when the call ends.
  if (one.reached == stage::adopt_view && (step.newest_view().epoch >= one.epoch || step.has_reached(one.until)))
    replace_copy(one, step);
}

/// Whether the node that is replaced still runs, and may have the only copy of the replicated log.
bool replace_procedure::may_lose_log(replacement& one, node_step& step) {
  const node_id& gone = one.call.gone;
  const auto& own = step.facts.replica.machine;
  if ((!own && !step.facts.replica.has_log_entries) || gone == one.call.by || !step.lives.is_present(gone))
    return false;
  const bool has_none = own == replication::machine_state::absent && !step.facts.replica.has_log_entries;
  if (step.lives.is_own(gone) ? has_none : !is_incomplete(own)) return false;
  std::vector<node_id> asked = step.lives.others();
  std::erase_if(asked, [&](const node_id& who) {
    return who != gone && who != one.call.by && !lists_node(step.newest_view().replicas, who);
  });
  one.census.poll(asked, {ticket::owner::census, one.call.call}, step);
  const auto keeps_log = [&](const node_id& who) { return who != gone && one.census.keeps_log(who); };
  return !one.census.lacks_log(gone) && std::ranges::none_of(asked, keeps_log);
}

void replace_procedure::replace_vote(replacement& one, node_step& step) {
  const replication::view& chain = step.newest_view();
  const node_id& gone = one.call.gone;
  const node_id& by = one.call.by;
  const auto voter = voter_of(by, step);
  const std::size_t copies = chain.replicas.size() - (lists_node(chain.replicas, gone) ? 1 : 0);
  const bool has_place = copies < step.settings.expect || lists_node(chain.replicas, by);
  // Only nodes that belong to the chain publish where they vote. This one is about to.
  const std::vector<node_id> bound = step.lives.of_a_chain();
  const bool may_join =
      has_place && step.lives.is_present(by) && std::find(bound.begin(), bound.end(), by) == bound.end();
  if (!voter && may_join && !step.has_reached(one.until)) return;
  if (!voter) return end(one, errc::unknown_member, step);
  const bool votes = lists_node(chain.voters, gone);
  // A forced chain begins with one voter, and gets the others one by one.
  const bool lacks_voters = chain.voters.size() < step.settings.expect && !lists_node(chain.voters, by);
  if (!votes && !lacks_voters) return replace_copy(one, step);
  one.reached = stage::change_voter;
  const auto what = votes ? replication::voter_change::replace(gone, *voter) : replication::voter_change::add(*voter);
  step.act(action::change_voter{{ticket::owner::replace, one.call.call}, what});
}

/// Drops the replica of the node that is replaced, if the chain still has it. The chain then admits other nodes by
/// itself, except those that an operator removed.
void replace_procedure::replace_copy(replacement& one, node_step& step) {
  const replication::view& chain = step.newest_view();
  const node_id& gone = one.call.gone;
  const node_id& by = one.call.by;
  const bool drops = gone != by && (lists_node(chain.replicas, gone) || lists_node(chain.learners, gone));
  const bool is_kept_out = std::find(chain.kept_out.begin(), chain.kept_out.end(), by) != chain.kept_out.end();
  if (!drops && !is_kept_out) return end(one, {}, step);
  one.reached = stage::change_replicas;
  step.act(action::change_view{drops ? replication::view_change::remove(gone) : replication::view_change::add(by),
                               one.call.timeout, ticket{ticket::owner::replace, one.call.call}});
}

void replace_procedure::end(replacement& one, std::error_code error, node_step& step) {
  one.reached = stage::done;
  step.out.results.push_back({one.call.call, error});
}

}  // namespace artillery::detail
