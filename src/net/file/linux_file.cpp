#include "net/file/linux_file.hpp"

#include <sys/uio.h>

#include <algorithm>
#include <array>

namespace artillery::net {

std::error_code write_all(int file, bytes_view contents) noexcept {
  while (!contents.empty()) {
    const ssize_t written = ::write(file, contents.data(), contents.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return last_file_error();
    contents = contents.subspan(static_cast<std::size_t>(written));
  }
  return {};
}

std::error_code write_at(int file, std::uint64_t& offset, std::span<const bytes_view> pieces) noexcept {
  constexpr std::size_t pieces_at_once_max = 64;
  std::array<iovec, pieces_at_once_max> vector{};
  std::size_t done = 0;  // of the first piece
  while (!pieces.empty()) {
    const std::size_t count = std::min(pieces.size(), vector.size());
    for (std::size_t i = 0; i < count; ++i) {
      const bytes_view rest = pieces[i].subspan(i == 0 ? done : 0);
      vector[i] = {const_cast<std::byte*>(rest.data()), rest.size()};  // NOLINT: the call only reads it
    }
    const ssize_t written = ::pwritev(file, vector.data(), static_cast<int>(count), static_cast<off_t>(offset));
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return last_file_error();
    offset += static_cast<std::uint64_t>(written);
    done += static_cast<std::size_t>(written);
    while (!pieces.empty() && done >= pieces.front().size()) {
      done -= pieces.front().size();
      pieces = pieces.subspan(1);
    }
  }
  return {};
}

std::error_code read_at(int file, std::uint64_t offset, std::span<std::byte> into, std::size_t& count) noexcept {
  for (count = 0; count < into.size();) {
    const ssize_t read = ::pread(file, into.data() + count, into.size() - count, static_cast<off_t>(offset + count));
    if (read < 0 && errno == EINTR) continue;
    if (read < 0) return last_file_error();
    if (read == 0) break;
    count += static_cast<std::size_t>(read);
  }
  return {};
}

}  // namespace artillery::net
