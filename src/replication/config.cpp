// The rules for the configurations of a replica and a client.
#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>

#include "artillery/replication/types.hpp"
#include "replication/wire/message.hpp"

namespace artillery::replication {
namespace {

/// Checks fields, and keeps the first problem.
class field_checker {
public:
  void refuse(std::string_view field, const std::string& value, const std::string& expected) {
    if (problem_.empty()) problem_ = std::string{field} + " is " + value + "; " + expected;
  }
  void positive(std::string_view field, std::size_t value) {
    if (value == 0) refuse(field, "0", "it must be at least 1");
  }
  void positive(std::string_view field, duration value) {
    if (value <= duration{0}) refuse(field, with_unit(value), "it must be above 0");
  }
  void one_to(std::size_t most, std::string_view field, std::size_t value) {
    if (value == 0 || value > most)
      refuse(field, std::to_string(value), "1 to " + std::to_string(most) + " are allowed");
  }
  /// Checks the fields `<name>_min` and `<name>_max`.
  void pauses(const std::string& name, duration least, duration most) {
    positive(name + "_min", least);
    if (most < least)
      refuse(name + "_max", with_unit(most), "it must be at least " + name + "_min, " + with_unit(least));
  }

  [[nodiscard]] const std::string& problem() const noexcept { return problem_; }
  static std::string with_unit(std::chrono::nanoseconds value) {
    const auto whole = std::chrono::duration_cast<std::chrono::milliseconds>(value);
    return whole == value ? std::to_string(whole.count()) + " ms" : std::to_string(value.count()) + " ns";
  }

private:
  std::string problem_;
};

}  // namespace

std::string replica_config::validate() const {
  field_checker fields;
  fields.one_to(255, "length of cluster", cluster.size());
  if (self.node.is_none()) fields.refuse("self.node", "none", "expected the id of this node");
  fields.one_to(value_size_limit, "value_size_max", value_size_max);
  fields.positive("results_per_session_max", results_per_session_max);
  fields.positive("sessions_max", sessions_max);
  fields.positive("waiting_reads_max", waiting_reads_max);
  fields.positive("answer_bytes_max", answer_bytes_max);
  fields.positive("clients_max", clients_max);
  fields.positive("link_bytes_max", link_bytes_max);
  fields.positive("silence_max", silence_max);
  fields.positive("client_silence_max", client_silence_max);
  fields.positive("failed_after", failed_after);
  fields.positive("authority_timeout", authority_timeout);
  fields.positive("beat_min", beat_min);
  fields.positive("freeze_max", freeze_max);
  fields.positive("backlog_bytes_max", backlog_bytes_max);
  fields.positive("stopped_after", stopped_after);
  if (ack_delay_max < duration{0} || ack_delay_max > std::chrono::seconds{1})
    fields.refuse("ack_delay_max", field_checker::with_unit(ack_delay_max), "0 to 1000 ms are allowed");
  fields.positive("watches_max", watches_max);
  fields.positive("command_steps_max", command_steps_max);
  fields.pauses("reconnect", reconnect_min, reconnect_max);
  fields.pauses("readmit", readmit_min, readmit_max);
  return fields.problem();
}

std::string client_config::validate() const {
  field_checker fields;
  fields.positive("length of cluster", cluster.size());
  fields.one_to(view_replicas_max, "number of replicas", replicas.size());
  for (const endpoint& each : replicas) {
    if (each.is_none()) fields.refuse("an endpoint in replicas", to_string(each), "expected an address with a port");
  }
  fields.positive("value_size_max", value_size_max);
  fields.positive("writes_in_flight_max", writes_in_flight_max);
  fields.positive("write_bytes_in_flight_max", write_bytes_in_flight_max);
  fields.positive("reads_in_flight_max", reads_in_flight_max);
  fields.positive("queue_max", queue_max);
  fields.positive("attempt_timeout", attempt_timeout);
  fields.positive("silence_max", silence_max);
  fields.pauses("retry", retry_min, retry_max);
  fields.pauses("reconnect", reconnect_min, reconnect_max);
  return fields.problem();
}

}  // namespace artillery::replication
