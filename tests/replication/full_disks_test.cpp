#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <system_error>
#include <vector>

#include "catch.hpp"
#include "replication/chain/disk_space.hpp"
#include "replication/chain_on_disks.hpp"

namespace {

using namespace std::chrono_literals;

/// A chain whose disks have these sizes in KiB. Each object has 1,000 bytes.
class chain_on_small_disks : public chain_on_disks {
public:
  explicit chain_on_small_disks(const std::vector<std::uint64_t>& sizes)
      : chain_on_disks{sizes.size(), engines::never,
                       [](std::size_t, auto&, auto& driving) { driving.is_always_direct = true; }},
        count_{sizes.size()} {
    for (std::size_t i = 0; i < count_; ++i) disk(i).capacity().resize(sizes[i] << 10U);
    put("first", "1");
  }

  [[nodiscard]] std::error_code try_add(int number) {
    return outcome_of(artillery::replication::write::put(std::to_string(number), std::string(1000, 'x')));
  }
  void add(int count) {
    for (int i = 0; i < count; ++i) REQUIRE_FALSE(try_add(i));
  }
  /// Adds objects until one is refused. Returns their number.
  int fill() {
    int count = 0;
    while (count < 500 && !try_add(count)) ++count;
    REQUIRE(try_add(count) == artillery::errc::disk_full);
    return count;
  }
  void erase(int count) {
    for (int i = 0; i < count; ++i) REQUIRE_FALSE(outcome_of(artillery::replication::write::erase(std::to_string(i))));
  }
  [[nodiscard]] bool keeps_its_view() {
    const std::uint64_t epoch = newest().epoch;
    world.run_for(5s);
    return newest().epoch == epoch;
  }
  void restart_all() {
    cut_power();
    for (std::size_t i = 0; i < count_; ++i) restart(i);
    REQUIRE(grows_to(count_));
  }
  /// Whether a real disk would have blocked the log.
  [[nodiscard]] bool has_overflowed() {
    for (std::size_t i = 0; i < count_; ++i) {
      if (disk(i).capacity().has_overflowed()) return true;
    }
    return false;
  }

private:
  std::size_t count_;
};

}  // namespace

TEST_CASE("full disks refuse new data until a part is erased, and lose no replica", "[replication][space]") {
  using sizes = std::vector<std::uint64_t>;
  const auto disks =
      GENERATE(sizes{100}, sizes{900, 100}, sizes{100, 100, 100}, sizes{104, 100, 102}, sizes{900, 100, 100});
  chain_on_small_disks chain{disks};
  const std::uint64_t epoch = chain.newest().epoch;
  const int count = chain.fill();
  CHECK(count > 40);
  CHECK(chain.read("first", 0) == "1");
  for (int round = 0; round < 10; ++round) {
    chain.erase(count / 5);
    CHECK(chain.fill() >= count / 5 - 2);
  }
  CHECK(chain.newest().epoch == epoch);
  CHECK_FALSE(chain.has_overflowed());
}

TEST_CASE("replicas with full disks all return after a restart", "[replication][space]") {
  chain_on_small_disks chain{{100, 100, 100}};
  const int count = chain.fill();
  chain.restart_all();
  CHECK(chain.keeps_its_view());
  chain.erase(count / 2);
  chain.add(count / 4);
  CHECK_FALSE(chain.has_overflowed());
}

TEST_CASE("a burst of writes does not overrun a small disk behind the head", "[replication][space]") {
  chain_on_small_disks chain{{900, 100}};
  std::vector<artillery::replication::request_id> burst(200);
  for (std::size_t i = 0; i < burst.size(); ++i) burst[i] = chain.begin_put(std::to_string(i), std::string(1000, 'x'));
  const auto written = std::ranges::count_if(burst, [&](auto each) { return chain.written(each); });
  CHECK(written > 40);
  CHECK(written < 50);
  CHECK_FALSE(chain.has_overflowed());
}

TEST_CASE("overwriting never fills a disk of 2.5 times the objects' size", "[replication][space]") {
  chain_on_small_disks chain{{100, 100, 100}};
  for (int round = 0; round < 10; ++round) chain.add(40);
  CHECK(chain.order().size() == 3);
  CHECK_FALSE(chain.has_overflowed());
}

TEST_CASE("one full disk of three costs that replica, until it has room", "[replication][space]") {
  const std::size_t small = GENERATE(0U, 1U, 2U);
  std::vector<std::uint64_t> disks(3, 200);
  disks[small] = 40;
  chain_on_small_disks chain{disks};
  chain.add(60);
  CHECK(chain.order().size() == 2);
  CHECK(chain.replica(small).core().lacks_space());
  CHECK(chain.keeps_its_view());
  SECTION("it is enlarged") {
    chain.disk(small).capacity().make_room();
  }
  SECTION("the others become full, too, and most objects are erased") {
    const int count = chain.fill();
    CHECK(chain.keeps_its_view());
    chain.erase(count - 5);
  }
  REQUIRE(chain.grows_to(3));
  CHECK(chain.keeps_its_view());
  CHECK(chain.read("first", small) == "1");
  CHECK_FALSE(chain.replica(small).core().lacks_space());
  CHECK_FALSE(chain.has_overflowed());
}

TEST_CASE("the reserve takes the erasures when another program has filled all disks", "[replication][space]") {
  chain_on_small_disks chain{{900, 900, 900}};
  chain.add(12);
  for (std::size_t i = 0; i < 3; ++i) chain.disk(i).capacity().fill();
  chain.fill();
  chain.restart_all();
  chain.erase(12);
  chain.add(2);
  CHECK(chain.grows_to(3));
  CHECK_FALSE(chain.has_overflowed());
}

TEST_CASE("erased data frees the disks without further writes, also after a restart", "[replication][space]") {
  chain_on_small_disks chain{{9000, 9000, 9000}};
  chain.add(40);
  chain.erase(30);
  REQUIRE(chain.disk(0).capacity().used() > 40'000);
  if (GENERATE(false, true)) chain.restart_all();
  chain.world.run_for(15s);
  for (std::size_t i = 0; i < 3; ++i) CHECK(chain.disk(i).capacity().used() < 12'000);
}

TEST_CASE("only erased data sets a timer for a copy, and only once", "[replication][space]") {
  constexpr std::uint64_t size = 20'000'000;
  artillery::replication::disk_space space;
  space.measured({.log = size});
  space.update({size}, {});
  CHECK_FALSE(space.next_deadline());
  space.update({0}, {});
  CHECK_FALSE(space.wants_copy());
  const artillery::time_point due = space.next_deadline().value();
  space.update({0}, due);
  CHECK(space.wants_copy());
  // The copy is much larger than the store has counted. Another one would free nothing.
  space.copy_begins();
  space.copy_grows(size);
  space.copy_ends(true);
  space.update({0}, due);
  CHECK_FALSE(space.wants_copy());
  CHECK_FALSE(space.next_deadline());
}
