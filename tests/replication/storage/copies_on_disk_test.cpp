// Copies in the log of a durable replica, complete or interrupted.
#include <string>
#include <vector>

#include "catch.hpp"
#include "replication/storage/disk_process.hpp"

using namespace tests;

TEST_CASE("a complete copy makes the log before it unnecessary", "[replication][storage]") {
  simulated_disk disk = with_records(5);
  process at{disk};
  const std::uint64_t before = at.log.bytes_since_copy();
  CHECK(before > 0);
  at.keep({kept_copy{{1, 5}, {session(7, 5)}}, kept_part{{}, {held("a", std::string(1000, 'x'), 2)}}});
  at.put(6, 6);
  at.run();
  CHECK(disk.files.size() == 2);
  CHECK(at.log.copy_bytes() == 0);
  at.keep({kept_part{{}, {held("b", "2", 6)}}, kept_copied{}});
  at.run();
  CHECK(disk.files.size() == 1);
  CHECK(at.log.copy_bytes() > 1000);
  CHECK(at.log.copy_bytes() < 1100);
  CHECK(at.log.bytes_since_copy() >= at.log.copy_bytes());

  process restarted{disk};
  REQUIRE_FALSE(restarted.problem);
  CHECK(restarted.log.found().data.base.seq == 5);
  CHECK(numbers(restarted.log.found().data.records) == std::vector<std::uint64_t>{6});
  CHECK(objects_in(restarted.objects) == std::vector<std::string>{"a=" + std::string(1000, 'x'), "b=2"});
  CHECK(restarted.log.copy_bytes() == at.log.copy_bytes());
}

TEST_CASE("a process that ends during each copy does not fill its disk", "[replication][storage]") {
  constexpr std::size_t copied = 100'000;
  simulated_disk disk = with_records(5);
  {
    process at{disk};
    at.keep({kept_copy{{1, 5}, {}}, kept_part{{}, {held("a", std::string(copied, 'x'), 5)}}, kept_copied{}});
    at.run();
  }
  for (std::uint64_t seq = 6; seq < 30; ++seq) {
    process at{disk};
    REQUIRE_FALSE(at.problem);
    CHECK(numbers(at.log.found().data.records).size() == seq - 6);
    CHECK(objects_in(at.objects) == std::vector<std::string>{"a=" + std::string(copied, 'x')});
    at.put(seq, seq);
    at.keep({kept_copy{{1, seq}, {}}, kept_part{{}, {held("a", std::string(copied, 'x'), 5)}}});  // never completed
    at.run();
    CHECK(disk.used() < 4 * copied);
    CHECK(at.log.bytes_since_copy() < 4 * copied);
  }
  process at{disk};
  at.keep({kept_copy{{1, 29}, {}}, kept_part{{}, {held("a", "1", 29)}}, kept_copied{}});
  at.run();
  CHECK(disk.used() < 1000);
}

TEST_CASE("an interrupted copy that spans several segments is removed, too", "[replication][storage][one_thread]") {
  simulated_disk disk = with_records(5);
  {
    process at{disk};
    at.keep({kept_copy{{1, 5}, {}}});
    for (int i = 0; i < 7; ++i) at.keep({kept_part{{}, {held("a", std::string(std::size_t{13} << 20U, 'x'), 5)}}});
    at.put(6, 6);
    at.run();
  }
  REQUIRE(disk.files.size() == 3);
  for (std::uint64_t seq = 7; seq <= 9; ++seq) {
    process at{disk};
    REQUIRE_FALSE(at.problem);
    CHECK(at.records() == seq - 1);
    at.put(seq, seq);
    at.keep({kept_copy{{1, seq}, {}}, kept_part{{}, {held("a", "1", seq)}}});
    at.run();
  }
  CHECK(disk.used() < 10'000);
}

TEST_CASE("a copy whose name is lost in a power failure leaves the log before it", "[replication][storage]") {
  simulated_disk disk = with_records(5);
  std::vector<simulated_disk> left;  // with the new file, and without it
  disk.before_sync_of_directory = [&](const std::string& name) {
    left.push_back(disk);
    left.push_back(disk);
    left.back().files.erase(name);
  };
  process at{disk};
  at.keep({kept_copy{{1, 5}, {}}, kept_part{{}, {held("a", "1", 5)}}, kept_copied{}});
  at.run();
  REQUIRE(left.size() == 2);
  for (simulated_disk& each : left) {
    each.before_sync_of_directory = {};
    process restarted{each};
    REQUIRE_FALSE(restarted.problem);
    CHECK(restarted.log.found().data.base.seq + restarted.records() == 5);
  }
}
