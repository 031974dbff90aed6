#include "replication/model/lock_waiter.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "artillery/error.hpp"
#include "base/random.hpp"
#include "catch.hpp"
#include "replication/model/reserved.hpp"
#include "replication/mutant.hpp"

// A seeded simulation of the users of one lock, against a model of the chain. This program is built with mutants.

namespace lock_queue_simulation {
namespace {

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;

constexpr std::string_view job = "job";

/// The objects and sessions of a chain, and all its changes.
class model_chain {
public:
  [[nodiscard]] version position() const { return {1, records_}; }
  [[nodiscard]] bool has(const bytes& key) const { return objects_.contains(key); }
  [[nodiscard]] entry read(const bytes& key) const { return has(key) ? objects_.at(key) : entry{key}; }

  void open(session_id session) { put(session_key(session), session); }
  void close(session_id session) {
    ++records_;
    for (const auto& [key, each] : std::map{objects_}) {
      if (each.session == session) erase(key);
    }
  }

  std::error_code apply(const transaction& what, write_result& result) {
    ++records_;
    result = {std::ranges::none_of(what.conditions(), [&](const auto& absent) { return has(absent.key); }), position()};
    for (const transaction::operation& each : result.applied ? what.on_success() : what.on_failure()) {
      if (each.what == transaction::operation::kind::erase) {
        erase(each.key);
      } else if (has(session_key(each.lifetime.session()))) {
        put(each.key, each.lifetime.session());
      } else {
        return errc::session_ended;
      }
    }
    return {};
  }

  [[nodiscard]] query_result answer(const query& asked) const {
    query_result result{.found = {.as_of = position()}};
    std::vector<entry>& found = result.found.objects;
    for (const bytes& key : asked.keys) found.push_back(read(key));
    if (asked.what == query::kind::scan) {
      for (auto next = objects_.lower_bound(asked.range.from()); next != objects_.lower_bound(asked.range.to()); ++next)
        found.push_back(next->second);
      if (asked.page.order() == key_order::descending) std::ranges::reverse(found);
      found.resize(std::min(found.size(), asked.page.limit()));
    } else if (asked.what == query::kind::changes && changes_.contains(asked.range.from())) {
      std::ranges::copy_if(changes_.at(asked.range.from()), std::back_inserter(result.changes),
                           [&](const change& each) { return each.version > asked.after; });
    }
    return result;
  }

  std::function<void(const bytes& key)> on_change;

private:
  void put(const bytes& key, session_id session) {
    objects_[key] = {.key = key, .value = bytes{}, .version = position(), .session = session};
    note({.value = bytes{}, .version = position()}, key);
  }
  void erase(const bytes& key) {
    if (objects_.erase(key) != 0) note({.what = change::kind::erase, .version = position()}, key);
  }
  void note(const change& made, const bytes& key) {
    changes_[key].push_back(made);
    on_change(key);
  }

  std::map<bytes, entry> objects_;
  std::map<bytes, std::vector<change>> changes_;
  std::uint64_t records_ = 0;
};

/// One call of `async_lock`.
struct lock_call {
  std::size_t user = 0;
  session_id session{};
  lock_waiter waiter;
  std::uint64_t began_after = 0;  // a record
  bytes entry_key{};
  std::optional<std::uint64_t> entered_with{};  // a record
  bool has_lost_entry = false;
  bool is_over = false;  // for its user
  bool has_crashed = false;
  std::optional<time_point> wakes_at{};
};
using call_pointer = std::shared_ptr<lock_call>;

/// Each user takes the lock again and again. Most keep their session, so an entry that they leave behind stays.
class lock_world {
public:
  lock_world(std::uint64_t seed, std::size_t users) : turns(users), random_{seed}, sessions_(users) {
    chain.on_change = [this](const bytes& key) { on_change(key); };
    for (std::size_t user = 0; user < users; ++user) after(0ms, 50ms, [this, user] { begin_turn(user); });
  }

  void run_for(duration time) {
    const time_point end = now_ + time;
    while (violation.empty() && !events_.empty() && events_.begin()->first <= end) {
      auto next = events_.extract(events_.begin());
      now_ = next.key();
      next.mapped()();
    }
    now_ = end;
  }

  /// A client of release 054ca21f, which tries to take the lock without the queue.
  void run_older_client() {
    if (has_faults && !chain.has(job)) {
      const session_id session = open_session();
      write_result taken;
      static_cast<void>(chain.apply(transaction{}.if_absent(job).put(job, {}, ends_with(session)), taken));
      work(taken.version, [this, session] { chain.close(session); });
    }
    after(1s, 5s, [this] { run_older_client(); });
  }

  model_chain chain;
  bool has_faults = false;
  std::vector<std::uint64_t> turns;  // for each user
  std::uint64_t reads = 0;
  std::string violation;

private:
  void after(std::chrono::milliseconds least, std::chrono::milliseconds most, std::function<void()> what) {
    const auto more = random_.below(static_cast<std::uint64_t>(duration{most - least}.count()));
    events_.emplace(now_ + least + duration{static_cast<duration::rep>(more)}, std::move(what));
  }
  bool fault(std::uint64_t one_in) { return has_faults && random_.chance(1, one_in); }
  session_id open_session() {
    const session_id made{random_.next()};
    chain.open(made);
    return made;
  }

  void begin_turn(std::size_t user) {
    if (!chain.has(session_key(sessions_[user]))) sessions_[user] = open_session();
    const call_pointer call = std::make_shared<lock_call>(
        lock_call{user, sessions_[user], lock_waiter{job, {}, sessions_[user]}, chain.position().seq});
    waiting_.push_back(call);
    if (fault(4)) after(0ms, 1s, [this, call] { disturb(call); });
    advance(call);
  }

  void disturb(const call_pointer& call) {
    if (call->is_over) return;
    if (random_.chance(2, 3)) {
      call->waiter.give_up(std::make_error_code(std::errc::operation_canceled));
      return advance(call);
    }
    call->has_crashed = random_.chance(1, 2);
    call->waiter.give_up(errc::session_ended);
    sessions_[call->user] = session_id::none;
    after(0ms, call->has_crashed ? 20s : 1s, [this, call] { chain.close(call->session); });
    advance(call);
  }

  void advance(const call_pointer& call) {
    lock_waiter& waiter = call->waiter;
    if (const auto next = call->has_crashed ? std::nullopt : waiter.next_request(now_))
      std::visit([&](const auto& each) { send(call, each); }, *next);
    if (const auto next = waiter.next_watch()) after(0ms, 5ms, [this, call, next] { watch(call, *next); });
    const std::optional<time_point> deadline = waiter.next_deadline();
    if (deadline && std::exchange(call->wakes_at, deadline) != deadline)
      events_.emplace(*deadline, [this, call] { advance(call); });
    if (!waiter.ended() || std::exchange(call->is_over, true)) return;
    std::erase(waiting_, call);
    if (waiter.ended()->error) return after(0ms, 300ms, [this, call] { begin_turn(call->user); });
    ++turns[call->user];
    work(waiter.ended()->token, [this, call] {
      write_result ignored;
      static_cast<void>(chain.apply(transaction{}.erase(job), ignored));
      if (fault(5)) chain.close(call->session);
      begin_turn(call->user);
    });
  }

  void work(const version& token, std::function<void()> release) {
    if (std::exchange(is_working_, true)) violation = "two holders work at once";
    if (token != chain.read(job).version || token <= std::exchange(last_token_, token)) violation = "a wrong token";
    after(0ms, fault(10) ? 3s : 20ms, [this, release = std::move(release)] {
      is_working_ = false;
      release();
    });
  }

  void send(const call_pointer& call, const query& asked) {
    ++reads;
    after(0ms, 5ms, [this, call, asked] {
      const std::error_code error = fault(50) ? make_error_code(errc::timed_out) : std::error_code{};
      after(0ms, error ? 5s : 5ms, [this, call, error, found = chain.answer(asked).found] {
        call->waiter.on_read(error, found, now_);
        advance(call);
      });
    });
  }

  /// A write with an unknown outcome happens at once, after its timeout, or never.
  void send(const call_pointer& call, const transaction& what) {
    const auto answer = [this, call](std::error_code error, const write_result& result) {
      after(0ms, error ? 2s : 5ms, [this, call, error, result] {
        call->waiter.on_write(error, result, now_);
        advance(call);
      });
    };
    const bool is_unknown = fault(15);
    if (is_unknown) answer(errc::outcome_unknown, {});
    if (is_unknown && random_.chance(1, 3)) return;
    after(0ms, is_unknown ? 4s : 5ms, [this, call, what, answer, is_unknown] {
      const bool was_free = !chain.has(job);
      writer_ = call;
      write_result result;
      const std::error_code error = chain.apply(what, result);
      writer_ = nullptr;
      if (was_free && chain.has(job)) check_order(*call);
      if (!is_unknown) answer(error, result);
    });
  }

  void watch(const call_pointer& call, const query& asked) {
    const std::error_code error = fault(20) ? make_error_code(errc::compacted) : std::error_code{};
    const query_result result = chain.answer(asked);
    if (!error && result.changes.empty() && !fault(10)) {
      watches_.emplace(asked.range.from(), [this, call, asked] { watch(call, asked); });
      return;
    }
    after(0ms, 5ms, [this, call, error, result] {
      call->waiter.on_watch(error, result, now_);
      advance(call);
    });
  }

  void on_change(const bytes& key) {
    while (auto woken = watches_.extract(key)) after(0ms, 1ms, std::move(woken.mapped()));
    if (writer_ != nullptr && !writer_->entered_with && key != bytes{job} && chain.has(key)) {
      writer_->entry_key = key;
      writer_->entered_with = chain.position().seq;
    }
    for (const call_pointer& each : waiting_) {
      if (each->entry_key != key || chain.has(key)) continue;
      each->has_lost_entry = true;
      if (each != writer_ && !had_faults_ && !has_faults) violation = "a waiter is evicted without a fault";
    }
    had_faults_ = had_faults_ || has_faults;
  }

  void check_order(const lock_call& taker) {
    for (const call_pointer& other : waiting_) {
      if (other->entered_with && *other->entered_with <= taker.began_after && !other->has_lost_entry)
        violation = "a waiter is overtaken by one that began after it had entered the queue";
    }
  }

  artillery::detail::random random_;
  time_point now_{100s};
  std::multimap<time_point, std::function<void()>> events_;
  std::multimap<bytes, std::function<void()>> watches_;
  std::vector<session_id> sessions_;  // for each user
  std::vector<call_pointer> waiting_;
  call_pointer writer_;  // of the transaction that is being applied
  version last_token_;
  bool is_working_ = false;
  bool had_faults_ = false;
};

/// Returns the first violation of these seeds, or nothing.
std::string violation_of_seeds(std::uint64_t count) {
  for (std::uint64_t seed = 1; seed <= count; ++seed) {
    lock_world world{seed, 2 + seed % 7};
    world.has_faults = true;
    if (seed % 3 == 0) world.run_older_client();
    world.run_for(20s);
    world.has_faults = false;
    std::ranges::fill(world.turns, 0U);
    for (int round = 0; round < 600 && std::ranges::min(world.turns) < 3; ++round) world.run_for(100ms);
    if (world.violation.empty() && std::ranges::min(world.turns) < 3) world.violation = "a user is not served";
    if (!world.violation.empty()) return "seed " + std::to_string(seed) + ": " + world.violation;
  }
  return {};
}

std::string violation_with(mutation which) {
  artillery::detail::plant(which);
  std::string found = violation_of_seeds(300);
  artillery::detail::plant(mutation::none);
  return found;
}

}  // namespace

TEST_CASE("under faults, waiters get a lock one at a time, in order, and all in the end", "[lock]") {
  CHECK(violation_of_seeds(1000) == "");
}

TEST_CASE("the simulation of waiters finds its mutants", "[lock]") {
  CHECK_THAT(violation_with(mutation::newcomer_jumps_queue), Catch::Contains("overtaken"));
  CHECK_THAT(violation_with(mutation::waiter_never_evicts), Catch::Contains("not served"));
}

// Three records are usual: to enter, to take and to release. An attempt fails if a waiter reads during a handover.
TEST_CASE("waiters take turns at a lock, with work that does not grow with their number", "[lock]") {
  const std::size_t users = GENERATE(3U, 200U);
  lock_world world{1, users};
  world.run_for(1s);  // until all have begun
  const std::uint64_t records_before = world.chain.position().seq;
  std::ranges::fill(world.turns, 0U);
  world.reads = 0;
  world.run_for(20s);
  CHECK(world.violation == "");
  const auto [least, most] = std::ranges::minmax(world.turns);
  CHECK(least >= 3);
  CHECK(most <= least + 1);
  CHECK(world.chain.position().seq - records_before <= 4 * users * least);
  const std::size_t periodic_reads = users * 2 * 20;
  CHECK(world.reads <= 6 * users * most + periodic_reads);
}

}  // namespace lock_queue_simulation
