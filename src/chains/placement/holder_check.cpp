#include "chains/placement/holder_check.hpp"

#include <utility>

#include "chains/reports.hpp"
#include "node/life_cycle/copy_policy.hpp"

namespace artillery::chains {

bool holder_check::poll(std::size_t chain, const replication::view& view, step& at) {
  constexpr duration timeout = std::chrono::seconds{2};
  constexpr call_id own_calls = call_id{1} << 63U;  // the calls of users count from 1
  if (detail::may_delete(view, surveyed_reports(chain, std::exchange(answers_, {})))) {
    *this = {};
    return true;
  }
  if (!at.is_due(asks_at_)) return false;
  has_failed_ = call_ != 0;
  asks_at_ = at.now() + timeout;
  at.wake_after(timeout);
  call_ = own_calls + at.next_request++;
  action::ask_members question{call_, {}, timeout};
  for (const replication::member& each : view.replicas) question.members.push_back(each.id.node);
  at.act(std::move(question));
  return false;
}

void holder_check::on_answers(call_id call, const std::vector<membership::answer>& answers) {
  if (call == call_) answers_ = decode_answers(answers);
}

void fresh_copy_check::observe(const replication::replica_status& here, const cluster_row& cluster) {
  if (cluster.copies != 1 || (receiver_ && !lists(here.view, receiver_->node))) return receiver_.reset();
  for (const replication::learner_status& each : here.learners) {
    if (each.objects_sent != 0) receiver_ = each.id;
  }
}

bool fresh_copy_check::allows_deletion(const replication::view& view, const cluster_row& cluster) const {
  if (cluster.copies != 1 || cluster.resized_at == 0 || view.storage == replication::storage_mode::memory) return true;
  return view.replicas.size() == 1 && view.replicas.front().id == receiver_;
}

}  // namespace artillery::chains
