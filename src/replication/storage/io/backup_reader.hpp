#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "artillery/replication/backup.hpp"
#include "replication/chain/durability.hpp"
#include "replication/storage/backup_codec.hpp"
#include "replication/storage/disk_problem.hpp"
#include "replication/storage/log_groups.hpp"

namespace artillery::replication {

/// Reads a backup from a file or pipe, and checks it. One group is in memory at a time.
class backup_reader {
public:
  /// `path` is for explanations, too.
  backup_reader(std::string path, backup_progress on_progress)
      : path_{std::move(path)}, on_progress_{std::move(on_progress)} {}
  /// Sets `piece` to the next bytes of a backup, or to none at its end.
  using source = std::function<std::error_code(bytes& piece)>;
  /// Reads from a function. `name` is for explanations.
  backup_reader(source from, std::string name) : path_{std::move(name)}, source_{std::move(from)} {}
  backup_reader(const backup_reader&) = delete;
  backup_reader& operator=(const backup_reader&) = delete;
  ~backup_reader();

  /// Opens the file, and reads what it says about itself at its beginning.
  [[nodiscard]] disk_problem open();
  /// Reads the rest. Passes the items of each group to `take` after the group was checked. If `take` returns an error,
  /// the reader stops and returns it. Likewise, `groups` gets the replicated log.
  [[nodiscard]] disk_problem read(const std::function<disk_problem(std::vector<kept_item>)>& take,
                                  log_group_sink& groups);
  /// Sets a function that `read` calls before it passes a group on. Its error stops the reader.
  void before_each_group(std::function<disk_problem()> check) { before_group_ = std::move(check); }

  [[nodiscard]] const backup_info& info() const noexcept { return info_; }
  /// Size of the file. 0 if it is no regular file.
  [[nodiscard]] std::uint64_t size() const noexcept { return size_; }
  /// Random number that tells this backup from all others.
  [[nodiscard]] std::uint64_t mark() const noexcept { return mark_; }
  /// Latest epoch that the items mention.
  [[nodiscard]] std::uint64_t epoch() const noexcept { return epoch_; }

private:
  [[nodiscard]] disk_problem read_some(std::span<std::byte> into, std::size_t& count);
  [[nodiscard]] disk_problem fill(std::size_t size);
  [[nodiscard]] disk_problem read_group(log_group_sink& groups, bool& is_last);
  [[nodiscard]] bool follows(const kept_item& next);
  [[nodiscard]] disk_problem damaged() const;
  [[nodiscard]] disk_problem incomplete(std::uint64_t size) const;

  std::string path_;
  backup_progress on_progress_;
  std::function<disk_problem()> before_group_;
  source source_;
  bytes unread_;  // the rest of its last piece
  int file_ = -1;
  std::uint64_t size_ = 0;  // of the file; 0: unknown
  std::uint64_t mark_ = 0;
  std::uint64_t position_ = 1;
  std::uint64_t epoch_ = 0;
  std::uint64_t group_at_ = 0;   // where the group begins that is being read
  std::vector<std::byte> read_;  // the header or group so far
  std::vector<kept_item> items_;
  backup_info info_;
  bool has_begun_ = false;  // the copy
  bool has_ended_ = false;
  bool has_log_ = false;
  bool has_log_begun_ = false;
  window_finder finder_;
};

}  // namespace artillery::replication
