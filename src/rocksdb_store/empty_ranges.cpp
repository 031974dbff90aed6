#include "rocksdb_store/empty_ranges.hpp"

#include <algorithm>
#include <iterator>
#include <new>
#include <utility>

#include "replication/model/object_walk.hpp"

namespace artillery::replication {
namespace {

/// Number of keys that one scan records. Past it, the scan adds no range.
constexpr std::size_t written_keys_max = 65'536;
/// Number of pieces that are kept when one write splits a range.
constexpr std::size_t pieces_max = 8;

/// The shorter the common prefix of its ends, the more keys a range can have.
std::ptrdiff_t common_prefix_size(const key_range& range) {
  const std::string_view from = range.from().text();
  return std::ranges::mismatch(from, range.to().text()).in1 - from.begin();
}

}  // namespace

empty_ranges::writing::writing(empty_ranges& of, std::vector<bytes> keys) : of_{of} {
  if (!std::is_sorted(keys.begin(), keys.end())) std::sort(keys.begin(), keys.end());
  const std::lock_guard lock{of_.mutex_};
  of_.cut_out(keys);
  of_.in_flight_ = std::move(keys);
}

empty_ranges::writing::~writing() {
  const std::lock_guard lock{of_.mutex_};
  for (scanning* const scan : of_.scans_) {
    scan->has_missed_writes_ |= scan->written_.size() + of_.in_flight_.size() > written_keys_max;
    if (scan->has_missed_writes_) continue;
    try {
      scan->written_.insert(scan->written_.end(), of_.in_flight_.begin(), of_.in_flight_.end());
    } catch (const std::bad_alloc&) {
      scan->has_missed_writes_ = true;
    }
  }
  of_.in_flight_.clear();
}

empty_ranges::scanning::scanning(empty_ranges& of) : of_{of} {
  const std::lock_guard lock{of_.mutex_};
  of_.scans_.push_back(this);
}

empty_ranges::scanning::~scanning() {
  const std::lock_guard lock{of_.mutex_};
  std::erase(of_.scans_, this);
}

std::optional<key_range> empty_ranges::scanning::first_in(const key_range& range, key_order order,
                                                          std::uint64_t state) const {
  const std::lock_guard lock{of_.mutex_};
  auto begin = of_.first_ending_after(range.from());
  auto end = range.to().empty() ? of_.ranges_.end() : of_.ranges_.lower_bound(range.to());
  while (begin != end) {
    const auto next = order == key_order::ascending ? begin++ : --end;
    if (next->second.since <= state) return key_range{next->first, next->second.to};
  }
  return std::nullopt;
}

void empty_ranges::scanning::found_empty(const key_range& range, std::uint64_t state) {
  const std::lock_guard lock{of_.mutex_};
  if (has_missed_writes_ || is_empty(range)) return;
  std::sort(written_.begin(), written_.end());
  try {
    of_.add({range.from().compact(), range.to().compact()}, state);
    of_.cut_out(written_);
    of_.cut_out(of_.in_flight_);
  } catch (const std::bad_alloc&) {
    of_.ranges_.clear();  // one of them may still contain a written key
  }
}

empty_ranges::table::iterator empty_ranges::first_ending_after(const bytes& key) {
  const auto after = ranges_.upper_bound(key);
  if (after == ranges_.begin()) return after;
  const auto before = std::prev(after);
  return before->second.to.empty() || key < before->second.to ? before : after;
}

/// Merges the range with those that it overlaps.
void empty_ranges::add(key_range range, std::uint64_t since) {
  auto each = first_ending_after(range.from());
  for (; each != ranges_.end() && (range.to().empty() || each->first < range.to()); each = ranges_.erase(each)) {
    const bool is_endless = range.to().empty() || each->second.to.empty();
    range = {std::min(range.from(), each->first), is_endless ? bytes{} : std::max(range.to(), each->second.to)};
    since = std::max(since, each->second.since);
  }
  ranges_.emplace(range.from(), extent{range.to(), since});
}

void empty_ranges::cut_out(const std::vector<bytes>& sorted_keys) {
  for (auto key = sorted_keys.begin(); key != sorted_keys.end();) {
    const auto hit = first_ending_after(*key);
    if (hit == ranges_.end()) break;
    if (*key < hit->first) {
      key = std::lower_bound(key, sorted_keys.end(), hit->first);
      continue;
    }
    const key_range whole{hit->first, hit->second.to};
    const std::uint64_t since = hit->second.since;
    ranges_.erase(hit);
    std::vector<key_range> pieces;
    key_range rest = whole;
    for (; key != sorted_keys.end() && whole.contains(key->text()); ++key) {
      if (rest.from() < *key) pieces.emplace_back(rest.from(), *key);
      rest = beyond(whole, *key, key_order::ascending);
    }
    if (!is_empty(rest)) pieces.push_back(rest);
    const auto kept = pieces.begin() + static_cast<std::ptrdiff_t>(std::min(pieces.size(), pieces_max));
    std::ranges::nth_element(pieces, kept, {}, common_prefix_size);
    for (auto piece = pieces.begin(); piece != kept; ++piece)
      ranges_.emplace(piece->from().compact(), extent{piece->to().compact(), since});
  }
  forget_old();
}

void empty_ranges::forget_old() {
  if (ranges_.size() <= ranges_max) return;
  std::vector<table::iterator> all;
  for (auto each = ranges_.begin(); each != ranges_.end(); ++each) all.push_back(each);
  const auto kept = all.end() - ranges_max / 2;
  std::ranges::nth_element(all, kept, {}, [](table::iterator each) { return each->second.since; });
  for (auto each = all.begin(); each != kept; ++each) ranges_.erase(*each);
}

}  // namespace artillery::replication
