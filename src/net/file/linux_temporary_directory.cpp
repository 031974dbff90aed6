#include <algorithm>
#include <cstdlib>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <utility>

#include "net/file/file_descriptor.hpp"
#include "net/file/linux_directory.hpp"
#include "net/file/linux_file.hpp"
#include "net/file/temporary_folder.hpp"

namespace artillery::net {

namespace {

/// Each file is a list of extents in one sparse file without a name. Only subfolders and their files have real names.
class unnamed_files final : public artillery::detail::directory {
public:
  explicit unnamed_files(std::string parent) noexcept : parent_{std::move(parent)} {}

  std::error_code list_names(std::vector<std::string>& into) override {
    const std::lock_guard lock{mutex_};
    into.assign(folders_.begin(), folders_.end());
    for (const auto& each : files_) into.push_back(each.first);
    return create_space();
  }
  std::error_code size_of(const std::string& name, std::uint64_t& size) override {
    if (auto* const real = folder_of(name)) return real->size_of(name, size);
    const std::lock_guard lock{mutex_};
    if (!files_.contains(name)) return missing();
    size = files_[name].size;
    return {};
  }
  std::error_code read(const std::string& name, std::uint64_t offset, std::span<std::byte> into,
                       std::size_t& count) override {
    if (auto* const real = folder_of(name)) return real->read(name, offset, into, count);
    const std::lock_guard lock{mutex_};
    if (!files_.contains(name)) return missing();
    const extent_list& file = files_[name];
    std::size_t got = 0;
    for (count = 0; count < into.size() && offset < file.size; count += got, offset += got) {
      const std::size_t part = within_extent(offset, std::min<std::uint64_t>(into.size() - count, file.size - offset));
      if (const auto error = read_at(space_.number(), file.place_of(offset), into.subspan(count, part), got))
        return error;
      if (got != part) return std::make_error_code(std::errc::io_error);
    }
    return {};
  }
  std::error_code append(const std::string& name, bytes_view data) override {
    if (auto* const real = folder_of(name)) return real->append(name, data);
    const std::lock_guard lock{mutex_};
    if (const auto error = create_space()) return error;
    extent_list& file = files_[name];
    while (!data.empty()) {
      if (file.size == file.starts.size() * extent_size) {
        if (free_.empty()) free_.push_back(extents_++ * extent_size);
        file.starts.push_back(free_.back());
        free_.pop_back();
      }
      const bytes_view part = data.first(within_extent(file.size, data.size()));
      std::uint64_t place = file.place_of(file.size);
      if (const auto error = write_at(space_.number(), place, {&part, 1})) return error;
      file.size += part.size();
      data = data.subspan(part.size());
    }
    return {};
  }
  std::error_code truncate(const std::string& name, std::uint64_t size) override {
    if (auto* const real = folder_of(name)) return real->truncate(name, size);
    const std::lock_guard lock{mutex_};
    if (!files_.contains(name)) return missing();
    shorten(files_[name], size);
    return {};
  }
  std::error_code make_durable(const std::string& /*name*/) override { return {}; }
  std::error_code rename(const std::string& from, const std::string& to) override {
    if (folder_of(to) != nullptr) return move_into_folder(from, to);
    {
      const std::lock_guard lock{mutex_};
      if (!files_.contains(from)) return missing();
      std::swap(files_[from], files_[to]);
    }
    return remove_durably(from);
  }
  std::error_code remove_durably(const std::string& name) override {
    std::unique_lock lock{mutex_};
    const std::vector<std::uint64_t> starts = std::move(files_[name].starts);
    files_.erase(name);
    lock.unlock();  // freeing a large file takes seconds
    for (const std::uint64_t each : starts) free_extent(each);
    lock.lock();
    free_.insert(free_.end(), starts.rbegin(), starts.rend());
    return {};
  }
  std::error_code examine(const std::string& name, artillery::detail::file_facts& into) override {
    if (auto* const real = folder_of(name)) return real->examine(name, into);
    into = {};
    if (!size_of(name, into.size)) into.what = artillery::detail::file_facts::kind::file;
    return {};
  }
  std::error_code list_folder(const std::string& name, std::vector<std::string>& into) override {
    auto* const real = folder_of(name);
    return real == nullptr ? missing() : real->list_folder(name, into);
  }
  std::error_code make_folder(const std::string& name) override {
    if (auto* const real = folder_of(name)) return real->make_folder(name);
    const std::lock_guard creating{creation_};
    if (named_ == nullptr) {
      if (const auto error = root_.create(parent_)) return error;
      named_ = std::make_unique<linux_directory>(root_.path());
    }
    if (const auto error = named_->make_folder(name)) return error;
    const std::lock_guard lock{mutex_};
    folders_.insert(name);
    return {};
  }
  std::error_code unlink(const std::string& name) override {
    auto* const real = folder_of(name);
    if (real == nullptr) return remove_durably(name);
    if (const auto error = real->unlink(name)) return error;
    const std::lock_guard lock{mutex_};
    folders_.erase(name);
    return {};
  }
  std::error_code write_back(const std::string& /*name*/, std::uint64_t /*end*/,
                             std::uint64_t /*pending_max*/) override {
    return {};
  }
  std::optional<std::uint64_t> free_space() override { return linux_directory{parent_}.free_space(); }
  [[nodiscard]] std::string path_of(const std::string& name) const override {
    if (auto* const real = folder_of(name)) return real->path_of(name);
    return parent_ + "/(temporary file; TMPDIR names another place)/" + name;
  }

private:
  static constexpr std::uint64_t extent_size = std::uint64_t{1} << 20U;

  struct extent_list {
    std::vector<std::uint64_t> starts;
    std::uint64_t size = 0;

    [[nodiscard]] std::uint64_t place_of(std::uint64_t offset) const {
      return starts[static_cast<std::size_t>(offset / extent_size)] + offset % extent_size;
    }
  };

  static std::size_t within_extent(std::uint64_t offset, std::uint64_t count) noexcept {
    return static_cast<std::size_t>(std::min(count, extent_size - offset % extent_size));
  }
  static std::error_code missing() noexcept { return std::make_error_code(std::errc::no_such_file_or_directory); }
  /// Returns null for a file without a real name.
  [[nodiscard]] linux_directory* folder_of(const std::string& name) const {
    const std::lock_guard lock{mutex_};
    return folders_.contains(name.substr(0, name.find('/'))) ? named_.get() : nullptr;
  }
  std::error_code move_into_folder(const std::string& from, const std::string& to) {
    std::vector<std::byte> buffer(extent_size);
    std::size_t count = buffer.size();
    for (std::uint64_t offset = 0; count == buffer.size(); offset += count) {
      if (const auto error = read(from, offset, buffer, count)) return error;
      if (const auto error = append(to, {buffer.data(), count})) return error;
    }
    return remove_durably(from);
  }
  std::error_code create_space() {
    if (space_) return {};
    std::string pattern = parent_ + "/artillery-XXXXXX";
    int descriptor = ::open(parent_.c_str(), O_TMPFILE | O_RDWR | O_EXCL | O_CLOEXEC, 0600);
    if (descriptor < 0) {  // not every file system has unnamed files
      descriptor = ::mkostemp(pattern.data(), O_CLOEXEC);
      if (descriptor < 0) return last_file_error();
      ::unlink(pattern.c_str());
    }
    space_ = file_descriptor{descriptor};
    return {};
  }
  void shorten(extent_list& file, std::uint64_t length) {
    file.size = std::min(file.size, length);
    for (; file.starts.size() * extent_size >= file.size + extent_size; file.starts.pop_back()) {
      free_.push_back(file.starts.back());
      free_extent(free_.back());
    }
  }
  /// If the file system cannot free the space, it is still used again.
  void free_extent(std::uint64_t start) const noexcept {
    static_cast<void>(::fallocate(space_.number(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                                  static_cast<off_t>(start), static_cast<off_t>(extent_size)));
  }

  std::string parent_;
  std::mutex creation_;  // of the next two, which may take long
  temporary_folder root_;
  std::unique_ptr<linux_directory> named_;
  mutable std::mutex mutex_;
  std::set<std::string> folders_;
  file_descriptor space_;
  std::uint64_t extents_ = 0;
  std::vector<std::uint64_t> free_;
  std::map<std::string, extent_list> files_;
};

}  // namespace

std::unique_ptr<artillery::detail::directory> temporary_directory(std::string parent) {
  if (const char* const given = std::getenv("TMPDIR"); parent.empty() && given != nullptr) parent = given;
  if (parent.empty()) parent = ::access("/var/tmp", W_OK) == 0 ? "/var/tmp" : "/tmp";  // /tmp is often in memory
  return std::make_unique<unnamed_files>(std::move(parent));
}

}  // namespace artillery::net
