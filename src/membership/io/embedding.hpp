#pragma once

#include <asio/any_io_executor.hpp>
#include <system_error>

#include "artillery/membership.hpp"

namespace artillery::membership {

/// What `node` needs of a cluster beyond its public interface. Any thread.
struct embedding {
  /// Ends the calls for shared state and owners with the node's error, even if the cluster has never run.
  static void end_sharing(cluster& of, std::error_code why);
  /// Returns the state of a node that has no cluster: it has no maps, and has ended with this error.
  [[nodiscard]] static shared_state ended_state(const asio::any_io_executor& executor, std::error_code why);
};

}  // namespace artillery::membership
