#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "chains/placement/replica_host.hpp"

namespace artillery::chains {

/// Closes this node's replica of a lost chain, so that its folder can be replaced by a restored one, and opens it
/// again.
class replica_swaps {
public:
  enum class kind : std::uint8_t {
    close,  ///< ends when nothing uses the folder. It is refused if the chain's view lists the replica
    open    ///< must follow a `close` that has succeeded. It ends when the replica has its data and a view
  };
  struct request {
    kind what = kind::close;
    std::size_t chain = 0;
  };

  void begin(call_id call, const request& asked) { calls_[call] = {asked}; }
  /// `problem`: why this node cannot use the table; empty if it can.
  void update(replica_host& replicas, const std::string& problem, step& at);
  [[nodiscard]] bool empty() const noexcept { return calls_.empty(); }

private:
  struct open_call {
    request asked;
    bool has_begun = false;
  };

  // These return the result when the call has ended.
  [[nodiscard]] static std::optional<call_result> close(call_id id, open_call& call, replica_host& replicas, step& at);
  [[nodiscard]] static std::optional<call_result> open(call_id id, open_call& call, replica_host& replicas,
                                                       const step& at);

  std::map<call_id, open_call> calls_;
};

}  // namespace artillery::chains
