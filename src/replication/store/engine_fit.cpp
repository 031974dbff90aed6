#include "replication/store/engine_fit.hpp"

#include <algorithm>

#include "replication/chain/branch_history.hpp"
#include "replication/model/appends.hpp"
#include "replication/views/epoch_layout.hpp"

namespace artillery::replication {

engine_fit fit_of_engine(const version& in_engine, const restored& found) {
  const version last = found.records.empty() ? found.base : found.records.back().version();
  const bool needs_engine = found.in_engine && found.base.seq != 0;
  if (in_engine.seq == 0) return needs_engine ? engine_fit::damaged : engine_fit::rebuilt;
  if (last.seq == 0) return engine_fit::without_log;
  const auto is_newest = [&in_engine](const record& each) { return each.version() == in_engine; };
  if (in_engine == found.base || std::ranges::any_of(found.records, is_newest)) return engine_fit::continues;
  if (is_epoch_of_restored(found.epoch)) return engine_fit::foreign;
  if (needs_engine || in_engine.seq > last.seq) return engine_fit::damaged;
  // The replica may have run without its engine for a while.
  return branch_history{found.branches}.has_committed(in_engine, found.base) ? engine_fit::rebuilt
                                                                             : engine_fit::foreign;
}

bool needs_load(engine_fit fit, const restored& found) noexcept {
  if (found.in_engine || (fit != engine_fit::rebuilt && fit != engine_fit::continues)) return false;
  // An append needs the former value of its object, and the engine may already have a later one.
  return (fit == engine_fit::rebuilt && found.base.seq != 0) || std::ranges::any_of(found.records, has_appends);
}

}  // namespace artillery::replication
