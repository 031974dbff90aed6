#include "output/replica_text.hpp"

#include <cstdint>
#include <nlohmann/json.hpp>

namespace tool {

std::string writes_text(const nlohmann::json& status) {
  const std::string why = status.value("write_remark", "");
  return why.empty() ? "served" : "not served: " + why;
}

std::string copy_progress(const nlohmann::json& replica) {
  const auto received = replica.value("objects_received", std::uint64_t{0});
  return received == 0 ? std::string{} : ", " + std::to_string(received) + " objects copied so far";
}

}  // namespace tool
