#pragma once

#include <asio/detached.hpp>
#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <tuple>
#include <utility>

#include "artillery/admin.hpp"
#include "artillery/chains.hpp"
#include "artillery/discovery.hpp"
#include "artillery/node.hpp"
#include "artillery/replication/quorum_authority.hpp"
#include "artillery/replication/replicated_log.hpp"
#include "catch.hpp"
#include "net/event_loop.hpp"
#include "net/own_port.hpp"
#include "support/scratch_directory.hpp"

// The subjects of contract_test.cpp. Each owns an object, and has a call that stays pending by itself.

namespace contract_test {

using namespace artillery;
using namespace std::chrono_literals;

/// Runs the context until this call has succeeded, and returns its result.
template <class Result, class Start>
Result result_of(asio::io_context& context, Start start) {
  std::optional<Result> got;
  start([&](std::error_code error, Result result) {
    REQUIRE_FALSE(error);
    got.emplace(std::move(result));
  });
  REQUIRE(net::runs_until(context, [&] { return got.has_value(); }, 60s));
  return std::move(got).value();
}

inline membership::config lone_member() {
  membership::config settings;
  settings.bind = endpoint::v4(127, 0, 0, 1, 0);
  return settings;
}

inline node_config lone_node(std::size_t expect) {
  node_config settings;
  settings.cluster = "contract-" + std::to_string(tests::own_port());
  settings.bind = endpoint::v4(127, 0, 0, 1, 0);
  settings.discover = false;
  settings.expect = expect;
  return settings;
}

/// The reference.
struct asio_timer {
  explicit asio_timer(asio::io_context& context) : timer{context, 1h} {}
  auto call(auto&& token) { return timer.async_wait(std::forward<decltype(token)>(token)); }
  asio::steady_timer timer;
};

/// `async_run` of any object.
template <class Object>
struct run_of {
  auto call(auto&& token) { return object.async_run(std::forward<decltype(token)>(token)); }
  Object object;
};

struct beacon_run : run_of<discovery::beacon> {
  explicit beacon_run(asio::io_context& context) : run_of{{context.get_executor(), settings()}} {}
  static discovery::config settings() {
    discovery::config made;
    made.interfaces = {"lo"};
    made.port = tests::own_port();
    return made;
  }
};

struct beacon_event : beacon_run {
  explicit beacon_event(asio::io_context& context) : beacon_run{context} {
    object.async_run(asio::detached);
    net::run_ready(context);
    while (object.try_next_event()) continue;
  }
  auto call(auto&& token) { return object.async_next_event(std::forward<decltype(token)>(token)); }
};

struct cluster_run : run_of<membership::cluster> {
  explicit cluster_run(asio::io_context& context) : run_of{{context.get_executor(), lone_member()}} {}
};

struct replica_run : run_of<replication::replica> {
  explicit replica_run(asio::io_context& context) : run_of{{context.get_executor(), settings()}} {}
  static replication::replica_config settings() {
    replication::replica_config made;
    made.self = {{1, 2}, 1};
    return made;
  }
};

struct client_run : run_of<replication::client> {
  explicit client_run(asio::io_context& context) : run_of{replication::client{context.get_executor(), settings()}} {}
  static replication::client_config settings() {
    replication::client_config made;
    made.replicas = {endpoint::v4(127, 0, 0, 1, tests::own_port())};
    return made;
  }
};

struct authority_run : run_of<replication::quorum_authority> {
  explicit authority_run(asio::io_context& context) : run_of{{context.get_executor(), settings()}} {}
  static replication::quorum_config settings() {
    replication::quorum_config made;
    made.node = {1, 2};
    return made;
  }
};

struct shards_client_run : run_of<chains::client> {
  explicit shards_client_run(asio::io_context& context) : run_of{{context.get_executor(), settings()}} {}
  static chains::client_config settings() {
    chains::client_config made;
    made.count = 2;
    made.root = {endpoint::v4(127, 0, 0, 1, tests::own_port())};
    return made;
  }
};

struct node_run : run_of<node> {
  explicit node_run(asio::io_context& context) : run_of{{context.get_executor(), lone_node(1)}} {}
};

struct running_cluster : cluster_run {
  explicit running_cluster(asio::io_context& context) : cluster_run{context} { object.async_run(asio::detached); }
};

struct cluster_event : running_cluster {
  using running_cluster::running_cluster;
  auto call(auto&& token) { return object.async_next_event(std::forward<decltype(token)>(token)); }
};

struct cluster_wait : running_cluster {
  using running_cluster::running_cluster;
  auto call(auto&& token) { return object.async_wait_event(std::forward<decltype(token)>(token)); }
};

struct topic_event : running_cluster {
  using running_cluster::running_cluster;
  auto call(auto&& token) { return topic.async_next(std::forward<decltype(token)>(token)); }
  membership::subscription topic = object.subscribe("topic");
};

struct map_change : running_cluster {
  using running_cluster::running_cluster;
  auto call(auto&& token) { return maps.async_next(std::forward<decltype(token)>(token)); }
  membership::map_subscription maps = object.shared_state().subscribe();
};

struct forwarded_seeds {
  explicit forwarded_seeds(asio::io_context& context) : cluster{context}, beacon{context} {}
  auto call(auto&& token) {
    return async_forward_seeds(beacon.object, cluster.object, std::forward<decltype(token)>(token));
  }
  cluster_run cluster;
  beacon_run beacon;
};

struct running_node {
  explicit running_node(asio::io_context& context, std::size_t expect = 1)
      : host{context.get_executor(), lone_node(expect)} {
    host.async_run(asio::detached);
  }
  node host;
};

/// The node waits for a chain that never forms.
struct node_read : running_node {
  explicit node_read(asio::io_context& context) : running_node{context, 3} {}
  auto call(auto&& token) {
    return host.async_read("key", replication::strong, call_options{1h}, std::forward<decltype(token)>(token));
  }
};

struct watched_change : running_node {
  explicit watched_change(asio::io_context& context)
      : running_node{context},
        changes{result_of<replication::watch>(context, [this](auto done) { host.async_watch({}, done); })} {}
  auto call(auto&& token) { return changes.async_next(std::forward<decltype(token)>(token)); }
  replication::watch changes;
};

struct session_end : running_node {
  explicit session_end(asio::io_context& context)
      : running_node{context},
        session{result_of<replication::client_session>(context, [this](auto done) { host.async_open_session(done); })} {
  }
  auto call(auto&& token) { return session.async_wait_ended(std::forward<decltype(token)>(token)); }
  replication::client_session session;
};

struct lock_holder : running_node {
  explicit lock_holder(asio::io_context& context)
      : running_node{context}, lock{result_of<replication::held_lock>(context, [this](auto done) {
          host.async_acquire_lock("lock", "", done);
        })} {}
  replication::held_lock lock;
};

struct lock_waiter : lock_holder {
  using lock_holder::lock_holder;
  auto call(auto&& token) { return host.async_acquire_lock("lock", "", std::forward<decltype(token)>(token)); }
};

struct lock_lost : lock_holder {
  using lock_holder::lock_holder;
  auto call(auto&& token) { return lock.async_wait_lost(std::forward<decltype(token)>(token)); }
};

struct change_of_shards : running_node {
  explicit change_of_shards(asio::io_context& context)
      : running_node{context}, changes{result_of<chains::watch_all>(context, [this](auto done) {
          chains::async_watch_all(chains::each_chain(host), {}, done);
        })} {}
  auto call(auto&& token) { return changes.async_next(std::forward<decltype(token)>(token)); }
  chains::watch_all changes;
};

/// The node waits for a table that never forms.
struct shards_drain {
  explicit shards_drain(asio::io_context& context) : host{context.get_executor(), settings()} {
    host.async_run(asio::detached);
    REQUIRE(net::runs_until(context, [this] { return !host.status().membership.is_none(); }, 60s));
  }
  [[nodiscard]] node_config settings() const {
    node_config made = lone_node(3);
    made.directory = folder.file("node");
    made.chains = chains::layout({.count = 2});
    return made;
  }
  auto call(auto&& token) { return chains::async_drain(host, node_id{1, 2}, std::forward<decltype(token)>(token)); }
  support::scratch_directory folder;
  node host;
};

/// The client's node runs only within `served`, so later calls get no answer.
struct unanswered_client {
  explicit unanswered_client(asio::io_context& context) : client{context.get_executor(), contacts()} {
    client.async_run(asio::detached);
  }
  [[nodiscard]] replication::client_config contacts() {
    server.async_run(asio::detached);
    result_of<replication::write_result>(of_server, [this](auto done) { server.async_put("key", "", patient, done); });
    const replication::view chain = server.chain().value();
    replication::client_config made;
    made.cluster = settings.cluster;
    made.chain = chain.chain;
    made.replicas = {chain.replicas.at(0).at};
    return made;
  }
  template <class Result, class Start>
  Result served(asio::io_context& context, Start start) {
    of_server.restart();
    const std::jthread thread{[this](const std::stop_token& stop) {
      const std::stop_callback stops{stop, [this] { of_server.stop(); }};
      of_server.run();
    }};
    return result_of<Result>(context, start);
  }

  const call_options patient{1h};
  const node_config settings = lone_node(1);
  asio::io_context of_server;
  node server{of_server.get_executor(), settings};
  replication::client client;
};

struct client_write : unanswered_client {
  using unanswered_client::unanswered_client;
  auto call(auto&& token) { return client.async_put("key", "", patient, std::forward<decltype(token)>(token)); }
};

struct upload_end : unanswered_client {
  explicit upload_end(asio::io_context& context)
      : unanswered_client{context}, value{served<replication::upload>(context, [this](auto done) {
          client.async_put_stream("large", std::nullopt, patient, done);
        })} {}
  auto call(auto&& token) { return value.async_finish(std::forward<decltype(token)>(token)); }
  replication::upload value;
};

struct download_piece : upload_end {
  explicit download_piece(asio::io_context& context) : upload_end{context} {
    served<replication::transaction_result>(context, [this](auto done) {
      value.async_write(std::string(std::size_t{2} << 20U, 'x'), [this, done](auto) { value.async_finish(done); });
    });
    pieces =
        served<replication::download>(context, [this](auto done) { client.async_get_stream("large", patient, done); });
  }
  auto call(auto&& token) { return pieces.async_read(std::forward<decltype(token)>(token)); }
  replication::download pieces;
};

struct log_entry : running_node {
  explicit log_entry(asio::io_context& context) : running_node{context} { log.async_run(asio::detached); }
  auto call(auto&& token) { return log.async_read(1, std::forward<decltype(token)>(token)); }
  replication::replicated_log log{host};
};

struct admin_run : running_node {
  using running_node::running_node;
  auto call(auto&& token) { return server.async_run(std::forward<decltype(token)>(token)); }
  support::scratch_directory folder;
  admin::server server{host, {.socket = folder.file("admin.sock")}};
};

using subjects =
    std::tuple<asio_timer, beacon_run, cluster_run, replica_run, client_run, authority_run, shards_client_run, node_run,
               cluster_event, cluster_wait, topic_event, map_change, forwarded_seeds, node_read, watched_change,
               session_end, log_entry, admin_run, beacon_event, lock_waiter, lock_lost, change_of_shards, shards_drain,
               client_write, upload_end, download_piece>;

}  // namespace contract_test
