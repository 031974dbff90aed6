#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <system_error>
#include <vector>

#include "node/node_actions.hpp"
#include "node/node_facts.hpp"
#include "sim/protocols/chain_client.hpp"
#include "sim/protocols/chain_replica.hpp"
#include "sim/protocols/membership_host.hpp"
#include "worlds/nodes/node_hosts.hpp"
#include "worlds/nodes/quorum_program.hpp"

namespace artillery::sim {

/// What a call at a simulated node returns.
struct call_answer {
  std::error_code error{};
  replication::read_result read{};
  replication::write_result write{};
  replication::query_result query{};
  bytes outcome{};  ///< of a plan, a call between nodes, or a `try_read`
};
using answer_handler = std::function<void(const call_answer&)>;

/// The modules of one simulated node: production cores on the hosts of its machine. As with real strands, inputs and
/// handlers run later than the calls that cause them. None runs after `end`.
class simulated_modules final : private membership_observer {
public:
  struct handlers {
    std::function<void(const membership::event&)> on_member;
    std::function<void(const replication::event&)> on_replica;
    std::function<void(const std::string&)> on_alarm;  ///< of the register
  };
  using reply_handler = std::function<void(detail::node_reply)>;
  using replica_input = std::function<void(replication::core&, const replication::step_context&)>;
  using replica_call = std::function<void(replica_program&, replication::request_id, time_point, network_effects&)>;
  using client_input = std::function<void(client_program&, replication::request_id, time_point, network_effects&)>;

  simulated_modules(world& where, node_hosts& hosts, machine& on, detail::random random, handlers notify);
  simulated_modules(const simulated_modules&) = delete;
  simulated_modules& operator=(const simulated_modules&) = delete;
  ~simulated_modules() override = default;

  void end(bool loses_power);
  /// Stops the process, like SIGSTOP. Its inputs wait for `resume`. Calls of its client fail meanwhile.
  void pause();
  void resume();
  /// The machine has another address. `is_configured`: the user advertises it. Otherwise membership chooses it.
  void on_new_address(bool is_configured);
  [[nodiscard]] bool is_paused() const noexcept { return is_paused_; }
  /// Returns the time on the machine's clock, which the modules use.
  [[nodiscard]] time_point now() const noexcept { return world_.local_time(machine_.index); }
  /// Runs `what` at this true time, unless the node has ended.
  void schedule(time_point when, std::function<void()> what);
  void post(std::function<void()> what) { schedule(world_.now(), std::move(what)); }

  [[nodiscard]] const node_config& config() const noexcept { return config_; }
  [[nodiscard]] detail::node_facts facts() const;
  [[nodiscard]] std::vector<membership::member> members() const { return membership_->core().members(); }
  [[nodiscard]] std::uint64_t time_of_day() const noexcept;
  [[nodiscard]] bool is_private() const noexcept { return is_private_; }
  /// Null if the node hosts none.
  [[nodiscard]] const replica_program* replica() const noexcept { return replica_.get(); }
  /// Null while the node knows no chain.
  [[nodiscard]] const client_program* client() const noexcept { return client_.get(); }

  /// Returns an id for a call of a module. `done` receives its result; its ticket is not set.
  [[nodiscard]] std::uint64_t expect_reply(reply_handler done, bool reports_each = false);
  void reply(std::uint64_t call, std::error_code error, replication::view view = {});
  /// These have no id. The second one ends when the member has left.
  void expect_founding(reply_handler done) { founding_ = expect_reply(std::move(done)); }
  void expect_leave(reply_handler done) { leaving_ = expect_reply(std::move(done)); }

  void with_membership(membership_host::call input);
  void with_replica(replica_input input);
  void with_register(quorum_program::input input);
  void share_register(reply_handler done);
  void read_own_replica(const bytes& key, time_point deadline, answer_handler done);
  /// Like `with_client`, for a query, a call or a `try_read`.
  void ask_replica(replica_call input, answer_handler done = {});

  void start_client(const replication::client_config& config);
  /// Its calls end with `errc::outcome_unknown`.
  void drop_client();
  /// `input` starts a call with the id that it gets, and `done` receives the answer. `done` may be empty.
  void with_client(client_input input, answer_handler done = {});
  void set_detours(node_hosts::detours ways) { *detours_ = std::move(ways); }

private:
  void prepare_directory();
  void start_register();
  void start_replica();
  void start_membership();
  void on_register(replication::quorum_core_event event);
  void answer(std::map<std::uint64_t, answer_handler>& calls, std::uint64_t call, call_answer result);

  void delivered(std::size_t process, const membership::event& event, time_point now) override;
  void sent_datagram(std::size_t /*process*/, std::size_t /*size*/, time_point /*now*/) override {}
  void ended(std::size_t process, const membership::finished_call& what, time_point now) override;
  void came(std::size_t process, const membership::query_news& what, time_point now) override;
  void gone(std::size_t /*process*/, time_point /*now*/) override { reply(leaving_, {}); }

  world& world_;
  node_hosts& hosts_;
  machine& machine_;
  node_config config_;
  detail::random random_;
  handlers notify_;
  std::shared_ptr<bool> is_running_ = std::make_shared<bool>(true);
  bool is_paused_ = false;
  bool is_private_ = false;
  std::vector<std::function<void()>> held_;  ///< became due during the pause
  std::shared_ptr<node_hosts::detours> detours_ = std::make_shared<node_hosts::detours>();

  std::shared_ptr<membership_host> membership_;
  std::shared_ptr<replica_program> replica_;
  std::shared_ptr<quorum_program> register_;
  std::shared_ptr<client_program> client_;

  struct open_call {
    reply_handler done;
    detail::node_reply so_far;
    bool reports_each = false;  ///< see `action::ask_members`
  };
  std::uint64_t last_call_;  ///< above the ids of the replica's questions
  std::map<std::uint64_t, open_call> replies_;
  std::uint64_t founding_ = 0;
  std::uint64_t leaving_ = 0;
  std::map<std::uint64_t, answer_handler> client_calls_;
  std::map<std::uint64_t, answer_handler> replica_reads_;
};

}  // namespace artillery::sim
