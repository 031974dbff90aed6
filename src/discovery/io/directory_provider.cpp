#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <stdexcept>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/discovery/directory.hpp"
#include "artillery/discovery/periodic_provider.hpp"

namespace artillery::discovery {
namespace {

namespace filesystem = std::filesystem;

constexpr const char* file_extension = ".services";
/// Larger files were not written by a node, which offers at most 64 services of 1200 bytes.
constexpr std::size_t file_size_max = std::size_t{128} * 1024;
constexpr std::size_t files_max = 4096;
/// Files of nodes that ended without removing them are deleted after this time.
constexpr std::chrono::hours abandoned_after{24};

[[noreturn]] void throw_failure(const std::string& what, const filesystem::path& path, const std::error_code& error) {
  throw std::runtime_error{"cannot " + what + ' ' + path.string() + ": " + error.message()};
}

/// Each node that offers something has a file in the directory.
class directory_provider final : public periodic_provider {
public:
  explicit directory_provider(filesystem::path directory) : directory_{std::move(directory)} {}
  [[nodiscard]] std::string_view name() const noexcept override { return "directory"; }

private:
  std::vector<found> exchange(const std::vector<service>& own) override;
  void write(const std::vector<service>& own);
  void remove_abandoned(const filesystem::path& file) const;

  const filesystem::path directory_;
  bool has_file_ = false;  ///< this node has written its file
};

std::vector<found> directory_provider::exchange(const std::vector<service>& own) {
  if (!own.empty() || has_file_) write(own);
  std::error_code error;
  filesystem::directory_iterator files{directory_, error};
  std::vector<found> all;
  std::string content;
  std::size_t count = 0;
  for (; !error && files != filesystem::directory_iterator{}; files.increment(error)) {
    std::error_code gone;  // a file may disappear at any time
    if (files->path().extension() != file_extension || !files->is_regular_file(gone)) continue;
    if (++count > files_max) {
      warn("services may be missing: only " + std::to_string(files_max) + " files in " + directory_.string() +
           " are read. Remove old ones");
      break;
    }
    content.resize(file_size_max);
    errno = 0;
    std::ifstream in{files->path(), std::ios::binary};
    in.read(content.data(), static_cast<std::streamsize>(content.size()));
    if (const int cause = errno; (!in.is_open() || in.bad()) && cause != ENOENT) {
      warn("cannot read " + files->path().string() + ": " + std::generic_category().message(cause != 0 ? cause : EIO) +
           ". Its services are not found" + (cause == EACCES ? ". Give its writer a umask such as 022" : ""));
    }
    content.resize(static_cast<std::size_t>(in.gcount()));
    from_bytes(as_bytes(content), all);
    if (has_file_) remove_abandoned(files->path());
  }
  if (error) throw_failure("read the directory", directory_, error);
  return all;
}

/// Replaces the file of this node, or removes it if there is nothing to offer. Others never read half a file.
void directory_provider::write(const std::vector<service>& own) {
  const filesystem::path file = directory_ / (to_string(node()) + file_extension);
  std::error_code error;
  if (own.empty()) {
    filesystem::remove(file, error);
    if (error) throw_failure("remove", file, error);
    has_file_ = false;
    return;
  }
  filesystem::path fresh = file;
  fresh += ".new";
  const std::vector<std::byte> bytes = to_bytes(own);
  // Other users can write to the directory, so never follow a link that has this name.
  filesystem::remove(fresh, error);
  errno = 0;
  std::FILE* const out = std::fopen(fresh.c_str(), "wbxe");
  const bool is_written = out != nullptr && std::fwrite(bytes.data(), 1, bytes.size(), out) == bytes.size();
  if (out == nullptr || std::fclose(out) != 0 || !is_written) {
    error = {errno != 0 ? errno : EIO, std::generic_category()};
    std::error_code ignored;
    filesystem::remove(fresh, ignored);
    throw_failure("write", fresh, error);
  }
  filesystem::rename(fresh, file, error);
  if (error) throw_failure("write", file, error);
  has_file_ = true;
}

/// Compares the times of two files, since the clock of a file server may differ from that of this machine.
void directory_provider::remove_abandoned(const filesystem::path& file) const {
  std::error_code error;
  const auto now = filesystem::last_write_time(directory_ / (to_string(node()) + file_extension), error);
  const auto written = error ? now : filesystem::last_write_time(file, error);
  if (!error && written + abandoned_after < now) filesystem::remove(file, error);
}

}  // namespace

std::shared_ptr<provider> make_directory_provider(std::string directory) {
  return std::make_shared<directory_provider>(std::move(directory));
}

}  // namespace artillery::discovery
