// Real nodes whose chain changes its size.
#include <asio/bind_cancellation_slot.hpp>
#include <asio/cancellation_signal.hpp>
#include <asio/error.hpp>
#include <string>

#include "artillery/node/backup.hpp"
#include "catch.hpp"
#include "node/storing_nodes.hpp"

using namespace artillery;
using namespace node_world;

namespace {

void resize_and_wait(world& all, watched& at, std::size_t size) {
  const auto [error, result] = all.result_of<resize_result>(
      [&](auto done) { at.node->async_resize(size, {.timeout = 15s, .wait = true}, std::move(done)); });
  INFO(result.reason);
  REQUIRE_FALSE(error);
  CHECK(at.node->status().size == size);
  CHECK(at.node->chain()->replicas.size() == size);
  CHECK(at.node->chain()->voters.size() == size);
}

}  // namespace

TEST_CASE("a chain grows, shrinks to another node, and restarts without the dropped ones", "[node][resize]") {
  storing_nodes nodes;
  watched& a = nodes.start("a", 2);
  watched& b = nodes.start("b", 2);
  nodes.put(a, "key", "old");
  watched& c = nodes.start("c", 2);
  watched& client = nodes.start("client", 0);
  REQUIRE(nodes.all.until([&] { return client.node->status().members == 4; }));
  resize_and_wait(nodes.all, client, 3);
  resize_and_wait(nodes.all, c, 1);
  CHECK(is_replica(c));
  nodes.put(c, "key", "new");
  CHECK(nodes.read(a, "key") == "new");

  for (watched* each : {&a, &b, &c, &client}) nodes.kill(*each);
  watched& again = nodes.start("c", 2);
  CHECK(nodes.read(again, "key") == "new");
  CHECK(again.node->status().size == 1);
  CHECK(again.node->status().pending_changes.empty());

  // A restore drops the size.
  const std::string file = nodes.folder("backup");
  REQUIRE_FALSE(
      nodes.all.result_of<replication::backup_info>([&](auto done) { again.node->async_back_up(file, done); }).first);
  nodes.kill(again);
  REQUIRE_FALSE(restore_backup(file, nodes.folder("restored")).error);
  watched& restored = nodes.start("restored", 1);
  CHECK(nodes.read(restored, "key") == "new");
  CHECK_FALSE(restored.node->status().is_resized);
}

TEST_CASE("a wait for a chain that never forms times out with the reason, or is cancelled", "[node][resize]") {
  world all;
  watched& a = all.start(all.config(3));
  const auto [error, pending] = all.result_of<std::string>([&](auto done) { a.node->async_wait_settled(10ms, done); });
  CHECK(error == errc::timed_out);
  CHECK_FALSE(pending.empty());
  asio::cancellation_signal signal;
  const auto cancelled = all.result_of<std::string>([&](auto done) {
    a.node->async_wait_settled(duration::max(), asio::bind_cancellation_slot(signal.slot(), done));
    signal.emit(asio::cancellation_type::all);
  });
  CHECK(cancelled.first == asio::error::operation_aborted);
}
