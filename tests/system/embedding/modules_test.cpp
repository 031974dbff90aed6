// The modules without a node: waits that take nothing, successors, and objects that end while they are connected.
#include <asio/bind_cancellation_slot.hpp>
#include <asio/experimental/awaitable_operators.hpp>
#include <optional>
#include <variant>

#include "system/embedding/host_program.hpp"
#include "system/embedding/subjects.hpp"

namespace embedding_test {
namespace {

using contract_test::lone_member;

task drain_three_queues(membership::cluster& reader, membership::cluster& writer) {
  using namespace asio::experimental::awaitable_operators;
  constexpr int count = 300;
  membership::subscription moves = reader.subscribe("0");
  membership::subscription chat = reader.subscribe("1");
  writer.add_seed(co_await reader.async_ready(use_awaitable));
  co_await writer.async_wait_synced(patience, use_awaitable);
  for (int i = 0; i < count; ++i) writer.async_send(reader.id(), std::to_string(i % 3), "x", {}, asio::detached);
  int seen = 0;
  const auto take = [&seen](const std::optional<membership::event>& next) {
    if (next && std::holds_alternative<membership::message>(*next)) ++seen;
  };
  while (seen < count) {
    co_await (moves.async_wait(use_awaitable) || chat.async_wait(use_awaitable) ||
              reader.async_wait_event(use_awaitable));
    take(moves.try_next());
    take(chat.try_next());
    take(reader.try_next_event());
  }
  expect(!moves.try_next() && !chat.try_next(), "the queues are empty");
}

}  // namespace

TEST_CASE("a loop over three waits loses no message", "[embedding]") {
  host_program program{GENERATE(1, 2)};
  membership::cluster reader{program.context.get_executor(), lone_member()};
  membership::cluster writer{program.context.get_executor(), lone_member()};
  for (membership::cluster* each : {&reader, &writer}) each->async_run(asio::detached);
  program.run(drain_three_queues(reader, writer));
}

TEST_CASE("a wait leaves its item, and fails once the ended queue is empty", "[embedding]") {
  host_program program;
  std::optional<node> host{std::in_place, program.context.get_executor(), contract_test::lone_node(1)};
  membership::map_subscription maps = host->shared_state().subscribe();
  CHECK_FALSE(host->try_next_event());
  host->async_run(asio::detached);
  awaited(host->async_wait_event(use_future));
  awaited(host->async_wait_event(use_future));
  CHECK(host->try_next_event());
  awaited(host->shared_state().async_put("key", "", use_future));
  awaited(maps.async_wait(use_future));
  CHECK(maps.try_next().value().changes.at(0).key == "key");
  host.reset();
  while (maps.try_next()) {
  }
  CHECK_THROWS_AS(awaited(maps.async_wait(use_future)), std::system_error);
}

TEST_CASE("a cluster and a replica take the ports of their predecessors while two threads work", "[embedding]") {
  host_program program{2};
  membership::config settings = lone_member();
  settings.bind = endpoint::v4(127, 0, 0, 1, tests::own_port());
  replication::replica_options options;
  options.listen = endpoint::v4(127, 0, 0, 1, tests::own_port());
  for (int i = 0; i < 150; ++i) {
    membership::cluster cluster{program.context.get_executor(), settings};
    cluster.async_run(asio::detached);
    CHECK_NOTHROW(awaited(cluster.async_ready(use_future)));
    replication::replica replica{program.context.get_executor(), contract_test::replica_run::settings(), options};
    replica.async_run(asio::detached);
    CHECK(awaited(replica.async_next_event(use_future)).what == replication::event::kind::listening);
    for (int j = 0; j < 20; ++j) {  // so that their strands are busy
      cluster.add_seed(settings.bind);
      replica.hint({1, 3}, replication::peer_hint::present);
    }
  }
}

TEST_CASE("a session ends with its node, and does not keep the context running", "[embedding]") {
  asio::io_context context;
  std::optional<contract_test::running_node> host{std::in_place, context};
  const auto session = contract_test::result_of<replication::client_session>(
      context, [&](auto done) { host->host.async_open_session(replication::session_options{1h}, done); });
  host.reset();
  context.restart();
  context.run_for(patience);
  CHECK(context.stopped());
  CHECK_FALSE(session.is_open());
}

TEST_CASE("a survey of shards ends when it is cancelled, or its node is destroyed", "[embedding]") {
  asio::io_context context;
  const support::scratch_directory folder;
  node_config settings = contract_test::lone_node(1);
  settings.directory = folder.file("node");
  settings.chains = chains::layout({.count = 2});
  std::optional<node> host{std::in_place, context.get_executor(), settings};
  host->async_run(asio::detached);
  contract_test::result_of<replication::write_result>(
      context, [&](auto done) { host->async_put("key", "", call_options{patience}, done); });

  std::optional<std::error_code> ended;
  asio::cancellation_signal signal;
  chains::async_survey(*host, asio::bind_cancellation_slot(
                                  signal.slot(), [&](std::error_code error, const chains::status&) { ended = error; }));
  context.restart();
  context.poll_one();
  GENERATE(false, true) ? signal.emit(asio::cancellation_type::terminal) : host.reset();
  REQUIRE(net::runs_until(context, [&] { return ended.has_value(); }, patience));
  CHECK(ended == asio::error::operation_aborted);
}

TEST_CASE("forwarded hints end when their replica is destroyed, and follow a cluster that is moved", "[embedding]") {
  host_program program;
  contract_test::running_cluster first{program.context};
  std::optional<contract_test::replica_run> replica{std::in_place, program.context};
  std::future<void> forwards = async_forward_hints(first.object, replica->object, use_future);
  membership::cluster moved = std::move(first.object);
  replica.reset();
  contract_test::running_cluster second{program.context};
  second.object.add_seed(awaited(moved.async_ready(use_future)));
  CHECK_THROWS_AS(awaited(std::move(forwards)), std::system_error);
}

}  // namespace embedding_test
