#include "net/file/log_files.hpp"

#include <fcntl.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "artillery/bytes.hpp"
#include "base/random.hpp"
#include "catch.hpp"
#include "support/file_descriptor.hpp"
#include "support/scratch_directory.hpp"

using namespace artillery;
using net::log_files;

namespace {

using contents = std::vector<std::byte>;

contents some_bytes(detail::random& random, std::size_t size) {
  contents made(size);
  for (std::byte& each : made) each = static_cast<std::byte>(1 + random.below(255));
  return made;
}

/// What a reader finds, without the zeroes at the end.
contents read_whole(log_files& files) {
  contents found(std::size_t{4} << 20U);
  std::size_t count = 0;
  REQUIRE_FALSE(files.read("log", 0, found, count));
  while (count > 0 && found[count - 1] == std::byte{0}) --count;
  found.resize(count);
  return found;
}

void write(log_files& files, std::size_t offset, const contents& what) {
  const std::size_t half = what.size() / 2;
  const std::array pieces{bytes_view{what}.first(half), bytes_view{what}.subspan(half)};
  REQUIRE_FALSE(files.write(offset, pieces));
}

}  // namespace

TEST_CASE("a log has what was written to it in pieces of any size, also where it was cut or written again",
          "[net][log][one_thread]") {
  const auto seed = GENERATE(range(1U, 9U));
  INFO(seed);
  detail::random random{seed};
  const support::scratch_directory scratch;
  std::unique_ptr<log_files> files;
  REQUIRE_FALSE(net::open_log_files(scratch.file("chain"), files));
  REQUIRE_FALSE(files->create("log", {}));
  contents expected;
  for (int step = 0; step < 300; ++step) {
    const std::uint64_t what = random.below(100);
    if (what < 2) {
      const auto size = static_cast<std::size_t>(random.below(expected.size() + 1));
      REQUIRE_FALSE(files->cut(size));
      expected.resize(size);
    } else if (what < 4) {
      REQUIRE_FALSE(files->use("log"));
    } else if (what < 10) {
      write(*files, expected.size(), some_bytes(random, 40));  // the next write takes its place
    } else {
      constexpr std::array<std::uint64_t, 4> sizes{100, 5'000, 32'768, 40'000};
      const std::uint64_t most = sizes.at(static_cast<std::size_t>(random.below(random.below(10) == 0 ? 4 : 2)));
      const contents next = some_bytes(random, static_cast<std::size_t>(40 + random.below(most)));
      write(*files, expected.size(), next);
      expected.insert(expected.end(), next.begin(), next.end());
      if (random.below(20) == 0) REQUIRE_FALSE(files->sync());
      if (random.below(10) == 0) REQUIRE((read_whole(*files) == expected));
    }
  }
  REQUIRE_FALSE(files->use("log"));
  contents found = read_whole(*files);
  REQUIRE(found.size() >= expected.size());
  found.resize(expected.size());  // a write after the last one may remain
  CHECK((found == expected));
}

TEST_CASE("a large file is gone at once and frees its space in steps, unless it has another name", "[net][log]") {
  constexpr std::size_t size = std::size_t{2} << 20U;
  const support::scratch_directory scratch;
  std::unique_ptr<log_files> files;
  REQUIRE_FALSE(net::open_log_files(scratch.file("chain"), files));
  const std::array content{bytes{std::string(size, 'x')}};
  REQUIRE_FALSE(files->create_beside("log", content));
  const bool is_saved = GENERATE(false, true);
  if (is_saved) std::filesystem::create_hard_link(scratch.file("chain/log"), scratch.file("saved"));

  REQUIRE_FALSE(files->remove_gradually("log"));
  CHECK_FALSE(std::filesystem::exists(scratch.file("chain/log")));
  int steps = 0;
  while (files->free_some(size / 4)) ++steps;
  CHECK(steps == (is_saved ? 0 : 4));
  if (is_saved) CHECK(std::filesystem::file_size(scratch.file("saved")) == size);

  CHECK_FALSE(files->remove_gradually("log"));
  CHECK_FALSE(files->free_some(size / 4));
}

TEST_CASE("a reader is told that a file is gone if it ends early since it is being freed", "[net][log]") {
  const support::scratch_directory scratch;
  std::unique_ptr<log_files> files;
  REQUIRE_FALSE(net::open_log_files(scratch.file("chain"), files));
  REQUIRE_FALSE(files->create("log", std::array{bytes{std::string(std::size_t{1} << 20U, 'x')}}));
  // This name stands for a reader that has opened the file just before its removal.
  const support::file_descriptor opened{::open(scratch.file("chain/log").c_str(), O_RDONLY | O_CLOEXEC)};
  std::filesystem::create_symlink("/proc/self/fd/" + std::to_string(opened.number()), scratch.file("chain/opened"));
  contents found(std::size_t{1} << 20U);
  std::size_t count = 0;

  REQUIRE_FALSE(files->remove_gradually("log"));
  CHECK_FALSE(files->read("opened", 0, found, count));
  REQUIRE(files->free_some(4096));
  CHECK(files->read("opened", 0, found, count) == std::errc::no_such_file_or_directory);
}
