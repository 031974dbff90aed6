#include "worlds/chains/chains_process.hpp"

#include <chrono>
#include <utility>
#include <variant>

#include "chains/configs.hpp"
#include "chains/reports.hpp"
#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

namespace {

chains::core core_of(const chains::config& all, const machine& on, detail::random random) {
  chains::settings own = chains::settings_of(all, on.config);
  own.id = on.directory.id;
  own.has_root = on.config.chains.has_root;
  own.begins_alone = own.begins_alone && own.has_root;
  if (on.config.expect == 1) own.copies = 1;
  chains::stored_layout stored{on.directory.cluster};
  stored.size = {on.directory.copies.first, on.directory.copies.second};
  for (const auto& each : on.directory.chains) stored.chains.insert(each.first);
  return {own, std::move(stored), random};
}

}  // namespace

chains_process::chains_process(const chains_site& site, machine& on, detail::random random)
    : site_{site}, machine_{on}, modules_{on.process->modules()}, core_{core_of(site.config, on, random.fork("core"))} {
  for (std::size_t i = 0; i < site.config.count; ++i) {
    chain_modules::handlers notify{.ask = [this, i](const auto& who, const auto& what) { ask(i, who, what); },
                                   .changed = [this] { update_soon(); },
                                   .change_ended =
                                       [this](chains::call_id call, std::error_code error) {
                                         if (call <= last_call_) return;  // the core has not asked for the outcome
                                         core_.on_changed(call, error);
                                         update_soon();
                                       }};
    chains_.emplace_back(site.world, site.cluster, on, i, detail::random{random.next()}, std::move(notify));
  }
  update_soon();
}

chains_process& chains_process::of(const machine& at) {
  return dynamic_cast<chains_process&>(*at.process->chains());
}

// --- inputs ---

void chains_process::on_member(const membership::event& what) {
  chains::output out;
  core_.on_event(what, out);
  carry_out(out);
  update_soon();
}

void chains_process::leave(const std::optional<detail::leave_notice>& notice) {
  is_leaving_ = is_leaving_ || notice.has_value();
  core_.leave(notice);
  update_soon();
}

void chains_process::call(const detail::action::call_shards& asked) {
  begin(asked.what, [this, call = asked.call](const chains::call_result& result) {
    machine_.process->with_core(
        [&](detail::node_core& node, auto) { node.on_shards_result(chains::as_node_result(call, result)); });
  });
}

void chains_process::begin(const chains::operator_calls::request& asked, result_handler done) {
  calls_.emplace(++last_call_, std::move(done));
  core_.begin(last_call_, asked);
  update_soon();
}

void chains_process::rebuild(const chains::rebuild_options& how, result_handler done) {
  calls_.emplace(++last_call_, std::move(done));
  core_.rebuild(last_call_, how);
  update_soon();
}

void chains_process::restart_chain(std::size_t chain, duration timeout) {
  perform(chains::action::change_view{chain, replication::view_change::restart(), timeout});
}

void chains_process::ask(std::size_t chain, const replication::replica_id& who,
                         const replication::authority_question& what) {
  const chains::replica_question next{++last_call_, chain, who, what};
  questions_.emplace(next.call, open_question{next, site_.world.now()});
  core_.ask(next, replica(chain)->core().status().stored_epoch);
  update_soon();
}

// --- the core ---

void chains_process::update_soon() {
  if (std::exchange(is_update_posted_, true)) return;
  modules_.post([this] {
    is_update_posted_ = false;
    update();
  });
}

chains::facts chains_process::facts() const {
  chains::facts known{modules_.now(), modules_.time_of_day()};
  known.root = machine_.process->root();
  if (machine_.config.store_objects)
    known.free_bytes = machine_.space == nullptr ? std::uint64_t{1} << 30U : machine_.space->free_for_planner();
  if (machine_.config.expect != 0) known.port = machine_.at(machine::port::chains).port();
  if (const replica_program* root = modules_.replica()) {
    const replication::view& view = root->core().in_force();
    known.is_root_head = view.epoch != 0 && view.replicas.front().id.node == machine_.directory.id;
  }
  for (std::size_t i = 0; i < chains_.size(); ++i) {
    if (auto own = chains_[i].facts()) known.replicas.emplace(i, *std::move(own));
  }
  return known;
}

void chains_process::update() {
  const time_point now = modules_.now();
  if (core_.has_old_members()) core_.set_members(modules_.members(), now);
  if (now >= checks_routes_at_) {
    checks_routes_at_ = now + std::chrono::seconds{1};
    chains::client_states clients;
    for (std::size_t i = 0; i < chains_.size(); ++i) clients[i] = chains_[i].client_status();
    core_.set_clients(std::move(clients), now);
  }
  chains::output out;
  core_.update(facts(), out);
  const time_point deadline = core_.next_deadline();
  ARTILLERY_INVARIANT(deadline > now);
  if (deadline < timer_) {
    timer_ = deadline;
    modules_.schedule(machine_.clock.true_at(deadline), [this, deadline] {
      if (timer_ != deadline) return;
      timer_ = time_point::max();
      update();
    });
  }
  carry_out(out);
}

void chains_process::carry_out(const chains::output& out) {
  for (const auto& line : out.logs) site_.world.note("log: " + line.second, machine_.index);
  for (const chains::any_action& each : out.actions)
    std::visit([this](const auto& what) { this->perform(what); }, each);
  for (const chains::call_result& each : out.results) {
    const auto call = calls_.extract(each.call);
    ARTILLERY_INVARIANT(!call.empty());
    call.mapped()(each);
  }
}

// --- actions: the table ---

simulated_table::handler chains_process::reply_to(chains::request_id request) {
  return [this, request](chains::table_reply reply) {
    core_.on_reply(request, std::move(reply));
    update_soon();
  };
}

void chains_process::perform(const chains::action::read_table& what) {
  site_.table.read(machine_, what.keys, what.timeout, reply_to(what.request));
}

void chains_process::perform(const chains::action::write_table& what) {
  site_.table.write(machine_, what.what, what.timeout, reply_to(what.request));
}

void chains_process::perform(const chains::action::answer_replica& what) {
  const auto open = questions_.extract(what.call);
  ARTILLERY_INVARIANT(!open.empty());
  const auto& [asked, asked_at] = open.mapped();
  ARTILLERY_INVARIANT(!what.answer || !has_halted_);
  if (!what.answer || started_at(asked.chain) > asked_at) return;
  if (const auto* renewed = std::get_if<replication::authority_renewed>(&*what.answer);
      renewed != nullptr && renewed->yes)
    site_.checks.on_lease(asked.chain, asked.who, std::get<replication::authority_renew>(asked.what).epoch, asked_at);
  chains_[asked.chain].answer(*what.answer);
}

void chains_process::perform(const chains::action::store_cluster& what) {
  modules_.schedule(site_.world.now() + std::chrono::milliseconds{5}, [this, what] {
    machine_.directory.cluster = what.id;
    machine_.directory.copies = {what.size.resized_at, what.size.copies};
    core_.on_cluster_stored({}, modules_.now());
    update_soon();
  });
}

// --- actions: the replicas ---

void chains_process::perform(const chains::action::start_replica& what) {
  ARTILLERY_INVARIANT(machine_.directory.cluster != 0);
  chains_[what.chain].start_replica(what);
}

void chains_process::perform(const chains::action::erase_replica& what) {
  if (has_halted_ && !what.deletes_folder) return chains_[what.chain].close_replica();
  ARTILLERY_INVARIANT(!has_halted_);
  site_.checks.on_erasure(machine_, what.chain);
  chains_[what.chain].erase_replica();
}

void chains_process::perform(const chains::action::halt& /*what*/) {
  has_halted_ = true;
  site_.checks.on_halt(machine_);
  for (chain_modules& each : chains_) each.halt();
}

void chains_process::perform(const chains::action::revive_root& /*what*/) {
  site_.cluster.note("roots_revived", machine_);
  site_.cluster.checks().on_restart_command(machine_);
  machine_.process->revive_root();
}

void chains_process::perform(const chains::action::set_copies& what) {
  chains_[what.chain].with_replica(
      [what](replication::core& own, const auto&) { own.set_replicas_wanted(what.copies); });
}

void chains_process::perform(const chains::action::retire& what) {
  chains_[what.chain].with_replica(
      [what, at = machine_.at(machine::port::chains)](replication::core& own, const auto&) {
        what.retires ? own.retire() : own.stay(at);
      });
}

void chains_process::perform(const chains::action::change_view& what) {
  if (what.what.what == replication::view_change::kind::withdraw && !is_leaving_)
    site_.checks.on_withdrawal(machine_, replica(what.chain)->core().in_force(), core_.table().wanted_of(what.chain));
  chains_[what.chain].with_replica(
      [what, id = what.call != 0 ? what.call : ++last_call_](replication::core& own, const auto& step) {
        own.change(id, what.what, step.now + what.timeout, step);
      });
}

void chains_process::perform(const chains::action::hint& what) {
  const auto hint = [what](replication::core& own, const auto& step) { own.hint(what.about, what.what, step); };
  if (what.chain) return chains_[*what.chain].with_replica(hint);
  for (chain_modules& each : chains_) each.with_replica(hint);
}

void chains_process::perform(const chains::action::move_replicas& what) {
  for (chain_modules& each : chains_)
    each.with_replica([what](replication::core& own, const auto&) { own.move(what.to); });
}

// --- actions: membership ---

void chains_process::perform(const chains::action::set_tag& what) {
  machine_.process->set_chains_tag(what.rest);
}

void chains_process::perform(const chains::action::report_departure& what) {
  machine_.process->with_core([&](detail::node_core& node, auto) { node.on_departure(what.what); });
}

void chains_process::perform(const chains::action::ask_members& what) {
  const std::uint64_t id = modules_.expect_reply([this, call = what.call](const detail::node_reply& reply) {
    std::vector<membership::answer> answers;
    answers.reserve(reply.answers.size());
    for (const auto& [from, payload] : reply.answers) answers.push_back({from, bytes{payload}});
    core_.on_survey(call, reply.error, answers);
    update_soon();
  });
  modules_.with_membership([this, id, what](membership::core& cluster, time_point now, auto& out) {
    const membership::query_options options{.members = what.members, .timeout = what.timeout};
    if (const auto error = cluster.query(id, std::string{chains::survey_topic}, what.payload, options, now, out))
      modules_.reply(id, error);
  });
}

void chains_process::perform(const chains::action::answer_query& what) {
  modules_.with_membership([what](membership::core& cluster, time_point now, auto& out) {
    static_cast<void>(cluster.answer(what.asked.origin, what.asked.number, what.payload, now, out));
  });
}

}  // namespace artillery::sim
