#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include "worlds/nodes/simulated_modules.hpp"

namespace artillery::sim {

/// The part of a simulated node that runs many chains. `worlds/chains` implements it.
class data_chains {
public:
  virtual ~data_chains() = default;

  virtual void on_member(const membership::event& what) = 0;
  virtual void leave(const std::optional<detail::leave_notice>& notice) = 0;
  virtual void call(const detail::action::call_shards& asked) = 0;
  [[nodiscard]] virtual detail::data_chains_health health() const = 0;
  [[nodiscard]] virtual std::vector<node_id> drained() const = 0;
  /// Null unless it runs.
  [[nodiscard]] virtual const replica_program* replica(std::size_t chain) const = 0;
  /// `time_point::max()` unless the replica runs.
  [[nodiscard]] virtual time_point started_at(std::size_t chain) const = 0;
  virtual void read_own_replica(std::size_t chain, const bytes& key, time_point deadline, answer_handler done) = 0;
  virtual void with_replica(std::size_t chain, simulated_modules::replica_input input) = 0;
  virtual void call(std::size_t chain, const simulated_modules::client_input& input, answer_handler done) = 0;
};

}  // namespace artillery::sim
