#include "worlds/membership/fleet.hpp"

#include <memory>
#include <utility>

#include "membership/retention.hpp"
#include "worlds/membership/membership_world.hpp"

namespace artillery::sim {

using namespace std::chrono_literals;

/// Runs a member by a clock that lacks the times for which its machine was frozen.
class fleet::machine_program final : public program {
public:
  machine_program(std::unique_ptr<membership_host> process, const duration& lag)
      : process_{std::move(process)}, lag_{lag} {}

  void start(time_point now, network_effects& out) override { process_->start(now - lag_, out); }
  void receive(const connection& from, const bytes& message, time_point now, network_effects& out) override {
    process_->receive(from, message, now - lag_, out);
  }
  void link(const connection& which, link_state state, time_point now, network_effects& out) override {
    process_->link(which, state, now - lag_, out);
  }
  void expire(time_point now, network_effects& out) override { process_->expire(now - lag_, out); }
  [[nodiscard]] std::optional<time_point> next_deadline() const override {
    const auto due = process_->next_deadline();
    return due ? std::optional{*due + lag_} : std::nullopt;
  }
  void run(const membership_host::call& what, time_point now, network_effects& out) {
    process_->run(what, now - lag_, out);
  }

private:
  std::unique_ptr<membership_host> process_;
  const duration& lag_;
};

fleet::fleet(std::uint64_t seed, std::size_t addresses_idle, const link_faults& faults)
    : world_{seed, faults}, random_{world_.seed_for("fleet")}, addresses_idle_{addresses_idle} {}

// ---- what is done to members ----

host fleet::add(membership::config settings, std::optional<host> contact) {
  constexpr std::uint32_t inputs_per_check = 1'024;
  const bool is_reused = idle_.size() > addresses_idle_;
  const host which = is_reused ? idle_.front() : machines_.size();
  machine& added = is_reused ? machines_[which] : machines_.emplace_back();
  settings.name = "m" + std::to_string(started_++);
  added = {.settings = settings, .id = random_.identity()};
  departures_[added.id] = std::nullopt;
  const auto boot = static_cast<std::uint64_t>(world_.now().time_since_epoch() / 1us);
  const endpoint at = membership_world::address_of(which);
  membership_observer& observer = *this;
  auto process = std::make_unique<membership_host>(
      which, membership::core{std::move(settings), {.id = added.id, .boot = boot}, detail::random{random_.next()}}, at,
      std::vector<endpoint>{}, observer, inputs_per_check);
  added.process = process.get();
  auto running = std::make_unique<machine_program>(std::move(process), added.clock_lag);
  if (is_reused) {
    idle_.pop_front();
    world_.restart(which, std::move(running));
  } else {
    world_.add(at, std::move(running));
  }
  for (const host each : disconnected_) world_.isolate(each);
  if (contact) {
    call(which, [seed = world_.at(*contact)](membership::core& member, time_point now, auto& out) {
      static_cast<void>(member.add_seed(seed, now, out, membership::seed_kind::advisory));
    });
  }
  use(which);
  return which;
}

void fleet::remove(host which, departure how) {
  machine& removed = machines_[which];
  removed.process = nullptr;
  departures_[removed.id] = world_.now();
  std::erase_if(departures_, [&](const auto& each) { return each.second && *each.second + 1h < world_.now(); });
  if (how == departure::leave) {
    call(which, [](membership::core& member, time_point now, auto& out) { static_cast<void>(member.leave(now, out)); });
  }
  world_.schedule(world_.now() + (how == departure::leave ? removed.settings.leave_timeout : 0s), [this, which, how] {
    how == departure::power_off ? world_.power_off(which) : world_.crash(which);
    idle_.push_back(which);
  });
}

void fleet::put_to_sleep(host which, absence how, duration length) {
  machines_[which].wakes_at = world_.now() + length;
  if (how == absence::frozen) machines_[which].clock_lag += length;
  if (how != absence::offline) world_.suspend(which, length);
  if (how == absence::stopped) return;
  connect(which, false);
  world_.schedule(world_.now() + length, [this, which] { connect(which, true); });
}

void fleet::connect(host which, bool is_connected) {
  std::erase(disconnected_, which);
  if (!is_connected) disconnected_.push_back(which);
  for (host other = 0; is_connected && other < machines_.size(); ++other) {
    world_.uncut(which, other);
    world_.uncut(other, which);
  }
  for (const host each : disconnected_) world_.isolate(each);
}

void fleet::use(host which) {
  const bytes value = bytes::copy(std::vector<std::byte>(32, static_cast<std::byte>(random_.below(256))));
  const std::vector<membership::map_change> changes{{"key" + std::to_string(random_.below(4)), value}};
  call(which, [changes, value](membership::core& member, time_point now, auto& out) {
    static_cast<void>(member.write_map(1, changes, now, out));
    static_cast<void>(member.broadcast("used", value, now, out));
  });
}

void fleet::call(host which, const membership_host::call& what) {
  world_.call(which, [what](program& on, time_point now, network_effects& out) {
    static_cast<machine_program&>(on).run(what, now, out);
  });
}

// ---- checks ----

duration fleet::time_since_departure(const node_id& id) const {
  const auto found = departures_.find(id);
  if (found == departures_.end()) return 1h;
  return found->second ? world_.now() - *found->second : duration::zero();
}

void fleet::delivered(host at, const membership::event& event, time_point /*now*/) {
  const auto* added = std::get_if<membership::joined>(&event);
  if (added == nullptr) return;
  const duration safe = membership::safe_tombstone_min(machines_[at].settings);
  // A sleeper itself may be wrong at first. It reads old messages. If it was frozen, it cannot know of its absence
  // while it reaches only other sleepers.
  const duration grace = machines_[at].clock_lag > 0s ? safe : machines_[at].settings.probe_interval;
  if (time_since_departure(added->member.id) > safe && world_.now() > machines_[at].wakes_at + grace) {
    violate(at, "a departed member is present again: " + added->member.name);
  }
}

/// A member that has slept cannot date the departures that all others have forgotten. It counts from its waking.
void fleet::check_expiry() {
  for (host at = 0; at < machines_.size(); ++at) {
    const machine& each = machines_[at];
    const duration limit = each.settings.tombstone + membership::safe_tombstone_min(each.settings);
    if (each.process == nullptr || world_.now() < each.wakes_at + limit) continue;
    for (const membership::member_row& row : core(at).table()) {
      const bool is_visible = row.is_listed() || core(at).maps().find(row.name().value) != nullptr;
      if (is_visible && time_since_departure(row.key) > limit) {
        violate(at, "a departed member has not expired: " + row.facts->name);
      }
    }
  }
}

void fleet::check_complete() {
  for (host at = 0; at < machines_.size(); ++at) {
    if (machines_[at].process == nullptr) continue;
    std::size_t others = 0;
    for (const machine& other : machines_) {
      if (other.process == nullptr || other.id == machines_[at].id) continue;
      ++others;
      const membership::member_row* row = core(at).table().find(other.id);
      if (row == nullptr || !row->present()) return violate(at, "a running member is missing: " + other.settings.name);
      if (row->unverified) violate(at, "a running member stays unverified: " + other.settings.name);
      if (core(at).maps().find(row->name().value) == nullptr) violate(at, "a map is missing: " + other.settings.name);
    }
    if (core(at).present() != others) violate(at, "a departed member stays present");
  }
}

/// Keeps only the first one, since the others mostly follow from it.
void fleet::violate(host at, const std::string& what) {
  if (!violations_.empty()) return;
  violations_.push_back("at " + std::to_string(world_.now().time_since_epoch() / 1ms) + " ms: in the fleet, " + what +
                        ", at " + machines_[at].settings.name);
}

}  // namespace artillery::sim
