#include "admin/requests/object_replies.hpp"

#include <utility>

#include "admin/control/message.hpp"
#include "admin/control/reply.hpp"
#include "admin/reports/chains_report.hpp"
#include "admin/text/notation.hpp"
#include "admin/text/printable.hpp"
#include "artillery/error.hpp"

namespace artillery::admin {

namespace {

bool is_unanswered(std::error_code error) {
  return error == artillery::errc::timed_out || error == artillery::errc::outcome_unknown;
}

}  // namespace

nlohmann::json version_json(const artillery::replication::version& version) {
  return version.is_none() ? nlohmann::json(nullptr) : nlohmann::json(to_text(version));
}

nlohmann::json object_refusal(const served_node& node, std::error_code error, const std::string& problem) {
  nlohmann::json reply = control::error_reply(error);
  const artillery::node_status status = node.status();
  if (!problem.empty()) {
    reply["error"]["message"] = printable(problem);  // it may contain a key
  } else if (error == artillery::errc::unsupported_version) {
    reply["error"]["message"] =
        "a replica of the chain runs an older release, which cannot do this: upgrade all replicas";
  } else if (error == artillery::errc::cross_slot) {
    reply["error"]["message"] =
        "the cluster is sharded, and this works only within one slot: give all keys the same tag, as in {cart7}/items "
        "and {cart7}/total";
  } else if (error == artillery::errc::table_mismatch && !status.chain_remark.empty()) {
    reply["error"]["message"] = status.chain_remark;
  } else if (!status.chain_remark.empty() &&
             (status.chain != artillery::chain_state::formed || (is_unanswered(error) && has_table(node)))) {
    reply["error"]["message"] = error.message() + ": " + status.chain_remark;
  }
  return reply;
}

std::string encode_part(nlohmann::json head, const std::optional<artillery::bytes>& value) {
  head["ok"] = true;
  head["more"] = true;
  if (!value) return control::encode(std::move(head));
  const auto large_size = artillery::replication::large_value_size(*value);
  head["size"] = large_size.value_or(value->size());
  if (!large_size) return control::encode(std::move(head), value->text());
  head["large"] = true;
  return control::encode(std::move(head));
}

}  // namespace artillery::admin
