#include "node/survey/own_report.hpp"

#include <algorithm>
#include <vector>

#include "node/chain_role.hpp"
#include "node/diagnosis/pending_changes.hpp"

namespace artillery::detail {

namespace {

std::string epoch_answer(const peer_report& own) {
  if (own.epoch == 0) return "0";
  if (own.log == log_copy::absent || own.log == log_copy::stopped) return "00";
  if (own.log == log_copy::incomplete) return "000";
  return (own.is_blocked ? "0" : "") + std::to_string(own.epoch);
}

std::string machine_answer(const peer_report& own) {
  if (own.is_leaving) return "leaving";
  if (own.log == log_copy::absent) return "absent";
  if (own.log == log_copy::stopped) return "stopped";
  return own.has_log() ? "complete" : "incomplete";
}

log_copy log_copy_of(const replication::replica_status& here) noexcept {
  if (!here.machine) return log_copy::none;
  if (here.machine == replication::machine_state::absent)
    return here.has_ended_log_copy ? log_copy::stopped : log_copy::absent;
  return here.machine == replication::machine_state::complete ? log_copy::complete : log_copy::incomplete;
}

std::vector<std::string> missing_nodes(const node_step& step) {
  std::vector<std::string> all;
  for (const node_id& who : nodes_in_view(step.newest_view())) {
    if (step.lives.is_own(who) || (step.lives.is_present(who) && step.lives.genesis_of(who) == step.genesis)) continue;
    all.push_back(to_string(who));
    const auto member = std::ranges::find(step.facts.members, who, &membership::member::id);
    if (member == step.facts.members.end() || step.lives.is_present(who)) continue;
    all.push_back(member->name);
    all.push_back(to_string(member->at));
  }
  return all;
}

std::vector<node_id> named_voters(const node_step& step) {
  const replication::view& chain = step.newest_view();
  std::vector<node_id> all;
  if (!step.nominee.is_none()) all.push_back(step.nominee);
  if (!step.is_chain_replica()) return all;
  for (const replication::member& each : chain.voters) {
    if (!lists_node(chain.replicas, each.id.node)) all.push_back(each.id.node);
  }
  return all;
}

}  // namespace

peer_report own_report(const node_step& step) {
  const replication::replica_status& here = step.facts.replica;
  const replication::quorum_status& votes = step.facts.votes;
  const replication::view& chain = step.newest_view();
  const log_copy log = log_copy_of(here);
  return {
      .known = {step.genesis, step.known_size},
      .lineage = step.lineage,
      .view_epoch = chain.epoch,
      .voters = votes.votes && lists_node(chain.voters, step.settings.id) ? chain.voters.size() : 0,
      .missing = missing_nodes(step),
      .pending = describe_pending(step),
      .named_voters = named_voters(step),
      .newest_voters = votes.epoch > chain.epoch ? votes.voters : node_ids(chain.voters),
      .voters_epoch = std::max(votes.epoch, chain.epoch),
      .replicas_min = step.settings.replicas_min,
      .can_host = step.settings.has_replica() && !here.disk_failed && !step.is_leaving && !step.lineage.is_stopped,
      .is_leaving = step.is_leaving,
      .recovery = step.recovery,
      .is_blocked = here.is_storage_blocked(),
      .is_sound = !here.is_storage_blocked() && (votes.voted_genesis == 0 || votes.votes),
      .is_durable = step.settings.stores_objects,
      .keeps_vote = step.settings.has_directory,
      .voter_port = step.facts.voter_at.port(),
      .epoch = step.is_chain_replica() ? here.view.epoch : 0,
      .has_size = step.is_chain_replica() && !here.has_uncommitted_size && here.size.serial == step.known_size.serial,
      .last = {here.last_epoch, here.last},
      .commit = here.commit,
      .log = log,
      .holds_log = here.has_log_entries || log == log_copy::incomplete || log == log_copy::complete};
}

std::optional<bytes> answer_survey(std::string_view payload, const node_step& step) {
  if (payload == survey_question::report) return encode_peer_report(own_report(step));
  if (payload == survey_question::epoch) return bytes{epoch_answer(own_report(step))};
  if (payload == survey_question::machine) return bytes{machine_answer(own_report(step))};
  return std::nullopt;
}

/// The answer is "none" and the epoch of the newest view, or the newest committed record and the newest record.
std::optional<std::string> answer_on_copy(std::string_view payload, const replication::replica_status& here) {
  if (here.last == 0 && payload != survey_question::absence) return std::nullopt;
  if (!here.disk_remark.empty()) return "none 0";
  const bool is_serving = is_replica_role(here.role);
  if (here.last == 0 && !is_serving) return "none " + std::to_string(here.view.epoch);
  return std::to_string(here.commit) + ' ' + std::to_string(here.last) +
         (payload == survey_question::position ? '@' + std::to_string(here.last_epoch) : "") +
         (here.machine ? ' ' + std::string{replication::to_string(*here.machine)} : "");
}

}  // namespace artillery::detail
