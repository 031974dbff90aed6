#include "node/procedures/tail_request.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <string>
#include <utility>

namespace artillery::detail {

namespace {

constexpr duration tail_request_timeout = std::chrono::seconds{1};

using change_kind = replication::view_change::kind;
constexpr std::array<std::pair<change_kind, std::string_view>, 3> change_words{
    {{change_kind::add, " add "}, {change_kind::remove, " remove "}, {change_kind::readmit, " readmit "}}};

}  // namespace

void request_change(replication::view_change what, node_step& step) {
  const replication::view& chain = step.newest_view();
  // A view keeps only so many nodes out. The oldest absent one makes room for the next request.
  if (what.what == change_kind::remove && chain.kept_out.size() + 1 >= replication::view_replicas_max) {
    const auto absent =
        std::ranges::find_if(chain.kept_out, [&](const auto& id) { return !step.lives.is_present(id); });
    if (absent != chain.kept_out.end()) what = replication::view_change::readmit(*absent);
  }
  const node_id& tail = chain.replicas.back().id.node;
  const bool adds = what.what == change_kind::add;
  if (adds) what.epoch = chain.epoch;  // the request may wait at the tail, and must not outlast its view
  if (step.lives.is_own(tail) || (!adds && step.is_chain_replica()))
    return step.act(action::change_view{what, tail_request_timeout});
  const auto word = std::ranges::find(change_words, what.what, [](const auto& each) { return each.first; });
  const std::string text = std::to_string(chain.epoch) + std::string{word->second} + to_string(what.node);
  step.act(action::send_message{tail, std::string{tail_request_topic}, bytes{text}, tail_request_timeout});
}

/// The successors take turns, since one may not ask to join.
void admit_successor(std::vector<node_id> successors, const survey_result& peers, time_point& next_at,
                     node_step& step) {
  const replication::view& chain = step.newest_view();
  // A silent replica may still be a copy. Another learner beside it would only grow the chain.
  if (std::ranges::any_of(successors, [&](const node_id& who) { return lists_node(chain.replicas, who); })) return;
  std::erase_if(successors, [&](const node_id& who) {
    return !peers.answered.contains(who) || std::ranges::count(chain.kept_out, who) != 0;
  });
  if (successors.empty() || chain.replicas.size() < step.size() || !chain.learners.empty()) return;
  if (!step.has_reached(next_at)) return;
  next_at = step.now + tail_request_timeout;
  step.wake_at(next_at);
  const auto turn = static_cast<std::size_t>(step.now.time_since_epoch() / tail_request_timeout);
  request_change(replication::view_change::add(successors[turn % successors.size()]), step);
}

void serve_tail_request(const membership::message& request, node_step& step) {
  const replication::replica_status& here = step.facts.replica;
  if (!step.is_chain_replica() || !step.lives.is_present(request.origin)) return;
  const std::string_view text = request.payload.text();
  const auto node = parse_node_id(text.substr(text.rfind(' ') + 1));
  if (!node) return;
  for (const auto& [kind, word] : change_words) {
    if (text.starts_with(std::to_string(here.view.epoch) + std::string{word}))
      step.act(action::change_view{{kind, *node, here.view.epoch}, tail_request_timeout});
  }
}

}  // namespace artillery::detail
