#include <array>
#include <asio/bind_cancellation_slot.hpp>
#include <asio/cancellation_signal.hpp>
#include <asio/detached.hpp>

#include "artillery/replication.hpp"
#include "data_model/data_nodes.hpp"

namespace data_model {
namespace {

std::vector<change> next_changes(data_nodes& chain, watch& of, std::size_t count) {
  std::vector<change> all;
  while (all.size() < count) {
    const auto call = chain.next(of);
    INFO(call.error.message());
    REQUIRE_FALSE(call.error);
    all.insert(all.end(), call.result.changes.begin(), call.result.changes.end());
  }
  return all;
}

/// A client of the chain, as another process has it.
client remote_client(data_nodes& chain) {
  client_config config;
  config.cluster = chain.all.config(3).cluster;
  const view replicas = *chain.tail().chain();
  for (const auto& each : replicas.replicas) config.replicas.push_back(each.at);
  client made{chain.all.context.get_executor(), config};
  made.async_run(asio::detached);
  return made;
}

/// Sum over the three replicas.
std::uint64_t metric_of_all(data_nodes& chain, std::string_view name) {
  std::uint64_t sum = 0;
  for (std::size_t i = 0; i < 3; ++i) sum += data_nodes::metric(chain.at(i), name);
  return sum;
}

}  // namespace

TEST_CASE("a watch above the limit fails at once, and the others go on", "[watches]") {
  data_nodes chain{1, [](node_config& config, std::size_t) { config.watches_max = 2; }};
  client remote = remote_client(chain);
  const version start = chain.put("other", "v");
  watch first = chain.at(0).watch(key_range::only("a"), start);
  watch second = remote.watch(key_range::only("a"), start);
  const std::array<pending<change_batch>, 2> waiting;
  first.async_next(waiting[0]);
  second.async_next(waiting[1]);
  REQUIRE(chain.eventually([&] { return chain.at(0).status().replica.watches == 2; }));
  watch here = chain.at(0).watch(key_range::only("b"), start);
  CHECK(chain.next(here).error == errc::too_many_watches);
  watch elsewhere = remote.watch(key_range::only("b"), start);
  CHECK(chain.next(elsewhere).error == errc::too_many_watches);
  chain.put("a", "v");
  for (const auto& each : waiting) CHECK(chain.wait_for(each).result.changes.size() == 1);
}

TEST_CASE("a watch that first catches up is refused at the limit, too, and one in use at twice that", "[watches]") {
  data_nodes chain{1, [](node_config& config, std::size_t) { config.watches_max = 1; }};
  client remote = remote_client(chain);
  const bool is_remote = GENERATE(false, true);
  const auto watch_of = [&](const bytes& key, const version& after) {
    return is_remote ? remote.watch(key_range::only(key), after) : chain.at(0).watch(key_range::only(key), after);
  };
  const version start = chain.put("other", "v");
  chain.put("a", "v");
  std::array<watch, 3> used{watch_of("a", start), watch_of("a", start), watch_of("a", start)};
  for (watch& each : used) REQUIRE(chain.next(each).result.changes.size() == 1);
  const std::array<pending<change_batch>, 2> waiting;
  used[0].async_next(waiting[0]);
  used[1].async_next(waiting[1]);
  REQUIRE(chain.eventually([&] { return chain.at(0).status().replica.watches == 2; }));
  CHECK(chain.next(used[2]).error == errc::too_many_watches);
  watch behind = watch_of("a", start);  // a search of the history would delay others
  CHECK(chain.next(behind).error == errc::too_many_watches);
  watch late = watch_of("b", {0, start.seq});  // its first answer has only a position
  CHECK(chain.next(late).error == errc::too_many_watches);
  chain.put("a", "w");
  for (const auto& each : waiting) CHECK(chain.wait_for(each).result.changes.size() == 1);
}

TEST_CASE("a watch reports each later change of its range, with the former version", "[watches]") {
  data_nodes chain{3};
  const version before = chain.put("job/1", "old");
  const routing where = GENERATE(routing::any(), routing::round_robin());
  watch now = chain.run<watch>([&](auto done) { chain.at(0).async_watch(key_range::prefix("job/"), done); });
  watch jobs = chain.at(0).watch(key_range::prefix("job/"), now.position(), where);
  const pending<change_batch> first;
  jobs.async_next(first);
  chain.put("other", "v");
  const version both = chain.transact(transaction{}.put("job/2", std::string(600, 'x')).erase("job/1")).version;

  const std::vector<change> whole = chain.wait_for(first).result.changes;
  REQUIRE(whole.size() == 2);
  CHECK(whole[0].value->size() == 600);
  CHECK(whole[0].former.is_none());
  CHECK(whole[1].what == change::kind::erase);
  CHECK(whole[1].former == before);
  CHECK(whole[1].version == both);

  chain.transact(transaction{}.add("job/3", 4).set_lifetime("job/2", expires_after(1ms)));
  const std::vector<change> rest = next_changes(chain, jobs, 3);
  CHECK(rest[0].what == change::kind::add);
  CHECK(rest[1].what == change::kind::set_lifetime);
  CHECK_FALSE(rest[1].is_endless);
  CHECK(rest[2].what == change::kind::expire);
  CHECK(rest[2].former == rest[1].version);
}

TEST_CASE("a watch at a node with a replica asks only that replica", "[watches]") {
  data_nodes chain{3};
  for (std::size_t i = 0; i < 3; ++i) {
    watch all = chain.run<watch>([&](auto done) { chain.at(i).async_watch({}, done); });
    chain.put("k", "v");
    CHECK(next_changes(chain, all, 1).at(0).key == bytes{"k"});
    CHECK(data_nodes::metric(chain.at(i), "replication.changes_sent") == 1);
    CHECK(metric_of_all(chain, "replication.changes_sent") == i + 1);
  }
}

TEST_CASE("a replica pushes changes to a client, but only a few that its user does not take", "[watches]") {
  data_nodes chain{3};
  const client remote = remote_client(chain);
  watch all = remote.watch({}, {});
  chain.put("before", "v");
  REQUIRE(next_changes(chain, all, 1).size() == 1);
  CHECK(metric_of_all(chain, "replication.watches") == 0);  // the first call gets only one answer
  const pending<change_batch> first;
  all.async_next(first);
  REQUIRE(chain.eventually([&] { return metric_of_all(chain, "replication.watches") == 1; }));
  const version taken = chain.put("first", "v");
  CHECK(chain.wait_for(first).result.position == taken);
  CHECK(metric_of_all(chain, "replication.watches") == 1);

  std::vector<version> written;
  for (int i = 0; i < 100; ++i) written.push_back(chain.put("k", std::string(1000, 'x')));
  CHECK(metric_of_all(chain, "replication.watches") == 0);
  CHECK(metric_of_all(chain, "replication.changes_sent") > 20);
  CHECK(metric_of_all(chain, "replication.changes_sent") < 40);
  CHECK(all.position() == taken);

  std::vector<version> reported;
  for (const change& each : next_changes(chain, all, written.size())) reported.push_back(each.version);
  CHECK(reported == written);
}

TEST_CASE("a client's watch loses and repeats nothing when the replica that pushes fails", "[watches]") {
  data_nodes chain{3};
  const client remote = remote_client(chain);
  watch counter = remote.watch(key_range::only("n"), {}, routing::round_robin());
  chain.put("n", "0");
  REQUIRE(next_changes(chain, counter, 1).size() == 1);
  asio::cancellation_signal signal;
  const pending<change_batch> cancelled;
  counter.async_next(asio::bind_cancellation_slot(signal.slot(), cancelled));
  REQUIRE(chain.eventually([&] { return data_nodes::metric(chain.at(1), "replication.watches") == 1; }));
  signal.emit(asio::cancellation_type::total);
  CHECK(chain.wait_for(cancelled).error == asio::error::operation_aborted);
  chain.transact(transaction{}.add("n", 1));
  REQUIRE(chain.eventually([&] { return data_nodes::metric(chain.at(1), "replication.changes_sent") == 1; }));
  chain.kill(1);
  chain.transact(transaction{}.add("n", 1));
  const std::vector<change> both = next_changes(chain, counter, 2);
  REQUIRE(both.size() == 2);
  CHECK(both[0].value == bytes{"1"});
  CHECK(both[1].value == bytes{"2"});
}

TEST_CASE("a watch continues at another replica when its own fails", "[watches]") {
  data_nodes chain{3};
  std::vector<watch> watches;
  for (int i = 0; i < 3; ++i) watches.push_back(chain.tail().watch(key_range::only("n"), {}, routing::round_robin()));
  chain.transact(transaction{}.add("n", 1));
  std::vector<pending<change_batch>> waiting(watches.size());
  for (watch& each : watches) CHECK(next_changes(chain, each, 1).at(0).value == bytes{"1"});
  for (std::size_t i = 0; i < watches.size(); ++i) watches[i].async_next(waiting[i]);
  REQUIRE(chain.eventually([&] { return data_nodes::metric(chain.at(0), "replication.watches") == 1; }));
  chain.kill(0);
  chain.transact(transaction{}.add("n", 1));
  for (const auto& each : waiting) {
    const auto call = chain.wait_for(each);
    REQUIRE(call.result.changes.size() == 1);
    CHECK(call.result.changes[0].value == bytes{"2"});
  }
}

TEST_CASE("a watch that has fallen behind learns where it can begin again", "[watches]") {
  data_nodes chain{3, [](node_config& config, std::size_t) { config.history_bytes_max = 100'000; }};
  watch slow = chain.tail().watch({}, chain.put("first", "v"));
  watch idle = chain.tail().watch(key_range::only("rare"), slow.position());
  const pending<change_batch> rare;
  idle.async_next(rare);
  version last;
  for (int i = 0; i < 30; ++i) last = chain.put("k", std::string(20'000, 'x'));
  // The tail answers a write, so the others may commit the last one later, and drop older changes then.
  for (std::size_t i = 0; i < 3; ++i)
    REQUIRE(chain.eventually([&] { return chain.at(i).status().replica.commit >= last.seq; }));
  const auto behind = chain.next(slow);
  CHECK(behind.error == errc::compacted);
  CHECK(data_nodes::metric(chain.at(0), "replication.history_bytes") <= 100'000);
  watch again = chain.tail().watch({}, behind.result.position);
  CHECK(next_changes(chain, again, last.seq - behind.result.position.seq).back().version == last);
  // A watch that waits does not fall behind.
  chain.put("rare", "v");
  CHECK(chain.wait_for(rare).result.changes.size() == 1);
}

TEST_CASE("a watch with bad input fails with the cause", "[watches]") {
  data_nodes chain{3};
  const version newest = chain.put("k", "v");
  const auto error_of = [&](const key_range& range, const version& after, const routing& where = {}) {
    watch faulty = chain.tail().watch(range, after, where);
    return chain.next(faulty).error;
  };
  CHECK(error_of({}, {newest.epoch + 1, newest.seq + 1000}) == errc::future_version);
  CHECK(error_of({}, {0, newest.seq + 1000}, routing::to(chain.tail().self().id)) == errc::future_version);
  CHECK(error_of({}, {1, newest.seq}) == errc::compacted);
  CHECK(error_of({"b", "a"}, newest) == errc::invalid_range);
}

TEST_CASE("a watch that is cancelled loses no change, and one that is destroyed frees its place", "[watches]") {
  data_nodes chain{1};
  auto all = std::make_optional(chain.at(0).watch({}, chain.put("a", "v")));
  const auto holds = [&](std::uint64_t count) {
    return chain.eventually([&] { return data_nodes::metric(chain.at(0), "replication.watches") == count; });
  };
  asio::cancellation_signal signal;
  const pending<change_batch> cancelled;
  all->async_next(asio::bind_cancellation_slot(signal.slot(), cancelled));
  REQUIRE(holds(1));
  CHECK(chain.next(*all).error == errc::already_running);
  signal.emit(asio::cancellation_type::total);
  CHECK(chain.wait_for(cancelled).error == asio::error::operation_aborted);
  chain.put("b", "v");
  CHECK(next_changes(chain, *all, 1).at(0).key == bytes{"b"});

  const pending<change_batch> destroyed;
  all->async_next(destroyed);
  REQUIRE(holds(1));
  all.reset();
  CHECK(chain.wait_for(destroyed).error == asio::error::operation_aborted);
  CHECK(holds(0));
}

TEST_CASE("a watch and a session end when their node is destroyed", "[watches]") {
  data_nodes chain{1};
  watch all = chain.at(0).watch({}, chain.put("a", "v"));
  client_session session = chain.open_session(chain.at(0), session_options{3s});
  const pending<change_batch> waiting;
  all.async_next(waiting);
  REQUIRE(chain.eventually([&] { return data_nodes::metric(chain.at(0), "replication.watches") == 1; }));
  chain.kill(0);
  CHECK(chain.wait_for(waiting).error == asio::error::operation_aborted);
  CHECK(chain.next(all).error == errc::not_running);
  CHECK(chain.attempt<bool>([&](auto done) { session.async_wait_ended(done); }).error == errc::session_ended);
}

}  // namespace data_model
