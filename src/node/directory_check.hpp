#pragma once

#include <string>

#include "node/node_facts.hpp"

namespace artillery::detail {

/// What a node's directory holds before the node starts. A log that cannot be read counts as data.
struct directory_contents {
  bool has_lone_data = false;    ///< the folder `alone` has writes
  bool has_shared_data = false;  ///< the folder `chain` has writes
  bool was_in_chain = false;     ///< the folder `register` names a shared chain
};

/// Returns why the node must not start, and what to do: with these settings, it would begin an empty chain beside the
/// data in the directory at `path`. Empty if it may start.
[[nodiscard]] std::string objection_to_directory(const node_settings& settings, const directory_contents& found,
                                                 const std::string& path);

}  // namespace artillery::detail
