// First epochs that are taken from the time of day.
#include "replication/views/epoch_layout.hpp"

#include "artillery/replication/quorum_authority.hpp"
#include "catch.hpp"

namespace artillery::replication {
namespace {

constexpr std::uint64_t one_second = 1'000'000;
constexpr std::uint64_t in_2027 = 1'800'000'000 * one_second;
constexpr std::uint64_t all_ones = ~std::uint64_t{0};

view view_to_found(std::uint64_t undrawn, std::uint64_t voter_incarnation = 5) {
  const endpoint at = endpoint::v4(127, 0, 0, 1, 7000);
  view first = first_view(1, {{{node_id{0, 1}, 1}, at}});
  first.epoch = undrawn;
  first.voters = {{{node_id{0, 1}, voter_incarnation}, at}};
  return first;
}

TEST_CASE("a chain that begins two seconds after another has higher epochs, whatever is drawn",
          "[replication][epoch]") {
  CHECK(timed_epoch(in_2027 + 2 * one_second, 0, 0) > timed_epoch(in_2027, 0, all_ones));
  CHECK(timed_epoch(in_2027, 0, all_ones) - timed_epoch(in_2027, 0, 0) == epoch_drawn_mask);
  CHECK(timed_epoch(in_2027, 0, 0) > first_epoch_of(80, all_ones));  // above what earlier releases have stored
}

TEST_CASE("a wrong clock gives an epoch above the known ones that fits into 53 bits", "[replication][epoch]") {
  CHECK(timed_epoch(0, 0, 7) == timed_epoch(epoch_time_min, 0, 7));
  CHECK(is_timed_epoch(timed_epoch(0, 0, 0)));
  CHECK(is_timed_epoch(timed_epoch(all_ones, 0, all_ones)));
  for (const std::uint64_t known : {in_2027, in_2027 | epoch_drawn_mask, in_2027 & ~epoch_drawn_mask})
    CHECK(timed_epoch(0, known, 0) >= known + epoch_gap);
  CHECK(timed_epoch(in_2027, all_ones, 0) > epoch_max);
}

TEST_CASE("only the first view of a chain without data begins an empty chain", "[replication][epoch]") {
  CHECK(begins_empty_chain(view_to_found(1)));
  CHECK(begins_empty_chain(view_to_found(first_epoch(12345))));
  CHECK_FALSE(begins_empty_chain(view_to_found(first_epoch_of(1, 12345))));
  view first = timed_first_view(view_to_found(1), in_2027).value();
  CHECK(begins_empty_chain(first));
  SECTION("not its next view") {
    ++first.epoch;
  }
  SECTION("not a view of a chain on disks that has such an epoch by chance") {
    first.storage = storage_mode::disk;
  }
  SECTION("not a view that is marked") {
    mark_as_not_empty(first);
  }
  CHECK_FALSE(begins_empty_chain(first));
}

TEST_CASE("a founding with a backup is not taken for an empty one, even if their hashes agree",
          "[replication][epoch]") {
  constexpr std::uint64_t colliding = 813691;  // the first incarnation of the voter for which they do
  const view empty = timed_first_view(view_to_found(1, colliding), in_2027).value();
  const view restored = timed_first_view(view_to_found(first_epoch_of(1, 0), colliding), in_2027).value();
  CHECK((restored.epoch ^ empty.epoch) == 1);
  CHECK_FALSE(begins_empty_chain(restored));
}

TEST_CASE("a chain that begins with a backup has higher epochs than the backup, whatever the clock says",
          "[replication][epoch][backup]") {
  const std::uint64_t backup = GENERATE(std::uint64_t{7}, first_epoch_of(3, 99), in_2027, in_2027 * 2,
                                        first_epoch_of(255, 0) - 2, incarnation_time_end - 1, in_2027 * 4);
  const std::uint64_t clock = GENERATE(std::uint64_t{0}, in_2027 - 60 * one_second, in_2027 + 60 * one_second);
  const std::uint64_t marker = epoch_of_restored(generation_of(backup) + 1);
  const std::uint64_t incarnation = incarnation_of_restored(clock << incarnation_drawn_bits | 9U, backup);
  CHECK(first_epoch_alone(clock, marker, incarnation, 0) > backup);
  const auto timed = timed_first_view(view_to_found(marker + 1), time_of_incarnation(incarnation));
  CHECK((timed ? timed->epoch : marker) > backup);
  CHECK(timed.has_value() == (generation_of(backup) < 255));
}

TEST_CASE("the epochs of a single node that restarts often stay with the clock", "[replication][epoch]") {
  std::uint64_t epoch = 0;
  for (std::uint64_t start = 0; start < 100; ++start) {
    const std::uint64_t next = first_epoch_alone(in_2027 + start * one_second / 10, epoch, 0, all_ones);
    REQUIRE(next > epoch);
    epoch = next;
  }
  CHECK(first_epoch_alone(in_2027 + 13 * one_second, 0, 0, 0) > epoch);
}

TEST_CASE("a backup that is restored twice gives rising epochs", "[replication][epoch][backup]") {
  const std::uint64_t marker = epoch_of_restored(generation_of(in_2027) + 1);
  const auto restored_at = [&](std::uint64_t time, std::uint64_t drawn) {
    return first_epoch_alone(time, marker, incarnation_of_restored(time << incarnation_drawn_bits, in_2027), drawn);
  };
  const std::uint64_t once = restored_at(in_2027 + 10 * one_second, all_ones);
  CHECK(restored_at(in_2027 + 12 * one_second, 0) > once);
  CHECK(once < marker);
  CHECK(first_epoch_alone(0, once, 0, 0) >= once + epoch_gap);  // the node restarts with a wrong clock
}

}  // namespace
}  // namespace artillery::replication
