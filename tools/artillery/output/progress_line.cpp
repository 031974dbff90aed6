#include "output/progress_line.hpp"

#include <unistd.h>

#include <chrono>
#include <cstdio>

#include "notation.hpp"
#include "output/table.hpp"

namespace tool {

progress_line::progress_line()
    : is_terminal_{::isatty(STDERR_FILENO) == 1}, next_{artillery::clock::now() + std::chrono::seconds{1}} {}

progress_line::~progress_line() {
  if (is_shown_) std::fputs("\r\033[K", stderr);
}

void progress_line::show(const std::string& text) {
  const artillery::time_point now = artillery::clock::now();
  if (!is_terminal_ || now < next_) return;
  std::fprintf(stderr, "\r%s\033[K", output::printable(text).c_str());
  next_ = now + std::chrono::milliseconds{200};
  is_shown_ = true;
}

void progress_line::show(const char* verb, std::uint64_t bytes_done, std::optional<std::uint64_t> bytes_in_all) {
  std::string text = std::string{verb} + ' ' + to_size_text(bytes_done);
  if (const std::uint64_t all = bytes_in_all.value_or(0); all > 0)
    text += " of " + to_size_text(all) + " (" + std::to_string(100 * bytes_done / all) + " %)";
  show(text);
}

}  // namespace tool
