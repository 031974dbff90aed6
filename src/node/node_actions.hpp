#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <variant>
#include <vector>

#include "artillery/node/types.hpp"
#include "artillery/replication/voters.hpp"
#include "node/life_cycle/lineage.hpp"
#include "node/shard_calls.hpp"
#include "node/size_record.hpp"

// What the core of a node asks its driver to do, and the results that the driver passes back.

namespace artillery::detail {

/// Identifies a call of the user until it is completed.
using call_id = std::uint64_t;

/// Identifies an action that has a result. The driver returns it in a `node_reply`.
struct ticket {
  enum class owner : std::uint8_t {
    formation,
    sharing,
    contact,
    recovery,
    leave,
    force,
    replace,
    voters,
    survey,
    size_write,
    findings,
    succession,
    recover,
    witnesses,
    links,
    peers
  };
  /// The questions of `peer_survey`.
  enum class question : std::uint8_t { none, report, epoch, machine, absence, position };

  owner to{};
  std::uint64_t number = 0;  ///< has a meaning only for the owner
  question asks{};
};

/// Result of an action with a ticket.
struct node_reply {
  ticket of;
  std::error_code error{};
  replication::view view{};                                ///< from the register
  std::string path{};                                      ///< of the former vote, after a force
  std::vector<std::pair<node_id, std::string>> answers{};  ///< of the members that answered a query
  std::string problem{};                                   ///< why the register was not shared
  bool is_partial = false;  ///< another reply with this ticket follows: see `action::ask_members`
};

namespace action {

// --- membership ---
struct set_tags {
  membership::tag_map tags;
};
struct send_message {
  node_id to;
  std::string topic;
  bytes payload;
  duration timeout;
  std::optional<ticket> reply{};
};
/// The reply follows when all members have answered, or after the timeout.
struct ask_members {
  ticket reply;
  std::string topic;
  bytes payload;
  std::vector<node_id> members;
  duration timeout;
  bool reports_each = false;  ///< a partial reply with each answer comes before that
};
struct answer_query {
  membership::query asked;
  bytes payload;
};
struct use_key {
  key_choice choice;
};
/// Withdraws the node's announcement, and leaves the cluster.
struct leave_cluster {
  ticket reply;
  std::string reason;
};

// --- the replica ---
struct move_replica {
  endpoint to;
};
/// Applies to the replica and to the client.
struct set_detours {
  std::vector<std::pair<endpoint, endpoint>> detours;
};
struct hint {
  node_id about;
  replication::peer_hint what;
};
struct retire {};
struct cancel_retire {};
/// See `replication::core::forget_view`.
struct forget_view {};
/// See `replication::core::rename`.
struct rename_replica {};
/// With true, the replicated log ends its term after the entries that it has accepted, and begins no other one.
struct resign {
  bool resigns;
};
struct change_view {
  replication::view_change what;
  duration timeout;
  std::optional<ticket> reply{};
};

// --- the register ---
struct locate_voters {
  std::vector<replication::voter_address> places;
};
struct found_register {
  ticket reply;
  std::vector<replication::voter_address> voters;
  replication::view first;
  std::uint64_t time_of_day;  ///< the same at all founders
};
/// Founds a register in memory, which no other process can reach.
struct found_private_register {
  replication::view first;
};
/// Stores the vote of that register, and opens its port. `node_facts::is_private` is false before a reply without a
/// `problem`.
struct share_register {
  ticket reply;
};
/// Uses the register of these voters from now on. With `is_other_chain`, the replica forgets its view.
struct use_voters {
  std::vector<replication::voter_address> voters;
  bool is_other_chain;
};
/// Asks these nodes for later voters of the same register.
struct follow_voters {
  std::vector<replication::voter_address> voters;
};
struct pass_vote {
  node_id from;
  bytes message;
};
struct read_register {
  ticket reply;
};
struct change_voter {
  ticket reply;
  replication::voter_hand_over what;
};
/// See `quorum_authority::async_force`.
struct force_register {
  ticket reply;
  replication::view known;
  replication::replica_id survivor;
  endpoint voter_at;
};
/// See `quorum_authority::async_force_from_copy`.
struct force_from_copy {
  ticket reply;
  replication::surviving_copy copy;
};
/// See `quorum_authority::leave_register`.
struct leave_register {};
/// See `quorum_core::stop_voting`.
struct stop_voting {};
/// Writes to the node's directory that it is part of the chain with this genesis.
struct store_genesis {
  std::uint64_t genesis;
  std::optional<ticket> reply{};
};

/// Writes the file `register/lineage`.
struct store_lineage {
  lineage known;
  ticket reply;
};

// --- the client, and the user's reads and writes ---
struct start_client {
  std::vector<endpoint> contacts;
  endpoint own_replica;  ///< where this process reaches it; none: the node has no replica
};
struct move_client {
  std::vector<endpoint> contacts;
};
/// See `client_core::stay_with_chain`.
struct bind_client {
  std::uint64_t epoch;
};
/// Calls wait until there is another client.
struct drop_client {};
/// Reads any key with eventual consistency.
struct probe_chain {
  ticket reply;
  duration timeout;
};
/// The client carries out calls from now on.
struct serve_calls {
  bool uses_own_replica;
};
/// With true, calls fail with `errc::not_serving`. With false, they are served or wait again.
struct refuse_calls {
  bool refuses;
};

// --- the size of the chain ---
/// Stores the size in the chain. The reply is `errc::busy` if it does not follow the stored one.
struct write_size {
  replication::chain_size next;
  duration timeout;
  std::optional<ticket> reply{};
};
/// Writes the size to the node's directory.
struct store_size {
  size_record known;
};
/// See `replica::set_replicas_wanted`.
struct want_replicas {
  std::size_t count;
};

// --- the directory ---

/// Clears `directory_mark::displaced`.
struct forget_displacement {};

// --- the shards ---

/// `node_core::on_shards_result` follows.
struct call_shards {
  call_id call;
  shard_call what;
};
/// `node_core::on_departure` follows for each notice. No value: the node stays after all.
struct leave_shards {
  std::optional<leave_notice> notice;
};

}  // namespace action

using node_action =
    std::variant<action::set_tags, action::send_message, action::ask_members, action::answer_query, action::use_key,
                 action::leave_cluster, action::move_replica, action::set_detours, action::hint, action::retire,
                 action::cancel_retire, action::found_private_register, action::share_register, action::change_view,
                 action::locate_voters, action::found_register, action::use_voters, action::follow_voters,
                 action::pass_vote, action::read_register, action::change_voter, action::force_register,
                 action::force_from_copy, action::store_genesis, action::start_client, action::move_client,
                 action::bind_client, action::drop_client, action::probe_chain, action::serve_calls,
                 action::refuse_calls, action::leave_register, action::stop_voting, action::write_size,
                 action::store_size, action::want_replicas, action::forget_view, action::rename_replica, action::resign,
                 action::store_lineage, action::forget_displacement, action::call_shards, action::leave_shards>;

/// Completes a call of the user.
struct call_result {
  call_id call = 0;
  std::error_code error{};
  forced_chain forced{};
  std::string text{};  ///< of a stop check, or the cause of a failed drain
  resize_result resized{};
  recovery_report recovery{};
};

/// The output of a node's core. The driver handles the members in this order. It publishes the core's report before the
/// events, so that a user who receives an event sees its effect in the status.
struct node_output {
  std::vector<node_action> actions;
  std::vector<std::pair<log_level, std::string>> logs;
  std::vector<node_event> events;
  std::vector<call_result> results;
  std::optional<std::string> going;     ///< set once: the node leaves now, and the cluster then lacks this
  std::optional<std::error_code> stop;  ///< ends the node; no error: it has left
};

}  // namespace artillery::detail
