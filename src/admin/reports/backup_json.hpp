#pragma once

#include <nlohmann/json_fwd.hpp>

#include "artillery/replication/backup.hpp"

namespace artillery::admin {

/// Describes a backup, as in docs/reference/control-protocol.md.
[[nodiscard]] nlohmann::json to_json(const artillery::replication::backup_info& backup);

}  // namespace artillery::admin
