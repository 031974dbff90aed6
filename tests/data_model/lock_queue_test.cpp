#include <asio/bind_cancellation_slot.hpp>
#include <asio/cancellation_signal.hpp>
#include <asio/error.hpp>
#include <deque>

#include "data_model/data_nodes.hpp"
#include "replication/model/reserved.hpp"

namespace data_model {
namespace {

/// A lock that is held, and its waiters.
struct contended_lock {
  struct waiter {
    client_session session;
    pending<version> call;
    asio::cancellation_signal cancellation;
  };

  explicit contended_lock(data_nodes& nodes, bytes name = "job") : chain{nodes}, key{std::move(name)} {
    token = chain.wait_for(ask(chain.tail()).call).result;
  }

  waiter& ask(node& at) {
    waiter& next = all.emplace_back();
    next.session = chain.open_session(at, session_options{1h});
    at.async_lock(key, "", next.session, asio::bind_cancellation_slot(next.cancellation.slot(), next.call));
    return next;
  }
  void add_waiter(node& at) {
    const std::size_t before = queue().size();
    ask(at);
    await_length(before + 1);
  }
  std::vector<entry> queue() { return chain.try_scan(lock_queue_of(key.text())).result.objects; }
  void await_length(std::size_t length) {
    REQUIRE(chain.eventually([&] { return queue().size() == length; }));
  }
  void release() { chain.transact(transaction{}.erase(key)); }
  void expect_holder(std::size_t index) {
    const ended<version> taken = chain.wait_for(all.at(index).call);
    REQUIRE_FALSE(taken.error);
    CHECK(taken.result > std::exchange(token, taken.result));
    CHECK(chain.read({key})[0].session == all.at(index).session.id());
  }

  data_nodes& chain;
  bytes key;
  std::deque<waiter> all;
  version token;
};

}  // namespace

TEST_CASE("waiters get a lock in the order of their arrival, also after a failover", "[locks]") {
  data_nodes chain{3};
  contended_lock lock{chain};
  for (std::size_t i = 1; i <= 6; ++i) lock.add_waiter(chain.at(1 + i % 2));
  for (std::size_t i = 1; i <= 6; ++i) {
    if (i == 3) chain.kill(0);
    lock.release();
    lock.expect_holder(i);
  }
  CHECK(lock.queue().empty());
}

TEST_CASE("each holder of a lock writes one record to take it, however many wait", "[locks]") {
  data_nodes chain{1};
  contended_lock lock{chain, std::string(expiring_key_size_max, 'k')};
  constexpr std::size_t waiters = 50;
  for (std::size_t i = 0; i < waiters; ++i) lock.add_waiter(chain.at(0));
  const version before = chain.put("mark", "");
  for (std::size_t i = 1; i <= waiters; ++i) {
    lock.release();
    lock.expect_holder(i);
  }
  constexpr std::size_t clock_readings_max = 30;
  CHECK(lock.token.seq - before.seq <= 2 * waiters + clock_readings_max);
}

TEST_CASE("a waiter leaves the queue when it is cancelled, and when its session ends", "[locks]") {
  data_nodes chain{1};
  contended_lock lock{chain};
  for (int i = 0; i < 3; ++i) lock.add_waiter(chain.at(0));
  lock.all[1].cancellation.emit(asio::cancellation_type::terminal);
  CHECK(chain.wait_for(lock.all[1].call).error == asio::error::operation_aborted);
  lock.await_length(2);
  lock.all[2].session = {};
  CHECK(chain.wait_for(lock.all[2].call).error == errc::session_ended);
  lock.await_length(1);
  lock.release();
  lock.expect_holder(3);
}

TEST_CASE("scans, counts, watches and erased ranges leave out the queue of a lock", "[locks]") {
  data_nodes chain{1};
  watch news = chain.at(0).watch({}, chain.put("\xff\xff\xff", "behind the queues"));
  contended_lock lock{chain};
  lock.add_waiter(chain.at(0));
  CHECK(keys_of(chain.try_scan({}).result.objects) == "job \xff\xff\xff");
  CHECK(keys_of(chain.try_scan({}, scan_options{}.reverse()).result.objects) == "\xff\xff\xff job");
  CHECK(chain.run<count_result>([&](auto done) { chain.at(0).async_count({}, strong, done); }).count == 2);
  CHECK(chain.next(news).result.changes.size() == 1);
  CHECK(chain.run<erase_result>([&](auto done) { chain.at(0).async_erase_range({"k", {}}, done); }).erased == 1);
  CHECK(lock.queue().size() == 1);
}

}  // namespace data_model
