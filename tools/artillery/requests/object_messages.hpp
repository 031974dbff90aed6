#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "artillery/clock.hpp"
#include "artillery/replication/key_range.hpp"
#include "artillery/replication/transaction.hpp"
#include "control/client.hpp"

// Requests and replies that the commands for objects share.
namespace tool {

/// A time in the unit of the control protocol, rounded up.
[[nodiscard]] std::int64_t whole_milliseconds(artillery::duration time);

/// A request with `op`, `from` and `to`.
[[nodiscard]] nlohmann::json range_request_of(const char* op, const artillery::replication::key_range& range);
/// Returns the last reply to a request that takes as long as its range requires.
[[nodiscard]] nlohmann::json final_reply(control::client& client, nlohmann::json request, artillery::duration timeout);
/// Sends the request `txn`, and returns the plain head of its reply.
[[nodiscard]] nlohmann::json send_transaction(control::client& client, const artillery::replication::transaction& what,
                                              bool head_acknowledges, artillery::duration timeout);

/// The head of a reply without the members of the protocol itself.
[[nodiscard]] nlohmann::json plain_head(const control::message& reply);
/// Likewise, with the body as `value`, if there is one.
[[nodiscard]] nlohmann::json object_json(const control::message& reply);

// Cells of tables.
[[nodiscard]] std::string value_cell(const control::message& object);
[[nodiscard]] std::string size_cell(const control::message& object);
[[nodiscard]] std::string expiry_cell(const control::message& object);

}  // namespace tool
