#pragma once

#include <unistd.h>

#include <cerrno>
#include <system_error>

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
