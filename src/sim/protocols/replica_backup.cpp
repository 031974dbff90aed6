#include "sim/protocols/replica_backup.hpp"

#include <optional>
#include <variant>

#include "base/assert.hpp"
#include "replication/storage/replay.hpp"

namespace artillery::sim {

using namespace replication;

namespace {

/// All records of a backup are committed.
restored_backup restore(const std::vector<kept_item>& items) {
  restored_backup whole;
  replay reads{whole.objects};
  for (const kept_item& each : items) reads.add(each);
  whole.last = reads.last();
  reads.add(kept_committed{whole.last.seq});
  const auto found = reads.finish();
  ARTILLERY_INVARIANT(found && found->records.empty());
  return whole;
}

}  // namespace

void replica_backup::take(const kept_item& what) {
  items_.push_back(what);
  if (std::holds_alternative<kept_part>(what)) takes_more_ = true;
  if (!std::holds_alternative<kept_copied>(what)) return;
  is_over_ = true;
  done_(restore(items_));
}

}  // namespace artillery::sim
