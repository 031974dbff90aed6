#include "worlds/chains/chain_modules.hpp"

#include <chrono>
#include <utility>

#include "base/assert.hpp"
#include "chains/configs.hpp"
#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

chain_modules::chain_modules(world& where, node_cluster& cluster, machine& on, std::size_t chain, detail::random random,
                             handlers notify)
    : world_{where},
      cluster_{cluster},
      machine_{on},
      modules_{on.process->modules()},
      config_{on.config},
      chain_{chain},
      random_{random},
      notify_{std::move(notify)} {
  config_.id = on.directory.id;
}

// --- the replica ---

void chain_modules::start_replica(const chains::action::start_replica& what) {
  constexpr duration sync_max = std::chrono::milliseconds{4};
  ARTILLERY_INVARIANT(!facts());
  replication::replica_config config = chains::replica_config_of(config_, what);
  replica_callers callers;
  if (config_.store_objects) {
    std::shared_ptr<replica_disk>& log = machine_.directory.chains[chain_].log;
    if (log == nullptr || !log->was_used() || !log->is_readable())
      log = machine_.new_log(chain_, log.get(), what.incarnation, random_.next(), sync_max);
    config.self.incarnation = log->incarnation();
    callers.disk = log;
  }
  callers.on_read = [this](replication::request_id call, std::error_code error, const replication::read_result& read) {
    end_call(call, {.error = error, .read = read});
  };
  callers.on_change = [this](replication::request_id call, std::error_code error) {
    post([this, call, error] { notify_.change_ended(call, error); });
  };
  callers.on_event = [this](const replication::event& event) { post([this, event] { on_event(event); }); };
  const auto ask = [this](const replication::authority_question& question) {
    post([this, question, who = replica_->core().self()] { notify_.ask(who, question); });
  };
  callers.seat = authority_seat{what.at, ask, [](std::uint64_t drawn) { return drawn; }};
  ++replicas_started_;
  started_at_ = world_.now();
  replica_ = std::make_shared<replica_program>(config, replication::view{}, random_.next(), replica_driving{},
                                               std::move(callers));
  cluster_.hosts().run(at(machine::port::chains), replica_, detours_);
}

void chain_modules::on_event(const replication::event& what) {
  const replication::view& view = replica_->core().in_force();
  std::string line = "chain " + std::to_string(chain_) + ": " + std::string{to_string(what.what)} + " in " +
                     std::to_string(view.epoch % 1'048'576) + " of";
  for (const replication::member& each : view.replicas) line += " " + to_string(each.at);
  world_.note(line, machine_.index);
  if (what.what == replication::event::kind::serving) cluster_.checks_of_chains()[chain_].on_view(machine_);
  if (what.what == replication::event::kind::copy_abandoned && cluster_.on_abandoned_copy)
    cluster_.on_abandoned_copy(what.other.node);
  if (what.what == replication::event::kind::replaced) {
    failure_ = make_error_code(errc::node_id_in_use).message();
    stop_replica();
  }
  notify_.changed();
}

void chain_modules::stop_replica() {
  cluster_.hosts().stop(at(machine::port::chains));
  replica_.reset();
}

void chain_modules::erase_replica() {
  stop_replica();
  if (const auto folder = machine_.directory.chains.extract(chain_))
    machine_.directory.erased.emplace(chain_, folder.mapped().log);
  machine_.on_deletion(chain_);
  notify_.changed();
}

void chain_modules::close_replica() {
  stop_replica();
  failure_.clear();
  if (const auto log = machine_.directory.folder_of(chain_).log) log->crash();
  notify_.changed();
}

void chain_modules::halt() {
  cluster_.hosts().stop(at(machine::port::chain_clients));
  client_.reset();
}

std::optional<chains::hosted_facts> chain_modules::facts() const {
  if (replica_ == nullptr)
    return failure_.empty() ? std::nullopt : std::optional{chains::hosted_facts{.failure = failure_}};
  chains::hosted_facts known{replica_->core().status(), replica_->objects().size()};
  if (machine_.space != nullptr) known.engine_bytes = machine_.space->size_for_planner(chain_);
  // The real driver raises this alarm.
  if (const auto log = machine_.directory.folder_of(chain_).log; log != nullptr && !log->asides().empty())
    known.status.alarms.emplace_back("data that the chain lacks was set aside");
  return known;
}

void chain_modules::post(std::function<void()> what) {
  modules_.post([this, meant = replicas_started_, what = std::move(what)] {
    if (replica_ != nullptr && meant == replicas_started_) what();
  });
}

void chain_modules::with_replica(simulated_modules::replica_input input) {
  post([this, input = std::move(input)] {
    cluster_.hosts().call(at(machine::port::chains),
                          [&](time_point now, network_effects& out) { replica_->run(input, now, out); });
  });
}

void chain_modules::answer(const replication::authority_answer& what) {
  post([this, what] {
    cluster_.hosts().call(at(machine::port::chains),
                          [&](time_point now, network_effects& out) { replica_->answered(what, now, out); });
  });
}

// --- the client ---

/// The detours also lead from the port that all chains share to the port of this one.
void chain_modules::update_detours() {
  const std::uint16_t port = at(machine::port::chains).port();
  detours_->clear();
  for (const auto& [from, to] : routed_) detours_->emplace_back(from, to.with_port(port));
  for (const machine& each : cluster_.machines()) {
    for (std::uint8_t network = 0; network < machine::addresses; ++network) {
      const endpoint shared = each.at(machine::port::chains, network);
      if (!each.has_closed_port) detours_->emplace_back(shared, shared.with_port(port));
    }
  }
}

void chain_modules::set_route(const chains::action::set_route& next) {
  routed_ = next.detours;
  update_detours();
  if (client_ == nullptr) return start_client(next.contacts);
  cluster_.hosts().call(at(machine::port::chain_clients), [&](time_point now, network_effects& out) {
    client_->change_contacts(next.contacts, now, out);
  });
}

void chain_modules::start_client(const std::vector<endpoint>& contacts) {
  replication::client_config config = chains::client_config_of(config_, chain_, contacts);
  if (config_.expect != 0) {
    config.local_node = config_.id;
    config.local_at = machine_.at(machine::port::chains);
  }
  using replication::request_id;
  client_ = std::make_shared<client_program>(
      config, random_.next(),
      [this](request_id call, std::error_code error, const auto& read) {
        end_call(call, {.error = error, .read = read});
      },
      [this](request_id call, std::error_code error, const auto& write) {
        end_call(call, {.error = error, .write = write});
      });
  client_->on_query = [this](request_id call, const replication::query_result& result) {
    end_call(call, {.error = result.refusal, .query = result});
  };
  client_->on_plan = [this](request_id call, const replication::write_result& write, const bytes& outcome) {
    end_call(call, {.write = write, .outcome = outcome});
  };
  cluster_.hosts().run(at(machine::port::chain_clients), client_, detours_);
}

replication::client_status chain_modules::client_status() const {
  return client_ == nullptr ? replication::client_status{} : client_->core().status();
}

// --- calls ---

void chain_modules::read_own_replica(const bytes& key, time_point deadline, answer_handler done) {
  calls_.emplace(++last_call_, std::move(done));
  with_replica([call = last_call_, key, deadline](replication::core& core, const replication::step_context& step) {
    core.read(call, key, replication::strong, {}, deadline, step);
  });
}

void chain_modules::call(const simulated_modules::client_input& input, answer_handler done) {
  const std::uint64_t id = ++last_call_;
  calls_.emplace(id, std::move(done));
  if (client_ == nullptr || modules_.is_paused()) return end_call(id, {.error = errc::not_serving});
  cluster_.hosts().call(at(machine::port::chain_clients),
                        [&](time_point now, network_effects& out) { input(*client_, id, now, out); });
}

void chain_modules::end_call(std::uint64_t call, call_answer result) {
  auto open = calls_.extract(call);
  if (!open.empty()) modules_.post([done = std::move(open.mapped()), result = std::move(result)] { done(result); });
}

}  // namespace artillery::sim
