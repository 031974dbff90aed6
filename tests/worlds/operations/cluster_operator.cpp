#include "worlds/operations/cluster_operator.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "node/chain_lives.hpp"

namespace artillery::sim::operations {

using namespace std::chrono_literals;

namespace {

bool stays(const host_record& which) noexcept {
  return which.role == host_role::member || which.role == host_role::restarting || which.role == host_role::undraining;
}

}  // namespace

// --- the steps ---

/// A rollout begins with the oldest hosts, which have the data.
std::vector<host_record*> cluster_operator::choose_members(const step& what) {
  detail::random random{what.seed};
  auto chosen = site_.hosts_where(
      [](const host_record& each) { return each.role == host_role::member && each.at.process != nullptr; });
  if (random.chance(1, 2)) random.shuffle(chosen);
  if (what.kind != step_kind::shutdown) chosen.resize(std::min(chosen.size(), what.hosts));
  return chosen;
}

void cluster_operator::begin(const step& what) {
  detail::random random = detail::random{what.seed}.fork("details");
  const std::vector<host_record*> chosen = choose_members(what);
  if (chosen.empty()) return;
  site_.cluster.note(name_of(what.kind), chosen.front()->at);
  if (what.kind == step_kind::add) {
    provide_hosts(std::min(staying() + what.hosts, size_ + 3));
  } else if (what.kind == step_kind::resize) {
    const auto next = static_cast<std::size_t>(random.between(1, 5));
    if (resize_ || !provide_hosts(next)) return;
    size_ = next;
    resize_ = open_call{};
    call_resize();
    const auto other = static_cast<std::size_t>(random.between(1, 5));
    if (random.chance(1, 2) && other != next && provide_hosts(other)) call_rival_resize(other);
  } else if (what.kind == step_kind::restart || what.kind == step_kind::shutdown) {
    const duration gap = draw_scale(random, 10ms, 8s);
    const time_point returns_at = site_.now() + gap * std::ssize(chosen) + what.length;
    restarts_until_ = std::max(restarts_until_, returns_at);
    for (time_point when = site_.now(); host_record* each : chosen) {
      site_.world.schedule(when, [this, each, returns_at] { restart(*each, returns_at); });
      when += gap;
    }
  } else {
    // "Start a replacement before you stop a node that will not return."
    for (host_record* each : chosen) {
      each->role = what.kind == step_kind::retire ? host_role::to_retire : host_role::draining;
      if (!provide_hosts(what.kind == step_kind::retire ? hosts_to_stay() : size_)) each->role = host_role::member;
    }
  }
}

/// Some operators scale in without a resize, and start the third host later.
std::size_t cluster_operator::hosts_to_stay() const {
  return size_ == 3 && site_.random_for("scale in").chance(1, 3) ? 2 : size_;
}

std::size_t cluster_operator::staying() const {
  return site_.hosts_where(stays).size();
}

bool cluster_operator::provide_hosts(std::size_t count) {
  if (site_.plan.shards != 0 && count == 2) count = 3;  // the root of two copies has three voters
  while (staying() < count) {
    if (site_.take_host(host_role::member) == nullptr) return false;
  }
  return true;
}

// --- signals ---

void cluster_operator::signal(host_record& which, host_role next) {
  which.role = next;
  site_.note_signal(which);
  site_.cluster.note("leaves", which.at);
  // Half of the operators use `--restart` where they could.
  const bool restarts = next == host_role::restarting && site_.random_for("restart flag").chance(1, 2);
  leave(which, leave_options{site_.plan.leave_timeout}.restart(restarts));
  if (restarts) site_.expect_quick_exit(which);
}

/// A program repeats a leave that has failed.
void cluster_operator::leave(host_record& which, const leave_options& how) {
  const auto repeat = [this, &which, how, process = std::weak_ptr{which.at.process}](const detail::call_result& ended) {
    if (ended.error == errc::last_copy && !process.expired()) leave(which, how);
  };
  which.at.process->leave(how, repeat);
}

/// For a host that is retiring, this is a fault: its successor may go away.
void cluster_operator::restart(host_record& which, time_point returns_at) {
  if (which.role != host_role::member || !which.is_awake()) return;
  which.down_until = std::max(which.down_until, returns_at);
  site_.note_fault();
  site_.restarted_at = site_.now();
  signal(which, host_role::restarting);
}

/// Nothing is wrong, as far as the operator can see, and enough hosts that stay have just served.
bool cluster_operator::may_retire(const host_record& which) const {
  if (!which.is_awake() || resize_ || clients_.is_flooding() ||
      site_.has_fault_since(site_.now() - clients_.round_takes()))
    return false;
  const auto is_away = [](const host_record& each) {
    return stays(each) && (!each.is_awake() || each.role != host_role::member);
  };
  const auto is_ready = [this](const host_record& each) { return stays(each) && clients_.serves(each); };
  return site_.hosts_where(is_away).empty() && site_.hosts_where(is_ready).size() >= hosts_to_stay();
}

void cluster_operator::update() {
  for (host_record& each : site_.hosts) {
    if (each.role == host_role::to_retire && may_retire(each)) signal(each, host_role::retiring);
    if (each.role == host_role::draining || each.role == host_role::undraining) call_drain(each);
    if (each.role == host_role::drained) await_drain(each);
  }
  if (resize_) call_resize();
}

// --- calls ---

/// Returns the host at which to make the call now, or null.
host_record* cluster_operator::begin_call(open_call& call) {
  if (!call.at.expired() || site_.now() < call.may_repeat_at) return nullptr;
  const auto ready = site_.hosts_where([this](const host_record& each) {
    return stays(each) && !each.is_leaving() && each.is_awake() && clients_.serves(each);
  });
  if (ready.empty()) return nullptr;
  host_record* const at = ready[turn_++ % ready.size()];
  call.at = at->at.process;
  return at;
}

void cluster_operator::end_call(open_call& call) const noexcept {
  call = {{}, site_.now() + 2s};
}

void cluster_operator::call_drain(host_record& which) {
  const node_id id = which.at.directory.id;
  host_record* const at = id.is_none() ? nullptr : begin_call(drains_[which.at.index]);
  if (at == nullptr) return;
  const bool undoes = which.role == host_role::undraining;
  const auto done = [this, &which, id, undoes](const auto& result) {
    end_call(drains_[which.at.index]);
    site_.world.note("the drain ends: " + result.text, which.at.index);
    if (which.at.directory.id == id) on_drain_ended(which, undoes, result.error);
  };
  at->at.process->drain(id, {.undo = undoes}, done);
}

void cluster_operator::on_drain_ended(host_record& which, bool undoes, std::error_code error) {
  if (which.role != (undoes ? host_role::undraining : host_role::draining)) return;
  if (error == errc::last_copy || error == errc::disk_full || (undoes && !error))
    which.role = undoes ? host_role::member : host_role::undraining;
  if (!error && !undoes) which.role = host_role::drained;
}

/// "Call `async_wait_settled` before you stop the node."
void cluster_operator::await_drain(host_record& which) {
  const node_id id = which.at.directory.id;
  host_record* const at = begin_call(drains_[which.at.index]);
  if (at == nullptr) return;
  at->at.process->with_core([](detail::node_core& core, detail::call_id call) { core.wait_settled(call, 1min); },
                            [this, &which, id](const detail::call_result& result) {
                              end_call(drains_[which.at.index]);
                              if (!result.error && which.at.directory.id == id) finish_drain(which);
                            });
}

/// "A sharded cluster also forgets the drain when the node has been absent for `--replace-after`."
bool cluster_operator::may_have_forgotten_drain(const host_record& which) {
  duration absence{};
  for (const step& each : site_.plan.steps) absence += is_fault(each.kind) ? each.length : duration{};
  const auto is_replica = [&](chain_choice chain) {
    return detail::lists_node(site_.chosen_view(chain).replicas, which.at.directory.id);
  };
  return site_.plan.shards != 0 && absence >= site_.plan.replace_after &&
         (is_replica({}) || std::ranges::any_of(site_.data_chains(), is_replica));
}

void cluster_operator::finish_drain(host_record& which) {
  if (may_have_forgotten_drain(which)) {
    which.role = host_role::draining;
    return;
  }
  site_.cluster.note("drained", which.at);
  which.role = host_role::unused;
  site_.destroy_directory(which, {promise::drain});
}

void cluster_operator::call_resize() {
  if (has_resized_) return on_resizes_ended();
  host_record* const at = begin_call(resize_.value());
  if (at == nullptr) return;
  // A repetition must follow the rival, so that its success is the last word.
  if (rival_ && rival_->call.at.expired()) rival_.reset();
  at->at.process->resize(size_, {.wait = true}, [this, at](const detail::call_result& result) {
    end_call(resize_.value());
    has_resized_ = !result.error;
    site_.world.note("the resize ends: " + result.resized.reason, at->at.index);
  });
}

void cluster_operator::call_rival_resize(std::size_t size) {
  host_record* const at = begin_call(rival_.emplace(rival_resize{size}).call);
  if (at == nullptr) return;
  at->at.process->resize(size, {.wait = true}, [this, at](const detail::call_result& result) {
    site_.world.note("the rival resize ends: " + result.resized.reason, at->at.index);
    end_call(rival_.value().call);
    rival_->has_succeeded = !result.error;
  });
}

/// If both calls have succeeded, one of them was the later one. A rival that has failed may have had an effect.
void cluster_operator::on_resizes_ended() {
  if (rival_ && !rival_->call.at.expired()) return;
  has_resized_ = false;
  const std::optional<rival_resize> rival = std::exchange(rival_, std::nullopt);
  if (rival && !rival->has_succeeded) return;
  if (rival && site_.chosen_view(site_.data_chains().front()).replicas.size() != size_) size_ = rival->size;
  resize_.reset();
}

std::string cluster_operator::unfinished() const {
  if (resize_) return "the resize to " + std::to_string(size_) + " does not end";
  for (const host_record& each : site_.hosts) {
    switch (each.role) {
      case host_role::to_retire: return "too few hosts serve to retire " + each.name();
      case host_role::retiring:
      case host_role::restarting: return "the leave of " + each.name() + " does not end";
      case host_role::drained:
      case host_role::draining: return "the drain of " + each.name() + " does not end";
      case host_role::undraining: return "the drain of " + each.name() + " cannot be undone";
      default: break;
    }
  }
  return {};
}

}  // namespace artillery::sim::operations
