#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "log/files/file_format.hpp"
#include "log/jobs.hpp"

// The file of a snapshot: a header, the machine's bytes, and a trailer. Its name says how far it has come.
// For a snapshot with a folder, the file only refers to that folder. So one rename replaces any snapshot.

namespace artillery::replication::machines {

namespace snapshot_names {
inline constexpr const char* writing = "snapshot.writing";
inline constexpr const char* receiving = "snapshot.receiving";
inline constexpr const char* accepted = "snapshot.accepted";  ///< the journal may still need its reset
inline constexpr const char* unloaded = "snapshot.unloaded";  ///< `must_load`; it replaces `loaded`
inline constexpr const char* loaded = "snapshot";
/// An empty file: the snapshot is from a backup, so it may lack data that the state machine has.
inline constexpr const char* restored = "restored";
/// Records how much of `receiving` is synced.
inline constexpr const char* progress = "snapshot.progress";
}  // namespace snapshot_names

/// Each thread has its own prefix for `new_root`.
namespace root_prefixes {
inline constexpr const char* written = "written-";
inline constexpr const char* received = "received-";
inline constexpr const char* erased = "erased-";
}  // namespace root_prefixes

/// Files in the folder of a snapshot that say something about it.
namespace root_marks {
inline constexpr const char* streamed = "/streamed";  ///< some of its files exist only while the database is open
inline constexpr const char* taken = "/taken";        ///< a load has linked files that the database will change
}  // namespace root_marks

struct stored_snapshot {
  snapshot_info info{};
  std::string root{};  ///< the name of its folder, or else of its file
  std::uint64_t linked_bytes = 0;
};

inline constexpr std::size_t snapshot_trailer_size = 12;

/// Returns the name of the stored snapshot.
[[nodiscard]] inline const char* snapshot_name(bool must_load) noexcept {
  return must_load ? snapshot_names::unloaded : snapshot_names::loaded;
}
/// Reads only header and trailer. Returns nothing if they are damaged, or the file is missing.
[[nodiscard]] std::optional<snapshot_info> read_snapshot_info(files& folder, const std::string& name);
[[nodiscard]] std::optional<stored_snapshot> find_snapshot(files& folder, const std::string& name);
/// Whether a snapshot with a folder has this one of the `root_marks`.
[[nodiscard]] bool has_mark(files& folder, const std::string& root, const char* mark);
/// Appends `note` to the mark's file.
void set_mark(files& folder, const std::string& root, const char* mark, std::string_view note = {});
/// Writes and syncs the new file of a snapshot with a folder.
void write_snapshot_reference(files& folder, const std::string& name, const stored_snapshot& to);
/// Returns a name that is not in use.
[[nodiscard]] std::string new_root(files& folder, const char* prefix, std::uint64_t index);
/// Whether `new_root` can return this name.
[[nodiscard]] bool is_root(std::string_view name) noexcept;
/// Throws `damaged_snapshot` unless the file has all these bytes.
[[nodiscard]] bytes read_snapshot_part(files& folder, const std::string& name, std::uint64_t offset, std::size_t count);
[[nodiscard]] job_failure damaged_snapshot(const files& folder, const std::string& name, const std::string& fault = {});
}  // namespace artillery::replication::machines
