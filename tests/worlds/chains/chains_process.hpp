#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <optional>

#include "chains/core.hpp"
#include "worlds/chains/chain_modules.hpp"
#include "worlds/chains/simulated_table.hpp"
#include "worlds/nodes/data_chains.hpp"

namespace artillery::sim {

/// What all simulated nodes with many chains share.
struct chains_site {
  sim::world& world;
  node_cluster& cluster;
  table_checks& checks;
  simulated_table& table;
  chains::config config;
};

/// The production `chains::core` of one simulated process. This class takes the place of `chains_driver`.
class chains_process final : public data_chains {
public:
  using result_handler = std::function<void(const chains::call_result&)>;

  chains_process(const chains_site& site, machine& on, detail::random random);
  /// The machine's node must run.
  [[nodiscard]] static chains_process& of(const machine& at);

  void on_member(const membership::event& what) override;
  void leave(const std::optional<detail::leave_notice>& notice) override;
  void call(const detail::action::call_shards& asked) override;
  [[nodiscard]] detail::data_chains_health health() const override { return core_.health(modules_.now()); }
  [[nodiscard]] std::vector<node_id> drained() const override { return core_.drained(); }
  [[nodiscard]] const replica_program* replica(std::size_t chain) const override { return chains_[chain].replica(); }
  [[nodiscard]] time_point started_at(std::size_t chain) const override { return chains_[chain].started_at(); }
  void read_own_replica(std::size_t chain, const bytes& key, time_point deadline, answer_handler done) override {
    chains_[chain].read_own_replica(key, deadline, std::move(done));
  }
  void call(std::size_t chain, const simulated_modules::client_input& input, answer_handler done) override {
    chains_[chain].call(input, std::move(done));
  }
  void with_replica(std::size_t chain, simulated_modules::replica_input input) override {
    chains_[chain].with_replica(std::move(input));
  }

  void begin(const chains::operator_calls::request& asked, result_handler done);
  void rebuild(const chains::rebuild_options& how, result_handler done);
  /// Call it after a change of `machine::has_closed_port`.
  void update_detours() {
    for (chain_modules& each : chains_) each.update_detours();
  }
  void restart_chain(std::size_t chain, duration timeout);
  [[nodiscard]] const chains::core& core() const noexcept { return core_; }
  [[nodiscard]] bool has_halted() const noexcept { return has_halted_; }

private:
  struct open_question {
    chains::replica_question asked;
    time_point asked_at;
  };

  void ask(std::size_t chain, const replication::replica_id& who, const replication::authority_question& what);
  void update_soon();
  void update();
  [[nodiscard]] chains::facts facts() const;
  void carry_out(const chains::output& out);
  [[nodiscard]] simulated_table::handler reply_to(chains::request_id request);

  void perform(const chains::action::read_table& what);
  void perform(const chains::action::write_table& what);
  void perform(const chains::action::answer_replica& what);
  void perform(const chains::action::store_cluster& what);
  void perform(const chains::action::start_replica& what);
  void perform(const chains::action::erase_replica& what);
  void perform(const chains::action::halt& what);
  void perform(const chains::action::resume& /*what*/) { has_halted_ = false; }
  void perform(const chains::action::revive_root& what);
  void perform(const chains::action::set_copies& what);
  void perform(const chains::action::retire& what);
  void perform(const chains::action::change_view& what);
  void perform(const chains::action::hint& what);
  void perform(const chains::action::move_replicas& what);
  void perform(const chains::action::set_route& what) { chains_[what.chain].set_route(what); }
  void perform(const chains::action::set_tag& what);
  void perform(const chains::action::report_departure& what);
  void perform(const chains::action::ask_members& what);
  void perform(const chains::action::answer_query& what);

  const chains_site& site_;
  machine& machine_;
  simulated_modules& modules_;
  chains::core core_;
  std::deque<chain_modules> chains_;
  std::map<chains::call_id, open_question> questions_;
  std::map<chains::call_id, result_handler> calls_;
  chains::call_id last_call_ = 0;
  time_point timer_ = time_point::max();  ///< earliest update that is scheduled
  time_point checks_routes_at_{};
  bool is_update_posted_ = false;
  bool is_leaving_ = false;
  bool has_halted_ = false;
};

}  // namespace artillery::sim
