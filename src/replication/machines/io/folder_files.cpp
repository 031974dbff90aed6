#include "replication/machines/io/folder_files.hpp"

#include <atomic>
#include <cstdio>
#include <filesystem>
#include <utility>

#include "net/file/durable_file.hpp"
#include "replication/machines/io/system_file.hpp"

namespace artillery::replication::machines {

namespace {

/// Opens a file for each call. So no thread waits for another one, and no descriptor stays open.
class files_in_folder final : public files {
public:
  explicit files_in_folder(std::string path) noexcept : path_{std::move(path)} {}

  std::vector<std::string> names() override {
    create_folder();
    std::vector<std::string> found;
    std::error_code error;
    for (std::filesystem::directory_iterator each{path_, error}, end; !error && each != end; each.increment(error))
      found.push_back(each->path().filename().string());
    throw_file_error(error, "list", path_);
    return found;
  }
  std::uint64_t size(const std::string& name) override {
    std::error_code error;
    const std::uint64_t found = std::filesystem::file_size(path_of(name), error);
    throw_file_error(error, "examine", path_of(name));
    return found;
  }
  std::size_t read(const std::string& name, std::uint64_t offset, std::span<std::byte> into) override {
    return system_file{path_of(name), O_RDONLY}.read(offset, into);
  }
  void append(const std::string& name, bytes_view data) override {
    create_folder();
    const system_file file{path_of(name), O_WRONLY | O_CREAT};
    const std::uint64_t end = file.size();
    if (end == 0) ++name_changes_;
    file.write(end, data);
  }
  void truncate(const std::string& name, std::uint64_t length) override {
    const std::string path = path_of(name);
    const system_file file{path, O_WRONLY};
    if (file.size() <= length) return;
    throw_file_error(net::call_whole([&] { return ::ftruncate(file.handle(), static_cast<off_t>(length)); }), "cut",
                     path);
  }
  void sync(const std::string& name) override {
    system_file{path_of(name), O_RDONLY}.sync();
    sync_names();
  }
  void rename(const std::string& from, const std::string& to) override {
    const std::string source = path_of(from);
    const std::string target = path_of(to);
    if (::rename(source.c_str(), target.c_str()) != 0) throw_file_error(net::last_file_error(), "rename", source);
    ++name_changes_;
    sync_names();
  }
  void remove(const std::string& name) override {
    create_folder();
    const std::string path = path_of(name);
    if (::unlink(path.c_str()) == 0)
      ++name_changes_;
    else if (errno != ENOENT)
      throw_file_error(net::last_file_error(), "remove", path);
    sync_names();
  }
  std::string path_of(const std::string& name) const override { return path_ + '/' + name; }

private:
  void create_folder() {
    if (exists_) return;
    throw_file_error(net::make_directories(path_), "create", path_);
    exists_ = true;
  }
  /// If two threads overtake each other, that costs only another sync.
  void sync_names() {
    const std::uint64_t changes = name_changes_;
    if (synced_changes_ >= changes) return;
    throw_file_error(net::sync_file(path_), "sync", path_);
    synced_changes_ = changes;
  }

  std::string path_;
  std::atomic<bool> exists_{false};
  std::atomic<std::uint64_t> name_changes_{1};  // an earlier process may have left one
  std::atomic<std::uint64_t> synced_changes_{0};
};

}  // namespace

std::unique_ptr<files> folder_files(std::string path) {
  return std::make_unique<files_in_folder>(std::move(path));
}

}  // namespace artillery::replication::machines
