#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "base/random.hpp"
#include "net/file/log_files.hpp"

namespace tests {

/// A disk that outlives the objects that use it, and that can fail in ways that a real one shows only seldom.
class simulated_disk {
public:
  static constexpr std::size_t sector_size = 512;

  struct file {
    std::vector<std::byte> seen;     // by processes
    std::vector<std::byte> on_disk;  // after a power failure
    std::vector<bool> dirty;         // sectors that the next sync writes

    void write(std::size_t at, artillery::bytes_view data) {
      if (seen.size() < at + data.size()) seen.resize(at + data.size());
      std::copy(data.begin(), data.end(), seen.begin() + static_cast<std::ptrdiff_t>(at));
      dirty.resize((seen.size() + sector_size - 1) / sector_size);
      for (std::size_t sector = at / sector_size; sector * sector_size < at + data.size(); ++sector)
        dirty[sector] = true;
    }
    /// Writes some dirty sectors to the disk, and the new size.
    template <class Chosen>
    void write_back(std::size_t size, Chosen chosen) {
      on_disk.resize(size);
      for (std::size_t sector = 0; sector < dirty.size(); ++sector) {
        const std::size_t begin = sector * sector_size;
        if (!dirty[sector] || begin >= size || !chosen()) continue;
        const std::size_t end = std::min({begin + sector_size, size, seen.size()});
        std::copy(seen.begin() + static_cast<std::ptrdiff_t>(begin), seen.begin() + static_cast<std::ptrdiff_t>(end),
                  on_disk.begin() + static_cast<std::ptrdiff_t>(begin));
      }
    }
  };

  std::map<std::string, file> files;
  std::map<std::string, file> removed;  // since the directory was synced: a power failure may bring them back
  std::uint64_t space = static_cast<std::uint64_t>(-1);
  std::uint64_t reserve = 0;
  bool reports_space = true;  // false: `space` is a quota
  std::error_code write_error;
  std::error_code read_error;
  std::optional<std::size_t> reads_before_passing_error;  // one read then ends with an input/output error
  bool fails_to_sync = false;
  std::error_code sync_error = std::make_error_code(std::errc::io_error);  // if it fails to sync
  std::size_t syncs = 0;
  std::function<void()> before_sync;  // may look at the disk
  /// Called when a new file has its name, before the directory is synced: after a power failure, it may be missing.
  std::function<void(const std::string& name)> before_sync_of_directory;

  /// Each file has some of the sectors that were not synced, and an old or a new size.
  void lose_power(artillery::detail::random& random) {
    for (auto& [name, each] : removed) {
      if (random.below(2) == 0) files.emplace(name, std::move(each));
    }
    removed.clear();
    for (auto& [name, each] : files) {
      const bool has_new_size = random.below(2) == 0;
      each.write_back(has_new_size ? each.seen.size() : each.on_disk.size(), [&] { return random.below(2) == 0; });
      each.seen = each.on_disk;
      each.dirty.clear();
    }
  }

  [[nodiscard]] std::uint64_t used() const {
    std::uint64_t sum = reserve;
    for (const auto& [name, each] : files) sum += each.seen.size();
    return sum;
  }
};

class simulated_files final : public artillery::net::log_files {
public:
  explicit simulated_files(simulated_disk& disk) : disk_{disk} {}

  std::error_code list(std::vector<file>& into) override {
    for (const auto& [name, each] : disk_.files) into.push_back({name, each.seen.size()});
    return {};
  }
  std::error_code read(const std::string& name, std::uint64_t offset, std::span<std::byte> into,
                       std::size_t& count) override {
    if (disk_.read_error) return disk_.read_error;
    if (auto& left = disk_.reads_before_passing_error; left && (*left)-- == 0) {
      left.reset();
      return std::make_error_code(std::errc::io_error);
    }
    if (!disk_.files.contains(name)) return std::make_error_code(std::errc::no_such_file_or_directory);
    const auto& seen = disk_.files.at(name).seen;
    const std::size_t at = std::min(static_cast<std::size_t>(offset), seen.size());
    count = std::min(into.size(), seen.size() - at);
    std::copy_n(seen.begin() + static_cast<std::ptrdiff_t>(at), count, into.begin());
    return {};
  }
  std::error_code create(const std::string& name, std::span<const artillery::bytes> contents) override {
    simulated_disk::file made;
    for (const artillery::bytes& each : contents) made.write(made.seen.size(), each.view());
    if (const auto error = error_of_write(made.seen.size())) return error;
    if (disk_.fails_to_sync) return disk_.sync_error;
    ++disk_.syncs;
    made.on_disk = made.seen;
    made.dirty.clear();
    disk_.files[name] = std::move(made);
    if (disk_.before_sync_of_directory) disk_.before_sync_of_directory(name);
    disk_.removed.clear();
    return use(name);
  }
  std::error_code use(const std::string& name) override {
    used_ = &disk_.files.at(name);
    return {};
  }
  /// Writes what there is space for.
  std::error_code write(std::uint64_t offset, std::span<const artillery::bytes_view> pieces) override {
    auto at = static_cast<std::size_t>(offset);
    for (const artillery::bytes_view piece : pieces) {
      const std::size_t end = std::max(at + piece.size(), used_->seen.size());
      const auto error = error_of_write(end - used_->seen.size());
      used_->write(at, error ? piece.first(piece.size() / 2) : piece);
      if (error) return error;
      at += piece.size();
    }
    return {};
  }
  std::error_code cut(std::uint64_t size) override {
    used_->seen.resize(static_cast<std::size_t>(size));
    return {};
  }
  /// After an error, the system takes the sectors for written.
  std::error_code sync() override {
    if (disk_.before_sync) disk_.before_sync();
    ++disk_.syncs;
    if (!disk_.fails_to_sync) used_->write_back(used_->seen.size(), [] { return true; });
    used_->dirty.assign(used_->dirty.size(), false);
    return disk_.fails_to_sync ? disk_.sync_error : std::error_code{};
  }
  std::error_code remove(const std::string& name) override {
    if (auto found = disk_.files.extract(name)) disk_.removed[name] = std::move(found.mapped());
    return {};
  }
  std::error_code set_aside(std::span<const std::string> /*names*/, const std::string& /*prefix*/,
                            std::string& /*folder*/) override {
    return std::make_error_code(std::errc::not_supported);
  }
  /// The files of a folder have its name and a slash before their own names.
  std::error_code save_in_folder(std::span<const std::string> names, const std::string& folder,
                                 const folder_filler& add_more) override {
    const auto found = disk_.files.lower_bound(folder + "/");
    if (found != disk_.files.end() && found->first.starts_with(folder + "/")) return {};
    if (const auto error = error_of_write(disk_.files.at(names.back()).seen.size())) return error;
    const auto create_in_folder = [&](const std::string& name, std::span<const artillery::bytes> contents) {
      return create_beside(folder + "/" + name, contents);
    };
    if (const auto error = add_more ? add_more(create_in_folder) : std::error_code{}) {
      std::erase_if(disk_.files, [&](const auto& each) { return each.first.starts_with(folder + "/"); });
      return error;
    }
    for (const std::string& name : names) {
      const std::vector<std::byte>& seen = disk_.files.at(name).seen;
      disk_.files[folder + "/" + name] = {seen, seen, {}};
    }
    return {};
  }
  std::error_code remove_folder(const std::string& folder) override {
    std::erase_if(disk_.files, [&](const auto& each) { return each.first.starts_with(folder + "/"); });
    return {};
  }
  std::error_code create_beside(const std::string& name, std::span<const artillery::bytes> contents) override {
    simulated_disk::file* const before = used_;
    const std::error_code error = create(name, contents);
    used_ = before;
    return error;
  }
  std::optional<std::uint64_t> free_space() override {
    return disk_.reports_space ? std::optional{disk_.space - std::min(disk_.space, disk_.used())} : std::nullopt;
  }
  std::error_code reserve(std::uint64_t size) override {
    const std::error_code error = size > disk_.reserve ? error_of_write(size - disk_.reserve) : std::error_code{};
    if (!error) disk_.reserve = size;
    return error;
  }
  std::uint64_t reserved() override { return disk_.reserve; }

private:
  [[nodiscard]] std::error_code error_of_write(std::uint64_t more) const {
    if (disk_.write_error) return disk_.write_error;
    return disk_.used() + more > disk_.space ? std::make_error_code(std::errc::no_space_on_device) : std::error_code{};
  }

  simulated_disk& disk_;
  simulated_disk::file* used_ = nullptr;
};

}  // namespace tests
