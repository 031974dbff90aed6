#pragma once

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <system_error>
#include <utility>

#include "artillery/bytes.hpp"
#include "net/file/linux_file.hpp"

namespace artillery::replication::machines {

inline void throw_file_error(std::error_code error, const char* action, const std::string& path) {
  if (error) throw std::system_error{error, std::string{"cannot "} + action + ' ' + path};
}

/// An open file. Errors are thrown, with its path. Only the owner can read a new one.
class system_file {
public:
  system_file(std::string path, int flags)
      : path_{std::move(path)}, file_{::open(path_.c_str(), flags | O_CLOEXEC, 0600)} {
    if (handle() < 0) throw_file_error(net::last_file_error(), "open", path_);
  }
  /// Takes over a descriptor.
  system_file(int descriptor, std::string path) noexcept : path_{std::move(path)}, file_{descriptor} {}

  [[nodiscard]] int handle() const noexcept { return file_.handle(); }
  [[nodiscard]] std::uint64_t size() const {
    struct stat about{};
    if (::fstat(handle(), &about) != 0) throw_file_error(net::last_file_error(), "examine", path_);
    return static_cast<std::uint64_t>(about.st_size);
  }
  /// Returns fewer bytes only at the end of the file.
  [[nodiscard]] std::size_t read(std::uint64_t offset, std::span<std::byte> into) const {
    std::size_t done = 0;
    while (done < into.size()) {
      const ssize_t count =
          ::pread(handle(), into.data() + done, into.size() - done, static_cast<off_t>(offset + done));
      if (count == 0) break;
      done += transferred(count, "read");
    }
    return done;
  }
  void write(std::uint64_t offset, bytes_view data) const {
    for (std::size_t done = 0; done < data.size();) {
      const ssize_t count =
          ::pwrite(handle(), data.data() + done, data.size() - done, static_cast<off_t>(offset + done));
      done += transferred(count, "write");
    }
  }
  void sync() const {
    throw_file_error(net::call_whole([this] { return ::fdatasync(handle()); }), "sync", path_);
  }

private:
  [[nodiscard]] std::size_t transferred(ssize_t count, const char* action) const {
    if (count < 0 && errno != EINTR) throw_file_error(net::last_file_error(), action, path_);
    return count < 0 ? 0 : static_cast<std::size_t>(count);
  }

  std::string path_;
  net::open_file file_;
};

}  // namespace artillery::replication::machines
