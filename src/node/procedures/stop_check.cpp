#include "node/procedures/stop_check.hpp"

#include <utility>

#include "node/diagnosis/log_copies.hpp"
#include "node/procedures/machine_census.hpp"

namespace artillery::detail {

void stop_check::on_reply(node_reply reply) {
  for (check& each : checks_) {
    if (each.call != reply.of.number) continue;
    each.reply = std::move(reply);
    return;
  }
}

void stop_check::update(node_step& step, const std::string& stop_remark) {
  for (check& each : std::exchange(checks_, {})) {
    if (!advance(each, step, stop_remark)) checks_.push_back(std::move(each));
  }
}

bool stop_check::advance(check& one, node_step& step, const std::string& stop_remark) {
  // A cluster that needs no chain has nobody to ask.
  if (!one.answers && stop_remark.empty() && step.newest_view().epoch != 0) {
    one.answers.emplace(step.newest_view(), step.settings.id);
    step.act(action::ask_members{{ticket::owner::stop_check, one.call},
                                 std::string{node_config::ping_topic},
                                 bytes{std::string{chain_answers::question}},
                                 one.answers->nodes(),
                                 one.timeout});
  }
  if (one.answers && !one.reply) return false;
  call_result result{.call = one.call, .stop_remark = stop_remark};
  if (one.reply && one.reply->error) {
    result = {one.call, one.reply->error};
  } else if (one.reply && stop_remark.empty() && one.has_asked_for_logs) {
    machine_census census;
    census.on_reply(*one.reply);
    for (const auto& [from, text] : one.reply->answers) {
      if (census.lacks_log(from))
        result.stop_remark = explain_incomplete_machine(step.lives.name_of(from), replication::machine_state::absent);
    }
  } else if (one.reply && stop_remark.empty()) {
    for (const auto& [from, text] : one.reply->answers) one.answers->take(from, text);
    if (step.is_chain_replica() && step.facts.replica.is_storage_blocked()) one.answers->note_own_blocked();
    result.stop_remark = one.answers->why_not_to_stop(step.size(), step.lives);
    // An older release answers that it has a copy, although it runs no log.
    std::vector<node_id> replicas = one.answers->nodes();
    std::erase_if(replicas, [&](const node_id& who) { return !lists_node(step.newest_view().replicas, who); });
    if (result.stop_remark.empty() && step.facts.replica.machine && !replicas.empty()) {
      one.has_asked_for_logs = true;
      one.reply.reset();
      step.act(action::ask_members{{ticket::owner::stop_check, one.call},
                                   std::string{node_config::ping_topic},
                                   bytes{std::string{machine_census::question}},
                                   std::move(replicas),
                                   one.timeout});
      return false;
    }
  }
  step.out.results.push_back(std::move(result));
  return true;
}

}  // namespace artillery::detail
