#include "worlds/chains/table_checks.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <tuple>

#include "artillery/replication/slots.hpp"
#include "replication/views/next_view.hpp"
#include "worlds/chains/chains_process.hpp"
#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

// --- the table ---

table_checks::known_state table_checks::before_read(const std::vector<std::string>& keys) const {
  known_state known;
  if (keys.empty()) known.versions = versions_;
  for (const std::string& each : keys) {
    if (const auto found = versions_.find(each); found != versions_.end()) known.versions.insert(*found);
  }
  for (std::size_t chain = 0; chain < views_.size(); ++chain) known.epochs.push_back(newest_epoch(chain));
  return known;
}

void table_checks::on_read(const known_state& before, const std::vector<chains::table_row>& rows) {
  const chains::table_rows decoded = chains::decode_rows(rows, {});
  const auto is_older = [&](const auto& known) {
    const auto found = std::ranges::find(rows, known.first, &chains::table_row::key);
    return found == rows.end() ? !erased_.contains(known.first) : found->version < known.second;
  };
  const auto has_older_epoch = [&](const auto& row) { return row.second.view.epoch < before.epochs.at(row.first); };
  if (std::ranges::any_of(before.versions, is_older) || std::ranges::any_of(decoded.views, has_older_epoch))
    note_loss();
  learn(rows, decoded);
}

void table_checks::before_write(const chains::table_write& what) {
  ++writes_;
  std::vector<chains::table_row> rows;
  for (const auto& each : what.changes) {
    if (each.value) rows.push_back({each.key, *each.value});
    if (!each.value) erased_.insert(each.key);
  }
  // A later resize writes the same row, but names no sources.
  const chains::table_rows next = chains::decode_rows(rows, {});
  if (next.cluster.is_rebuilt() && !next.sources.empty()) check_rebuild(next);
}

void table_checks::check_rebuild(const chains::table_rows& next) {
  constexpr duration known_after = std::chrono::seconds{8};
  if (!has_consent_) cluster_.checks().fail("M7: the table is rebuilt without consent");
  if (size_.resized_at != 0 && next.cluster.copies != size_.copies)
    cluster_.checks().fail("M8: a rebuild undoes a resize");
  for (std::size_t chain = 0; chain < views_.size(); ++chain) {
    const replication::version& chosen_last = next.sources.at(chain).last;
    for (const machine& each : cluster_.machines()) {
      if (each.process == nullptr || each.process->started_at() + known_after > world_.now()) continue;
      if (each.process->replica(chain) == nullptr) {
        if (each.directory.chains.contains(chain)) fail(chain, "M7: the copy at " + each.config.name + " was not read");
        continue;
      }
      const replication::replica_status here = each.process->replica(chain)->core().status();
      // A replica in memory keeps its view. It may still receive records, but commits none without the others in it.
      const bool is_kept = !each.config.store_objects && chains_process::of(each).has_halted();
      if (is_kept && chains::has_replica_at(here.view, next.sources.at(chain).nodes.front())) continue;
      if (here.view.epoch != 0 && !is_kept) fail(chain, "M7: " + each.config.name + " still follows the lost table");
      if (here.stored_epoch >= next.cluster.epoch_floor) fail(chain, "M7: the epochs do not rise");
      if (here.has_copy && std::tie(here.last_epoch, here.last) > std::tie(chosen_last.epoch, chosen_last.seq))
        fail(chain, "M7: " + each.config.name + " has a more complete copy than the chosen one");
    }
  }
}

void table_checks::begin_rebuild() {
  expects_loss_ = has_consent_ = true;
  note_loss();
  cluster_.checks().on_operator();
}

void table_checks::end_rebuild() {
  expects_loss_ = has_consent_ = is_lost_ = false;
  versions_.clear();
  founded_ = {};
  for (node_checks& each : cluster_.checks_of_chains()) each.on_rebuilt_table();
}

void table_checks::on_applied(const chains::table_write& what, const replication::version& as) {
  std::vector<chains::table_row> rows;
  for (const auto& each : what.changes) {
    if (each.value) rows.push_back({each.key, *each.value, as});
  }
  learn(rows, chains::decode_rows(rows, {}));
}

void table_checks::learn(const std::vector<chains::table_row>& rows, const chains::table_rows& decoded) {
  if (founded_.id == 0) founded_ = decoded.cluster;
  size_ = std::max(size_, decoded.cluster.size());
  if (decoded.cluster.id != 0 && decoded.cluster.id != founded_.id && !note_loss())
    cluster_.checks().fail("the cluster is founded twice");
  for (const chains::table_row& each : rows) versions_[each.key] = std::max(versions_[each.key], each.version);
  for (const auto& [chain, row] : decoded.views) {
    const auto [known, is_new] = views_.at(chain).try_emplace(row.view.epoch, chosen{row.view, world_.now()});
    if (is_new) cluster_.checks_of_chains()[chain].on_chosen(row.view);
    if (known->second.view != row.view && !note_loss()) fail(chain, "one epoch has two views");
  }
}

bool table_checks::note_loss() {
  constexpr std::array damage{"directories_lost", "votes_lost", "logs_cut_short", "directories_put_back", "forces"};
  const machine& first = cluster_.machines().front();
  const bool has_damaged_root = first.config.chains.has_root &&
                                std::ranges::any_of(damage, [&](auto each) { return cluster_.count_of(each) != 0; });
  if (is_lost_ || (!expects_loss_ && !has_damaged_root)) return is_lost_;
  is_lost_ = true;
  cluster_.note("tables_lost", first);
  for (node_checks& each : cluster_.checks_of_chains()) each.on_lost_table();
  return true;
}

// --- the nodes ---

/// A node may act before it has read of a resize.
std::size_t table_checks::copies_known_to(const machine& at) {
  return chains_process::of(at).core().table().cluster.copies;
}

void table_checks::on_lease(std::size_t chain, const replication::replica_id& who, std::uint64_t epoch,
                            time_point asked_at) {
  if (is_lost_) return;
  ++leases_;
  const auto& all = views_[chain];
  const auto granted = all.find(epoch);
  if (granted == all.end() || !is_replica(granted->second.view, who))
    return fail(chain, "M2: a lease is granted to a replica that its view does not list");
  if (std::any_of(std::next(granted), all.end(), [&](const auto& each) { return each.second.known_at < asked_at; }))
    fail(chain, "M2: a lease is granted for an epoch that had ended before the request");
}

/// A head that hands over its place is the exception.
void table_checks::on_withdrawal(const machine& at, const replication::view& from, const chains::wanted_row& wanted) {
  const bool hands_over = from.replicas.front().id.node == at.directory.id && wanted.has(at.directory.id);
  cluster_.note(hands_over ? "heads_moved" : "withdrawals", at);
  if (!is_lost_ && from.replicas.size() < copies_known_to(at) + (hands_over ? 0 : 1)) {
    fail(replication::chain_share::of_number(from.chain)->index,
         "M3: the move from " + at.config.name + " lowers the number of copies");
  }
}

/// A node cannot know of a view that was chosen after its last read.
void table_checks::on_erasure(const machine& at, std::size_t chain) {
  constexpr duration read_takes_max = std::chrono::seconds{8};
  cluster_.note("replicas_erased", at);
  if (is_lost_) return;
  const auto& all = views_[chain];
  for (auto each = all.rbegin(); each != all.rend(); ++each) {
    const replication::view& view = each->second.view;
    if (chains::has_replica_at(view, at.directory.id)) break;
    if (view.replicas.size() >= copies_known_to(at)) return;
    if (each->second.known_at + read_takes_max < world_.now()) break;
  }
  fail(chain, "M3: " + at.config.name + " deletes its replica, though the chain lists it or lacks copies");
}

void table_checks::on_halt(const machine& at) {
  cluster_.note("halts", at);
  if (!is_lost_) cluster_.checks().fail(at.config.name + " stops its chains, though the table is intact");
}

}  // namespace artillery::sim
