#include "node/diagnosis/log_copies.hpp"

namespace artillery::detail {

std::string explain_incomplete_machine(const std::string& name, replication::machine_state state) {
  return name + " does not count as a copy of the replicated log: " +
         (state == replication::machine_state::absent
              ? "it runs no replicated_log, or its log has ended. See its status, and start a log or replace the node"
              : "its state machine is not complete. Wait for it, or see the status of its log");
}

std::string advise_on_log(const replication::replica_status& here) {
  if (!here.machine) return {};
  return std::string{
             ". The chain has a replicated log, so continue it only at a node whose state machine is complete. "} +
         (is_incomplete(here.machine) ? "This node has no complete state machine" : "This node has one");
}

}  // namespace artillery::detail
