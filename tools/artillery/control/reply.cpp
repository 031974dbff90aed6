#include "control/reply.hpp"

#include <chrono>

#include "artillery/error.hpp"
#include "byte_json.hpp"
#include "output/table.hpp"

namespace tool::control {

namespace {

exit_code exit_for(std::string_view word) {
  if (word == "timed_out" || word == "not_joined") return exit_code::timed_out;
  if (word == "outcome_unknown") return exit_code::outcome_unknown;
  if (word == "compacted") return exit_code::compacted;
  return exit_code::failed;
}

}  // namespace

nlohmann::json with_deadline(nlohmann::json head, artillery::duration timeout) {
  head["version"] = protocol_version;
  head["timeout_ms"] = std::chrono::ceil<std::chrono::milliseconds>(timeout).count();
  return head;
}

void require_ok(const nlohmann::json& reply) {
  const auto ok = reply.find("ok");
  if (ok != reply.end() && ok->is_boolean() && ok->get<bool>()) return;
  const auto error = reply.find("error");
  const bool is_report = error != reply.end() && error->is_object() && error->contains("code") &&
                         error->at("code").is_string() && error->contains("message") &&
                         error->at("message").is_string();
  if (!is_report) throw failure{exit_code::failed, "invalid reply from the agent: " + to_line(reply)};
  auto text = error->at("message").get<std::string>();
  if (text == make_error_code(artillery::errc::timed_out).message()) text += ". `artillery status` may show the cause";
  if (text.starts_with("'op' must be one of")) throw older_agent{};
  // A line end may come from the name of a member, unless the agent says that it has made the lines.
  const auto word = error->at("code").get<std::string>();
  throw refusal{exit_for(word), error->contains("has_lines") ? text : output::printable(text), word};
}

}  // namespace tool::control
