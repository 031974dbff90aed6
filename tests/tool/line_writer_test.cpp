#include "agent/events/line_writer.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <string>

#include "catch.hpp"

using tool::agent::line_writer;
using namespace std::chrono_literals;

namespace {

/// A pipe that is read only when the test does so.
class slow_pipe {
public:
  slow_pipe() { REQUIRE(::pipe2(ends_.data(), O_CLOEXEC) == 0); }
  slow_pipe(const slow_pipe&) = delete;
  slow_pipe& operator=(const slow_pipe&) = delete;
  ~slow_pipe() {
    ::close(ends_[0]);
    if (ends_[1] >= 0) ::close(ends_[1]);
  }
  [[nodiscard]] int input() const noexcept { return ends_[1]; }
  /// Returns the next line, without its newline.
  [[nodiscard]] std::string next_line() {
    std::size_t end = 0;
    while ((end = text_.find('\n')) == std::string::npos) {
      std::array<char, 65'536> part{};
      const ssize_t size = ::read(ends_[0], part.data(), part.size());
      REQUIRE(size > 0);
      text_.append(part.data(), static_cast<std::size_t>(size));
    }
    const std::string line = text_.substr(0, end);
    text_.erase(0, end + 1);
    return line;
  }

private:
  std::array<int, 2> ends_{};
  std::string text_;
};

std::string notice(std::uint64_t lost) {
  return "lost " + std::to_string(lost) + '\n';
}

}  // namespace

TEST_CASE("a slow reader does not block the agent, and learns how many lines were dropped", "[tool][output]") {
  slow_pipe pipe;
  line_writer writer{pipe.input(), notice};
  constexpr std::uint64_t count = 300;
  const std::string filling(10'000, 'x');  // more than a page, so that a pipe with free space may still block
  for (std::uint64_t i = 0; i < count; ++i) writer.write(std::to_string(i) + filling + '\n');

  std::uint64_t next = 0;
  std::string line = pipe.next_line();
  for (; line.starts_with(std::to_string(next) + 'x'); line = pipe.next_line()) ++next;
  CHECK(next > line_writer::bytes_max / (filling.size() + 4) - 1);
  CHECK(line == "lost " + std::to_string(count - next));
  writer.write("again\n");
  CHECK(pipe.next_line() == "again");
}

TEST_CASE("the agent ends although nobody reads its output", "[tool][output]") {
  slow_pipe pipe;
  {
    line_writer writer{pipe.input(), notice, 10ms};
    writer.write(std::string(200'000, 'x') + '\n');
  }
  CHECK(pipe.next_line().size() == 200'000);  // lets the thread of the writer end
}

TEST_CASE("all lines are written before the agent ends", "[tool][output]") {
  slow_pipe pipe;
  {
    line_writer writer{pipe.input(), notice};
    for (int i = 0; i < 100; ++i) writer.write(std::to_string(i) + '\n');
  }
  for (int i = 0; i < 100; ++i) CHECK(pipe.next_line() == std::to_string(i));
}
