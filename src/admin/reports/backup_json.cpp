#include "admin/reports/backup_json.hpp"

#include <nlohmann/json.hpp>

#include "admin/text/byte_json.hpp"
#include "admin/text/notation.hpp"

namespace artillery::admin {

nlohmann::json to_json(const artillery::replication::backup_info& backup) {
  nlohmann::json made{{"cluster", bytes_to_json(backup.cluster)},
                      {"begun_at", time_text(backup.begun_at)},
                      {"last", to_text(backup.last)},
                      {"objects", backup.objects},
                      {"bytes", backup.bytes}};
  if (backup.log_index != 0) made["log_index"] = backup.log_index;
  return made;
}

}  // namespace artillery::admin
