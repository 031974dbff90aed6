#include "node/node_step.hpp"

#include <algorithm>
#include <utility>

#include "node/chain_role.hpp"
#include "node/mutant.hpp"

namespace artillery::detail {

node_step::node_step(const node_settings& configured, node_facts known, node_output& output)
    : settings{configured},
      facts{std::move(known)},
      now{facts.now},
      lives{lives_of(settings, facts)},
      out{output},
      known_size{facts.stored_size.size.follows(facts.replica.size) ? facts.stored_size.size : facts.replica.size},
      unresized_size_{unresized_size(settings, newest_view(), lives)} {}

const replication::view& node_step::newest_view() const noexcept {
  const bool is_own_newer = settings.has_replica() && facts.replica.view.epoch >= facts.client_view.epoch;
  return is_own_newer ? facts.replica.view : facts.client_view;
}

bool node_step::is_chain_replica() const noexcept {
  return is_replica_role(facts.replica.role);
}

bool node_step::has_restarted() const noexcept {
  const replication::replica_status& here = facts.replica;
  if (here.role != replication::role::none || here.last == 0 || !here.disk_remark.empty()) return false;
  return here.view.epoch == 0 || role_in(here.view, here.self) != replication::role::none;
}

bool node_step::is_shrinking() const noexcept {
  if (!is_resized()) return false;
  const replication::view& chain = newest_view();
  return chain.voters.size() > size() || (!known_size.is_trimmed && chain.replicas.size() >= size());
}

void node_step::act(node_action what) {
  out.actions.push_back(std::move(what));
}

void node_step::log(log_level level, std::string message) {
  out.logs.emplace_back(level, std::move(message));
}

void node_step::wake_at(time_point when) noexcept {
  deadline_ = std::min(deadline_.value_or(when), when);
}

bool node_step::has_reached(time_point when) noexcept {
  if (now < when) wake_at(when);
  return now >= when;
}

std::size_t unresized_size(const node_settings& settings, const replication::view& chain,
                           const chain_lives& lives) noexcept {
  if (chain.voters.empty() || (mutant(node_mutation::sizes_by_own_expect) && settings.expect > 1))
    return settings.expect;
  std::size_t expected = node_config::expect_max;
  for (const replication::member& each : chain.voters)
    expected = std::min(expected, lives.is_own(each.id.node) ? settings.expect : lives.expect_of(each.id.node));
  return std::max(expected, chain.voters.size());
}

chain_lives lives_of(const node_settings& settings, const node_facts& facts) {
  std::vector<key_mismatch> mismatches = facts.key_mismatches;
  mismatches.insert(mismatches.end(), facts.link_mismatches.begin(), facts.link_mismatches.end());
  return chain_lives{
      facts.members, {settings.id, facts.replica.self.incarnation}, std::move(mismatches), facts.votes.lost};
}

endpoint reached_from_here(const endpoint& at) {
  return at.is_any() ? endpoint::v4(127, 0, 0, 1, at.port()) : at;  // the IPv6 wildcard address takes IPv4, too
}

}  // namespace artillery::detail
