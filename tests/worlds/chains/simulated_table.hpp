#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/random.hpp"
#include "worlds/chains/ideal_table.hpp"
#include "worlds/chains/table_checks.hpp"

namespace artillery::sim {

/// The table of views as the simulated nodes reach it: in their root, or outside as in etcd. It takes the place of
/// `chains::table`. No handler runs after its node has ended.
class simulated_table {
public:
  using handler = chains::table::handler;

  simulated_table(world& where, table_checks& checks, detail::random random)
      : world_{where}, checks_{checks}, random_{random} {}

  void read(machine& from, const std::vector<std::string>& keys, duration timeout, handler done);
  void write(machine& from, chains::table_write what, duration timeout, handler done);
  /// All requests of this machine time out, until the next call.
  void refuse(std::optional<std::size_t> machine) noexcept { refused_ = machine; }

  // --- the table outside ---
  [[nodiscard]] ideal_table& outside() noexcept { return outside_; }
  /// The requests of these machines and their answers wait until this time. So a write may apply after its timeout.
  void cut_off(std::set<std::size_t> machines, time_point until);

private:
  void send_write(machine& from, const chains::table_write& what, duration timeout, const handler& done);
  void ask_outside(machine& from, std::function<chains::table_reply()> serve, duration timeout, handler done);
  void ask_root(machine& from, const simulated_modules::client_input& input, time_point deadline,
                const answer_handler& done);
  /// Returns when a message arrives that is sent now.
  [[nodiscard]] time_point arrival(const machine& at);

  world& world_;
  table_checks& checks_;
  detail::random random_;
  ideal_table outside_;
  std::set<std::size_t> cut_off_;
  std::optional<std::size_t> refused_;
  time_point cut_until_{};
};

}  // namespace artillery::sim
