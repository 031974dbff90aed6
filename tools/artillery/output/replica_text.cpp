#include "output/replica_text.hpp"

#include <chrono>
#include <cstdint>
#include <nlohmann/json.hpp>

#include "notation.hpp"
#include "output/event_text.hpp"

namespace tool {
namespace {

std::string copy_outlook(const nlohmann::json& learner) {
  const auto left = learner.value("remaining_s", nlohmann::json{});
  return (left.is_number() ? ", about " + left.dump() + " s left" : "") +
         (learner.value("slows_writes", false) ? ", and writes are slowed for it" : "");
}

}  // namespace

std::string figures_text(const nlohmann::json& figures) {
  using output::field_text;
  const auto number = [&](const char* name) { return figures.value(name, std::uint64_t{0}); };
  const auto time_of = [&](const char* name) { return to_milliseconds(std::chrono::microseconds{number(name)}); };
  const std::string role = field_text(figures, "role");
  std::string text = field_text(figures, "name");
  text += (text.empty() ? "(" : " (") + field_text(figures, "id").substr(0, 8) + "), " +
          (role == "none" ? "no replica" : role) + (figures.value("slow", false) ? ", slow: " : ": ");
  text += figures.contains("lag") ? "lag " + field_text(figures, "lag") + (number("lag") == 1 ? " record" : " records")
                                  : "no metrics (no answer in time, or an older release)";
  if (number("delay_us") != 0) text += ", " + time_of("delay_us") + " behind";
  if (number("sync_us") != 0) text += ", sync " + time_of("sync_us");
  if (number("disk_bytes") != 0) text += ", " + to_size_text(number("disk_bytes")) + " on disk";
  if (figures.contains("state_machine")) text += ", state machine " + field_text(figures, "state_machine");
  return text;
}

std::string writes_text(const nlohmann::json& status) {
  const std::string why = status.value("write_remark", "");
  if (!why.empty()) return "not served: " + why;
  for (const nlohmann::json& one : status.value("figures", nlohmann::json::array())) {
    const std::string role = output::field_text(one, "role");
    if (one.value("disk_blocked", false) && role != "none" && role != "learner")
      return "limited: the disk of " + output::field_text(one, "name") + " is full or hangs, so no data can be added";
  }
  return "served";
}

std::string copy_progress(const nlohmann::json& replica) {
  const auto received = replica.value("objects_received", std::uint64_t{0});
  std::string text = received == 0 ? "" : ", " + std::to_string(received) + " keys copied so far";
  if (const int percent = replica.value("copied_percent", 0); percent != 0)
    text += " (" + std::to_string(percent) + " %" + copy_outlook(replica) + ")";
  for (const nlohmann::json& one : replica.value("learners", nlohmann::json::array())) {
    if (!one.value("connected", false)) continue;
    text += one.value("has_checkpoint", false)
                ? "; a learner lacks " + std::to_string(one.value("lag", std::uint64_t{0})) + " writes"
                : "; a learner has " + std::to_string(one.value("copied_percent", 0)) + " % of the data";
    text += copy_outlook(one);
  }
  return text;
}

}  // namespace tool
