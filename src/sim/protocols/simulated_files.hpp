#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <system_error>
#include <vector>

#include "base/random.hpp"
#include "replication/machines/files.hpp"

namespace artillery::sim {

/// The folder of a replicated log, in memory and for one thread. It outlives the processes that use it, and can be
/// copied. A change that fails may still take effect, as a whole or in part.
class simulated_files final : public replication::machines::files {
public:
  explicit simulated_files(std::uint64_t seed = 1) noexcept : random_{seed} {}

  [[nodiscard]] std::vector<std::string> names() override;
  [[nodiscard]] std::uint64_t size(const std::string& name) override;
  [[nodiscard]] std::size_t read(const std::string& name, std::uint64_t offset, std::span<std::byte> into) override;
  void append(const std::string& name, bytes_view data) override;
  void truncate(const std::string& name, std::uint64_t length) override;
  void sync(const std::string& name) override;
  void rename(const std::string& from, const std::string& to) override;
  void remove(const std::string& name) override;
  [[nodiscard]] std::string path_of(const std::string& name) const override { return name; }

  /// Tears what is not synced: files lose their end, parts before it, or their name. Includes `restart`.
  void power_cut();
  /// Ends the effect of `crash_after` and `fail_after`. No data is lost, as after a kill.
  void restart() noexcept { fails_at_.reset(); }
  /// So many more operations succeed. All later ones fail.
  void crash_after(std::uint64_t count) noexcept;
  /// So many more operations succeed, and then one fails. If that is a sync, later syncs skip its data, as in Linux.
  void fail_after(std::uint64_t count, std::errc error = std::errc::no_space_on_device) noexcept;
  /// Whether the operation that one of these two has chosen was reached.
  [[nodiscard]] bool has_failed() const noexcept { return fails_at_ && operations_ > *fails_at_; }
  /// Appends fail beyond this total size. Nothing: no limit.
  void set_capacity(std::optional<std::uint64_t> total) noexcept { capacity_ = total; }
  /// Flips one bit of this byte.
  void damage(const std::string& name, std::uint64_t offset);
  /// Lets its reads fail, as damage does in a file system with checksums.
  void make_unreadable(const std::string& name) { find(name).is_unreadable = true; }
  /// Flips any bit of any file. Returns false if there is none.
  bool damage();
  /// Lets a copy have other faults.
  void reseed(std::uint64_t seed) noexcept { random_ = detail::random{seed}; }
  /// Loses all files.
  void clear() noexcept { files_.clear(); }

  [[nodiscard]] std::uint64_t used() const noexcept;
  [[nodiscard]] std::uint64_t operations() const noexcept { return operations_; }
  [[nodiscard]] std::uint64_t bytes_read() const noexcept { return bytes_read_; }
  /// Returns the most bytes that one sync has written.
  [[nodiscard]] std::size_t largest_sync() const noexcept { return largest_sync_; }

private:
  struct contents {
    std::string cached;
    std::string durable;
    std::size_t clean = 0;  // a sync writes the bytes from here on
    bool has_durable_name = false;
    bool is_unreadable = false;
  };

  [[nodiscard]] bool begin_operation(const std::string& name);
  [[noreturn]] void fail(const std::string& name) const;
  [[nodiscard]] contents& find(const std::string& name);
  void tear(contents& file);

  detail::random random_;
  std::map<std::string, contents> files_;
  std::optional<std::uint64_t> capacity_;
  std::optional<std::uint64_t> fails_at_;
  bool keeps_failing_ = false;
  std::errc error_{};
  std::uint64_t operations_ = 0;
  std::uint64_t bytes_read_ = 0;
  std::size_t largest_sync_ = 0;
};

}  // namespace artillery::sim
