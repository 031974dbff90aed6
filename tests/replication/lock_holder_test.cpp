#include "replication/model/lock_holder.hpp"

#include <chrono>
#include <optional>

#include "artillery/error.hpp"
#include "catch.hpp"
#include "replication/clock_margins.hpp"
#include "replication/model/chain_clock.hpp"
#include "replication/model/session_keeper.hpp"
#include "replication/mutant.hpp"

// This program is built with mutants.

namespace {

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;

constexpr time_point taken_at{100s};
constexpr version fence{7, 40};
constexpr session_id own_session{5};
constexpr duration time_to_stop = 2s;

struct with_mutant {
  explicit with_mutant(mutation which) { artillery::detail::plant(which); }
  with_mutant(const with_mutant&) = delete;
  with_mutant& operator=(const with_mutant&) = delete;
  ~with_mutant() { artillery::detail::plant(mutation::none); }
};

query_result read_of(const version& found, const version& as_of, session_id session = own_session) {
  entry lock{.key = "job"};
  if (found != version{}) lock = {.key = "job", .value = bytes{"me"}, .version = found, .session = session};
  return {.found = {.objects = {lock}, .as_of = as_of}};
}

/// A client that has just taken a lock with a session of 12 s. `first` is what its first read finds.
struct holding_client {
  explicit holding_client(const query_result& first = read_of(fence, fence)) {
    advance();
    REQUIRE(reads());
    now += lock_holder::read_interval;
    answer({}, first);
  }

  void advance() {
    if (session.advance(now)) ++renewals;
    if (auto next = lock.advance(session.open_until(), now)) asked = std::move(next);
  }
  void answer(std::error_code error, const query_result& result = {}) {
    REQUIRE(std::exchange(asked, std::nullopt).has_value());
    lock.on_answer(error, result, now);
    advance();
  }
  void renewal_ends(std::error_code error = {}) {
    session.on_renewal(error, now);
    advance();
  }
  void wait_for_deadline() {
    const time_point next =
        std::min(session.next_deadline().value_or(time_point::max()), lock.next_deadline().value_or(time_point::max()));
    REQUIRE(next > now);
    now = next;
    advance();
  }
  [[nodiscard]] bool reads() const { return asked && asked->what == query::kind::objects; }
  [[nodiscard]] bool watches_after(const version& position) const {
    return asked && asked->what == query::kind::changes && asked->after == position;
  }
  [[nodiscard]] bool has_lost(lock_loss::reason why) const { return lock.loss() && lock.loss()->why == why; }

  time_point now = taken_at;
  session_keeper session{12s, taken_at};
  lock_holder lock{"job", fence, own_session, time_to_stop};
  std::optional<query> asked;
  int renewals = 0;
};

bool notices_erase_after(errc failure) {
  holding_client client;
  client.answer(failure);
  if (client.reads()) client.answer({}, read_of(fence, {9, 50}));
  if (client.watches_after({9, 50})) client.answer({}, {.changes = {{.what = change::kind::erase}}});
  return client.has_lost(lock_loss::reason::object_changed);
}

/// Returns when the grace of a holder ends whose renewals get no answer.
time_point end_of_grace_when_cut_off() {
  holding_client client;
  while (!client.lock.loss()) client.wait_for_deadline();
  CHECK(client.has_lost(lock_loss::reason::not_renewed));
  CHECK(client.lock.loss()->stop_by == client.now + time_to_stop);
  return client.lock.loss()->stop_by;
}

}  // namespace

TEST_CASE("a holder whose watch fails reads its lock, and watches on", "[lock]") {
  const errc failure = GENERATE(errc::compacted, errc::future_version, errc::timed_out, errc::unsupported_version);
  CHECK(notices_erase_after(failure));
  const with_mutant broken{mutation::holder_misses_loss};
  CHECK_FALSE(notices_erase_after(failure));
}

TEST_CASE("the grace of a holder that is cut off ends before its lock can expire", "[lock]") {
  CHECK(end_of_grace_when_cut_off() < taken_at + 12s);
  const with_mutant broken{mutation::grace_outlasts_lock};
  CHECK(end_of_grace_when_cut_off() > taken_at + 12s);
}

TEST_CASE("a holder with a slow clock stops before a head with a fast clock ends its session", "[lock]") {
  constexpr time_point expires_at = taken_at + duration{12s} * 11 / 13;  // chrony slews each clock by a twelfth
  CHECK(end_of_grace_when_cut_off() < expires_at);
  const with_mutant broken{mutation::session_ignores_slew};
  CHECK(end_of_grace_when_cut_off() > expires_at);
}

TEST_CASE("a new head with a fast clock does not end a session on which a slow client still counts", "[lock]") {
  const auto is_expired_early = [] {
    const auto on_fast_clock = [](duration slow) { return time_point{} + slow * 13 / 11; };
    // The former head is as slow as the client. It renews the session just before its next reading is due.
    constexpr duration renewed = 999ms;
    const session_keeper client{2s, time_point{renewed}};
    chain_clock successor;
    successor.note({1, 1h}, on_fast_clock(0s));
    successor.follow(true, 2, on_fast_clock(1500ms));
    return successor.moment_of(1h + renewed + 2s) < on_fast_clock(client.open_until().time_since_epoch());
  };
  CHECK_FALSE(is_expired_early());
  const with_mutant broken{mutation::new_head_ignores_slew};
  CHECK(is_expired_early());
}

TEST_CASE("a holder notices a loss that its watch has missed", "[lock]") {
  const query_result found = GENERATE(read_of({}, {9, 50}), read_of({9, 45}, {9, 50}), read_of({6, 3}, {9, 50}),
                                      read_of(fence, {9, 50}, session_id{6}));
  holding_client client;
  client.answer({}, {.refusal = errc::compacted});
  REQUIRE(client.reads());
  client.answer({}, found);
  CHECK(client.has_lost(lock_loss::reason::object_changed));
  CHECK_FALSE(client.asked);
  CHECK_FALSE(client.lock.next_deadline());
}

TEST_CASE("a caller whose session or version is not that of the lock must stop at once", "[lock]") {
  const holding_client client{GENERATE(read_of(fence, fence, session_id{6}), read_of({7, 39}, fence))};
  CHECK(client.has_lost(lock_loss::reason::object_changed));
}

TEST_CASE("a holder's watch continues from the position of each answer", "[lock]") {
  holding_client client;
  CHECK(client.watches_after(fence));
  client.answer({}, {.found = {.as_of = {8, 44}}});
  CHECK(client.watches_after({8, 44}));
  client.answer({}, {.changes = {{.what = change::kind::expire}}});
  CHECK(client.has_lost(lock_loss::reason::session_ended));
}

TEST_CASE("a holder reads at intervals while its watches or reads fail", "[lock]") {
  holding_client client;
  client.answer(errc::compacted);
  client.answer({}, read_of(fence, fence));
  for (const errc failure : {errc::compacted, errc::timed_out}) {
    const time_point before = client.now;
    client.answer(failure);
    CHECK_FALSE(client.asked);
    client.wait_for_deadline();
    CHECK(client.reads());
    CHECK(client.now == before + lock_holder::read_interval);
  }
}

TEST_CASE("a holder keeps its lock while renewals succeed", "[lock]") {
  const bool is_often = GENERATE(false, true);
  holding_client client;
  if (is_often) client.session.renew_often();
  while (client.now < taken_at + 36s) {
    client.wait_for_deadline();
    client.renewal_ends();
  }
  CHECK(client.renewals == (is_often ? 36 : 18));
  CHECK_FALSE(client.lock.loss());
}

TEST_CASE("a failed renewal is repeated, and the session counts from the request that succeeds", "[lock]") {
  holding_client client;
  client.wait_for_deadline();
  client.renewal_ends(errc::outcome_unknown);
  client.wait_for_deadline();
  const time_point asked_at = taken_at + 2s + session_keeper::retry_pause;
  CHECK((client.now == asked_at && client.renewals == 2));
  client.now += 3s;
  client.renewal_ends();
  CHECK(client.session.open_until() == asked_at + on_slowest_clock(12s));
}

TEST_CASE("a session ends for good if the chain refuses its renewal, or answers too late", "[lock]") {
  const bool is_late = GENERATE(false, true);
  holding_client client;
  client.wait_for_deadline();
  if (is_late) client.now = taken_at + 12s;
  client.renewal_ends(is_late ? std::error_code{} : errc::session_ended);
  CHECK(client.session.has_ended());
  REQUIRE(client.has_lost(lock_loss::reason::session_ended));
  CHECK(client.lock.loss()->stop_by == client.now);
}
