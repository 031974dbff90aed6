#include "replication/chain/versions.hpp"

#include <algorithm>
#include <cstddef>

#include "replication/mutant.hpp"

namespace artillery::replication {

bool dirty_objects::pending_records::drop_oldest() {
  if (dropped_ == later_.size()) return false;
  oldest_ = later_[dropped_++];
  if (2 * dropped_ > later_.size()) {
    later_.erase(later_.begin(), later_.begin() + static_cast<std::ptrdiff_t>(dropped_));
    dropped_ = 0;
  }
  return true;
}

std::size_t dirty_objects::pending_records::count_up_to(std::uint64_t watermark) const noexcept {
  if (oldest_.seq > watermark) return 0;
  const auto first = later_.begin() + static_cast<std::ptrdiff_t>(dropped_);
  const auto above = std::upper_bound(first, later_.end(), watermark,
                                      [](std::uint64_t wanted, const pending& p) { return wanted < p.seq; });
  return 1 + static_cast<std::size_t>(above - first);
}

void dirty_objects::index_queued() {
  while (!queued_.empty()) {
    queued_object next = queued_.take_front();
    const std::uint64_t hash = hash_(next.key.text());
    table_.insert({.key = {std::move(next.key), hash}, .records = pending_records{next.record}});
  }
}

dirty_objects::row* dirty_objects::find(const bytes& key) {
  index_queued();
  return table_.find(named(key));
}

void dirty_objects::add(const bytes& key, std::uint64_t seq, time_point arrived) {
  index_queued();
  const pending next{seq, arrived};
  const name wanted = named(key);
  if (row* found = table_.find(wanted)) {
    found->key.text = key;  // the former one keeps the frame of its record alive
    return found->records.add(next);
  }
  table_.insert({.key = {key, wanted.hash}, .records = pending_records{next}});
}

void dirty_objects::commit(const bytes& key, std::uint64_t seq) {
  if (row* found = find(key)) drop_up_to(*found, seq);
}

bool dirty_objects::commit_newest(const bytes& key, std::uint64_t seq, std::uint64_t watermark) {
  const bool is_queued = !queued_.empty() && queued_.front().record.seq <= seq;
  if (is_queued && queued_.front().record.seq == seq && queued_.front().key == key) {
    queued_.take_front();
    return true;
  }
  row* found = is_queued ? find(key) : table_.find(named(key));
  const std::size_t count = found == nullptr ? 0 : found->records.count_up_to(watermark);
  if (count == 0 || found->records[count - 1].seq != seq) return false;
  drop_up_to(*found, seq);
  return true;
}

void dirty_objects::drop_up_to(row& from, std::uint64_t seq) {
  while (from.records[0].seq <= seq) {
    if (from.records.drop_oldest()) continue;
    table_.erase(from.key);
    return;
  }
}

std::size_t dirty_objects::count(const bytes& key) {
  const row* found = find(key);
  return found == nullptr ? 0 : found->records.size();
}

std::optional<time_point> dirty_objects::since(const bytes& key) {
  const row* found = find(key);
  if (found == nullptr) return std::nullopt;
  return found->records[mutant(mutation::bound_from_newest_record) ? found->records.size() - 1 : 0].arrived;
}

void dirty_objects::hash(detail::state_hash& into, time_point now) const {
  into.add(size());
  for (std::size_t i = 0; i < queued_.size(); ++i)
    into.add(queued_[i].key.view()).add(queued_[i].record.seq).add(queued_[i].record.arrived, now);
  for (const row& r : table_) {
    into.add(r.key.text.view()).add(r.records.size());
    for (std::size_t i = 0; i < r.records.size(); ++i) into.add(r.records[i].seq).add(r.records[i].arrived, now);
  }
}

}  // namespace artillery::replication
