#include "node/procedures/tail_request.hpp"

#include <chrono>
#include <string>

namespace artillery::detail {

namespace {

constexpr duration tail_request_timeout = std::chrono::seconds{1};

}  // namespace

void request_change(const replication::view_change& what, node_step& step) {
  const replication::view& chain = step.newest_view();
  const node_id& tail = chain.replicas.back().id.node;
  const bool adds = what.what == replication::view_change::kind::add;
  if (step.lives.is_own(tail) || (!adds && step.is_chain_replica()))
    return step.act(action::change_view{what, tail_request_timeout});
  const std::string text = std::to_string(chain.epoch) + (adds ? " add " : " remove ") + to_string(what.node);
  step.act(action::send_message{tail, std::string{tail_request_topic}, bytes{text}, tail_request_timeout});
}

void serve_tail_request(const membership::message& request, node_step& step) {
  const replication::replica_status& here = step.facts.replica;
  const node_id& from = request.origin;
  const bool takes_part = lists_node(here.view.replicas, from) || lists_node(here.view.learners, from) ||
                          lists_node(here.view.voters, from) || lists_node(here.candidates, from);
  if (!step.is_chain_replica() || !takes_part) return;
  const std::string_view text = request.payload.text();
  const auto node = parse_node_id(text.substr(text.rfind(' ') + 1));
  if (!node) return;
  const std::string epoch = std::to_string(here.view.epoch);
  if (text.starts_with(epoch + " add "))
    step.act(action::change_view{replication::view_change::add(*node), tail_request_timeout});
  if (text.starts_with(epoch + " remove "))
    step.act(action::change_view{replication::view_change::remove(*node), tail_request_timeout});
}

}  // namespace artillery::detail
