// The program of README.md. A test checks that the copy there is the same.
#include <unistd.h>

#include <artillery/node.hpp>
#include <asio/detached.hpp>
#include <asio/thread_pool.hpp>
#include <asio/use_future.hpp>
#include <iostream>

int main() {
  asio::thread_pool pool{1};
  artillery::node_config config;
  config.cluster = "hello-" + std::to_string(getpid());  // nodes with this name find each other
  config.expect = 3;                                     // and three of them keep the data

  artillery::node a{pool.get_executor(), config}, b{pool.get_executor(), config}, c{pool.get_executor(), config};
  for (auto* node : {&a, &b, &c}) node->async_run(asio::detached);

  a.async_put("greeting", "hello", asio::use_future).get();  // returns when all three have it
  const auto read = c.async_read("greeting", artillery::replication::strong, asio::use_future).get();
  std::cout << read.value.value().text() << '\n';
}
