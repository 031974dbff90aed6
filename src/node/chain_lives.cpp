#include "node/chain_lives.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include "artillery/node/types.hpp"
#include "node/chain_tags.hpp"
#include "node/node_names.hpp"

namespace artillery::detail {

using membership::member_state;

bool chain_lives::life::is_present() const noexcept {
  return detail::is_present(state);
}

chain_lives::chain_lives(const std::vector<membership::member>& members, const replication::replica_id& own,
                         std::vector<key_mismatch> mismatches, std::vector<replication::replica_id> lost_votes)
    : own_{own}, mismatches_{std::move(mismatches)}, lost_votes_{std::move(lost_votes)} {
  lives_.reserve(members.size());
  for (const membership::member& each : members) {
    life one{each.id, each.name, each.state, 0, 0, true, std::nullopt, std::nullopt, keys_of(each)};
    if (const auto tag = parse_replica_tag(tag_of(each, node_config::replica_tag))) {
      one.incarnation = tag->incarnation;
      one.keeps_vote = tag->keeps_vote;
      one.expect = tag->expect;
      // Its voter listens at the address of its membership. This node may reach that only at another one.
      const bool is_same = tag->at.with_port(0) == each.at.with_port(0);
      const endpoint& host = is_same && !each.reached_at.is_none() ? each.reached_at : tag->at;
      one.replica_at = host.with_port(tag->at.port());
      if (tag->voter_port != 0) one.votes_at = host.with_port(tag->voter_port);
    }
    if (const auto tag = parse_chain_tag(tag_of(each, node_config::chain_tag))) {
      one.genesis = tag->genesis;
      one.waits = tag->waits;
    }
    lives_.push_back(std::move(one));
  }
}

const chain_lives::life* chain_lives::find(const node_id& who) const noexcept {
  const auto found = std::find_if(lives_.begin(), lives_.end(), [&](const life& one) { return one.node == who; });
  return found == lives_.end() ? nullptr : &*found;
}

/// A process uses the incarnation in its tag for its replica. Each time the replica is dropped, it takes a higher
/// number. A later process starts far above these numbers, or with the number on its disk. So a node with a directory
/// also publishes the higher numbers.
replica_fate chain_lives::fate_of(const replication::replica_id& who) const noexcept {
  if (who.node == own_.node) return who == own_ ? replica_fate::here : replica_fate::restarted;
  const life* const one = find(who.node);
  if (one == nullptr || !one->is_present()) return replica_fate::away;
  return one->incarnation > who.incarnation ? replica_fate::restarted : replica_fate::here;
}

bool chain_lives::is_alive(const node_id& who) const noexcept {
  const life* const one = find(who);
  return who == own_.node || (one != nullptr && one->state == member_state::alive);
}

bool chain_lives::is_present(const node_id& who) const noexcept {
  const life* const one = find(who);
  return who == own_.node || (one != nullptr && one->is_present());
}

bool chain_lives::is_gone(const node_id& who) const noexcept {
  return who != own_.node && find(who) != nullptr && !is_present(who);
}

bool chain_lives::has_lost_vote(const replication::member& voter) const noexcept {
  return std::find(lost_votes_.begin(), lost_votes_.end(), voter.id) != lost_votes_.end();
}

bool chain_lives::is_of_other_chain(const node_id& who) const noexcept {
  const life* const one = find(who);
  const life* const own = find(own_.node);
  return one != nullptr && own != nullptr && one->genesis != 0 && own->genesis != 0 && one->genesis != own->genesis;
}

std::uint64_t chain_lives::genesis_of(const node_id& who) const noexcept {
  const life* const one = find(who);
  return one == nullptr ? 0 : one->genesis;
}

std::size_t chain_lives::expect_of(const node_id& who) const noexcept {
  const life* const one = find(who);
  return one == nullptr ? 0 : one->expect;
}

bool chain_lives::keeps_vote(const node_id& who) const noexcept {
  const life* const one = find(who);
  return one == nullptr || one->keeps_vote;
}

bool chain_lives::has_failed(const node_id& who) const noexcept {
  const life* const one = find(who);
  return who != own_.node && one != nullptr && one->state == member_state::failed;
}

bool chain_lives::is_host(const node_id& who) const noexcept {
  const life* const one = find(who);
  return one != nullptr && one->incarnation != 0;
}

std::optional<endpoint> chain_lives::replica_at(const node_id& who) const {
  const life* const one = find(who);
  return one == nullptr || who == own_.node || !one->is_present() ? std::nullopt : one->replica_at;
}

std::vector<replication::voter_address> chain_lives::voters() const {
  std::vector<replication::voter_address> all;
  for (const life& one : lives_) {
    if (one.votes_at && one.is_present()) all.push_back({one.node, *one.votes_at});
  }
  return all;
}

std::vector<replication::voter_address> chain_lives::possible_voters(const replication::view& chain) const {
  std::vector<replication::voter_address> all = voters();
  std::erase_if(all, [&](const replication::voter_address& each) {
    const std::uint64_t genesis = find(each.node)->genesis;
    return genesis == 0 || std::none_of(lives_.begin(), lives_.end(), [&](const life& one) {
             return one.genesis == genesis && one.is_present() && lists_node(chain.voters, one.node);
           });
  });
  return all;
}

std::vector<node_id> chain_lives::of_a_chain() const {
  std::vector<node_id> all;
  for (const life& one : lives_) {
    if (one.genesis != 0 && one.is_present()) all.push_back(one.node);
  }
  return all;
}

std::vector<node_id> chain_lives::waiting() const {
  std::vector<node_id> all;
  for (const life& one : lives_) {
    if (one.waits && one.is_present()) all.push_back(one.node);
  }
  return all;
}

std::vector<node_id> chain_lives::other_hosts() const {
  std::vector<node_id> all;
  for (const life& one : lives_) {
    if (one.node != own_.node && one.incarnation != 0 && one.is_present()) all.push_back(one.node);
  }
  return all;
}

std::vector<node_id> chain_lives::possible_copies() const {
  std::vector<node_id> all;
  for (const life& one : lives_) {
    if (one.node != own_.node && one.incarnation != 0 && one.state != member_state::left) all.push_back(one.node);
  }
  return all;
}

std::vector<node_id> chain_lives::others() const {
  std::vector<node_id> all;
  for (const life& one : lives_) {
    if (one.node != own_.node && one.is_present()) all.push_back(one.node);
  }
  return all;
}

std::vector<chain_lives::keyed_node> chain_lives::keyed_nodes() const {
  std::vector<keyed_node> all;
  for (const life& one : lives_) {
    if (one.keys && one.state != member_state::left)
      all.push_back({one.node, *one.keys, one.is_present(), one.incarnation != 0});
  }
  return all;
}

bool chain_lives::uses_keys() const noexcept {
  return std::any_of(lives_.begin(), lives_.end(), [](const life& one) { return one.keys.has_value(); });
}

std::string chain_lives::name_of(const node_id& who) const {
  const life* const one = find(who);
  return name_with_id(one == nullptr ? std::string_view{} : one->name, who);
}

std::string chain_lives::names_of(const std::vector<node_id>& all) const {
  std::vector<std::string> names;
  for (const node_id& each : all) names.push_back(name_of(each));
  return listed(names);
}

std::vector<node_id> nodes_in_view(const replication::view& chain) {
  std::vector<node_id> all;
  for (const auto* list : {&chain.replicas, &chain.learners, &chain.voters}) {
    for (const replication::member& each : *list) {
      if (std::ranges::count(all, each.id.node) == 0) all.push_back(each.id.node);
    }
  }
  return all;
}

const std::vector<replication::member>& needed_nodes(const replication::view& chain) noexcept {
  return chain.voters.empty() ? chain.replicas : chain.voters;
}

bool has_one_node(const replication::view& chain) noexcept {
  const std::vector<replication::member>& needed = needed_nodes(chain);
  return chain.replicas.size() == 1 && needed.size() == 1 && lists_node(chain.replicas, needed.front().id.node);
}

bool lists_node(const std::vector<replication::member>& members, const node_id& who) noexcept {
  return std::any_of(members.begin(), members.end(), [&who](const auto& one) { return one.id.node == who; });
}

std::vector<node_id> node_ids(const std::vector<replication::member>& members) {
  std::vector<node_id> all;
  all.reserve(members.size());
  for (const replication::member& each : members) all.push_back(each.id.node);
  return all;
}

bool has_majority(const replication::view& chain, const chain_lives& lives) {
  const std::vector<replication::member>& all = needed_nodes(chain);
  const auto present = std::count_if(all.begin(), all.end(), [&](const auto& each) {
    return lives.is_present(each.id.node) && !lives.has_lost_vote(each);
  });
  return static_cast<std::size_t>(present) > all.size() / 2;
}

std::optional<lost_copies> find_lost_copies(const replication::view& chain, const chain_lives& lives) {
  if (!has_majority(chain, lives)) return std::nullopt;
  lost_copies lost;
  for (const replication::member& each : chain.replicas) {
    const replica_fate fate = lives.fate_of(each.id);
    if (fate == replica_fate::here) return std::nullopt;
    if (fate == replica_fate::restarted) {
      lost.restarted.push_back(each.id.node);
    } else {
      (lives.is_gone(each.id.node) ? lost.gone : lost.unseen).push_back(each.id.node);
    }
  }
  return chain.replicas.empty() ? std::nullopt : std::optional{std::move(lost)};
}

}  // namespace artillery::detail
