#include "worlds/nodes/node_cluster.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>
#include <variant>

#include "artillery/detail/enum_names.hpp"
#include "node/module_configs.hpp"
#include "replication/interface/epochs.hpp"
#include "replication/views/epoch_layout.hpp"
#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

namespace {

constexpr duration stop_patience = std::chrono::seconds{8};

std::vector<machine> machines_of(const std::vector<node_config>& configs) {
  std::vector<machine> all(configs.size());
  for (std::size_t i = 0; i < all.size(); ++i) {
    all[i].index = i;
    all[i].config = configs[i];
  }
  return all;
}

/// Returns what `artillery restore` writes for a backup of this log.
std::vector<replication::kept_item> restored_items(const replica_disk& source, std::uint64_t incarnation) {
  using namespace replication;
  chain_store objects;
  const restored data = source.written_content().read_back(objects);
  const std::uint64_t epoch = std::max(epoch_of_view(data.epoch), source.last().epoch);
  std::vector<kept_item> items{kept_name{incarnation}, kept_copy{data.base, data.sessions},
                               kept_part{{}, objects.scan({}, key_order{}, objects.size())}};
  for (const record& each : data.records) items.emplace_back(kept_record{each});
  items.insert(items.end(), {kept_copied{}, kept_name{incarnation_of_restored(incarnation, epoch)},
                             kept_epoch{epoch_of_restored(generation_of(epoch) + 1)}});
  return items;
}

}  // namespace

node_cluster::node_cluster(world& where, const std::vector<node_config>& configs, detail::random random)
    : world_{where},
      random_{random},
      machines_{machines_of(configs)},
      hosts_{where, machines_},
      checks_{where, machines_} {
  for (std::size_t i = 0; i < configs.front().chains.count; ++i) checks_of_chains_.emplace_back(where, machines_, i);
  for (machine& each : machines_)
    each.on_deletion = [this](chain_choice chain) { (chain ? checks_of_chains_[*chain] : checks_).check_disks(); };
}

void node_cluster::note(const std::string& step, const machine& at) {
  ++counts_[step];
  world_.note(step, at.index);
}

std::uint64_t node_cluster::count_of(const std::string& step) const {
  const auto found = counts_.find(step);
  return found == counts_.end() ? 0 : found->second;
}

// --- processes ---

void node_cluster::start(machine& at) {
  if (at.process != nullptr || !at.is_in_service) return;
  note("starts", at);
  const auto end_later = [this, &at] { at.process->modules().post([this, &at] { kill(at, false); }); };
  node_process::observer notify{
      .on_action = [this, &at](const detail::node_action& what) { checks_.on_action(at, what); },
      .on_event = [this, &at](const node_event& what) { on_event(at, what); },
      .on_log = [this, &at](const std::string& line) { world_.note("log: " + line, at.index); },
      .on_stop = end_later,
      .on_member =
          [this, &at](const membership::event& what) {
            if (on_member) on_member(at, what);
          }};
  at.process = std::make_shared<node_process>(world_, hosts_, at, detail::random{random_.next()}, std::move(notify));
  if (make_chains) at.process->attach(make_chains(at));
  if (at.log.kind != log_kind::none) at.process->start_log(checks_of_log_, detail::random{random_.next()});
}

void node_cluster::on_event(machine& at, const node_event& what) {
  const bool serves = std::holds_alternative<chain_formed>(what) || std::holds_alternative<chain_changed>(what);
  if (serves && at.config.expect != 0 && !at.process->modules().is_private()) at.directory.was_in_chain = true;
  const auto* event = std::get_if<replication::event>(&what);
  if (event == nullptr) return;
  if (event->what != replication::event::kind::serving) {
    const auto cause = detail::enumerator_of<replication::copy_failure>{event->cause}.name;
    return world_.note(std::string{to_string(event->what)} +
                           (event->cause == replication::copy_failure::none ? "" : ": " + std::string{cause}),
                       at.index);
  }
  const replication::replica_status here = at.process->modules().replica()->core().status();
  world_.note("serves in " + std::to_string(here.view.epoch) + " with " + std::to_string(here.view.replicas.size()) +
                  (here.view.storage == replication::storage_mode::disk ? " replicas on disks" : " replicas") + ", " +
                  std::to_string(here.view.learners.size()) + " learners, last record " + std::to_string(here.last),
              at.index);
  checks_.on_view(at);
}

void node_cluster::kill(machine& at, bool loses_power) {
  if (at.process == nullptr) return;
  note(loses_power ? "power_failures" : "ends", at);
  if (const log_process* log = at.process->log()) counts_["snapshots_loaded"] += log->core().status().snapshots_loaded;
  at.process->end(loses_power);
  at.process.reset();
}

void node_cluster::stop(machine& at) {
  if (at.process == nullptr) return;
  note("leaves", at);
  at.process->leave();
  if (!world_.run_until([&at] { return at.process == nullptr; }, stop_patience)) kill(at, false);
}

void node_cluster::partition(const std::vector<std::size_t>& one_side) {
  note("partitions", machines_[one_side.front()]);
  checks_.on_partition(true);
  for (node_checks& each : checks_of_chains_) each.on_partition(true);
  hosts_.partition(one_side);
}

void node_cluster::heal() {
  checks_.on_partition(false);
  for (node_checks& each : checks_of_chains_) each.on_partition(false);
  world_.heal();
}

// --- directories ---

void node_cluster::replace_directory(const std::string& step, machine& at, simulated_directory by) {
  checks_.before_damage();
  for (node_checks& each : checks_of_chains_) each.before_damage();
  kill(at, false);
  note(step, at);
  if (at.log.has_own_disk) by.entries = std::move(at.directory.entries);
  at.directory = std::move(by);
  checks_.after_damage();
  for (node_checks& each : checks_of_chains_) each.after_damage();
}

void node_cluster::lose_directory(machine& at) {
  replace_directory("directories_lost", at, {});
}

void node_cluster::lose_vote(machine& at) {
  kill(at, false);
  simulated_directory damaged = at.directory.snapshot();
  damaged.vote.reset();
  damaged.genesis = 0;
  damaged.lineage = {};
  damaged.was_in_chain = damaged.was_in_chain && damaged.log != nullptr && damaged.log->last().seq != 0;
  replace_directory("votes_lost", at, std::move(damaged));
}

void node_cluster::cut_log_short(machine& at, std::size_t items, chain_choice chain) {
  kill(at, false);
  simulated_directory damaged = at.directory.snapshot();
  const auto log = damaged.folder_of(chain).log;
  if (log == nullptr || log->size() <= items) return;
  log->cut_short(items);
  // Without the folder `register`, only data shows that the directory was part of a chain.
  const bool has_data = log->last().seq != 0 || (log->engine() && log->engine()->last_applied().seq != 0);
  const bool has_vote = damaged.vote && damaged.vote->is_founded();
  if (!chain && !has_vote && damaged.genesis == 0 && !has_data) damaged.was_in_chain = false;
  damaged.set_lacks_writes(chain, true);
  replace_directory("logs_cut_short", at, std::move(damaged));
}

void node_cluster::put_back(machine& at, const simulated_directory& older) {
  simulated_directory copy = older.snapshot();
  copy.lacks_writes = true;
  for (auto& [chain, folder] : copy.chains) folder.lacks_writes = true;
  checks_.on_rollback(copy, at.directory);
  replace_directory("directories_put_back", at, std::move(copy));
}

void node_cluster::restore(machine& at, const replica_disk& source) {
  const auto time_of_day =
      std::chrono::floor<std::chrono::microseconds>(world_.wall_clock(at.index).time_since_epoch());
  const auto incarnation = replication::incarnation_at(static_cast<std::uint64_t>(time_of_day.count()), random_.next());
  simulated_directory made;
  made.has_backup = true;
  made.log = at.new_log({}, nullptr, incarnation, random_.next(), std::chrono::milliseconds{1});
  for (const replication::kept_item& each : restored_items(source, incarnation)) made.log->write(each, {});
  made.log->synced(world_.now());
  made.log->crash();
  replace_directory("restores", at, std::move(made));
}

}  // namespace artillery::sim
