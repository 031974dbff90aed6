// The pace at which a replica copies its objects to its log.
#include "replication/chain/disk_copy.hpp"

#include "catch.hpp"

using namespace artillery::replication;
using namespace std::chrono_literals;
using artillery::time_point;

TEST_CASE("a copy pauses between its pieces, and less if the log grows", "[replication][storage]") {
  constexpr std::uint64_t second = 64'000'000;  // bytes that are copied in a second
  const time_point now{1h};
  disk_copy copy;
  copy.begin({1, 5}, 1);
  CHECK_FALSE(copy.is_early(now));
  copy.wrote_piece(7, second, now);
  CHECK(copy.is_early(now + 999ms));
  CHECK(copy.waits_until() == now + 1s);
  copy.hurry(second / 4);
  CHECK(copy.is_early(now + 749ms));
  CHECK_FALSE(copy.is_early(now + 750ms));
  CHECK_FALSE(copy.waits_until());
}

TEST_CASE("the pieces of a copy are small, unless there are many writes or the disk is slow",
          "[replication][storage]") {
  constexpr std::size_t size_max = 256'000;
  const time_point now{1h};
  disk_copy copy;
  copy.begin({1, 5}, 1);
  copy.wrote_piece(7, 0, now);
  CHECK(copy.piece_size(size_max, now + 1ms) == 65'536);
  CHECK(copy.piece_size(1, now + 1ms) == 1);
  CHECK(copy.piece_size(size_max, now + 10ms) == 160'000);
  CHECK(copy.piece_size(size_max, now + 1s) == size_max);
  copy.hurry(100'000);
  CHECK(copy.piece_size(size_max, now + 1ms) == 100'000);
  copy.wrote_piece(8, 100'000, now + 1ms);
  CHECK(copy.piece_size(size_max, now + 2ms) == 65'536);
}
