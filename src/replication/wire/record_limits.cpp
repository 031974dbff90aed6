#include "replication/wire/record_limits.hpp"

#include "artillery/replication/transaction.hpp"
#include "replication/model/reserved.hpp"
#include "replication/model/short_deadlines.hpp"
#include "replication/wire/message.hpp"

namespace artillery::replication {
namespace {

bool takes_outcome(std::size_t effects_taken, const bytes& outcome) noexcept {
  constexpr std::size_t outcome_of_older_max = std::size_t{32} << 10U;
  return effects_taken >= effects_max || outcome.size() <= outcome_of_older_max;
}

}  // namespace

std::size_t effects_of_version(std::uint8_t speaks) noexcept {
  if (speaks < stream_version_with_plans) return effects_of_older_max;
  return speaks < stream_version_with_large_records ? effects_of_version_5_max : effects_max;
}

void drop_large_outcomes(std::size_t effects_taken, session_row& of) noexcept {
  for (answered& each : of.kept) {
    if (effects_taken <= effects_of_older_max || !takes_outcome(effects_taken, each.outcome)) each.outcome = {};
  }
}

bool takes_record(std::size_t effects_taken, const record& next) noexcept {
  return effects_in_long_form(next) <= effects_taken && takes_outcome(effects_taken, next.outcome);
}

std::string objection_of_older(std::size_t effects_taken, std::size_t value_size_max, const record& next) {
  if (effects_taken >= effects_max) return {};
  std::size_t size = 0;
  for (const object_effect& each : next.effects) {
    if (each.what == object_effect::kind::put && !is_reserved(each.key.text()))
      size += each.key.size() + each.value.size();
  }
  const std::size_t size_max = value_size_max + transaction::extra_bytes_max;
  if (takes_record(effects_taken, next) && size <= size_max) return {};
  return "the chain has a replica of an older release, which takes at most " + std::to_string(effects_taken) +
         " changes in one write, with " + std::to_string(size_max) +
         " bytes; a lifetime counts as a change. Upgrade that replica";
}

}  // namespace artillery::replication
