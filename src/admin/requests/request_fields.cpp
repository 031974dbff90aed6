#include "admin/requests/request_fields.hpp"

#include <chrono>
#include <cstdint>
#include <nlohmann/json.hpp>

#include "admin/text/byte_json.hpp"
#include "admin/text/notation.hpp"

namespace artillery::admin {

namespace {

constexpr std::size_t texts_max = 16;

[[noreturn]] void refuse(const char* name, const char* allowed) {
  throw bad_field{std::string{"'"} + name + "' must be " + allowed};
}

const nlohmann::json* find(const nlohmann::json& head, const char* name) {
  const auto found = head.find(name);
  return found == head.end() ? nullptr : &*found;
}

}  // namespace

std::string text_field(const nlohmann::json& head, const char* name) {
  const auto* found = find(head, name);
  if (found == nullptr || !found->is_string()) refuse(name, "a string");
  return found->get<std::string>();
}

std::string bytes_field(const nlohmann::json& head, const char* name) {
  const auto* found = find(head, name);
  auto value = found == nullptr ? std::nullopt : bytes_from_json(*found);
  if (!value) refuse(name, "a string, or an object with the one member base64");
  return std::move(*value);
}

std::string topic_field(const nlohmann::json& head, bool asks) {
  std::string topic = bytes_field(head, "topic");
  if (topic.empty() || topic.size() > artillery::membership::topic_size_max) refuse("topic", "1 to 64 bytes");
  const bool is_own = topic.starts_with(artillery::node_config::own_topics);
  const bool may_be_asked =
      asks && (topic == artillery::node_config::ping_topic || topic == artillery::node_config::copy_topic);
  if (is_own && !may_be_asked)
    refuse("topic", "one that does not begin with 'artillery.', which is reserved for the agents");
  return topic;
}

artillery::duration timeout_field(const nlohmann::json& head) {
  constexpr std::chrono::milliseconds most = std::chrono::hours{24};
  const auto* found = find(head, "timeout_ms");
  if (found == nullptr) return std::chrono::seconds{5};
  const bool is_allowed = found->is_number_unsigned() && found->get<std::uint64_t>() >= 1 &&
                          found->get<std::uint64_t>() <= static_cast<std::uint64_t>(most.count());
  if (!is_allowed) refuse("timeout_ms", "a whole number from 1 to 86400000");
  return std::chrono::milliseconds{found->get<std::int64_t>()};
}

bool flag_field(const nlohmann::json& head, const char* name) {
  const auto* found = find(head, name);
  if (found != nullptr && !found->is_boolean()) refuse(name, "true or false");
  return found != nullptr && found->get<bool>();
}

std::optional<std::uint64_t> number_field(const nlohmann::json& head, const char* name, std::uint64_t least,
                                          std::uint64_t most) {
  const auto* found = find(head, name);
  if (found == nullptr) return std::nullopt;
  if (!found->is_number_unsigned() || found->get<std::uint64_t>() < least || found->get<std::uint64_t>() > most)
    refuse(name, ("a whole number from " + std::to_string(least) + " to " + std::to_string(most)).c_str());
  return found->get<std::uint64_t>();
}

std::optional<artillery::duration> time_field(const nlohmann::json& head, const char* name, artillery::duration least,
                                              artillery::duration most) {
  constexpr std::chrono::milliseconds unit{1};
  const auto number =
      number_field(head, name, static_cast<std::uint64_t>(least / unit), static_cast<std::uint64_t>(most / unit));
  if (!number) return std::nullopt;
  return static_cast<std::int64_t>(*number) * unit;
}

artillery::replication::consistency consistency_field(const nlohmann::json& head) {
  if (!head.contains("consistency")) return artillery::replication::strong;
  const auto level = parse_consistency(text_field(head, "consistency"));
  if (!level) refuse("consistency", "strong, eventual, bounded:<duration> or bounded:<writes>");
  return *level;
}

artillery::replication::key_range range_field(const nlohmann::json& head) {
  const auto bound = [&head](const char* name) {
    return head.contains(name) ? artillery::bytes{bytes_field(head, name)} : artillery::bytes{};
  };
  if (!head.contains("prefix")) return {bound("from"), bound("to")};
  if (head.contains("from") || head.contains("to")) refuse("prefix", "given without 'from' and 'to'");
  return artillery::replication::key_range::prefix(bound("prefix"));
}

artillery::replication::lifetime lifetime_field(const nlohmann::json& head) {
  using artillery::replication::lifetime;
  const auto time = time_field(head, "expires_ms", std::chrono::milliseconds{1}, lifetime::time_max);
  return time ? artillery::replication::expires_after(*time) : lifetime{};
}

artillery::call_options call_fields(const nlohmann::json& head) {
  artillery::call_options options{timeout_field(head)};
  if (head.contains("route")) {
    const auto route = parse_route(bytes_field(head, "route"));
    if (!route) refuse("route", "any, nearest, or a tag such as zone=a");
    options.where(*route);
  }
  const std::string ack = head.contains("ack") ? text_field(head, "ack") : "all";
  if (ack != "all" && ack != "head") refuse("ack", "all or head");
  if (ack == "head") options.ack(artillery::replication::acknowledgement::head);
  return options;
}

artillery::membership::tag_map tag_map_field(const nlohmann::json& head) {
  artillery::membership::tag_map tags;
  const auto* found = find(head, "tags");
  if (found == nullptr) return tags;
  if (!found->is_object()) refuse("tags", "an object with strings for values");
  for (const auto& [key, value] : found->items()) {
    const auto text = bytes_from_json(value);
    if (!text) refuse("tags", "an object with strings for values");
    tags.emplace(key, *text);
  }
  return tags;
}

std::vector<std::string> texts_field(const nlohmann::json& head, const char* name) {
  std::vector<std::string> texts;
  const auto* found = find(head, name);
  if (found == nullptr) return texts;
  if (!found->is_array() || found->size() > texts_max) refuse(name, "a list of at most 16 strings");
  for (const nlohmann::json& one : *found) {
    if (!one.is_string()) refuse(name, "a list of at most 16 strings");
    texts.push_back(one.get<std::string>());
  }
  return texts;
}

}  // namespace artillery::admin
