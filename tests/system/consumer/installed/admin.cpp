// Serves HTTP for a node until it has left.
#include <artillery/admin.hpp>
#include <asio/detached.hpp>
#include <asio/io_context.hpp>
#include <iostream>

#ifdef NLOHMANN_JSON_VERSION_MAJOR
#error "the public header must not include a JSON library"
#endif

int main() {
  asio::io_context context;
  artillery::node_config config;
  config.discover = false;
  artillery::node node{context.get_executor(), config};
  artillery::admin::server admin{node, {.http = artillery::parse_endpoint("127.0.0.1:0")}};
  bool has_served = false;
  admin.async_run([&](std::error_code error) { has_served = !error; });
  node.async_run(asio::detached);
  node.async_next_event([&](std::error_code, const artillery::node_event&) { node.async_leave(asio::detached); });
  context.run();
  std::cout << "served at " << to_string(admin.http_endpoint()) << '\n';
  return has_served ? 0 : 1;
}
