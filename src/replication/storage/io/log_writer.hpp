#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <system_error>

#include "net/file/log_files.hpp"
#include "replication/storage/io/log_reader.hpp"
#include "replication/storage/io/saved_engine.hpp"
#include "replication/storage/io/segment_recycler.hpp"

namespace artillery::replication {

/// Writes groups to the files of a log, one after another. Thread safety: one call at a time.
class log_writer {
public:
  /// A new segment begins when one is larger.
  static constexpr std::uint64_t segment_size_max = std::uint64_t{64} << 20U;

  /// Continues the log that `from` describes. It changes nothing before the first group is written.
  /// `objects` is null without an engine.
  log_writer(net::log_files& files, std::uint64_t chain, const node_id& node, log_end from,
             engine_saver* objects = nullptr);

  struct result {
    std::error_code error;    // none: the group is on disk
    bool can_repeat = false;  // something is used up, such as disk space; the log is as it was before
  };
  [[nodiscard]] result write(log_group& next, const group_summary& summary);
  /// Carries out a `kept_aside`, `kept_unconfirmed` or `kept_covered`. Sets `name` to the folder or file that has the
  /// data; it stays empty if there is nothing to save.
  [[nodiscard]] result save(const kept_item& order, std::string& name);

  /// Call it when no group waits. Writes that the last group was synced, for a reader that finds it damaged.
  void prove();
  /// Removes one file that is no longer needed, or frees a part of its space. Returns false if there is none.
  /// `written`: size of the group that was just written, if any.
  bool remove_unneeded(std::uint64_t written = 0);

  [[nodiscard]] const needed_segments& needed() const noexcept { return end_.needed; }
  [[nodiscard]] segment_recycler& recycler() noexcept { return recycler_; }

private:
  [[nodiscard]] result resume();
  [[nodiscard]] bool wants_segment(const group_summary& next) const noexcept;
  [[nodiscard]] std::error_code begin_segment(log_group& first, const group_summary& summary);
  [[nodiscard]] std::vector<bytes_view> seal(log_group& next) const;
  [[nodiscard]] result append(log_group& next);

  net::log_files& files_;
  segment_recycler recycler_{files_};
  std::map<std::string, std::uint64_t> covers_;  // `kept_aside::cover` of each folder that was saved
  engine_saver* objects_;
  std::uint16_t format_;
  log_end end_;
  bool is_resumed_ = false;
  bool is_proved_ = false;
  bool is_unsynced_ = false;  // the newest segment, since the disk was full; or it was closed
};

}  // namespace artillery::replication
