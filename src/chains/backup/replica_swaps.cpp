#include "chains/backup/replica_swaps.hpp"

#include <chrono>
#include <utility>

#include "artillery/error.hpp"
#include "replication/views/next_view.hpp"

namespace artillery::chains {

void replica_swaps::update(replica_host& replicas, const std::string& problem, step& at) {
  constexpr duration poll_interval = std::chrono::milliseconds{50};  // a replica reports no event for its first view
  for (auto& [id, call] : std::exchange(calls_, {})) {
    const bool closes = call.asked.what == kind::close;
    std::optional<call_result> result = closes ? close(id, call, replicas, at) : open(id, call, replicas, at);
    if (!result && !closes && !problem.empty()) result = {id, errc::timed_out, problem};
    if (result) {
      at.out.results.push_back(*std::move(result));
    } else {
      calls_.emplace(id, call);
    }
    at.wake_after(poll_interval);
  }
}

std::optional<call_result> replica_swaps::close(call_id id, open_call& call, replica_host& replicas, step& at) {
  const auto own = at.facts.replicas.find(call.asked.chain);
  const bool runs = own != at.facts.replicas.end();
  if (std::exchange(call.has_begun, true)) return runs ? std::nullopt : std::optional{call_result{id}};
  if (runs && is_replica(own->second.status.view, own->second.status.self))
    return call_result{id, errc::chain_in_use,
                       "this node is a replica of the shard, so its data is not lost; nothing was changed"};
  replicas.suspend(call.asked.chain, at);
  return std::nullopt;  // the facts lack a replica that was started in this step
}

std::optional<call_result> replica_swaps::open(call_id id, open_call& call, replica_host& replicas, const step& at) {
  if (!std::exchange(call.has_begun, true)) replicas.resume(call.asked.chain);
  const auto own = at.facts.replicas.find(call.asked.chain);
  if (own == at.facts.replicas.end()) return std::nullopt;
  if (!own->second.failure.empty())
    return call_result{id, errc::store_failed,
                       "the restored replica cannot start: " + own->second.failure + ". See the node's log"};
  return own->second.status.view.epoch == 0 ? std::nullopt : std::optional{call_result{id}};
}

}  // namespace artillery::chains
