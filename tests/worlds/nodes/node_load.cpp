#include "worlds/nodes/node_load.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "artillery/replication/slots.hpp"
#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

namespace {

constexpr duration load_timeout = std::chrono::seconds{3};
constexpr std::uint64_t shared_keys = 4;
constexpr std::uint64_t pause_milliseconds_max = 300;

std::string tag_of_chain(chain_choice chain, std::size_t count) {
  for (int i = 0; chain; ++i) {
    std::string tag = '{' + std::to_string(i) + '}';
    if (replication::chain_share{*chain, count}.holds(tag)) return tag;
  }
  return {};
}

/// A paused process makes no calls. The simulation refuses them, so the node cannot know of these failures.
bool can_call(const machine& at) {
  return !at.process->modules().is_paused();
}

}  // namespace

node_load::node_load(world& where, std::vector<machine>& machines, node_checks& checks, detail::random random)
    : world_{where},
      machines_{machines},
      checks_{checks},
      random_{random},
      tag_{tag_of_chain(checks.chain(), machines.front().config.chains.count)},
      wrote_at_(machines.size()),
      read_at_(machines.size()) {
  tick();
}

time_point node_load::served_since(std::size_t machine) const {
  return std::min(wrote_at_[machine], read_at_[machine]);
}

void node_load::keep_busy(time_point until) {
  constexpr duration pause = std::chrono::milliseconds{40};
  if (world_.now() >= until) return;
  world_.schedule(world_.now() + pause, [this, until] { keep_busy(until); });
  machine& at = machines_[static_cast<std::size_t>(random_.below(machines_.size()))];
  if (at.process != nullptr) write(at, "once/" + std::to_string(writes_));
}

void node_load::tick() {
  const duration pause = std::chrono::milliseconds{random_.below(pause_milliseconds_max)};
  world_.schedule(world_.now() + pause, [this] { tick(); });
  machine& at = machines_[static_cast<std::size_t>(random_.below(machines_.size()))];
  const std::uint64_t kind = random_.below(5);
  const std::string shared = "shared/" + std::to_string(random_.below(shared_keys));
  const std::string earlier =
      "once/" + std::to_string(writes_ - random_.below(std::min<std::uint64_t>(writes_, 20) + 1));
  if (at.process == nullptr) return;
  if (kind <= 1) write(at, kind == 0 ? shared : "once/" + std::to_string(writes_));
  if (kind >= 2) read(at, kind == 4 ? earlier : shared);
  if (world_.now() >= watch_until_) watch(at);
}

answered_call node_load::begin_call(const machine& at, const std::string& key) const {
  const auto started = static_cast<std::uint64_t>(at.process->started_at().time_since_epoch().count());
  return {.machine = at.index,
          .process = started * machines_.size() + at.index,
          .key = key + tag_,
          .version = {},
          .value = {},
          .began_at = world_.now(),
          .ended_at = {}};
}

void node_load::write(machine& at, const std::string& key) {
  answered_call call = begin_call(at, key);
  call.is_write = true;
  call.value = std::to_string(++writes_);
  const auto what = replication::write::put(bytes{call.key}, bytes{call.value});
  at.process->call([&what](client_program& client, replication::request_id id, time_point now,
                           network_effects& out) { client.write(id, what, now + load_timeout, now, out); },
                   [this, call, is_made = can_call(at)](const call_answer& answer) {
                     answered_call done = call;
                     done.version = answer.write.version;
                     done.epoch = answer.write.version.epoch;
                     if (is_made) outages_.on_result(machines_[call.machine], outage_checks::call::write, answer.error);
                     if (!answer.error) record(std::move(done));
                   },
                   checks_.chain());
}

void node_load::read(machine& at, const std::string& key) {
  at.process->read(
      bytes{key + tag_}, at.process->modules().now() + load_timeout,
      [this, call = begin_call(at, key), is_made = can_call(at)](const call_answer& answer) {
        answered_call done = call;
        done.epoch = answer.read.as_of.epoch;
        if (is_made) outages_.on_result(machines_[call.machine], outage_checks::call::read, answer.error);
        if (answer.read.value) {
          done.version = answer.read.version;
          done.value = answer.read.value->text();
        }
        if (!answer.error) record(std::move(done));
      },
      checks_.chain());
}

void node_load::record(answered_call call) {
  call.ended_at = world_.now();
  ++answered_;
  time_point& last = (call.is_write ? wrote_at_ : read_at_)[call.machine];
  last = std::max(last, call.began_at);
  checks_.on_answer(call);
}

/// The watch keeps its position through all faults, as a program does that stores it.
void node_load::watch(machine& at) {
  replication::query asked;
  if (position_) asked = {.what = replication::query::kind::changes, .after = *position_};
  watch_until_ = world_.now() + load_timeout;
  at.process->call(
      [&](client_program& client, replication::request_id id, time_point now, network_effects& out) {
        client.query(id, asked, replication::strong, {}, at.clock.local(watch_until_), now, out);
      },
      [this, call = ++watch_call_](const call_answer& answer) {
        if (call != watch_call_) return;
        watch_until_ = world_.now();
        if (answer.error == errc::compacted) {
          ++compacted_;
          position_.reset();
        }
        if (answer.error) return;
        if (position_) checks_.on_changes(*position_, answer.query.changes, answer.query.found.as_of);
        changes_ += answer.query.changes.size();
        position_ = answer.query.found.as_of;
      },
      checks_.chain());
}

}  // namespace artillery::sim
