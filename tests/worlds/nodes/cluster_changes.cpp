#include "worlds/nodes/cluster_changes.hpp"

#include <algorithm>
#include <chrono>
#include <string>

#include "worlds/log/log_operator.hpp"
#include "worlds/nodes/node_operator.hpp"
#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

namespace {

using namespace std::chrono_literals;

constexpr duration resize_timeout = 20s;
/// A node counts as slow for a minute, and may then wait as long to be admitted.
constexpr duration resize_takes_max = 200s;

std::vector<machine*> running_logs(node_cluster& cluster) {
  std::vector<machine*> all;
  for (machine& each : cluster.machines()) {
    if (each.process != nullptr && each.log.kind != log_kind::none) all.push_back(&each);
  }
  return all;
}

}  // namespace

cluster_changes::cluster_changes(world& where, node_cluster& cluster, const node_load& load, detail::random random)
    : world_{where},
      cluster_{cluster},
      random_{random},
      voters_{where, cluster},
      sizes_{where, cluster, load, voters_},
      size_{cluster.machines().front().config.expect} {
  for (machine& each : cluster.machines()) each.is_in_service = each.index < size_ || each.config.expect == 0;
}

// --- hosts ---

std::vector<machine*> cluster_changes::hosts_in_service() {
  std::vector<machine*> all;
  for (machine& each : cluster_.machines()) {
    if (each.is_in_service && each.config.expect != 0) all.push_back(&each);
  }
  return all;
}

machine* cluster_changes::any_running_node() {
  std::vector<machine*> all;
  for (machine& each : cluster_.machines()) {
    if (each.process == nullptr) continue;
    all.push_back(&each);
    // The nodes that wait for a private chain only refuse.
    if (each.process->modules().is_private() && random_.chance(2, 3)) return &each;
  }
  return all.empty() ? nullptr : all[static_cast<std::size_t>(random_.below(all.size()))];
}

/// New hosts come first. They expect more nodes than they are, or else they would bootstrap a chain in a partition.
void cluster_changes::add_hosts(std::size_t total) {
  const std::size_t missing = total - std::min(total, hosts_in_service().size());
  for (const bool takes_used : {false, true}) {
    for (machine& each : cluster_.machines()) {
      const bool is_new = each.directory.id.is_none();
      if (each.is_in_service || hosts_in_service().size() >= total || !(is_new || takes_used)) continue;
      if (is_new) each.config.expect = std::max(each.config.expect, missing + 1);
      each.is_in_service = true;
      cluster_.start(each);
    }
  }
  if (missing != 0) world_.run_for(std::chrono::milliseconds{random_.between(500, 2500)});
}

void cluster_changes::bootstrap() {
  for (machine& each : cluster_.machines()) cluster_.start(each);
  settle();
}

void cluster_changes::start_all_machines() {
  if (has_failed()) return;
  for (machine& each : cluster_.machines()) {
    each.is_in_service = true;
    cluster_.start(each);
  }
  settle();
}

void cluster_changes::lose_voters(std::size_t count) {
  if (has_failed()) return;
  const bool has_spares = random_.chance(1, 2);
  if (has_spares) add_hosts(size_ + count);
  if (has_spares) settle();
  const replication::view chain = cluster_.checks().newest_view();
  std::vector<machine*> lost = hosts_in_service();
  std::erase_if(lost, [&](const machine* one) { return !detail::lists_node(chain.voters, one->directory.id); });
  lost.resize(std::min(count, lost.size()));
  for (machine* each : lost) {
    cluster_.note("voters_lost", *each);
    cluster_.kill(*each, true);
  }
  add_hosts(size_ + count);
  for (machine* each : lost) {
    each->is_in_service = false;
    cluster_.kill(*each, true);  // a fault of the log may have restarted it
  }
  suffer_fault();
  const node_config& config = cluster_.machines().front().config;
  const auto votes = [this](const machine* one) {
    return detail::lists_node(cluster_.checks().newest_view().voters, one->directory.id);
  };
  const time_point until = world_.now() + resize_takes_max;
  while (!config.replace_voters && std::ranges::any_of(lost, votes) && world_.now() < until) {
    world_.run_for(2 * config.replace_after);
    node_operator follower{world_, cluster_};
    sizes_.is_durable() ? follower.replace_voter() : follower.follow_advice(true);
  }
  settle();
}

void cluster_changes::switch_off_spares() {
  const replication::view chain = cluster_.checks().newest_view();
  if (!switches_off_ || !size_checks::has_size(chain, size_)) return;
  for (machine* each : hosts_in_service()) {
    if (detail::lists_node(chain.replicas, each->directory.id) || detail::lists_node(chain.voters, each->directory.id))
      continue;
    cluster_.note("spares_switched_off", *each);
    each->is_in_service = false;
    cluster_.kill(*each, true);
  }
}

void cluster_changes::suffer_fault() {
  fault();
  for (machine& each : cluster_.machines()) cluster_.start(each);
}

void cluster_changes::settle() {
  sizes_.await_size(size_);
  sizes_.check_data();
  voters_.on_settled();
}

// --- calls ---

cluster_changes::outcome cluster_changes::call_resize(std::size_t size, const resize_options& how) {
  auto result = std::make_shared<outcome::element_type>();
  machine* const at = any_running_node();
  if (at == nullptr) return result;
  cluster_.note("resizes", *at);
  world_.note("to the size", size);
  const std::uint64_t epoch = cluster_.checks().newest_view().epoch;
  at->process->resize(size, how, [this, result, size, epoch, waits = how.wait](const detail::call_result& ended) {
    *result = ended;
    world_.note("outcome: " + ended.error.message() + " " + ended.resized.reason, size);
    if (ended.error && ended.resized.reason.empty()) cluster_.checks().fail("G4: a resize fails without a reason");
    if (ended.error || !waits) return;
    sizes_.check_reported_end(size, epoch);
    world_.schedule(world_.now(), [this] { switch_off_spares(); });
  });
  return result;
}

/// A node that ends drops its handlers.
std::error_code cluster_changes::await(const outcome& of) {
  if (!world_.run_until([&of] { return of->has_value() || of.use_count() == 1; }, 2 * resize_timeout))
    cluster_.checks().fail("G4: a resize outlasts its timeout");
  return of->has_value() ? (*of)->error : errc::not_running;
}

void cluster_changes::resize_until_done(std::size_t size, const resize_options& how) {
  size_ = size;
  voters_.on_resize(size);
  outcome call = call_resize(size, how);
  suffer_fault();
  const time_point since = world_.now();
  while (await(call) && !has_failed()) {
    if (world_.now() >= since + resize_takes_max)
      return cluster_.checks().fail("G5: a resize keeps failing: " +
                                    call->value_or(detail::call_result{}).resized.reason);
    if (!sizes_.is_durable() && world_.now() >= since + resize_timeout)
      node_operator{world_, cluster_}.follow_advice(true);
    if (world_.now() >= since + 2 * resize_timeout) follow_advice_of_logs(cluster_, running_logs(cluster_));
    world_.run_for(1s);
    call = call_resize(size, how);
  }
  settle();
}

void cluster_changes::request_size(std::size_t size) {
  voters_.on_resize(size);
  call_resize(size, {.timeout = resize_timeout});
}

// --- resizes ---

void cluster_changes::resize(std::size_t size) {
  if (has_failed()) return;
  add_hosts(size);
  resize_until_done(size, {.timeout = resize_timeout, .wait = !sizes_.is_durable() || random_.chance(2, 3)});
}

void cluster_changes::shrink_and_switch_off(std::size_t size) {
  if (has_failed()) return;
  const std::vector<machine*> hosts = hosts_in_service();
  const machine& kept = *hosts[static_cast<std::size_t>(random_.below(hosts.size()))];
  resize_options how{.timeout = resize_timeout, .wait = true};
  if (kept.config.store_objects && random_.chance(1, 2)) how.keep = {kept.directory.id};
  switches_off_ = true;
  resize_until_done(size, how);
  switches_off_ = false;
  if (!how.keep.empty() && !kept.is_in_service) cluster_.checks().fail("G4: a resize drops the node to keep");
}

void cluster_changes::grow_by_restart(std::size_t size) {
  if (has_failed()) return;
  machine& at = cluster_.machines().front();
  if (random_.chance(1, 2)) add_hosts(size);
  random_.chance(1, 2) ? cluster_.stop(at) : cluster_.kill(at, true);
  cluster_.note("resizes_by_restart", at);
  size_ = at.config.expect = size;
  voters_.on_resize(size);
  cluster_.start(at);
  add_hosts(size);
  suffer_fault();
  settle();
}

void cluster_changes::resize_twice(std::size_t one, std::size_t other) {
  if (has_failed()) return;
  add_hosts(std::max(one, other));
  voters_.on_resize(one);
  voters_.on_resize(other);
  const outcome first = call_resize(one, {.timeout = resize_timeout});
  const outcome second = call_resize(other, {.timeout = resize_timeout});
  const std::error_code of_first = await(first);
  const std::error_code of_second = await(second);
  if (!of_first && !of_second) {
    const bool is_first_later = (*first)->resized.former_size == other;
    if (!is_first_later && (*second)->resized.former_size != one)
      return cluster_.checks().fail("G4: two resizes both replace the same size");
    size_ = is_first_later ? one : other;
  } else if ((!of_first && of_second == errc::busy) || (!of_second && of_first == errc::busy)) {
    size_ = of_first ? other : one;
  } else {
    return resize(one);
  }
  if (sizes_.is_durable()) suffer_fault();
  settle();
}

void cluster_changes::resize_and_undo(std::size_t size) {
  if (has_failed()) return;
  add_hosts(size);
  voters_.on_resize(size);
  await(call_resize(size, {.timeout = resize_timeout}));
  world_.run_for(std::chrono::milliseconds{random_.below(std::uint64_t{1} << random_.below(12))});
  resize_until_done(size_, {.timeout = resize_timeout, .wait = true});
}

void cluster_changes::ask_for_invalid_sizes() {
  if (has_failed()) return;
  const auto ever_started = std::ranges::count_if(
      cluster_.machines(), [](const machine& each) { return each.config.expect != 0 && !each.directory.id.is_none(); });
  const std::size_t too_few = cluster_.machines().front().config.replicas_min - 1;
  for (const std::size_t size : {too_few, static_cast<std::size_t>(ever_started) + 1}) {
    if (!await(call_resize(size, {.timeout = resize_timeout})))
      cluster_.checks().fail("G4: the invalid size " + std::to_string(size) + " is accepted");
  }
  settle();
}

}  // namespace artillery::sim
