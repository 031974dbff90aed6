#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "net/file/log_files.hpp"
#include "replication/storage/disk_problem.hpp"
#include "replication/storage/needed_segments.hpp"
#include "replication/storage/replay.hpp"
#include "replication/storage/segment.hpp"

namespace artillery::replication {

/// Where a log ends, and what is needed to continue it.
struct log_end {
  segment_header newest;          // of the newest segment; without a log: its number is 0
  std::uint64_t position = 1;     // of the next group
  std::uint64_t size = 0;         // of the valid part of the newest segment
  std::uint64_t last_at = 0;      // where the last group begins. It may be only in a cache.
  std::vector<std::byte> last;    // its bytes
  std::uint64_t incarnation = 0;  // as of the end
  std::uint64_t epoch = 0;
  needed_segments needed;
  std::vector<std::string> leftover;  // files that are no longer needed
};

/// Reads the log in a directory. Changes no file.
class log_reader {
public:
  using progress = std::function<void(std::uint64_t bytes_read, std::uint64_t bytes_in_all)>;

  /// `path` is for explanations.
  log_reader(net::log_files& files, std::string path, std::uint64_t chain, const node_id& node)
      : files_{files}, path_{std::move(path)}, chain_{chain}, node_{node} {}
  /// Reads the log of any chain and node.
  log_reader(net::log_files& files, std::string path) : files_{files}, path_{std::move(path)}, accepts_any_{true} {}

  /// Lets `read` end early, with `std::errc::operation_canceled`, once any thread sets `flag`.
  void cancel_on(const std::atomic<bool>& flag) noexcept { cancelled_ = &flag; }

  [[nodiscard]] disk_problem read(replay& into, const progress& on_progress);
  [[nodiscard]] log_end& end() noexcept { return end_; }
  /// Bytes of a write that a crash or power failure interrupted. They are ignored.
  [[nodiscard]] std::uint64_t torn_bytes() const noexcept { return torn_; }

private:
  struct segment {
    std::uint64_t number;
    std::uint64_t size;
    segment_header header;
  };

  [[nodiscard]] disk_problem find_segments();
  [[nodiscard]] disk_problem read_at(std::uint64_t number, std::uint64_t offset, std::span<std::byte> into,
                                     std::size_t& count);
  [[nodiscard]] disk_problem read_header(segment& of);
  [[nodiscard]] disk_problem read_more(const segment& from);
  [[nodiscard]] disk_problem find_group(const segment& from, std::size_t at, std::optional<found_group>& found);
  [[nodiscard]] disk_problem find_mark(const segment& in, std::uint64_t from, bool& is_found);
  [[nodiscard]] disk_problem check_end(const segment& from, std::size_t at);
  [[nodiscard]] disk_problem replay_segment(const segment& from, std::uint64_t ends_before, replay& into,
                                            const progress& on_progress);
  [[nodiscard]] bool replay_group(const found_group& group, replay& into);
  [[nodiscard]] std::string place(std::uint64_t number) const { return path_ + "/" + segment_name(number); }
  [[nodiscard]] std::string place(std::uint64_t number, std::size_t at) const {
    return place(number) + ", byte " + std::to_string(at) + ",";
  }
  [[nodiscard]] bool is_cancelled() const noexcept {
    return cancelled_ != nullptr && cancelled_->load(std::memory_order_relaxed);
  }

  net::log_files& files_;
  std::string path_;
  std::uint64_t chain_ = 0;
  node_id node_;
  bool accepts_any_ = false;  // until the first header was read
  const std::atomic<bool>* cancelled_ = nullptr;

  std::vector<segment> segments_;  // that are needed, ascending
  // The window on the segment that is read. It is small, so that it stays in the processor's cache.
  bytes window_;
  bytes_buffer buffer_;        // its memory
  bytes_buffer former_;        // that of the window before, which the newest records may still share
  std::size_t window_at_ = 0;  // in the segment
  bool has_read_all_ = false;  // up to the end of the segment
  std::uint64_t bytes_read_ = 0;
  std::uint64_t bytes_in_all_ = 0;
  std::uint64_t torn_ = 0;
  log_end end_;
};

}  // namespace artillery::replication
