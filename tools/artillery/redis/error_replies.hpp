#pragma once

#include <cstdint>
#include <string_view>
#include <system_error>

#include "redis/reply_writer.hpp"

/// The replies to calls of the service that have failed.
namespace tool::redis {

/// Whether the call got no answer, since the chain has stopped or this agent stops. Other errors are answers.
[[nodiscard]] bool is_missed_answer(std::error_code why) noexcept;

/// Replies with the cause and the remedy. `problem`: the cause in the words of the library.
void explain(std::error_code why, reply_writer to, std::string_view problem = {});
/// Replies to a SET without options.
void reply_to_put(std::error_code outcome, reply_writer to);
/// Like `explain`, for a call that has erased some objects before it failed.
void explain_partial(std::error_code why, reply_writer to, std::uint64_t erased);

}  // namespace tool::redis
