#include "node/procedures/stop_check.hpp"

#include <utility>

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
  if (!one.answers && stop_remark.empty()) {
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
  } else if (one.reply && stop_remark.empty()) {
    for (const auto& [from, text] : one.reply->answers) one.answers->take(from, text);
    result.stop_remark = one.answers->why_not_to_stop(step.settings.expect, step.lives);
  }
  step.out.results.push_back(std::move(result));
  return true;
}

}  // namespace artillery::detail
