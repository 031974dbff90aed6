#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/node_facts.hpp"

namespace artillery::detail {

/// What the core of a node contributes to the status. The driver passes it on to other threads.
struct node_report {
  chain_state chain = chain_state::waiting;
  std::string remark;
  std::string leave_remark;
  std::size_t malformed_tags = 0;
  bool is_serving = false;
  std::vector<replica_figures> replicas{};
  finding_code code = finding_code::no_chain;  ///< of `remark`
  std::vector<finding> remote{};               ///< of other nodes, from the last survey
  replication::chain_size size{};
  std::vector<std::string> pending{};  ///< see `node_step::pending`
  bool is_going = false;               ///< its leave no longer waits, so it gives up its replica and its vote
  std::set<node_id> leaving{};         ///< the nodes that are known to leave, including this one
  std::set<std::pair<node_id, node_id>> cut_links{};  ///< see `voter_links`
};

/// Returns the view that `node::chain` returns.
[[nodiscard]] std::optional<replication::view> served_view(const node_report& report, const node_facts& facts);

/// Returns the status of a node whose modules are not up. `why` explains that.
[[nodiscard]] node_status status_while_down(const node_id& self, const std::string& why);

/// Returns the status of a node that is up, without the members that describe its sockets.
[[nodiscard]] node_status status_of(const node_settings& settings, const node_report& report, const node_facts& facts);

}  // namespace artillery::detail
