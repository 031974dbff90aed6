#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "chains/step.hpp"
#include "worlds/nodes/node_cluster.hpp"

namespace artillery::sim {

/// The replica and the client of one of many chains at a simulated node. This class takes the place of
/// `hosted_replicas` and `client_pool`.
class chain_modules {
public:
  struct handlers {
    std::function<void(const replication::replica_id& who, const replication::authority_question&)> ask;
    std::function<void()> changed;
    std::function<void(replication::request_id, std::error_code)> change_ended;
  };

  chain_modules(world& where, node_cluster& cluster, machine& on, std::size_t chain, detail::random random,
                handlers notify);
  chain_modules(const chain_modules&) = delete;
  chain_modules& operator=(const chain_modules&) = delete;

  void start_replica(const chains::action::start_replica& what);
  void erase_replica();
  void set_route(const chains::action::set_route& next);
  void update_detours();
  /// Ends the replica, and keeps its folder.
  void close_replica();
  /// Ends the client.
  void halt();

  /// Null unless it runs.
  [[nodiscard]] const replica_program* replica() const noexcept { return replica_.get(); }
  [[nodiscard]] time_point started_at() const noexcept { return replica_ ? started_at_ : time_point::max(); }
  /// Nothing unless the core has started a replica.
  [[nodiscard]] std::optional<chains::hosted_facts> facts() const;
  [[nodiscard]] replication::client_status client_status() const;

  // These do nothing unless the replica runs.
  void with_replica(simulated_modules::replica_input input);
  void answer(const replication::authority_answer& what);

  void read_own_replica(const bytes& key, time_point deadline, answer_handler done);
  void call(const simulated_modules::client_input& input, answer_handler done);

private:
  void start_client(const std::vector<endpoint>& contacts);
  void on_event(const replication::event& what);
  void stop_replica();
  /// Runs `what` soon, if the present replica still runs then.
  void post(std::function<void()> what);
  void end_call(std::uint64_t call, call_answer result);
  [[nodiscard]] endpoint at(machine::port which) const noexcept {
    return machine_.of_chain(which, chain_, machine_.address);
  }

  world& world_;
  node_cluster& cluster_;
  machine& machine_;
  simulated_modules& modules_;
  node_config config_;
  std::size_t chain_;
  detail::random random_;
  handlers notify_;
  std::shared_ptr<node_hosts::detours> detours_ = std::make_shared<node_hosts::detours>();
  chains::detour_list routed_;  ///< of the last route
  std::shared_ptr<replica_program> replica_;
  std::uint64_t replicas_started_ = 0;
  time_point started_at_{};
  std::string failure_;
  std::shared_ptr<client_program> client_;
  std::uint64_t last_call_ = 0;
  std::map<std::uint64_t, answer_handler> calls_;
};

}  // namespace artillery::sim
