#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "log/files/file_tree.hpp"
#include "log/snapshot/snapshot_file.hpp"
#include "log/snapshot/snapshot_list.hpp"

namespace artillery::replication::machines {

/// Writes the snapshot `snapshot_names::writing`.
class snapshot_output {
public:
  /// `expect_room`: see `machine_worker::limit_snapshots`.
  snapshot_output(files& folder, const position& at, std::function<void(std::uint64_t)> expect_room = {});

  void write(bytes_view data);
  /// See `snapshot_writer::folder`.
  [[nodiscard]] std::string folder();
  /// Creates that folder, and returns its path.
  [[nodiscard]] std::string make_folder();
  /// Removes it with its content.
  void clear_folder();
  /// Creates the empty file in it that stands for a streamed one. Returns its name in the log's folder.
  [[nodiscard]] std::string add_placeholder(const std::string& name);
  [[nodiscard]] bool has_folder() const noexcept { return !root_.empty(); }
  /// Completes and syncs the snapshot. Reads each file of its folder once.
  void finish(const progress_hook& progress = [] {});
  /// Removes what was written. If that fails, the next start removes it.
  void discard(const progress_hook& progress);

private:
  void finish_folder(const snapshot_part& stream, const progress_hook& progress);
  [[nodiscard]] std::uint32_t checksum_of(const std::string& name, const file_facts& facts,
                                          const progress_hook& progress);
  [[noreturn]] void refuse(const std::string& name, const std::string& fault) const;

  files& folder_;
  position at_;
  std::function<void(std::uint64_t)> expect_room_;
  std::string root_;
  std::string stream_ = snapshot_names::writing;
  std::vector<std::byte> buffer_;
  std::uint64_t written_ = 0;
  std::uint32_t checksum_ = 0;
};

}  // namespace artillery::replication::machines
