#pragma once

#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <span>
#include <system_error>

#include "artillery/bytes.hpp"

namespace artillery::net {

[[nodiscard]] inline std::error_code last_file_error() noexcept {
  return {errno, std::system_category()};
}

/// Makes a call of the system that returns 0 or fails, again each time that a signal interrupts it.
template <class Call>
[[nodiscard]] std::error_code call_whole(Call&& call) {
  while (call() != 0) {
    if (errno != EINTR) return last_file_error();
  }
  return {};
}

/// Writes at the descriptor's position.
[[nodiscard]] std::error_code write_all(int file, bytes_view contents) noexcept;
/// Writes the pieces one after another, and advances `offset`.
[[nodiscard]] std::error_code write_at(int file, std::uint64_t& offset, std::span<const bytes_view> pieces) noexcept;
/// Reads until `into` is full or the file ends. Sets `count` to the number of bytes read.
[[nodiscard]] std::error_code read_at(int file, std::uint64_t offset, std::span<std::byte> into,
                                      std::size_t& count) noexcept;

/// A file descriptor that is closed at the end of its scope; negative: none.
class open_file {
public:
  explicit open_file(int handle) noexcept : handle_{handle} {}
  open_file(const open_file&) = delete;
  open_file& operator=(const open_file&) = delete;
  ~open_file() {
    if (handle_ >= 0) ::close(handle_);
  }
  [[nodiscard]] int handle() const noexcept { return handle_; }

private:
  int handle_;
};

}  // namespace artillery::net
