// How `chain_bootstrap` detects and explains conflicts.
#include <algorithm>
#include <utility>

#include "node/diagnosis/advice.hpp"
#include "node/node_names.hpp"
#include "node/procedures/chain_bootstrap.hpp"

namespace artillery::detail {

void chain_bootstrap::judge(time_point now) {
  const auto found = find_conflict();
  if (found != supposed_conflict_) {
    supposed_conflict_ = found;
    supposed_since_ = now;
  }
  if (!found) {
    conflict_.reset();
  } else if (now >= supposed_since_ + config_.settle) {
    conflict_ = found;
  } else {
    wake_at(supposed_since_ + config_.settle);  // a confirmation on its way may still resolve it
  }
  if (conflict_) remark_ = conflict_->explanation;
}

template <class Predicate>
std::vector<node_id> chain_bootstrap::present_nodes(Predicate of) const {
  std::vector<node_id> ids;
  for (const life& one : lives_) {
    if (one.present && relevant(one) && of(one)) ids.push_back(one.who.id.node);
  }
  return ids;
}

std::string chain_bootstrap::name_of(const node_id& who) const {
  const auto found =
      std::find_if(lives_.begin(), lives_.end(), [&](const life& one) { return one.who.id.node == who; });
  return name_with_id(found == lives_.end() ? std::string_view{} : found->name, who);
}

std::string chain_bootstrap::names_of(const std::vector<node_id>& all) const {
  std::vector<std::string> names;
  for (const node_id& each : all) names.push_back(name_of(each));
  return listed(names);
}

std::optional<chain_conflict> chain_bootstrap::find_conflict() const {
  const std::vector<std::uint64_t> all = chains();
  if (auto unused = find_conflict_of_backups()) return unused;
  if (is_bound() && !all.empty() && std::find(all.begin(), all.end(), chain()) == all.end()) {
    std::vector<node_id> others = present_nodes([](const life& one) { return one.genesis != 0; });
    std::string explanation = explain_other_chain(names_of(others));
    return chain_conflict{chain_conflict::reason::two_chains, std::move(others), std::move(explanation)};
  }
  if (own_ == 0 && all.size() == 1 && std::find(left_.begin(), left_.end(), all.front()) != left_.end()) {
    std::vector<node_id> others = present_nodes([](const life& one) { return one.genesis != 0; });
    std::string explanation = explain_left_chain(names_of(others));
    return chain_conflict{chain_conflict::reason::two_chains, std::move(others), std::move(explanation)};
  }
  if (all.size() < 2) return chain() ? std::nullopt : find_conflict_of_lists();
  std::string explanation =
      "there are " + std::string{all.size() == 2 ? "two" : std::to_string(all.size())} + " chains";
  for (const std::uint64_t genesis : all) {
    explanation += (genesis == all.front() ? ", one of " : ", and one of ") +
                   names_of(present_nodes([genesis](const life& one) { return one.genesis == genesis; }));
    if (genesis == chain()) explanation += " (used here)";
  }
  explanation +=
      ", and each has data of its own: either their nodes could not reach each other when the chains were founded, or "
      "one chain was forced as a replacement of the other, and nodes of the old one still run; keep the chain whose "
      "data you need, stop the nodes of the other one, and start them again with no directory or an empty one. "
      "To keep their data, first run `artillery backup FILE --dir DIRECTORY`";
  return chain_conflict{chain_conflict::reason::two_chains,
                        present_nodes([](const life& one) { return one.genesis != 0; }), std::move(explanation)};
}

std::vector<const chain_bootstrap::life*> chain_bootstrap::restored_nodes() const {
  std::vector<const life*> found = candidates();
  std::erase_if(found, [](const life* one) { return one->restored == 0; });
  return found;
}

/// Whether nodes that could found a chain together were restored from different backups.
bool chain_bootstrap::have_other_backups() const {
  const std::vector<const life*> all = restored_nodes();
  return std::any_of(all.begin(), all.end(), [&](const life* one) { return one->restored != all.front()->restored; });
}

std::optional<chain_conflict> chain_bootstrap::find_conflict_of_backups() const {
  constexpr auto why = chain_conflict::reason::backup_unused;
  const std::vector<std::uint64_t> all = chains();
  if (is_unused_backup() && !all.empty()) {
    std::vector<node_id> nodes = present_nodes([](const life& one) { return one.genesis != 0; });
    std::string explanation =
        "this node was restored from a backup to found a new chain, but the cluster already has one, of " +
        names_of(nodes) +
        "; this node takes no part in it. To use the backup, stop the nodes of the other chain, and start them again "
        "with empty directories, or give the new chain another cluster name. To use the other chain, start this node "
        "with an empty directory";
    return chain_conflict{why, std::move(nodes), std::move(explanation)};
  }
  if (own_ != 0 || !confirmed_.empty() || !all.empty() || !have_other_backups()) return std::nullopt;
  std::vector<node_id> nodes;
  for (const life* one : restored_nodes()) nodes.push_back(one->who.id.node);
  std::string explanation = "the nodes " + names_of(nodes) +
                            " were restored from different backups, so no chain is founded; keep the node with the "
                            "backup that you need, and start the others again with empty directories";
  return chain_conflict{why, std::move(nodes), std::move(explanation)};
}

std::optional<chain_conflict> chain_bootstrap::find_conflict_of_lists() const {
  std::vector<chain_list> held = lists();
  std::erase_if(held, [this](const chain_list& list) { return !held_by_present(list); });
  if (held.empty()) return std::nullopt;
  auto why = chain_conflict::reason::member_lost;
  for (const chain_list& list : held) {
    const auto dead = why_dead(list);
    if (!dead) return std::nullopt;  // this list can still be founded
    if (*dead == chain_conflict::reason::contradiction) why = *dead;
  }
  std::vector<node_id> nodes =
      present_nodes([&](const life& one) { return std::find(held.begin(), held.end(), one.confirmed) != held.end(); });
  const std::vector<node_id> lost = lost_of(held);
  const std::string begin = (nodes.size() == 1 ? "the node " : "the nodes ") + names_of(nodes) +
                            (nodes.size() == 1 ? " has confirmed " : " have confirmed ");
  std::string explanation =
      why == chain_conflict::reason::contradiction
          ? begin +
                "contradictory lists of replicas, so no chain can be founded with any of these lists; stop all of "
                "these nodes and start them again"
          : begin + "a list of replicas, but " + (lost.empty() ? "another node" : names_of(lost)) +
                " of that list left, failed or was restarted before the chain was founded; if only its network is "
                "broken, repair that, otherwise stop all of these nodes and start them again";
  return chain_conflict{why, std::move(nodes), std::move(explanation)};
}

/// Returns why no chain can be founded with this list, as far as this node knows. No value if one can.
std::optional<chain_conflict::reason> chain_bootstrap::why_dead(const chain_list& list) const {
  std::optional<chain_conflict::reason> why;
  for (const std::uint64_t incarnation : list) {
    const life* one = find(incarnation);
    // All nodes must vote for it. A node that is gone before the chain is founded is missing, whatever it confirmed.
    if (one == nullptr || !one->present)
      why = chain_conflict::reason::member_lost;
    else if (!one->confirmed.empty() && one->confirmed != list)
      return chain_conflict::reason::contradiction;
  }
  return why;
}

/// Returns the nodes on these lists that are gone, or run as another process, as far as this node knows their ids.
std::vector<node_id> chain_bootstrap::lost_of(const std::vector<chain_list>& lists) const {
  std::vector<node_id> lost;
  for (const chain_list& list : lists) {
    for (const std::uint64_t incarnation : list) {
      const life* const one = find(incarnation);
      if (one != nullptr && !one->present) lost.push_back(one->who.id.node);
      if (one != nullptr) continue;
      for (const replication::replica_id& each : confirmed_who_) {
        if (each.incarnation == incarnation) lost.push_back(each.node);
      }
    }
  }
  std::sort(lost.begin(), lost.end());
  lost.erase(std::unique(lost.begin(), lost.end()), lost.end());
  return lost;
}

std::string chain_bootstrap::missing_confirmations() const {
  std::vector<node_id> missing;
  for (const replication::replica_id& each : confirmed_who_) {
    const life* one = find(each.incarnation);
    if (one == nullptr || one->confirmed != confirmed_) missing.push_back(each.node);
  }
  return "waiting for confirmation by " + names_of(missing) + " (if this lasts, see the status there)";
}

}  // namespace artillery::detail
