#include "admin/control/reply.hpp"

#include <array>

#include "admin/text/printable.hpp"
#include "artillery/error.hpp"

namespace artillery::admin::control {

namespace {

using artillery::errc;

struct known_error {
  errc code;
  std::string_view word;
};

constexpr std::array<known_error, 53> known_errors{{
    {errc::invalid_configuration, "invalid_configuration"},
    {errc::invalid_argument, "invalid_argument"},
    {errc::too_large, "too_large"},
    {errc::would_overflow, "would_overflow"},
    {errc::timed_out, "timed_out"},
    {errc::not_running, "not_running"},
    {errc::already_running, "already_running"},
    {errc::invariant_broken, "invariant_broken"},
    {errc::malformed, "malformed"},
    {errc::unsupported_version, "unsupported_version"},
    {errc::wrong_cluster, "wrong_cluster"},
    {errc::checksum_mismatch, "checksum_mismatch"},
    {errc::has_left, "has_left"},
    {errc::unknown_member, "unknown_member"},
    {errc::stale_epoch, "stale_epoch"},
    {errc::not_serving, "not_serving"},
    {errc::not_head, "not_head"},
    {errc::not_tail, "not_tail"},
    {errc::node_id_in_use, "node_id_in_use"},
    {errc::busy, "busy"},
    {errc::outcome_unknown, "outcome_unknown"},
    {errc::unknown_session, "unknown_session"},
    {errc::token_void, "token_void"},
    {errc::chain_stopped, "chain_stopped"},
    {errc::genesis_mismatch, "other_genesis"},
    {errc::voters_disagree, "voters_disagree"},
    {errc::has_quorum, "has_quorum"},
    {errc::directory_in_use, "directory_in_use"},
    {errc::damaged_data, "damaged_data"},
    {errc::newer_format, "newer_format"},
    {errc::foreign_data, "foreign_data"},
    {errc::chain_in_use, "chain_in_use"},
    {errc::store_failed, "store_failed"},
    {errc::last_copy, "last_copy"},
    {errc::unknown_key, "unknown_key"},
    {errc::invalid_range, "invalid_range"},
    {errc::invalid_cursor, "invalid_cursor"},
    {errc::duplicate_key, "duplicate_key"},
    {errc::not_a_number, "not_a_number"},
    {errc::number_overflow, "number_overflow"},
    {errc::compacted, "compacted"},
    {errc::future_version, "future_version"},
    {errc::session_ended, "session_ended"},
    {errc::value_replaced, "value_replaced"},
    {errc::store_full, "store_full"},
    {errc::disk_full, "disk_full"},
    {errc::too_many_watches, "too_many_watches"},
    {errc::cross_slot, "cross_slot"},
    {errc::table_mismatch, "table_mismatch"},
    {errc::machine_failed, "machine_failed"},
    {errc::receiver_full, "receiver_full"},
    {errc::member_unreachable, "member_unreachable"},
    {errc::too_many_links, "too_many_links"},
}};

std::string_view word_for(const std::error_code& error) {
  for (const known_error& known : known_errors) {
    if (error == known.code) return known.word;
  }
  return "system";
}

}  // namespace

nlohmann::json error_reply(std::string_view code, const std::string& message) {
  return {{"ok", false}, {"error", {{"code", code}, {"message", message}}}};
}

nlohmann::json error_reply(const std::error_code& error) {
  return error_reply(word_for(error), error.message());
}

nlohmann::json explained_refusal(const std::error_code& error, const std::string& problem) {
  return problem.empty() ? error_reply(error) : error_reply(word_for(error), printable(problem));
}

}  // namespace artillery::admin::control
