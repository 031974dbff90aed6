#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "admin/control/dispatcher.hpp"
#include "admin/extension.hpp"
#include "admin/served_node.hpp"
#include "artillery/replication/backup.hpp"

// The handlers of requests, by subject. Objects passed by non-const reference must outlive the dispatcher.
namespace artillery::admin {

class feed;
class question;
class state_times;

/// How requests end the node.
struct life_cycle {
  std::function<void(std::string reason, const artillery::leave_options& how)> leave;  ///< begins to leave the cluster
  /// Calls its argument when the node no longer waits for others, with what the cluster lacks without it.
  std::function<void(std::function<void(const std::string&)>)> await_going;
  std::function<bool()> is_leaving;
  bool is_embedded = true;  ///< the process may continue after the node has left
};

/// Requests that show the node's state, or end it. `socket` is the control socket's path.
void add_status_handlers(dispatcher& to, served_node& node, const std::string& socket, const life_cycle& process);
/// Requests that show or change the member list, and this member's tags and address.
void add_member_handlers(dispatcher& to, served_node& node, state_times& times, const tag_store& own, bool has_keys);
/// Requests that exchange data with other members: events, messages, queries and answers.
void add_talk_handlers(dispatcher& to, served_node& node, feed& events, std::size_t value_size_max);
/// Requests that write this member's map, or read a key or the sizes of the maps.
void add_state_handlers(dispatcher& to, served_node& node);
/// The request for the owners of a key.
void add_owner_handlers(dispatcher& to, served_node& node);
/// Reads, scans, writes and transactions.
void add_object_handlers(dispatcher& to, served_node& node, std::size_t value_size_max);
/// Requests that change the chain.
void add_chain_handlers(dispatcher& to, served_node& node);
/// Requests that drain a node or recover the cluster.
void add_life_cycle_handlers(dispatcher& to, served_node& node);
/// Requests that show or skip an entry of the replicated log.
void add_log_handlers(dispatcher& to, served_node& node);
/// Requests for a table of chains.
void add_table_handlers(dispatcher& to, served_node& node);
/// Begins the chain of the request's member `chain` again.
void restart_one_of_many(served_node& node, const control::message& request, const reply_handler& done);
/// Requests that show or change the keys of the cluster. `keys` is null if there are none.
void add_key_handlers(dispatcher& to, served_node& node, const std::shared_ptr<artillery::cluster_keys>& keys,
                      const log_sink& log);

// The following replies have several messages, so the session calls these handlers directly.

/// Like `reply_handler`. `asked` is null if the reply is an error.
using query_handler = std::function<void(nlohmann::json reply, std::shared_ptr<question> asked)>;

/// Sends a query to the other members. The caller then takes the answers from the `question`.
void handle_query(served_node& node, std::size_t value_size_max, const control::message& request,
                  const query_handler& done);
/// Passes a backup to `to`, and then replies.
void handle_backup(served_node& node, const control::message& request, artillery::replication::backup_sink to,
                   asio::cancellation_slot cancel, const reply_handler& done);
/// `done` receives the encoded messages of the reply.
void handle_read_or_scan(served_node& node, const control::message& request,
                         const std::function<void(std::string)>& done);

}  // namespace artillery::admin
