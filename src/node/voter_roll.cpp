#include "node/voter_roll.hpp"

#include <algorithm>

#include "node/chain_tags.hpp"

namespace artillery::detail {

std::optional<replication::member> voter_roll::as_new_voter(const node_id& who) const {
  if (lives_.is_own(who)) return {{{who, 0}, facts_.self.at.with_port(facts_.voter_at.port())}};
  const auto all = lives_.possible_voters(chain_);
  const auto found = std::ranges::find(all, who, &replication::voter_address::node);
  if (found == all.end() || lives_.is_of_other_chain(who)) return std::nullopt;
  return {{{who, 0}, found->at}};
}

bool voter_roll::works(const replication::member& voter) const {
  const node_id& who = voter.id.node;
  const bool runs = lives_.is_own(who) || lives_.replica_at(who);
  return runs && !lives_.has_lost_vote(voter) && !lives_.is_of_other_chain(who);
}

std::size_t voter_roll::count_working(const std::vector<replication::member>& voters) const {
  return static_cast<std::size_t>(std::ranges::count_if(voters, [this](const auto& each) { return works(each); }));
}

bool voter_roll::is_durable(const std::vector<replication::member>& voters) const {
  const auto keeps_vote = [this](const auto& each) { return lives_.keeps_vote(each.id.node); };
  return 2 * std::ranges::count_if(voters, keeps_vote) > std::ssize(voters);
}

bool voter_roll::is_drained(const node_id& who) const {
  return std::ranges::count(facts_.drained, who) != 0;
}

bool voter_roll::is_dismissed(const node_id& who) const {
  return is_drained(who) || std::ranges::count(chain_.kept_out, who) != 0;
}

std::vector<replication::member> voter_roll::successors() const {
  std::vector<replication::member> all;
  for (const replication::member& each : chain_.replicas) {
    const node_id& who = each.id.node;
    const auto is_its_vote = [&](const auto& voter) { return voter.id.node == who && !lives_.has_lost_vote(voter); };
    if (std::ranges::any_of(chain_.voters, is_its_vote) || is_dismissed(who)) continue;
    if (lives_.fate_of(each.id) != replica_fate::here || !lives_.is_alive(who)) continue;
    if (const auto voter = as_new_voter(who)) all.push_back(*voter);
  }
  return all;
}

std::string_view voter_roll::zone_of(const node_id& who) const {
  const auto found = std::ranges::find(facts_.members, who, &membership::member::id);
  return found == facts_.members.end() ? std::string_view{} : tag_of(*found, "zone");
}

std::size_t voter_roll::count_in(std::string_view zone, const std::vector<replication::member>& nodes) const {
  const auto is_there = [&](const auto& each) { return zone_of(each.id.node) == zone; };
  return static_cast<std::size_t>(std::ranges::count_if(nodes, is_there));
}

std::string_view voter_roll::dominant_zone() const {
  if (chain_.voters.size() < 3) return {};
  for (const replication::member& each : chain_.voters) {
    const std::string_view zone = zone_of(each.id.node);
    if (!zone.empty() && 2 * count_in(zone, chain_.voters) >= chain_.voters.size()) return zone;
  }
  return {};
}

bool voter_roll::spreads(const node_id& from, const node_id& to) const {
  const std::string_view zone = zone_of(to);
  return !zone.empty() && count_in(zone, chain_.voters) + 1 < count_in(zone_of(from), chain_.voters);
}

}  // namespace artillery::detail
