#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "node/core.hpp"
#include "worlds/log/log_process.hpp"
#include "worlds/nodes/data_chains.hpp"
#include "worlds/nodes/simulated_modules.hpp"

namespace artillery::sim {

/// One run of a node: the production `node_core` with simulated modules. This class takes the place of src/node/io.
class node_process {
public:
  struct observer {
    std::function<void(const detail::node_action&)> on_action;
    std::function<void(const node_event&)> on_event;
    std::function<void(const std::string&)> on_log;
    std::function<void()> on_stop;  ///< the node has left, or cannot continue; call `end` later
    std::function<void(const membership::event&)> on_member;
  };
  using result_handler = std::function<void(const detail::call_result&)>;

  node_process(world& where, node_hosts& hosts, machine& on, detail::random random, observer notify);

  /// The node must host a replica.
  void start_log(log_checks& checks, detail::random random) { log_.emplace(world_, *this, machine_, checks, random); }
  [[nodiscard]] log_process* log() noexcept { return log_ ? &*log_ : nullptr; }
  void attach(std::unique_ptr<data_chains> part) noexcept { chains_ = std::move(part); }
  [[nodiscard]] data_chains* chains() const noexcept { return chains_.get(); }
  void set_chains_tag(std::string rest);
  void end(bool loses_power);
  /// Describes only the node's own chain.
  [[nodiscard]] node_status status() const;
  /// Returns the later one of the views of its replica and its client.
  [[nodiscard]] replication::view newest_view() const;
  /// Also covers the log and the data chains.
  [[nodiscard]] health_report health() const;
  /// Returns the genesis of the chain that the node's register knows; 0: none.
  [[nodiscard]] std::uint64_t chain() const { return modules_.facts().votes.genesis; }
  [[nodiscard]] bool has_begun_leave() const noexcept { return has_begun_leave_; }
  [[nodiscard]] simulated_modules& modules() noexcept { return modules_; }
  [[nodiscard]] time_point started_at() const noexcept { return started_at_; }
  [[nodiscard]] time_point started_at(chain_choice chain) const {
    return chain ? chains_->started_at(*chain) : started_at_;
  }
  /// Does nothing unless that replica runs.
  void with_replica(chain_choice chain, simulated_modules::replica_input input);
  /// Null if none runs.
  [[nodiscard]] const replica_program* replica(chain_choice chain) const {
    return chain ? chains_->replica(*chain) : modules_.replica();
  }

  // --- the user's calls; they do not wait for a chain, but fail with `errc::not_serving` ---
  void read(const bytes& key, time_point deadline, const answer_handler& done, chain_choice chain = {});
  void call(const simulated_modules::client_input& input, const answer_handler& done, chain_choice chain = {});
  void leave(const leave_options& how = {}, result_handler done = {});
  void survey(result_handler done);
  void force(bool accepts_older_copy, result_handler done);
  void replace(const node_id& gone, const node_id& by, result_handler done);
  void resize(std::size_t size, const resize_options& how, result_handler done);
  void restart_chain(result_handler done);
  void recover(result_handler done);
  void drain(const node_id& which, const drain_options& how, result_handler done);
  /// Passes any other call to the core. `done` may be empty.
  void with_core(const std::function<void(detail::node_core&, detail::call_id)>& input, result_handler done = {});
  void revive_root();
  [[nodiscard]] const detail::root_state& root() const noexcept { return core_.root(); }

private:
  [[nodiscard]] detail::node_facts facts_with_health() const;
  void on_member(const membership::event& what);
  void update_soon();
  void update();
  void carry_out(detail::node_output output);
  [[nodiscard]] simulated_modules::reply_handler reply_to(std::optional<detail::ticket> to);
  [[nodiscard]] detail::call_id expect_result(result_handler done);

  void perform(const detail::action::set_tags& what);
  void perform(const detail::action::send_message& what);
  void perform(const detail::action::ask_members& what);
  void perform(const detail::action::answer_query& what);
  void perform(const detail::action::leave_cluster& what);
  void perform(const detail::action::move_replica& what);
  void perform(const detail::action::set_detours& what) { modules_.set_detours(what.detours); }
  void perform(const detail::action::hint& what);
  void perform(const detail::action::retire& what);
  void perform(const detail::action::cancel_retire& what);
  void perform(const detail::action::forget_view& what);
  void perform(const detail::action::rename_replica& what);
  void perform(const detail::action::resign& what);
  void perform(const detail::action::found_private_register& what);
  void perform(const detail::action::share_register& what) { modules_.share_register(reply_to(what.reply)); }
  void perform(const detail::action::change_view& what);
  void perform(const detail::action::locate_voters& what);
  void perform(const detail::action::found_register& what);
  void perform(const detail::action::use_voters& what);
  void perform(const detail::action::follow_voters& what);
  void perform(const detail::action::read_register& what);
  void perform(const detail::action::change_voter& what);
  void perform(const detail::action::force_register& what);
  void perform(const detail::action::force_from_copy& what);
  void perform(const detail::action::leave_register& what);
  void perform(const detail::action::stop_voting& what);
  void perform(const detail::action::store_genesis& what);
  void perform(const detail::action::store_lineage& what);
  void perform(const detail::action::start_client& what);
  void perform(const detail::action::move_client& what);
  void perform(const detail::action::bind_client& what);
  void perform(const detail::action::drop_client& what);
  void perform(const detail::action::probe_chain& what);
  void perform(const detail::action::write_size& what);
  void perform(const detail::action::store_size& what);
  void perform(const detail::action::want_replicas& what);
  void perform(const detail::action::serve_calls& /*what*/) { is_serving_ = true; }
  void perform(const detail::action::refuse_calls& what) { refuses_calls_ = what.refuses; }
  void perform(const detail::action::forget_displacement& /*what*/) { machine_.directory.mark = {}; }
  void perform(const detail::action::call_shards& what) { chains_->call(what); }
  void perform(const detail::action::leave_shards& what) { chains_->leave(what.notice); }
  // The simulated nodes have no keys, and UDP passes wherever TCP does.
  static void perform(const detail::action::use_key& /*what*/) {}
  static void perform(const detail::action::pass_vote& /*what*/) {}

  world& world_;
  machine& machine_;
  observer notify_;
  time_point started_at_;
  simulated_modules modules_;
  detail::node_settings settings_;
  detail::node_core core_;
  std::optional<log_process> log_;
  std::unique_ptr<data_chains> chains_;
  bool is_update_posted_ = false;
  std::optional<time_point> timer_;  ///< earliest update that is scheduled
  bool has_begun_leave_ = false;
  bool has_stopped_ = false;
  bool is_serving_ = false;
  bool refuses_calls_ = false;
  detail::call_id last_call_ = 0;
  std::map<detail::call_id, result_handler> calls_;
};

}  // namespace artillery::sim
