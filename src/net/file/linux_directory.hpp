#pragma once

#include <fcntl.h>

#include <atomic>
#include <memory>
#include <string>
#include <utility>

#include "base/directory.hpp"

namespace artillery::net {

/// Opens a file for each call. So no thread waits for another one, and no descriptor stays open. Only the owner can
/// read a new file. The caller keeps other processes out of the directory.
class linux_directory : public virtual artillery::detail::directory {
public:
  /// `handle` is the open directory, which the caller owns. Without it, the first use creates the directory.
  explicit linux_directory(std::string path, int handle = AT_FDCWD) noexcept
      : path_{std::move(path)}, handle_{handle}, exists_{handle != AT_FDCWD} {}

  std::error_code list_names(std::vector<std::string>& into) override;
  std::error_code size_of(const std::string& name, std::uint64_t& size) override;
  std::error_code read(const std::string& name, std::uint64_t offset, std::span<std::byte> into,
                       std::size_t& count) override;
  std::error_code append(const std::string& name, bytes_view data) override;
  std::error_code append_sparsely(const std::string& name, bytes_view data) override;
  std::error_code truncate(const std::string& name, std::uint64_t size) override;
  std::error_code make_durable(const std::string& name) override;
  std::error_code make_all_durable(std::span<const std::string> names) override;
  std::error_code rename(const std::string& from, const std::string& to) override;
  std::error_code remove_durably(const std::string& name) override;
  std::error_code examine(const std::string& name, artillery::detail::file_facts& into) override;
  std::uint64_t shared_bytes(const std::string& name) override;
  std::error_code list_folder(const std::string& name, std::vector<std::string>& into) override;
  std::error_code make_folder(const std::string& name) override;
  bool try_link(const std::string& from, const std::string& to) override;
  std::error_code unlink(const std::string& name) override;
  std::error_code write_back(const std::string& name, std::uint64_t end, std::uint64_t pending_max) override;
  std::optional<std::uint64_t> free_space() override;
  [[nodiscard]] std::string path_of(const std::string& name) const override { return path_ + '/' + name; }

private:
  /// Returns the path from `handle_` to the file.
  [[nodiscard]] std::string relative(const std::string& name) const {
    return handle_ == AT_FDCWD ? path_of(name) : name;
  }
  [[nodiscard]] int open(const std::string& name, int flags) const;
  [[nodiscard]] std::error_code create_directory();
  [[nodiscard]] std::error_code sync_names();

  std::string path_;
  int handle_;
  std::atomic<bool> exists_;
  std::atomic<std::uint64_t> name_changes_{1};  // an earlier process may have left one
  std::atomic<std::uint64_t> synced_changes_{0};
};

/// Returns files that are never synced, and end with the object or the process. All share one unnamed file in `parent`.
/// If that is empty, it is $TMPDIR, or else /var/tmp or /tmp. Subfolders are in a `temporary_folder` there.
[[nodiscard]] std::unique_ptr<artillery::detail::directory> temporary_directory(std::string parent);

}  // namespace artillery::net
