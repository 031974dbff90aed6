#include "node/procedures/stand_in_search.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace artillery::detail {

namespace {

constexpr duration stand_in_pause_max = std::chrono::seconds{8};

std::vector<stand_in> stand_ins_among(const peer_reports& reports, const node_step& step) {
  std::vector<stand_in> all;
  for (const membership::member& each : step.facts.members) {
    const auto found = reports.find(each.id);
    if (found == reports.end() || step.lives.is_own(each.id)) continue;
    const peer_report& report = found->second;
    const std::uint16_t port = report.voter_port.value_or(0);
    if (report.can_host && port != 0 && report.known.genesis == step.genesis)
      all.push_back({{{each.id, 0}, each.at.with_port(port)}, report.is_sound, report.keeps_vote});
  }
  return all;
}

}  // namespace

std::optional<planned_voters> stand_in_search::update(const voter_plan& plan, const voter_roll& roll, node_step& step) {
  const replication::view& chain = step.newest_view();
  std::vector<node_id> asked = step.lives.others();  // spares publish no tag
  std::erase_if(asked, [&](const node_id& who) {
    return lists_node(chain.voters, who) || lists_node(chain.replicas, who) || roll.is_dismissed(who) ||
           !step.lives.is_alive(who);
  });
  if (asked.empty()) *this = {};
  if (std::exchange(members_, asked.size()) != asked.size()) looks_at_ = step.now;
  if (asked.empty() || !step.has_reached(looks_at_)) return std::nullopt;
  if (!nominee_.is_none()) std::erase_if(asked, [&](const node_id& who) { return who != nominee_; });
  const auto peers = survey_.poll(asked, step);
  if (!peers) return std::nullopt;
  auto next = plan.next_with(stand_ins_among(peers->answered, step));
  const node_id chosen = next ? next->next.back().id.node : node_id{};
  if (std::exchange(nominee_, chosen) != chosen) {
    survey_.restart();
    step.wake_at(step.now + duration{1});
    return std::nullopt;
  }
  pause_ = next ? duration{} : std::clamp(2 * pause_, survey_rounds::default_interval, stand_in_pause_max);
  looks_at_ = step.now + pause_;
  return next;
}

}  // namespace artillery::detail
