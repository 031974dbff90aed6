#pragma once

#include "node/node_step.hpp"

namespace artillery::detail {

/// A call of `node::async_resize`.
struct resize_call {
  call_id call = 0;
  std::size_t size = 0;
  resize_options how{};
  std::size_t preferred_size = 0;  ///< replaces `size` if that many nodes are available
};

class resize_procedure {
public:
  /// Stores this size as soon as the chain serves, unless it has one. It does not check for available nodes.
  void request(std::size_t size) noexcept;
};

}  // namespace artillery::detail
