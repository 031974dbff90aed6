// The only file that includes artillery, and with it standalone Asio. The node has a thread of its own.
#include "settings.hpp"

#include <unistd.h>

#include <artillery/node.hpp>
#include <asio/detached.hpp>
#include <asio/thread_pool.hpp>

namespace replication = artillery::replication;

static artillery::node_config make_config() {
  artillery::node_config config;
  config.cluster = "boost-" + std::to_string(getpid());
  return config;
}

struct settings::state {
  asio::thread_pool pool{1};
  artillery::node node{pool.get_executor(), make_config()};
};

settings::settings() : state_{std::make_unique<state>()} {
  state_->node.async_run(asio::detached);
}

settings::~settings() = default;

void settings::put(const std::string& key, const std::string& value, handler done) {
  state_->node.async_put(
      key, value,
      [value, done = std::move(done)](std::error_code error, const replication::write_result&) { done(error, value); });
}

void settings::read(const std::string& key, handler done) {
  state_->node.async_read(key, replication::strong,
                          [done = std::move(done)](std::error_code error, const replication::read_result& read) {
                            done(error, read.value ? std::string{read.value->text()} : std::string{});
                          });
}
