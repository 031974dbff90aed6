#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <asio/post.hpp>
#include "admin/control/reply.hpp"
#include "admin/reports/chains_report.hpp"
#include "admin/reports/report.hpp"
#include "admin/reports/state_times.hpp"
#include "admin/requests/handlers.hpp"
#include "admin/requests/long_request.hpp"
#include "admin/requests/member_lookup.hpp"
#include "admin/requests/request_fields.hpp"
#include "admin/text/address.hpp"
#include "admin/text/byte_json.hpp"

// Requests that show or change the member list, and this member's tags and address.

namespace artillery::admin {

namespace {

using nlohmann::json;

json too_large_tags(std::size_t size, std::size_t most) {
  if (size <= most) {
    return control::error_reply(
        "too_large", "the tags have " + std::to_string(size) +
                         " bytes, and leave no room for those that an agent with sharding adds: remove some");
  }
  return control::error_reply("too_large",
                              "the tags have " + std::to_string(size) + " bytes; at most " + std::to_string(most) +
                                  " are allowed, of all tags together: keys, values, and 2 bytes for each tag");
}

void handle_members(served_node& node, state_times& times, const control::message&, const reply_handler& done) {
  json members = json::array();
  const artillery::node_id self = node.self().id;
  const auto all = node.members();
  times.keep(all);
  for (const auto& member : all) {
    json row = member_report(member, self);
    row["state_for_ms"] = times.since(member).count();
    members.push_back(std::move(row));
  }
  done({{"ok", true}, {"members", std::move(members)}}, std::nullopt);
}

void handle_tags(served_node& node, const tag_store& own, bool has_keys, const control::message& request,
                 const reply_handler& done) {
  artillery::membership::tag_map tags = own.current();
  const json set = request.head.value("set", json::object());
  const std::vector<std::string> removed = texts_field(request.head, "remove");
  if (!set.is_object()) throw bad_field{"'set' must be an object"};
  for (const std::string_view name : artillery::node_config::reserved_tags(has_keys)) {
    const std::string reserved{name};
    if (set.contains(reserved))
      throw bad_field{"the tag '" + reserved + "' is reserved for the agents: choose another"};
  }
  for (const std::string& key : removed) tags.erase(key);
  for (const auto& [key, value] : set.items()) {
    const auto decoded = bytes_from_json(value);
    if (!decoded) throw bad_field{"'set' must have strings for values, or {\"base64\": …}"};
    tags[key] = *decoded;
  }
  json now = json::object();
  for (const auto& [key, value] : tags) now[key] = bytes_to_json(value);
  const json reply{{"ok", true}, {"tags", std::move(now)}};
  if (set.empty() && removed.empty()) return done(reply, std::nullopt);
  const std::size_t size = artillery::membership::size_of(tags);
  const auto error =
      own.set(std::move(tags), [done, reply, executor = node.server_executor()](const std::string& problem) {
        asio::post(executor,
                   std::bind_front(done, problem.empty() ? reply : control::error_reply(control::not_stored, problem),
                                   std::nullopt));
      });
  if (error == artillery::errc::too_large)
    return done(too_large_tags(size, artillery::node_config::tags_size_max(node.status().expect, has_keys)),
                std::nullopt);
  if (error == artillery::errc::invalid_argument && has_table(node))
    throw bad_field{"the tags 'chains', 'root' and 'root-list' are reserved for the agents: choose another"};
  if (error) done(control::error_reply(error), std::nullopt);
}

void handle_join(served_node& node, const control::message& request, const reply_handler& done) {
  const std::vector<std::string> seeds = texts_field(request.head, "seeds");
  for (const std::string& seed : seeds) {
    if (lacks_brackets(seed) || node.add_seed(seed)) {
      throw bad_field{"invalid address '" + seed +
                      "': expected host, host:port, [address]:port or _service._protocol.domain"};
    }
  }
  done({{"ok", true}}, std::nullopt);
}

void handle_forget(served_node& node, const control::message& request, const reply_handler& done) {
  const auto members = node.members();
  const artillery::node_id id = gone_node_called(text_field(request.head, "member"), members);
  if (id == node.status().id) {
    return done(control::error_reply("invalid_argument",
                                     "this is the agent itself. To end it, run `artillery leave`; then another agent "
                                     "can remove it from the lists"),
                std::nullopt);
  }
  const auto found = std::find_if(members.begin(), members.end(), [&](const auto& one) { return one.id == id; });
  const std::string who = found == members.end() ? to_short_string(id) : shown(*found);
  json removed{{"id", artillery::to_string(id)}};
  if (found != members.end()) {
    removed["name"] = found->name;
    removed["address"] = artillery::to_string(found->at);
  }
  node.async_forget(id, node.bind([done, who, removed = std::move(removed)](std::error_code error) {
    if (error == artillery::errc::invalid_argument)
      return done(control::error_reply("invalid_argument",
                                       who + " is still a member: only one that failed or left can be removed. "
                                             "`artillery leave` at that agent ends it"),
                  std::nullopt);
    done(error ? control::error_reply(error) : json{{"ok", true}, {"removed", removed}}, std::nullopt);
  }));
}

void handle_advertise(served_node& node, const control::message& request, const reply_handler& done) {
  const std::string text = text_field(request.head, "address");
  const auto address = text.empty() ? artillery::endpoint{} : artillery::parse_endpoint(text);
  if (!address || node.set_advertise(*address)) {
    throw bad_field{"invalid address '" + text + "': expected address:port, or nothing to let the agent choose"};
  }
  done({{"ok", true}}, std::nullopt);
}

json synced_reply(const served_node& node, std::error_code error) {
  if (error == artillery::errc::not_joined) return control::error_reply("not_joined", node.join_remark());
  if (error == artillery::errc::timed_out)
    return control::error_reply("timed_out",
                                "the agent has joined, but still lacks shared state of other members. Raise --timeout, "
                                "and check that firewalls pass TCP to the port of membership");
  return error ? control::error_reply(error) : json{{"ok", true}};
}

/// A long request, so that the wait ends when its client closes the connection.
class wait_synced_request final : public long_request {
public:
  using long_request::long_request;

  void start(const control::message& request) override {
    node().async_wait_synced(timeout_field(request.head),
                             cancellable_step([this](std::error_code error) { finish(synced_reply(node(), error)); }));
    client().listen_for_end();
  }
};

}  // namespace

std::shared_ptr<long_request> make_wait_synced_request(std::shared_ptr<session> client, served_node& node) {
  return std::make_shared<wait_synced_request>(std::move(client), node);
}

void add_member_handlers(dispatcher& to, served_node& node, state_times& times, const tag_store& own, bool has_keys) {
  to.add("members", std::bind_front(handle_members, std::ref(node), std::ref(times)));
  to.add("tags", std::bind_front(handle_tags, std::ref(node), own, has_keys));
  to.add("join", std::bind_front(handle_join, std::ref(node)));
  to.add("forget", std::bind_front(handle_forget, std::ref(node)));
  to.add("advertise", std::bind_front(handle_advertise, std::ref(node)));
}

}  // namespace artillery::admin
