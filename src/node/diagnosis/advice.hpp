#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "node/life_cycle/copy_policy.hpp"
#include "node/node_step.hpp"

// What the procedures of a node say to operators. A text about a problem names its cause and the remedy.

namespace artillery::detail {

/// Returns the sentences that follow any advice to empty a directory. Empty unless the node's own chain is a root.
[[nodiscard]] std::string caveat_for_root(const node_settings& settings);
/// Returns the words that follow a text about the chain's data. Empty unless the node's own chain is a root.
[[nodiscard]] std::string note_on_root(const node_settings& settings);

/// The remedy for a lost table of views, or a lost root. It follows a condition.
inline constexpr std::string_view rebuild_advice =
    "keep all directories, start all nodes that you can, and run `artillery recover` at one of them (in a "
    "program: node::async_recover)";

// --- founding, and waiting for a chain ---

inline constexpr std::string_view earlier_vote_advice =
    "the chain cannot be bootstrapped: the directory of one of its nodes holds a vote for an earlier chain (the log "
    "names the node); start the other nodes of the earlier chain. Only if nobody needs its data, stop these nodes and "
    "start them again with empty directories (and empty state machines, if any)";
/// `names`: of the nodes that wait for the chain of their directories.
[[nodiscard]] std::string explain_waiting_nodes(const std::string& names, bool is_one);
/// For a node whose directory belongs to another chain than that of the nodes `names`.
[[nodiscard]] std::string explain_other_chain(const std::string& names);
/// For a spare node that has gone on to another chain, if only the earlier one of the nodes `names` is present.
[[nodiscard]] std::string explain_left_chain(const std::string& names);
/// Precedes the remark of a node that waits, if its directory was used in the cluster `name`.
[[nodiscard]] std::string explain_former_cluster(const std::string& name);
[[nodiscard]] std::string explain_rolled_back_votes();
/// Returns the nodes whose votes the founding of the chain still needs, with their addresses.
[[nodiscard]] std::string describe_missing_votes(const node_step& step);
/// Says which voters of its chain a restarted node needs, and what to do if they are lost.
[[nodiscard]] std::string explain_missing_voters(const node_step& step);
/// For a chain whose voters are present, but do not answer.
[[nodiscard]] std::string explain_silent_voters(const node_step& step);
/// Returns a sentence to append, on what to do if a majority of the voters is lost for good.
[[nodiscard]] std::string last_resort(const node_step& step);

// --- lost data, and forced chains ---

inline constexpr std::string_view restore_advice =
    ". Nodes that have used the earlier chain do not count: stop all of those, then empty their directories";
inline constexpr std::string_view missing_log_notice =
    "the directory of this node was used before, but has no log, so the node has begun without data. If it had any, "
    "stop it, and put back the subdirectory `chain`, or restore a backup";
inline constexpr std::string_view damaged_log_notice =
    "the stored data of this node was damaged, and moved to a subdirectory `damaged-…`. The log names the damage. Keep "
    "that directory until the chain serves with all its data";
[[nodiscard]] std::string explain_unused_log(const std::string& folder);

/// How data gets into a chain with another number of chains.
inline constexpr std::string_view move_data_advice =
    "stop the writers, run `artillery backup FILE` at a node that serves the data, and stop all nodes. Then run "
    "`artillery restore FILE --dir NEW` for one node (with --shards, if any), and start that node first. Give all "
    "nodes the new settings, and the others new directories (and all empty state machines, if any)";
/// `holders` names the members with data.
[[nodiscard]] std::string explain_data_holders(const std::string& holders);
/// `holder` is a lone node that this node could join.
[[nodiscard]] std::string explain_lone_holder(const std::string& holder, const std::string& name, std::size_t expect);
/// `expect` is 1, and the directory has a log, but neither a vote nor the mark of a private chain.
[[nodiscard]] std::string explain_foreign_log(const std::string& directory);
[[nodiscard]] std::string explain_ignored_disk(const std::string& directory);
inline constexpr std::string_view empty_return_notice =
    "all nodes of the chain have restarted, and its data was only in memory. The chain begins again, empty";
/// Names the nodes that have an older copy, and those that have not said whether they do. For `explain_lost_data`.
[[nodiscard]] std::string describe_copies(const std::vector<node_id>& with_copy, const std::vector<node_id>& silent,
                                          const chain_lives& lives);
[[nodiscard]] std::string explain_lost_data(const lost_copies& lost, const std::string& copies, const node_step& step);
/// `former_vote`: the file with this node's vote for the lost chain, if there is one.
[[nodiscard]] std::string explain_overtaken_force(const std::string& former_vote);

// --- leaving ---

inline constexpr std::string_view last_copy_leaves_notice =
    "this node leaves as the last running replica, with the only current copy of the chain's data";
[[nodiscard]] std::string explain_wait_to_leave(const release_verdict& verdict, const node_step& step);

// --- ids, addresses and keys ---

/// `other`: the address of the other process; none: it is not known.
[[nodiscard]] std::string explain_shared_id(const node_id& id, const endpoint& other);
[[nodiscard]] std::string explain_displacement(const node_id& id);
/// Returns a warning if `found` announces only this node's own address. Otherwise an empty text.
[[nodiscard]] std::string explain_shared_address(const discovery::service& found, const membership::member& self);
[[nodiscard]] std::string explain_relayed_votes(const node_id& voter, const node_step& step);
[[nodiscard]] std::string explain_unknown_key(std::uint8_t id);

}  // namespace artillery::detail
