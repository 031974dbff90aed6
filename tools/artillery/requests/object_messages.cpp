#include "requests/object_messages.hpp"

#include <chrono>
#include <utility>

#include "byte_json.hpp"
#include "control/protocol.hpp"
#include "notation.hpp"
#include "output/table.hpp"

namespace tool {

namespace {

std::string encode_operation(const artillery::replication::transaction::operation& one) {
  using kind = artillery::replication::transaction::operation::kind;
  nlohmann::json item{{"do", artillery::admin::change_words.at(static_cast<std::size_t>(one.what))},
                      {"key", bytes_to_json(one.key.text())}};
  if (one.what == kind::add) item["amount"] = one.amount;
  if (one.lifetime.what() == artillery::replication::lifetime::kind::expires)
    item["expires_ms"] = whole_milliseconds(one.lifetime.time());
  return control::encode(std::move(item), one.value.text());
}

std::string transaction_body(const artillery::replication::transaction& what) {
  std::string body;
  for (const auto& test : what.conditions()) {
    nlohmann::json item{{"if", artillery::admin::test_words.at(static_cast<std::size_t>(test.what))},
                        {"key", bytes_to_json(test.key.text())}};
    if (!test.expected.is_none()) item["expected"] = to_text(test.expected);
    body += control::encode(std::move(item));
  }
  for (const auto& one : what.on_success()) body += encode_operation(one);
  if (!what.on_failure().empty()) body += control::encode({{"else", true}});
  for (const auto& one : what.on_failure()) body += encode_operation(one);
  return body;
}

}  // namespace

std::int64_t whole_milliseconds(artillery::duration time) {
  return std::chrono::ceil<std::chrono::milliseconds>(time).count();
}

nlohmann::json range_request_of(const char* op, const artillery::replication::key_range& range) {
  return {{"op", op}, {"from", bytes_to_json(range.from().text())}, {"to", bytes_to_json(range.to().text())}};
}

nlohmann::json final_reply(control::client& client, nlohmann::json request, artillery::duration timeout) {
  control::message reply = client.request(std::move(request), timeout);
  while (reply.head.value("more", false)) reply = client.next_part(timeout);
  return plain_head(reply);
}

nlohmann::json send_transaction(control::client& client, const artillery::replication::transaction& what,
                                bool head_acknowledges, artillery::duration timeout) {
  return plain_head(
      client.request({{"op", "txn"}, {"ack", head_acknowledges ? "head" : "all"}}, transaction_body(what), timeout));
}

nlohmann::json plain_head(const control::message& reply) {
  nlohmann::json head = reply.head;
  for (const char* name : {"ok", "more", "body", "routed"}) head.erase(name);
  return head;
}

nlohmann::json object_json(const control::message& reply) {
  nlohmann::json object = plain_head(reply);
  if (reply.head.contains("body")) object["value"] = bytes_to_json(reply.body);
  return object;
}

std::string value_cell(const control::message& object) {
  constexpr std::size_t columns_max = 60;
  if (object.head.value("large", false)) return "(large value: read it with get --output or --raw)";
  return output::printable(object.body, columns_max);
}

std::string size_cell(const control::message& object) {
  return object.head.contains("size") ? to_size_text(object.head.at("size").get<std::uint64_t>()) : std::string{};
}

std::string expiry_cell(const control::message& object) {
  if (object.head.contains("session")) return "with a session";
  if (!object.head.contains("expires_in_ms")) return {};
  const std::chrono::milliseconds left{object.head.at("expires_in_ms").get<std::int64_t>()};
  return "in " + to_age_text(std::chrono::ceil<std::chrono::seconds>(left));
}

}  // namespace tool
