#include "chains/placement/placement.hpp"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "artillery/chains/types.hpp"
#include "chains/knobs.hpp"
#include "chains/mutant.hpp"
#include "node/life_cycle/copy_policy.hpp"

namespace artillery::chains {

bool placement::node_load::has_room() const noexcept {
  return is_present && !is_draining && chains.size() < replicas_per_node_max;
}

bool placement::node_load::is_busy() const noexcept {
  return is_present && knobs::moves_max.is_reached_by(moves);
}

placement::placement(const table_rows& table, const host_list& hosts, time_point lost_before, time_point unfit_before)
    : table_{table}, hosts_{hosts}, lost_before_{lost_before}, unfit_before_{unfit_before}, room_{table} {
  for (const auto& [id, row] : table.nodes) nodes_[id] = {row.zone, hosts.is_present(id), row.is_draining};
  for (auto& [id, node] : nodes_) {
    node.row = &table.nodes.at(id);
    if (!node.is_present) continue;
    const host_list::host& known = hosts.all().at(id);
    node.fitness = known.tag.fitness;
    node.needs_relief = node.fitness >= host_fitness::cannot_join && known.worsened_at <= unfit_before;
    if (!node.row->stalls.empty() || hosts.is_unreliable(id))
      node.fitness = std::max(node.fitness, host_fitness::resting);
  }
  for (const auto& [chain, wanted] : table.wanted) {
    const replication::view& view = table.view_of(chain);
    chains_[chain] = {wanted.nodes, !is_in_place(view, wanted)};
    count(chain, true);
    for (const node_id& each : wanted.nodes) {
      if (!has_replica_at(view, each)) ++nodes_[each].moves;
    }
    for (const replication::member& each : view.replicas) {
      nodes_[each.id.node].has_replica = true;
      if (!wanted.has(each.id.node)) ++nodes_[each.id.node].moves;
    }
  }
  for (const auto& [id, node] : nodes_) {
    if (node.is_draining || (!node.is_present && node.chains.empty())) continue;
    ++members_;
    if (!node.is_present) ++absent_;
  }
}

bool placement::is_frozen() const noexcept {
  return absent_ != 0 && 3 * absent_ >= members_;
}

void placement::count(std::size_t chain, bool adds) {
  const std::vector<node_id>& wanted = chains_[chain].nodes;
  for (const node_id& each : wanted) {
    if (adds) nodes_[each].chains.push_back(chain);
    if (!adds) std::erase(nodes_[each].chains, chain);
  }
  if (!wanted.empty()) adds ? ++nodes_[wanted.front()].heads : --nodes_[wanted.front()].heads;
}

void placement::begin(const planned_move& move) {
  const std::vector<node_id> before = chains_[move.chain].nodes;
  for (const auto* nodes : {&before, &move.nodes}) {
    for (const node_id& each : *nodes) {
      if (std::ranges::count(before, each) != std::ranges::count(move.nodes, each)) ++nodes_[each].moves;
    }
  }
  count(move.chain, false);
  chains_[move.chain] = {move.nodes, true, true};
  count(move.chain, true);
}

std::optional<planned_move> placement::place(std::size_t chain) const {
  std::vector<node_id> nodes;
  while (nodes.size() < table_.cluster.copies) {
    const auto next = best_partner(chain, nodes, {});
    if (!next) return std::nullopt;
    nodes.push_back(*next);
  }
  // A small zone fills up first. The last chains would then find room at too few nodes.
  if (!leaves_room(nodes)) nodes = emptiest(nodes.size());
  return planned_move{chain, with_best_head(std::move(nodes))};
}

/// Whether all other chains can still be placed if these nodes take one more.
bool placement::leaves_room(const std::vector<node_id>& taken) const {
  const std::size_t unplaced = table_.cluster.count - std::min(table_.cluster.count, chains_.size() + 1);
  std::size_t room = 0;
  for (const auto& [id, node] : nodes_) {
    const std::size_t held = node.chains.size() + static_cast<std::size_t>(std::ranges::count(taken, id));
    if (node.has_room()) room += std::min(replicas_per_node_max - held, unplaced);
  }
  return room >= unplaced * table_.cluster.copies;
}

/// So many nodes must have room.
std::vector<node_id> placement::emptiest(std::size_t count) const {
  std::vector<node_id> all;
  for (const auto& [id, node] : nodes_) {
    if (node.has_room()) all.push_back(id);
  }
  std::ranges::sort(all, {}, [this](const node_id& each) { return std::pair{nodes_.at(each).chains.size(), each}; });
  all.resize(count);
  return all;
}

std::optional<planned_move> placement::next_move() const {
  auto next = drop_copies();
  if (!next) next = cancel_move();
  if (is_frozen() && mutant(chains_mutation::freezes_repairs)) return next;
  if (!next) next = abandon_move();
  if (!next) next = add_copy();
  if (!next) next = replace_node();
  if (!next) next = relieve_node();
  // Until all nodes that must go are replaced, the counts of the others do not show what is needed.
  const auto is_replaced = [](const auto& each) {
    return each.second.moves != 0 && !each.second.chains.empty() && each.second.is_draining;
  };
  if (next || is_frozen() || std::ranges::any_of(nodes_, is_replaced)) return next;
  next = spread_over_zones();
  if (!next) next = balance_replicas();
  return next ? next : balance_heads();
}

/// The largest chains go first, as they are the hardest to place.
space_shortage placement::plan_drain(const node_id& node) {
  room_.allow_for_old_rows();
  nodes_.at(node).is_draining = true;
  std::vector<std::pair<std::size_t, node_id>> copies;
  for (const auto& [id, each] : nodes_) {
    for (const std::size_t chain : each.is_draining ? each.chains : std::vector<std::size_t>{})
      copies.emplace_back(chain, id);
  }
  std::ranges::sort(copies, std::ranges::greater{},
                    [this](const auto& each) { return std::pair{room_.size_of(each.first), each}; });
  space_shortage lacking;
  for (const auto& [chain, from] : copies) {
    std::vector<node_id> nodes = others_than(from, chain);
    if (const auto to = best_partner(chain, nodes, from)) {
      nodes.push_back(*to);
      begin({chain, std::move(nodes)});
    } else if (const std::uint64_t missing = least_missing(chain); missing != 0) {
      lacking = {lacking.copies + 1, lacking.bytes + missing};
    }
  }
  return lacking;
}

space_shortage placement::shortage() const {
  space_shortage lacking;
  for (const auto& [chain, load] : chains_) {
    const auto is_due = [&, index = chain](const node_id& each) {
      return (!nodes_.at(each).is_present || nodes_.at(each).is_draining) && must_go(each, index);
    };
    if (load.nodes.size() >= table_.cluster.copies && std::ranges::none_of(load.nodes, is_due)) continue;
    if (const std::uint64_t missing = least_missing(chain); missing != 0)
      lacking = {lacking.copies + 1, lacking.bytes + missing};
  }
  return lacking;
}

// --- the rules, in their order ---

/// After a resize. The surplus replicas withdraw only while all others serve, so a wrong choice loses nothing.
std::optional<planned_move> placement::drop_copies() const {
  for (const auto& [chain, load] : chains_) {
    if (load.is_planned || load.nodes.size() <= table_.cluster.copies) continue;
    const replication::view& view = table_.view_of(chain);
    const auto serves = [&](const node_id& each) { return nodes_.at(each).is_present && has_replica_at(view, each); };
    if (std::ranges::none_of(view.replicas, [&](const auto& each) { return serves(each.id.node); })) continue;
    std::vector<node_id> nodes = load.nodes;
    const auto surplus_rank = [&](const node_id& each) {
      const node_load& node = nodes_.at(each);
      return std::tuple{!node.is_present,        !serves(each),      !node.has_disk(),
                        node.is_draining,        node.fitness,       !has_space(node, chain),
                        in_zone_of(each, nodes), node.chains.size(), each != nodes.front()};
    };
    while (nodes.size() > table_.cluster.copies) nodes.erase(std::ranges::max_element(nodes, {}, surplus_rank));
    return planned_move{chain, std::move(nodes)};
  }
  return std::nullopt;
}

/// A replica that was moving away takes the place of an absent node at once. That copies nothing. Otherwise the absent
/// node would still count at the next failure, and could freeze placement.
std::optional<planned_move> placement::cancel_move() const {
  for (const auto& [chain, load] : chains_) {
    for (const node_id& each : load.nodes) {
      if (load.is_planned || nodes_.at(each).is_present || has_replica_at(table_.view_of(chain), each)) continue;
      if (auto next = keep_replica(chain, each)) return next;
    }
  }
  return std::nullopt;
}

/// A stalled move stays if there is no other node. Nodes that have failed at this chain do not take turns.
std::optional<planned_move> placement::abandon_move() const {
  if (mutant(chains_mutation::keeps_stalled_move)) return std::nullopt;
  for (const auto& [id, node] : nodes_) {
    for (const std::size_t chain : node.chains) {
      if (!node.has_stalled(chain) || chains_.at(chain).is_planned || has_replica_at(table_.view_of(chain), id))
        continue;
      if (auto next = keep_replica(chain, id)) return next;
      if (auto next = make_room(chain, id)) return next;
      const auto to = best_partner(chain, others_than(id, chain), id);
      if (!to || nodes_.at(*to).has_stalled(chain)) continue;
      if (auto next = move(chain, id, *to)) return next;
    }
  }
  return std::nullopt;
}

/// A resized, restored or rebuilt chain has too few nodes. It admits returning ones, even if they are not wanted.
std::optional<planned_move> placement::add_copy() const {
  for (const auto& [chain, load] : chains_) {
    if (load.is_planned || load.nodes.size() >= table_.cluster.copies) continue;
    const replication::view& view = table_.view_of(chain);
    for (const replication::member& each : view.replicas) {
      if (std::ranges::count(load.nodes, each.id.node) != 0 || !nodes_.at(each.id.node).has_room()) continue;
      planned_move next{chain, load.nodes};
      next.nodes.push_back(each.id.node);
      return next;
    }
    if (!std::ranges::all_of(load.nodes, [&](const node_id& each) { return has_replica_at(view, each); })) continue;
    if (auto next = make_room(chain, {})) return next;
    const auto to = best_partner(chain, load.nodes, {});
    if (!to || nodes_.at(*to).is_busy()) continue;
    planned_move next{chain, load.nodes};
    next.nodes.push_back(*to);
    return next;
  }
  return std::nullopt;
}

std::optional<planned_move> placement::replace_node() const {
  for (const auto& [id, node] : nodes_) {
    const bool could_stay = node.is_present && !node.is_draining;
    if (could_stay && !hosts_.is_unreliable(id)) continue;
    for (const std::size_t chain : node.chains) {
      if (!must_go(id, chain)) continue;
      if (auto next = make_room(chain, id)) return next;
      // A chain that lacks a copy does not wait for a new node: its first moves may be stuck.
      const auto to = best_partner(chain, others_than(id, chain), id, !node.is_present);
      if (to && could_stay && hosts_.is_unreliable(*to)) continue;  // the two would take turns
      if (auto next = to ? move(chain, id, *to) : std::nullopt) return next;
      if (auto next = node.is_present ? std::nullopt : keep_replica(chain, id)) return next;
    }
  }
  return std::nullopt;
}

/// Moves replicas only to fit nodes. If all replicas of a chain have trouble, its load or its size is the cause.
/// Then only a node that reports more disk space can help.
std::optional<planned_move> placement::relieve_node() const {
  const auto is_sound = [this](const replication::member& each) {
    return nodes_.at(each.id.node).is_present && nodes_.at(each.id.node).fitness != host_fitness::unfit;
  };
  for (const auto& [id, node] : nodes_) {
    if (!node.needs_relief) continue;
    for (const std::size_t chain : node.chains) {
      const replication::view& view = table_.view_of(chain);
      const bool serves = has_replica_at(view, id);
      if (!must_go(id, chain) || (serves && node.fitness != host_fitness::unfit)) continue;
      const std::vector<node_id> others = others_than(id, chain);
      const auto to = best_partner(chain, others, id);
      // With two copies, the writes wait for this replica, which is worse than a shared zone.
      const bool can_stay = serves && others.size() > 1;
      if (to && can_stay && in_zone_of(*to, others) > in_zone_of(id, others)) continue;
      const bool gains_space = to && nodes_.at(*to).has_disk() && !has_space(node, chain);
      const bool has_sound_replica = std::ranges::any_of(view.replicas, is_sound);
      if (to && is_fit(*to, chain) && (gains_space || has_sound_replica)) {
        if (auto next = move(chain, id, *to)) return next;
        continue;
      }
      if (auto next = serves ? std::nullopt : keep_replica(chain, id)) return next;
      if (auto next = has_sound_replica && !can_stay ? make_room(chain, id) : std::nullopt) return next;
    }
  }
  return std::nullopt;
}

/// All nodes that suit `chain` may be full, while others have room, such as those that hold it. Then a full node gives
/// another chain away. That waits until the calling rule can fill the free place, or else balancing would.
std::optional<planned_move> placement::make_room(std::size_t chain, const node_id& instead_of) const {
  if (has_replica_at(table_.view_of(chain), instead_of) && nodes_.at(instead_of).is_busy()) return std::nullopt;
  const std::vector<node_id> holders = others_than(instead_of, chain);
  std::vector<node_id> full;
  for (const auto& [id, node] : nodes_) {
    if (!node.is_present || node.is_draining || std::ranges::count(node.chains, chain) != 0) continue;
    if (!is_fit(id, chain) || loses_last_disk(instead_of, id, holders)) continue;
    if (node.has_room()) return std::nullopt;
    if (!node.is_busy()) full.push_back(id);
  }
  std::ranges::sort(full, {}, [&](const node_id& each) { return std::pair{in_zone_of(each, holders), each}; });
  for (const node_id& each : full) {
    if (auto next = displace(each, instead_of)) return next;
  }
  return std::nullopt;
}

/// Moves any chain away from a node. It avoids those that need a move of their own, or would crowd a zone.
std::optional<planned_move> placement::displace(const node_id& from, const node_id& leaving) const {
  std::optional<planned_move> best;
  std::pair<bool, std::size_t> least_cost;
  for (const std::size_t chain : nodes_.at(from).chains) {
    if (chains_.at(chain).is_moving) continue;
    const std::vector<node_id> others = others_than(from, chain);
    const auto to = best_partner(chain, others, from);
    if (!to || !is_fit(*to, chain) || loses_last_disk(from, *to, others)) continue;
    const bool needs_move = others.size() + 1 < table_.cluster.copies || std::ranges::count(others, leaving) != 0;
    const std::pair cost{needs_move, in_zone_of(*to, others)};
    if (auto next = move(chain, from, *to); next && (!best || cost < least_cost)) {
      best = std::move(next);
      least_cost = cost;
    }
  }
  return best;
}

/// Wants a replica again that was being handed over. Its node is busy for as long as it waits for the absent one.
std::optional<planned_move> placement::keep_replica(std::size_t chain, const node_id& absent) const {
  for (const replication::member& each : table_.view_of(chain).replicas) {
    const node_id& holder = each.id.node;
    if (std::ranges::count(chains_.at(chain).nodes, holder) == 0 && nodes_.at(holder).has_room())
      return move(chain, absent, holder);
  }
  return std::nullopt;
}

/// A node that holds no copy is replaced even while its chain moves, since that move may wait for this very node.
/// So is one whose chain has arrived only at unfit nodes, since the last healthy replica does not withdraw.
bool placement::must_go(const node_id& node, std::size_t chain) const {
  const chain_load& load = chains_.at(chain);
  const replication::view& view = table_.view_of(chain);
  if (load.is_planned) return false;
  const auto is_sound = [this](const node_id& each) {
    return hosts_.find(each) == nullptr || hosts_.find(each)->tag.fitness != host_fitness::unfit;
  };
  if (nodes_.at(node).is_present)
    return !load.is_moving || !has_replica_at(view, node) || std::ranges::all_of(load.nodes, [&](const node_id& each) {
      return has_replica_at(view, each) && !is_sound(each);
    });
  if (nodes_.at(node).is_draining) return true;
  // A node that leaves still passes its copy on.
  const auto runs = [this](const node_id& each) { return hosts_.find(each) != nullptr && hosts_.find(each)->runs; };
  if (std::ranges::none_of(view.replicas, [&](const auto& each) { return runs(each.id.node); })) return false;
  if (hosts_.absent_since(node) <= lost_before_ || hosts_.is_reimaged(node) || hosts_.is_unreliable(node)) return true;
  // A chain that waits for this node would hold up the drain of another one.
  const auto is_drained = [&](const node_id& each) { return hosts_.is_present(each) && nodes_.at(each).is_draining; };
  if (std::ranges::any_of(load.nodes, is_drained)) return true;
  return !hosts_.will_restart(node) && is_below_floor(chain, node);
}

/// Whether too few of the wanted nodes remain to wait for this one. A node that leaves waits for its successor then.
bool placement::is_below_floor(std::size_t chain, const node_id& absent) const {
  const auto is_sound = [this](const node_id& each) {
    return hosts_.find(each) == nullptr || hosts_.find(each)->tag.fitness != host_fitness::unfit;
  };
  const bool is_waiting = hosts_.find(absent) != nullptr && hosts_.find(absent)->runs;
  // A node that leaves counts only the copies that answer, and that are as healthy as its own.
  const auto counts = [&](const node_id& each) {
    if (is_waiting) return hosts_.is_present(each) && (is_sound(each) || !is_sound(absent));
    return hosts_.is_present(each) || (hosts_.will_restart(each) && hosts_.absent_since(each) > lost_before_);
  };
  const auto remaining = std::ranges::count_if(chains_.at(chain).nodes, counts);
  // A single copy is one failure from a loss. But with many nodes absent, the others may be about to start.
  if (remaining <= 1 && !is_frozen()) return true;
  const node_row* const row = nodes_.at(absent).row;
  const std::size_t floor = detail::copies_floor(table_.cluster.copies, row == nullptr ? 1 : row->replicas_min);
  return std::cmp_less(remaining, floor) && (is_waiting || hosts_.absent_since(absent) <= unfit_before_);
}

std::optional<planned_move> placement::spread_over_zones() const {
  std::set<std::string> zones;
  for (const node_load* each : possible_targets()) zones.insert(each->zone);
  for (const auto& [chain, load] : chains_) {
    const auto has_fewer = [this, &nodes = load.nodes](const std::string& zone, std::size_t than) {
      const auto is_there = [&](const node_id& each) { return nodes_.at(each).zone == zone; };
      return std::cmp_less(std::ranges::count_if(nodes, is_there), than);
    };
    std::vector<node_id> fullest_first = load.is_moving ? std::vector<node_id>{} : load.nodes;
    std::ranges::sort(fullest_first, std::ranges::greater{}, [this, &nodes = load.nodes](const node_id& each) {
      return std::pair{nodes_.at(each).chains.size(), nodes.end() - std::ranges::find(nodes, each)};
    });
    for (const node_id& from : fullest_first) {
      const std::vector<node_id> others = others_than(from, chain);
      const std::size_t crowd = in_zone_of(from, others);
      if (std::ranges::none_of(zones, [&](const std::string& zone) { return has_fewer(zone, crowd); })) continue;
      const auto to = best_partner(chain, others, from);
      if (!to || !is_fit(*to, chain) || in_zone_of(*to, others) >= crowd || loses_last_disk(from, *to, others))
        continue;
      if (auto next = move(chain, from, *to)) return next;
    }
  }
  return std::nullopt;
}

/// Takes replicas only from the fullest nodes that can give one away. If these are busy, it waits for them.
std::optional<planned_move> placement::balance_replicas() const {
  std::map<std::size_t, std::vector<node_id>, std::greater<>> by_load;
  for (const auto& [id, node] : nodes_) {
    if (node.is_present && !node.is_draining) by_load[node.chains.size()].push_back(id);
  }
  std::size_t least = replicas_per_node_max;
  for (const node_load* each : possible_targets()) least = std::min(least, each->chains.size());
  for (const auto& [load, sources] : by_load) {
    if (load < least + 2) break;
    bool must_wait = false;
    for (const node_id& from : sources) {
      for (const std::size_t chain : nodes_.at(from).chains) {
        const std::vector<node_id> others = others_than(from, chain);
        const auto to = best_partner(chain, others, from);
        if (!to || !is_fit(*to, chain) || nodes_.at(*to).chains.size() + 2 > load ||
            in_zone_of(*to, others) > in_zone_of(from, others) || loses_last_disk(from, *to, others))
          continue;
        if (auto next = chains_.at(chain).is_moving ? std::nullopt : move(chain, from, *to)) return next;
        if (nodes_.at(*to).is_busy()) return std::nullopt;
        must_wait = true;
      }
    }
    if (must_wait) break;
  }
  return std::nullopt;
}

std::optional<planned_move> placement::balance_heads() const {
  const auto is_moving = [](const auto& each) { return each.second.is_present && each.second.moves != 0; };
  if (std::ranges::any_of(nodes_, is_moving)) return std::nullopt;
  for (const auto& [chain, load] : chains_) {
    if (load.is_moving) continue;
    std::vector<node_id> next = with_best_head(load.nodes);
    if (nodes_.at(next.front()).heads + 2 <= nodes_.at(load.nodes.front()).heads)
      return planned_move{chain, std::move(next)};
  }
  return std::nullopt;
}

// --- choices ---

/// Returns the nodes that are fit for the smallest chain. A search for moves to other nodes takes long, and finds none.
std::vector<const placement::node_load*> placement::possible_targets() const {
  const std::size_t smallest = room_.smallest_chain();
  std::vector<const node_load*> targets;
  for (const auto& [id, node] : nodes_) {
    if (node.has_room() && is_fit(id, smallest)) targets.push_back(&node);
  }
  return targets;
}

bool placement::is_fit(const node_id& node, std::size_t chain) const {
  return nodes_.at(node).fitness == host_fitness::fit && has_space(nodes_.at(node), chain);
}

/// The only copy of a durable chain needs a disk.
bool placement::has_space(const node_load& node, std::size_t chain) const {
  if (!node.has_disk()) {
    const auto is_durable = [this](const replication::member& each) {
      const auto holder = nodes_.find(each.id.node);
      return holder != nodes_.end() && holder->second.has_disk();
    };
    return table_.cluster.copies > 1 || std::ranges::none_of(table_.view_of(chain).replicas, is_durable);
  }
  return room_.missing(*node.row, node.chains, chain) == 0;
}

/// No new copy may stop the writes of the other chains on a disk. A chain that is being founded is still empty.
bool placement::takes_copy(const node_id& node, std::size_t chain) const {
  const node_load& load = nodes_.at(node);
  const replication::view& view = table_.view_of(chain);
  return !load.has_disk() || view.epoch == 0 || has_replica_at(view, node) || has_space(load, chain);
}

/// Returns the fewest bytes that a node lacks to take a copy. 0 if disk space is not the obstacle.
std::uint64_t placement::least_missing(std::size_t chain) const {
  std::optional<std::uint64_t> least;
  for (const auto& [id, node] : nodes_) {
    if (!node.has_room() || std::ranges::count(node.chains, chain) != 0) continue;
    const std::uint64_t missing = takes_copy(id, chain) ? 0 : room_.missing(*node.row, node.chains, chain);
    least = std::min(least.value_or(missing), missing);
  }
  return least.value_or(0);
}

bool placement::loses_last_disk(const node_id& from, const node_id& to, const std::vector<node_id>& others) const {
  const auto has_disk = [this](const node_id& each) {
    const auto found = nodes_.find(each);
    return found != nodes_.end() && found->second.has_disk();
  };
  return has_disk(from) && !has_disk(to) && std::ranges::none_of(others, has_disk);
}

std::size_t placement::in_zone_of(const node_id& node, const std::vector<node_id>& others) const {
  const std::string& zone = nodes_.at(node).zone;
  return static_cast<std::size_t>(
      std::ranges::count_if(others, [&](const node_id& each) { return nodes_.at(each).zone == zone; }));
}

/// Prefers a node with space, a fit one, another zone, then fewer replicas.
/// Among equals, new partners spread the load of a failed node.
std::optional<node_id> placement::best_partner(std::size_t chain, const std::vector<node_id>& others,
                                               const node_id& instead_of, bool is_urgent) const {
  std::map<node_id, std::size_t> shared;
  for (const node_id& other : others) {
    for (const std::size_t held : nodes_.at(other).chains) {
      for (const node_id& each : chains_.at(held).nodes) ++shared[each];
    }
  }
  std::vector<const std::string*> zones;
  zones.reserve(others.size());
  for (const node_id& each : others) zones.push_back(&nodes_.at(each).zone);
  std::optional<std::tuple<bool, bool, bool, host_fitness, std::ptrdiff_t, std::size_t, bool, std::size_t, node_id>>
      best;
  for (const auto& [id, node] : nodes_) {
    if (!node.has_room() || id == instead_of || std::ranges::count(others, id) != 0 || !takes_copy(id, chain)) continue;
    const bool may_be_stuck = is_urgent && node.is_busy() && !node.has_replica;
    const auto crowd =
        std::ranges::count_if(zones, [&zone = node.zone](const std::string* each) { return *each == zone; });
    const auto known = shared.find(id);
    const std::tuple cost{node.has_stalled(chain),
                          !has_space(node, chain) || loses_last_disk(instead_of, id, others),
                          may_be_stuck,
                          node.fitness,
                          crowd,
                          node.chains.size(),
                          node.is_busy(),
                          known == shared.end() ? 0 : known->second,
                          id};
    if (!best || cost < *best) best = cost;
  }
  return best ? std::optional{std::get<node_id>(*best)} : std::nullopt;
}

/// Returns nothing while one of the two nodes has enough moves. A node that still has its replica of the chain only
/// keeps it. Its other moves may wait for that.
std::optional<planned_move> placement::move(std::size_t chain, const node_id& from, const node_id& to) const {
  const bool is_source = has_replica_at(table_.view_of(chain), from);
  const bool is_target = !has_replica_at(table_.view_of(chain), to);
  if ((is_source && nodes_.at(from).is_busy()) || (is_target && nodes_.at(to).is_busy())) return std::nullopt;
  std::vector<node_id> nodes = others_than(from, chain);
  nodes.push_back(to);
  return planned_move{chain, chains_.at(chain).nodes.front() == from ? with_best_head(std::move(nodes)) : nodes};
}

std::vector<node_id> placement::with_best_head(std::vector<node_id> nodes) const {
  const auto head = std::ranges::min_element(nodes, {}, [this](const node_id& each) {
    return std::tuple{!nodes_.at(each).is_present || nodes_.at(each).is_draining, nodes_.at(each).heads};
  });
  std::rotate(nodes.begin(), head, nodes.end());
  return nodes;
}

std::vector<node_id> placement::others_than(const node_id& node, std::size_t chain) const {
  std::vector<node_id> others = chains_.at(chain).nodes;
  std::erase(others, node);
  return others;
}

}  // namespace artillery::chains
