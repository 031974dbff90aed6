#pragma once

#include <cstddef>

#include "replication/wire/record.hpp"

// The terms of an object are a reserved object. If they are only a deadline, an effect can carry that instead
// (`object_effect::deadline`), and a `direct_store` keeps it with the object. This short form halves the work for an
// object that expires. Disks, backups, other stores and older releases get the long form, which means the same.

namespace artillery::replication {

/// Returns the number of effects in the long form.
[[nodiscard]] inline std::size_t effects_in_long_form(const record& of) noexcept {
  std::size_t count = of.effects.size();
  for (const object_effect& each : of.effects) count += each.deadline ? 1U : 0U;
  return count;
}

[[nodiscard]] inline bool has_short_deadlines(const record& of) noexcept {
  return effects_in_long_form(of) != of.effects.size();
}

/// Returns the record with an effect on the terms behind each effect that had a deadline.
[[nodiscard]] record in_long_form(record next);

}  // namespace artillery::replication
