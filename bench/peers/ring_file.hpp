#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <span>
#include <string>
#include <system_error>
#include <vector>

namespace peers {

/// The log of a floor: a file whose blocks exist already, so that a sync writes only data. It stays open until the
/// process ends. The functions throw std::system_error.
class ring_file {
public:
  explicit ring_file(const std::string& path) : file_{::open(path.c_str(), O_CREAT | O_WRONLY | O_CLOEXEC, 0600)} {
    if (file_ < 0) throw std::system_error{errno, std::generic_category(), "cannot create " + path};
    const std::vector<char> zeroes(std::size_t{16} << 10U);
    for (std::size_t size = 0; size < size_max; size += zeroes.size()) write(zeroes);
    sync();
  }
  void write(std::span<const char> data) {
    if (end_ + data.size() > size_max) end_ = 0;
    if (::pwrite(file_, data.data(), data.size(), static_cast<off_t>(end_)) != std::ssize(data))
      throw std::system_error{errno, std::generic_category(), "cannot write to the disk"};
    end_ += data.size();
  }
  void sync() const {
    if (::fdatasync(file_) != 0) throw std::system_error{errno, std::generic_category(), "cannot sync the disk"};
  }

private:
  static constexpr std::size_t size_max = std::size_t{16} << 20U;
  int file_;
  std::size_t end_ = 0;
};

}  // namespace peers
