#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "base/log_files.hpp"
#include "base/random.hpp"

namespace artillery::sim {

/// Files in memory, with the faults of a real disk. It outlives the processes that use it, and can be copied. One
/// thread may use it at a time.
class simulated_disk {
public:
  struct file {
    std::vector<std::byte> seen;     ///< by processes
    std::vector<std::byte> on_disk;  ///< after a power cut
    std::size_t clean = 0;           ///< a sync writes the bytes from here on
    std::size_t size_min = 0;        ///< the least size since the last sync
    bool has_durable_name = false;
    bool is_unreadable = false;
    bool is_folder = false;  ///< only its sync makes the names in it durable

    void write(std::size_t at, bytes_view data);
    void shorten(std::uint64_t size);
    void write_back();
    void tear(detail::random& random);
  };

  std::map<std::string, file> files;  ///< those of a folder have its name and a slash before their own names
  std::uint64_t space = UINT64_MAX;
  std::uint64_t reserve = 0;
  bool reports_space = true;  ///< false: `space` is a quota
  std::error_code write_error;
  std::error_code read_error;
  std::optional<std::size_t> reads_before_passing_error;  ///< one read then ends with an input/output error
  bool fails_to_sync = false;
  std::error_code sync_error = std::make_error_code(std::errc::io_error);  ///< if it fails to sync
  std::size_t syncs = 0;
  std::function<void()> before_sync;  ///< may look at the disk
  /// Called when `log_files::create` has named a file, before the directory is synced.
  std::function<void(const std::string& name)> before_sync_of_directory;

  /// Tears what is not synced: files lose their end, parts before it, or their name. Includes `restart`.
  void lose_power(detail::random& random);
  void power_cut() { lose_power(random_); }
  /// Ends the effect of `crash_after` and `fail_after`. No data is lost, as after a kill.
  void restart() noexcept { fails_at_.reset(); }
  /// So many more operations succeed. All later ones fail.
  void crash_after(std::uint64_t count) noexcept;
  /// So many more operations succeed, and then one fails. If that is a sync, later syncs skip its data, as in Linux.
  void fail_after(std::uint64_t count, std::errc error = std::errc::no_space_on_device) noexcept;
  /// Whether the operation that one of these two has chosen was reached.
  [[nodiscard]] bool has_failed() const noexcept { return fails_at_ && operations_ > *fails_at_; }
  /// Nothing: no limit.
  void set_capacity(std::optional<std::uint64_t> total) noexcept { space = total.value_or(UINT64_MAX); }
  /// Flips one bit of this byte.
  void damage(const std::string& name, std::uint64_t offset);
  /// Flips any bit of any file. Returns false if there is none.
  bool damage();
  /// Lets its reads fail, as damage does in a file system with checksums.
  void make_unreadable(const std::string& name) { files.at(name).is_unreadable = true; }
  /// Lets a copy have other faults.
  void reseed(std::uint64_t seed) noexcept { random_ = detail::random{seed}; }
  /// Loses all files.
  void clear() noexcept { files.clear(); }

  [[nodiscard]] std::uint64_t used() const noexcept;
  [[nodiscard]] std::uint64_t operations() const noexcept { return operations_; }
  [[nodiscard]] std::uint64_t bytes_read() const noexcept { return bytes_read_; }
  /// Returns the most bytes that one sync has written.
  [[nodiscard]] std::size_t largest_sync() const noexcept { return largest_sync_; }

private:
  friend class simulated_log_files;

  [[nodiscard]] bool has_crashed() const noexcept { return keeps_failing_ && has_failed(); }
  [[nodiscard]] std::error_code begin_operation();
  /// Also fails if the file is missing.
  [[nodiscard]] std::error_code begin_operation(const std::string& name);
  /// Makes a change of an existing file. One that fails may still take effect.
  [[nodiscard]] std::error_code change(const std::string& name, const std::function<void()>& effect);
  [[nodiscard]] std::error_code write_file(const std::string& name, std::optional<std::uint64_t> offset,
                                           bytes_view data);
  [[nodiscard]] std::error_code allocate(std::uint64_t size);
  [[nodiscard]] std::uint64_t unused() const noexcept;
  [[nodiscard]] std::vector<std::string> names_in(const std::string& folder) const;

  detail::random random_{1};
  std::map<std::string, file> removed_;  // since the directory was synced: a power cut may bring them back
  std::optional<std::uint64_t> fails_at_;
  bool keeps_failing_ = false;
  std::error_code error_;
  std::uint64_t operations_ = 0;
  std::uint64_t bytes_read_ = 0;
  std::size_t largest_sync_ = 0;
};

/// What one process has opened of a simulated disk.
class simulated_log_files final : public detail::log_files {
public:
  explicit simulated_log_files(simulated_disk& disk) noexcept : disk_{disk} {}

  std::error_code list_names(std::vector<std::string>& into) override;
  std::error_code size_of(const std::string& name, std::uint64_t& size) override;
  std::error_code read(const std::string& name, std::uint64_t offset, std::span<std::byte> into,
                       std::size_t& count) override;
  std::error_code append(const std::string& name, bytes_view data) override { return disk_.write_file(name, {}, data); }
  std::error_code truncate(const std::string& name, std::uint64_t size) override;
  std::error_code make_durable(const std::string& name) override;
  std::error_code rename(const std::string& from, const std::string& to) override;
  std::error_code remove_durably(const std::string& name) override;
  std::error_code examine(const std::string& name, detail::file_facts& into) override;
  std::error_code list_folder(const std::string& name, std::vector<std::string>& into) override;
  std::error_code make_folder(const std::string& name) override;
  std::error_code unlink(const std::string& name) override;
  std::error_code write_back(const std::string& /*name*/, std::uint64_t /*end*/,
                             std::uint64_t /*pending_max*/) override {
    return {};
  }
  [[nodiscard]] std::string path_of(const std::string& name) const override { return name; }

  std::error_code list(std::vector<file>& into) override;
  std::error_code create(const std::string& name, std::span<const bytes> contents) override;
  std::error_code create_beside(const std::string& name, std::span<const bytes> contents) override;
  std::error_code use(const std::string& name) override { return disk_.begin_operation(used_ = name); }
  std::error_code reuse(const std::string& name) override { return use(name); }
  std::error_code write(std::uint64_t offset, std::span<const bytes_view> pieces) override;
  std::error_code cut(std::uint64_t size) override { return truncate(used_, size); }
  std::error_code sync() override { return make_durable(used_); }
  std::error_code remove(const std::string& name) override;
  std::error_code set_aside(std::span<const std::string> /*names*/, const std::string& /*prefix*/,
                            std::string& /*folder*/) override {
    return std::make_error_code(std::errc::not_supported);
  }
  std::error_code save_in_folder(std::span<const std::string> names, const std::string& folder,
                                 const folder_filler& add_more) override;
  std::error_code remove_folder(const std::string& folder) override;
  std::optional<std::uint64_t> free_space() override {
    return disk_.reports_space ? std::optional{disk_.unused()} : std::nullopt;
  }
  std::error_code reserve(std::uint64_t size) override;
  std::uint64_t reserved() override { return disk_.reserve; }

private:
  simulated_disk& disk_;
  std::string used_;
};

}  // namespace artillery::sim
