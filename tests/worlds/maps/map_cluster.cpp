#include "worlds/maps/map_cluster.hpp"

#include <algorithm>
#include <chrono>
#include <system_error>
#include <utility>

#include "membership/maps/map_file.hpp"
#include "worlds/membership/membership_world.hpp"

namespace artillery::sim {

namespace {

membership::map_file_time simulated_file_time(time_point now) {
  return {now, static_cast<std::uint64_t>(now.time_since_epoch() / std::chrono::milliseconds{1})};
}

}  // namespace

map_cluster::map_cluster(std::uint64_t seed, const link_faults& faults)
    : world_{seed, faults}, random_{world_.seed_for("maps")} {}

// ---- processes ----

host map_cluster::add(membership::config settings, std::uint8_t version) {
  const host which = machines_.size();
  settings.name = "n" + std::to_string(which);
  machines_.push_back({std::move(settings), {.id = random_.identity(), .boot = 0, .version = version}});
  std::vector<endpoint> seeds;
  if (which > 0) seeds = {world_.at(0), world_.at(which - 1)};
  return world_.add(membership_world::address_of(which), make_process(which, std::move(seeds)));
}

void map_cluster::restart(host which, keeps what) {
  if (world_.is_up(which)) world_.crash(which);
  machine& it = machines_[which];
  if (what == keeps::nothing) it.who.id = random_.identity();
  if (what >= keeps::id) it.files.clear();
  if (what == keeps::older_file && it.files.size() > 1) {
    it.files.resize(it.files.size() - 1 - random_.below(std::min<std::size_t>(it.files.size() - 1, 3)));
    was_rolled_back_ = true;
  }
  std::vector<endpoint> seeds;
  for (host other = 0; other < machines_.size(); ++other) {
    if (other != which) seeds.push_back(world_.at(other));
  }
  world_.restart(which, make_process(which, std::move(seeds)));
}

std::unique_ptr<membership_host> map_cluster::make_process(host which, std::vector<endpoint> seeds) {
  constexpr std::uint32_t inputs_per_look = 16;
  machine& it = machines_[which];
  it.who.boot = models_.size() + 1 + clock_lead_;
  membership::core fresh{it.settings, it.who, detail::random{random_.next()}};
  models_.try_emplace(it.who.boot, it.files.empty() ? map_model::state{it.who.boot} : restore(which, fresh));
  membership_observer& observer = *this;
  auto process = std::make_unique<membership_host>(which, std::move(fresh), membership_world::address_of(which),
                                                   std::move(seeds), observer, inputs_per_look);
  it.core = &process->core();
  it.checks = std::make_unique<map_checks>(*it.core, it.settings, models_);
  return process;
}

map_model::state map_cluster::restore(host which, membership::core& into) {
  const saved_map& file = machines_[which].files.back();
  membership::versioned_map map;
  if (decode_map_file(file.contents, simulated_file_time(world_.now()), map)) report(which, "a file cannot be read");
  map_model::state state = file.state;
  for (auto& [key, expiry] : state.expiries) {
    const membership::map_entry* const entry = map.entries().find(key);
    const time_point before = std::exchange(expiry, entry == nullptr ? membership::no_expiry : entry->expiry);
    if (std::chrono::abs(std::max(expiry, world_.now()) - std::max(before, world_.now())) >
        std::chrono::milliseconds{2})
      report(which, "a restart has moved an expiry");
  }
  into.restore_map(std::move(map));
  ++seen_.files_restored;
  return state;
}

void map_cluster::call(host which, const membership_host::call& what) {
  world_.call(which, [what](program& process, time_point now, network_effects& out) {
    static_cast<membership_host&>(process).run(what, now, out);
  });
}

void map_cluster::later(host which, duration delay, std::function<void()> what) {
  world_.schedule(world_.now() + delay, [this, which, boot = machines_[which].who.boot, then = std::move(what)] {
    if (world_.is_up(which) && machines_[which].who.boot == boot) then();
  });
}

void map_cluster::leave(host which) {
  call(which, [](membership::core& running, time_point now, auto& out) { static_cast<void>(running.leave(now, out)); });
}

void map_cluster::gone(host at, time_point /*now*/) {
  later(at, {}, [this, at] { world_.crash(at); });
}

void map_cluster::forget(host at, host whom) {
  call(at, [id = machines_[whom].who.id](membership::core& running, time_point now, auto& out) {
    static_cast<void>(running.forget(id, now, out));
  });
}

bool map_cluster::lets_stream_pass(const endpoint& to) {
  for (host each = 0; each < world_.hosts(); ++each) {
    if (!machines_[each].accepts_streams && world_.at(each) == to) return false;
  }
  return true;
}

// ---- writes and files ----

void map_cluster::write(host owner, std::vector<membership::map_change> changes, std::optional<duration> ttl) {
  if (!has_expiry(owner)) ttl.reset();
  call(owner, [this, owner, ttl, all = std::move(changes)](membership::core& running, time_point now, auto& out) {
    const std::uint64_t number = ++seen_.writes;
    const std::error_code error = running.write_map(number, all, now, out, ttl);
    if (!error)
      return models_.at(machines_[owner].who.boot).write(number, all, ttl ? std::optional{now + *ttl} : std::nullopt);
    if (error != errc::has_left) report(owner, "a write was refused: " + error.message());
  });
}

void map_cluster::save_map(host at, const membership::shared_map& map) {
  map_model& model = models_.at(machines_[at].who.boot);
  const std::uint64_t version = map->head().stamp.version;
  model.follow(map->head().generation, version, world_.now());
  const map_model::state* const state = model.find(version);
  if (state == nullptr) return report(at, "a saved version was never written");
  const saved_map file{encode_map_file(*map, simulated_file_time(world_.now())), *state};
  const duration delay = save_delay_max_ * static_cast<int>(random_.below(101)) / 100;
  const auto error = random_.chance(save_errors_, 1'000) ? make_error_code(std::errc::io_error) : std::error_code{};
  if (!error || random_.chance(1, 2)) later(at, delay / 2, [this, at, file] { machines_[at].files.push_back(file); });
  later(at, delay, [this, at, error, version, &model] {
    call(at, [error, version, &model](membership::core& running, time_point now, auto& out) {
      model.end_save(version, static_cast<bool>(error));
      running.map_saved(error, now, out);
    });
  });
}

/// Whether a restart would now find this version, or a later one of which no write has failed.
bool map_cluster::is_saved(host owner, std::uint64_t version) const {
  const machine& it = machines_[owner];
  if (it.settings.map_file.empty()) return true;
  if (it.files.empty()) return version == 0;
  const map_model::state& saved = it.files.back().state;
  const map_model::state* const written = models_.at(it.who.boot).find(saved.version);
  return saved.version >= version && written != nullptr && written->entries == saved.entries;
}

void map_cluster::write_ended(host at, const membership::finished_write& what) {
  map_model& model = models_.at(machines_[at].who.boot);
  model.finish(what.call, static_cast<bool>(what.error));
  if (what.error) {
    ++seen_.writes_failed;
    return;
  }
  if (!is_saved(at, model.acknowledged())) report(at, "an acknowledged write would not survive a restart");
  if (map_of(at, at).version() < model.acknowledged()) report(at, "an owner does not read its own write");
}

// ---- checks ----

void map_cluster::map_changed(host at, const membership::member_map& map, time_point now) {
  ++seen_.copies;
  if (map.status == membership::map_status::incomplete) ++seen_.incomplete;
  if (map.status == membership::map_status::forgotten) ++seen_.forgotten;
  const membership::member_row* const row = core(at).table().find(map.owner);
  if (row != nullptr && map.state >= membership::member_state::failed) {
    time_point& first = first_absent_.try_emplace(map.owner, row->since).first->second;
    first = std::min(first, row->since);
  }
  const bool is_own_write = map.owner == machines_[at].who.id && map.version() > map_of(at, at).version();
  if (is_own_write) models_.at(machines_[at].who.boot).follow(map.generation(), map.version(), now);
  if (is_own_write && !is_saved(at, map.version())) report(at, "a version was published before it was saved");
  const bool can_refuse =
      has_expiry(at) && (row == nullptr || row->facts->version_newest >= membership::messages_version_with_expiry);
  const std::string violation = machines_[at].checks->on_map(map, was_rolled_back_ && !can_refuse, now);
  if (!violation.empty()) report(at, violation + ": version " + std::to_string(map.version()) + " of " + map.name);
}

void map_cluster::look_at(host at, const membership::core& running, time_point /*now*/) {
  report(at, machines_[at].checks->check_copies());
  report(at, machines_[at].checks->read(1));
  // The checksum would hide a broken rule.
  if (running.counted().maps_diverged > 0 && !was_rolled_back_) report(at, "a delta has led to another map");
  if (running.counted().dropped_malformed > 0) report(at, "a message was malformed");
}

void map_cluster::sent_datagram(host at, std::size_t size, time_point /*now*/) {
  if (size > machines_[at].settings.datagram_max) report(at, "a datagram is too large");
}

void map_cluster::heard_datagram(host /*at*/, bytes_view datagram, time_point /*now*/) {
  const auto read = membership::read_datagram(datagram, detail::cluster_tag("default"));
  if (kind_of(read.value.body) == membership::message_kind::maps) ++seen_.map_datagrams;
}

/// Whether a member has no copy, and the time for a first one may be over (M7).
bool map_cluster::is_too_late(host at, const membership::member_row& owner) const {
  const auto since = first_absent_.find(owner.key);
  return !owner.present() && machines_[at].checks->map_of(owner.key).content == nullptr &&
         since != first_absent_.end() && since->second + machines_[at].settings.tombstone <= world_.now();
}

/// Returns what one member still lacks, or an empty text.
std::string map_cluster::difference(host at) const {
  const std::vector<host> all = members();
  if (models_.at(machines_[at].who.boot).is_waiting()) return "a write does not end";
  const auto is_alive = [&](host other) {
    const membership::member_row* const row = core(at).table().find(machines_[other].who.id);
    return other == at || (row != nullptr && row->standing == core(other).own_standing());
  };
  if (core(at).present() + 1 != all.size() || !std::ranges::all_of(all, is_alive)) return "the lists of members differ";
  for (const membership::member_row& row : core(at).table()) {
    membership::map_head newest;
    for (const host other : all) {
      const membership::shared_map map = machines_[other].checks->map_of(row.key).content;
      if (map != nullptr && map->head().stamp.boot <= row.standing.boot && newest.stamp < map->head().stamp)
        newest = map->head();
    }
    const membership::member_map shown = machines_[at].checks->map_of(row.key);
    if (row.present() && shown.status == membership::map_status::incomplete && newest.generation == 0)
      return "a map that does not exist is marked as incomplete: " + row.facts->name;
    if (!row.is_listed() || newest.generation == 0 || is_too_late(at, row)) continue;
    if (row.present() && newest.stamp.boot != row.standing.boot)
      return "the map of an earlier process stays: " + row.facts->name;
    if (!machines_[at].checks->has_caught_up(row, newest)) return "a copy does not converge: of " + row.facts->name;
  }
  return {};
}

bool map_cluster::converge(duration limit) {
  const time_point end = world_.now() + limit;
  const auto lacks_nothing = [this](host at) { return difference(at).empty(); };
  duration step = std::chrono::milliseconds{1};
  for (; violations_.empty() && world_.now() < end && !std::ranges::all_of(members(), lacks_nothing); step += step / 2)
    world_.run_for(std::min(step, end - world_.now()));
  for (const host at : members()) {
    look_at(at, core(at), world_.now());
    report(at, difference(at));
    report(at, machines_[at].checks->read(SIZE_MAX));
  }
  return violations_.empty();
}

void map_cluster::report(host at, const std::string& violation) {
  if (!violation.empty()) violate(violation + ": at " + machines_[at].settings.name);
}

/// Keeps only the first one, since the others mostly follow from it.
void map_cluster::violate(const std::string& what) {
  const auto milliseconds = world_.now().time_since_epoch() / std::chrono::milliseconds{1};
  if (violations_.empty()) violations_.push_back("at " + std::to_string(milliseconds) + " ms: " + what);
}

// ---- the present state ----

std::vector<host> map_cluster::members() const {
  std::vector<host> all;
  for (host each = 0; each < machines_.size(); ++each) {
    if (world_.is_up(each)) all.push_back(each);
  }
  return all;
}

membership::member_map map_cluster::map_of(host owner, host at) const {
  return machines_[at].checks->map_of(machines_[owner].who.id);
}

std::uint64_t map_cluster::total(std::uint64_t membership::counters::* counter) const {
  std::uint64_t sum = 0;
  for (const host each : members()) sum += core(each).counted().*counter;
  return sum;
}

}  // namespace artillery::sim
