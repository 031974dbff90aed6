#include "replication/storage/io/segment_recycler.hpp"

#include <algorithm>
#include <utility>

namespace artillery::replication {

void segment_recycler::review(const disk_usage& usage) noexcept {
  // This much must be free, besides room for copies. It equals the spares of 16 logs.
  const std::uint64_t free_min = 1024 * usage.unit;
  // At this growth per interval, old contents are overwritten within nine minutes.
  const std::uint64_t growth_min = usage.unit / 8;
  growth_ += excess_of(usage.log, usage_.log);
  usage_ = usage;
  can_cut_ = true;
  if (!usage.taken_at || usage.free < free_min + 2 * usage.log) return give_up();
  if (!counted_since_) counted_since_ = usage.taken_at;
  const auto intervals = static_cast<std::uint64_t>((*usage.taken_at - *counted_since_) / disk_usage::spare_interval);
  if (intervals == 0) return;
  if (std::exchange(growth_, 0) < intervals * growth_min) give_up();
  counted_since_ = usage.taken_at;
}

bool segment_recycler::keep(const std::string& name) {
  if (!is_supported_) return false;
  std::uint64_t size = 0;
  if (!is_wanted_ || !spare_.empty() || old_end_ != 0 || files_.size_of(name, size) || size == 0) return false;
  spare_ = name;
  spare_size_ = size;
  return true;
}

std::error_code segment_recycler::create(const segment_header& header, std::span<const bytes> contents) {
  // The copy of a shorter log is meant to free space, or to remove erased values.
  if (header.begins != segment_begin::none) is_wanted_ = header.begins == segment_begin::copy && usage_.is_log_long();
  old_end_ = 0;  // the former segment is cut when it is closed
  if (has_spare()) {
    const std::error_code error = overwrite_spare(header, contents);
    if (!error) {
      old_end_ = std::exchange(spare_size_, 0);
      spare_.clear();
      return {};
    }
    is_supported_ = error != std::errc::not_supported && error != std::errc::invalid_argument;
    // A broken disk also fails the new file.
    give_up();
    remove_spare();
    static_cast<void>(files_.remove_gradually(recycled_segment_name));
  }
  return files_.create(segment_name(header.number), contents);
}

/// The file has the name of no segment while its header changes. Both renames are durable.
std::error_code segment_recycler::overwrite_spare(const segment_header& header, std::span<const bytes> contents) {
  marker_ = encode_end_marker(header.mark);
  std::vector<bytes_view> pieces;
  for (const bytes& each : contents) pieces.push_back(each.view());
  pieces.emplace_back(marker_);
  if (const auto error = files_.rename(spare_, recycled_segment_name)) return error;
  if (const auto error = files_.reuse(recycled_segment_name)) return error;
  if (const auto error = files_.write(0, pieces)) return error;
  if (const auto error = files_.sync()) return error;
  return files_.rename(recycled_segment_name, segment_name(header.number));
}

/// An error is ignored: the file is tried again after the next start.
void segment_recycler::remove_spare() {
  static_cast<void>(files_.remove_gradually(std::exchange(spare_, {})));
  spare_size_ = 0;
}

bool segment_recycler::free_some(std::uint64_t size) {
  if (!has_surplus()) return false;
  if (!spare_.empty()) {
    remove_spare();
    return true;
  }
  const std::uint64_t rest = old_end_ - std::min(size, old_bytes());
  can_cut_ = !files_.cut(rest);
  if (can_cut_) old_end_ = rest;
  return can_cut_;
}

}  // namespace artillery::replication
