#include "replication/model/lock_acquisition.hpp"

#include <algorithm>
#include <chrono>
#include <string>

#include "base/random.hpp"
#include "catch.hpp"
#include "replication/mutant.hpp"

// One call of `async_acquire_lock` in simulated time, against a model of the chain. This program is built with mutants.

namespace lock_acquisition_simulation {
namespace {

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;
using step = lock_acquisition::step;

constexpr duration tick = 10ms;  // each request takes one
constexpr duration for_ever = 1h;

/// Times count from the start of the call.
struct situation {
  lock_options options{};
  duration held_until{};         // by another session
  duration queue_stuck_until{};  // the first waiter has failed
  duration outage_begins{};
  duration outage_ends{};
  int lost_confirmations = 0;  // of direct writes, which do happen
  std::error_code refusal{};   // of each write of the lock
};

class simulated_call {
public:
  explicit simulated_call(const situation& given) : given_{given}, core_{given.options, now()} {
    for (advance(); !core_.ended() && elapsed < 2min;) {
      elapsed += tick;
      if (!is_down() && now() < open_until_) renew();
      const auto got = running_ ? answer() : std::nullopt;
      if (got) {
        running_.reset();
        core_.on_answer({got->error, got->token, got->is_free, open_until_}, now());
      }
      if (got || now() >= core_.next_deadline().value_or(time_point::max())) advance();
    }
  }

  [[nodiscard]] std::error_code error() const { return core_.ended().value().error; }
  [[nodiscard]] bool has_lock() const { return !core_.ended().value().token.is_none(); }
  [[nodiscard]] bool is_busy() const { return !error() && !has_lock(); }

  [[nodiscard]] std::string violation() const {
    const lock_options& options = given_.options;
    if (!core_.ended() || now() - tick > options.deadline()) return "the call ends too late";
    if (has_lock() && (error() || holder_ != sessions)) return "the session does not hold the lock";
    if (has_lock() && open_until_ <= now() + options.grace()) return "no time is left for the work";
    if (is_busy() && elapsed >= given_.held_until) return "no other session holds the lock";
    if (has_lock() || now() >= options.deadline()) return {};
    if (elapsed < options.wait()) return "the call gives up before the end of the wait";
    if (elapsed > options.wait() + 3 * options.timeout()) return "the call ignores its timeout";
    return error() && given_.outage_ends == given_.outage_begins ? "an error without an outage" : "";
  }

  duration elapsed{};
  std::uint64_t sessions = 0;
  bool was_queued = false;

private:
  using reply = lock_acquisition::answer;

  [[nodiscard]] time_point now() const { return time_point{} + elapsed; }
  [[nodiscard]] bool is_down() const { return elapsed >= given_.outage_begins && elapsed < given_.outage_ends; }
  [[nodiscard]] bool is_free() const { return holder_ == 0 && elapsed >= given_.held_until; }
  void renew() { open_until_ = now() + given_.options.time_to_live() * 84 / 100; }

  void advance() {
    const auto next = core_.advance(now());
    if (!next) return;
    running_ = next->what;
    times_out_at_ = now() + next->timeout;
    was_queued = was_queued || next->what == step::wait;
  }

  std::optional<reply> answer() {
    const step what = *running_;
    if (is_down() && (what == step::wait || now() < times_out_at_)) return std::nullopt;
    if (is_down()) return reply{what == step::check ? errc::timed_out : errc::outcome_unknown};
    if (what == step::open_session) {
      ++sessions;
      renew();
      return reply{};
    }
    const bool has_expired = now() >= open_until_ + given_.options.time_to_live() * 16 / 100;
    if ((has_expired || what == step::close_session) && holder_ == sessions) holder_ = 0;
    if (what == step::close_session) return reply{};
    const version token{1, sessions};
    if (what == step::check) return reply{{}, holder_ == sessions ? token : version{}, is_free()};
    if (has_expired) return reply{errc::session_ended};
    if (given_.refusal) return reply{given_.refusal};
    if (what == step::wait && (!is_free() || elapsed < given_.queue_stuck_until)) return std::nullopt;
    if (!is_free()) return reply{};
    holder_ = sessions;
    return what == step::take && given_.lost_confirmations-- > 0 ? reply{errc::outcome_unknown} : reply{{}, token};
  }

  situation given_;
  lock_acquisition core_;
  std::optional<step> running_;
  time_point times_out_at_{};
  time_point open_until_{};
  std::uint64_t holder_ = 0;  // a session of this call
};

situation drawn_situation(std::uint64_t seed) {
  artillery::detail::random random{seed};
  const auto time = [&random] {
    const std::uint64_t ticks_max = random.chance(1, 2) ? 5 : 600;
    return tick * static_cast<int>(random.below(ticks_max));
  };
  situation drawn;
  drawn.options.time_to_live(3s).grace(1s).timeout(1s + time());
  if (random.chance(2, 3)) drawn.options.wait(time());
  if (random.chance(1, 4)) drawn.options.deadline(time_point{} + time());
  drawn.held_until = time();
  drawn.queue_stuck_until = time();
  drawn.outage_begins = time();
  drawn.outage_ends = drawn.outage_begins + time();
  drawn.lost_confirmations = static_cast<int>(random.below(3));
  return drawn;
}

std::string first_violation(mutation planted) {
  artillery::detail::plant(planted);
  std::string found;
  for (std::uint64_t seed = 0; seed < 2000 && found.empty(); ++seed) {
    found = simulated_call{drawn_situation(seed)}.violation();
    if (!found.empty()) found += ", seed " + std::to_string(seed);
  }
  artillery::detail::plant(mutation::none);
  return found;
}

}  // namespace

TEST_CASE("a try-lock answers without the queue", "[lock]") {
  const duration held_until = GENERATE(duration{0}, for_ever);
  const simulated_call call{{.options = lock_options{}.wait(0s), .held_until = held_until}};
  CHECK((held_until == for_ever ? call.is_busy() : call.has_lock()));
  CHECK(call.elapsed == 2 * tick);
  CHECK_FALSE(call.was_queued);
}

TEST_CASE("at the end of its wait, a caller takes a free lock ahead of failed waiters", "[lock]") {
  const simulated_call call{{.options = lock_options{}.wait(1s), .queue_stuck_until = for_ever}};
  CHECK(call.has_lock());
  CHECK(call.elapsed == 1s + 2 * tick);
}

TEST_CASE("a waiter opens a new session only if an outage has used up the first", "[lock]") {
  const duration outage = GENERATE(5s, 9s, 60s);
  const simulated_call call{{.held_until = 2s, .outage_begins = 1s, .outage_ends = 1s + outage}};
  CHECK(call.has_lock());
  CHECK(call.sessions == (outage == 5s ? 1U : 2U));
}

TEST_CASE("without a chain, a call fails when both its wait and its timeout are over", "[lock]") {
  const duration wait = GENERATE(0s, 20s);
  const simulated_call call{{.options = lock_options{}.wait(wait).timeout(7s), .outage_ends = for_ever}};
  CHECK(call.error() == errc::timed_out);
  CHECK(call.elapsed == std::max<duration>(wait, 7s));
}

TEST_CASE("a write of the lock that is never confirmed has an unknown outcome, unless the deadline is first",
          "[lock]") {
  situation given{.options = lock_options{}.wait(0s), .outage_begins = 2 * tick, .outage_ends = for_ever};
  CHECK(simulated_call{given}.error() == errc::outcome_unknown);
  given.options.deadline(time_point{} + 5s);
  CHECK(simulated_call{given}.error() == errc::timed_out);
}

TEST_CASE("a refusal of the chain ends a wait that has no limit", "[lock]") {
  CHECK(simulated_call{{.refusal = errc::store_full}}.error() == errc::store_full);
}

TEST_CASE("under faults, an acquisition ends in time and with a true result", "[lock]") {
  CHECK(first_violation(mutation::none) == "");
  CHECK_THAT(first_violation(mutation::expiring_lock_is_granted), Catch::Contains("no time is left"));
  CHECK_THAT(first_violation(mutation::own_lock_counts_as_busy), Catch::Contains("no other session"));
}

}  // namespace lock_acquisition_simulation
