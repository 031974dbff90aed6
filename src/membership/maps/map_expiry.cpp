#include "membership/maps/map_expiry.hpp"

#include <algorithm>

#include "membership/maps/map_mutant.hpp"

namespace artillery::membership {

bool shares_expiry_with(const member_row* row, const step_context& step) noexcept {
  return row != nullptr &&
         std::min(row->facts->version_newest, step.self.published().version_newest) >= messages_version_with_expiry;
}

void export_expiries(map_message& message, const step_context& step) noexcept {
  if (mutant(map_mutation::sends_clock_times)) return;
  for (map_delta& each : message.deltas) shift_expiries(each, -step.now.time_since_epoch());
}

void import_expiries(map_message& message, time_point arrival, bool may_be_old, const step_context& step) noexcept {
  const auto mark_if_stripped = [&](map_head& head) {
    if (message.has_expiries || mutant(map_mutation::trusts_older_relays)) return;
    if (shares_expiry_with(step.members.find(short_name{head.owner}), step)) head.untimed = head.stamp.version;
  };
  for (map_head& each : message.offers) mark_if_stripped(each);
  for (map_delta& each : message.deltas) {
    mark_if_stripped(each.head);
    shift_expiries(each, arrival.time_since_epoch());
    if (may_be_old && std::ranges::any_of(each.entries, &map_entry::expires))
      each.head.untimed = std::max(each.head.untimed, each.head.stamp.version - each.from);
  }
}

}  // namespace artillery::membership
