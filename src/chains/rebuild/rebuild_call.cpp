#include "chains/rebuild/rebuild_call.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "artillery/error.hpp"
#include "base/deadline.hpp"
#include "chains/mutant.hpp"

namespace artillery::chains {

namespace {

constexpr duration census_timeout = std::chrono::seconds{2};
constexpr duration census_pause = std::chrono::milliseconds{100};
/// Longer than a node that has just started waits for its root, and than it takes to force and restart one.
constexpr duration objection_lasts_max = std::chrono::seconds{25};
constexpr duration revival_interval = std::chrono::seconds{3};

}  // namespace

rebuild_call::rebuild_call(call_id call, const rebuild_options& how, std::uint64_t drawn, time_point now,
                           time_point begins_at)
    : call_{call},
      how_{how},
      drawn_{drawn},
      deadline_{detail::deadline_after(now, how.timeout).value_or(time_point::max())},
      asks_at_{begins_at},
      waits_for_{errc::timed_out, "the nodes have not answered yet. Allow more time"},
      waits_since_{now} {}

/// A call that has halted nodes may have forced a root, so it outranks those that have not.
std::uint64_t rebuild_call::rank() const noexcept {
  const std::uint64_t progress = lost_table_ == 0 ? 1 : 2;
  return how_.is_confirmed ? progress << 62U | drawn_ >> 2U : 0;
}

// --- the census ---

void rebuild_call::ask(const host_list& hosts, step& at) {
  constexpr call_id own_calls = call_id{1} << 63U;  // the calls of users count from 1
  census& next = census_.emplace(census{.silent = participants_});
  for (const auto& [id, each] : hosts.all()) {
    if (each.runs) next.silent.insert(id);
  }
  next.silent.erase(at.settings.id);
  reading_ = at.read({}, census_timeout);
  if (next.silent.empty()) return;
  query_ = own_calls + at.next_request++;
  action::ask_members asked{query_, {}, census_timeout, encode_question(question())};
  if (next.silent.size() <= action::ask_members::named_max)
    asked.members.assign(next.silent.begin(), next.silent.end());
  at.act(std::move(asked));
}

void rebuild_call::on_reply(request_id request, const table_reply& reply) {
  const std::string problem = reply.problem.empty() ? reply.error.message() : reply.problem;
  if (request == writing_) {
    writing_ = 0;
    write_problem_ = reply.error ? ": " + problem : "";
  }
  if (request != reading_ || !census_) return;
  reading_ = 0;
  census_->source = reply.source;
  if (reply.error) census_->table_problem = problem;
  if (!reply.error) census_->table = decode_rows(reply.rows, {});
}

void rebuild_call::on_answers(call_id query, const std::vector<membership::answer>& answers) {
  if (query != query_ || !census_) return;
  query_ = 0;
  for (const membership::answer& each : answers) {
    if (census_->silent.erase(each.from) == 0) continue;
    participants_.insert(each.from);
    if (auto found = decode_inventory(each.payload)) {
      census_->nodes[each.from] = *std::move(found);
    } else {
      census_->older.insert(each.from);
    }
  }
}

// --- decisions ---

void rebuild_call::update(inventory own, const table_rows& former, const host_list& hosts, step& at) {
  using enum rebuild_objection::retry;
  if (how_.timeout <= duration{0}) return end(errc::invalid_argument, {.problem = "the timeout must be positive"}, at);
  if (census_ && reading_ == 0 && query_ == 0) {
    census_->nodes[at.settings.id] = std::move(own);
    auto objection = decide(*census_, former, hosts, at);
    census_.reset();
    if (!objection) return;
    if (objection->text != waits_for_.text) waits_since_ = at.now();
    waits_for_ = *std::move(objection);
    const bool lasts = waits_for_.retries == briefly && at.now() >= waits_since_ + objection_lasts_max;
    if (lasts || waits_for_.retries == never) return fail(at);
    asks_at_ = at.now() + census_pause;
  }
  if (at.is_due(deadline_)) return fail(at);
  if (!census_ && writing_ == 0 && at.is_due(asks_at_)) ask(hosts, at);
}

std::optional<rebuild_objection> rebuild_call::decide(const census& found, const table_rows& former,
                                                      const host_list& hosts, step& at) {
  if (written_ && found.newest_identity() == written_->cluster.id) return await_chains(found, hosts, at);
  auto objection = find_rival(found, hosts, at.settings.id);
  if (!objection) objection = objection_to_nodes(found, hosts, at.settings);
  if (!objection && lost_table_ == 0) objection = objection_to_loss(found, how_, at);
  if (!objection) objection = objection_to_backups(found, hosts);
  if (objection) return objection;
  const rebuild_plan plan = plan_rebuild(found, former, hosts, drawn_, at);
  if (!plan.report.problem.empty()) return {{errc::not_serving, plan.report.problem, rebuild_objection::retry::never}};
  if (how_.is_confirmed || mutant(chains_mutation::rebuilds_unasked)) return commit(found, plan, at);
  end({}, plan.report, at);
  return std::nullopt;
}

/// Each call publishes its rank before its first census. So of two calls, at least one sees the other.
std::optional<rebuild_objection> rebuild_call::find_rival(const census& found, const host_list& hosts,
                                                          const node_id& self) const {
  using enum rebuild_objection::retry;
  if (lost_table_ != 0 && found.silent.empty() && found.newest_identity() != lost_table_)
    return {{errc::already_running, "another rebuild has replaced the placement table meanwhile", never}};
  const node_id* rival = nullptr;
  std::uint64_t highest = 0;
  for (const auto& [id, node] : found.nodes) {
    if (id == self || node.rank <= highest) continue;
    rival = &id;
    highest = node.rank;
  }
  if (rival == nullptr) return std::nullopt;
  return {{errc::already_running, "another rebuild runs at " + hosts.name_of(*rival) + ". Wait for it",
           highest > rank() ? never : briefly}};
}

/// The copies count only once they cannot grow. And a revived root has an older table, which no replica may follow.
rebuild_objection rebuild_call::commit(const census& found, const rebuild_plan& plan, step& at) {
  lost_table_ = found.newest_identity();
  if (!std::ranges::all_of(found.nodes, [](const auto& each) { return each.second.has_halted; }) &&
      !mutant(chains_mutation::rebuilds_unfenced))
    return {errc::timed_out, "not all nodes have stopped their shards"};
  if (!found.table) {
    if ((at.facts.root.is_lost || at.facts.root.is_divided) && at.now() >= revives_at_) {
      revives_at_ = at.now() + revival_interval;
      at.act(action::revive_root{});
    }
    return {errc::timed_out, "the root does not begin again at this node. See its log, or try another node"};
  }
  written_ = plan;
  writing_ = at.write(commit_of(plan, found, *found.table), census_timeout);
  return {errc::timed_out, "the placement table has not accepted the new rows" + write_problem_};
}

std::optional<rebuild_objection> rebuild_call::await_chains(const census& found, const host_list& hosts, step& at) {
  const rebuild_plan& plan = written_.value();
  std::set<node_id> awaited;
  for (const auto& [id, node] : found.nodes) {
    if (node.cluster != plan.cluster.id) awaited.insert(id);
  }
  for (std::size_t chain = 0; chain < plan.sources.size(); ++chain) {
    if (!found.table || !found.table->views.contains(chain)) awaited.insert(plan.sources[chain].nodes.front());
  }
  if (!awaited.empty()) return {{errc::timed_out, "the rebuilt table waits for " + name_nodes(awaited, hosts)}};
  end({}, plan.report, at);
  return std::nullopt;
}

void rebuild_call::fail(step& at) {
  const char* const outcome = written_ ? ". The rebuild may still finish: see `artillery status`"
                              : lost_table_ != 0
                                  ? ". No data was changed, but the shards stay stopped until a rebuild succeeds"
                                  : ". Nothing was changed";
  end(written_ ? errc::outcome_unknown : waits_for_.error, {.problem = waits_for_.text + outcome}, at);
}

void rebuild_call::end(std::error_code error, rebuild_report report, step& at) {
  has_ended_ = true;
  at.out.results.push_back({.call = call_, .error = error, .rebuilt = std::move(report)});
}

}  // namespace artillery::chains
