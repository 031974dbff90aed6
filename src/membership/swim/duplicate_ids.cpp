#include "membership/swim/duplicate_ids.hpp"

#include <utility>

namespace artillery::membership {
namespace {

/// Time after which other members report the conflict again, if one of the processes was replaced meanwhile.
constexpr duration told_again_after = std::chrono::minutes{10};

void report_twin(member known, std::uint64_t boot, const endpoint& address, const step_context& step) {
  member other = known;
  other.at = address;
  other.boot = boot;
  report_conflict(std::move(known), std::move(other), step);
}

}  // namespace

std::optional<check> twin_of_restarted(const member_row& row, const claim& heard) {
  if (!row.present() || heard.facts == nullptr || heard.facts->at == row.facts->at) return {};
  return twin_check(row.key, row.standing.boot, row.at());
}

std::optional<check> twin_of_sender(const claim& heard, const step_context& step) {
  const endpoint& from = heard.facts->at;
  if (heard.about == step.self.id()) {
    if (heard.boot >= step.self.boot() || from == step.self.address()) return {};
  } else {
    const member_row* row = step.members.find(heard.about);
    const bool is_other = row != nullptr && row->present() && heard.boot < row->standing.boot && row->facts->at != from;
    if (!is_other || row->twin == heard.boot) return {};
  }
  return twin_check(heard.about, heard.boot, from);
}

std::optional<check> confirm_twin(const check& found, member_table& members, const step_context& step) {
  if (found.target == step.self.id()) {
    report_twin(step.self.snapshot(), found.twin, found.at, step);
    return {};
  }
  member_row* row = members.find(found.target);
  if (row == nullptr || !row->present() || row->twin == found.twin || row->standing.boot == found.twin) return {};
  if (found.twin_at.is_none()) {
    if (row->at() == found.at) return {};  // it is the same process, which now has another boot
    // The known process may have ended, and have been replaced by the one that has answered. So the known one must
    // answer, too.
    check known = member_check(*row);
    known.twin = found.twin;
    known.twin_at = found.at;
    return known;
  }
  row->twin = found.twin;
  // Two processes of commit 27cdf93 overrule each other again and again, each time with another boot.
  if (row->twin_told_at && step.now - *row->twin_told_at < told_again_after) return {};
  row->twin_told_at = step.now;
  report_twin(to_member(*row), found.twin, found.twin_at, step);
  return {};
}

}  // namespace artillery::membership
