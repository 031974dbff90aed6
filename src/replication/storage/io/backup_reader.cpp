#include "replication/storage/io/backup_reader.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>
#include <variant>

#include "artillery/error.hpp"
#include "replication/interface/epochs.hpp"
#include "replication/wire/message.hpp"

namespace artillery::replication {

namespace {

/// Memory grows by at most this much before the next bytes arrive, whatever size a damaged file claims.
constexpr std::size_t read_at_once = std::size_t{1} << 20U;

/// Largest group: a record of maximum size, after other items.
constexpr std::uint64_t items_size_max =
    2 * backup_group_size + effects_of_version_5_max * (value_size_limit + 2 * key_size_max);

std::error_code last_error() {
  return {errno, std::generic_category()};
}

}  // namespace

backup_reader::~backup_reader() {
  if (file_ >= 0) ::close(file_);
}

disk_problem backup_reader::damaged() const {
  return {errc::damaged_data, "the backup " + path_ + " is damaged: the part that begins at byte " +
                                  std::to_string(group_at_) +
                                  " was changed after it was written. Use another copy of the file, or another backup"};
}

disk_problem backup_reader::incomplete(std::uint64_t size) const {
  return {errc::damaged_data, "the backup " + path_ + " is incomplete: it ends after " + std::to_string(size) +
                                  " bytes. Its transfer was interrupted, or the disk was full. Copy the file again, or "
                                  "use another backup"};
}

/// `count` is 0 at the end of the backup.
disk_problem backup_reader::read_some(std::span<std::byte> into, std::size_t& count) {
  std::error_code error;
  if (source_) {
    if (unread_.empty()) error = source_(unread_);
    count = std::min(into.size(), unread_.size());
    std::copy_n(unread_.data(), count, into.data());
    unread_ = unread_.slice(count);
  } else {
    for (error = std::make_error_code(std::errc::interrupted); error == std::errc::interrupted;) {
      const ssize_t result = ::read(file_, into.data(), into.size());
      error = result < 0 ? last_error() : std::error_code{};
      count = static_cast<std::size_t>(std::max<ssize_t>(result, 0));
    }
  }
  return error ? disk_problem{error, "the backup " + path_ + " cannot be read: " + error.message()} : disk_problem{};
}

/// Reads until `read_` has this size.
disk_problem backup_reader::fill(std::size_t size) {
  while (read_.size() < size) {
    const std::size_t before = read_.size();
    read_.resize(std::min(size, before + read_at_once));
    std::size_t count = 0;
    disk_problem problem = read_some(std::span{read_}.subspan(before), count);
    read_.resize(before + count);
    if (problem) return problem;
    if (count == 0) return incomplete(info_.bytes);
    info_.bytes += count;
  }
  return {};
}

disk_problem backup_reader::open() {
  if (!source_) file_ = ::open(path_.c_str(), O_RDONLY | O_CLOEXEC);
  if (!source_ && file_ < 0) {
    const std::error_code error = last_error();
    return {error, "the backup " + path_ + " cannot be opened: " + error.message()};
  }
  struct stat of{};
  if (file_ >= 0 && ::fstat(file_, &of) == 0 && S_ISREG(of.st_mode)) size_ = static_cast<std::uint64_t>(of.st_size);
  disk_problem problem = fill(backup_prefix_size);
  const backup_prefix prefix = decode_backup_prefix(read_);
  if (prefix.fault == segment_fault::not_a_segment && (!problem || problem.code == errc::damaged_data)) {
    return {errc::damaged_data, path_ +
                                    " is no backup: it does not begin with \"artillery backup\". `artillery backup "
                                    "FILE` writes one"};
  }
  if (problem) return problem;
  if (prefix.fault == segment_fault::newer_format) {
    return {errc::newer_format,
            "the backup " + path_ + " was written by a newer version of artillery. Use that version, or a newer one"};
  }
  if (prefix.fault != segment_fault::none) return damaged();
  if (problem = fill(prefix.size); problem) return problem;
  auto header = decode_backup_header(read_);
  if (!header) return damaged();
  mark_ = header->mark;
  has_log_ = header->has_log;
  info_.cluster = std::move(header->cluster);
  info_.chain = header->chain;
  info_.begun_at = std::chrono::sys_seconds{std::chrono::seconds{header->begun_at}};
  return {};
}

/// Returns whether this item can stand here. The checksums are right, so only another program can have written one that
/// cannot.
bool backup_reader::follows(const kept_item& next) {
  if (has_ended_) return false;
  if (const auto* in_force = std::get_if<kept_epoch>(&next)) {
    epoch_ = std::max(epoch_, epoch_of_view(in_force->epoch));
    return !has_begun_;
  }
  if (const auto* copy = std::get_if<kept_copy>(&next)) {
    info_.last = copy->base;
    epoch_ = std::max(epoch_, info_.last.epoch);
    return !std::exchange(has_begun_, true);
  }
  if (const auto* record = std::get_if<kept_record>(&next)) {
    const bool is_next = record->record.seq == info_.last.seq + 1 && record->record.epoch >= info_.last.epoch;
    info_.last = record->record.version();
    epoch_ = std::max(epoch_, info_.last.epoch);
    return has_begun_ && is_next;
  }
  has_ended_ = std::holds_alternative<kept_copied>(next);
  return has_begun_ && (has_ended_ || std::holds_alternative<kept_part>(next));
}

disk_problem backup_reader::read_group(log_group_sink& groups, bool& is_last) {
  group_at_ = info_.bytes;
  read_.clear();
  if (disk_problem problem = fill(group_header_size)) return problem;
  const auto size = backup_items_size(read_, mark_, position_);
  if (!size || *size > items_size_max) return damaged();
  if (size_ != 0 && *size > size_ - std::min(size_, info_.bytes)) return incomplete(size_);
  if (disk_problem problem = fill(group_header_size + static_cast<std::size_t>(*size))) return problem;
  const auto group = group_at(read_, 0, mark_);
  if (!group) return damaged();
  ++position_;
  if (has_ended_ && has_log_) {
    if (!std::exchange(has_log_begun_, true)) groups.begin(finder_.window());
    if (!groups.has_ended()) {
      if (groups.take(bytes::copy(group->items))) return {};
      if (groups.fault().empty()) return damaged();
      return {errc::damaged_data,
              "the snapshot in the backup " + path_ + " is damaged: " + groups.fault() + ". Use another backup"};
    }
  }
  is_last = has_ended_;
  if (is_last) {
    const auto summary = decode_backup_summary(group->items);
    if (!summary || summary->last != info_.last) return damaged();
    info_.objects = summary->objects;
    const machines::backup_window window = finder_.window();
    info_.log_index = window.bounds.last.index;
    if (has_log_ || window.is_whole()) return {};
    return {errc::damaged_data,
            "the backup " + path_ +
                " lacks the older entries of its replicated log, since an older release wrote it. Use a backup of a "
                "node whose state machine is complete. That older release can restore the keys and values alone"};
  }
  kept_reader items{group->items};
  items_.clear();
  while (auto item = items.next()) {
    if (!follows(*item)) return damaged();
    finder_.add(*item);
    items_.push_back(*std::move(item));
  }
  return items.complete() ? disk_problem{} : damaged();
}

disk_problem backup_reader::read(const std::function<disk_problem(std::vector<kept_item>)>& take,
                                 log_group_sink& groups) {
  for (bool is_last = false; !is_last;) {
    if (disk_problem problem = read_group(groups, is_last)) return problem;
    if (on_progress_) on_progress_(info_.bytes, size_);
    if (is_last) break;
    if (disk_problem problem = before_group_ ? before_group_() : disk_problem{}) return problem;
    if (disk_problem problem = take(std::exchange(items_, {}))) return problem;
    if (disk_problem problem = groups.flush()) return problem;
  }
  std::byte more{};
  group_at_ = info_.bytes;
  std::size_t count = 0;
  if (disk_problem problem = read_some({&more, 1}, count)) return problem;
  return count == 0 ? disk_problem{} : damaged();
}

}  // namespace artillery::replication
