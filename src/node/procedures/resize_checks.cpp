#include "node/procedures/resize_checks.hpp"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "node/mutant.hpp"

namespace artillery::detail {

namespace {

/// Returns the replicas, the spares, and the nodes that wait for a chain.
std::vector<node_id> nodes_for_resize(const peer_reports& answers, const node_step& step) {
  std::vector<node_id> all;
  for (const auto& [who, answer] : answers) {
    const bool is_barred =
        std::ranges::count(step.newest_view().kept_out, who) + std::ranges::count(step.facts.drained, who) != 0;
    if (answer.can_host && !is_barred && (answer.known.genesis == 0 || answer.known.genesis == step.genesis))
      all.push_back(who);
  }
  return all;
}

std::string explain_too_few_nodes(std::size_t size, const std::vector<node_id>& available, const peer_reports& answers,
                                  const node_step& step) {
  std::string text =
      "a size of " + std::to_string(size) + " needs as many nodes, but only " + std::to_string(available.size()) +
      (available.size() == 1 ? " is" : " are") +
      " available. Start more nodes with empty directories and `expect` 2 or more (artillery agent --expect)";
  std::size_t named = 0;
  for (const auto& [who, answer] : answers) {
    if (std::ranges::count(available, who) != 0 || (!answer.can_host && !answer.is_older())) continue;
    if (++named > node_config::expect_max) break;
    text += ". " + step.lives.name_of(who);
    if (answer.is_older()) {
      text += " runs an older release";
    } else {
      text += answer.known.genesis == step.genesis ? " was removed or drained"
                                                   : " has a chain of its own, and chains never merge";
    }
  }
  return text;
}

resize_verdict check_nodes_of_chain(std::size_t size, const peer_reports& answers, const node_step& step) {
  for (const node_id& who : nodes_in_view(step.newest_view())) {
    const auto found = answers.find(who);
    if (found == answers.end()) continue;
    if (found->second.is_older())
      return {errc::unsupported_version,
              step.lives.name_of(who) +
                  " runs an older release, which cannot resize: upgrade all nodes of the chain first"};
    if (size < found->second.replicas_min)
      return {errc::invalid_argument,
              "a size of " + std::to_string(size) + " would stop all writes: `replicas_min` is " +
                  std::to_string(found->second.replicas_min) + " at " + step.lives.name_of(who) +
                  ". Lower it first (artillery agent --replicas-min)"};
  }
  return {};
}

resize_verdict check_kept_nodes(const replication::chain_size& next, const std::vector<node_id>& available,
                                const peer_reports& answers, const node_step& step) {
  if (next.keep.size() > next.replicas)
    return {errc::invalid_argument, "cannot keep " + std::to_string(next.keep.size()) + " nodes with a size of " +
                                        std::to_string(next.replicas) + ": name fewer nodes"};
  for (const node_id& each : next.keep) {
    if (std::ranges::count(available, each) == 0)
      return {errc::unknown_member, "cannot keep " + step.lives.name_of(each) +
                                        ": it is no replica or spare that answers. Start it, or keep another node"};
  }
  const bool needs_disk =
      step.newest_view().storage != replication::storage_mode::memory && next.keep.size() == next.replicas;
  if (needs_disk && std::ranges::none_of(next.keep, [&](const node_id& who) { return answers.at(who).is_durable; }))
    return {errc::last_copy, "no node to keep has the data on a disk: keep a node with a directory"};
  return {.next = next};
}

/// Whether the node that was asked stays by default.
bool keeps_asked_node(std::size_t size, const peer_report& own, const node_step& step) {
  const replication::view& chain = step.newest_view();
  return step.is_chain_replica() && size < chain.replicas.size() + chain.learners.size() && own.is_sound &&
         (own.has_log() || !step.facts.replica.machine) &&
         (own.is_durable || chain.storage == replication::storage_mode::memory);
}

}  // namespace

resize_verdict check_resize_arguments(std::size_t size, const resize_options& how, bool has_root) {
  const std::string range = ": expected 1 to " + std::to_string(node_config::expect_max);
  if (size == 0 || size > node_config::expect_max)
    return {errc::invalid_argument, "invalid size " + std::to_string(size) + range};
  if (how.root > node_config::expect_max)
    return {errc::invalid_argument, "invalid size of the root " + std::to_string(how.root) + range};
  if (how.root != 0 && !has_root)
    return {errc::invalid_argument, "this cluster has no root: leave out the size of the root"};
  if (how.timeout <= duration{0}) return {errc::invalid_argument, "invalid timeout: expected a time above 0"};
  return {};
}

/// Two voters survive no failure, so a root prefers three.
resize_call resize_of_root(call_id call, std::size_t copies, resize_options how) {
  const std::size_t root = how.root;
  how.wait = false;
  return {call, root != 0 ? root : copies, std::move(how), root == 0 && copies == 2 ? 3U : 0U};
}

resize_verdict judge_resize(const resize_call& call, const peer_reports& answers, const node_step& step) {
  const replication::chain_size& present = step.known_size;
  const replication::view& chain = step.newest_view();
  const std::vector<node_id> available = nodes_for_resize(answers, step);
  const std::size_t size =
      call.preferred_size != 0 && available.size() >= call.preferred_size ? call.preferred_size : call.size;
  if (resize_verdict refusal = check_nodes_of_chain(size, answers, step); refusal.error) return refusal;

  const std::set<node_id> keep{call.how.keep.begin(), call.how.keep.end()};
  replication::chain_size next{.serial = present.serial + 1, .replicas = size, .keep = {keep.begin(), keep.end()}};
  const auto is_replica = [&](const node_id& who) { return lists_node(chain.replicas, who); };
  const bool is_met = chain.replicas.size() <= size && std::ranges::all_of(keep, is_replica);
  if (size == present.replicas && (keep.empty() || next.keep == present.keep) && (!present.is_trimmed || is_met))
    return {.next = present};

  if (size > available.size() && !mutant(node_mutation::resizes_beyond_nodes))
    return {errc::invalid_argument, explain_too_few_nodes(size, available, answers, step)};
  const node_id& own = step.settings.id;
  if (keep.empty() && std::ranges::count(available, own) != 0 && keeps_asked_node(size, answers.at(own), step))
    next.keep = {own};
  return check_kept_nodes(next, available, answers, step);
}

}  // namespace artillery::detail
