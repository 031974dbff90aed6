#include "chains/routing/merged_scan.hpp"

#include <algorithm>
#include <cstdint>
#include <numeric>
#include <utility>

#include "base/codec/crc32c.hpp"
#include "base/codec/cursor.hpp"
#include "chains/mutant.hpp"
#include "replication/model/object_walk.hpp"

namespace artillery::chains {

namespace {

using replication::entry;
using replication::query;
using replication::scan_options;

/// A cursor is the last key of a page, after a checksum of that key, the range and the order.
bytes merged_cursor(const bytes& last, const query& whole) {
  std::vector<std::byte> checked;
  detail::writer{checked}
      .put_sized(whole.range.from().view())
      .put_sized(whole.range.to().view())
      .put(static_cast<std::uint8_t>(whole.page.order()));
  std::vector<std::byte> cursor;
  detail::writer{cursor}.put(detail::crc32c(last, detail::crc32c(checked))).put_raw(last);
  return bytes::copy(cursor);
}

/// With keys that are spread at random, a chain seldom has more of one page.
std::size_t generous_share(std::size_t limit, std::size_t chains) noexcept {
  return std::min(limit, 3 * limit / (2 * chains) + 6);
}

/// Returns the last object of a full page. Null if these objects fill none.
const entry* end_of_full_page(const std::vector<entry*>& sorted, std::size_t limit) noexcept {
  std::size_t size = 0;
  for (std::size_t i = 0; i < sorted.size(); ++i) {
    size += sorted[i]->key.size() + (sorted[i]->value ? sorted[i]->value->size() : 0);
    if (i + 1 == limit || size > scan_options::page_bytes_max) return sorted[i];
  }
  return nullptr;
}

}  // namespace

std::optional<merged_scan> merged_scan::begin(const query& whole, std::size_t chains) {
  const bytes& cursor = whole.page.cursor();
  if (cursor.empty()) return merged_scan{whole, whole.range, chains};
  const bytes last = cursor.slice(std::min(cursor.size(), sizeof(std::uint32_t)));
  if (!whole.range.contains(last.text()) || merged_cursor(last, whole) != cursor) return std::nullopt;
  return merged_scan{whole, beyond(whole.range, last, whole.page.order()), chains};
}

merged_scan::merged_scan(const query& whole, replication::key_range rest, std::size_t chains)
    : whole_{whole}, question_{whole}, asked_(chains), pages_(chains) {
  question_.range = std::move(rest);
  question_.page.cursor({}).limit(generous_share(whole.page.limit(), chains));
  std::iota(asked_.begin(), asked_.end(), std::size_t{0});
}

bool merged_scan::is_before(const bytes& one, const bytes& other) const noexcept {
  const bool ascends = whole_.page.order() == replication::key_order::ascending;
  return ascends ? one.text() < other.text() : other.text() < one.text();
}

std::vector<entry*> merged_scan::sorted_objects() {
  std::vector<entry*> all;
  for (replication::objects_result& page : pages_) {
    for (entry& each : page.objects) all.push_back(&each);
  }
  std::ranges::sort(all, [this](const entry* one, const entry* other) { return is_before(one->key, other->key); });
  return all;
}

/// Returns the chains that may have further keys before this object; if it is null, anywhere.
std::vector<std::size_t> merged_scan::chains_with_more(const entry* before) const {
  std::vector<std::size_t> found;
  for (std::size_t chain = 0; chain < pages_.size(); ++chain) {
    const replication::objects_result& page = pages_[chain];
    if (page.cursor.empty() || page.objects.empty()) continue;
    if (before == nullptr || is_before(page.objects.back().key, before->key)) found.push_back(chain);
  }
  return found;
}

std::optional<replication::query_result> merged_scan::take(std::vector<replication::query_result> answers) {
  for (std::size_t i = 0; i < answers.size(); ++i) {
    if (answers[i].refusal) return std::move(answers[i]);
    pages_[asked_[i]] = std::move(answers[i].found);
  }
  const std::vector<entry*> sorted = sorted_objects();
  const entry* last = end_of_full_page(sorted, whole_.page.limit());
  const bool may_ask_again = question_.page.limit() < whole_.page.limit();
  for (const std::size_t chain : chains_with_more(last)) {
    const std::vector<entry>& known = pages_[chain].objects;
    if (may_ask_again && known.size() == question_.page.limit()) continue;
    // It returns no more now, and may have any later key. So the page ends with its last one.
    if ((last == nullptr || is_before(known.back().key, last->key)) && !mutant(chains_mutation::merges_past_page))
      last = &known.back();
  }
  asked_ = chains_with_more(last);
  if (may_ask_again && !asked_.empty()) {
    question_.page.limit(whole_.page.limit());
    return std::nullopt;
  }

  replication::query_result merged;
  const bool has_more = !chains_with_more(nullptr).empty() || (last != nullptr && last != sorted.back());
  merged.found.committed = std::ranges::all_of(pages_, &replication::objects_result::committed);
  for (entry* each : sorted) {
    merged.found.objects.push_back(std::move(*each));
    if (each == last) break;
  }
  if (has_more) merged.found.cursor = merged_cursor(merged.found.objects.back().key, whole_);
  return merged;
}

}  // namespace artillery::chains
