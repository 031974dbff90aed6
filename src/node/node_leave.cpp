#include <algorithm>
#include <utility>

#include "net/driver.hpp"
#include "node/node_impl.hpp"

// How a node leaves: only after another one has the data that it holds.

namespace artillery::detail {

namespace {

/// Topic of the message that asks the replicas of a chain to drop the sender. Nodes of older versions ignore it.
constexpr std::string_view leaving_topic = "artillery.leaving";
/// Payload of the message that withdraws this request.
constexpr std::string_view stays = "stays";

/// Time for a replica that was dropped to notify the others that it no longer answers reads.
constexpr duration telling_wait = std::chrono::milliseconds{100};
/// Maximum time for leaving, once it no longer waits for another copy.
constexpr duration going_max = std::chrono::seconds{6};
/// Interval at which a waiting node checks the progress of the others.
constexpr duration look_interval = std::chrono::milliseconds{250};
/// Interval at which the log repeats what the node waits for.
constexpr duration remark_interval = std::chrono::seconds{10};

time_point deadline_after(duration timeout) noexcept {
  const time_point now = clock::now();
  return timeout > time_point::max() - now ? time_point::max() : now + timeout;
}

/// Returns how much of its copy a learner has, as known by the tail that sends it.
std::string progress_of(const replication::replica_status& here, const node_id& who) {
  for (const replication::learner_status& one : here.learners) {
    if (one.id.node != who || !one.connected) continue;
    if (!one.has_checkpoint) return " has " + std::to_string(one.copied) + " % of the objects";
    return one.lag == 0 ? " has all objects" : " lacks " + std::to_string(one.lag) + " writes";
  }
  const auto is_it = [&](const replication::replica_id& each) { return each.node == who; };
  if (here.view.storage != replication::storage_mode::memory &&
      std::any_of(here.without_storage.begin(), here.without_storage.end(), is_it))
    return " runs an older release, which cannot join a chain on disks (upgrade it)";
  return " has not begun to copy";
}

}  // namespace

void node_impl::leave(std::string reason, const leave_options& how, done when_over) {
  const auto number = leaving_.reserve();
  on_cancel(when_over.slot(), shared_from_this(), [number](node_impl& self) { self.leaving_.cancel(number); });
  net::submit(shared_from_this(),
              [number, reason = std::move(reason), how, when_over = std::move(when_over)](node_impl& self) mutable {
                self.begin_leave(number, std::move(reason), how, std::move(when_over));
              });
}

void node_impl::begin_leave(std::uint64_t number, std::string reason, const leave_options& how, done when_over) {
  if (phase_ != phase::running || !bootstrap_) return when_over(errc::not_running);
  if (reason.size() > membership::leave_reason_size_max) return when_over(errc::too_large);
  leaving_.add(number, std::move(when_over));
  if (is_going_) return;
  if (!departure_) departure_.emplace();
  if (leave_reason_.empty()) leave_reason_ = std::move(reason);
  leave_until_ = std::max(leave_until_, deadline_after(how.timeout()));
  if (how.force()) return go_away();
  go_on_leaving();
}

departure_facts node_impl::departure_facts_now() const {
  departure_facts facts;
  if (decides_ == nullptr) return facts;
  const replication::replica_status here = replica_->status();
  facts.has_copy = is_chain_replica();
  const chain_lives lives{cluster_->members(), here.self};
  const auto stays_here = [&](const node_id& who) { return lives.is_present(who) && !leaving_others_.contains(who); };
  for (const replication::member& each : here.view.replicas) {
    const bool is_complete = each.id.node != config_.id && lives.fate_of(each.id) == replica_fate::here;
    if (is_complete && lives.is_alive(each.id.node) && stays_here(each.id.node)) facts.replicas.push_back(each.id.node);
  }
  const auto& kept_out = here.view.kept_out;
  for (const std::vector<replication::member>* list : {&here.view.learners, &here.candidates}) {
    for (const replication::member& each : *list) {
      const bool is_barred = std::find(kept_out.begin(), kept_out.end(), each.id.node) != kept_out.end();
      if (!is_barred && each.id.node != config_.id && stays_here(each.id.node)) facts.newcomers.push_back(each.id.node);
    }
  }
  const std::vector<node_id> others = lives.others();
  facts.has_company = std::any_of(others.begin(), others.end(), stays_here);
  return facts;
}

void node_impl::go_on_leaving() {
  if (!departure_ || is_going_ || phase_ != phase::running) return;
  const time_point now = clock::now();
  const departure_facts facts = departure_facts_now();
  const bool had_asked = departure_->has_asked();
  switch (departure_->next(facts, now)) {
    case departure::step::go:
      if (facts.has_copy && facts.replicas.empty() && replica_->status().last > 0)
        log(log_level::warning,
            "this node leaves with the only copy of the chain's data: there is no other node to copy it to");
      return go_away();
    case departure::step::ask: ask_to_be_dropped(facts.replicas); break;
    case departure::step::wait: break;
  }
  if (had_asked && !departure_->has_asked()) replica_->cancel_retire();  // the others are gone or leave, too
  if (now >= leave_until_ && facts.replicas.empty()) return stay_here();
  say_what_leaving_waits_for(facts, now);
  const time_point next = std::min(departure_->next_deadline().value_or(now + look_interval), now + look_interval);
  leaving_timer_.expires_after((leave_until_ > now ? std::min(next, leave_until_) : next) - now);
  leaving_timer_.async_wait(on_strand([](node_impl& self, std::error_code error) {
    if (!error) self.go_on_leaving();
  }));
}

void node_impl::ask_to_be_dropped(const std::vector<node_id>& others) {
  replica_->retire();
  for (const node_id& each : others) {
    told_of_leaving_.insert(each);
    cluster_->async_send(each, std::string{leaving_topic}, {},
                         membership::send_options{.timeout = departure::removal_wait_max},
                         on_strand([each](node_impl& self, std::error_code error) {
                           if (!error && self.departure_) self.departure_->answered_by(each);
                         }));
  }
}

void node_impl::say_what_leaving_waits_for(const departure_facts& facts, time_point now) {
  std::string remark;
  if (!facts.replicas.empty()) {
    remark = "waiting until the chain goes on without this node";
  } else if (!facts.newcomers.empty()) {
    const replication::replica_status here = replica_->status();
    const chain_lives lives{cluster_->members(), here.self};
    remark = "waiting until another node has a complete copy of the chain's data:";
    for (const node_id& each : facts.newcomers)
      remark += (each == facts.newcomers.front() ? " " : ", ") + lives.name_of(each) + progress_of(here, each);
    if (here.view.leases == replication::lease_mode::timed && here.lease_until <= now)
      remark += "; copying cannot finish before a majority of the chain's voters answers again";
  } else {
    remark = "waiting for another node to copy the chain's data: this node has the only copy";
  }
  const bool is_news = leave_remark_.empty() || now >= remarked_at_ + remark_interval;
  if (is_news && facts.replicas.empty()) {
    remarked_at_ = now;
    log(log_level::warning, "leaving: " + remark);
  }
  leave_remark_ = std::move(remark);
  publish();
}

/// No other node has the data, and the timeout has passed: cancels leaving.
void node_impl::stay_here() {
  departure_.reset();
  leave_until_ = {};
  leave_reason_.clear();
  leave_remark_.clear();
  for (const node_id& each : std::exchange(told_of_leaving_, {}))
    cluster_->async_send(each, std::string{leaving_topic}, bytes{stays}, {}, on_strand([](node_impl&, auto) {}));
  log(log_level::error,
      "this node does not leave: it has the only complete copy of the chain's data, and no other node got one in time. "
      "Leave later, or by force, which loses the data");
  publish();
  leaving_.complete_all(errc::last_copy);
}

/// Leaves now, without waiting for others to have the data.
void node_impl::go_away() {
  if (std::exchange(is_going_, true)) return;
  leave_remark_.clear();
  publish();
  const auto left = [](node_impl& self, std::error_code) { self.part_left(); };
  parts_leaving_ = beacon_ ? 2 : 1;
  if (beacon_) beacon_->async_withdraw(config_.id, on_strand(left));
  // The others drop its replica when they learn that it leaves. With `retire`, the replica then notifies the tail,
  // which need not wait for its lease to end.
  const bool is_listed = hosts_replica_of_several();
  if (is_listed || departure_->has_asked()) {
    ++parts_leaving_;
    replica_->retire();
    wait_for_telling(is_listed ? departure::removal_wait_max : telling_wait);
  }
  going_timer_.expires_after(going_max);
  going_timer_.async_wait(on_strand([](node_impl& self, std::error_code error) {
    if (error || self.phase_ != phase::running) return;
    self.parts_leaving_ = 1;
    self.part_left();
  }));
  cluster_->async_leave(leave_reason_, on_strand(left));
}

void node_impl::wait_for_telling(duration time) {
  leaving_timer_.expires_after(time);
  leaving_timer_.async_wait(on_strand([](node_impl& self, std::error_code error) {
    if (!error) self.part_left();
  }));
}

/// The chain has dropped the replica here, which notifies the tail of this now.
void node_impl::replica_removed() {
  if (!is_going_) return go_on_leaving();
  if (leaving_timer_.expires_after(telling_wait) == 0) return;  // it no longer waits for that
  wait_for_telling(telling_wait);
}

bool node_impl::hosts_replica_of_several() const {
  return decides_ != nullptr && is_chain_replica() && replica_->status().view.replicas.size() > 1;
}

void node_impl::part_left() {
  if (--parts_leaving_ > 0 || phase_ != phase::running) return;
  leaving_.complete_all({});
  stop({});
}

/// Processes a message in which another node says that it leaves, or that it stays after all. Returns false for other
/// messages.
bool node_impl::take_leaving(const membership::message& said) {
  if (said.topic != leaving_topic) return false;
  if (said.payload.text() == stays) {
    leaving_others_.erase(said.origin);
    if (replica_ != nullptr) replica_->hint(said.origin, replication::peer_hint::present);
  } else {
    leaving_others_.insert(said.origin);
    if (replica_ != nullptr) replica_->hint(said.origin, replication::peer_hint::left);
  }
  go_on_leaving();
  return true;
}

}  // namespace artillery::detail
