#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "base/directory.hpp"

namespace artillery::replication::machines {

using artillery::detail::file_facts;
class streamed_files;

/// Throws `std::system_error` if there is an error.
void throw_file_error(std::error_code error, const char* action, const std::string& path);

/// The folder of a node's log. It has the calls of `detail::directory`, but throws their errors, with the file's path.
class files {
public:
  explicit files(std::unique_ptr<artillery::detail::directory> folder) noexcept : folder_{std::move(folder)} {}

  /// Lets a `disk_worker` read the folder of a stopped node. Leftovers and torn ends stay, and repairs fail.
  void set_read_only() noexcept { is_read_only_ = true; }
  /// Lets these files take the place of empty ones. Call it before all other functions; null ends that.
  void set_streams(streamed_files* streams) noexcept { streams_ = streams; }

  [[nodiscard]] std::vector<std::string> names();
  [[nodiscard]] std::uint64_t size(const std::string& name);
  [[nodiscard]] std::size_t read(const std::string& name, std::uint64_t offset, std::span<std::byte> into);
  void append(const std::string& name, bytes_view data);
  void append_sparsely(const std::string& name, bytes_view data);
  void truncate(const std::string& name, std::uint64_t length);
  void sync(const std::string& name);
  /// Returns false if each file needs its own `sync`.
  [[nodiscard]] bool try_sync_all(std::span<const std::string> names);
  void rename(const std::string& from, const std::string& to);
  void remove(const std::string& name);
  [[nodiscard]] file_facts examine(const std::string& name);
  /// Returns the bytes of an examined file that deleting it would not free.
  [[nodiscard]] std::uint64_t bytes_without_space(const std::string& name, const file_facts& facts);
  [[nodiscard]] std::vector<std::string> names_in(const std::string& name);
  void make_folder(const std::string& name);
  [[nodiscard]] bool try_link(const std::string& from, const std::string& to) {
    return !is_read_only_ && folder_->try_link(from, to);
  }
  void unlink(const std::string& name);
  /// Leaves at most `unsynced_bytes_max` pending.
  void write_back(const std::string& name, std::uint64_t end);
  [[nodiscard]] std::optional<std::uint64_t> free_space() { return folder_->free_space(); }
  [[nodiscard]] std::string path_of(const std::string& name) const { return folder_->path_of(name); }

private:
  void check(std::error_code error, const char* action, const std::string& name) const;
  void check_writable() const;

  std::unique_ptr<artillery::detail::directory> folder_;
  streamed_files* streams_ = nullptr;
  bool is_read_only_ = false;
};

}  // namespace artillery::replication::machines
