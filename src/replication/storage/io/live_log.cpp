#include "replication/storage/io/live_log.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "base/codec/cursor.hpp"
#include "replication/storage/record_scan.hpp"
#include "replication/storage/segment.hpp"

namespace artillery::replication {
namespace {

/// One call passes this much of the log, and at most one group more.
constexpr std::uint64_t scanned_bytes_max = std::uint64_t{8} << 20U;

/// Sizes of segments by their numbers.
using segment_sizes = std::map<std::uint64_t, std::uint64_t>;

/// Reads the groups of one segment, with only a part of the file in memory. Throws `std::system_error`.
class segment_window {
public:
  segment_window(net::log_files& files, const segment_sizes::value_type& which)
      : files_{files}, name_{segment_name(which.first)}, size_{which.second} {
    if (decode_segment_header(load(0, segment_header_size), header_) != segment_fault::none)
      throw std::system_error{std::make_error_code(std::errc::io_error)};
    if (header_.number != which.first)  // the file was recycled while it was being opened
      throw std::system_error{std::make_error_code(std::errc::no_such_file_or_directory)};
  }

  [[nodiscard]] const segment_header& header() const noexcept { return header_; }

  /// Returns the items of the group at this offset, valid until the next call. Empty if there is no valid group.
  [[nodiscard]] bytes_view items_at(std::uint64_t offset) {
    detail::reader start{load(offset, group_header_size)};
    const auto mark = start.take<std::uint64_t>();
    static_cast<void>(start.take<std::uint64_t>());  // the position: the records have numbers of their own
    const auto size = start.take<std::uint64_t>();
    if (start.failed() || mark != header_.mark || size > size_) return {};
    const auto group = group_at(load(offset, group_header_size + static_cast<std::size_t>(size)), 0, mark);
    return group ? group->items : bytes_view{};
  }

private:
  /// Returns at least `size` bytes, unless the file ends before.
  bytes_view load(std::uint64_t offset, std::size_t size) {
    constexpr std::size_t read_ahead = std::size_t{64} << 10U;
    if (offset < begins_ || offset + size > begins_ + content_.size()) {
      content_.resize(size + read_ahead);
      std::size_t count = 0;
      if (const auto error = files_.read(name_, offset, content_, count)) throw std::system_error{error};
      content_.resize(count);
      begins_ = offset;
    }
    return bytes_view{content_}.subspan(static_cast<std::size_t>(offset - begins_));
  }

  net::log_files& files_;
  std::string name_;
  std::uint64_t size_;
  segment_header header_;
  std::uint64_t begins_ = 0;  // offset of `content_`
  std::vector<std::byte> content_;
};

segment_sizes list_segments(net::log_files& files) {
  std::vector<net::log_files::file> all;
  if (const auto error = files.list(all)) throw std::system_error{error};
  segment_sizes found;
  for (const net::log_files::file& each : all) {
    if (const auto number = segment_number(each.name)) found[*number] = each.size;
  }
  return found;
}

/// Returns the newest segment that is known to begin at or before the record `seq`, or else the oldest of this log.
std::uint64_t segment_to_search(net::log_files& files, const segment_sizes& all, std::uint64_t seq) {
  segment_header later;
  for (auto each = all.rbegin(); each != all.rend() && later.begins != segment_begin::state; ++each) {
    segment_window segment{files, *each};
    if (later.number != 0 && later.mark_before != segment.header().mark) break;  // left over from an earlier log
    later = segment.header();
    kept_reader items{segment.items_at(segment_header_size)};
    while (const auto item = items.next()) {
      const std::optional<version> first = log_position_of(*item);
      if (first && first->seq <= seq) return later.number;
      if (first) break;
    }
  }
  return later.number;
}

/// An invalid group counts as the end of its segment. If it was not the end, the scan finds that records are missing.
log_batch scan_segment(net::log_files& files, const segment_sizes& all, const log_request& asked) {
  const bool is_new = asked.from.segment == 0;
  const auto current = all.find(is_new ? segment_to_search(files, all, asked.after.seq) : asked.from.segment);
  if (current == all.end()) return {.gap = log_gap::compacted};
  segment_window segment{files, *current};
  record_scan scan{asked};
  std::uint64_t offset = is_new ? segment_header_size : asked.from.offset;
  for (const std::uint64_t end = offset + scanned_bytes_max; offset < end && !scan.is_full();) {
    const bytes_view group = segment.items_at(offset);
    if (group.empty() && std::next(current) != all.end()) return scan.finish(current->first + 1, segment_header_size);
    if (group.empty()) scan.end_of_log();
    kept_reader items{group};
    while (auto item = items.next()) scan.add(*std::move(item));
    if (scan.is_done()) break;  // the next batch may need the rest of this group
    offset += group_header_size + group.size();
  }
  return scan.finish(current->first, offset);
}

}  // namespace

log_batch read_live_log(net::log_files& files, const log_request& asked) try {
  const segment_sizes all = list_segments(files);
  log_batch found = scan_segment(files, all, asked);
  for (auto each = all.lower_bound(found.next.segment); each != all.end(); ++each) found.bytes_left += each->second;
  found.bytes_left -= std::min(found.bytes_left, found.next.offset);
  return found;
} catch (const std::system_error& failure) {
  if (failure.code() == std::errc::no_such_file_or_directory) return {.gap = log_gap::compacted};
  return {.gap = log_gap::damaged, .error = failure.code()};
}

log_batch read_live_log(const std::string& path, const log_request& asked) {
  std::unique_ptr<net::log_files> files;
  if (const auto error = net::open_own_log_files(path, files)) return {.gap = log_gap::damaged, .error = error};
  return read_live_log(*files, asked);
}

std::string explain_gap(const log_batch& found, const std::string& path) {
  const std::string start = "a replica that returns receives a whole copy: ";
  if (found.gap == log_gap::diverged) return start + "it has writes that the chain never committed";
  if (found.gap == log_gap::compacted) return start + "the log in " + path + " no longer has the writes that it missed";
  return start + "the log in " + path + (found.error ? " cannot be read: " + found.error.message() : " is damaged") +
         ". Check this host's disk";
}

}  // namespace artillery::replication
