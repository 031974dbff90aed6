#include <asio/bind_cancellation_slot.hpp>
#include <asio/cancellation_signal.hpp>
#include <asio/error.hpp>

#include "data_model/data_nodes.hpp"
#include "replication/model/reserved.hpp"

namespace data_model {
namespace {

/// Such a lock passes on only if it is released.
lock_options lasting() {
  return lock_options{}.time_to_live(1h).timeout(20s);
}

ended<held_lock> acquire_job(data_nodes& chain, const lock_options& options = lasting(), const bytes& key = "job") {
  return chain.attempt<held_lock>([&](auto done) { chain.tail().async_acquire_lock(key, "ann", options, done); });
}

void await_waiters(data_nodes& chain, std::size_t count) {
  REQUIRE(chain.eventually([&] { return chain.try_scan(lock_queue_of("job")).result.objects.size() == count; }));
}

lock_loss::reason await_loss(data_nodes& chain, const held_lock& lock) {
  return chain.run<lock_loss>([&](auto done) { lock.async_wait_lost(done); }).why;
}

void release_held(data_nodes& chain, held_lock& lock) {
  chain.run<int>([&](auto done) { lock.async_release(done); });
}

}  // namespace

TEST_CASE("a held lock excludes others until it is destroyed", "[locks]") {
  data_nodes chain{1};
  held_lock first = acquire_job(chain).result;
  REQUIRE(first);
  for (const duration wait : {0ms, 20ms}) {
    ended<held_lock> refused = acquire_job(chain, lasting().wait(wait));
    CHECK_FALSE(refused.error);
    CHECK_FALSE(refused.result);
    CHECK(await_loss(chain, refused.result) == lock_loss::reason::session_ended);
    release_held(chain, refused.result);
  }
  CHECK(acquire_job(chain, lasting().deadline(clock::now() + 20ms)).error == errc::timed_out);
  await_waiters(chain, 0);
  const version token = first.token();
  CHECK(chain.read({"job"})[0].version == token);
  first = {};
  CHECK(acquire_job(chain).result.token() > token);
}

TEST_CASE("a lock that is taken just as the wait for it ends stays held", "[locks]") {
  data_nodes chain{1};
  // The wait ends a little later each time, so it ends at each step of the acquisition.
  for (duration wait = 20us; wait < 30ms; wait += wait / 16) {
    held_lock lock = acquire_job(chain, lasting().wait(wait)).result;
    for (int reads = 0; lock && reads < 4; ++reads) REQUIRE(chain.read({"job"})[0].version == lock.token());
    release_held(chain, lock);
  }
}

TEST_CASE("a held lock reports its loss, and its release spares the next holder", "[locks]") {
  data_nodes chain{1};
  held_lock first = acquire_job(chain).result;
  chain.transact(transaction{}.erase("job"));
  const held_lock second = acquire_job(chain, lasting().wait(0s)).result;
  CHECK(await_loss(chain, first) == lock_loss::reason::object_changed);
  for (int i = 0; i < 2; ++i) release_held(chain, first);
  CHECK(chain.read({"job"})[0].session == second.session().id());
}

TEST_CASE("an acquisition continues through a failover, and ends with its node or by cancellation", "[locks]") {
  data_nodes chain{3};
  held_lock first = acquire_job(chain).result;
  const pending<held_lock> cancelled;
  const pending<held_lock> patient;
  const pending<held_lock> orphaned;
  asio::cancellation_signal cancellation;
  chain.at(1).async_acquire_lock("job", "", lasting(), asio::bind_cancellation_slot(cancellation.slot(), cancelled));
  chain.at(1).at("job").async_acquire_lock("job", "", lasting(), patient);
  await_waiters(chain, 2);
  chain.at(0).async_acquire_lock("job", "", lasting(), orphaned);
  await_waiters(chain, 3);
  cancellation.emit(asio::cancellation_type::total);
  CHECK(chain.wait_for(cancelled).error == asio::error::operation_aborted);
  await_waiters(chain, 2);
  chain.kill(0);
  CHECK(chain.wait_for(orphaned).error);
  first = {};
  CHECK(chain.wait_for(patient).result);
}

TEST_CASE("an acquisition explains an invalid argument", "[locks]") {
  data_nodes chain{1};
  const auto problem_with = [&](const lock_options& options, const bytes& key) {
    ended<held_lock> refused = acquire_job(chain, options, key);
    CHECK(refused.error == errc::invalid_argument);
    release_held(chain, refused.result);
    return refused.result.problem();
  };
  CHECK_THAT(problem_with({}, ""), Catch::Contains("key"));
  CHECK_THAT(problem_with(lock_options{}.time_to_live(1ms), "job"), Catch::Contains("100 ms"));
  CHECK_THAT(problem_with(lock_options{}.grace(6s), "job"), Catch::Contains("half"));
  CHECK_THAT(problem_with(lock_options{}.timeout(0s), "job"), Catch::Contains("try-lock"));
}

}  // namespace data_model
