#pragma once

#include <string>
#include <system_error>

#include "artillery/keys.hpp"
#include "net/stream/stream_guard.hpp"

namespace artillery::replication {

/// Returns why the certificate of this node does not allow it to vote or to propose views. Empty if it does, or if
/// there is none. The register has only datagrams, which carry no certificate, so no peer can check this.
[[nodiscard]] inline std::string objection_to_voting(cluster_keys* keys, const std::string& cluster) {
  try {
    if (keys != nullptr) static_cast<void>(keys->guard_streams("register/" + cluster));
  } catch (const key_error& refused) {
    return refused.what();
  } catch (const std::system_error&) {  // NOLINT(bugprone-empty-catch): the start of each module reports it
  }
  return {};
}

}  // namespace artillery::replication
