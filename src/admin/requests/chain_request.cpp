#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "admin/control/reply.hpp"
#include "admin/reports/chains_report.hpp"
#include "admin/requests/handlers.hpp"
#include "admin/requests/member_lookup.hpp"
#include "admin/requests/request_fields.hpp"
#include "artillery/node/keys.hpp"

// Requests that change the chain.

namespace artillery::admin {

namespace {

using artillery::node_id;
using artillery::membership::member;
using artillery::replication::view_change;

/// The agent at which to run a command that only the tail can do.
std::string tail_of(const served_node& node) {
  const auto view = node.chain();
  if (!view || view->replicas.empty()) return "the chain's tail";
  for (const member& one : node.members()) {
    if (one.id == view->replicas.back().id.node) return "the agent " + shown(one);
  }
  return "the agent of node " + artillery::to_string(view->replicas.back().id.node);
}

/// The reply when a new chain would exist beside that of agents with other keys.
nlohmann::json other_keys_refusal() {
  return control::error_reply(
      "unknown_key",
      "nodes with other keys run, and could be the missing agents: they and this agent refuse each other's messages; "
      "nothing was changed. `artillery status` shows their addresses and keys. If they belong to the chain, install "
      "the "
      "same key at all: then nothing is lost. If they belong to other clusters, add --other-clusters");
}

bool serves_private_chain(const served_node& node) {
  const node_status status = node.status();
  return status.expect == 1 && !status.is_resized && status.chain == chain_state::formed;
}

nlohmann::json private_chain_refusal() {
  return control::error_reply("not_serving",
                              "this agent serves a private chain (--expect 1); nothing was changed. To add agents, "
                              "start them with --expect 2 or more, and run `artillery resize N` here");
}

/// The reply when `restart` failed.
nlohmann::json restart_refusal(std::error_code error, const served_node& node) {
  using artillery::errc;
  if (error == errc::unknown_key) return other_keys_refusal();
  if (error == errc::chain_in_use)
    return control::error_reply("chain_in_use",
                                "a replica of the chain answers, so its data is not lost; nothing was "
                                "changed. `artillery chain status` shows the chain. If all agents have just been "
                                "started, try again in a few seconds");
  if (error == errc::stale_epoch)
    return control::error_reply("stale_epoch",
                                "another agent has a more complete copy; nothing was changed. `artillery recover` "
                                "names it. Restart the chain at that agent, or stop it first");
  if (error == errc::not_serving)
    return control::error_reply("not_serving",
                                "this agent knows of no chain to restart: " + node.status().chain_remark);
  if (error == errc::timed_out)
    return control::error_reply("timed_out",
                                "no majority of the chain's voters answers; nothing was changed. Start the "
                                "other agents first, or start all agents with empty directories");
  return control::error_reply(error);
}

/// The two nodes of `replace`, with the names that the user gave.
struct replacement_names {
  std::string gone;
  std::string by;
  node_id gone_id;
  node_id by_id;
};

bool has_entry_of(const std::vector<artillery::replication::member>& list, const node_id& who) {
  return std::ranges::any_of(list, [&who](const auto& each) { return each.id.node == who; });
}

std::string why_no_hand_over(const replacement_names& names, const served_node& node) {
  const std::string unchanged = "; the voters were not changed. ";
  const auto is_drained = [&names](const auto& host) { return host.id == names.by_id && host.is_draining; };
  if (std::ranges::any_of(artillery::chains::status_of(node).hosts, is_drained))
    return names.by + " is drained" + unchanged + "Name another node, or run `artillery drain " + names.by + " --undo`";
  if (const auto view = node.chain(); view && has_entry_of(view->voters, names.gone_id))
    return names.by + " votes already, and so does " + names.gone + unchanged + "Name a node that does not vote yet";
  return names.gone + " has no vote to hand over" + unchanged + "For more voters, run `artillery resize N`";
}

/// The reply when a node could not be replaced: why, and what to do.
nlohmann::json replace_refusal(std::error_code error, const replacement_names& names, const served_node& node) {
  using artillery::errc;
  const std::string& gone = names.gone;
  const std::string& by = names.by;
  const std::string unchanged = "; the voters were not changed. ";
  if (serves_private_chain(node)) return private_chain_refusal();
  if (error == errc::unknown_member)
    return control::error_reply("unknown_member", by + " is not present, or does not ask to join the chain" +
                                                      unchanged +
                                                      "Name a replica or a spare that does not vote yet. `artillery "
                                                      "status` at that node shows why it does not join");
  if (error == errc::last_copy)
    return control::error_reply("last_copy", "only " + gone + " has a complete copy of the replicated log" + unchanged +
                                                 "Wait until `artillery status` shows another complete state machine");
  if (error == errc::genesis_mismatch)
    return control::error_reply("genesis_mismatch", by + " holds a vote for another chain" + unchanged +
                                                        "Stop its agent, put its directory aside, and start it again");
  if (error == errc::unsupported_version)
    return control::error_reply("unsupported_version",
                                "an agent of the chain runs a release that cannot change the voters" + unchanged +
                                    "Upgrade all agents first; the log of this one names it");
  if (error == errc::invalid_argument) return control::error_reply("invalid_argument", why_no_hand_over(names, node));
  if (error == errc::timed_out &&
      has_entry_of(node.chain().value_or(artillery::replication::view{}).learners, names.by_id))
    return control::error_reply("timed_out", by + " is still receiving its copy. Keep " + gone +
                                                 " as it is, and run the command again with a longer --timeout");
  if (error == errc::timed_out)
    return control::error_reply(
        "timed_out", "the replacement is not finished: " + by +
                         " has not joined, or no majority of the voters answers. Check `artillery status`, and run the "
                         "command again. If most voters are lost for good, see `artillery recover`");
  if (error == errc::outcome_unknown)
    return control::error_reply("outcome_unknown",
                                "the change was interrupted, and may still take place: run the command again");
  if (error == errc::not_serving)
    return control::error_reply("not_serving", "this agent takes no part in a chain, or the chain is not in force: " +
                                                   node.status().chain_remark);
  if (error == errc::not_tail)
    return control::error_reply("not_tail", by +
                                                " votes now, but was removed from the chain. To admit it, run "
                                                "`artillery chain add` at " +
                                                tail_of(node));
  return control::error_reply(error);
}

/// The reply when a change failed: why, and what to do.
nlohmann::json change_refusal(std::error_code error, const view_change& what, const std::string& of,
                              const served_node& node) {
  using artillery::errc;
  using kind = view_change::kind;
  if (error == errc::not_tail) {
    return control::error_reply("not_tail", "only the tail can do this: run the command at " + tail_of(node));
  }
  if (what.what == kind::add && serves_private_chain(node)) return private_chain_refusal();
  if (what.what == kind::restart) return restart_refusal(error, node);
  if (error == errc::not_serving) {
    return control::error_reply("not_serving",
                                "this agent has no replica of the chain; run the command at one that has");
  }
  if (error == errc::invalid_argument && what.what == kind::promote) {
    return control::error_reply("invalid_argument", of + " is neither a learner nor a replica of the chain: add it "
                                                         "first, with `artillery chain add`");
  }
  if (error == errc::invalid_argument && what.what == kind::remove) {
    return control::error_reply("invalid_argument",
                                of + " is the last replica of the chain: removing it would lose the data");
  }
  if (error == errc::timed_out && what.what == kind::add) {
    return control::error_reply("timed_out",
                                of + " has not asked to join the chain; nothing was changed. Check that its agent "
                                     "runs in this cluster (`artillery members`) and without `--expect 0`, then "
                                     "run the command again");
  }
  if (error == errc::timed_out && what.what == kind::promote) {
    return control::error_reply("timed_out",
                                of + " did not catch up in time, and the chain continues without it; nothing "
                                     "was changed. `artillery chain status` shows its progress. If there is any, run "
                                     "the command again with a longer --timeout. Otherwise the node, or the network "
                                     "to it, is too slow for the rate of writes");
  }
  return control::error_reply(error);
}

void replace_node(served_node& node, const control::message& request, const reply_handler& done) {
  const std::string gone = text_field(request.head, "node");
  const std::string by = text_field(request.head, "by");
  const auto members = with_voters(node.members(), node.chain());
  // Both may have the same name: an agent that lost its directory returns as another node.
  const replacement_names names{gone, by, gone_node_called(gone, members), node_called(by, present(members))};
  node.async_replace_node(names.gone_id, names.by_id, artillery::call_options{timeout_field(request.head)},
                          node.bind([done, names, &node](std::error_code error) {
                            if (!error) return done({{"ok", true}}, std::nullopt);
                            done(replace_refusal(error, names, node), std::nullopt);
                          }));
}

nlohmann::json root_force_refusal(std::error_code error) {
  nlohmann::json reply = control::error_reply(error);
  reply["error"]["message"] =
      "this agent was no replica of the root to the end, or the views are in etcd; nothing was changed. If the "
      "placement table is lost, run `artillery recover`";
  return reply;
}

void force_chain(served_node& node, const control::message& request, const reply_handler& done) {
  // A root that went back in time could give one epoch two views.
  const auto how = artillery::force_options{}
                       .older_copy(flag_field(request.head, "older_copy") && !has_table(node))
                       .ignore_other_keys(flag_field(request.head, "other_clusters"));
  node.async_force_chain(how, node.bind([done, &node](std::error_code error, const artillery::forced_chain& made) {
    using artillery::errc;
    if (!error)
      return done({{"ok", true}, {"epoch", made.view.epoch}, {"former_vote", made.former_vote}}, std::nullopt);
    if (error == errc::has_quorum)
      return done(
          control::error_reply("has_quorum",
                               "a majority of the voters answers, or did just now, so the chain can repair itself "
                               "(`artillery chain repair`); nothing was changed"),
          std::nullopt);
    if (error == errc::unknown_key) return done(other_keys_refusal(), std::nullopt);
    if (error == errc::not_serving && serves_private_chain(node)) return done(private_chain_refusal(), std::nullopt);
    if (has_table(node) && (error == errc::not_serving || error == errc::stale_epoch))
      return done(root_force_refusal(error), std::nullopt);
    if (error == errc::not_serving)
      return done(control::error_reply(
                      "not_serving",
                      "this agent is no replica of the chain in the last view that it knows, so its data may be "
                      "incomplete or missing. Run the command at the agent with the most complete copy"),
                  std::nullopt);
    if (error == errc::stale_epoch)
      return done(control::error_reply(
                      "stale_epoch",
                      "a remaining voter knows a later view without this agent, so the data here may be "
                      "old. Run the command at the agent with the most complete copy, or stop that agent first"),
                  std::nullopt);
    nlohmann::json reply = control::error_reply(error);
    if (error == std::errc::no_space_on_device)
      reply["error"]["message"] = "the disk is full: free space in this agent's directory, and repeat the command";
    done(std::move(reply), std::nullopt);
  }));
}

/// With a table of chains, the changes of one chain apply to the root.
std::optional<nlohmann::json> refusal_with_table(const std::string& change, const served_node& node) {
  if (!has_table(node)) return std::nullopt;
  if (change == "restart") {
    return control::error_reply(
        "invalid_argument",
        "the views of this cluster are in a placement table, which cannot be restarted: if it is lost, run `artillery "
        "recover`. Otherwise name the shard that has lost its data: artillery chain restart --shard INDEX");
  }
  // A node that has restarted without a majority has no view of its root.
  if (node.chain() || change == "force") return std::nullopt;
  return control::error_reply(
      "not_serving",
      "this command changes the root, and this agent has none: the views are in etcd, or the "
      "root is not bootstrapped yet. To move the replicas of a node, use `artillery drain NODE`");
}

void handle_chain(served_node& node, const control::message& request, const reply_handler& done) {
  const std::string change = text_field(request.head, "change");
  view_change what;
  std::string of;
  if (change == "restart_one") return restart_one_of_many(node, request, done);
  if (auto refusal = refusal_with_table(change, node)) return done(*std::move(refusal), std::nullopt);
  if (change == "force") return force_chain(node, request, done);
  if (change == "replace") return replace_node(node, request, done);
  if (change == "repair") {
    what = view_change::repair();
  } else if (change == "restart") {
    what = view_change::restart();
  } else {
    of = text_field(request.head, "node");
    const node_id who = node_called(of, node.members());
    if (change == "add") {
      what = view_change::add(who);
    } else if (change == "remove") {
      what = view_change::remove(who);
    } else if (change == "promote") {
      what = view_change::promote(who);
    } else {
      throw bad_field{"'change' must be one of add, remove, replace, promote, repair, restart, restart_one and force"};
    }
  }
  const auto options = artillery::call_options{timeout_field(request.head)}
                           .ignore_other_keys(flag_field(request.head, "other_clusters"))
                           .older_copy(flag_field(request.head, "older_copy"));
  node.async_change_chain(what, options, node.bind([done, what, of, &node](std::error_code error) {
    if (!error) return done({{"ok", true}}, std::nullopt);
    done(change_refusal(error, what, of, node), std::nullopt);
  }));
}

}  // namespace

void add_chain_handlers(dispatcher& to, served_node& node) {
  to.add("chain", std::bind_front(handle_chain, std::ref(node)));
}

}  // namespace artillery::admin
