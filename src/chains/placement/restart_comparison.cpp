#include "chains/placement/restart_comparison.hpp"

#include <chrono>
#include <string>
#include <utility>

#include "chains/mutant.hpp"
#include "chains/reports.hpp"
#include "node/life_cycle/restart_rule.hpp"
#include "replication/interface/epochs.hpp"

namespace artillery::chains {

namespace {

constexpr duration judging_interval = std::chrono::milliseconds{250};
constexpr duration comparison_timeout = std::chrono::seconds{1};
constexpr duration wait_reported_after = std::chrono::seconds{10};

/// A host that has stopped its shards, or keeps crashing, may never read its copy.
bool must_be_heard(const node_id& id, const host_list::host& one, const table_rows& table, const host_list& hosts) {
  return (one.is_present || hosts.is_leaving(id)) && one.tag.cluster == table.cluster.id && !hosts.is_unreliable(id);
}

/// The records of all copies of a shard are of one history.
detail::peer_report report_of_copy(std::uint64_t serves_in, const replication::version& last, std::uint64_t commit) {
  return {.known = {.genesis = 1}, .epoch = serves_in, .last = last, .commit = commit};
}

/// A host that still reads its copy counts as silent.
detail::survey_result survey_of_copies(std::size_t chain, const std::vector<node_id>& asked,
                                       const survey_answers& answers) {
  detail::survey_result peers;
  for (const node_id& each : asked) {
    const replica_report other = report_from(each, chain, answers);
    if (!answers.contains(each) || other.is_reading) peers.silent.push_back(each);
    if (other.last) peers.answered[each] = report_of_copy(other.epoch, *other.last, other.commit);
  }
  return peers;
}

}  // namespace

void restart_comparison::update(const table_rows& table, const host_list& hosts, time_point members_known_at,
                                step& at) {
  std::vector<std::size_t> waiting;
  for (const auto& [chain, own] : at.facts.replicas) {
    if (own.failure.empty() && own.status.is_passive && has_replica_at(own.status.view, at.settings.id))
      waiting.push_back(chain);
  }
  if (waiting.empty() || table.cluster.id == 0) {
    *this = {};
    return;
  }
  if (!at.is_due(judges_at_)) return;
  judges_at_ = at.now() + judging_interval;
  at.wake_after(judging_interval);
  reports_at_ = reports_at_.value_or(at.now() + wait_reported_after);

  std::vector<node_id> running;
  for (const auto& [id, each] : hosts.all()) {
    if (id != at.settings.id && must_be_heard(id, each, table, hosts)) running.push_back(id);
  }
  std::vector<node_id> awaited = running;
  for (const auto& row : table.nodes) {
    if (at.now() < members_known_at && row.first != at.settings.id) awaited.push_back(row.first);
  }
  bool needs_answers = false;
  const bool reports = *reports_at_ <= at.now();
  if (reports) reports_at_ = time_point::max();
  for (const std::size_t chain : waiting) {
    const node_id unheard = judge(chain, awaited, hosts, at);
    if (unheard.is_none()) continue;
    if (reports && !needs_answers) {
      at.log(log_level::warning, "this node compares its copy of shard " + std::to_string(chain) + " with that of " +
                                     hosts.name_of(unheard) +
                                     " before it restarts the shard. If that node is stuck, stop it");
    }
    needs_answers = true;
  }
  if (needs_answers && !running.empty() && asks_at_ <= at.now()) ask(std::move(running), at);
}

node_id restart_comparison::judge(std::size_t chain, const std::vector<node_id>& asked, const host_list& hosts,
                                  step& at) {
  const replication::replica_status& here = at.facts.replicas.at(chain).status;
  // An operator has chosen the data of a backup, although other nodes may have more.
  const bool compares =
      !replication::is_epoch_of_restored(here.stored_epoch) && !mutant(chains_mutation::restarts_shard_uncompared);
  detail::survey_result peers = compares ? survey_of_copies(chain, asked, answers_) : detail::survey_result{};
  const detail::peer_report& own = peers.answered[at.settings.id] =
      report_of_copy(0, {here.last_epoch, here.last}, here.commit);
  const auto [witness, unheard] = detail::judge_restart(at.settings.id, here.view, peers);
  if (!unheard.empty()) return unheard.back();
  if (witness) {
    at.log(log_level::error, detail::explain_refused_restart("shard " + std::to_string(chain), hosts.name_of(*witness),
                                                             peers.answered.at(*witness), own));
  }
  at.act(action::hint{at.settings.id, witness ? replication::peer_hint::failed : replication::peer_hint::confirmed,
                      chain});
  return {};
}

void restart_comparison::ask(std::vector<node_id> members, step& at) {
  constexpr call_id own_calls = call_id{1} << 63U;  // the calls of users count from 1
  if (members.size() > action::ask_members::named_max) members.clear();
  asks_at_ = at.now() + comparison_timeout;
  call_ = own_calls + at.next_request++;
  at.act(action::ask_members{call_, std::move(members), comparison_timeout});
}

void restart_comparison::on_answers(call_id call, const std::vector<membership::answer>& answers) {
  if (call != call_) return;
  for (auto& [id, report] : decode_answers(answers)) answers_[id] = std::move(report);
  asks_at_ = time_point::min();
}

}  // namespace artillery::chains
