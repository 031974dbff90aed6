#include "chains/core.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <variant>

#include "artillery/error.hpp"
#include "artillery/node/peer_hints.hpp"
#include "artillery/replication/slots.hpp"
#include "chains/knobs.hpp"
#include "chains/mutant.hpp"
#include "chains/pending_changes.hpp"
#include "chains/reports.hpp"
#include "node/diagnosis/status_texts.hpp"
#include "node/root_tags.hpp"

namespace artillery::chains {

namespace {

/// A node without replicas learns of changes at this interval, and sooner while the chains are founded.
constexpr duration idle_poll_interval = std::chrono::seconds{1};
constexpr duration founding_poll_interval = std::chrono::milliseconds{100};
constexpr const char* refused_root_text =
    "this node began shards of its own with `expect` 1, but other nodes have resized shards. It refuses calls, since "
    "it lacks their data. To join, restart it with a new directory and `expect` 2 or more (artillery agent --expect). "
    "`artillery backup --dir` saves the data of its present directory";

/// A halted node looks for a rebuilt table at this interval.
constexpr duration halted_poll_interval = std::chrono::milliseconds{250};
/// A rebuild or a restart must not overlook the members that a node has not met yet after its start.
constexpr duration members_known_after = std::chrono::seconds{3};
constexpr duration own_tag_interval = std::chrono::milliseconds{100};
constexpr duration retry_interval = std::chrono::seconds{1};
constexpr duration report_interval = std::chrono::seconds{3};
/// The queries of witnesses have calls from this one on. Those of users count from 1.
constexpr call_id witness_calls = call_id{1} << 61U;
/// Likewise the steps of recoveries.
constexpr call_id recovery_calls = call_id{1} << 60U;

action::set_route route_of(std::size_t chain, const replication::view& view, const host_list& hosts) {
  action::set_route route{chain, {}, {}};
  for (const auto* members : {&view.replicas, &view.learners}) {
    for (const replication::member& each : *members) {
      // A node that has restarted may listen elsewhere than the view says.
      const host_list::host* const known = hosts.find(each.id.node);
      const endpoint at = known == nullptr || known->at.is_none() ? each.at : known->reached_at;
      if (members == &view.replicas) route.contacts.push_back(at);
      if (at != each.at) route.detours.emplace_back(each.at, at);
    }
  }
  return route;
}

/// An accuser that loses packets can stall the root, but then for all nodes. So two others must still reach the table.
/// Their tags need time to show the opposite.
bool is_cut_off_alone(const node_id& node, const host_list& hosts, time_point now) {
  const host_list::host* const own = hosts.find(node);
  const auto reaches_table = [](const auto& each) { return each.second.is_present && !each.second.tag.is_cut_off; };
  return own != nullptr && own->tag.is_cut_off && own->worsened_at + knobs::unfit_patience.value() <= now &&
         std::ranges::count_if(hosts.all(), reaches_table) >= 2;
}

}  // namespace

core::core(const settings& own, stored_layout stored, detail::random random)
    : settings_{own},
      guard_{stored.cluster, stored.backup},
      planner_{random.fork("planner")},
      replicas_{std::move(stored.chains), random.fork("replicas")},
      random_{random.fork("rebuild")},
      stored_{stored.cluster, stored.size} {}

// --- inputs ---

void core::set_members(const std::vector<membership::member>& members, time_point now) {
  hosts_.update(members, settings_.count, now);
  has_old_members_ = false;
  has_new_members_ = true;
}

void core::on_event(const membership::event& what, output& out) {
  if (const auto* query = std::get_if<membership::query>(&what)) {
    if (query->topic != survey_topic) return;
    detail::witnesses::is_question(*query) ? witnesses_.on_question(*query) : queries_.push_back(*query);
    return;
  }
  if (std::holds_alternative<membership::user_event>(what) || std::holds_alternative<membership::message>(what)) return;
  has_old_members_ = true;
  if (const auto hint = detail::hint_of(what)) out.actions.emplace_back(action::hint{hint->about, hint->what});
}

void core::ask(replica_question next, std::uint64_t stored_epoch) {
  questions_.emplace_back(std::move(next), stored_epoch);
}

void core::on_survey(call_id call, std::error_code error, const std::vector<membership::answer>& answers) {
  calls_.on_answers(call, error, answers);
  replicas_.on_answers(call, answers);
  restarts_.on_answers(call, answers);
  if (rebuild_) rebuild_->on_answers(call, answers);
  if (call / witness_calls != 1) return;
  std::vector<std::pair<node_id, std::string>> texts;
  texts.reserve(answers.size());
  for (const membership::answer& each : answers) texts.emplace_back(each.from, each.payload.text());
  witnesses_.on_answers(call - witness_calls, error, texts);
}

void core::on_cluster_stored(std::string problem, time_point now) {
  stores_at_ = problem.empty() ? now : now + retry_interval;
  if (problem.empty()) stored_ = storing_;
  // The replicas do not depend on the stored number of copies.
  if (problem.empty() || stored_.id != storing_.id) store_problem_ = std::move(problem);
}

void core::begin(call_id call, const operator_calls::request& asked) {
  if (asked.what != operator_calls::kind::recover) return calls_.begin(call, asked);
  const auto begun = recoveries_.try_emplace(recovery_calls + ++recovery_steps_, call, asked.recovery).first;
  rebuild(begun->first, begun->second.first_step());
}

void core::set_clients(client_states clients, time_point now) {
  // Only lasting problems are kept: a write in progress would look older and older.
  std::erase_if(clients, [now](const auto& each) {
    if (each.second.reads_failed_at || each.second.writes_failed_at) return false;
    return std::min(each.second.cut_off_since.value_or(now), each.second.unanswered_since.value_or(now)) +
               retry_interval >
           now;
  });
  for (const auto& [chain, each] : clients)
    doubts_routes_ = doubts_routes_ || each.cut_off_since.value_or(now) + retry_interval <= now;
  local_.set_clients(std::move(clients));
}

// --- decisions ---

void core::update(const facts& now, output& out) {
  step at{settings_, now, out, next_request_};
  const std::size_t first_action = out.actions.size();
  const std::size_t first_result = out.results.size();
  started_at_ = std::min(started_at_, now.now);
  const bool has_new_copy = take_replies(at);
  const bool has_news = std::exchange(has_new_members_, false) || has_new_copy;
  if (has_news && guard_.note_proofs(hosts_, at)) static_cast<void>(copy_.refresh(at));
  if (now.root.is_refused && guard_.cluster() != 0 && halt_.empty()) halt(refused_root_text, at);
  take_questions(at);
  if (!queries_.empty()) answer_surveys(at);
  update_rebuild(at);
  const bool plans = halt_.empty() && planner::is_in_charge(table(), hosts_, at);
  if (halt_.empty() && has_news) publish_routes(at);
  const bool has_table = table_problem(now.now).empty();
  if (has_table && settings_.hosts_replicas) {
    service_.update(table(), hosts_, at);
    hosts_.set_unreliable(service_.unreliable());
  }
  departure_.update(copy_, hosts_, has_table, at);
  if (halt_.empty() && settings_.hosts_replicas) host_replicas(at);
  if (halt_.empty()) restarts_.update(table(), hosts_, started_at_ + members_known_after, at);
  if (settings_.hosts_replicas) report_to_planner(at);
  if (has_new_copy) note_drained();
  if (plans) planner_.update(copy_, hosts_, has_news, at);
  testify(at);
  calls_.update(copy_, hosts_, table_problem(now.now), at);
  if (!swaps_.empty()) swaps_.update(replicas_, table_problem(now.now), at);
  if (std::exchange(doubts_routes_, false) && doubted_at_ + retry_interval <= now.now) {
    doubted_at_ = now.now;
    static_cast<void>(copy_.refresh(at));
  }
  if (halt_.empty()) {
    const bool is_founding = !is_formed() && copy_.outage(now.now).empty();
    authority_.flush(is_founding ? founding_poll_interval : idle_poll_interval, at);
    using interest = table_copy::interest;
    copy_.flush(plans ? interest::planner : is_formed() ? interest::bystander : interest::founder, at);
  } else {
    authority_.flush(halted_poll_interval, at);
  }
  if (is_formed() && table_writes_.take_due_probe(hosts_.all().size(), at))
    at.probe(table_writes::probe(), table_writes::probe_timeout);
  if (halt_.empty()) local_.update(table(), hosts_, at);
  publish_tag(at);
  report_problems(at);
  for (std::size_t i = first_result; i < out.results.size(); ++i) {
    call_result& result = out.results[i];
    if (result.surveyed.chains.empty()) continue;
    add_own_problems(result.surveyed, now.now);
    if (!result.error) result.text = detail::stop_remark_in(result.surveyed.health);
  }
  if (!recoveries_.empty()) continue_recoveries(at);
  for (std::size_t i = first_action; i < out.actions.size(); ++i) {
    count(out.actions[i]);
    fence(out.actions[i]);
  }
  deadline_ = at.wakes_at;
}

void core::answer_surveys(step& at) {
  node_report report = report_of(at.facts);
  for (const std::size_t chain : replicas_.stored()) report.push_back({.chain = chain, .is_reading = true});
  for (membership::query& each : std::exchange(queries_, {})) {
    const auto asked = decode_question(each.payload);
    bytes answer = asked ? encode_inventory(take_inventory(*asked, at)) : encode_report(report);
    at.act(action::answer_query{std::move(each), std::move(answer)});
  }
}

void core::testify(step& at) {
  const auto accuses = [](const auto& each) { return !each.second.status.accused.empty(); };
  if (witnesses_.is_idle() && std::ranges::none_of(at.facts.replicas, accuses)) return;
  detail::witness_step asked{settings_.id, at.now()};
  asked.lacks_authority = !copy_.outage(at.now()).empty() && is_cut_off_alone(settings_.id, hosts_, at.now());
  for (const auto& [chain, own] : at.facts.replicas) {
    if (own.failure.empty()) asked.replicas.push_back(&own.status);
  }
  for (const auto& [id, each] : hosts_.all()) {
    const bool is_long_absent = !each.runs && each.absent_since + knobs::witness_absence_max.value() <= at.now();
    if (id == settings_.id || knobs::witness_absence_max.reached_if(is_long_absent)) continue;
    asked.candidates.insert(each.runs ? asked.candidates.begin() : asked.candidates.end(), id);
  }
  witnesses_.update(asked);
  for (detail::witness_step::query& each : asked.queries)
    at.act(action::ask_members{witness_calls + each.number, std::move(each.to), each.timeout, std::move(each.payload)});
  for (auto& [question, answer] : asked.answers) at.act(action::answer_query{std::move(question), std::move(answer)});
  for (const auto& [number, node, how] : asked.confirmed) {
    if (const auto share = replication::chain_share::of_number(number)) at.act(action::hint{node, how, share->index});
  }
  static_cast<void>(at.is_due(asked.wakes_at));
}

inventory core::take_inventory(const inventory_question& asked, step& at) {
  halt_for_rebuild(asked.halts_table, at);
  replicas_.inspect(hosts_, at);
  return {guard_.cluster(),
          seen_,
          !halt_.empty(),
          at.facts.root.is_divided,
          rebuild_ ? rebuild_->rank() : 0,
          stored_copies(replicas_, at.facts),
          std::max(stored_.size, table().cluster.size())};
}

void core::update_rebuild(step& at) {
  for (const auto& [call, how] : std::exchange(rebuilds_, {})) {
    if (rebuild_) {
      at.out.results.push_back({.call = call,
                                .error = errc::already_running,
                                .rebuilt = {.problem = "another rebuild runs at this node. Wait for it"}});
    } else {
      rebuild_.emplace(call, how, random_.next(), at.now(), started_at_ + members_known_after);
    }
  }
  if (!rebuild_) return;
  rebuild_->update(take_inventory(rebuild_->question(), at), table(), hosts_, at);
  if (rebuild_->has_ended()) rebuild_.reset();
}

/// Takes the results of their steps out of the output.
void core::continue_recoveries(step& at) {
  std::vector<call_result> results = std::exchange(at.out.results, {});
  std::ranges::move(std::exchange(changes_, {}), std::back_inserter(results));
  for (call_result& last : results) {
    auto recovery = recoveries_.extract(last.call);
    if (recovery.empty()) {
      at.out.results.push_back(std::move(last));
      continue;
    }
    shard_recovery::next_step next = recovery.mapped().after(last, at.facts);
    if (auto* const result = std::get_if<call_result>(&next)) {
      at.out.results.push_back(std::move(*result));
      continue;
    }
    recovery.key() = recovery_calls + ++recovery_steps_;
    if (auto* const change = std::get_if<action::change_view>(&next)) {
      change->call = recovery.key();
      at.act(*change);
    } else {
      calls_.begin(recovery.key(), std::get<operator_calls::request>(next));
      at.wake_after(duration{1});
    }
    recoveries_.insert(std::move(recovery));
  }
}

/// An emptied etcd uses its versions again. So the conditions of a late write could hold in the rebuilt table.
void core::fence(any_action& what) const {
  auto* const write = std::get_if<action::write_table>(&what);
  if (write != nullptr && !settings_.has_root && halt_.empty())
    write->what.conditions.push_back({replaced_key(guard_.cluster())});
}

void core::count(const any_action& what) {
  if (const auto* read = std::get_if<action::read_table>(&what))
    ++(read->keys.empty() ? counters_.table_copies : counters_.table_reads);
  if (const auto* write = std::get_if<action::write_table>(&what)) {
    if (!write->is_probe) ++counters_.table_writes;
    writes_.insert(write->request);
  }
}

/// Returns whether there is a new copy of the table.
bool core::take_replies(step& at) {
  bool has_new_copy = false;
  for (const auto& [request, reply] : std::exchange(replies_, {})) {
    if (reply.error) ++counters_.table_errors;
    if (rebuild_) rebuild_->on_reply(request, reply);
    if (writes_.erase(request) == 0) {
      has_new_copy = take_rows(request, reply, at) || has_new_copy;
      continue;
    }
    // etcd reports a fallen revision only to the open calls, and this write may be the only one.
    if (halt_.empty() && request >= reads_count_from_ && reply.error == errc::table_mismatch)
      halt(table_guard::check_error(reply), at);
    authority_.on_written(request, !reply.error && reply.applied, at);
    planner_.on_written(request, copy_, at);
    table_writes_.on_written(reply, at.now());
    calls_.on_written(request, reply, copy_, at);
  }
  return has_new_copy;
}

bool core::take_rows(request_id request, const table_reply& reply, step& at) {
  if (request < reads_count_from_) return false;
  const table_rows rows = decode_rows(reply.rows, settings_.id);
  seen_ = reply.error ? std::nullopt : std::optional{seen_table{rows.cluster.id, reply.source}};
  if (!reply.error && guard_.adopt_rebuilt(rows, reply.source, !halt_.empty(), at)) {
    resume(at);
    halt_for_rebuild(halted_for_, at);
    return false;
  }
  if (halt_.empty()) {
    std::string problem = reply.error ? table_guard::check_error(reply) : guard_.check(request, rows, reply.source, at);
    if (problem.empty() && copy_.awaits(request)) problem = guard_.check_whole(request, rows, replicas_.stored());
    if (!problem.empty()) halt(std::move(problem), at);
  }
  if (!halt_.empty()) guard_.seek_proof(request, reply.error ? nullptr : &rows, at);
  const table_rows* const usable = reply.error || !halt_.empty() ? nullptr : &rows;
  authority_.on_read(request, usable, at);
  return copy_.on_read(request, reply, usable, at);
}

void core::halt(std::string why, step& at, log_level level) {
  halt_ = std::move(why);
  at.log(level, halt_);
  at.act(action::halt{});
  authority_.reset(at);
  replicas_.halt(at);
  routes_.clear();
  local_ = {};
  rebuilt_ = {};
}

/// M7: the lost table may itself be a rebuilt one that this node reads only later. That must not end the halt.
void core::halt_for_rebuild(std::uint64_t lost, step& at) {
  const std::uint64_t own = guard_.cluster();
  if (lost == 0 || (own != 0 && own != lost && !detail::is_rebuilt_from(lost, own))) return;
  if (!detail::is_rebuilt_from(halted_for_, lost)) halted_for_ = lost;
  if (halt_.empty())
    halt(lost_table("a rebuild of the placement table has begun, and has not finished"), at, log_level::warning);
}

/// Replicas and clients begin in a rebuilt table as after a restart of the node; those in memory, as after a force.
void core::resume(step& at) {
  if (halt_.empty()) halt("the placement table was lost", at, log_level::warning);
  halt_.clear();
  authority_.reset(at);
  copy_ = {};
  reads_count_from_ = at.next_request;
  at.act(action::resume{});
  at.log(log_level::warning, "the placement table was rebuilt, and this node starts its shards again");
}

void core::take_questions(step& at) {
  for (auto& [next, stored_epoch] : std::exchange(questions_, {})) {
    guard_.note_epoch(next.chain, stored_epoch, at);
    if (std::string problem = guard_.check_record(next.chain, table(), at); !problem.empty() && halt_.empty())
      halt(std::move(problem), at);
    const bool follows_table = replicas_.on_question(next.chain) && halt_.empty();
    follows_table ? authority_.ask(std::move(next), at) : at.act(action::answer_replica{next.call});
  }
}

/// No replica starts before the directory names its cluster. Otherwise an emptied table could not be noticed.
void core::host_replicas(step& at) {
  if (table().cluster.id == 0) return;
  if (!table().cluster.is_rebuilt()) restored_.update(table(), hosts_, at);
  store_layout(at);
  if (stored_.id != table().cluster.id) return;
  rebuilt_.update(table(), hosts_, replicas_, at);
  replicas_.update(copy_, hosts_, departure_, at);
}

void core::store_layout(step& at) {
  const cluster_row& cluster = table().cluster;
  if (stored_.id == cluster.id && stored_.size.resized_at >= cluster.resized_at) return;
  if (!at.is_due(stores_at_)) return;
  stores_at_ = time_point::max();
  storing_ = {cluster.id, cluster.size()};
  at.act(storing_);
}

void core::report_to_planner(step& at) {
  if (!is_formed() || is_cut_off(at.now())) {
    moves_ = {};
    return;
  }
  moves_.update(copy_, hosts_, at);
  if (hosts_.is_present(settings_.id)) row_.update(table(), hosts_.all().at(settings_.id).zone, at);
}

void core::note_drained() {
  std::vector<node_id> next;
  for (const auto& [id, row] : table().nodes) {
    if (row.is_draining) next.push_back(id);
  }
  if (std::exchange(drained_, next) != next) tag_.clear();
}

void core::publish_routes(step& at) {
  for (const auto& [chain, row] : table().views) {
    if (chain >= settings_.count) continue;
    action::set_route next = route_of(chain, row.view, hosts_);
    if (std::exchange(routes_[chain], next) != next) at.act(std::move(next));
  }
}

void core::publish_tag(step& at) {
  // Moves to a node that can run no replica would never end.
  const auto has_failed = [](const auto& each) { return !each.second.failure.empty(); };
  const bool is_broken =
      !store_problem_.empty() || (!at.facts.replicas.empty() && std::ranges::all_of(at.facts.replicas, has_failed));
  const bool serves = halt_.empty() && !is_broken;
  const bool is_offered = serves && !departure_.is_leaving();
  host_tag tag{at.facts.port, guard_.cluster(), is_offered, guard_.backup(), fitness_.update(at), guard_.proof()};
  tag.is_leaving = serves && departure_.is_leaving();
  tag.will_restart = departure_.will_restart();
  tag.is_cut_off = is_cut_off(at.now());
  tag.needs_planner = tag.is_cut_off && at.facts.is_root_head;
  tag.is_loading = fitness_.update_loading(at) && !tag.is_cut_off;
  if (tag.is_cut_off) tag.fitness = std::max(tag.fitness, host_fitness::cannot_join);
  std::string next = to_string(tag);
  if (std::exchange(tag_, next) != next) at.act(action::set_tag{std::move(next)});
  // No event reports a change of this node's own tags.
  const host_list::host* const self = hosts_.find(settings_.id);
  if (self == nullptr ? !settings_.hosts_replicas : to_string(self->tag) == tag_) return;
  has_old_members_ = true;
  at.wake_after(own_tag_interval);
}

/// Logs each problem once, when it has been there at two looks in a row.
void core::report_problems(step& at) {
  if (!halt_.empty() || !at.is_due(reports_at_)) return;
  reports_at_ = at.now() + report_interval;
  at.wake_after(report_interval);
  chains::status known = status(at.now());
  if (!known.remark.empty()) known.warnings.push_back(std::move(known.remark));
  std::map<std::string, int> seen;
  for (const std::string& each : known.warnings) {
    seen[each] = std::min(looks_at_problems_[each] + 1, 3);
    if (seen[each] == 2) at.log(log_level::warning, each);
  }
  looks_at_problems_ = std::move(seen);
}

// --- the state ---

/// A node that still waits for its first root is not cut off.
bool core::is_cut_off(time_point now) const {
  if (!halt_.empty() || !settings_.hosts_replicas || (settings_.has_root && guard_.cluster() == 0)) return false;
  return !copy_.outage(now).empty() || !table_writes_.refusal(now).empty();
}

std::string core::table_problem(time_point now) const {
  if (!halt_.empty()) return halt_;
  const std::string outage = copy_.outage(now);
  return outage.empty() ? outage
                        : "the placement table does not answer, so the shards cannot answer strong reads: " + outage;
}

chains::status core::status(time_point now) const {
  std::set<std::size_t> dead = local_.dead_chains();
  dead.insert(rebuilt_.lost().begin(), rebuilt_.lost().end());
  chains::status known = status_of(settings_, table(), hosts_, nullptr, now, dead);
  // This node's own replica is the evidence, so the finding is passed on in surveys.
  for (finding& each : known.health.findings) {
    if (each.code == finding_code::chain_unavailable && local_.dead_chains().contains(each.chain.value()))
      each.node = settings_.id;
  }
  add_own_problems(known, now);
  return known;
}

std::vector<endpoint> core::contacts_of(std::size_t chain) const {
  return route_of(chain, table().view_of(chain), hosts_).contacts;
}

std::size_t core::fewest_copies() const noexcept {
  return chains::fewest_copies(settings_, table(), hosts_);
}

detail::data_chains_health core::health(time_point now) const {
  detail::data_chains_health known{chain_state::formed, status(now).health.findings, guard_.cluster(),
                                   table().cluster.is_rebuilt()};
  const copy_count size = table().cluster.id != 0 ? table().cluster.size() : stored_.size;
  known.copies = size.copies != 0 || !settings_.hosts_replicas ? size.copies : settings_.copies;
  known.is_resized = size.resized_at != 0;
  known.pending_changes = pending_changes(settings_, table(), hosts_, now);
  if (!is_formed()) known.state = halt_.empty() ? chain_state::waiting : chain_state::conflict;
  if (mutant(chains_mutation::health_ignores_table))
    std::erase_if(known.findings, [](const finding& each) { return each.stops_reads && !each.chain; });
  return known;
}

/// Also renders the texts. A problem of the table explains the outages of the chains, whose advice would be wrong then.
void core::add_own_problems(chains::status& into, time_point now) const {
  std::vector<finding>& all = into.health.findings;
  const detail::finding_sink found{all, settings_.id};
  found.add(finding_code::table_warning, copy_.warning());
  found.add(finding_code::disk_blocked, store_problem_);
  all.insert(all.end(), local_.findings().begin(), local_.findings().end());
  if (std::string problem = table_problem(now); !problem.empty()) {
    std::erase_if(all, [](const finding& each) {
      return detail::field_of(each.code) == detail::status_field::chain || each.code == finding_code::too_few_nodes ||
             each.code == finding_code::nodes_absent;
    });
    const finding_code code = halt_.empty() ? finding_code::table_unavailable : finding_code::table_mismatch;
    all.insert(all.begin(), detail::make_finding(code, settings_.id, std::move(problem)));
  } else if (const std::string refusal = table_writes_.refusal(now); !refusal.empty()) {
    // The chains serve until one of them has to drop a replica.
    const auto is_stuck = [](const chain_status& each) { return each.copies < each.view.replicas.size(); };
    finding refused = refused_write_finding(settings_.id, refusal);
    refused.stops_writes = !into.health.is_ready() || std::ranges::any_of(into.chains, is_stuck);
    all.insert(all.begin(), std::move(refused));
  }
  into.remark = detail::remark_in(into.health, detail::status_field::chain);
  into.warnings = detail::warnings_in(into.health);
}

}  // namespace artillery::chains
