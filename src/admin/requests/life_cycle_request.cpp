// Requests that drain a node or recover a cluster, with one chain or many.

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "admin/control/reply.hpp"
#include "admin/requests/handlers.hpp"
#include "admin/requests/member_lookup.hpp"
#include "admin/requests/request_fields.hpp"
#include "admin/text/printable.hpp"
#include "artillery/chains.hpp"

namespace artillery::admin {

namespace {

using artillery::chains::host_status;
using artillery::membership::member;
using control::explained_refusal;
using nlohmann::json;

/// The members, and the nodes of the table that membership has forgotten. An agent that has lost its directory returns
/// under the same name, so its former node is left out as soon as it holds nothing.
std::vector<member> drain_candidates(const served_node& node, const std::vector<host_status>& hosts) {
  std::vector<member> all = present(node.members());
  for (const host_status& each : hosts) {
    if (std::ranges::count(all, each.id, &member::id) != 0) continue;
    if (each.replicas == 0 && std::ranges::count(all, each.name, &member::name) != 0) continue;
    member& absent = all.emplace_back();
    absent.id = each.id;
    absent.name = each.name.empty() ? artillery::to_short_string(each.id) : each.name;
    absent.state = artillery::membership::member_state::failed;
  }
  return all;
}

node_id node_to_drain(const std::string& name, const served_node& node) {
  const artillery::chains::status known = artillery::chains::status_of(node);
  if (known.chains.empty()) return present_node_called(name, with_voters(node.members(), node.chain()));
  return node_called(name, drain_candidates(node, known.hosts));
}

void handle_drain(served_node& node, const control::message& request, const reply_handler& done) {
  const node_id who =
      request.head.contains("node") ? node_to_drain(text_field(request.head, "node"), node) : node.self().id;
  drain_options how{.undo = flag_field(request.head, "undo")};
  if (request.head.contains("timeout_ms")) how.timeout = timeout_field(request.head);
  node.async_drain(who, how, node.bind([done, who](std::error_code error, const std::string& problem) {
    done(error ? explained_refusal(error, problem) : json{{"ok", true}, {"id", to_string(who)}}, std::nullopt);
  }));
}

void handle_recover(served_node& node, const control::message& request, const reply_handler& done) {
  recover_options how{flag_field(request.head, "confirmed"), flag_field(request.head, "other_clusters")};
  if (request.head.contains("timeout_ms")) how.timeout = timeout_field(request.head);
  node.async_recover(how, node.bind([done](std::error_code error, const recovery_report& report) {
    if (error) return done(explained_refusal(error, report.explanation), std::nullopt);
    done({{"ok", true},
          {"step", to_string(report.kind)},
          {"copies", printable(report.copies)},
          {"explanation", printable(report.explanation)}},
         std::nullopt);
  }));
}

}  // namespace

void add_life_cycle_handlers(dispatcher& to, served_node& node) {
  to.add("drain", std::bind_front(handle_drain, std::ref(node)));
  to.add("recover", std::bind_front(handle_recover, std::ref(node)));
}

}  // namespace artillery::admin
