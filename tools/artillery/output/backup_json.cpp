#include "backup_json.hpp"

#include <nlohmann/json.hpp>

#include "byte_json.hpp"
#include "notation.hpp"

namespace tool {

nlohmann::json to_json(const artillery::replication::backup_info& backup) {
  return {{"cluster", bytes_to_json(backup.cluster)},
          {"begun_at", time_text(backup.begun_at)},
          {"last", to_text(backup.last)},
          {"objects", backup.objects},
          {"bytes", backup.bytes}};
}

}  // namespace tool
