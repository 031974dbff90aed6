#include "node/core.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>
#include <variant>

#include "artillery/node/peer_hints.hpp"
#include "node/chain_tags.hpp"
#include "node/diagnosis/advice.hpp"
#include "node/diagnosis/finding_codec.hpp"
#include "node/diagnosis/slow_machines.hpp"
#include "node/keys_tag.hpp"
#include "node/leave/leave_texts.hpp"
#include "node/mutant.hpp"
#include "node/procedures/tail_request.hpp"
#include "node/root_tags.hpp"

namespace artillery::detail {

namespace {

/// Some facts change without an event, such as the messages under other keys. A node with a problem looks this often.
constexpr duration problem_interval = std::chrono::seconds{1};

formation formation_at_start(const node_settings& settings, const node_facts& facts, const joined_chain& joined) {
  node_output none;
  return {node_step{settings, facts, none}, joined};
}

bool is_for_nodes(std::string_view topic) noexcept {
  return topic.starts_with(node_config::own_topics);
}

}  // namespace

node_core::node_core(node_settings settings, membership::tag_map tags, const joined_chain& joined,
                     const node_facts& facts, random draws)
    : settings_{std::move(settings)},
      formation_{formation_at_start(settings_, facts, joined)},
      private_{draws, facts.now},
      force_{facts.now},
      succession_{facts.stored_lineage},
      recover_{facts.now},
      size_{facts.stored_size},
      user_tags_{std::move(tags)},
      own_address_{facts.self.at} {}

// --- the modules ---

/// Unknown topics of nodes come from later versions, and are ignored.
void node_core::on_event(const membership::event& what, time_point now, node_output& out) {
  if (std::holds_alternative<membership::user_event>(what) || std::holds_alternative<membership::gap>(what)) return;
  if (const auto* message = std::get_if<membership::message>(&what)) return on_message(*message, now, out);
  if (const auto* query = std::get_if<membership::query>(&what)) {
    if (!is_for_nodes(query->topic)) return;
    const bool is_for_witness = query->topic == node_config::ping_topic && witnesses::is_question(*query);
    is_for_witness ? witnesses_.on_question(*query) : queries_.push_back(*query);
    needs_update_ = true;
    return;
  }
  needs_update_ = true;
  if (const auto hint = hint_of(what)) {
    pass_hint({hint->about, hint->what}, out);
    const bool is_same_process =
        std::holds_alternative<membership::suspected>(what) || std::holds_alternative<membership::recovered>(what);
    if (!is_same_process) others_leaving_.erase(hint->about);
  }
  const auto* twins = std::get_if<membership::conflict>(&what);
  if (twins != nullptr && twins->first.id == settings_.id && twins->second.id == settings_.id)
    twins_.on_twin(settings_.id, twins->first.at == own_address_ ? twins->second.at : twins->first.at, now);
}

void node_core::on_message(const membership::message& said, time_point now, node_output& out) {
  if (said.topic == vote_topic && settings_.has_replica() && !formation_.bootstrap().is_private()) {
    out.actions.emplace_back(action::pass_vote{said.origin, said.payload});
    if (routes_.on_relayed_vote(said.origin, now)) needs_update_ = true;
  }
  if (said.topic == shrink_procedure::topic) {
    shrink_.on_message(said);
    needs_update_ = true;
  }
  if (said.topic == tail_request_topic) {
    replace_.on_request(said);
    needs_update_ = true;
  }
  if (said.topic != leave_messages::leaving_topic && said.topic != leave_messages::waiting_topic) return;
  const bool stays = leave_messages::says_stay(said);
  if (stays) others_leaving_.erase(said.origin);
  if (!stays) others_leaving_.insert(said.origin);
  if (said.topic == leave_messages::leaving_topic)
    pass_hint({said.origin, stays ? replication::peer_hint::present : replication::peer_hint::left}, out);
  needs_update_ = true;
}

/// A replica without a disk does not drop a replica because that leaves: it may be the last one with a disk. The chain
/// would then acknowledge writes that no disk has, and could not restart by itself. Replicas with disks drop it.
void node_core::pass_hint(action::hint what, node_output& out) const {
  if (what.what == replication::peer_hint::left && relies_on_other_disks_) what.what = replication::peer_hint::missed;
  if (settings_.has_replica()) out.actions.emplace_back(what);
}

void node_core::on_event(const replication::event& what, time_point now, node_output& out) {
  using kind = replication::event::kind;
  needs_update_ = true;
  if (what.what == kind::replaced) out.logs.emplace_back(log_level::error, explain_displacement(settings_.id));
  if (what.what == kind::node_id_contested) twins_.on_twin(settings_.id, {}, now);
  if (what.what == kind::removed) leave_.on_replica_removed(now);
  survey_.on_event(what, now);
}

void node_core::on_reply(node_reply reply) {
  needs_update_ = true;
  if (reply.of.asks == ticket::question::report) {
    for (const auto& [from, text] : reply.answers) size_.learn(decode_peer_report(text).value_or(peer_report{}).known);
  }
  switch (reply.of.to) {
    case ticket::owner::formation: return formation_.on_reply(reply);
    case ticket::owner::sharing: return private_.on_reply(reply);
    case ticket::owner::contact: return contact_.on_reply(reply);
    case ticket::owner::recovery: return recovery_.on_reply(std::move(reply));
    case ticket::owner::leave: return leave_.on_reply();
    case ticket::owner::force: return force_.on_reply(std::move(reply));
    case ticket::owner::replace: return replace_.on_reply(reply);
    case ticket::owner::voters: return voters_.on_reply(reply);
    case ticket::owner::survey: return survey_.on_reply(std::move(reply));
    case ticket::owner::size_write: return resize_.on_reply(reply);
    case ticket::owner::findings: return remote_.on_reply(std::move(reply));
    case ticket::owner::succession: return succession_.on_reply(reply);
    case ticket::owner::recover: return recover_.on_reply(reply);
    case ticket::owner::witnesses: return witnesses_.on_answers(reply.of.number, reply.error, reply.answers);
    case ticket::owner::links: return links_.on_reply(std::move(reply));
    case ticket::owner::peers: return peers_.on_reply(std::move(reply));
  }
}

void node_core::set_chains_tag(std::string rest) {
  chains_tag_ = std::move(rest);
  needs_update_ = true;
}

void node_core::on_shards_result(call_result result) {
  sequence_.on_shards_result(std::move(result));
  needs_update_ = true;
}

void node_core::on_departure(departure_report report) {
  leave_.on_departure(std::move(report));
  needs_update_ = true;
}

void node_core::revive_root() {
  recover_.revive_root();
  needs_update_ = true;
}

// --- the user ---

void node_core::set_tags(membership::tag_map tags) {
  user_tags_ = std::move(tags);
  needs_update_ = true;
}

void node_core::leave(call_id call, std::string reason, const leave_options& how, time_point now) {
  const bool cannot_return = how.restart() && settings_.data == data_place::memory;
  cannot_return ? refused_leaves_.push_back(call) : leave_.begin(call, std::move(reason), how, now);
  needs_update_ = true;
}

void node_core::force(const force_call& call) {
  force_.begin(call);
  needs_update_ = true;
}

void node_core::replace(const replace_call& call, time_point now) {
  replace_.begin(call, now);
  needs_update_ = true;
}

void node_core::resize(const resize_call& call) {
  has_shards() ? sequence_.resize(call) : resize_.begin(call);
  needs_update_ = true;
}

void node_core::wait_settled(call_id call, duration timeout) {
  has_shards() ? sequence_.wait_settled(call, timeout) : resize_.begin_wait(call, timeout);
  needs_update_ = true;
}

void node_core::drain(call_id call, const node_id& which, const drain_options& how, time_point now) {
  has_shards() ? sequence_.drain(call, which, how) : drain_.begin(call, which, how, now);
  needs_update_ = true;
}

void node_core::recover(const recover_call& call, time_point now) {
  has_shards() && !call.restart ? sequence_.recover(call.call, call.how) : recover_.begin(call, now);
  needs_update_ = true;
}

void node_core::cancel(call_id call) {
  sequence_.cancel(call);
  resize_.cancel(call);
  recover_.cancel(call);
}

void node_core::check_stop(call_id call, duration timeout) {
  has_shards() ? sequence_.check_stop(call, timeout) : stop_check_.begin(call, timeout);
  needs_update_ = true;
}

void node_core::survey(call_id call) {
  // All waiting calls complete together, so further tests of the links could keep them waiting for good.
  if (!survey_.has_calls()) links_.begin();
  survey_.begin(call);
  remote_.begin();
  needs_update_ = true;
}

// --- decisions ---

void node_core::update(node_facts facts, node_output& out) {
  node_step step{settings_, std::move(facts), out};
  needs_update_ = false;
  describe(step);
  peers_.take_replies(step);
  refuse_leaves(step);
  sequence_.begin_stages(step, {drain_, resize_, stop_check_});
  if (stop_check_.has_new_call()) links_.begin();
  own_address_ = step.facts.self.at;
  relies_on_other_disks_ =
      !settings_.stores_objects && step.facts.replica.view.storage != replication::storage_mode::memory;
  if (const auto moved = routes_.update(step)) formation_.move(*moved);
  keys_.update(step);
  recover_chain(step);
  if (settings_.has_own_chain && !succession_.is_joining()) update_chain(step);
  recover_.complete_forces(step);
  testify(step);
  size_.update(step, formation_.bootstrap().chain().value_or(0));
  restart_.update(step);
  shrink_.update(step);
  publish_tags(step);
  replace_.update(step, contact_.is_serving());
  drain_.update(step, contact_.is_serving());
  if (contact_.is_serving() && !leave_.is_going()) voters_.update(step);
  leave_.update(step);
  resize_.update(step, contact_.is_serving());
  answer_queries(step);
  diagnose(step);
  report_.size = step.known_size;
  report_.pending = step.pending;
  report_.is_going = leave_.is_going();
  report_.cut_links = links_.cut();
  report_.leaving = others_leaving_;
  if (leave_.is_requested()) report_.leaving.insert(settings_.id);
  if (!stop_check_.is_idle()) check_stops(step);
  sequence_.take_results(step);
  peers_.send_questions(step);
  if (!report_.remark.empty() || keys_.keeps_out()) step.wake_at(step.now + problem_interval);
  deadline_ = step.deadline();
}

void node_core::describe(node_step& step) {
  step.survey = &peers_;
  step.is_leaving = leave_.is_requested();
  step.waits_to_leave = leave_.is_waiting();
  step.has_lost_data = recovery_.conflict().has_value();
  step.others_leaving = others_leaving_;
  step.nominee = voters_.nominee();
  succession_.describe(step);
  size_.describe(step);
}

void node_core::refuse_leaves(node_step& step) {
  for (const call_id each : std::exchange(refused_leaves_, {})) {
    step.log(log_level::error, std::string{restart_needs_disk_advice});
    step.out.results.push_back({each, errc::invalid_argument});
  }
}

bool node_core::examines_health() const noexcept {
  const auto asks = [](const membership::query& each) { return each.payload.text() == findings_question; };
  const bool may_resign = leave_.is_requested() && !leave_.is_going();
  return may_resign || !stop_check_.is_idle() || !sequence_.is_idle() || remote_.has_reply() ||
         std::ranges::any_of(queries_, asks);
}

/// The check asks the other nodes again, and the data chains have a check of their own.
void node_core::check_stops(node_step& step) {
  node_report known = report_;
  known.replicas.clear();
  known.remote.clear();
  step.facts.chains = {};
  stop_check_.update(step, status_of(settings_, known, step.facts).stop_remark, links_.is_open());
}

void node_core::recover_chain(node_step& step) {
  const chain_bootstrap& chain = formation_.bootstrap();
  const bool has_lost_data = recovery_.conflict().has_value();
  const bool lacks_majority = !report_.remark.empty() && report_.code == finding_code::no_majority;
  const recovery_parts parts{chain.chain() || chain.earlier(), has_lost_data, lacks_majority, force_, succession_};
  recover_.update(step, parts);
  if (!settings_.has_replica() || step.facts.is_private) return;
  if (settings_.chains != 0) root_ = recover_.update_root(step, parts, chain);
  // A force replaces the register, which must not be left meanwhile.
  if (settings_.chains == 0 && force_.is_active() && !succession_.is_joining()) return;
  const auto next = succession_.update(step, chain, table_in_tag(chains_tag_));
  if (next || succession_.is_detached()) {
    contact_.leave_chain(step);
    recovery_.update(step, false);
  }
  if (next) formation_.join_chain(step, *next);
}

/// The voters are the best witnesses, since a change of the view needs them anyway.
void node_core::testify(node_step& step) {
  if (witnesses_.is_idle() && step.facts.replica.accused.empty()) return;
  const replication::replica_status& own = step.facts.replica;
  witness_step asked{settings_.id, step.now, {&own}};
  for (const replication::member& each : own.view.voters) {
    const node_id& who = each.id.node;
    if (!step.lives.is_own(who) && (step.lives.is_present(who) || step.lives.has_failed(who)))
      asked.candidates.push_back(who);
  }
  std::ranges::copy(step.lives.others(), std::back_inserter(asked.candidates));
  witnesses_.update(asked);
  for (witness_step::query& each : asked.queries) {
    step.act(action::ask_members{{ticket::owner::witnesses, each.number},
                                 std::string{node_config::ping_topic},
                                 std::move(each.payload),
                                 std::move(each.to),
                                 each.timeout});
  }
  for (auto& [question, answer] : asked.answers) step.act(action::answer_query{std::move(question), std::move(answer)});
  for (const auto& each : asked.confirmed) step.act(action::hint{each.accused, each.how});
  if (asked.wakes_at != time_point::max()) step.wake_at(asked.wakes_at);
}

void node_core::update_chain(node_step& step) {
  const auto forced = force_.update(step, succession_, formation_.bootstrap().belongs(), leave_.is_going());
  if (forced == force_procedure::progress::has_register) return contact_.disconnect(step);
  if (forced == force_procedure::progress::has_chain) {
    formation_.replace_chain(step);
    size_.pass_on_to(step.facts.votes.genesis);
    succession_.follow_force(step.facts.votes.genesis, step);
    // The size of the new chain would otherwise be the `expect` of its only voter.
    if (force_.former_size() > settings_.expect) resize_.request(force_.former_size());
  }
  if (succession_.is_stopped()) return;
  if (contact_.has_passed_on_voters()) formation_.knows_voters();
  formation_.update(step);
  if (step.genesis != 0 && step.genesis == formation_.bootstrap().private_name())
    size_.pass_on_to(formation_.bootstrap().chain().value_or(0));
  if (private_.update(step, formation_.bootstrap().knows_shared_chain())) resize_.request(settings_.expect);
  if (private_.conflict()) root_.is_refused = true;
  if (contact_.update(step, formation_)) formation_.reached(step);
  contact_.serve(step, formation_);
  recovery_.update(step, formation_.bootstrap().chain() && !private_.conflict());
}

void node_core::publish_tags(node_step& step) {
  if (leave_.is_going()) return;  // a member that has left cannot change its tags
  membership::tag_map tags = user_tags_;
  tags.merge(formation_.tags(step));
  // Clients and spares change to the successor once no node publishes the former chain.
  if (succession_.is_detached() && settings_.chains == 0)
    tags.insert_or_assign(std::string{node_config::chain_tag}, to_string(chain_tag{.list = {}, .waits = true}));
  if (settings_.chains != 0) publish_as_root(tags, settings_.chains, chains_tag_);
  if (step.facts.keys) tags.insert_or_assign(std::string{node_config::keys_tag}, to_string(*step.facts.keys));
  shorten_chain_tag(tags, settings_.chains == 0 ? node_config::chain_tag : root_chain_tag);
  // A node without a replica has no space reserved for this tag.
  if (!settings_.has_replica() && membership::size_of(tags) > membership::tags_size_max)
    tags.erase(std::string{node_config::chain_tag});
  // A lone node reserves no space for the genesis. That fits unless its address is long.
  if (membership::size_of(tags) > membership::tags_size_max)
    step.pending.emplace_back("this node cannot publish its chain: shorten its tags by " +
                              std::to_string(membership::size_of(tags) - membership::tags_size_max) + " bytes");
  if (std::exchange(published_tags_, tags) != tags) step.act(action::set_tags{std::move(tags)});
}

void node_core::answer_queries(node_step& step) {
  const replication::replica_status& here = step.facts.replica;
  for (membership::query& asked : std::exchange(queries_, {})) {
    std::optional<bytes> answer;
    if (asked.topic == node_config::ping_topic) {
      answer = answer_survey(asked.payload.text(), step).value_or(bytes{});
      if (asked.payload.text() == replica_answer::question) answer = bytes{to_string(replica_answer_of(here))};
      if (asked.payload.text() == findings_question)
        answer = encode_findings(status_of(settings_, report_, step.facts).health.findings, settings_.id,
                                 step.facts.chains.table);
    }
    if (asked.topic == node_config::copy_topic && settings_.has_replica() && !step.facts.is_private) {
      if (auto text = answer_on_copy(asked.payload.text(), here)) answer = bytes{*std::move(text)};
    }
    if (answer) step.act(action::answer_query{std::move(asked), *std::move(answer)});
  }
}

void node_core::diagnose(node_step& step) {
  twins_.update(step);
  remote_.update(step);
  links_.update(step);
  survey_.update(step, remote_.is_open() || links_.is_open());
  if (!settings_.has_own_chain) {
    const std::optional<chain_conflict>& twin = twins_.conflict();
    if (twin && report_.remark.empty()) step.log(log_level::error, twin->explanation);
    report_ = {twin ? chain_state::conflict : chain_state::formed, twin ? twin->explanation : "", {}};
    report_.leave_remark = leave_.remark();
    report_.code = finding_code::chain_conflict;
    report_.remote = remote_.findings();
    return;
  }
  const std::vector<std::string> slow = explain_slow_machines(survey_.figures(), step.facts.replica, step.lives);
  if (!slow.empty() || !step.facts.replica.disk_remark.empty()) routes_.excuse_relayed_votes(step.now);
  const std::optional<chain_conflict>& refusal = private_.conflict()      ? private_.conflict()
                                                 : succession_.conflict() ? succession_.conflict()
                                                                          : formation_.conflict();
  diagnosis_.update({formation_.bootstrap(), formation_.former_cluster(), refusal, recovery_.conflict(),
                     twins_.conflict(), contact_.is_serving(), recovery_.is_returning(step.now), slow},
                    step);
  report_ = {diagnosis_.state(),    diagnosis_.remark(), leave_.remark(),   formation_.bootstrap().malformed(),
             contact_.is_serving(), survey_.figures(),   diagnosis_.code(), remote_.findings()};
  if (report_.remark.empty() && !succession_.stopped_nodes().empty()) {
    report_.remark = explain_stopped_nodes(succession_.stopped_nodes(), step.lives);
    report_.code = finding_code::chain_conflict;
  }
}

}  // namespace artillery::detail
