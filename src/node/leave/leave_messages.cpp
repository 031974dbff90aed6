#include "node/leave/leave_messages.hpp"

#include <string>
#include <utility>

namespace artillery::detail {

namespace {

constexpr std::string_view stay_payload = "stays";

}  // namespace

bool leave_messages::says_stay(const membership::message& said) noexcept {
  return said.payload.text() == stay_payload;
}

void leave_messages::say_stay(node_step& step) {
  for (const node_id& each : std::exchange(*this, {}).told_)
    step.act(action::send_message{each, std::string{leaving_topic}, bytes{stay_payload},
                                  membership::send_options{}.timeout});
}

void leave_messages::repeat(std::string_view topic, node_step& step) {
  if (std::exchange(topic_, topic) != topic || step.now >= repeats_at_) {
    repeats_at_ = step.now + interval;
    told_lately_.clear();
  }
  step.wake_at(repeats_at_);
  for (const replication::member& each : step.newest_view().replicas) {
    const node_id& who = each.id.node;
    if (step.lives.is_own(who) || !step.lives.is_present(who) || !told_lately_.insert(who).second) continue;
    told_.insert(who);
    step.act(action::send_message{who, std::string{topic}, {}, interval});
  }
}

}  // namespace artillery::detail
