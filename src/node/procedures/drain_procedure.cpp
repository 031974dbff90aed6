#include "node/procedures/drain_procedure.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/deadline.hpp"
#include "node/life_cycle/copy_policy.hpp"
#include "node/procedures/tail_request.hpp"

namespace artillery::detail {

namespace {

constexpr duration drain_request_interval = std::chrono::milliseconds{250};

/// Only its answer tells a client from a spare, since neither publishes a replica.
bool is_client(const node_id& who, const peer_reports& answers) {
  const auto found = answers.find(who);
  return found != answers.end() && found->second.voter_port == 0 && !found->second.can_host &&
         !found->second.is_leaving;
}

}  // namespace

void drain_procedure::begin(call_id call, const node_id& which, const drain_options& how, time_point now) {
  drains_.push_back({call, which, how.undo, now, deadline_after(now, how.timeout).value_or(time_point::max())});
}

void drain_procedure::update(node_step& step, bool is_serving) {
  const bool has_chain = is_serving && !step.facts.is_private && !step.newest_view().replicas.empty();
  for (drain& each : std::exchange(drains_, {})) {
    auto result = has_chain ? advance(each, step)
                            : call_result{.error = errc::not_serving,
                                          .text = "this node reaches no shared chain: see its status"};
    // With many chains, only the table has drains. But `chain remove` and release 0.4 keep nodes out of the root.
    if (step.settings.chains != 0 && std::ranges::count(step.newest_view().kept_out, each.node) == 0)
      result = call_result{};
    if (!result && step.has_reached(each.until)) {
      result = {
          .error = errc::timed_out,
          .text = "the drain of " + step.lives.name_of(each.node) +
                  (each.undoes ? " is not undone yet: the chain does not answer. See the status, and repeat the call"
                               : " is not finished: its successor still copies, or no majority of the voters answers. "
                                 "Keep the node running, and repeat the call")};
    }
    if (!result) {
      drains_.push_back(std::move(each));
      continue;
    }
    result->call = each.call;
    step.out.results.push_back(*std::move(result));
  }
}

std::optional<call_result> drain_procedure::advance(drain& one, node_step& step) {
  const replication::view& chain = step.newest_view();
  const bool is_drained = std::ranges::count(chain.kept_out, one.node) != 0;
  if (is_drained != one.undoes) return call_result{};
  const bool is_member = std::ranges::count(step.facts.members, one.node, &membership::member::id) != 0;
  const bool may_host = step.lives.is_own(one.node) ? step.settings.has_replica() : is_member;
  const bool is_listed = is_drained || std::ranges::count(nodes_in_view(chain), one.node) != 0;
  const auto refusal = [&] {
    return call_result{.error = errc::unknown_member,
                       .text = step.lives.name_of(one.node) + " has no part in the chain: it hosts no replica"};
  };
  if (!is_listed && !may_host) return refusal();
  const auto peers = one.survey.update(step.lives.others(), step);
  if (!peers) return std::nullopt;
  if (!is_listed && is_client(one.node, peers->answered)) return refusal();
  // An older tail ignores requests to readmit a node, and those of clients. In a drain, any node may become the tail.
  const auto older = std::ranges::find_if(peers->answered, [&](const auto& each) {
    if (each.second.runs == peer_report::release::current) return false;
    if (one.undoes) return !step.is_chain_replica() && each.first == chain.replicas.back().id.node;
    return !step.settings.has_replica();
  });
  if (older != peers->answered.end())
    return call_result{.error = errc::unsupported_version,
                       .text = step.lives.name_of(older->first) + " runs an older release: finish the upgrade, or " +
                               (one.undoes ? "admit the node with `artillery chain add NODE` at that one"
                                           : "repeat the call at an upgraded replica or spare")};
  if (!one.undoes) return release(one, *peers, step);
  request(one, replication::view_change::readmit(one.node), step);
  return std::nullopt;
}

std::optional<call_result> drain_procedure::release(drain& one, const survey_result& peers, node_step& step) {
  const replication::view& chain = step.newest_view();
  if (std::ranges::count(peers.silent, one.node) != 0) return std::nullopt;
  const release_request asked{.node = one.node,
                              .copies_min = lists_node(chain.replicas, one.node) ? step.size() : 1,
                              .newcomers = newcomers_of(peers, one.since, step)};
  // A node that is gone holds nothing that another one could fetch.
  const release_verdict verdict =
      peers.answered.contains(one.node) ? may_release(asked, chain, peers) : release_verdict{};
  if (verdict.is_safe()) {
    // Only from the view that was judged, since another drain may rely on this node.
    request(one, {replication::view_change::kind::remove, one.node, chain.epoch}, step);
  } else if (verdict.is_worth_waiting()) {
    admit_successor(verdict.successors, peers, one.requests_at, step);
  } else {
    return call_result{
        .error = errc::last_copy,
        .text =
            "too few nodes: the chain needs " + std::to_string(step.size()) +
            " complete copies, and no other node can take that of " + step.lives.name_of(one.node) +
            ". Start more nodes first, give a spare node more disk space, or lower the size with `artillery resize N`"};
  }
  return std::nullopt;
}

void drain_procedure::request(drain& one, const replication::view_change& what, node_step& step) {
  if (!step.has_reached(one.requests_at)) return;
  one.requests_at = step.now + drain_request_interval;
  request_change(what, step);
}

}  // namespace artillery::detail
