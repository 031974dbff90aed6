#include "membership/swim/duplicate_names.hpp"

#include <iterator>

#include "membership/swim/roster.hpp"

namespace artillery::membership {

std::vector<const member_row*> duplicate_names::on_joined(const member_row& row, const step_context& step) {
  // Earlier acks under this name may be from processes that have crashed before this member started.
  std::erase_if(open_, [&](const auto& each) {
    const member_row* known = step.members.find(each.first);
    return known == nullptr || (each.second.has_answered && known->facts->name == row.facts->name);
  });
  if (row.facts->name == step.self.published().name) {
    open_[row.key] = {.namesake = step.self.id()};
    return {&row};
  }
  const member_row* namesake = step.members.namesake_of(row);
  if (namesake == nullptr) return {};
  open_[row.key] = {};
  return {&row, namesake};
}

void duplicate_names::on_ack(const node_id& from, std::uint32_t addressee, const step_context& step) {
  const member_row* acking = open_.empty() ? nullptr : step.members.find(from);
  if (acking == nullptr || acking->tag() != addressee || !acking->present()) return;
  const auto settles = [&](const member_row* row, evidence& known) {
    if (row == nullptr || !row->present()) return true;
    if (row->facts->name != acking->facts->name) return false;
    if (row == acking) known.has_answered = true;
    if (known.namesake == step.self.id()) {
      if (known.has_answered) report_conflict(step.self.snapshot(), to_member(*row), step);
      return known.has_answered;
    }
    if (row != acking) known.namesake = from;
    const member_row* other = step.members.find(known.namesake);
    if (!known.has_answered || other == nullptr || !other->present()) return step.members.namesake_of(*row) == nullptr;
    report_conflict(to_member(*other), to_member(*row), step);
    return true;
  };
  for (auto each = open_.begin(); each != open_.end();)
    each = settles(step.members.find(each->first), each->second) ? open_.erase(each) : std::next(each);
}

void duplicate_names::hash(detail::state_hash& into) const {
  for (const auto& [id, known] : open_) into.add(id).add(known.has_answered).add(known.namesake);
}

}  // namespace artillery::membership
