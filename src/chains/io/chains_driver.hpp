#pragma once

#include <asio/steady_timer.hpp>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "chains/core.hpp"
#include "chains/io/hosted_replicas.hpp"
#include "node/io/chains_module.hpp"

namespace artillery::chains {

/// Runs a `core` on the strand of a node or a client, with a real table, replicas and clients.
class chains_driver final : public detail::chains_module {
public:
  using result_handler = std::function<void(call_result)>;

  /// `chains.table` is null if the table is in `root`.
  chains_driver(const net::strand& strand, node_config node, config chains,
                std::shared_ptr<replication::chain_access> root);
  ~chains_driver() override;

  [[nodiscard]] std::vector<net::strand> strands() const override;

  void start(node_parts parts) override;
  void on_event(const membership::event& what) override;
  void leave(std::optional<detail::leave_notice> notice) override;
  void call(const detail::action::call_shards& asked, std::function<void(detail::call_result)> done) override;
  void stop(std::function<void()> done) override;

  // --- any thread ---
  [[nodiscard]] std::shared_ptr<replication::object_access> objects() const override { return router_; }
  [[nodiscard]] std::shared_ptr<replication::object_access> objects_at(std::string_view key) const override {
    return router_->route_of(key);
  }
  [[nodiscard]] replication::local_read try_read(std::string_view key) const override {
    return router_->route_of(key)->try_read(key);
  }
  [[nodiscard]] std::shared_ptr<replication::replica> replica_of(std::size_t index) const override;
  [[nodiscard]] detail::data_chains_health health() const override;
  [[nodiscard]] std::vector<node_id> drained() const override;
  void visit_metrics(const metric_sink& visit) const override;
  [[nodiscard]] chains::status status() const;
  [[nodiscard]] std::size_t fewest_copies() const;
  [[nodiscard]] std::vector<replication::object_handle> each_chain() const;
  [[nodiscard]] const net::strand& strand() const noexcept { return strand_; }
  [[nodiscard]] const node_config& configuration() const noexcept { return node_; }
  [[nodiscard]] const chains_folder& folder() const noexcept { return folder_; }
  [[nodiscard]] bool has_engines() const noexcept { return static_cast<bool>(chains_.open_store); }
  /// Gets a backup from one of the chain's replicas, through the network.
  void fetch_backup(std::size_t chain, backup_transfers::target to,
                    detail::completion<replication::backup_signature> done);

  /// Call it on the strand.
  void swap_replica(const replica_swaps::request& asked, result_handler done);

  /// Call it on the strand.
  void begin(const operator_calls::request& asked, result_handler done);
  /// Likewise.
  void begin(const rebuild_options& how, result_handler done);

private:
  [[nodiscard]] bool runs() const noexcept { return parts_.on_strand != nullptr && !is_stopped_; }
  void host_replicas();
  /// Passes an input to the core, and updates it soon.
  template <class Input>
  void input(Input&& give);
  void update_soon();
  void update();
  void carry_out(output out);
  void log(log_level level, const std::string& text) const;
  [[nodiscard]] table::handler reply_to(request_id request);
  void collect_answers(call_id call, std::uint64_t query, std::vector<membership::answer> so_far);

  void perform(action::read_table& what);
  void perform(action::write_table& what);
  void perform(const action::answer_replica& what) { replicas_->answer(what); }
  void perform(const action::store_cluster& what);
  void perform(const action::start_replica& what) { replicas_->start(what); }
  void perform(const action::erase_replica& what) { replicas_->erase(what); }
  void perform(const action::halt& what);
  void perform(const action::resume& /*what*/) { clients_.resume(); }
  void perform(const action::revive_root& /*what*/) const { parts_.revive_root(); }
  void perform(const action::set_copies& what);
  void perform(const action::retire& what);
  void perform(const action::change_view& what);
  void perform(const action::hint& what);
  void perform(const action::move_replicas& what);
  void perform(action::set_route& what) { clients_.set_route(std::move(what)); }
  void perform(action::set_tag& what);
  void perform(action::report_departure& what) const { parts_.on_departure(std::move(what.what)); }
  void perform(action::ask_members& what);
  void perform(action::answer_query& what);

  const net::strand strand_;
  const node_config node_;
  const config chains_;
  const std::shared_ptr<chains::table> table_;
  chains_folder folder_;
  const strand_poster post_;
  const std::shared_ptr<router> router_;
  backup_transfers backups_{strand_.user_executor(), node_};

  mutable std::mutex mutex_;
  core core_;  // changed under the mutex

  // used only on the strand
  node_parts parts_;
  client_pool clients_;
  std::unique_ptr<hosted_replicas> replicas_;  // null if the node hosts none
  asio::steady_timer timer_;
  time_point timer_set_for_ = time_point::max();
  time_point checks_routes_at_{};
  std::map<call_id, result_handler> calls_;
  call_id last_call_ = 0;
  bool is_update_posted_ = false;
  bool is_formed_ = false;
  bool is_stopped_ = false;
};

}  // namespace artillery::chains
