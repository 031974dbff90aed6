#include "membership/maps/entry_list.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/codec/crc32c.hpp"
#include "base/random.hpp"

namespace artillery::membership {

namespace {

constexpr std::size_t chunk_entries_max = 128;

std::size_t size_of_entry(const map_entry& entry) noexcept {
  return entry.key.size() + (entry.value ? entry.value->size() : 0);
}

/// This is part of the protocol, and of the file of a map.
std::uint64_t checksum_of(const map_entry& entry) noexcept {
  if (!entry.value) return 0;
  const std::uint64_t both = std::uint64_t{detail::crc32c(entry.key)} << 32U | detail::crc32c(*entry.value);
  return detail::mix64(detail::mix64(both) ^ entry.version);
}

}  // namespace

void entry_list::merge(std::span<const map_entry> entries) {
  chunks before = std::exchange(chunks_, {});
  chunks_.reserve(before.size());
  for (auto& each : before) {
    const bool is_last = &each == &before.back();
    std::size_t count = 0;
    while (count < entries.size() && (is_last || entries[count].key <= each->entries.back().key)) ++count;
    if (count == 0) {
      chunks_.push_back(std::move(each));
    } else {
      append_merged(each->entries, entries.first(count));
    }
    entries = entries.subspan(count);
  }
  append_merged({}, entries);
  next_expiry_ = no_expiry;
  for (const auto& each : chunks_) next_expiry_ = std::min(next_expiry_, each->next_expiry);
}

void entry_list::append_merged(std::span<const map_entry> old, std::span<const map_entry> fresh) {
  std::vector<map_entry> merged;
  merged.reserve(old.size() + fresh.size());
  auto kept = old.begin();
  for (const map_entry& each : fresh) {
    while (kept != old.end() && kept->key < each.key) merged.push_back(*kept++);
    if (kept != old.end() && kept->key == each.key) {
      amount& less = kept->value ? live_ : tombstones_;
      less = {less.count - 1, less.size - size_of_entry(*kept)};
      checksum_ ^= checksum_of(*kept++);
    }
    amount& more = each.value ? live_ : tombstones_;
    more = {more.count + 1, more.size + size_of_entry(each)};
    checksum_ ^= checksum_of(each);
    merged.push_back(each);
  }
  merged.insert(merged.end(), kept, old.end());
  append(std::move(merged));
}

/// Divides the entries evenly among as few chunks as possible.
void entry_list::append(std::vector<map_entry> entries) {
  std::span rest{entries};
  for (std::size_t parts = (rest.size() + chunk_entries_max - 1) / chunk_entries_max; parts > 0; --parts) {
    const auto part = rest.first(rest.size() / parts);
    rest = rest.subspan(part.size());
    chunk next{{std::make_move_iterator(part.begin()), std::make_move_iterator(part.end())}};
    for (const map_entry& each : next.entries) {
      next.newest = std::max(next.newest, each.version);
      next.next_expiry = std::min(next.next_expiry, each.expiry);
    }
    chunks_.push_back(std::make_shared<const chunk>(std::move(next)));
  }
}

std::uint64_t entry_list::collect(std::size_t kept) {
  if (tombstones_.count <= kept) return 0;
  std::vector<map_entry> all = above(0, SIZE_MAX).value();
  std::vector<std::uint64_t> versions;
  for (const map_entry& each : all) {
    if (!each.value) versions.push_back(each.version);
  }
  std::ranges::sort(versions);
  const std::uint64_t newest = versions[versions.size() - kept - 1];
  std::erase_if(all, [&](const map_entry& each) {
    if (each.value || each.version > newest) return false;
    tombstones_ = {tombstones_.count - 1, tombstones_.size - each.key.size()};
    return true;
  });
  chunks_.clear();
  append(std::move(all));
  return newest;
}

/// Returns the first chunk with this key or a later one.
entry_list::chunks::const_iterator entry_list::chunk_from(std::string_view key) const noexcept {
  return std::ranges::partition_point(chunks_,
                                      [key](const auto& each) { return each->entries.back().key.text() < key; });
}

const map_entry* entry_list::find(std::string_view key) const noexcept {
  const auto in = chunk_from(key);
  if (in == chunks_.end()) return nullptr;
  const auto found =
      std::ranges::partition_point((*in)->entries, [key](const auto& each) { return each.key.text() < key; });
  return found->key.text() == key ? &*found : nullptr;
}

std::optional<std::vector<map_entry>> entry_list::above(std::uint64_t version, std::size_t size_max) const {
  std::vector<map_entry> found;
  std::size_t size = 0;
  for (const auto& part : chunks_) {
    if (part->newest <= version) continue;
    for (const map_entry& each : part->entries) {
      if (each.version <= version) continue;
      size += encoded_size_max(each);
      if (size > size_max) return std::nullopt;
      found.push_back(each);
    }
  }
  return found;
}

std::vector<map_entry> entry_list::expired(time_point now) const {
  std::vector<map_entry> found;
  for (const auto& part : chunks_) {
    if (part->next_expiry > now) continue;
    std::ranges::copy_if(part->entries, std::back_inserter(found),
                         [now](const auto& each) { return each.expiry <= now; });
  }
  return found;
}

/// Returns the live entries with this prefix, except those in chunks that `other` has, too.
std::vector<const map_entry*> entry_list::unshared(const entry_list& other, std::string_view prefix) const {
  std::vector<const map_entry*> found;
  auto theirs = other.chunk_from(prefix);
  for (auto ours = chunk_from(prefix); ours != chunks_.end(); ++ours) {
    const bytes& first = (*ours)->entries.front().key;
    if (first.text().substr(0, prefix.size()) > prefix) break;
    while (theirs != other.chunks_.end() && (*theirs)->entries.front().key < first) ++theirs;
    if (theirs != other.chunks_.end() && *theirs == *ours) continue;
    for (const map_entry& each : (*ours)->entries) {
      if (each.value && each.key.text().starts_with(prefix)) found.push_back(&each);
    }
  }
  return found;
}

std::vector<map_change> entry_list::changes_since(const entry_list& earlier, std::string_view prefix) const {
  const std::vector<const map_entry*> before = earlier.unshared(*this, prefix);
  auto old = before.begin();
  std::vector<map_change> changes;
  for (const map_entry* each : unshared(earlier, prefix)) {
    for (; old != before.end() && (*old)->key < each->key; ++old) changes.push_back({std::string{(*old)->key.text()}});
    const bool existed = old != before.end() && (*old)->key == each->key;
    if (!existed || (*old)->value != each->value) changes.push_back({std::string{each->key.text()}, each->value});
    if (existed) ++old;
  }
  for (; old != before.end(); ++old) changes.push_back({std::string{(*old)->key.text()}});
  return changes;
}

}  // namespace artillery::membership
