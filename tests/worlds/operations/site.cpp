#include "worlds/operations/site.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "node/chain_lives.hpp"

namespace artillery::sim::operations {

using namespace std::chrono_literals;

namespace {

std::vector<node_config> configs_of(const plan& drawn) {
  std::vector<node_config> all(plan::hosts_max);
  for (std::size_t i = 0; i < all.size(); ++i) {
    all[i].name = all[i].directory = "n" + std::to_string(i);
    all[i].expect = drawn.size;
    all[i].replace_after = drawn.replace_after;
    if (!drawn.has_leases) all[i].leases = replication::lease_mode::none;
    if (drawn.shards != 0) all[i].chains = {drawn.shards, true, nullptr};
  }
  return all;
}

bool knows_chain(const simulated_directory& of) noexcept {
  return of.genesis != 0 || (of.vote && of.vote->is_founded());
}

}  // namespace

void move_to_front(std::vector<host_record*>& hosts, const std::function<bool(const host_record*)>& is_preferred) {
  auto others = hosts.begin();
  for (auto each = hosts.begin(); each != hosts.end(); ++each) {
    if (is_preferred(*each)) std::rotate(others++, each, each + 1);
  }
}

site::site(std::uint64_t seed, const operations::plan& drawn)
    : plan{drawn}, world{seed}, knobs{drawn.knobs}, cluster{world, configs_of(drawn), random_for("machines")} {
  detail::random of_engines = random_for("engines");
  for (machine& each : cluster.machines()) {
    hosts.emplace_back(each);
    each.has_engine = of_engines.chance(2, 3) && plan.has_engines;
    each.on_deletion = [](chain_choice) {};  // it would replay all logs
  }
  if (plan.has_slew) cluster.hosts().draw_clocks(cluster.machines());
  if (plan.shards != 0) add_shards();
}

site::~site() {
  for (host_record& each : hosts) each.at.process.reset();
}

void site::add_shards() {
  chains::config config;
  config.count = plan.shards;
  config.copies = plan.size;
  config.lease = 300ms;  // the default with a root chain
  config.replace_after = plan.replace_after;
  table_checks_.emplace(world, cluster);
  table_.emplace(world, *table_checks_, random_for("table"));
  shards_.emplace(chains_site{world, cluster, *table_checks_, *table_, config});
  cluster.on_abandoned_copy = [this](const node_id& learner) { note_abandoned_copy(learner); };
  cluster.make_chains = [this, random = random_for("shards")](machine& at) mutable {
    return std::make_unique<chains_process>(shards_.value(), at, detail::random{random.next()});
  };
}

bool site::advance(duration length) {
  return advance_until([] { return false; }, length);
}

bool site::advance_until(const std::function<bool()>& is_done, duration length_max) {
  constexpr std::uint64_t events_max = 60'000'000;  // about a minute of CPU time
  const auto is_too_long = [this] { return world.counters().events > events_max; };
  world.run_until([&] { return verdicts.is_over() || is_too_long() || is_done(); }, length_max);
  if (is_too_long())
    verdicts.abort("the run is too long: it has not ended after " + std::to_string(events_max) + " events");
  return !verdicts.is_over();
}

void site::repeat(duration pause, std::function<bool()> what) {
  world.schedule(now() + pause, [this, pause, next = std::move(what)] {
    if (next()) repeat(pause, next);
  });
}

std::vector<host_record*> site::hosts_where(const std::function<bool(const host_record&)>& holds) {
  std::vector<host_record*> found;
  for (host_record& each : hosts) {
    if (holds(each)) found.push_back(&each);
  }
  return found;
}

host_record* site::next_running(const host_record* last) {
  const auto running = hosts_where([](const host_record& each) { return each.at.process != nullptr; });
  const auto next = std::ranges::find_if(
      running, [last](const host_record* each) { return last != nullptr && each->at.index > last->at.index; });
  if (next != running.end()) return *next;
  return running.empty() ? nullptr : running.front();
}

std::vector<chain_choice> site::data_chains() const {
  if (plan.shards == 0) return {std::nullopt};
  std::vector<chain_choice> all;
  for (std::size_t i = 0; i < plan.shards; ++i) all.emplace_back(i);
  return all;
}

replication::view site::chosen_view(chain_choice chain) {
  return (chain ? cluster.checks_of_chains()[*chain] : cluster.checks()).newest_view();
}

// --- processes and directories ---

/// A new host gets the name and the address of a destroyed one only if no other is left.
host_record* site::take_host(host_role role) {
  auto unused = hosts_where([](const host_record& each) { return each.role == host_role::unused; });
  if (unused.empty()) return nullptr;
  host_record* const taken = *std::ranges::min_element(unused, {}, &host_record::was_used);
  taken->role = role;
  taken->was_used = true;
  return taken;
}

void site::supervise() {
  for (host_record& each : hosts) {
    if (each.has_process && each.at.process == nullptr) on_exit(each);
    if (each.at.process == nullptr && may_start(each)) cluster.start(each.at);
    each.has_process = each.at.process != nullptr;
  }
}

/// The manual warns that `expect` empty nodes bootstrap a chain of their own if they do not reach the existing one.
bool site::may_start(const host_record& which) {
  if (which.role == host_role::unused || which.down_until > now()) return false;
  if (!detail::may_start_with(which.at.directory.mark)) return false;
  if (knows_chain(which.at.directory) || chosen_view({}).epoch == 0) return true;
  const auto is_new = [](const host_record& each) {
    return each.at.process != nullptr && !knows_chain(each.at.directory);
  };
  return hosts_where(is_new).size() + 1 < plan.size;
}

/// The process has ended by itself.
void site::on_exit(host_record& which) {
  which.has_process = false;
  if (which.role == host_role::restarting) {
    which.role = host_role::member;
  } else if (which.role == host_role::retiring) {
    which.role = host_role::unused;
    const destruction why{promise_of_leave(which)};
    const bool was_calm = why.allowed_by && !has_fault_since(which.signalled_at - 1min);
    destroy_directory(which, why);
    if (was_calm) check_copies_left(which);
  } else {
    cluster.note("evictions", which.at);
    which.down_until = now() + 2s;  // as in the packaged service
    if (which.at.displacements > 2)
      verdicts.breach(promise::identity, which.name() + " and its twin keep evicting each other");
  }
}

/// A leave waits only for a node that stays, and cannot help a chain that a fault has destroyed. So the manual says
/// that only a drain proves that a disk may go.
std::optional<promise> site::promise_of_leave(const host_record& which) {
  const std::optional<destruction> loss = permanent_loss();
  if (restarted_at >= which.signalled_at || (loss && !loss->allowed_by)) return std::nullopt;
  return promise::leave;
}

/// A full disk takes no second copy, a resize changes the floor, and a timeout ends the wait for it.
void site::check_copies_left(const host_record& retired) {
  if (now() - retired.signalled_at >= plan.leave_timeout) return;
  if (plan.size < 3 || plan.has(step_kind::resize) || plan.percent_full.front() != 0 || !rollbacks.empty()) return;
  for (const chain_choice chain : data_chains()) {
    if (copies_of(chain) < 2 && std::ranges::count(retired.short_elsewhere, chain) == 0)
      verdicts.breach(promise::floor, "the leave of " + retired.name() + " takes a chain down to one copy");
  }
}

std::ptrdiff_t site::copies_of(chain_choice chain) {
  const auto exists = [this](const replication::member& each) { return !destroyed_.contains(each.id.node); };
  return std::ranges::count_if(chosen_view(chain).replicas, exists);
}

void site::note_signal(host_record& which) {
  which.signalled_at = now();
  which.short_elsewhere = data_chains();
  std::erase_if(which.short_elsewhere, [&](chain_choice chain) {
    return copies_of(chain) >= 2 || detail::lists_node(chosen_view(chain).replicas, which.at.directory.id);
  });
}

void site::check_votes() {
  constexpr duration patience = 1min;  // for membership, and for pauses after failed hand-overs
  const time_point since = now() - patience;
  if (has_fault_since(since) || plan.has(step_kind::resize) || !rollbacks.empty() || permanent_loss()) return;
  const replication::view chain = chosen_view({});
  const auto is_long_gone = [&](const replication::member& each) {
    return destroyed_.contains(each.id.node) && destroyed_.at(each.id.node).at < since;
  };
  const auto could_vote = [&](const host_record& each) {
    return each.role == host_role::member && each.is_awake() && each.at.process->started_at() < since &&
           !detail::lists_node(chain.voters, each.at.directory.id) &&
           detail::lists_node(chain.learners, each.at.directory.id);
  };
  if (std::ranges::any_of(chain.voters, is_long_gone) && std::ranges::any_of(hosts, could_vote))
    verdicts.breach(promise::votes, "the vote of a host that is gone waits for a copy");
}

/// A full disk gives up a copy.
void site::check_copy(host_record& which) {
  const std::optional<copy_progress> before = std::exchange(which.copy, std::nullopt);
  if (!which.is_awake() || has_fault_since(now() - 10s) || plan.percent_full.front() != 0) return;
  if (!detail::lists_node(chosen_view({}).learners, which.at.directory.id)) return;
  const replication::replica_status here = which.at.process->modules().facts().replica;
  if (here.role != replication::role::learner || here.has_copy) return;
  which.copy = {here.self, here.view.replicas.back().id, here.objects_received};
  if (!before || before->learner != here.self || before->tail != which.copy->tail) return;
  which.copy->has_grown = before->has_grown || before->objects < here.objects_received;
  if (before->has_grown && before->objects > here.objects_received)
    verdicts.breach(promise::progress, "the copy at " + which.name() + " starts over, although the tail has stayed");
}

/// A fault or a new tail ends one copy of each shard.
void site::note_abandoned_copy(const node_id& learner) {
  std::deque<time_point>& recent = abandoned_copies_[learner];
  recent.push_back(now());
  while (recent.front() < now() - 1s) recent.pop_front();
  if (recent.size() > std::size_t{5} * plan.shards)
    verdicts.fatal_breach(promise::retry, "the copies for " + to_string(learner) + " start over without a pause");
}

void site::expect_quick_exit(const host_record& which) {
  constexpr duration patience = 30s;
  world.schedule(now() + patience, [this, &which, since = now(), process = std::weak_ptr{which.at.process}] {
    const bool was_paused = plan.has(step_kind::pause) || plan.has(step_kind::freeze);
    if (!was_paused && which.at.process != nullptr && which.at.process == process.lock() && which.signalled_at == since)
      verdicts.breach(promise::restart, which.name() + " still runs, although it leaves for a restart");
  });
}

/// A node that was killed during its leave has not left, so the operator repeats the signal after its start.
void site::kill(host_record& which, bool loses_power) {
  if (which.has_process && which.at.process == nullptr) on_exit(which);
  if (which.role == host_role::retiring) which.role = host_role::to_retire;
  if (which.role == host_role::restarting) which.role = host_role::member;
  which.has_process = false;
  cluster.kill(which.at, loses_power);
}

void site::destroy_directory(host_record& which, const destruction& why) {
  kill(which, true);
  const node_id former = which.at.directory.id;
  cluster.lose_directory(which.at);
  which.at.ailments = {};
  which.at.displacements = 0;
  const auto has_it = [&former](const host_record& each) { return each.at.directory.id == former; };
  if (hosts_where(has_it).empty()) destroyed_.emplace(former, destruction{why.allowed_by, now()});
  on_destroyed(why);
}

void site::put_directory(host_record& which, const simulated_directory& image) {
  kill(which, true);
  cluster.put_back(which.at, image);
  if (const auto& log = which.at.directory.log) which.at.place_on_disk({}, *log);
  for (const auto& [chain, folder] : which.at.directory.chains) which.at.place_on_disk(chain, *folder.log);
  which.at.displacements = 0;
  rollbacks.push_back(std::max(now(), which.down_until));
}

// --- ground truth ---

/// The cause is the last release. If a fault has a part in the loss, it is the cause instead: the operator could not
/// know that the released hosts were needed.
std::optional<destruction> site::loss_among(const std::vector<replication::member>& nodes, std::size_t needed) const {
  std::vector<destruction> gone;
  for (const replication::member& each : nodes) {
    if (const auto found = destroyed_.find(each.id.node); found != destroyed_.end()) gone.push_back(found->second);
  }
  if (gone.empty() || nodes.size() - gone.size() >= needed) return std::nullopt;
  return *std::ranges::max_element(gone, {},
                                   [](const destruction& each) { return std::pair{!each.allowed_by, each.at}; });
}

std::optional<destruction> site::permanent_loss() {
  std::vector<replication::view> views{chosen_view({})};
  // The voters may have accepted a hand-over that no replica has adopted.
  for (const host_record& each : hosts) {
    const auto& vote = each.at.directory.vote;
    if (vote && vote->value.epoch > views.front().epoch) views.push_back(vote->value);
  }
  for (std::size_t i = 0; i < plan.shards; ++i) views.push_back(chosen_view(i));
  for (const replication::view& each : views) {
    if (auto cause = loss_among(each.voters, each.voters.size() / 2 + 1)) return cause;
    if (auto cause = loss_among(each.replicas, 1)) return cause;
  }
  return std::nullopt;
}

bool has_store_defect(const machine& at, chain_choice chain) {
  const replica_program* const replica = at.process == nullptr ? nullptr : at.process->replica(chain);
  return replica != nullptr && replica->core().status().has_store_defect;
}

bool site::has_lost_last_intact_store() const {
  return std::ranges::any_of(damaged_stores, [this](const damaged_store& each) {
    return has_store_defect(*each.at, each.chain) && loss_among(each.intact, 1);
  });
}

}  // namespace artillery::sim::operations
