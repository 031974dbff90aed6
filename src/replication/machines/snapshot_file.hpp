#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "replication/machines/file_format.hpp"
#include "replication/machines/jobs.hpp"

// The file of a snapshot: a header, the machine's bytes, and a trailer. Its name says how far it has come.

namespace artillery::replication::machines {

namespace snapshot_names {
inline constexpr const char* writing = "snapshot.writing";
inline constexpr const char* receiving = "snapshot.receiving";
inline constexpr const char* accepted = "snapshot.accepted";  ///< the journal may still need its reset
inline constexpr const char* unloaded = "snapshot.unloaded";  ///< `must_load`; it replaces `loaded`
inline constexpr const char* loaded = "snapshot";
/// An empty file: the snapshot is from a backup, so it may lack data that the state machine has.
inline constexpr const char* restored = "restored";
}  // namespace snapshot_names

inline constexpr std::size_t snapshot_trailer_size = 12;

/// Returns the name of the stored snapshot.
[[nodiscard]] inline const char* snapshot_name(bool must_load) noexcept {
  return must_load ? snapshot_names::unloaded : snapshot_names::loaded;
}
/// Reads only header and trailer. Returns nothing if they are damaged, or the file is missing.
[[nodiscard]] std::optional<snapshot_info> read_snapshot_info(files& folder, const std::string& name);
/// Throws `damaged_snapshot` unless the file has all these bytes.
[[nodiscard]] bytes read_snapshot_part(files& folder, const std::string& name, std::uint64_t offset, std::size_t count);
[[nodiscard]] job_failure damaged_snapshot(const files& folder, const std::string& name);
/// Removes an unfinished file after an error. If that fails, too, the next snapshot or start removes it.
void discard_snapshot(files& folder, const std::string& name);

/// Computes the checksum of a file while its bytes pass.
struct snapshot_check {
  snapshot_info of{};
  std::uint64_t offset = 0;
  std::uint32_t checksum = 0;

  void add(bytes_view data) noexcept;
  [[nodiscard]] bool is_complete() const noexcept { return offset >= of.size; }
  [[nodiscard]] bool has_passed() const noexcept { return offset == of.size && checksum == of.checksum; }
};

/// Writes the file `snapshot_names::writing`, through a buffer.
class snapshot_output {
public:
  /// `expect_room`: see `machine_worker::limit_snapshots`.
  snapshot_output(files& folder, const position& at, std::function<void(std::uint64_t)> expect_room = {});

  void write(bytes_view data);
  /// Adds the trailer, and syncs.
  void finish();

private:
  files& folder_;
  std::function<void(std::uint64_t)> expect_room_;
  std::vector<std::byte> buffer_;
  std::uint64_t written_ = 0;
  std::uint32_t checksum_ = 0;
};

}  // namespace artillery::replication::machines
