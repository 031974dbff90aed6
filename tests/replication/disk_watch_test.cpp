#include "replication/chain/disk_watch.hpp"

#include "catch.hpp"

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;

TEST_CASE("a disk that finishes nothing for long hangs, and is reported once", "[replication][storage]") {
  constexpr time_point began{1h};
  disk_watch watch{5s};
  CHECK_FALSE(watch.next_deadline());
  watch.begins(began);
  watch.begins(began + 3s);  // more of the same
  CHECK(watch.next_deadline() == began + 5s);
  CHECK_FALSE(watch.begins_to_hang(began + 4s));
  CHECK(watch.begins_to_hang(began + 5s));
  CHECK_FALSE(watch.begins_to_hang(began + 6s));
  CHECK(watch.finishes(false, began + 9s) == 9s);
  CHECK_FALSE(watch.is_busy());
}

TEST_CASE("a disk that always has work, and finishes some of it, does not hang", "[replication][storage]") {
  constexpr time_point began{1h};
  disk_watch watch{5s};
  watch.begins(began);
  for (auto now = began + 4s; now < began + 1min; now += 4s) {
    CHECK_FALSE(watch.begins_to_hang(now));
    CHECK_FALSE(watch.finishes(true, now));
  }
}
