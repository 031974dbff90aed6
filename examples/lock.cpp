// A lock that ends with its holder's session. Its version is a fencing token: it keeps out a holder that was too slow.
#include <unistd.h>

#include <artillery/node.hpp>
#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>
#include <asio/io_context.hpp>
#include <asio/use_awaitable.hpp>
#include <exception>
#include <iostream>
#include <string>

using namespace artillery::replication;
using asio::use_awaitable;

// Writes only while this holder still has the lock. A resource outside the chain would remember the highest token
// instead, and refuse lower ones.
asio::awaitable<void> write_report(artillery::node& node, version token, std::string text) {
  transaction fenced;
  fenced.if_version("lock/report", token).put("report", text);
  const transaction_result result = co_await node.async_transact(fenced, use_awaitable);
  std::cout << text << (result.succeeded ? ": written\n" : ": refused, since the lock was lost\n");
}

asio::awaitable<void> use(artillery::node& node) {
  client_session ann = co_await node.async_open_session(use_awaitable);
  const version of_ann = co_await node.async_lock("lock/report", "ann", ann, use_awaitable);
  co_await write_report(node, of_ann, "ann's report");
  co_await ann.async_close(use_awaitable);  // the same happens if her process stalls for the session's time to live

  const client_session bob = co_await node.async_open_session(use_awaitable);
  const version of_bob = co_await node.async_lock("lock/report", "bob", bob, use_awaitable);
  co_await write_report(node, of_bob, "bob's report");
  co_await write_report(node, of_ann, "ann's late report");
  co_await node.async_erase("lock/report", use_awaitable);  // releases the lock, and keeps the session
  co_await node.async_leave(use_awaitable);
}

int main() {
  asio::io_context context;
  artillery::node_config config;
  config.cluster = "example-" + std::to_string(getpid());  // ignores other runs on this machine
  config.expect = 1;
  artillery::node node{context.get_executor(), config};
  node.async_run(asio::detached);
  asio::co_spawn(context, use(node), [](const std::exception_ptr& error) {
    if (error) std::rethrow_exception(error);
  });
  context.run();  // returns when the node has left
}
