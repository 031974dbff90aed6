#include "worlds/chains/ideal_fleet.hpp"

#include <algorithm>
#include <utility>

#include "artillery/node/types.hpp"
#include "chains/knobs.hpp"
#include "replication/views/next_view.hpp"

namespace artillery::sim {

ideal_fleet::ideal_fleet(std::size_t count, std::size_t copies)
    : settings_{
          .id = {1, 1}, .count = count, .copies = copies, .lease = 3 * tick_length, .replace_after = replace_after} {
  chains::table_update founding;
  founding.found({.id = 1, .count = count, .copies = copies});
  write(founding);
  read_table();
}

node_id ideal_fleet::add(const std::string& zone) {
  membership::member& added = members_.emplace_back();
  const std::size_t number = members_.size();
  added.id = {detail::mix64(number), number};
  added.name = "n" + std::to_string(number);
  added.at = endpoint::v4(10, 0, static_cast<std::uint8_t>(number >> 8U), static_cast<std::uint8_t>(number), 7000);
  added.tags[std::string{node_config::chains_tag}] =
      std::to_string(settings_.count) + ' ' + to_string(chains::host_tag{7001, rows_.cluster.id});
  if (!zone.empty()) added.tags[std::string{chains::zone_tag}] = zone;
  set_present(added.id, true);
  return added.id;
}

node_id ideal_fleet::reimage(const node_id& node) {
  const node_id next = add();
  members_.back().name = members_.at(node.low - 1).name;
  members_.back().at = members_.at(node.low - 1).at;
  set_present(node, false);
  return next;
}

void ideal_fleet::set_present(const node_id& node, bool is_present) {
  members_.at(node.low - 1).state = is_present ? membership::member_state::alive : membership::member_state::failed;
  has_new_members_ = true;
  changed_at_ = now_;
}

void ideal_fleet::set_fitness(const node_id& node, chains::host_fitness fitness) {
  chains::host_tag tag = hosts_.all().at(node).tag;
  tag.fitness = fitness;
  std::ranges::find(members_, node, &membership::member::id)->tags[std::string{node_config::chains_tag}] =
      std::to_string(settings_.count) + ' ' + to_string(tag);
  hosts_.update(members_, settings_.count, now_);
  changed_at_ = now_ + chains::knobs::unfit_patience.value();
}

void ideal_fleet::set_draining(const node_id& node, bool is_draining) {
  change_row(node, [is_draining](chains::node_row& row) { row.is_draining = is_draining; });
}

void ideal_fleet::resize(std::size_t copies) {
  chains::table_update update;
  update.resize(rows_, copies, 0);
  write(update);
  read_table();
}

void ideal_fleet::change_row(const node_id& node, const std::function<void(chains::node_row&)>& change) {
  chains::node_row row = rows_.nodes.at(node);
  change(row);
  chains::table_update update;
  update.put_node(node, row);
  write(update);
  read_table();
}

std::set<node_id> ideal_fleet::present() const {
  std::set<node_id> all;
  for (const membership::member& each : members_) {
    if (each.state == membership::member_state::alive) all.insert(each.id);
  }
  return all;
}

std::size_t ideal_fleet::replicas_at(const node_id& node) const {
  return static_cast<std::size_t>(
      std::ranges::count_if(rows_.wanted, [&](const auto& each) { return each.second.has(node); }));
}

// --- time ---

bool ideal_fleet::settle() {
  const time_point deadline = now_ + std::chrono::hours{1};
  while (!is_at_rest() && now_ < deadline) tick();
  return is_at_rest();
}

void ideal_fleet::tick() {
  const bool is_active = now_ < changed_at_ + replace_after + 4 * tick_length;
  now_ += tick_length;
  if (std::exchange(has_new_members_, false)) hosts_.update(members_, settings_.count, now_);
  if (!is_active) return;
  if (const chains::table_update planned = plan(); !planned.empty()) write(planned);
  for (const auto& [chain, row] : rows_.views) {
    const auto next = next_view(chain);
    if (!next) continue;
    chains::table_update update;
    update.replace_view(chain, row, *next);
    write(update);
  }
  if (changed_at_ == now_) read_table();
}

std::optional<replication::view> ideal_fleet::next_view(std::size_t chain) {
  const replication::view& view = rows_.view_of(chain);
  const chains::wanted_row& wanted = rows_.wanted_of(chain);
  const auto drop = [&view](const replication::member& who) { return without(view, {&who.id, 1}, true); };
  const auto is_absent = [this](const replication::member& each) { return !hosts_.is_present(each.id.node); };
  if (std::ranges::all_of(view.replicas, is_absent)) return std::nullopt;
  for (const auto* members : {&view.replicas, &view.learners}) {
    if (const auto gone = std::ranges::find_if(*members, is_absent); gone != members->end()) return drop(*gone);
  }
  if (!view.learners.empty())
    return copied_at_[chain] <= now_ ? with_tail(view, view.learners.front().id, true) : std::nullopt;
  for (const node_id& each : wanted.nodes) {
    if (chains::has_replica_at(view, each) || !hosts_.is_present(each) || rows_.nodes.at(each).stalls.contains(chain))
      continue;
    copied_at_[chain] = now_ + std::chrono::seconds{1};
    return with_learner(view, {{each, view.epoch}, hosts_.find(each)->at}, true);
  }
  if (!std::ranges::all_of(wanted.nodes, [&](const node_id& each) { return chains::has_replica_at(view, each); }))
    return std::nullopt;
  for (const replication::member& each : view.replicas) {
    if (!wanted.has(each.id.node)) return drop(each);
  }
  if (view.replicas.front().id.node == wanted.nodes.front()) return std::nullopt;
  ++handovers_;
  return drop(view.replicas.front());
}

// --- the table ---

void ideal_fleet::write(const chains::table_update& update) {
  const bool is_applied = table_.write(update.finish());
  ARTILLERY_INVARIANT(is_applied);
  changed_at_ = now_;
}

void ideal_fleet::read_table() {
  const chains::table_rows before = std::exchange(rows_, chains::decode_rows(table_.read({}).rows, {}));
  ARTILLERY_INVARIANT(rows_.unreadable.empty());
  for (const auto& [chain, former] : before.wanted) {
    for (const node_id& each : rows_.wanted_of(chain).nodes) moves_ += former.has(each) ? 0U : 1U;
  }
}

}  // namespace artillery::sim
