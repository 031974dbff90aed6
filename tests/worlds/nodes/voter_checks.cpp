#include "worlds/nodes/voter_checks.hpp"

#include <algorithm>
#include <chrono>

#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

namespace {

using namespace std::chrono_literals;

constexpr duration presence_interval = 500ms;
/// A node needs this long after its start to publish its vote.
constexpr duration vote_published_after = 2s;
/// A swap that has begun may end although the voter has returned.
constexpr duration swap_takes_max = 15s;

}  // namespace

std::string zone_of(const machine& at) {
  const auto found = at.config.tags.find("zone");
  return found == at.config.tags.end() ? std::string{} : found->second;
}

voter_checks::voter_checks(world& where, node_cluster& cluster) : world_{where}, cluster_{cluster} {
  for (machine& each : cluster.machines()) each.on_vote = [this](const auto& vote) { on_vote(vote); };
  sample_presence();
}

voter_checks::~voter_checks() {
  for (machine& each : cluster_.machines()) each.on_vote = {};
}

void voter_checks::on_resize(std::size_t size) {
  open_sizes_.insert(size);
  all_sizes_.insert(size);
}

void voter_checks::on_settled() {
  open_sizes_.clear();
  ended_replacements_ = cluster_.count_of("voters_replaced");
}

const machine* voter_checks::holder_of(const replication::member& voter) const {
  for (const machine& each : cluster_.machines()) {
    if (each.directory.vote && each.directory.vote->self == voter.id) return &each;
  }
  return nullptr;
}

std::size_t voter_checks::votes_in(const std::string& zone, const std::vector<replication::member>& voters) const {
  return static_cast<std::size_t>(std::ranges::count_if(cluster_.machines(), [&](const machine& each) {
    return zone_of(each) == zone && detail::lists_node(voters, each.directory.id);
  }));
}

void voter_checks::sample_presence() {
  const time_point now = world_.now();
  world_.schedule(now + presence_interval, [this] { sample_presence(); });
  std::size_t running = 0;
  std::map<node_id, std::size_t> listings;
  for (const machine& each : cluster_.machines()) {
    if (each.process == nullptr) continue;
    ++running;
    for (const membership::member& other : each.process->modules().members()) {
      if (other.state == membership::member_state::alive) ++listings[other.id];
    }
  }
  const duration shortest = cluster_.machines().front().config.replace_after * 9 / 10;  // clocks may be slewed
  for (auto& [voter, known] : voters_) {
    if (now + presence_interval >= known.seen_at + shortest) known.overdue_at = now;
  }
  for (const machine& each : cluster_.machines()) {
    const bool is_up = each.process != nullptr && each.process->started_at() + vote_published_after <= now;
    if (is_up && each.directory.vote && listings[each.directory.id] == running)
      voters_[each.directory.vote->self].seen_at = now;
  }
}

void voter_checks::on_vote(const replication::voter_state& vote) {
  if (!vote.has_hand_over() || !checked_epochs_.insert(vote.value.epoch).second) return;
  const std::vector<replication::member>& from = vote.voters();
  const std::vector<replication::member>& to = vote.value.voters;
  const std::string change = "from " + std::to_string(from.size()) + " to " + std::to_string(to.size());
  world_.note("the voters change " + change, vote.value.epoch);
  if (open_sizes_.contains(to.size())) return;
  if (to.size() < from.size()) return cluster_.checks().fail("G1: the voters fall " + change + " without a resize");
  std::vector<replication::member> gone = from;
  std::erase_if(gone, [&to](const auto& one) { return std::ranges::count(to, one.id, &replication::member::id) != 0; });
  if (gone.size() > 1) return cluster_.checks().fail("G2: one hand-over replaces several voters");
  if (!gone.empty()) check_swap(gone.front(), from, vote.value);
}

void voter_checks::check_swap(const replication::member& gone, const std::vector<replication::member>& from,
                              const replication::view& next) {
  if (cluster_.count_of("voters_replaced") != ended_replacements_) return;
  const machine& first = cluster_.machines().front();
  const machine* const at = holder_of(gone);
  const std::string who = at == nullptr ? "a lost voter" : at->config.name;
  cluster_.note("voters_swapped", at == nullptr ? first : *at);
  if (!first.config.replace_voters)
    return cluster_.checks().fail("G3: " + who + " is replaced, though replace_voters is off");
  if (at != nullptr && !zone_of(*at).empty()) {
    const std::size_t before = votes_in(zone_of(*at), from);
    if (2 * before >= from.size() && votes_in(zone_of(*at), next.voters) < before) return;
  }
  if (!detail::lists_node(next.replicas, gone.id.node)) return;  // a vote follows the replica
  if (at != nullptr && (at->process == nullptr || at->process->has_begun_leave())) return;  // it moves before the data
  const auto known = voters_.find(gone.id);
  if (known != voters_.end() && known->second.overdue_at + swap_takes_max < world_.now())
    cluster_.checks().fail("G2: " + who + " is replaced, though it has a replica and was not absent for replace_after");
}

}  // namespace artillery::sim
