#include "node/procedures/loss_recovery.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "node/diagnosis/advice.hpp"
#include "node/diagnosis/finding_codec.hpp"
#include "node/knobs.hpp"
#include "node/life_cycle/copy_policy.hpp"

namespace artillery::detail {

namespace {

/// Time before a loss is reported: news of restarted nodes, or of a newer view, needs a moment to arrive.
constexpr duration loss_settle = std::chrono::seconds{1};
constexpr duration loss_answer_timeout = std::chrono::seconds{2};
constexpr duration loss_retry = std::chrono::seconds{1};
/// Time for the restart. If the chain does not serve by then, the loss is reported as a conflict.
constexpr duration return_max = std::chrono::seconds{10};
constexpr ticket of_recovery{ticket::owner::recovery};

bool may_return_empty(const lost_copies& lost, const node_step& step) noexcept {
  return step.settings.has_replica() && lost.gone.empty() && lost.unseen.empty() &&
         step.facts.replica.view.storage == replication::storage_mode::memory;
}

bool has_loss_settled(const lost_copies& lost, const replication::view& chain, time_point since, node_step& step) {
  const bool is_on_disk = chain.storage != replication::storage_mode::memory;
  const bool may_return = !lost.unseen.empty() || (is_on_disk && !lost.gone.empty());
  if (!may_return) return step.has_reached(since + loss_settle);
  return knobs::unseen_settle.reached_if(step.has_reached(since + knobs::unseen_settle.value()));
}

/// Releases up to 0.3 send an empty answer. With only such voters, the timeout of the probe must suffice.
bool confirms_loss(const node_reply& reply) {
  const auto reports_loss = [](const auto& answer) {
    const auto found = decode_findings(as_bytes(answer.second), answer.first);
    return found && std::ranges::count(*found, finding_code::data_lost, &finding::code) != 0;
  };
  return std::ranges::any_of(reply.answers, reports_loss) ||
         std::ranges::all_of(reply.answers, [](const auto& answer) { return answer.second.empty(); });
}

}  // namespace

void loss_recovery::on_reply(node_reply reply) {
  if (inquiry_) inquiry_->reply = std::move(reply);
}

void loss_recovery::update(node_step& step, bool has_chain) {
  const replication::view& chain = step.newest_view();
  const auto lost = has_chain ? find_lost_copies(chain, step.lives) : std::nullopt;
  std::optional<inquiry> answered;
  if (inquiry_ && inquiry_->reply) answered.swap(inquiry_);
  if (!lost) {
    loss_ = {};
    return;
  }
  if (!loss_.since) loss_.since = step.now;
  if (answered) handle_reply(*answered, *lost, step);
  loss_.counts_copies = loss_.counts_copies && may_return_empty(*lost, step);
  if (loss_.counts_copies) count_copies(step);
  if (!step.has_reached(loss_.returns_by)) return;
  const bool is_settled = loss_.conflict || has_loss_settled(*lost, chain, *loss_.since, step);
  if (!inquiry_ && !loss_.counts_copies && is_settled && step.has_reached(loss_.asks_at)) ask(*lost, step);
  if (loss_.conflict) {
    loss_.conflict = chain_conflict{chain_conflict::reason::data_lost, lost->restarted,
                                    explain_lost_data(*lost, loss_.copies, step)};
  }
}

/// The voters know whether the view is still in force. A node without a register asks the replicas through its client.
/// If they do not answer, its view may merely be outdated, so it asks the voters for their findings. During the
/// conflict, only a probe lets the client learn of a newer view.
void loss_recovery::ask(const lost_copies& lost, node_step& step) {
  if (loss_.conflict && may_return_empty(lost, step)) return count_copies(step);
  inquiry_ = inquiry{step.newest_view().epoch};
  if (!loss_.conflict && step.settings.has_replica()) return step.act(action::read_register{of_recovery});
  step.act(action::probe_chain{of_recovery, loss_answer_timeout});
}

void loss_recovery::ask_voters(node_step& step) {
  std::vector<node_id> voters;
  for (const replication::member& each : needed_nodes(step.newest_view())) {
    if (step.lives.is_present(each.id.node)) voters.push_back(each.id.node);
  }
  inquiry_ = inquiry{.epoch = step.newest_view().epoch, .asks_voters = true};
  step.act(action::ask_members{of_recovery, std::string{node_config::ping_topic}, bytes{std::string{findings_question}},
                               std::move(voters), loss_answer_timeout});
}

void loss_recovery::handle_reply(const inquiry& asked, const lost_copies& lost, node_step& step) {
  const node_reply& reply = *asked.reply;
  loss_.asks_at = step.now + loss_retry;
  if (step.newest_view().epoch != asked.epoch) return;
  if (asked.asks_voters) {
    if (!reply.answers.empty()) loss_.conflict = confirms_loss(reply) ? std::optional{chain_conflict{}} : std::nullopt;
    return;
  }
  if (!step.settings.has_replica()) {
    if (reply.error == errc::timed_out) ask_voters(step);
    return;
  }
  if (reply.error || reply.view.epoch != asked.epoch || loss_.conflict) return;
  if (may_return_empty(lost, step)) return count_copies(step);
  loss_.conflict.emplace();
}

/// The chain may have dropped nodes that keep their copies. These still count after membership has forgotten them.
void loss_recovery::note_possible_holders(const node_step& step) {
  const replication::view& chain = step.newest_view();
  if (std::exchange(holders_epoch_, chain.epoch) != chain.epoch) holders_.clear();
  std::erase_if(holders_, [&](const node_id& who) { return step.lives.is_present(who) || step.lives.is_gone(who); });
  for (const auto& some : {nodes_in_view(chain), step.lives.possible_copies(), std::vector{step.settings.id}})
    holders_.insert(some.begin(), some.end());
  for (const replication::replica_id& each : chain.readers) holders_.insert(each.node);
}

void loss_recovery::count_copies(node_step& step) {
  note_possible_holders(step);
  const auto peers = survey_.poll({holders_.begin(), holders_.end()}, step);
  loss_.counts_copies = !peers;
  if (!peers) return;
  const peer_reports& reports = peers->answered;
  const replication::view& chain = step.newest_view();
  loss_.asks_at = step.now + loss_retry;
  step.wake_at(loss_.asks_at);
  std::erase_if(holders_,
                [&](const node_id& who) { return reports.contains(who) && has_no_copy(reports.at(who), chain); });
  // One node is enough, and all of them know this one.
  if (holders_.empty() && chain.replicas.front().id.node == step.settings.id)
    step.act(action::change_view{replication::view_change::restart(chain.epoch), return_max});
  if (holders_.empty() && std::exchange(restarted_from_, chain.epoch) != chain.epoch) {
    loss_.returns_by = step.now + return_max;
    return step.log(log_level::warning, std::string{empty_return_notice});
  }
  std::vector<node_id> with_copy;
  std::vector<node_id> silent;
  for (const node_id& who : holders_)
    (reports.contains(who) && reports.at(who).last.seq != 0 ? with_copy : silent).push_back(who);
  loss_.copies = describe_copies(with_copy, silent, step.lives);
  if (!loss_.conflict) loss_.conflict.emplace();
}

}  // namespace artillery::detail
