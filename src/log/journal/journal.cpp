#include "log/journal/journal.hpp"

#include <algorithm>
#include <exception>
#include <limits>
#include <optional>
#include <system_error>
#include <tuple>
#include <utility>

#include "artillery/error.hpp"
#include "log/files/file_format.hpp"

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

/// Returns the name of the copy; an empty one if a part cannot be read.
std::string copy_segment_aside(files& folder, const journal_segment& damaged) {
  std::uint64_t offset = 0;
  do {
    const auto part = unless_damaged(
        [&] { return std::optional{read_file_part(folder, damaged.name(), offset, unsynced_bytes_max)}; });
    if (!part) {
      folder.remove(unfinished_journal_name);
      return {};
    }
    folder.append(unfinished_journal_name, *part);
    folder.sync(unfinished_journal_name);
    offset += unsynced_bytes_max;
  } while (offset < damaged.size);
  std::string copy = free_aside_prefix(folder) + damaged.name();
  folder.rename(unfinished_journal_name, copy);
  return copy;
}

/// Returns the entries that are lost between `end` and the next valid batch, which does not continue it.
entry_range hole_between(const position& end, const batch& later) noexcept {
  return {end.index + 1, later.holds(end.index + 1) ? later.last.index : later.previous.index};
}

}  // namespace

// --- opening ---

std::string journal::open() {
  *this = journal{*folder_, kept_bytes_};
  std::vector<journal_segment> found;
  for (const std::string& name : folder_->names()) {
    if (name == unfinished_journal_name || name == journal_patch::unfinished_name) leftovers_.push_back(name);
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
  const std::optional<position> before = read_header_if_intact(*folder_, newest.name(), journal_magic);
  remove_leftovers();  // only now, since a newer format may need them
  const bool has_header = before && before->index == last_.index;
  if (has_header) last_ = *before;
  journal_scan scan{*folder_, newest, file_header_size};
  folder_->sync(newest.name());
  bool is_damaged = !has_header;
  for (;;) {
    while (const auto next = unless_damaged([&] { return scan.next(last_); })) last_ = next->last;
    const std::uint64_t offset = scan.offset();
    const bool has_ended = has_header ? !unless_damaged([&] { return scan.finds_later_mark(); }, true)
                                      : offset == newest.size && last_.index >= newest.first;
    if (has_ended) break;
    is_damaged = true;
    const std::optional<batch> later = scan.next_intact(last_.index);
    if (!later) return continue_before_damage(has_header ? offset : 0);
    if (!later->continues(last_)) holes_.add(hole_between(last_, *later));
    last_ = later->last;
  }
  synced_ = last_.index;
  if (scan.offset() < newest.size) {
    newest.size = scan.offset();
    folder_->truncate(newest.name(), newest.size);
    folder_->sync(newest.name());
  }
  if (!scan.is_marked()) write_mark();
  if (!is_damaged) return {};
  const std::string path = folder_->path_of(newest.name());
  begin_segment(newest.generation, last_);
  return path + " is damaged. This node fetches the damaged entries again. Check the disk";
}

/// The damage reaches the end of the journal. The window or another node can supply these entries.
/// A newest segment without a valid batch is kept as `damaged-…`.
std::string journal::continue_before_damage(std::uint64_t offset) {
  const journal_segment damaged = segments_.back();
  std::string copy = copy_segment_aside(*folder_, damaged);
  if (copy.empty() && last_.index < damaged.first) {  // the next segment needs its name
    copy = free_aside_prefix(*folder_) + damaged.name();
    folder_->rename(damaged.name(), copy);
  }
  // L7: the machine may have applied the lost entries, whose epoch is not known.
  begin_segment(damaged.generation, {last_.log, 0, last_.index});
  if (segments_.back().first == damaged.first) {  // the new file has replaced it
    segments_.erase(segments_.end() - 2);
    older_bytes_ -= damaged.size;
  }
  return folder_->path_of(damaged.name()) + " is damaged at byte " + std::to_string(offset) +
         ". This node fetches the entries after " + std::to_string(last_.index) + " again. Check the disk" +
         (copy.empty() ? "" : ", and delete the copy " + folder_->path_of(copy) + " when the node is complete");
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

/// Evidence (durable): the end of an interrupted write was never reported as synced, so the window or another node has
/// it.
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
    holes_.remove({0, first() - 1});
    if (!patch_ || patch_->segment().first >= first()) continue;
    patch_.reset();
    leftovers_.emplace_back(journal_patch::unfinished_name);
  }
  remove_leftovers();
}

void journal::reset(const position& at) {
  try {
    begin_segment(segments_.empty() ? 1 : segments_.back().generation + 1, at);
  } catch (const std::exception&) {
    remove_leftovers();  // if the new generation has got its name, the next start would delete this one
    throw;
  }
  cursors_.clear();
  holes_ = {};
  if (std::exchange(patch_, std::nullopt)) leftovers_.emplace_back(journal_patch::unfinished_name);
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
  std::size_t number = segments_up_to(from) - 1;
  std::size_t bytes_left = std::max<std::size_t>(bytes_max, 1);
  while (bytes_left > 0 && from <= last_.index && read_segment(number, from, bytes_left, found)) {
    from = found.back().last.index + 1;
    ++number;
  }
  // Batches before damage are returned first. The next read reports it.
  if (!found.empty()) return found;
  throw job_failure{errc::damaged_data, "entry " + std::to_string(from) + " is damaged or missing in " +
                                            folder_->path_of(segments_[number].name()) +
                                            ". This node fetches it again if it is still needed. Check the disk"};
}

/// Returns how many segments begin with this entry or an earlier one.
std::size_t journal::segments_up_to(std::uint64_t index) const noexcept {
  return static_cast<std::size_t>(std::ranges::upper_bound(segments_, index, {}, &journal_segment::first) -
                                  segments_.begin());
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
  while (bytes_left > 0 && end.index < last) {
    std::optional<batch> next = unless_damaged([&] { return scan.next(end); });
    if (!next) next = scan.next_intact(end.index);
    if (!next || !next->continues(end)) {
      if (!into.empty()) return false;
      if (is_newest) close_damaged_newest();
      holes_.add({from, next ? std::min(last, hole_between(end, *next).last) : last});
      return false;
    }
    holes_.remove({end.index + 1, std::min(last, next->last.index)});  // an error of the disk may pass
    end = next->last;
    bytes_left -= std::min(bytes_left, next->encoded.size());
    // The first place serves a reader that uses only a part of the result. The last batch may reach into the next
    // segment.
    if (end.index <= last && (into.empty() || bytes_left == 0 || end.index == last))
      remember({end.index + 1, scan.offset()});
    into.push_back(std::move(*next));
  }
  return true;
}

void journal::remember(const read_cursor& cursor) {
  std::erase_if(cursors_, [&](const read_cursor& each) { return each.index == cursor.index; });
  if (cursors_.size() == journal_cursors_max) cursors_.pop_front();
  cursors_.push_back(cursor);
}

// --- repairing ---

void journal::close_damaged_newest() {
  const journal_segment& newest = segments_.back();
  const bool is_whole = has_file(*folder_, newest.name()) && folder_->size(newest.name()) >= newest.size;
  if (is_whole && synced_ < last_.index) write({}, true);
  begin_segment(newest.generation, last_);
}

/// A segment ends where the next one begins. So the damaged file still supplies its entries before `from`.
/// Evidence (durable), for a segment that is replaced: the verified and synced patch has all its entries (L9).
void journal::patch(std::uint64_t from, std::span<const batch> batches) {
  std::optional<journal_patch> written = std::exchange(patch_, std::nullopt);
  remove_leftovers();
  leftovers_ = {journal_patch::unfinished_name};  // until this job has succeeded
  const std::size_t next = segments_up_to(from);
  if (!batches.empty() && batches.front().holds(from) && next < segments_.size())
    written.emplace(*folder_, journal_segment{segments_.back().generation, from}, batches.front());
  if (!written || written->segment().first != from)
    throw job_failure{errc::compacted, "entry " + std::to_string(from) + " was deleted during its repair"};
  const std::uint64_t last = segments_[next].first - 1;
  if (written->add(batches, last)) {
    cursors_.clear();
    written->finish();
    const auto added = segments_.insert(segments_.begin() + static_cast<std::ptrdiff_t>(next), written->segment());
    older_bytes_ += added->size;
    if (next > 0 && std::prev(added)->first == from) {  // the new file has replaced it
      older_bytes_ -= std::prev(added)->size;
      segments_.erase(std::prev(added));
    }
    holes_.remove({from, last});
  } else {
    patch_ = written;
  }
  leftovers_.clear();
}

}  // namespace artillery::replication::machines
