#include "replication/machines/journal.hpp"

#include <algorithm>
#include <exception>
#include <limits>
#include <optional>
#include <system_error>
#include <tuple>
#include <utility>

#include "artillery/error.hpp"
#include "replication/machines/file_format.hpp"

namespace artillery::replication::machines {

namespace {

constexpr const char* unfinished_journal_name = "journal.new";
constexpr std::uint64_t journal_segment_size_min = 512;
constexpr std::uint64_t journal_segment_size_max = std::uint64_t{64} << 20U;
constexpr std::size_t journal_cursors_max = 256;

/// Returns a prefix that no file has yet.
std::string free_aside_prefix(files& folder) {
  const std::vector<std::string> names = folder.names();
  for (std::size_t number = 1;; ++number) {
    std::string prefix = "damaged-" + std::to_string(number) + '-';
    if (std::none_of(names.begin(), names.end(), [&](const std::string& each) { return each.starts_with(prefix); }))
      return prefix;
  }
}

void expect_file_size(files& folder, const std::string& name, std::uint64_t size) {
  if (folder.size(name) == size) return;
  throw job_failure{errc::foreign_data,
                    folder.path_of(name) + " was changed or deleted by another program. Restart this node"};
}

/// Returns the name of the copy.
std::string copy_segment_aside(files& folder, const journal_segment& damaged) {
  std::uint64_t offset = 0;
  do {
    folder.append(unfinished_journal_name, read_file_part(folder, damaged.name(), offset, unsynced_bytes_max));
    folder.sync(unfinished_journal_name);
    offset += unsynced_bytes_max;
  } while (offset < damaged.size);
  std::string copy = free_aside_prefix(folder) + damaged.name();
  folder.rename(unfinished_journal_name, copy);
  return copy;
}

}  // namespace

// --- opening ---

std::string journal::open() {
  *this = journal{*folder_, kept_bytes_};
  std::vector<journal_segment> found;
  for (const std::string& name : folder_->names()) {
    if (name == unfinished_journal_name) leftovers_.push_back(name);
    if (const auto each = journal_segment::from_name(name)) found.push_back(*each);
  }
  std::sort(found.begin(), found.end(), [](const journal_segment& a, const journal_segment& b) {
    return std::tie(a.generation, a.first) < std::tie(b.generation, b.first);
  });
  for (const journal_segment& each : found) {
    if (each.generation == found.back().generation) {
      older_bytes_ = size();
      segments_.push_back({each.generation, each.first, folder_->size(each.name())});
    } else {
      leftovers_.push_back(each.name());
    }
  }
  if (!segments_.empty()) return open_newest();
  remove_leftovers();
  return {};
}

std::string journal::open_newest() {
  journal_segment& newest = segments_.back();
  last_.index = newest.first - 1;
  const std::optional<position> before = read_file_header(*folder_, newest.name(), journal_magic);
  remove_leftovers();  // only now, since a newer format may need them
  const bool has_header = before && before->index == last_.index;
  if (has_header) last_ = *before;
  journal_scan scan{*folder_, newest, file_header_size};
  while (const std::optional<batch> next = scan.next(last_)) last_ = next->last;
  folder_->sync(newest.name());
  synced_ = last_.index;
  if (!has_header) return continue_before_damage(0);
  if (scan.finds_later_mark()) return continue_before_damage(scan.offset());
  if (scan.offset() < newest.size) {
    newest.size = scan.offset();
    folder_->truncate(newest.name(), newest.size);
    folder_->sync(newest.name());
  }
  if (!scan.is_marked()) write_mark();
  return {};
}

/// The segment stays in use, since the window or another node can supply the entries after the damage.
std::string journal::continue_before_damage(std::uint64_t offset) {
  const journal_segment damaged = segments_.back();
  const std::string copy = copy_segment_aside(*folder_, damaged);
  // L7: the machine may have applied the lost entries, whose epoch is not known.
  begin_segment(damaged.generation, {last_.log, 0, last_.index});
  if (segments_.back().first == damaged.first) {  // the new file has replaced it
    segments_.erase(segments_.end() - 2);
    older_bytes_ -= damaged.size;
  }
  return folder_->path_of(damaged.name()) + " is damaged at byte " + std::to_string(offset) +
         ". This node fetches the entries after " + std::to_string(last_.index) +
         " again. Check the disk, and delete the copy " + folder_->path_of(copy) + " when the node is complete";
}

// --- writing ---

void journal::append(std::span<const batch> batches, bool syncs) {
  position end = last_;
  for (const batch& each : batches) {
    if (!each.continues(end)) {
      throw job_failure{errc::invalid_argument, "entry " + std::to_string(each.first()) +
                                                    " does not continue the journal, which ends with entry " +
                                                    std::to_string(end.index)};
    }
    end = each.last;
  }
  remove_leftovers();
  if (batches.empty() && synced_ == last_.index) return;
  if (segments_.empty()) begin_segment(1, last_);
  if (!batches.empty() && segments_.back().size >= segment_size() && segments_.back().first <= last_.index) {
    if (synced_ < last_.index) write({}, true);
    begin_segment(segments_.back().generation, last_);
  }
  write(batches, syncs);
}

/// A journal that outgrows `kept_bytes` gets larger files, so that they stay few.
std::uint64_t journal::segment_size() const noexcept {
  return std::clamp(std::max(kept_bytes_ / 8, older_bytes_ / 32), journal_segment_size_min, journal_segment_size_max);
}

void journal::begin_segment(std::uint64_t generation, const position& after) {
  const journal_segment next{generation, after.index + 1, file_header_size};
  remove_leftovers();
  leftovers_ = {unfinished_journal_name, next.name()};
  folder_->append(unfinished_journal_name, encode_file_header(journal_magic, after));
  folder_->sync(unfinished_journal_name);
  folder_->rename(unfinished_journal_name, next.name());
  leftovers_.clear();
  older_bytes_ = size();
  segments_.push_back(next);
  last_ = after;
  synced_ = after.index;
  unsynced_.clear();
  tail_ = tail_state::intact;
}

void journal::write(std::span<const batch> batches, bool syncs) {
  repair_tail();
  journal_segment& newest = segments_.back();
  const std::string name = newest.name();
  const std::size_t before = unsynced_.size();
  const std::uint64_t synced_size = newest.size - before;
  try {
    for (const batch& each : batches) newest.encode(each, synced_size + unsynced_.size(), unsynced_);
    syncs = syncs || unsynced_.size() >= unsynced_bytes_max;
    tail_ = tail_state::too_long;
    if (!batches.empty()) folder_->append(name, bytes_view{unsynced_}.subspan(before));
    if (syncs) {
      tail_ = tail_state::unreliable;
      folder_->sync(name);
      expect_file_size(*folder_, name, synced_size + unsynced_.size());
    }
  } catch (...) {
    unsynced_.resize(before);
    try {
      repair_tail();  // a later process would not know that the sync has failed
    } catch (const std::exception&) {
    }
    throw;
  }
  tail_ = tail_state::intact;
  newest.size = synced_size + unsynced_.size();
  if (!batches.empty()) last_ = batches.back().last;
  if (!syncs) return;
  synced_ = last_.index;
  unsynced_.clear();
  if (unsynced_.capacity() > 2 * unsynced_bytes_max) unsynced_.shrink_to_fit();
  write_mark();
}

/// The mark only tells damage from a torn end. So it needs no sync, and its error does not fail the job.
void journal::write_mark() {
  journal_segment& newest = segments_.back();
  try {
    newest.encode_mark(newest.size, unsynced_);
    folder_->append(newest.name(), unsynced_);
    newest.size += unsynced_.size();
  } catch (const std::exception&) {
    unsynced_.clear();
    tail_ = tail_state::too_long;
  }
}

void journal::repair_tail() {
  const journal_segment& newest = segments_.back();
  if (tail_ == tail_state::too_long) folder_->truncate(newest.name(), newest.size);
  if (tail_ == tail_state::unreliable) {
    folder_->truncate(newest.name(), newest.size - unsynced_.size());
    expect_file_size(*folder_, newest.name(), newest.size - unsynced_.size());
    folder_->append(newest.name(), unsynced_);
  }
  tail_ = tail_state::intact;
}

// --- deleting ---

void journal::trim(std::uint64_t before, std::uint64_t kept_bytes) {
  while (segments_.size() > 1 && segments_[1].first <= before && size() - segments_.front().size >= kept_bytes) {
    leftovers_.push_back(segments_.front().name());
    forget_oldest();
  }
  remove_leftovers();
}

void journal::reset(const position& at) {
  begin_segment(segments_.empty() ? 1 : segments_.back().generation + 1, at);
  cursors_.clear();
  trim(std::numeric_limits<std::uint64_t>::max(), 0);
}

/// Removes the oldest first, so that a crash leaves no gap.
void journal::remove_leftovers() {
  for (const std::string& name : leftovers_) folder_->remove(name);
  leftovers_.clear();
}

void journal::forget_oldest() noexcept {
  older_bytes_ -= segments_.front().size;
  segments_.pop_front();
}

// --- reading ---

std::vector<batch> journal::read(std::uint64_t from, std::size_t bytes_max) {
  std::vector<batch> found;
  if (from < first() || from > last_.index) return found;
  const auto later = std::partition_point(segments_.begin(), segments_.end(),
                                          [from](const journal_segment& each) { return each.first <= from; });
  auto number = static_cast<std::size_t>(later - segments_.begin()) - 1;
  std::size_t bytes_left = std::max<std::size_t>(bytes_max, 1);
  while (bytes_left > 0 && from <= last_.index && read_segment(number, from, bytes_left, found)) {
    from = found.back().last.index + 1;
    ++number;
  }
  // Batches before damage are returned first. The next read reports it.
  if (found.empty()) set_aside_through(number, from);
  return found;
}

/// Returns false at damage.
bool journal::read_segment(std::size_t number, std::uint64_t from, std::size_t& bytes_left, std::vector<batch>& into) {
  const bool is_newest = number + 1 == segments_.size();
  if (is_newest && tail_ == tail_state::unreliable) repair_tail();
  const std::uint64_t last = is_newest ? last_.index : segments_[number + 1].first - 1;
  read_cursor start{segments_[number].first, file_header_size};
  for (const read_cursor& each : cursors_) {
    if (start.index < each.index && each.index <= from) start = each;
  }
  journal_scan scan{*folder_, segments_[number], start.offset};
  position end = into.empty() ? position{last_.log, 0, from - 1} : into.back().last;
  try {
    while (bytes_left > 0 && end.index < last) {
      std::optional<batch> next = scan.next(end);
      if (!next || next->last.index > last) return false;
      end = next->last;
      bytes_left -= std::min(bytes_left, next->encoded.size());
      // The first place serves a reader that uses only a part of the result.
      if (into.empty() || bytes_left == 0 || end.index == last) remember({end.index + 1, scan.offset()});
      into.push_back(std::move(*next));
    }
  } catch (const std::system_error& error) {
    if (!means_damage(error.code())) throw;
    return false;
  }
  return true;
}

void journal::remember(const read_cursor& cursor) {
  std::erase_if(cursors_, [&](const read_cursor& each) { return each.index == cursor.index; });
  if (cursors_.size() == journal_cursors_max) cursors_.pop_front();
  cursors_.push_back(cursor);
}

/// The older segments go with the damaged one, since a journal has no gaps.
void journal::set_aside_through(std::size_t number, std::uint64_t index) {
  const journal_segment damaged = segments_[number];
  remove_leftovers();
  if (number + 1 == segments_.size()) begin_segment(damaged.generation, last_);
  const std::string prefix = free_aside_prefix(*folder_);
  for (; first() <= damaged.first; forget_oldest()) {
    try {
      folder_->rename(segments_.front().name(), prefix + segments_.front().name());
    } catch (const std::system_error& error) {
      if (error.code() != std::errc::no_such_file_or_directory) throw;
    }
  }
  throw job_failure{errc::damaged_data, "entry " + std::to_string(index) + " is damaged or missing in " +
                                            folder_->path_of(damaged.name()) +
                                            ". This node's journal now begins with entry " + std::to_string(first()) +
                                            ". Check the disk, and delete the older files " + folder_->path_of(prefix) +
                                            "* if other nodes have their entries"};
}

}  // namespace artillery::replication::machines
