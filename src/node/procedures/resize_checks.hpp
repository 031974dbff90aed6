#pragma once

#include <cstddef>
#include <string>
#include <system_error>

#include "node/survey/survey_rounds.hpp"

namespace artillery::detail {

/// A call of `node::async_resize`.
struct resize_call {
  call_id call = 0;
  std::size_t size = 0;
  resize_options how{};
  std::size_t preferred_size = 0;  ///< replaces `size` if that many nodes are available
};

/// The size to store, or why a resize is refused.
struct resize_verdict {
  std::error_code error{};
  std::string reason{};
  replication::chain_size next{};
};

/// Makes the checks that need no other node. It does not set `next`.
[[nodiscard]] resize_verdict check_resize_arguments(std::size_t size, const resize_options& how, bool has_root);
/// Returns the call for the root of many chains that get this number of copies.
[[nodiscard]] resize_call resize_of_root(call_id call, std::size_t copies, resize_options how);
/// Checks a call against the answers of all nodes. `next` is the present size if the call changes nothing.
[[nodiscard]] resize_verdict judge_resize(const resize_call& call, const peer_reports& answers, const node_step& step);

}  // namespace artillery::detail
