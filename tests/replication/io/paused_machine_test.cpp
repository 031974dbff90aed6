// Local reads on a machine whose wall clock shows that it was paused.
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <string_view>

#include "catch.hpp"
#include "healing_chain.hpp"

namespace {

std::atomic<int> seconds_paused{0};

}  // namespace

/// Takes the place of the system's function. Only the wall clock counts the pause.
extern "C" int clock_gettime(clockid_t which, timespec* now) noexcept {
  const auto result = static_cast<int>(::syscall(SYS_clock_gettime, which, now));
  if (which == CLOCK_REALTIME || which == CLOCK_REALTIME_COARSE) now->tv_sec += seconds_paused;
  return result;
}

namespace artillery::replication {

TEST_CASE("after a pause of its machine, a replica answers no local read with its old lease", "[replication]") {
  healing_chain chain{3};
  const bool is_batch = GENERATE(false, true);
  const auto answers = [&] {
    const std::array<std::string_view, 1> keys{"k"};
    std::array<local_read, 1> found;
    if (is_batch)
      chain.at(1).try_read(keys, found);
    else
      found[0] = chain.at(1).try_read(keys[0]);
    return found[0].what != local_read::outcome::ask;
  };
  REQUIRE(chain.until(answers));
  seconds_paused += 1;
  CHECK_FALSE(answers());
  CHECK(chain.until(answers));
}

}  // namespace artillery::replication
