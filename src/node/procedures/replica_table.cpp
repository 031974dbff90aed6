#include "node/procedures/replica_table.hpp"

#include <algorithm>
#include <string_view>

#include "artillery/node/types.hpp"
#include "node/node_names.hpp"

namespace artillery::detail {

void replica_table::learn(const std::vector<membership::member>& others) {
  runs_.clear();
  malformed_ = 0;
  for (const membership::member& other : others) {
    if (other.id != self_.who.id.node) learn_one(other);
  }
  if (self_.expect != 0) runs_.push_back(self_);
  drop_ambiguous_runs();
  std::sort(runs_.begin(), runs_.end(),
            [](const node_run& a, const node_run& b) { return a.who.id.node < b.who.id.node; });
}

void replica_table::learn_one(const membership::member& other) {
  const std::string_view replica = tag_of(other, node_config::replica_tag);
  if (replica.empty()) return;  // a client, or a node that takes no part in chains
  const std::string_view chain = tag_of(other, node_config::chain_tag);
  const auto tag = parse_replica_tag(replica);
  const auto said = parse_chain_tag(chain);
  // A node can only confirm a list that contains itself. Anything else is forged or a bug, and is ignored.
  const bool speaks_for_others =
      said && !said->list.empty() && std::ranges::count(said->list, tag ? tag->incarnation : 0) == 0;
  if (!tag || (!chain.empty() && !said) || speaks_for_others) {
    ++malformed_;
    return;
  }
  node_run one{{{other.id, tag->incarnation}, tag->at},
               other.name,
               tag->voter_port,
               tag->expect,
               {},
               0,
               is_present(other.state),
               tag->uses_leases,
               tag->restored};
  if (said) {
    one.confirmed = said->list;
    one.genesis = said->genesis;
    one.waits = said->waits;
  }
  // The node of a private chain publishes no genesis.
  if (one.expect == 1) one.genesis = one.incarnation();
  const bool shares_machine_only = tag->at.is_loopback() != self_.who.at.is_loopback();
  one.is_out_of_reach =
      shares_machine_only && other.round_trip == duration{0} && other.state != membership::member_state::left;
  runs_.push_back(std::move(one));
}

/// Removes other nodes that share an incarnation, since a list could mean any of them. Of the nodes that start in the
/// same microsecond, one pair in 4,096 does.
void replica_table::drop_ambiguous_runs() {
  std::vector<std::uint64_t> seen;
  for (const node_run& one : runs_) seen.push_back(one.incarnation());
  std::sort(seen.begin(), seen.end());
  const std::size_t before = runs_.size();
  const auto is_ambiguous = [&](const node_run& one) {
    const auto [first, last] = std::equal_range(seen.begin(), seen.end(), one.incarnation());
    return last - first > 1;
  };
  is_ambiguous_ = self_.expect != 0 && is_ambiguous(self_);
  std::erase_if(runs_, [&](const node_run& one) { return is_ambiguous(one) && one.who.id != self_.who.id; });
  malformed_ += before - runs_.size();
}

void replica_table::publish(const endpoint& at, const chain_list& confirmed, std::uint64_t genesis) {
  self_.who.at = at;
  self_.confirmed = confirmed;
  self_.genesis = genesis;
  for (node_run& one : runs_) {
    if (one.who.id == self_.who.id) one = self_;
  }
}

const node_run* replica_table::find(std::uint64_t incarnation) const noexcept {
  const auto found =
      std::find_if(runs_.begin(), runs_.end(), [&](const node_run& one) { return one.incarnation() == incarnation; });
  return found == runs_.end() ? nullptr : &*found;
}

bool replica_table::wants_same_chain(const node_run& one) const noexcept {
  return one.expect == self_.expect && one.uses_leases == self_.uses_leases;
}

bool replica_table::can_take_part(const node_run& one) const noexcept {
  return one.present && wants_same_chain(one) && !one.is_out_of_reach;
}

std::vector<const node_run*> replica_table::candidates() const {
  std::vector<const node_run*> found;
  for (const node_run& one : runs_) {
    if (can_take_part(one)) found.push_back(&one);
  }
  return found;
}

std::vector<const node_run*> replica_table::restored_nodes() const {
  std::vector<const node_run*> found = candidates();
  std::erase_if(found, [](const node_run* one) { return one->restored == 0; });
  return found;
}

bool replica_table::have_other_backups() const {
  const std::vector<const node_run*> all = restored_nodes();
  return std::any_of(all.begin(), all.end(),
                     [&](const node_run* one) { return one->restored != all.front()->restored; });
}

std::vector<std::uint64_t> replica_table::chains() const {
  std::vector<std::uint64_t> all;
  for (const node_run& one : runs_) {
    if (one.is_shared() && one.present && one.genesis != 0) all.push_back(one.genesis);
  }
  std::sort(all.begin(), all.end());
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return all;
}

std::vector<chain_list> replica_table::lists() const {
  std::vector<chain_list> all;
  for (const node_run& one : runs_) {
    const bool is_relevant = one.is_shared() && (self_.expect == 0 || self_.expect == one.expect);
    if (is_relevant && one.confirmed.size() == one.expect) all.push_back(one.confirmed);
  }
  std::sort(all.begin(), all.end());
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return all;
}

std::string replica_table::out_of_reach() const {
  std::vector<std::string> names;
  for (const node_run& one : runs_) {
    if (wants_same_chain(one) && one.is_out_of_reach) names.push_back(name_with_id(one.name, one.who.id.node));
  }
  if (names.empty()) return {};
  const std::string remedy = " to an address of its host (artillery agent --bind)";
  if (self_.who.at.is_loopback())
    return "this node is bound to loopback, so " + listed(names) + " cannot reach it: set its `bind`" + remedy;
  return listed(names) + (names.size() == 1 ? " is" : " are") + " bound to loopback, so this node cannot reach " +
         (names.size() == 1 ? "it" : "them") + ": set `bind`" + remedy;
}

std::string replica_table::other_expectations() const {
  std::string text;
  bool differ_in_leases = false;
  for (const node_run& one : runs_) {
    if (!one.present || one.expect == 0 || wants_same_chain(one)) continue;
    text +=
        (text.empty() ? "" : ", ") + name_with_id(one.name, one.who.id.node) + " expects " + std::to_string(one.expect);
    if (one.uses_leases == self_.uses_leases) continue;
    text += one.uses_leases ? " with leases" : " without leases";
    differ_in_leases = true;
  }
  if (text.empty()) return text;
  const bool has_lone = std::ranges::any_of(runs_, [](const node_run& one) { return one.present && !one.is_shared(); });
  return text + ": give all nodes of the chain the same `expect`" + (differ_in_leases ? " and `leases`" : "") +
         (has_lone ? ", or run `artillery resize " + std::to_string(self_.expect) + "` at a node that expects 1" : "");
}

std::string replica_table::names_of(const std::vector<node_id>& all) const {
  std::vector<std::string> names;
  for (const node_id& each : all) {
    const auto found = std::ranges::find_if(runs_, [&](const node_run& one) { return one.who.id.node == each; });
    names.push_back(name_with_id(found == runs_.end() ? std::string_view{} : found->name, each));
  }
  return listed(names);
}

}  // namespace artillery::detail
