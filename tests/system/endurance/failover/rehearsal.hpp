#pragma once

#include <cstddef>
#include <string>

#include "agents.hpp"
#include "faults.hpp"
#include "network.hpp"
#include "stage.hpp"

namespace failover {

/// The result of one fault.
struct fault_account {
  std::string victim;
  bool was_dropped = false;        ///< the others agreed on a chain without it
  artillery::duration dropped{};   ///< from the beginning of the fault until then
  artillery::duration gap{};       ///< longest time without an acknowledged write, until the chain was whole
  artillery::duration whole{};     ///< from the end of the fault until the chain was whole
  std::size_t shortest = 0;        ///< least number of replicas in the chain, until it was whole
  std::size_t answered_after = 0;  ///< reads sent to the victim during the fault and answered by it afterwards
};

/// The faults that are injected into the agents of a stage.
class rehearsal {
public:
  rehearsal(stage& where, const network& net, demo::agents& crowd) : stage_{where}, net_{net}, crowd_{crowd} {}

  /// Injects and ends the fault. Then waits until the chain is whole, and reads and writes are answered again. Throws
  /// tool::failure if that takes too long.
  [[nodiscard]] fault_account carry_out(const fault& what);

private:
  void begin(const fault& what, demo::agent& victim);
  void end(const fault& what, demo::agent& victim);

  stage& stage_;
  const network& net_;
  demo::agents& crowd_;
};

}  // namespace failover
