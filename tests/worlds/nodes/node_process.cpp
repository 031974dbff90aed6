#include "worlds/nodes/node_process.hpp"

#include <utility>
#include <variant>

#include "base/assert.hpp"
#include "base/codec/cursor.hpp"
#include "node/life_cycle/witnesses.hpp"
#include "node/module_configs.hpp"
#include "replication/interface/sizes.hpp"
#include "replication/register/forced_view.hpp"

namespace artillery::sim {

namespace action = detail::action;
using replication::quorum_core;
using replication::step_context;

namespace {

/// Returns the part of a report that release 0.4 sends and reads.
std::string report_of_0_4(std::string_view report) {
  constexpr int flags = 4;
  detail::reader in{as_bytes(report)};
  static_cast<void>(in.take_sized(report.size()));
  for (int i = 0; i < 2 + flags; ++i) static_cast<void>(in.take_varint());
  static_cast<void>(in.take_sized(report.size()));
  return std::string{report.substr(0, report.size() - in.left())};
}

detail::node_settings settings_at(const machine& on) {
  detail::node_settings settings = detail::core_settings_of(on.config);
  settings.id = on.directory.id;
  return settings;
}

}  // namespace

node_process::node_process(world& where, node_hosts& hosts, machine& on, detail::random random, observer notify)
    : world_{where},
      machine_{on},
      notify_{std::move(notify)},
      started_at_{where.now()},
      modules_{where,
               hosts,
               on,
               random.fork("modules"),
               {.on_member = [this](const membership::event& what) { on_member(what); },
                .on_replica =
                    [this](const replication::event& what) {
                      detail::node_output output;
                      core_.on_event(what, modules_.now(), output);
                      output.events.emplace_back(what);
                      if (what.what == replication::event::kind::replaced) output.stop = errc::node_id_in_use;
                      carry_out(std::move(output));
                    },
                .on_alarm =
                    [this](const std::string& text) {
                      notify_.on_log(text);
                      core_.on_change();
                      update_soon();
                    }}},
      settings_{settings_at(on)},
      core_{settings_, on.config.tags, {on.directory.genesis, {}}, modules_.facts(), random.fork("core")} {
  update_soon();
}

void node_process::end(bool loses_power) {
  modules_.end(loses_power);
  if (log_) log_->end(loses_power);
}

void node_process::set_chains_tag(std::string rest) {
  core_.set_chains_tag(std::move(rest));
  update_soon();
}

node_status node_process::status() const {
  detail::node_facts known = modules_.facts();
  if (chains_ != nullptr) known.drained = chains_->drained();
  return detail::status_of(settings_, core_.report(), known);
}

replication::view node_process::newest_view() const {
  const detail::node_facts known = modules_.facts();
  return known.replica.view.epoch >= known.client_view.epoch ? known.replica.view : known.client_view;
}

health_report node_process::health() const {
  return detail::status_of(settings_, core_.report(), facts_with_health()).health;
}

detail::node_facts node_process::facts_with_health() const {
  detail::node_facts known = modules_.facts();
  if (log_) known.log = log_->core().status();
  if (chains_ != nullptr) known.drained = chains_->drained();
  if (chains_ != nullptr) known.chains = chains_->health();
  // The real driver adds this remark.
  if (modules_.replica() != nullptr && modules_.replica()->core().lacks_space())
    known.replica.disk_remark = "the disk is full";
  return known;
}

// --- the core ---

/// Release 0.4 has no witnesses, and cannot readmit a node.
void node_process::on_member(const membership::event& what) {
  notify_.on_member(what);
  const auto* const query = std::get_if<membership::query>(&what);
  if (machine_.speaks_0_4 && query != nullptr && detail::witnesses::is_question(*query))
    return perform(action::answer_query{*query, {}});
  const auto* const message = std::get_if<membership::message>(&what);
  if (machine_.speaks_0_4 && message != nullptr && message->payload.text().find(" readmit ") != std::string_view::npos)
    return;
  if (chains_ != nullptr) chains_->on_member(what);
  detail::node_output output;
  core_.on_event(what, modules_.now(), output);
  carry_out(std::move(output));
}

void node_process::update_soon() {
  if (!core_.needs_update() || std::exchange(is_update_posted_, true)) return;
  modules_.post([this] {
    is_update_posted_ = false;
    update();
  });
}

void node_process::update() {
  if (has_stopped_) return;
  detail::node_output output;
  detail::node_facts known = core_.examines_health() ? facts_with_health() : modules_.facts();
  if (chains_ != nullptr) known.drained = chains_->drained();
  core_.update(std::move(known), output);
  const auto deadline = core_.next_deadline();
  ARTILLERY_INVARIANT(!deadline || *deadline > modules_.now());
  if (deadline && (!timer_ || *deadline < *timer_)) {
    timer_ = deadline;
    modules_.schedule(machine_.clock.true_at(*deadline), [this, deadline] {
      if (timer_ != deadline) return;
      timer_.reset();
      update();
    });
  }
  carry_out(std::move(output));
}

void node_process::carry_out(detail::node_output output) {
  if (has_stopped_) return;
  for (const detail::node_action& each : output.actions) {
    notify_.on_action(each);
    std::visit([this](const auto& what) { this->perform(what); }, each);
  }
  for (const auto& line : output.logs) notify_.on_log(line.second);
  for (const node_event& each : output.events) notify_.on_event(each);
  for (const detail::call_result& each : output.results) {
    auto call = calls_.extract(each.call);
    if (!call.empty()) modules_.post([done = std::move(call.mapped()), each] { done(each); });
  }
  if (output.stop == errc::node_id_in_use) {
    machine_.directory.mark = detail::after_displacement(machine_.directory.mark);
    ++machine_.displacements;
  }
  has_stopped_ = output.stop.has_value();
  has_stopped_ ? notify_.on_stop() : update_soon();
}

simulated_modules::reply_handler node_process::reply_to(std::optional<detail::ticket> to) {
  return [this, to](detail::node_reply reply) {
    if (!to) return;
    reply.of = *to;
    if (machine_.speaks_0_4 && to->asks == detail::ticket::question::report) {
      for (auto& [from, text] : reply.answers) text = report_of_0_4(text);
    }
    core_.on_reply(std::move(reply));
    update_soon();
  };
}

// --- the user's calls ---

/// As in a real node, the own replica is asked first, whatever the core has decided about calls.
void node_process::read(const bytes& key, time_point deadline, const answer_handler& done, chain_choice chain) {
  const auto ask_others = [this, key, deadline, done, chain] {
    call(
        [&](client_program& client, replication::request_id id, time_point now, network_effects& out) {
          client.read(id, key, replication::strong, replication::routing::round_robin(), {}, deadline, now, out);
        },
        done, chain);
  };
  if (replica(chain) == nullptr) return ask_others();
  const auto answered = [ask_others, done](const call_answer& answer) {
    answer.error&& answer.error != errc::timed_out ? ask_others() : done(answer);
  };
  chain ? chains_->read_own_replica(*chain, key, deadline, answered)
        : modules_.read_own_replica(key, deadline, answered);
}

void node_process::call(const simulated_modules::client_input& input, const answer_handler& done, chain_choice chain) {
  if (chain) return chains_->call(*chain, input, done);
  if (is_serving_ && !refuses_calls_) return modules_.with_client(input, done);
  modules_.post([done] { done({.error = errc::not_serving}); });
}

detail::call_id node_process::expect_result(result_handler done) {
  calls_.emplace(++last_call_, std::move(done));
  return last_call_;
}

void node_process::leave(const leave_options& how, result_handler done) {
  has_begun_leave_ = true;
  core_.leave(done ? expect_result(std::move(done)) : ++last_call_, {}, how, modules_.now());
  update_soon();
}

void node_process::survey(result_handler done) {
  core_.survey(expect_result(std::move(done)));
  update_soon();
}

void node_process::force(bool accepts_older_copy, result_handler done) {
  core_.force({expect_result(std::move(done)), accepts_older_copy});
  update_soon();
}

void node_process::replace(const node_id& gone, const node_id& by, result_handler done) {
  core_.replace({expect_result(std::move(done)), gone, by, call_options::default_timeout}, modules_.now());
  update_soon();
}

void node_process::resize(std::size_t size, const resize_options& how, result_handler done) {
  core_.resize({expect_result(std::move(done)), size, how});
  update_soon();
}

void node_process::recover(result_handler done) {
  core_.recover({expect_result(std::move(done)), {.is_confirmed = true}}, modules_.now());
  update_soon();
}

void node_process::drain(const node_id& which, const drain_options& how, result_handler done) {
  core_.drain(expect_result(std::move(done)), which, how, modules_.now());
  update_soon();
}

void node_process::with_core(const std::function<void(detail::node_core&, detail::call_id)>& input,
                             result_handler done) {
  input(core_, done ? expect_result(std::move(done)) : ++last_call_);
  update_soon();
}

void node_process::with_replica(chain_choice chain, simulated_modules::replica_input input) {
  if (replica(chain) == nullptr) return;
  chain ? chains_->with_replica(*chain, std::move(input)) : modules_.with_replica(std::move(input));
}

void node_process::revive_root() {
  core_.revive_root();
  update_soon();
}

void node_process::restart_chain(result_handler done) {
  const std::uint64_t id =
      modules_.expect_reply([done = std::move(done)](const detail::node_reply& reply) { done({0, reply.error}); });
  modules_.with_replica([id](replication::core& replica, const step_context& step) {
    replica.change(id, replication::view_change::restart(), step.now + 2 * call_options::default_timeout, step);
  });
}

// --- actions: membership ---

void node_process::perform(const action::set_tags& what) {
  modules_.with_membership([what](membership::core& cluster, time_point now, auto& out) {
    ARTILLERY_INVARIANT(cluster.set_tags(what.tags, now, out) != errc::too_large);
  });
}

void node_process::perform(const action::send_message& what) {
  modules_.with_membership([this, what, id = modules_.expect_reply(reply_to(what.reply))](membership::core& cluster,
                                                                                          time_point now, auto& out) {
    const auto error = cluster.send(id, what.to, what.topic, what.payload, {.timeout = what.timeout}, now, out);
    if (error) modules_.reply(id, error);
  });
}

void node_process::perform(const action::ask_members& what) {
  const std::uint64_t id = modules_.expect_reply(reply_to(what.reply), what.reports_each);
  modules_.with_membership([this, what, id](membership::core& cluster, time_point now, auto& out) {
    membership::query_options options;
    options.members = what.members;
    options.timeout = what.timeout;
    if (const auto error = cluster.query(id, what.topic, what.payload, options, now, out)) modules_.reply(id, error);
  });
}

void node_process::perform(const action::answer_query& what) {
  const bool is_cut = machine_.speaks_0_4 && what.asked.payload.text() == detail::survey_question::report;
  const bytes payload = is_cut ? bytes{report_of_0_4(what.payload.text())} : what.payload;
  modules_.with_membership([asked = what.asked, payload](membership::core& cluster, time_point now, auto& out) {
    static_cast<void>(cluster.answer(asked.origin, asked.number, payload, now, out));
  });
}

void node_process::perform(const action::leave_cluster& what) {
  modules_.expect_leave(reply_to(what.reply));
  modules_.with_membership(
      [](membership::core& cluster, time_point now, auto& out) { ARTILLERY_INVARIANT(!cluster.leave(now, out)); });
}

// --- actions: the replica ---

/// The simulated replica starts with its address. Only a view that lists an earlier one has to change.
void node_process::perform(const action::move_replica& what) {
  modules_.with_replica([what](replication::core& replica, const step_context&) { replica.move(what.to); });
}

void node_process::perform(const action::hint& what) {
  modules_.with_replica(
      [what](replication::core& replica, const step_context& step) { replica.hint(what.about, what.what, step); });
}

void node_process::perform(const action::retire& /*what*/) {
  modules_.with_replica([](replication::core& replica, const step_context&) { replica.retire(); });
}

void node_process::perform(const action::cancel_retire& /*what*/) {
  modules_.with_replica([at = machine_.at(machine::port::replica)](replication::core& replica, const step_context&) {
    replica.stay(at);
  });
}

void node_process::perform(const action::forget_view& /*what*/) {
  modules_.with_replica([](replication::core& replica, const step_context& step) { replica.forget_view(step); });
}

void node_process::perform(const action::rename_replica& /*what*/) {
  modules_.with_replica([](replication::core& replica, const step_context& step) { replica.rename(step); });
}

void node_process::perform(const action::resign& what) {
  if (log_) log_->set_resigned(what.resigns);
}

void node_process::perform(const action::change_view& what) {
  const std::uint64_t id = modules_.expect_reply(reply_to(what.reply));
  modules_.with_replica([id, what](replication::core& replica, const step_context& step) {
    replica.change(id, what.what, step.now + what.timeout, step);
  });
}

// --- actions: the register ---

void node_process::perform(const action::locate_voters& what) {
  modules_.with_register([what](quorum_core& voters, time_point, auto&) { voters.locate_voters(what.places); });
}

void node_process::perform(const action::found_register& what) {
  modules_.expect_founding(reply_to(what.reply));
  modules_.with_register([what](quorum_core& voters, time_point now, auto& out) {
    voters.use_voters(what.voters, now, out);
    ARTILLERY_INVARIANT(!voters.found(what.first, what.time_of_day, now, out));
  });
}

void node_process::perform(const action::found_private_register& what) {
  modules_.with_register([what](quorum_core& voters, time_point now, auto& out) {
    voters.vote(replication::private_vote(what.first), {}, now, out);
  });
}

void node_process::perform(const action::use_voters& what) {
  modules_.with_register(
      [what](quorum_core& voters, time_point now, auto& out) { voters.change_voters(what.voters, now, out); });
  if (!what.is_other_chain) return;
  modules_.with_replica([](replication::core& replica, const step_context& step) { replica.forget_view(step); });
}

void node_process::perform(const action::follow_voters& what) {
  modules_.with_register(
      [what](quorum_core& voters, time_point now, auto& out) { voters.follow_voters(what.voters, now, out); });
}

void node_process::perform(const action::read_register& what) {
  const replication::authority_read question{modules_.expect_reply(reply_to(what.reply))};
  modules_.with_register([question, own = settings_.id](quorum_core& voters, time_point now, auto& out) {
    voters.ask({own, 0}, question, now, out);
  });
}

void node_process::perform(const action::change_voter& what) {
  const std::uint64_t id = modules_.expect_reply(reply_to(what.reply));
  modules_.with_register(
      [id, what](quorum_core& voters, time_point now, auto& out) { voters.change_voter(id, what.what, now, out); });
}

void node_process::perform(const action::force_register& what) {
  const std::uint64_t id = modules_.expect_reply(reply_to(what.reply));
  modules_.with_register([this, id, what](quorum_core& voters, time_point now, auto& out) {
    voters.force(id, what.known, what.survivor, what.voter_at, modules_.time_of_day(), now, out);
  });
}

void node_process::perform(const action::force_from_copy& what) {
  const std::uint64_t id = modules_.expect_reply(reply_to(what.reply));
  modules_.with_register([this, id, what](quorum_core& voters, time_point now, auto& out) {
    voters.force_from_copy(id, what.copy, modules_.time_of_day(), now, out);
  });
}

void node_process::perform(const action::store_genesis& what) {
  machine_.directory.genesis = what.genesis;
  machine_.directory.is_marked = false;
  if (what.reply) modules_.reply(modules_.expect_reply(reply_to(what.reply)), {});
}

/// It takes longer than the write of a vote, so that a crash can fall between the two.
void node_process::perform(const action::store_lineage& what) {
  modules_.schedule(world_.now() + std::chrono::milliseconds{20}, [this, what] {
    machine_.directory.lineage = what.known;
    reply_to(what.reply)({});
  });
}

void node_process::perform(const action::leave_register& /*what*/) {
  modules_.with_register([](quorum_core& voters, time_point, auto& out) { voters.leave_register(out); });
}

void node_process::perform(const action::stop_voting& /*what*/) {
  modules_.with_register([](quorum_core& voters, time_point, auto&) { voters.stop_voting(); });
}

// --- actions: the client ---

void node_process::perform(const action::start_client& what) {
  replication::client_config config = detail::client_config_of(modules_.config(), what.contacts);
  if (settings_.has_replica()) {
    config.local_node = settings_.id;
    config.local_at = what.own_replica;
  }
  modules_.start_client(config);
}

void node_process::perform(const action::move_client& what) {
  modules_.with_client([&what](client_program& client, replication::request_id, time_point now, network_effects& out) {
    client.change_contacts(what.contacts, now, out);
  });
}

void node_process::perform(const action::bind_client& what) {
  modules_.with_client([&what](client_program& client, auto&&...) { client.stay_with_chain(what.epoch); });
}

void node_process::perform(const action::drop_client& /*what*/) {
  is_serving_ = false;
  modules_.drop_client();
}

void node_process::perform(const action::probe_chain& what) {
  modules_.with_client(
      [&what](client_program& client, replication::request_id id, time_point now, network_effects& out) {
        client.read(id, "?", replication::eventual, {}, {}, now + what.timeout, now, out);
      },
      [done = reply_to(what.reply)](const call_answer& answer) { done({{}, answer.error}); });
}

// --- actions: the size of the chain ---

void node_process::perform(const action::write_size& what) {
  modules_.with_client(
      [&what](client_program& client, replication::request_id id, time_point now, network_effects& out) {
        client.execute(id, replication::plan_of_size(what.next), now + what.timeout, now, out);
      },
      [done = reply_to(what.reply)](const call_answer& answer) {
        const std::error_code error = answer.error == errc::busy ? errc::timed_out : answer.error;
        done({{}, error || answer.write.applied ? error : errc::busy});
      });
}

void node_process::perform(const action::store_size& what) {
  machine_.directory.size = what.known;
}

void node_process::perform(const action::want_replicas& what) {
  modules_.with_replica(
      [what](replication::core& replica, const step_context&) { replica.set_replicas_wanted(what.count); });
}

}  // namespace artillery::sim
