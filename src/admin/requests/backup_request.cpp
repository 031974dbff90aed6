#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include <asio/bind_cancellation_slot.hpp>
#include "admin/control/reply.hpp"
#include "admin/reports/backup_json.hpp"
#include "admin/requests/handlers.hpp"
#include "admin/requests/request_fields.hpp"
#include "admin/text/byte_json.hpp"
#include "artillery/chains/backup.hpp"

// A backup of the chain, which a session sends piece by piece.

namespace artillery::admin {

namespace {

/// The reply when there is no complete backup: why, and what to do.
nlohmann::json backup_refusal(std::error_code error, const served_node& node) {
  using artillery::errc;
  if (error == errc::already_running)
    return control::error_reply("already_running", "the replica already makes a backup: wait for its end");
  if (error == errc::would_overflow)
    return control::error_reply("would_overflow",
                                "the chain is written faster than the backup: write the file to a faster disk, or try "
                                "again when there are fewer writes");
  if (error != errc::not_serving) return control::error_reply(error);
  const std::string remark = node.status().chain_remark;
  if (artillery::chains::fewest_copies(node)) {
    return control::error_reply(
        "not_serving",
        "no replica of the chain has sent a whole backup" + (remark.empty() ? std::string{} : ": " + remark) +
            ". See `artillery chain status`. If its nodes run a release before 0.4, or this node's certificate has "
            "the role `member`, run the command at one of them");
  }
  return control::error_reply("not_serving", "this agent has no replica of the chain in force" +
                                                 (remark.empty() ? std::string{} : ": " + remark) +
                                                 "; run the command at another one (`artillery chain status` shows "
                                                 "where the replicas are)");
}

/// Says for each chain whether this node has a replica, and which node is its tail.
nlohmann::json list_chains(const artillery::chains::status& known, const artillery::node_id& self) {
  nlohmann::json chains = nlohmann::json::array();
  for (const artillery::chains::chain_status& each : known.chains) {
    const std::vector<artillery::replication::member>& replicas = each.view.replicas;
    const artillery::node_id tail = replicas.empty() ? artillery::node_id{} : replicas.back().id.node;
    const auto host = std::ranges::find(known.hosts, tail, &artillery::chains::host_status::id);
    const bool is_here = std::ranges::any_of(replicas, [&](const auto& one) { return one.id.node == self; });
    chains.push_back({{"is_here", is_here}, {"is_tail", tail == self}, {"tail", ""}});
    if (host != known.hosts.end())
      chains.back()["tail"] = bytes_to_json(host->name.empty() ? artillery::to_string(tail) : host->name);
  }
  return {{"ok", true}, {"chains", std::move(chains)}, {"fetches", true}};
}

}  // namespace

void handle_backup(served_node& node, const control::message& request, artillery::replication::backup_sink to,
                   asio::cancellation_slot cancel, const reply_handler& done) {
  const auto reply = [&node, done](std::error_code error, const artillery::replication::backup_info& backup) {
    if (!backup.problem.empty()) return done(control::error_reply("machine_failed", backup.problem), std::nullopt);
    if (error) return done(backup_refusal(error, node), std::nullopt);
    nlohmann::json made = to_json(backup);
    made["ok"] = true;
    done(std::move(made), std::nullopt);
  };
  auto cancellable = asio::bind_cancellation_slot(cancel, node.bind(reply));
  try {
    const artillery::chains::status known = artillery::chains::status_of(node);
    const auto chain = number_field(request.head, "chain", 0, std::max<std::size_t>(known.chains.size(), 1) - 1);
    if (known.chains.empty()) return node.async_back_up(std::move(to), std::move(cancellable));
    if (chain || known.chains.size() == 1)
      return artillery::chains::async_back_up(node, chain.value_or(0), std::move(to), std::move(cancellable));
    if (!flag_field(request.head, "lists_chains"))
      throw bad_field{"this cluster is sharded: name a shard with 'chain'"};
    done(list_chains(known, node.status().id), std::nullopt);
  } catch (const bad_field& wrong) {
    done(control::error_reply(control::bad_request, wrong.what()), std::nullopt);
  }
}

}  // namespace artillery::admin
