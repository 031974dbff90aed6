#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "admin/control/reply.hpp"
#include "admin/reports/feed.hpp"
#include "admin/requests/handlers.hpp"
#include "admin/requests/member_lookup.hpp"
#include "admin/requests/question.hpp"
#include "admin/requests/request_fields.hpp"
#include "admin/text/byte_json.hpp"
#include "admin/text/notation.hpp"

// Requests that exchange data with other members: events, messages, queries and answers.

namespace artillery::admin {

namespace {

using artillery::bytes;
using artillery::errc;
using artillery::node_id;
using artillery::membership::member;
using nlohmann::json;

/// The reply to a payload that is too large. Names the limit, unlike the library's error.
json too_large(const control::message& request, const std::string& allowed, std::size_t value_size_max) {
  const std::string here =
      "at most " + std::to_string(value_size_max) + " are allowed at this agent (artillery agent --value-size-max)";
  return control::error_reply("too_large", "the payload has " + std::to_string(request.body_size) + " bytes; " +
                                               (request.body_dropped ? here : allowed));
}

constexpr const char* event_allowed = "an event can have 1 MiB";
constexpr const char* group_event_allowed =
    "an event for a group can have 1 MiB, less its tags and 24 bytes. While a member of release 0.1 is listed, it must "
    "fit into one datagram: about 1,200 bytes";
constexpr const char* message_allowed =
    "a reliable message can have 1 MiB, a best-effort message about 1,300 bytes (one datagram)";
constexpr const char* question_allowed =
    "a query must fit into one datagram, with the names and tags that select members: about 1,200 bytes in all";
constexpr const char* answer_allowed = "an answer can have 1 MiB";

artillery::membership::delivery delivery_field(const json& head) {
  using artillery::membership::delivery;
  const std::string text = head.contains("delivery") ? text_field(head, "delivery") : "reliable";
  if (text == "reliable") return delivery::reliable;
  if (text == "best_effort") return delivery::best_effort;
  throw bad_field{"'delivery' must be reliable or best_effort"};
}

/// The reply when a message did not arrive, or was not confirmed.
json send_refusal(std::error_code error, const std::string& to) {
  if (error == errc::unknown_member)
    return control::error_reply("unknown_member",
                                "'" + to +
                                    "' is not in the cluster, or left or failed before the message was "
                                    "sent; `artillery members --all` shows the known members");
  if (error == errc::timed_out || error == errc::outcome_unknown)
    return control::error_reply("outcome_unknown",
                                "'" + to +
                                    (error == errc::timed_out ? "' did not confirm the message in time"
                                                              : "' left or failed before it confirmed the message") +
                                    "; it may or may not have arrived");
  return control::error_reply(error);
}

/// Tags by key: a value, or null for any.
using wanted_tags = std::vector<std::pair<std::string, std::optional<std::string>>>;

wanted_tags tags_field(const json& head) {
  wanted_tags tags;
  const json given = head.value("tags", json::object());
  if (!given.is_object()) throw bad_field{"'tags' must be an object"};
  for (const auto& [key, value] : given.items()) {
    const auto text = bytes_from_json(value);
    if (!text && !value.is_null()) throw bad_field{"'tags' must have strings for values, or null for any value"};
    tags.emplace_back(key, text);
  }
  return tags;
}

bool has_all(const member& who, const wanted_tags& tags) {
  return std::all_of(tags.begin(), tags.end(), [&](const auto& wanted) {
    const auto found = who.tags.find(wanted.first);
    return found != who.tags.end() && (!wanted.second || *wanted.second == found->second);
  });
}

/// Selects the members of a query. A query cannot select tags without a value, so it names the members that have them
/// now.
artillery::membership::query_options options_of(const json& head, const std::vector<member>& members,
                                                const node_id& self) {
  artillery::membership::query_options options;
  options.timeout = timeout_field(head);
  if (options.timeout > artillery::membership::query_timeout_max)
    throw bad_field{"'timeout_ms' of a query must be a whole number from 1 to 3600000"};
  for (const std::string& name : texts_field(head, "members")) {
    options.members.push_back(node_called(name, members));
    if (options.members.back() == self)
      throw bad_field{"'" + name + "' is this agent itself; a query goes to other members"};
  }
  const wanted_tags tags = tags_field(head);
  const bool has_open = std::any_of(tags.begin(), tags.end(), [](const auto& one) { return !one.second; });
  if (!has_open) {
    for (const auto& [key, value] : tags) options.tags.emplace(key, *value);
    return options;
  }
  const std::vector<node_id> named = std::exchange(options.members, {});
  for (const member& one : members) {
    const bool is_named = named.empty() || std::find(named.begin(), named.end(), one.id) != named.end();
    if (one.id != self && is_named && has_all(one, tags)) options.members.push_back(one.id);
  }
  if (options.members.empty()) throw bad_field{"no other member has all of these 'tags' (artillery members --tag …)"};
  constexpr std::size_t named_max = artillery::membership::query_filter_size_max / 8;
  if (options.members.size() > named_max)
    throw bad_field{"'tags' without a value select " + std::to_string(options.members.size()) + " members; at most " +
                    std::to_string(named_max) + " are allowed"};
  return options;
}

/// Returns the tags that the receivers of an event must have.
artillery::membership::tag_map group_of(const json& head) {
  artillery::membership::tag_map tags = tag_map_field(head);
  if (tags.empty() == (text_field(head, "op") == "group_event"))
    throw bad_field{"'tags' must have at least one tag in a group_event, and none in an event"};
  constexpr std::size_t most = artillery::membership::tags_size_max;
  if (const std::size_t size = artillery::membership::size_of(tags); size > most)
    throw bad_field{"the tags have " + std::to_string(size) + " bytes; at most " + std::to_string(most) +
                    " are allowed"};
  return tags;
}

void handle_event(served_node& node, feed& events, std::size_t value_size_max, const control::message& request,
                  const reply_handler& done) {
  std::string topic = topic_field(request.head);
  artillery::membership::tag_map tags = group_of(request.head);
  bytes payload{request.body};
  json large = too_large(request, tags.empty() ? event_allowed : group_event_allowed, value_size_max);
  if (request.body_dropped) return done(std::move(large), std::nullopt);
  // The node reports only events of other members; programs that listen here also receive its own.
  report own{"user",
             {{"event", "user"},
              {"origin", artillery::to_string(node.self().id)},
              {"topic", bytes_to_json(topic)},
              {"payload", bytes_to_json(payload.text())},
              {"time", time_text()}}};
  const bool is_receiver = has_all(node.self(), wanted_tags(tags.begin(), tags.end()));
  auto sent = [done, is_receiver, own = std::move(own), large = std::move(large), &events](std::error_code error) {
    if (error == errc::too_large) return done(large, std::nullopt);
    if (error) return done(control::error_reply(error), std::nullopt);
    if (is_receiver) events.publish(own);
    done({{"ok", true}}, std::nullopt);
  };
  node.async_broadcast_to(std::move(tags), std::move(topic), std::move(payload), node.bind(std::move(sent)));
}

void handle_send(served_node& node, std::size_t value_size_max, const control::message& request,
                 const reply_handler& done) {
  const std::string to = text_field(request.head, "to");
  std::string topic = topic_field(request.head);
  const artillery::membership::send_options how{delivery_field(request.head), timeout_field(request.head)};
  const node_id whom = node_called(to, present(node.members()));
  if (whom == node.self().id) throw bad_field{"'" + to + "' is this agent itself; a message goes to another member"};
  json large = too_large(request, message_allowed, value_size_max);
  if (request.body_dropped) return done(std::move(large), std::nullopt);
  node.async_send(whom, std::move(topic), bytes{request.body}, how,
                  node.bind([done, to, large = std::move(large)](std::error_code error) {
                    if (error == errc::too_large) return done(large, std::nullopt);
                    done(error ? send_refusal(error, to) : json{{"ok", true}}, std::nullopt);
                  }));
}

void handle_answer(served_node& node, std::size_t value_size_max, const control::message& request,
                   const reply_handler& done) {
  artillery::membership::query heard;
  const auto origin = artillery::parse_node_id(text_field(request.head, "origin"));
  if (!origin) throw bad_field{"'origin' must be the id of a member, 32 hexadecimal digits"};
  const auto number = request.head.find("number");
  if (number == request.head.end() || !number->is_number_unsigned())
    throw bad_field{"'number' must be the number of a query that this agent reported"};
  heard.origin = *origin;
  heard.number = number->get<std::uint64_t>();
  json large = too_large(request, answer_allowed, value_size_max);
  if (request.body_dropped) return done(std::move(large), std::nullopt);
  node.async_answer(
      std::move(heard), bytes{request.body}, node.bind([done, large = std::move(large)](std::error_code error) {
        if (error == errc::too_large) return done(large, std::nullopt);
        if (error == errc::timed_out)
          return done(
              control::error_reply("timed_out", "the query has expired, was answered already, or does not exist"),
              std::nullopt);
        if (error == errc::invalid_argument)
          return done(control::error_reply("invalid_argument", "the query was answered already"), std::nullopt);
        done(error ? control::error_reply(error) : json{{"ok", true}}, std::nullopt);
      }));
}

}  // namespace

void add_talk_handlers(dispatcher& to, served_node& node, feed& events, std::size_t value_size_max) {
  to.add("event", std::bind_front(handle_event, std::ref(node), std::ref(events), value_size_max));
  to.add("group_event", std::bind_front(handle_event, std::ref(node), std::ref(events), value_size_max));
  to.add("send", std::bind_front(handle_send, std::ref(node), value_size_max));
  to.add("answer", std::bind_front(handle_answer, std::ref(node), value_size_max));
}

void handle_query(served_node& node, std::size_t value_size_max, const control::message& request,
                  const query_handler& done) {
  try {
    std::string topic = topic_field(request.head, true);
    auto options = options_of(request.head, present(node.members()), node.self().id);
    json large = too_large(request, question_allowed, value_size_max);
    if (request.body_dropped) return done(std::move(large), nullptr);
    node.async_query(std::move(topic), bytes{request.body}, std::move(options),
                     node.bind([done, &node, large = std::move(large)](std::error_code error, std::uint64_t number) {
                       if (error == errc::too_large) return done(large, nullptr);
                       if (error) return done(control::error_reply(error), nullptr);
                       done({{"ok", true}}, std::make_shared<question>(node, number));
                     }));
  } catch (const bad_field& wrong) {
    done(control::error_reply(control::bad_request, wrong.what()), nullptr);
  }
}

}  // namespace artillery::admin
