#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "admin/control/reply.hpp"
#include "admin/requests/handlers.hpp"
#include "admin/requests/request_fields.hpp"
#include "admin/text/printable.hpp"
#include "artillery/chains.hpp"

// Requests for a table of chains.

namespace artillery::admin {

namespace {

using artillery::chains::host_status;
using nlohmann::json;

json refusal_without_table() {
  return control::error_reply("invalid_configuration",
                              "this agent has one chain with its own voters (no --shards or --authority)");
}

json rebuild_reply(std::error_code error, const artillery::chains::rebuild_report& report) {
  if (error) {
    json refusal = control::error_reply(error);
    if (!report.problem.empty()) refusal["error"]["message"] = printable(report.problem);
    return refusal;
  }
  json reply{{"ok", true}, {"chains", json::array()}, {"warnings", json::array()}};
  for (const artillery::chains::rebuilt_chain& each : report.chains) {
    reply["chains"].push_back({{"id", artillery::to_string(each.holder)},
                               {"name", printable(each.holder_name)},
                               {"epoch", each.last.epoch},
                               {"last", each.last.seq},
                               {"copies", each.copies}});
  }
  for (const std::string& each : report.warnings) reply["warnings"].push_back(printable(each));
  return reply;
}

void handle_rebuild(served_node& node, const control::message& request, const reply_handler& done) {
  if (!artillery::chains::fewest_copies(node)) return done(refusal_without_table(), std::nullopt);
  const artillery::chains::rebuild_options how{flag_field(request.head, "confirmed"),
                                               flag_field(request.head, "other_clusters"), timeout_field(request.head)};
  artillery::chains::async_rebuild(
      node, how, node.bind([done](std::error_code error, const artillery::chains::rebuild_report& report) {
        done(rebuild_reply(error, report), std::nullopt);
      }));
}

json refusal_of_restart(std::error_code error, const served_node& node, std::size_t chain) {
  using artillery::errc;
  const std::string name = "shard " + std::to_string(chain);
  if (error == errc::chain_in_use) {
    return control::error_reply("chain_in_use", "a replica of " + name +
                                                    " answers, so its data is not lost; nothing was changed. If its "
                                                    "agents have just been started, try again in a few seconds");
  }
  const artillery::chains::status known = artillery::chains::status_of(node);
  if (error == errc::timed_out)
    return control::error_reply("timed_out", name + " was not restarted in time. " + known.remark);
  if (error == errc::stale_epoch) {
    return control::error_reply("stale_epoch",
                                "another agent may have a more complete copy of " + name +
                                    "; nothing was changed. Restart the shard at that agent, or stop it first");
  }
  if (error != errc::not_serving) return control::error_reply(error);
  std::string names;
  for (const host_status& each : known.hosts) {
    if (each.is_present && std::ranges::count(known.chains.at(chain).wanted, each.id) != 0)
      names += (names.empty() ? "" : ", ") + printable(each.name);
  }
  return control::error_reply(
      "not_serving",
      "this agent has no replica of " + name + "; nothing was changed. " +
          (names.empty() ? "No node of that shard is present: give them up with `artillery drain NODE --no-wait`. "
                           "`artillery chain status` then shows its new nodes"
                         : "Run the command at one of these agents: " + names));
}

}  // namespace

void restart_one_of_many(served_node& node, const control::message& request, const reply_handler& done) {
  const std::size_t count = artillery::chains::status_of(node).chains.size();
  if (count == 0) return done(refusal_without_table(), std::nullopt);
  const auto chain = number_field(request.head, "chain", 0, count - 1);
  if (!chain) throw bad_field{"'chain' must be the index of a shard"};
  artillery::chains::async_restart(node, *chain, node.bind([&node, done, index = *chain](std::error_code error) {
    done(error ? refusal_of_restart(error, node, index) : json{{"ok", true}}, std::nullopt);
  }));
}

void add_table_handlers(dispatcher& to, served_node& node) {
  to.add("rebuild", std::bind_front(handle_rebuild, std::ref(node)));
}

}  // namespace artillery::admin
