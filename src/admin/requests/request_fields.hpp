#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/node/types.hpp"
#include "artillery/replication/key_range.hpp"
#include "artillery/replication/transaction.hpp"

/// Reads and checks the members of a request. Errors are thrown as `bad_field` and answered as `bad_request`.
namespace artillery::admin {

class bad_field : public std::runtime_error {
public:
  using std::runtime_error::runtime_error;
};

[[nodiscard]] std::string text_field(const nlohmann::json& head, const char* name);
[[nodiscard]] std::string bytes_field(const nlohmann::json& head, const char* name);
/// `topic`. Topics reserved for the agents are refused, except those that a query may use (`asks`).
[[nodiscard]] std::string topic_field(const nlohmann::json& head, bool asks = false);
/// `timeout_ms`, 1 ms to 24 h; the default is 5 s.
[[nodiscard]] artillery::duration timeout_field(const nlohmann::json& head);
/// A boolean; false if absent.
[[nodiscard]] bool flag_field(const nlohmann::json& head, const char* name);
/// A whole number from `least` to `most`; nothing if absent.
[[nodiscard]] std::optional<std::uint64_t> number_field(const nlohmann::json& head, const char* name,
                                                        std::uint64_t least, std::uint64_t most);
/// A number of milliseconds from `least` to `most`; nothing if absent.
[[nodiscard]] std::optional<artillery::duration> time_field(const nlohmann::json& head, const char* name,
                                                            artillery::duration least, artillery::duration most);
/// `consistency`; the default is strong.
[[nodiscard]] artillery::replication::consistency consistency_field(const nlohmann::json& head);
/// `prefix`, or `from` and `to`; the default is all keys.
[[nodiscard]] artillery::replication::key_range range_field(const nlohmann::json& head);
/// `expires_ms`; the default is an endless lifetime.
[[nodiscard]] artillery::replication::lifetime lifetime_field(const nlohmann::json& head);
/// `timeout_ms`, `route` and `ack`.
[[nodiscard]] artillery::call_options call_fields(const nlohmann::json& head);
/// `tags`, each with a value; empty if absent.
[[nodiscard]] artillery::membership::tag_map tag_map_field(const nlohmann::json& head);
/// A list of strings; empty if absent.
[[nodiscard]] std::vector<std::string> texts_field(const nlohmann::json& head, const char* name);

}  // namespace artillery::admin
