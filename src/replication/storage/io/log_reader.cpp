#include "replication/storage/io/log_reader.hpp"
#include "net/file/durable_file.hpp"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <limits>
#include <memory>
#include <utility>

namespace artillery::replication {

namespace {

constexpr std::size_t heap_step = std::size_t{100} << 10U;

/// glibc extends the heap of each thread but the first by single pages, with a system call for each of them. Memory of
/// this size that is returned at once remains there, so that the objects that are read next need no such call. One call
/// also maps all of its pages, which is cheaper than a page fault for each.
void extend_heap() {
  constexpr std::size_t step = std::size_t{120} << 10U;
  void* const volatile taken = std::malloc(step);  // NOLINT(cppcoreguidelines-no-malloc,hicpp-no-malloc)
#if defined(MADV_POPULATE_WRITE)
  static const auto page = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
  void* first = taken;
  std::size_t size = step;
  if (first != nullptr && std::align(page, page, first, size) != nullptr)
    static_cast<void>(::madvise(first, size / page * page, MADV_POPULATE_WRITE));  // Linux before 5.14 refuses
#endif
  std::free(taken);  // NOLINT(cppcoreguidelines-no-malloc,hicpp-no-malloc)
}

}  // namespace

disk_problem log_reader::read_at(std::uint64_t number, std::uint64_t offset, std::span<std::byte> into,
                                 std::size_t& count) {
  std::error_code error = files_.read(segment_name(number), offset, into, count);
  // File systems with checksums, such as btrfs and ZFS, report damaged data in this way. But so does a passing fault.
  if (error == std::errc::io_error) error = files_.read(segment_name(number), offset, into, count);
  if (!error) return {};
  if (error == std::errc::io_error) return describe(log_fault::damaged, place(number));
  const std::string_view remedy = net::remedy_for_disk(error);
  return {error, "the replica's log " + place(number) + " cannot be read: " + error.message() +
                     (remedy.empty() ? "" : "; " + std::string{remedy}) + "; nothing was changed"};
}

disk_problem log_reader::read_header(segment& of) {
  std::vector<std::byte> encoded(segment_header_size);
  std::size_t count = 0;
  if (disk_problem problem = read_at(of.number, 0, encoded, count)) return problem;
  switch (decode_segment_header(bytes_view{encoded}.first(count), of.header)) {
    case segment_fault::none: break;
    case segment_fault::not_a_segment: return describe(log_fault::not_a_log, place(of.number));
    case segment_fault::damaged: return describe(log_fault::damaged, place(of.number));
    case segment_fault::newer_format: return describe(log_fault::newer_format, place(of.number));
  }
  if (std::exchange(accepts_any_, false)) {
    chain_ = of.header.chain;
    node_ = of.header.node;
  }
  if (of.header.chain != chain_) return describe(log_fault::other_chain, place(of.number));
  if (of.header.node != node_) return describe(log_fault::other_node, place(of.number));
  if (of.header.number != of.number) return describe(log_fault::missing, place(of.number));
  return {};
}

/// Finds the segments to read: those without a gap up to the newest, from one on that needs no segment before it. Older
/// ones may exist. After a power failure, any of the removed files may be there again.
disk_problem log_reader::find_segments() {
  std::vector<net::log_files::file> files;
  if (const auto error = files_.list(files)) {
    return {error,
            "the replica's directory " + path_ + " cannot be read: " + error.message() + "; nothing was changed"};
  }
  for (const net::log_files::file& each : files) {
    if (const auto number = segment_number(each.name)) segments_.push_back({*number, each.size, {}});
    if (each.name == recycled_segment_name) end_.leftover.push_back(each.name);
  }
  std::sort(segments_.begin(), segments_.end(), [](const segment& a, const segment& b) { return a.number > b.number; });
  std::size_t needed = 0;
  std::size_t i = 0;
  for (; i < segments_.size() && segments_[i].number + i == segments_.front().number; ++i) {
    segment& each = segments_[i];
    if (disk_problem problem = read_header(each)) return problem;
    if (i > 0 && segments_[i - 1].header.mark_before != each.header.mark)
      return describe(log_fault::missing, place(each.number));
    if (each.header.begins != segment_begin::none || each.header.position == 1) needed = i + 1;
  }
  if (needed == 0 && !segments_.empty()) return describe(log_fault::missing, place(segments_.front().number - i));
  for (; segments_.size() > needed; segments_.pop_back())
    end_.leftover.push_back(segment_name(segments_.back().number));
  std::reverse(segments_.begin(), segments_.end());
  for (const segment& each : segments_) bytes_in_all_ += each.size;
  return {};
}

/// Moves the start of the window to the last group, and at least doubles its size.
disk_problem log_reader::read_more(const segment& from) {
  constexpr std::size_t piece_size = std::size_t{256} << 10U;
  const bytes_view kept = window_.view().subspan(end_.last_at - window_at_);
  window_at_ = end_.last_at;
  const std::size_t in_file = std::max<std::size_t>(from.size, window_at_ + kept.size()) - window_at_;
  const std::size_t wanted = std::min(in_file, 2 * kept.size() + piece_size);
  std::swap(buffer_, former_);
  if (!buffer_.sole_owner() || buffer_.capacity() < wanted) buffer_ = bytes_buffer{wanted};
  std::copy(kept.begin(), kept.end(), buffer_.data());
  has_read_all_ = wanted == in_file;
  std::size_t size = kept.size();
  while (size < wanted) {
    if (is_cancelled()) return cancelled_reading(path_);
    const std::span piece{buffer_.data() + size, std::min(4 * piece_size, wanted - size)};
    std::size_t count = 0;
    if (disk_problem problem = read_at(from.number, window_at_ + size, piece, count)) return problem;
    size += count;
    if (count == piece.size()) continue;
    has_read_all_ = true;  // it was cut since it was listed
    break;
  }
  window_ = buffer_.share(0, size);
  return {};
}

/// Reads until a valid group begins at this place of the segment, or the segment ends. `found` refers to the window.
disk_problem log_reader::find_group(const segment& from, std::size_t at, std::optional<found_group>& found) {
  while (!(found = group_at(window_, at - window_at_, from.header.mark)) && !has_read_all_) {
    if (disk_problem problem = read_more(from)) return problem;
  }
  return {};
}

bool log_reader::replay_group(const found_group& group, replay& into) {
  kept_reader items{group.items, window_};
  group_summary summary;
  std::size_t before = items.left();
  while (auto item = items.next()) {
    if (is_cancelled()) return false;
    summary.add(*item, before - items.left());
    into.add(*std::move(item));
    before = items.left();
  }
  if (!items.complete()) return false;
  end_.needed.add(summary);
  if (summary.incarnation != 0) end_.incarnation = summary.incarnation;
  end_.epoch = summary.epoch.value_or(end_.epoch);
  return into.is_sound();
}

/// Reads groups up to the position at which the next segment begins. In the newest segment, they end with the first one
/// that is not valid.
disk_problem log_reader::replay_segment(const segment& from, std::uint64_t ends_before, replay& into,
                                        const progress& on_progress) {
  std::size_t at = segment_header_size;
  end_.last_at = at;
  window_at_ = at;
  window_ = {};
  has_read_all_ = false;
  while (end_.position < ends_before) {
    std::optional<found_group> group;
    if (disk_problem problem = find_group(from, at, group)) return problem;
    const bool is_next = group && group->position == end_.position;
    if (!is_next || group->items.empty()) break;
    const std::size_t end = window_at_ + group->end;
    if (at / heap_step != end / heap_step) extend_heap();
    if (!replay_group(*group, into))
      return is_cancelled() ? cancelled_reading(path_) : describe(log_fault::damaged, place(from.number, at));
    end_.last_at = std::exchange(at, end);
    ++end_.position;
    into.note_progress(bytes_read_ + at, bytes_in_all_);
    if (on_progress) on_progress(bytes_read_ + at, bytes_in_all_);  // this takes longer than reading the file
  }
  bytes_read_ += from.size;
  end_.size = at;
  end_.needed.resize(at);
  if (from.number == segments_.back().number) return check_end(from, at);
  return end_.position == ends_before ? disk_problem{} : describe(log_fault::damaged, place(from.number, at));
}

/// Searches the rest of a segment in pieces, since the old contents of a recycled file may be large.
disk_problem log_reader::find_mark(const segment& in, std::uint64_t from, bool& is_found) {
  constexpr std::size_t piece_size = std::size_t{64} << 10U;
  std::vector<std::byte> piece(piece_size + sizeof in.header.mark);
  for (is_found = false; from < in.size && !is_found; from += piece_size) {
    if (is_cancelled()) return cancelled_reading(path_);
    std::size_t count = 0;
    if (disk_problem problem = read_at(in.number, from, piece, count)) return problem;
    is_found = contains_mark(bytes_view{piece}.first(count), in.header.mark);
  }
  return {};
}

/// Examines what follows the last valid group of the newest segment. If a later one is valid, that was not the last.
disk_problem log_reader::check_end(const segment& from, std::size_t at) {
  const auto next = group_at(window_, at - window_at_, from.header.mark);
  const bool is_end_marked = next && next->items.empty();
  bool may_have_groups = true;
  if (is_end_marked && !has_read_all_) {
    if (disk_problem problem = find_mark(from, at + group_header_size, may_have_groups)) return problem;
  }
  while (may_have_groups && !has_read_all_) {
    if (disk_problem problem = read_more(from)) return problem;
  }
  const bytes_view after = window_.view().subspan(at - window_at_);
  if (has_later_group(after, 0, from.header.mark, end_.position))
    return describe(log_fault::damaged, place(from.number, at));
  const auto rest = after.subspan(is_end_marked ? group_header_size : 0);
  const bool is_unused = is_end_marked ? !contains_mark(rest, from.header.mark)
                                       : std::ranges::all_of(rest, [](std::byte each) { return each == std::byte{0}; });
  torn_ = is_unused ? 0 : rest.size();
  const auto last = window_.view().subspan(end_.last_at - window_at_, at - end_.last_at);
  end_.last.assign(last.begin(), last.end());
  return {};
}

disk_problem log_reader::read(replay& into, const progress& on_progress) {
  if (disk_problem problem = find_segments()) return problem;
  if (segments_.empty()) return {};
  end_.position = segments_.front().header.position;
  end_.incarnation = segments_.front().header.incarnation;
  end_.epoch = segments_.front().header.epoch;
  if (end_.incarnation != 0) into.add(kept_name{end_.incarnation});
  if (end_.epoch != 0) into.add(kept_epoch{end_.epoch});
  for (std::size_t i = 0; i < segments_.size(); ++i) {
    const bool is_newest = i + 1 == segments_.size();
    end_.needed.begin(segments_[i].number);
    const std::uint64_t ends_before =
        is_newest ? std::numeric_limits<std::uint64_t>::max() : segments_[i + 1].header.position;
    if (disk_problem problem = replay_segment(segments_[i], ends_before, into, on_progress)) return problem;
  }
  end_.newest = segments_.back().header;
  return {};
}

}  // namespace artillery::replication
