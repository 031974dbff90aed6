#include "replication/storage/io/log_writer.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "artillery/fail_point.hpp"
#include "base/entropy.hpp"
#include "net/file/durable_file.hpp"
#include "replication/storage/io/saved_data.hpp"

namespace artillery::replication {

namespace {

/// Whether the user can end this error while the log waits.
bool is_used_up(std::error_code error) noexcept {
  return net::is_disk_full(error) || error == std::errc::too_many_files_open ||
         error == std::errc::too_many_files_open_in_system || error == std::errc::not_enough_memory;
}

}  // namespace

log_writer::log_writer(net::log_files& files, std::uint64_t chain, const node_id& node, log_end from,
                       engine_saver* objects)
    : files_{files},
      objects_{objects},
      format_{objects == nullptr ? segment_format : segment_format_with_engine},
      end_{std::move(from)},
      is_resumed_{end_.newest.number == 0} {
  end_.newest.chain = chain;
  end_.newest.node = node;
}

/// Writes the last group of an earlier process again, since it may have been in a cache only. The groups before it were
/// synced. It must be on disk before another group follows, which would prove that it is.
/// Evidence (uncommitted), for the bytes after it: their write was interrupted. A later valid group would show damage
/// instead, and R14 finds a log that was cut short.
log_writer::result log_writer::resume() {
  ARTILLERY_FAIL_POINT("log.resume");
  const std::array pieces{bytes_view{end_.last}};
  std::error_code error = files_.use(segment_name(end_.newest.number));
  if (!error) error = files_.write(end_.last_at, pieces);
  if (!error) error = files_.cut(end_.size);
  if (error) return {error, is_used_up(error)};
  if (const auto failed = files_.sync()) return {failed, net::is_disk_full(failed)};
  end_.last = {};
  is_resumed_ = true;
  return {};
}

bool log_writer::wants_segment(const group_summary& next) const noexcept {
  if (end_.newest.format != format_ || recycler_.has_spare()) return true;
  return end_.newest.number == 0 || next.begins != segment_begin::none || end_.size > segment_size_max || is_unsynced_;
}

std::error_code log_writer::begin_segment(log_group& first, const group_summary& summary) {
  segment_header next = end_.newest;
  ++next.number;
  next.format = format_;
  next.begins = summary.begins;
  next.mark = detail::entropy();
  next.mark_before = end_.newest.mark;
  next.position = end_.position;
  next.incarnation = end_.incarnation;
  next.epoch = end_.epoch;

  std::vector<bytes> contents{bytes::copy(encode_segment_header(next))};
  for (const bytes_view piece : first.seal(next.mark, next.position)) contents.push_back(bytes::copy(piece));
  is_unsynced_ = true;  // after an error, the former segment takes no more groups
  if (const auto error = recycler_.create(next, contents)) return error;
  end_.newest = next;
  is_unsynced_ = false;
  end_.needed.begin(next.number);
  end_.size = segment_header_size + first.size();
  return {};
}

/// Returns what to write at the end of the newest segment.
std::vector<bytes_view> log_writer::seal(log_group& next) const {
  std::vector<bytes_view> pieces = next.seal(end_.newest.mark, end_.position);
  if (const bytes_view marker = recycler_.end_marker(end_.size + next.size()); !marker.empty())
    pieces.push_back(marker);
  return pieces;
}

log_writer::result log_writer::append(log_group& next) {
  const auto pieces = seal(next);
  if (const auto error = files_.write(end_.size, pieces)) {
    // Evidence (uncommitted): the write of this group has failed.
    if (!files_.cut(end_.size)) recycler_.forget_old_contents();  // the same group may be written there again
    is_proved_ = false;
    return {error, is_used_up(error)};
  }
  if (const auto error = files_.sync()) {
    // Some file systems, such as NFS, notice only now that the disk is full. Nothing is synced again in the same file,
    // so the group goes to a new one.
    is_unsynced_ = net::is_disk_full(error);
    return {error, is_unsynced_};
  }
  end_.size += next.size();
  return {};
}

log_writer::result log_writer::write(log_group& next, const group_summary& summary) {
  if (!is_resumed_) {
    if (const result resumed = resume(); resumed.error) return resumed;
  }
  if (summary.begins == segment_begin::copy) {
    ARTILLERY_FAIL_POINT("copy.begin");
  }
  if (summary.part_bytes != 0) {
    ARTILLERY_FAIL_POINT("copy.part");
  }
  if (summary.ends) {
    ARTILLERY_FAIL_POINT("copy.end");
  }
  if (wants_segment(summary)) {
    if (const auto error = begin_segment(next, summary)) return {error, is_used_up(error)};
  } else if (const result appended = append(next); appended.error) {
    return appended;
  }
  is_proved_ = false;
  ++end_.position;
  end_.needed.resize(end_.size);
  recycler_.wrote(end_.size);
  end_.needed.add(summary);
  if (summary.incarnation != 0) end_.incarnation = summary.incarnation;
  end_.epoch = summary.epoch.value_or(end_.epoch);
  return {};
}

log_writer::result log_writer::save(const kept_item& order, std::string& name) {
  if (const auto* covered = std::get_if<kept_covered>(&order)) {
    // A folder that cannot be removed keeps its alarm.
    std::erase_if(covers_,
                  [&](const auto& each) { return each.second == covered->cover && !files_.remove_folder(each.first); });
    return {};
  }
  const auto* aside = std::get_if<kept_aside>(&order);
  recycler_.give_up();  // a saved log must not keep old contents
  while (recycler_.free_some(segment_size_max)) {
  }
  const std::error_code error =
      aside != nullptr ? save_log(files_, end_.needed.oldest(), end_.newest.number, aside->committed, objects_, name)
                       : save_unconfirmed(files_, end_.newest.chain, std::get<kept_unconfirmed>(order), name);
  if (aside != nullptr && !error && !name.empty()) covers_[name] = aside->cover;
  return {error, is_used_up(error)};
}

/// The next group overwrites this one. An error is ignored: the next group meets it again.
void log_writer::prove() {
  if (is_proved_ || !is_resumed_ || end_.newest.number == 0) return;
  ARTILLERY_FAIL_POINT("log.prove");
  log_group proof;
  static_cast<void>(files_.write(end_.size, proof.seal(end_.newest.mark, end_.position)));
  is_proved_ = true;
}

/// An error is ignored: the file is tried again after the next start.
/// Evidence (durable), also for recycled segments: a complete copy follows them in the synced log, and an engine was
/// synced before. Or `persistence` has released the whole log.
bool log_writer::remove_unneeded(std::uint64_t written) {
  // This much takes about as long as a sync. After a large group, more must go, or the disk would fill up.
  constexpr std::uint64_t freed_min = std::uint64_t{512} << 10U;
  constexpr std::uint64_t freed_for_each_written = 4;
  if (!is_resumed_) return false;
  const std::uint64_t freed = std::max(freed_min, freed_for_each_written * written);
  if (files_.free_some(freed) || recycler_.free_some(freed)) return true;
  if (!end_.leftover.empty()) {
    static_cast<void>(files_.remove_gradually(end_.leftover.back()));
    end_.leftover.pop_back();
    return true;
  }
  const std::uint64_t largest = end_.needed.largest_unneeded();
  const auto unneeded = end_.needed.take_unneeded();
  if (unneeded == largest && recycler_.keep(segment_name(largest))) return true;
  if (unneeded) static_cast<void>(files_.remove_gradually(segment_name(*unneeded)));
  return unneeded.has_value();
}

}  // namespace artillery::replication
