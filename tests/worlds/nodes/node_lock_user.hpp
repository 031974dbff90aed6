#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/random.hpp"
#include "replication/model/lock_holder.hpp"
#include "replication/model/request.hpp"
#include "replication/model/session_keeper.hpp"
#include "worlds/nodes/node_checks.hpp"
#include "worlds/nodes/simulated_modules.hpp"

namespace artillery::sim {

/// A program that takes a lock again and again through the node of one machine, and works while it holds it. It
/// outlives the node's processes. The production `session_keeper` and `lock_holder` decide when it stops.
class node_lock_user {
public:
  static constexpr std::string_view lock_key = "lock";

  node_lock_user(world& where, machine& at, node_checks& checks, detail::random random);

  [[nodiscard]] std::uint64_t locks_taken() const noexcept { return taken_; }

private:
  void begin_turn();
  void try_lock();
  void end_work();
  void break_lock();
  void await_notice(int reads);
  void advance();
  void end_turn();

  [[nodiscard]] time_point local_time() const noexcept { return world_.local_time(machine_.index); }
  /// `when` is a local time. `what` does not run if the turn has ended by then.
  void schedule(time_point when, std::function<void()> what);
  /// `done` runs once, also if the node ends, unless the turn has ended.
  void call(const simulated_modules::client_input& input, duration timeout, answer_handler done);
  void execute(const replication::write_plan& plan, duration timeout, answer_handler done);

  world& world_;
  machine& machine_;
  node_checks& checks_;
  detail::random random_;
  std::uint64_t turn_ = 0;
  replication::session_id session_{};
  std::optional<replication::session_keeper> keeper_;
  std::optional<replication::lock_holder> holder_;
  replication::version token_;
  std::optional<time_point> wakes_at_;
  std::uint64_t taken_ = 0;
  bool is_disconnected_ = false;
};

}  // namespace artillery::sim
