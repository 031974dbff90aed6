#include "system/file_content.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <tuple>
#include <utility>

#include "exit_code.hpp"
#include "net/file/linux_file.hpp"
#include "system/caught_signals.hpp"

namespace tool {

namespace {

[[noreturn]] void fail(const std::string& doing, const std::string& file, int number = errno) {
  throw failure{exit_code::failed, "cannot " + doing + ' ' + file + ": " + std::generic_category().message(number)};
}

}  // namespace

input_file::input_file(const std::string& file)
    : shown_{file == "-" ? "standard input" : file},
      opened_{file == "-" ? ::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0) : ::open(file.c_str(), O_RDONLY | O_CLOEXEC)} {
  if (!opened_) fail("open", shown_);
  struct stat facts{};
  const off_t at = ::lseek(opened_.number(), 0, SEEK_CUR);
  // The files of /proc have the size 0, whatever they contain.
  if (::fstat(opened_.number(), &facts) == 0 && S_ISREG(facts.st_mode) && at >= 0 && facts.st_size > at)
    size_ = static_cast<std::uint64_t>(facts.st_size - at);
}

std::string input_file::read(std::size_t count) {
  std::string content;
  std::array<char, std::size_t{64} << 10U> piece;
  while (!has_ended_ && content.size() < count) {
    const ssize_t size = ::read(opened_.number(), piece.data(), std::min(piece.size(), count - content.size()));
    if (size < 0 && errno != EINTR) fail("read", shown_);
    if (size > 0) content.append(piece.data(), static_cast<std::size_t>(size));
    has_ended_ = size == 0;
  }
  return content;
}

std::string input_file::read_all(std::size_t size_max) {
  std::string content = read(size_max + 1);
  if (content.size() <= size_max) return content;
  throw failure{exit_code::failed, shown_ + " is too large: expected at most " + std::to_string(size_max) + " bytes"};
}

std::string read_content(const std::string& file, std::size_t size_max) {
  return input_file{file}.read_all(size_max);
}

output_file::output_file(const std::string& file) : shown_{file} {
  struct stat facts{};
  const bool exists = ::stat(file.c_str(), &facts) == 0;
  const bool is_descriptor = file.starts_with("/dev/std") || file.starts_with("/dev/fd/") || file.starts_with("/proc/");
  if (is_descriptor || (exists && !S_ISREG(facts.st_mode))) {
    opened_ = support::file_descriptor{::open(file.c_str(), O_WRONLY | O_TRUNC | O_CLOEXEC)};
    if (!opened_) fail("open", shown_);
    return;
  }
  if (exists && ::access(file.c_str(), W_OK) != 0) fail("open", shown_);
  std::string target = exists ? std::filesystem::canonical(file).string() : file;  // keeps a symbolic link
  interrupts_ = catch_signals({SIGINT, SIGTERM, SIGHUP});
  std::signal(SIGXFSZ, SIG_IGN);
  std::string name = std::filesystem::path{target}.replace_filename(".artillery-partial-XXXXXX").string();
  opened_ = support::file_descriptor{::mkostemp(name.data(), O_CLOEXEC)};
  if (!opened_) fail("create a file beside", shown_);
  const mode_t mask = ::umask(0);
  ::umask(mask);
  // Only root may keep another user as the owner, and some file systems have no modes.
  if (exists) std::ignore = ::fchown(opened_.number(), facts.st_uid, facts.st_gid);
  ::fchmod(opened_.number(), exists ? facts.st_mode & 0777U : 0666U & ~mask);
  partial_.emplace(std::move(target), std::move(name), std::move(opened_));
}

void output_file::write(std::string_view content) {
  const artillery::bytes_view data = artillery::as_bytes(content);
  if (const auto error = partial_ ? partial_->write(data) : artillery::net::write_all(opened_.number(), data))
    fail("write", shown_, error.value());
}

void output_file::finish() {
  if (opened_ && ::close(opened_.release()) != 0) fail("write", shown_);
  if (const auto error = partial_ ? partial_->commit() : std::error_code{}) fail("write", shown_, error.value());
}

}  // namespace tool
