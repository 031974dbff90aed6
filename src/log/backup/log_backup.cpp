#include "log/backup/log_backup.hpp"

#include <cstddef>

#include "artillery/error.hpp"
#include "base/codec/cursor.hpp"
#include "replication/model/log_window.hpp"

namespace artillery::replication::machines {

namespace {

constexpr std::size_t exported_at_once = std::size_t{1} << 20U;

// The first byte of a group.
constexpr std::uint8_t backup_of_end = 0;
constexpr std::uint8_t backup_of_snapshot = 1;
constexpr std::uint8_t backup_of_batches = 2;
constexpr std::uint8_t backup_of_folder = 3;

}  // namespace

std::optional<std::vector<disk_job>> log_import::take(const bytes& group) {
  if (has_ended_ || group.empty()) return std::nullopt;
  std::vector<disk_job> jobs;
  const auto kind = std::to_integer<std::uint8_t>(group.view().front());
  bool fits = false;
  if (kind == backup_of_snapshot || kind == backup_of_folder)
    fits = take_piece(group.slice(1), kind == backup_of_folder, jobs);
  if (kind == backup_of_batches) fits = take_batches(group.slice(1), jobs);
  if (kind == backup_of_end) {
    has_ended_ = true;
    fits = group.size() == 1 && snapshot_.is_complete() && missing() == 0;
    if (window_.bounds.skips.version != 0) jobs.emplace_back(disk::set_skips{window_.bounds.skips});
    jobs.emplace_back(disk::append{{}, true});
  }
  if (!fits || !is_on_log(end_, window_.bounds.last, window_.epoch_starts)) return std::nullopt;
  return jobs;
}

bool log_import::take_piece(const bytes& content, bool has_files, std::vector<disk_job>& jobs) {
  detail::reader in{content};
  snapshot_info of{.has_files = has_files};
  for (std::uint64_t* field : {&of.at.log, &of.at.epoch, &of.at.index, &of.size}) *field = in.take<std::uint64_t>();
  of.checksum = in.take<std::uint32_t>();
  if (snapshot_.offset() == 0) snapshot_ = snapshot_check{of};
  if (in.failed() || in.left() == 0 || has_journal_ || of != snapshot_.of()) return false;
  jobs.emplace_back(disk::write_piece{of, snapshot_.offset(), content.slice(content.size() - in.left())});
  snapshot_.add(in.rest());
  if (!snapshot_.fault().empty()) return false;
  end_ = of.at;
  if (!snapshot_.is_complete()) return true;
  jobs.emplace_back(disk::accept_received{});
  has_journal_ = true;
  return true;
}

bool log_import::take_batches(const bytes& content, std::vector<disk_job>& jobs) {
  if (!snapshot_.is_complete() || content.empty()) return false;
  if (!std::exchange(has_journal_, true)) jobs.emplace_back(disk::reset{end_});
  disk::append all;
  for (detail::reader in{content}; in.left() > 0;) {
    const std::size_t size = in.take_sized(content.size()).size();
    auto next = decode_batch(content.slice(content.size() - in.left() - size, size));
    if (!next || !next->continues(end_)) return false;
    end_ = next->last;
    all.batches.push_back(*std::move(next));
  }
  jobs.emplace_back(std::move(all));
  return true;
}

std::optional<disk_job> log_export::next_job() const {
  if (reads_snapshot()) return disk::read_piece{checked_.snapshot_bytes(), exported_at_once};
  if (checked_.missing() != 0) return disk::read{checked_.missing(), exported_at_once};
  return std::nullopt;
}

backup_group log_export::next_group(const disk_result& result) {
  if (result.error) return {result.error, result.problem};
  std::vector<std::byte> group;
  detail::writer out{group};
  if (reads_snapshot()) {
    if (result.stored.snapshot != snapshot_) return refuse_backup("its snapshot was replaced meanwhile");
    out.put(snapshot_.has_files ? backup_of_folder : backup_of_snapshot);
    out.put(snapshot_.at.log).put(snapshot_.at.epoch).put(snapshot_.at.index);
    out.put(snapshot_.size).put(snapshot_.checksum).put_raw(result.piece.view());
  } else if (checked_.missing() != 0) {
    if (result.batches.empty()) return refuse_backup("its files lack entry " + std::to_string(checked_.missing()));
    out.put(backup_of_batches);
    for (const batch& each : result.batches) {
      if (each.first() < window_first_) out.put_sized(each.encoded.view());
    }
  } else {
    out.put(backup_of_end);
  }
  bytes content = bytes::copy(group);
  if (!checked_.take(content)) return refuse_backup("its files are damaged, or do not fit the keys of its replica");
  return {.content = std::move(content), .is_last = checked_.has_ended()};
}

backup_group refuse_backup(const std::string& cause) {
  return {errc::machine_failed, "no backup was made, since this node cannot supply the chain's replicated log: " +
                                    (cause.empty() ? "its state machine is not complete" : cause) +
                                    ". Call async_back_up at a running replica whose state machine is complete. If all "
                                    "of them hang, first restart one with log_config::pause_at"};
}

}  // namespace artillery::replication::machines
