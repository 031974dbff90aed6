#include "control/server/request_handler.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "artillery/version.hpp"
#include "byte_json.hpp"
#include "control/reply.hpp"
#include "control/server/member_lookup.hpp"
#include "control/server/object_replies.hpp"
#include "control/server/request_fields.hpp"
#include "local_address.hpp"
#include "notation.hpp"

namespace tool::agent {

namespace {

using artillery::bytes;
using nlohmann::json;

/// The reply to a value that is too large. Names the limit, unlike the library's error.
json too_large_reply(std::size_t size, std::size_t limit, std::string_view where) {
  return control::error_reply("too_large", "the value has " + std::to_string(size) + " bytes; at most " +
                                               std::to_string(limit) + " are allowed " + std::string{where} +
                                               " (artillery agent --value-size-max)");
}

json too_large_tags(std::size_t size, std::size_t most) {
  return control::error_reply("too_large",
                              "the tags have " + std::to_string(size) + " bytes; at most " + std::to_string(most) +
                                  " are allowed, of all tags together: keys, values, and 2 bytes for each tag");
}

/// The reply when the chain refused a value: the replica with the smallest limit decides.
json refused_by_chain(std::size_t size, const artillery::replication::replica_status& replica) {
  const std::size_t limit = replica.value_size_max;
  if (limit != 0 && size > limit) return too_large_reply(size, limit, "at a replica of the chain");
  return control::error_reply("too_large", "a replica of the chain does not accept a value of " + std::to_string(size) +
                                               " bytes; `artillery status -o json` at the head shows the limit");
}

}  // namespace

void request_handler::handle(const control::message& request, const answer& done) {
  struct operation {
    std::string_view name;
    void (request_handler::*run)(const control::message&, const answer&);
  };
  static constexpr std::array<operation, 21> operations{
      {{"members", &request_handler::members},   {"tags", &request_handler::tags},
       {"join", &request_handler::join},         {"advertise", &request_handler::advertise},
       {"forget", &request_handler::forget},     {"leave", &request_handler::leave},
       {"send", &request_handler::send},         {"answer", &request_handler::answer_query},
       {"status", &request_handler::status},     {"metrics", &request_handler::metrics},
       {"can_stop", &request_handler::can_stop}, {"event", &request_handler::event},
       {"get", &request_handler::get},           {"put", &request_handler::put},
       {"cas", &request_handler::cas},           {"del", &request_handler::del},
       {"txn", &request_handler::transact},      {"limits", &request_handler::limits},
       {"chain", &request_handler::chain},       {"key", &request_handler::key},
       {"reload", &request_handler::reload}}};
  try {
    const std::string name = text_field(request.head, "op");
    for (const operation& one : operations) {
      if (one.name == name) return (this->*one.run)(request, done);
    }
    throw bad_field{
        "'op' must be one of members, tags, join, advertise, forget, leave, status, metrics, can_stop, event, send, "
        "query, answer, watch, get, put, cas, del, txn, read, scan, count, del_range, changes, lock, put_stream, "
        "get_stream, limits, backup, chain, key, reload and monitor"};
  } catch (const bad_field& wrong) {
    done(control::error_reply(control::bad_request, wrong.what()), std::nullopt);
  }
}

bool request_handler::takes(std::string_view operation) const noexcept {
  return has_started_ || operation == "status" || operation == "watch" || operation == "monitor" ||
         operation == "leave";
}

void request_handler::node_started() {
  has_started_ = true;
  for (const auto& retry : std::exchange(waiting_, {})) retry();
}

void request_handler::members(const control::message&, const answer& done) {
  json members = json::array();
  const artillery::node_id self = of_.node.self().id;
  const auto all = of_.node.members();
  of_.times.keep(all);
  for (const auto& member : all) {
    json row = member_report(member, self);
    row["state_for_ms"] = of_.times.since(member).count();
    members.push_back(std::move(row));
  }
  done({{"ok", true}, {"members", std::move(members)}}, std::nullopt);
}

void request_handler::tags(const control::message& request, const answer& done) {
  artillery::membership::tag_map tags = of_.tags.current();
  const json set = request.head.value("set", json::object());
  const std::vector<std::string> removed = texts_field(request.head, "remove");
  if (!set.is_object()) throw bad_field{"'set' must be an object"};
  for (const std::string_view name : artillery::node_config::reserved_tags(of_.keys != nullptr)) {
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
  const auto error = of_.tags.set(of_.node, std::move(tags), [done, reply](const std::string& problem) {
    done(problem.empty() ? reply : control::error_reply(control::not_stored, problem), std::nullopt);
  });
  if (error == artillery::errc::too_large)
    return done(
        too_large_tags(size, artillery::node_config::tags_size_max(of_.node.status().expect, of_.keys != nullptr)),
        std::nullopt);
  if (error) done(control::error_reply(error), std::nullopt);
}

void request_handler::join(const control::message& request, const answer& done) {
  const std::vector<std::string> seeds = texts_field(request.head, "seeds");
  for (const std::string& seed : seeds) {
    if (lacks_brackets(seed) || of_.node.add_seed(seed)) {
      throw bad_field{"invalid address '" + seed +
                      "': expected host, host:port, [address]:port or _service._protocol.domain"};
    }
  }
  done({{"ok", true}}, std::nullopt);
}

void request_handler::forget(const control::message& request, const answer& done) {
  const auto members = of_.node.members();
  const artillery::node_id id = gone_node_called(text_field(request.head, "member"), members);
  if (id == of_.node.status().id) {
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
  of_.node.async_forget(id, [done, who, removed = std::move(removed)](std::error_code error) {
    if (error == artillery::errc::invalid_argument)
      return done(control::error_reply("invalid_argument",
                                       who + " is still a member: only one that failed or left can be removed. "
                                             "`artillery leave` at that agent ends it"),
                  std::nullopt);
    done(error ? control::error_reply(error) : json{{"ok", true}, {"removed", removed}}, std::nullopt);
  });
}

void request_handler::advertise(const control::message& request, const answer& done) {
  const std::string text = text_field(request.head, "address");
  const auto address = text.empty() ? artillery::endpoint{} : artillery::parse_endpoint(text);
  if (!address || of_.node.set_advertise(*address)) {
    throw bad_field{"invalid address '" + text + "': expected address:port, or nothing to let the agent choose"};
  }
  done({{"ok", true}}, std::nullopt);
}

/// Replies at once, then begins to leave. The end of the agent shows that it is done.
void request_handler::leave(const control::message& request, const answer& done) {
  std::string reason = request.head.contains("reason") ? bytes_field(request.head, "reason") : std::string{};
  if (reason.size() > artillery::membership::leave_reason_size_max) {
    throw bad_field{"'reason' must have at most " + std::to_string(artillery::membership::leave_reason_size_max) +
                    " bytes"};
  }
  const auto force = request.head.find("force");
  if (force != request.head.end() && !force->is_boolean()) throw bad_field{"'force' must be true or false"};
  done({{"ok", true}}, std::nullopt);
  of_.leave(std::move(reason), force != request.head.end() && force->get<bool>());
}

void request_handler::reload(const control::message&, const answer& done) {
  done(of_.reload(), std::nullopt);
}

void request_handler::status(const control::message& request, const answer& done) {
  json reply = status_report(of_.node);
  reply["ok"] = true;
  reply["pid"] = ::getpid();
  reply["version"] = artillery::version_text;
  reply["socket"] = of_.socket;
  reply["leaving"] = of_.is_leaving();
  const auto counters = request.head.find("counters");
  if (counters != request.head.end() && *counters == true) reply["counters"] = counters_report(of_.node);
  done(std::move(reply), std::nullopt);
}

void request_handler::metrics(const control::message&, const answer& done) {
  const artillery::node_status status = of_.node.status();
  done({{"ok", true},
        {"cluster", bytes_to_json(status.cluster)},
        {"name", bytes_to_json(status.name)},
        {"metrics", metrics_report(of_.node)}},
       std::nullopt);
}

void request_handler::can_stop(const control::message& request, const answer& done) {
  of_.node.async_can_stop(timeout_field(request.head), [done](std::error_code error, const std::string& missing) {
    if (error) return done(control::error_reply(error), std::nullopt);
    done({{"ok", true}, {"can_stop", missing.empty()}, {"missing", missing}}, std::nullopt);
  });
}

template <class Call>
void request_handler::write(std::size_t size, const answer& done, Call call) {
  const std::size_t limit = of_.value_size_max;
  if (size > limit) return done(too_large_reply(size, limit, "at this agent"), std::nullopt);
  call([this, done, size](std::error_code error, const artillery::replication::write_result& result) {
    if (error == artillery::errc::too_large)
      return done(refused_by_chain(size, of_.node.status().replica), std::nullopt);
    if (error) return done(object_refusal(of_.node, error), std::nullopt);
    done({{"ok", true}, {"applied", result.applied}, {"version", version_json(result.version)}}, std::nullopt);
  });
}

void request_handler::put(const control::message& request, const answer& done) {
  bytes key{bytes_field(request.head, "key")};
  const artillery::call_options options{timeout_field(request.head)};
  write(request.body_size, done,
        [&](auto handler) { of_.node.async_put(std::move(key), bytes{request.body}, options, std::move(handler)); });
}

void request_handler::cas(const control::message& request, const answer& done) {
  bytes key{bytes_field(request.head, "key")};
  const artillery::call_options options{timeout_field(request.head)};
  artillery::replication::version expected;
  const auto found = request.head.find("expected");
  if (found == request.head.end()) throw bad_field{"'expected' must be a version such as \"1.42\", or null for absent"};
  if (!found->is_null()) {
    const auto version = parse_version(text_field(request.head, "expected"));
    if (!version) throw bad_field{"'expected' must be a version such as \"1.42\", or null for absent"};
    expected = *version;
  }
  write(request.body_size, done, [&](auto handler) {
    of_.node.async_compare_and_swap(std::move(key), expected, bytes{request.body}, options, std::move(handler));
  });
}

void request_handler::del(const control::message& request, const answer& done) {
  bytes key{bytes_field(request.head, "key")};
  const artillery::call_options options{timeout_field(request.head)};
  write(0, done, [&](auto handler) { of_.node.async_erase(std::move(key), options, std::move(handler)); });
}

}  // namespace tool::agent
