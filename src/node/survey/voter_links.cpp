#include "node/survey/voter_links.hpp"

#include <algorithm>
#include <map>
#include <string>

#include "node/diagnosis/replica_survey.hpp"
#include "node/life_cycle/witnesses.hpp"
#include "node/mutant.hpp"

namespace artillery::detail {

namespace {

/// Whom each node has reached in one round. A node of an older release does not say that.
class link_evidence {
public:
  link_evidence(const node_id& self, const node_reply& reply) : heard_{self} {
    std::vector<node_id>& own = reached_[self];
    for (const auto& [from, text] : reply.answers) {
      own.push_back(from);
      if (auto others = witnesses::reached_in(text)) reached_[from] = *std::move(others);
    }
    for (const auto& each : reached_) heard_.insert(each.second.begin(), each.second.end());
  }

  /// A voter that nobody has heard is a fault of its own, which other checks report.
  [[nodiscard]] bool has_failed(const voter_links::link& between) const {
    const auto& [one, other] = between;
    const bool was_tried = reached_.contains(one) || reached_.contains(other);
    return was_tried && heard_.contains(one) && heard_.contains(other) && !reaches(one, other) && !reaches(other, one);
  }

private:
  [[nodiscard]] bool reaches(const node_id& from, const node_id& to) const {
    return reached_.contains(from) && std::ranges::count(reached_.at(from), to) != 0;
  }

  std::map<node_id, std::vector<node_id>> reached_;
  std::set<node_id> heard_;
};

}  // namespace

void voter_links::update(node_step& step) {
  if (const auto reply = std::exchange(reply_, std::nullopt); reply && check_) judge(*check_, *reply, step);
  if (std::exchange(is_wanted_, false) && !check_ && step.now >= ended_at_ + replica_survey::shared_for) start(step);
  if (!check_ && !cut_.empty() && step.has_reached(ended_at_ + replica_survey::kept_for)) cut_.clear();
}

void voter_links::start(node_step& step) {
  check open{node_ids(step.newest_view().voters)};
  std::erase_if(open.voters, [&](const node_id& each) { return !step.lives.is_present(each); });
  // Two voters need each other in any case.
  if (open.voters.size() < 3 || mutant(node_mutation::ignores_cut_links)) return cut_.clear();
  // A change of the voters can list more of them than a question holds.
  open.voters.resize(std::min(open.voters.size(), witnesses::probed_max));
  for (const node_id& one : open.voters) {
    for (const node_id& other : open.voters) {
      if (one < other) open.doubted.emplace(one, other);
    }
  }
  ask(check_.emplace(std::move(open)), step);
}

void voter_links::ask(check& open, node_step& step) {
  // The way between two voters is hardly longer than that through this node.
  const duration round_trip = replica_survey::longest_round_trip(open.voters, step.facts);
  const duration probe_time = first_probe_time * (1 << open.rounds++) + 2 * round_trip;
  std::vector<node_id> asked = open.voters;
  std::erase(asked, step.settings.id);
  step.act(action::ask_members{{ticket::owner::links},
                               std::string{node_config::ping_topic},
                               witnesses::question_about(open.voters, probe_time),
                               std::move(asked),
                               probe_time + 2 * (first_probe_time + round_trip)});
}

void voter_links::judge(check& open, const node_reply& reply, node_step& step) {
  const link_evidence round{step.settings.id, reply};
  std::erase_if(open.doubted, [&round](const link& each) { return !round.has_failed(each); });
  open.doubted.empty() || open.rounds == rounds_max ? end(std::move(open.doubted), step) : ask(open, step);
}

void voter_links::end(std::set<link> cut, const node_step& step) {
  cut_ = std::move(cut);
  ended_at_ = step.now;
  check_.reset();
}

}  // namespace artillery::detail
