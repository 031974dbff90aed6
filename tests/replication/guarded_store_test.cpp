// How a replica behaves when its user's store throws: the guarantees in artillery/replication/store.hpp, and a
// comparison of guarded_store with a model.
#include "replication/store/guarded_store.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/codec/wire.hpp"
#include "base/random.hpp"
#include "catch.hpp"
#include "replication/failing_store.hpp"
#include "replication/users_store_chain.hpp"
#include "replication/wire/message.hpp"

using namespace artillery;
using namespace std::chrono_literals;
using replication::guarded_store;
using replication::store_failure;
using replication::stored;

namespace {

using fault = failing_store::fault;

/// Makes one function fail, or all functions with this prefix. The others work.
auto always(fault what, std::string_view function) {
  return [=](std::string_view called) { return called.starts_with(function) ? what : fault::none; };
}

stored version_of(std::uint64_t seq, const std::optional<std::string>& value) {
  return {.version = {2, seq}, .value = value ? std::optional{bytes{*value}} : std::nullopt, .checksum = 0};
}

std::string text_of(const stored& found) {
  return found.value ? std::string{found.value->text()} : "(absent)";
}

/// A store that may fail, and its guard.
struct guarded {
  explicit guarded(std::size_t kept_bytes_max = 1U << 20U, std::size_t parts = 1)
      : users{parts}, guard{users, kept_bytes_max, [](auto, auto, auto) {}} {
    guard.begin();
  }

  /// Retries until the store has everything, or for at most `longest`.
  void settle(duration longest = 10s) {
    const time_point end = now + longest;
    while (guard.next_settling() && std::max(now, *guard.next_settling()) <= end) {
      now = std::max(now, *guard.next_settling());
      guard.settle(now);
    }
  }

  failing_store users;
  guarded_store guard;
  time_point now{1h};
};

}  // namespace

// --- guarantees ---

TEST_CASE("a new write that the store rejects fails and changes nothing", "[replication][stores]") {
  users_store_chain chain{1};
  REQUIRE_FALSE(chain.put("k", "old"));
  const std::uint64_t last = chain.core(0).log().last_seq();
  chain.store(0).on_call = always(fault::before, "apply");
  CHECK(chain.put("k", "new", 500ms));
  CHECK(chain.core(0).log().last_seq() == last);
  CHECK(chain.read("k", 0) == "old");
}

TEST_CASE("a write that the store rejects leaves the history of the watches as it is", "[replication][stores]") {
  users_store_chain chain{1};
  REQUIRE_FALSE(chain.put("k", "old"));
  const std::size_t history = chain.core(0).status().history_bytes;
  REQUIRE(history != 0);
  // The fetch of the former version fails, too. Only the one after the write works, and shows that it is missing.
  chain.store(0).on_call = [has_written = false](std::string_view function) mutable {
    return std::exchange(has_written, function.starts_with("apply")) ? fault::none : fault::before;
  };
  CHECK(chain.put("k", "new", 500ms));
  chain.store(0).on_call = {};
  CHECK(chain.core(0).status().history_bytes == history);
}

TEST_CASE("a logged write that the store rejects is read from memory until the store accepts it",
          "[replication][stores]") {
  guarded here;
  here.users.on_call = always(fault::before, "apply");
  here.guard.apply("k", version_of(1, "value"));
  CHECK(text_of(here.guard.fetch("k")) == "value");
  here.settle(5s);
  CHECK(here.users.held().size() == 0);

  here.users.on_call = {};
  here.settle(1s);
  CHECK(text_of(here.users.held().fetch("k")) == "value");
  CHECK_FALSE(here.guard.next_settling());
}

TEST_CASE("a commit that the store rejects is retried until it succeeds", "[replication][stores]") {
  guarded here;
  here.guard.apply("k", version_of(1, "old"));
  here.guard.apply("k", version_of(2, "new"));
  here.users.on_call = always(fault::before, "commit");
  here.guard.commit("k", 2);
  CHECK(here.users.held().versions() == 2);

  here.users.on_call = {};
  here.settle(1s);
  CHECK(here.users.held().versions() == 1);
  CHECK(text_of(here.users.held().fetch("k")) == "new");
}

// Regression test: the guard took the earlier erase for the later one, and did not commit the later one.
TEST_CASE("an erase that the store accepts only on a retry still removes the object", "[replication][stores]") {
  guarded here;
  here.guard.apply("k", version_of(1, "value"));
  here.guard.apply("k", version_of(2, std::nullopt));
  here.users.on_call = always(fault::before, "apply");
  here.guard.apply("k", version_of(3, "value"));
  here.guard.apply("k", version_of(4, std::nullopt));
  here.guard.commit("k", 4);

  here.users.on_call = {};
  here.settle(1s);
  CHECK(text_of(here.guard.fetch("k")) == "(absent)");
  CHECK(here.users.held().size() == 0);
}

TEST_CASE("a replica with too much data pending for its store rejects writes until the store works again",
          "[replication][stores]") {
  guarded here{1000};
  here.users.on_call = always(fault::before, "apply");
  here.guard.apply("a", version_of(1, std::string(900, 'a')));
  CHECK_THROWS_AS(here.guard.apply("b", version_of(2, "b")), store_failure);
  CHECK(text_of(here.guard.fetch("b")) == "(absent)");

  here.users.on_call = {};
  here.settle(1s);
  here.guard.apply("b", version_of(2, "b"));
  CHECK(text_of(here.guard.fetch("b")) == "b");
}

TEST_CASE("records that wait for the store stay when a client sends a frame with records", "[replication][stores]") {
  users_store_chain chain{2, 0, 1000};
  REQUIRE_FALSE(chain.put("k", "old"));
  chain.store(1).on_call = always(fault::before, "apply");
  REQUIRE_FALSE(chain.put("a", std::string(900, 'v')));
  chain.world.run_for(replication::store_retry_pause - 50ms);  // so the store works before the chain drops the replica
  const auto waiting = chain.begin_put("b", "v");
  chain.world.run_for(10ms);
  REQUIRE(chain.core(1).log().last_seq() < chain.core(0).log().last_seq());

  chain.world.call(1, [epoch = chain.core(1).in_force().epoch](auto& replica, time_point now, auto& out) {
    const connection stream = connection::stream(1000);
    replication::frame sent;
    replica.link(stream, link_state::up, now, out);
    encode(sent, detail::cluster_tag("artillery"), replication::hello{.chain = 1, .from = {}});
    replica.receive(stream, bytes::copy(sent.header), now, out);
    encode_padded(sent, replication::frame_kind::append, epoch, 0);
    replica.receive(stream, bytes::copy(sent.header), now, out);
  });
  chain.store(1).on_call = {};
  CHECK(chain.world.run_until([&] { return chain.core(1).log().last() == chain.core(0).log().last(); }, 150ms));
  CHECK_FALSE(chain.outcome_of(waiting));
}

TEST_CASE("a replica whose store keeps failing is dropped, and rejoins when the store works again",
          "[replication][stores]") {
  users_store_chain chain{2, 0, 1000};
  REQUIRE_FALSE(chain.put("k", "old"));
  chain.store(1).on_call = always(fault::before, "apply");
  for (int i = 0; i < 10; ++i) REQUIRE_FALSE(chain.put("k" + std::to_string(i), std::string(300, 'v')));
  REQUIRE(chain.becomes(1, 5s));

  chain.store(1).on_call = {};
  REQUIRE(chain.becomes(2, 30s));
  CHECK(chain.read("k9", 1) == std::string(300, 'v'));
  CHECK(chain.store(1).held().same_as(chain.store(0).held()));
}

TEST_CASE("a read fails with store_failed if the store throws", "[replication][stores]") {
  users_store_chain chain{1};
  REQUIRE_FALSE(chain.put("k", "value"));
  chain.store(0).on_call = always(fault::before, "fetch");
  CHECK(chain.read("k", 0) == make_error_code(errc::store_failed).message());
  chain.store(0).on_call = {};
  CHECK(chain.read("k", 0) == "value");
}

// --- comparison with a model ---

namespace {

/// Uses a guarded store as a replica does, and compares every result with a store that never fails.
class compared_run {
public:
  explicit compared_run(std::uint64_t seed) : random_{seed}, here_{600, parts} {
    here_.users.on_call = [this](std::string_view) {
      if (!is_failing_ || !random_.chance(1, 4)) return fault::none;
      return random_.chance(1, 2) ? fault::before : fault::after;
    };
  }

  void step() {
    switch (random_.below(10)) {
      case 0: is_failing_ = !is_failing_; break;
      case 1: here_.settle(duration{static_cast<duration::rep>(random_.below(duration{2s}.count()))}); break;
      case 2: is_copying() ? end_copy() : begin_copy(); break;
      case 3:
      case 4: commit_next(); break;
      case 5: write(here_.guard.for_new_writes()); break;
      case 6: write_committed(); break;
      case 7:
        if (random_.chance(1, 8)) clear();
        break;
      default: write(here_.guard);
    }
    compare();
  }

  /// The store works again, and must receive everything that it lacks.
  void end() {
    is_failing_ = false;
    if (is_copying()) end_copy();
    here_.settle(1min);
    compare();
    CHECK_FALSE(here_.guard.next_settling());
    for (const std::string key : {"a", "b", "c"}) {
      CHECK(text_of(here_.users.held().fetch(key)) == text_of(model_.fetch(key)));
    }
  }

private:
  struct entry {
    std::string key;
    stored written;
  };
  static constexpr std::size_t parts = 2;

  [[nodiscard]] bool is_copying() const { return here_.guard.is_copying(); }

  [[nodiscard]] entry next_write() {
    const std::string key{static_cast<char>('a' + random_.below(3))};
    const bool erases = model_.fetch(key).value && random_.chance(1, 4);
    const std::uint64_t seq = last_ + 1;
    return {key, version_of(seq, erases ? std::nullopt : std::optional{"value " + std::to_string(seq)})};
  }

  /// A refused write changes nothing. The next write takes its position.
  void write(replication::store& into) {
    const entry next = next_write();
    try {
      into.apply(next.key, next.written);
    } catch (const store_failure&) {
      return;
    }
    model_.apply(next.key, next.written);
    log_.push_back(next);
    ++last_;
  }

  /// Writes and commits in one step, as the tail does when its log has no uncommitted record.
  void write_committed() {
    if (!log_.empty()) return;
    const entry next = next_write();
    try {
      here_.guard.apply_committed(next.key, next.written);
    } catch (const store_failure&) {
      return;
    }
    model_.apply_committed(next.key, next.written);
    committed_ = ++last_;
  }

  void commit_next() {
    if (log_.empty()) return;
    const entry next = log_.front();
    log_.erase(log_.begin());
    committed_ = next.written.version.seq;
    try {
      here_.guard.commit(next.key, committed_);
      // The store has lost the record. The guard receives it again, and these calls must not fail.
    } catch (const store_failure&) {
      here_.guard.apply_committed(next.key, next.written);
      for (const entry& newer : log_) {
        if (newer.key == next.key) here_.guard.apply(newer.key, newer.written);
      }
    }
    model_.commit(next.key, committed_);
  }

  void clear() {
    here_.guard.clear();
    model_.clear();
    log_.clear();
    last_ = committed_ = 0;
    copied_.reset();
  }

  void begin_copy() {
    if (!here_.guard.may_copy()) return;
    try {
      job_ = here_.guard.begin_copy(random_.below(here_.guard.parts()), {}, committed_);
      copied_ = copy_of_model();
    } catch (const store_failure&) {  // NOLINT(bugprone-empty-catch): the learner is fed later
    }
  }

  /// The committed objects of the model, by key.
  [[nodiscard]] std::map<std::string, stored> copy_of_model() const {
    std::map<std::string, stored> objects;
    for (std::size_t part = 0; part < parts; ++part) {
      for (const auto& each : model_.copy_part(part, committed_)) objects[std::string{each.key.text()}] = each.newest;
    }
    return objects;
  }

  /// The copy must not contain later writes.
  void end_copy() {
    try {
      const auto objects = here_.guard.copy(job_).objects;
      for (const auto& each : copied_ ? objects : std::vector<replication::object>{}) {
        const auto expected = copied_->find(std::string{each.key.text()});
        REQUIRE(expected != copied_->end());
        CHECK(each.newest.version == expected->second.version);
      }
    } catch (const store_failure&) {  // NOLINT(bugprone-empty-catch): the learner is fed later
    }
    here_.guard.end_copy();
  }

  /// While the store fails, a read may fail too, but it never returns a wrong result.
  void compare() const {
    for (const std::string key : {"a", "b", "c"}) {
      expect_same(model_.fetch(key), [&] { return here_.guard.fetch(key); });
      expect_same(model_.fetch_at(key, committed_), [&] { return here_.guard.fetch_at(key, committed_); });
    }
  }

  template <class Read>
  void expect_same(const stored& expected, Read&& read) const {
    try {
      const stored found = read();
      const bool is_same = found.value == expected.value && (!found.value || found.version == expected.version);
      if (!is_same) FAIL("found " << text_of(found) << ", expected " << text_of(expected));
    } catch (const store_failure&) {
      if (!is_failing_) FAIL("a read failed though the store works");
    }
  }

  detail::random random_;
  guarded here_;
  bool is_failing_ = false;
  sim::chain_store model_{parts};
  std::vector<entry> log_;  // not committed yet
  std::uint64_t last_ = 0;
  std::uint64_t committed_ = 0;
  guarded_store::copy_job job_;
  std::optional<std::map<std::string, stored>> copied_;  // the expected copy; empty if the copy was invalidated
};

}  // namespace

TEST_CASE("a guarded store over a failing store returns the same objects as a store that never fails",
          "[replication][stores]") {
  for (std::uint64_t seed = 1; seed <= 4000; ++seed) {
    INFO("seed " << seed);
    compared_run run{seed};
    for (int i = 0; i < 60; ++i) run.step();
    run.end();
  }
}
