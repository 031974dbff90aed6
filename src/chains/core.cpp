#include "chains/core.hpp"

#include <algorithm>
#include <chrono>
#include <variant>

#include "node/peer_hints.hpp"

namespace artillery::chains {

namespace {

/// A node without replicas learns of changes at this interval, and sooner while the chains are founded.
constexpr duration idle_poll_interval = std::chrono::seconds{1};
constexpr duration founding_poll_interval = std::chrono::milliseconds{100};
constexpr duration own_tag_interval = std::chrono::milliseconds{100};
constexpr duration retry_interval = std::chrono::seconds{1};
constexpr duration report_interval = std::chrono::seconds{3};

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

}  // namespace

core::core(const settings& own, stored_layout stored, detail::random random)
    : settings_{own},
      guard_{stored.cluster, stored.backup},
      planner_{random.fork("planner")},
      replicas_{std::move(stored.chains), random.fork("replicas")},
      is_cluster_stored_{stored.cluster != 0} {}

// --- inputs ---

void core::set_members(const std::vector<membership::member>& members, time_point now) {
  hosts_.update(members, settings_.count, now);
  has_old_members_ = false;
  has_new_members_ = true;
}

void core::on_event(const membership::event& what, output& out) {
  if (const auto* query = std::get_if<membership::query>(&what)) {
    if (query->topic == survey_topic) queries_.push_back(*query);
    return;
  }
  if (std::holds_alternative<membership::user_event>(what) || std::holds_alternative<membership::message>(what)) return;
  has_old_members_ = true;
  if (const auto hint = detail::hint_of(what)) out.actions.emplace_back(action::hint{hint->about, hint->what});
}

void core::ask(replica_question next, std::uint64_t stored_epoch) {
  questions_.emplace_back(std::move(next), stored_epoch);
}

void core::on_cluster_stored(std::string problem, time_point now) {
  is_cluster_stored_ = problem.empty();
  store_problem_ = std::move(problem);
  stores_at_ = now + retry_interval;
}

// --- decisions ---

void core::update(const facts& now, output& out) {
  step at{settings_, now, out, next_request_};
  const std::size_t first_action = out.actions.size();
  const std::size_t first_result = out.results.size();
  const bool has_new_copy = take_replies(at);
  const bool has_news = std::exchange(has_new_members_, false) || has_new_copy;
  take_questions(at);
  if (!queries_.empty()) answer_surveys(at);
  const bool plans = halt_.empty() && planner::is_in_charge(hosts_, at);
  if (halt_.empty() && has_news) publish_routes(at);
  if (halt_.empty() && settings_.hosts_replicas) host_replicas(at);
  if (plans) planner_.update(copy_, hosts_, has_news, at);
  departure_.update(table(), hosts_, at);
  calls_.update(copy_, hosts_, table_problem(now.now), at);
  if (std::exchange(doubts_routes_, false) && doubted_at_ + retry_interval <= now.now) {
    doubted_at_ = now.now;
    static_cast<void>(copy_.refresh(at));
  }
  if (halt_.empty()) {
    const bool is_founding = !is_formed() && copy_.outage(now.now).empty();
    authority_.flush(is_founding ? founding_poll_interval : idle_poll_interval, at);
    using interest = table_copy::interest;
    copy_.flush(plans ? interest::planner : is_formed() ? interest::bystander : interest::founder, at);
  }
  publish_tag(at);
  report_problems(at);
  for (std::size_t i = first_result; i < out.results.size(); ++i) add_own_problems(out.results[i].surveyed, now.now);
  for (std::size_t i = first_action; i < out.actions.size(); ++i) count(out.actions[i]);
  deadline_ = at.wakes_at;
}

void core::answer_surveys(step& at) {
  node_report report = report_of(at.facts);
  for (const std::size_t chain : replicas_.stored()) report.push_back({.chain = chain, .is_reading = true});
  for (membership::query& each : std::exchange(queries_, {}))
    at.act(action::answer_query{std::move(each), encode_report(report)});
}

void core::count(const any_action& what) {
  if (const auto* read = std::get_if<action::read_table>(&what))
    ++(read->keys.empty() ? counters_.table_copies : counters_.table_reads);
  if (const auto* write = std::get_if<action::write_table>(&what)) {
    ++counters_.table_writes;
    writes_.insert(write->request);
  }
}

/// Returns whether there is a new copy of the table.
bool core::take_replies(step& at) {
  bool has_new_copy = false;
  for (const auto& [request, reply] : std::exchange(replies_, {})) {
    if (reply.error) ++counters_.table_errors;
    if (writes_.erase(request) == 0) {
      has_new_copy = take_rows(request, reply, at) || has_new_copy;
      continue;
    }
    authority_.on_written(request, !reply.error && reply.applied, at);
    planner_.on_written(request, copy_, at);
    calls_.on_written(request, copy_, at);
  }
  return has_new_copy;
}

bool core::take_rows(request_id request, const table_reply& reply, step& at) {
  const table_rows rows = decode_rows(reply.rows, settings_.id);
  if (halt_.empty()) {
    halt_ = reply.error ? table_guard::check_error(reply) : guard_.check(request, rows, reply.source, at);
    if (halt_.empty() && copy_.awaits(request)) halt_ = guard_.check_whole(request, rows, replicas_.stored());
    if (!halt_.empty()) at.act(action::halt{});
    if (!halt_.empty()) at.log(log_level::error, halt_);
  }
  const table_rows* const usable = reply.error || !halt_.empty() ? nullptr : &rows;
  authority_.on_read(request, usable, at);
  return copy_.on_read(request, reply, usable, at);
}

void core::take_questions(step& at) {
  for (auto& [next, stored_epoch] : std::exchange(questions_, {})) {
    guard_.note_epoch(next.chain, stored_epoch, at);
    halt_.empty() ? authority_.ask(std::move(next), at) : at.act(action::answer_replica{next.call});
  }
}

/// No replica starts before the directory names its cluster. Otherwise an emptied table could not be noticed.
void core::host_replicas(step& at) {
  own_problems_ = problems_of_replicas(at.facts, hosts_);
  if (!store_problem_.empty()) own_problems_.insert(own_problems_.begin(), store_problem_);
  if (table().cluster.id == 0) return;
  restored_.update(table(), hosts_, at);
  if (is_cluster_stored_) return replicas_.update(copy_, hosts_, departure_.is_leaving(), at);
  if (!at.is_due(stores_at_)) return;
  stores_at_ = time_point::max();
  at.act(action::store_cluster{table().cluster.id});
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
  const bool is_offered = halt_.empty() && !departure_.is_leaving() && !is_broken;
  std::string next = to_string(host_tag{at.facts.port, guard_.cluster(), is_offered, guard_.backup()});
  if (std::exchange(tag_, next) != next) at.act(action::set_tag{std::move(next)});
  // No event reports a change of this node's own tags.
  const host_list::host* const self = hosts_.find(settings_.id);
  if (self == nullptr || to_string(self->tag) == tag_) return;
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

std::string core::table_problem(time_point now) const {
  if (!halt_.empty()) return halt_;
  const std::string outage = copy_.outage(now);
  return outage.empty() ? outage : "the table of views does not answer, so the chains have no leases: " + outage;
}

chains::status core::status(time_point now) const {
  chains::status known = status_of(settings_, table(), hosts_, nullptr, now);
  add_own_problems(known, now);
  return known;
}

std::size_t core::fewest_copies() const noexcept {
  return chains::fewest_copies(settings_, table(), hosts_);
}

void core::describe(node_status& into, time_point now) const {
  const chains::status known = status(now);
  if (!settings_.has_root) {
    into.stop_remark.clear();
    into.write_remark.clear();
  }
  into.warnings.insert(into.warnings.end(), known.warnings.begin(), known.warnings.end());
  if (into.leave_remark.empty()) into.leave_remark = departure_.remark();
  // A problem of the root is the cause of all others.
  if (into.chain != chain_state::formed && halt_.empty()) return;
  if (!is_formed()) into.chain = halt_.empty() ? chain_state::waiting : chain_state::conflict;
  if (into.chain_remark.empty() || !halt_.empty()) into.chain_remark = known.remark;
  if (into.write_remark.empty() || !halt_.empty()) into.write_remark = known.remark;
  if (into.write_remark.empty()) into.write_remark = explain_refused_writes(known, settings_.replicas_min);
  if (into.stop_remark.empty()) into.stop_remark = why_not_to_stop(known, settings_.replicas_min);
}

void core::add_own_problems(chains::status& into, time_point now) const {
  if (std::string problem = table_problem(now); !problem.empty()) into.remark = std::move(problem);
  if (!copy_.warning().empty()) into.warnings.push_back(copy_.warning());
  into.warnings.insert(into.warnings.end(), own_problems_.begin(), own_problems_.end());
}

}  // namespace artillery::chains
