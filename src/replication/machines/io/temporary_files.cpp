#include <algorithm>
#include <cstdlib>
#include <map>
#include <mutex>
#include <optional>
#include <utility>

#include "replication/machines/io/folder_files.hpp"
#include "replication/machines/io/system_file.hpp"

namespace artillery::replication::machines {

namespace {

/// Each file is a list of extents in one sparse file without a name.
class unnamed_files final : public files {
public:
  explicit unnamed_files(std::string parent) noexcept : parent_{std::move(parent)} {}

  std::vector<std::string> names() override {
    const std::lock_guard lock{mutex_};
    create_space();
    std::vector<std::string> found;
    for (const auto& each : files_) found.push_back(each.first);
    return found;
  }
  std::uint64_t size(const std::string& name) override {
    const std::lock_guard lock{mutex_};
    return find(name).size;
  }
  std::size_t read(const std::string& name, std::uint64_t offset, std::span<std::byte> into) override {
    const std::lock_guard lock{mutex_};
    const extent_list& file = find(name);
    std::size_t done = 0;
    while (done < into.size() && offset < file.size) {
      const std::size_t count = within_extent(offset, std::min<std::uint64_t>(into.size() - done, file.size - offset));
      if (space_->read(file.place_of(offset), into.subspan(done, count)) != count)
        throw_file_error(std::make_error_code(std::errc::io_error), "read", path_of(name));
      done += count;
      offset += count;
    }
    return done;
  }
  void append(const std::string& name, bytes_view data) override {
    const std::lock_guard lock{mutex_};
    create_space();
    extent_list& file = files_[name];
    while (!data.empty()) {
      if (file.size == file.starts.size() * extent_size) {
        if (free_.empty()) free_.push_back(extents_++ * extent_size);
        file.starts.push_back(free_.back());
        free_.pop_back();
      }
      const std::size_t count = within_extent(file.size, data.size());
      space_->write(file.place_of(file.size), data.first(count));
      file.size += count;
      data = data.subspan(count);
    }
  }
  void truncate(const std::string& name, std::uint64_t length) override {
    const std::lock_guard lock{mutex_};
    shorten(find(name), length);
  }
  void sync(const std::string& /*name*/) override {}
  void rename(const std::string& from, const std::string& to) override {
    {
      const std::lock_guard lock{mutex_};
      extent_list& source = find(from);
      std::swap(source, files_[to]);
    }
    remove(from);
  }
  void remove(const std::string& name) override {
    const std::lock_guard lock{mutex_};
    shorten(files_[name], 0);
    files_.erase(name);
  }
  std::string path_of(const std::string& name) const override { return parent_ + "/(temporary file)/" + name; }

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
  extent_list& find(const std::string& name) {
    if (!files_.contains(name))
      throw_file_error(std::make_error_code(std::errc::no_such_file_or_directory), "open", path_of(name));
    return files_.at(name);
  }
  void create_space() {
    if (space_) return;
    std::string description = "a temporary file in " + parent_ + " (TMPDIR names another place)";
    std::string pattern = parent_ + "/artillery-XXXXXX";
    int descriptor = ::open(parent_.c_str(), O_TMPFILE | O_RDWR | O_EXCL | O_CLOEXEC, 0600);
    if (descriptor < 0) {  // not every file system has unnamed files
      descriptor = ::mkostemp(pattern.data(), O_CLOEXEC);
      if (descriptor < 0) throw_file_error(net::last_file_error(), "create", description);
      ::unlink(pattern.c_str());
    }
    space_.emplace(descriptor, std::move(description));
  }
  void shorten(extent_list& file, std::uint64_t length) {
    file.size = std::min(file.size, length);
    for (; file.starts.size() * extent_size >= file.size + extent_size; file.starts.pop_back()) {
      free_.push_back(file.starts.back());
      // If the file system cannot free the space, it is still used again.
      static_cast<void>(::fallocate(space_->handle(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                                    static_cast<off_t>(free_.back()), static_cast<off_t>(extent_size)));
    }
  }

  std::string parent_;
  std::mutex mutex_;
  std::optional<system_file> space_;
  std::uint64_t extents_ = 0;
  std::vector<std::uint64_t> free_;
  std::map<std::string, extent_list> files_;
};

}  // namespace

std::unique_ptr<files> temporary_files(std::string parent) {
  if (const char* const given = std::getenv("TMPDIR"); parent.empty() && given != nullptr) parent = given;
  if (parent.empty()) parent = ::access("/var/tmp", W_OK) == 0 ? "/var/tmp" : "/tmp";  // /tmp is often in memory
  return std::make_unique<unnamed_files>(std::move(parent));
}

}  // namespace artillery::replication::machines
