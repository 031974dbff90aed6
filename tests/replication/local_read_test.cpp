// The three steps of a strong local read, and every event that can occur between them (R7).
#include "replication/reads/local_read.hpp"

#include "catch.hpp"

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;

namespace {

const time_point start{1h};

serving_state serving(std::uint64_t commit, time_point lease_until = start + 1s) {
  return {.epoch = 3, .commit = commit, .lease_until = lease_until, .drift_ppm = 500, .strong_here = true};
}
stored of(std::uint64_t seq) {
  return {{3, seq}, bytes{"v"}, 0};
}

}  // namespace

TEST_CASE("a strong read of a clean object is answered locally while the lease is valid", "[replication][local read]") {
  CHECK(check(serving(5), note(serving(5)), of(5), strong, start) == local_verdict::answer);
  CHECK(check(serving(5), note(serving(5)), stored{}, strong, start) == local_verdict::answer);
}

TEST_CASE("strong and bounded reads of a dirty object are not answered locally, eventual reads are",
          "[replication][local read]") {
  CHECK(check(serving(5), note(serving(5)), of(6), strong, start) == local_verdict::ask);
  CHECK(check(serving(5), note(serving(5)), of(6), bounded(2U), start) == local_verdict::ask);
  CHECK(check(serving(5), note(serving(5)), of(6), bounded(1s), start) == local_verdict::ask);
  CHECK(check(serving(5), note(serving(5)), of(6), eventual, start) == local_verdict::answer);
}

TEST_CASE("a version that is committed between the fetch and the final check of a read counts as clean",
          "[replication][local read]") {
  const read_note noted = note(serving(5));
  CHECK(check(serving(6), noted, of(6), strong, start) == local_verdict::answer);
  CHECK(as_of(noted, of(6)) == version{3, 6});
  CHECK(as_of(noted, of(2)) == version{3, 5});
}

TEST_CASE("a strong read is not answered locally if the lease expires before the final check",
          "[replication][local read]") {
  const auto here = serving(5);
  CHECK(check(here, note(here), of(5), strong, start + 1s - 1ns) == local_verdict::answer);
  CHECK(check(here, note(here), of(5), strong, start + 1s) == local_verdict::ask);
  CHECK(check(here, note(here), of(5), bounded(1U), start + 1s) == local_verdict::ask);
}

TEST_CASE("a local read is rejected if the epoch changes before the final check", "[replication][local read]") {
  serving_state later = serving(5);
  later.epoch = 4;
  CHECK(check(later, note(serving(5)), of(5), strong, start) == local_verdict::not_serving);
  CHECK(check(later, note(serving(5)), of(5), eventual, start) == local_verdict::not_serving);
  CHECK(check(serving_state{}, note(serving_state{}), stored{}, eventual, start) == local_verdict::not_serving);
}

TEST_CASE("reads with a staleness bound are answered for that long after the lease expires, minus clock slew",
          "[replication][local read]") {
  const auto here = serving(5);
  const auto verdict = [&](duration after) {
    return check(here, note(here), of(5), bounded(100ms), start + 1s + after);
  };
  CHECK(verdict(91ms) == local_verdict::answer);
  CHECK(verdict(91'499us) == local_verdict::answer);
  CHECK(verdict(91'500us) == local_verdict::ask);
}

TEST_CASE("an endless lease covers reads at any time, a missing lease covers none", "[replication][local read]") {
  CHECK(lease_covers(time_point::max(), 0s, time_point::max() - 1ns));
  CHECK_FALSE(lease_covers(time_point::min(), 1h, start));
  CHECK(shrink(0s, 500) == 0s);
}

TEST_CASE("margins allow for chrony's slew, or for the view's drift if that is more", "[replication][local read]") {
  for (const duration length : {duration{1us}, duration{50ms}, duration{24h * 365}}) {
    CHECK(shrink(length, 500) * 12 <= length * 11);
    CHECK(shrink(length, 200'000) * 5 == length * 4);
    CHECK((length - lease_margin(length, 500)) * 13 <= length * 11);
    CHECK(lease_margin(length, 200'000) == 0s);
  }
}

TEST_CASE("readers load the serving state that was published, or an empty one before that",
          "[replication][local read]") {
  published here;
  CHECK(here.load().epoch == 0);
  CHECK(here.load().lease_until == time_point::min());
  here.publish(serving(5));
  CHECK(here.load() == serving(5));
}

TEST_CASE("a local read returns found, absent, or ask if the replica cannot answer it locally",
          "[replication][local read]") {
  const auto here = serving(5);
  stored clean = of(5);
  const local_read there = answer_of(here, note(here), clean, start);
  CHECK(there.found());
  CHECK(there.value.text() == "v");
  CHECK(there.version == version{3, 5});
  CHECK(there.as_of == version{3, 5});
  stored older = of(2);
  CHECK(answer_of(here, note(here), older, start).as_of == version{3, 5});
  stored nothing;
  const local_read gone = answer_of(here, note(here), nothing, start);
  CHECK(gone.absent());
  CHECK(gone.as_of == version{3, 5});
  stored dirty = of(6);
  CHECK(answer_of(here, note(here), dirty, start).what == local_read::outcome::ask);
  stored late = of(5);
  CHECK(answer_of(here, note(here), late, start + 1s).what == local_read::outcome::ask);
}
