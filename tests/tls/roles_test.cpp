// Every role of a certificate against every operation. docs/operating/security.md has the same table.
#include <algorithm>
#include <array>
#include <asio/detached.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "artillery/node/backup.hpp"
#include "artillery/replication.hpp"
#include "artillery/replication/quorum_authority.hpp"
#include "node/node_world.hpp"
#include "tls/ring_keys.hpp"
#include "tls/test_authority.hpp"

namespace artillery::tls::roles {
namespace {

using namespace std::chrono_literals;
using replication::key_range;
using replication::strong;

constexpr std::array<const char*, 4> role_names{"replica", "member", "client", "observer"};

/// Completes any operation, and keeps its error.
struct any_handler {
  template <class... Results>
  void operator()(std::error_code error, const Results&... /*unused*/) const {
    *outcome = error;
  }
  std::shared_ptr<std::optional<std::error_code>> outcome = std::make_shared<std::optional<std::error_code>>();
};

/// A chain of three replicas. Beside it, a client and a node with `expect` 3 have the role under test.
struct scene {
  explicit scene(const std::string& role) : keys{keys_for(role)} {
    world.timings = timing_preset::lan;
    for (int i = 0; i < 3; ++i) chain.push_back(&start(keys_for("replica")));
    REQUIRE(world.until([&] { return node_world::have_formed_chain(chain); }));
    REQUIRE_FALSE(error_of([&](any_handler done) { first().async_put("k", "v", call_options{20s}, done); }));
    replication::client_config config;
    config.cluster = world.config(3).cluster;
    config.replicas = {first().status().replication};
    replication::client_options options;
    options.keys = keys;
    client.emplace(world.context.get_executor(), config, std::move(options));
    client->async_run(asio::detached);
    own = &start(keys);
    REQUIRE(world.until([&] { return own->ended || (own->node->chain() && first().members().size() == 4); }));
  }

  std::shared_ptr<cluster_keys> keys_for(const std::string& role) {
    return use_certificates(authority.issue("artillery://" + world.config(3).cluster + "/" + role), keys_of(1));
  }
  node_world::watched& start(std::shared_ptr<cluster_keys> with) {
    node_config config = world.config(3);
    config.keys = std::move(with);
    config.commands["echo"] = [](replication::command_context&, const bytes& argument) { return argument; };
    return world.start(std::move(config));
  }
  std::error_code error_of(const std::function<void(any_handler)>& begin) {
    const any_handler done;
    begin(done);
    REQUIRE(world.until([&] { return done.outcome->has_value(); }));
    return **done.outcome;
  }
  artillery::node& first() { return *chain.front()->node; }
  bool own_node_votes() {
    const auto voters = first().chain()->voters;
    return std::ranges::any_of(voters, [&](const auto& each) { return each.id.node == own->node->self().id; });
  }

  test_authority authority;
  node_world::world world;
  std::shared_ptr<cluster_keys> keys;
  std::vector<node_world::watched*> chain;
  std::optional<replication::client> client;
  node_world::watched* own = nullptr;
};

}  // namespace

TEST_CASE("each role can do the operations that it allows, and no others", "[tls][node]") {
  const auto role = GENERATE(range<std::size_t>(0, role_names.size()));
  CAPTURE(role_names.at(role));
  scene at{role_names.at(role)};
  replication::client& client = *at.client;
  artillery::node& own = *at.own->node;
  const auto row = [&](const char* operation, std::array<std::error_code, 4> expected,
                       const std::function<void(any_handler)>& begin) {
    CAPTURE(operation);
    CHECK(at.error_of(begin).message() == expected.at(role).message());
  };
  const std::error_code yes;
  const std::error_code invalid = errc::invalid_argument;
  const std::error_code no_replica = errc::not_serving;
  const std::error_code ended = errc::not_running;

  const std::array reads{yes, yes, yes, yes};
  row("read", reads, [&](any_handler done) { client.async_read("k", strong, done); });
  row("read several", reads, [&](any_handler done) { client.async_read(std::vector<bytes>{"k", "l"}, strong, done); });
  row("scan", reads, [&](any_handler done) { client.async_scan(key_range{}, strong, done); });
  row("count", reads, [&](any_handler done) { client.async_count(key_range{}, strong, done); });
  row("watch", reads, [&](any_handler done) { client.async_watch(key_range{}, done); });
  row("download", reads, [&](any_handler done) { client.async_get_stream("k", done); });

  const std::array writes{yes, yes, yes, invalid};
  row("put", writes, [&](any_handler done) { client.async_put("k", "w", done); });
  row("put if absent", writes, [&](any_handler done) { client.async_put_if_absent("l", "w", done); });
  row("swap", writes, [&](any_handler done) { client.async_compare_and_swap("k", {1, 1}, "x", done); });
  row("add", writes, [&](any_handler done) { client.async_add("n", 1, done); });
  row("append", writes, [&](any_handler done) { client.async_append("k", "w", done); });
  row("transaction", writes,
      [&](any_handler done) { client.async_transact(replication::transaction{}.put("m", "w"), done); });
  row("command", writes, [&](any_handler done) { client.async_execute("echo", "w", done); });
  row("erase", writes, [&](any_handler done) { client.async_erase("k", done); });
  row("erase a range", writes, [&](any_handler done) { client.async_erase_range(key_range::prefix("k"), done); });
  replication::client_session session;
  row("session and lock", writes, [&](any_handler done) {
    client.async_open_session([&, done](std::error_code error, replication::client_session opened) {
      session = std::move(opened);
      error ? done(error) : client.async_lock("lock", "", session, done);
    });
  });
  replication::upload upload;
  row("upload", writes, [&](any_handler done) {
    client.async_put_stream("large", std::nullopt, [&, done](std::error_code error, replication::upload begun) {
      upload = std::move(begun);
      error ? done(error) : upload.async_finish(done);
    });
  });
  const bool has_old_value = !at.error_of([&](any_handler done) {
    client.async_read("k", strong, [done](std::error_code error, const replication::read_result& found) {
      done(error || found.value == bytes{"v"} ? error : make_error_code(errc::value_replaced));
    });
  });
  CHECK(has_old_value == (writes.at(role) == invalid));

  const std::array talks{yes, yes, ended, ended};
  if (talks.at(role)) CHECK(at.own->ended == make_error_code(errc::invalid_configuration));
  const node_id first = at.first().self().id;
  row("event", talks, [&](any_handler done) { own.async_broadcast("t", "p", done); });
  row("message", talks, [&](any_handler done) { own.async_send(first, "t", "p", {}, done); });
  row("query", talks, [&](any_handler done) { own.async_query("t", "p", membership::query_options{}, done); });
  row("write at a node", talks, [&](any_handler done) { own.async_put("k", "w", call_options{20s}, done); });

  replication::quorum_config voter;
  voter.cluster = at.world.config(3).cluster;
  voter.node = {1, 1};
  voter.keys = at.keys;
  replication::quorum_authority authority{at.world.context.get_executor(), voter};
  const std::error_code refused = errc::invalid_configuration;
  row("run a register", {yes, refused, refused, refused}, [&](any_handler done) {
    authority.async_run(done);
    authority.async_ready([done](std::error_code error, const auto&...) {
      if (!error) done(error);
    });
  });

  // A spare cannot do these, so a replica of the chain stands for its role.
  artillery::node& caller = role == 0 ? at.first() : own;
  const std::array keeps_copy{yes, no_replica, no_replica, no_replica};
  const replication::backup_sink discard = [](const bytes&, const auto& taken) { taken({}); };
  row("back up", keeps_copy, [&](any_handler done) { caller.async_back_up(discard, done); });
  row("change the chain", keeps_copy, [&](any_handler done) {
    caller.async_change_chain(replication::view_change::repair(), call_options{20s}, done);
  });
  row("force a chain", {errc::has_quorum, no_replica, ended, ended},
      [&](any_handler done) { caller.async_force_chain(done); });
  row("undo a drain", {yes, no_replica, ended, ended},
      [&](any_handler done) { own.async_drain(first, {.undo = true}, done); });
  const node_id gone = at.chain.back()->node->self().id;
  REQUIRE_FALSE(at.error_of([&](any_handler done) {
    at.first().async_change_chain(replication::view_change::remove(gone), call_options{20s}, done);
  }));
  if (role == 0) REQUIRE(at.world.until([&] { return node_world::is_replica(*at.own); }));
  row("replace a node", {yes, no_replica, ended, ended},
      [&](any_handler done) { caller.async_replace_node(gone, own.self().id, call_options{20s}, done); });
  row("get a vote from a replica", {yes, errc::unknown_member, errc::unknown_member, errc::unknown_member},
      [&](any_handler done) {
        at.first().async_replace_node(gone, own.self().id, call_options{role == 0 ? 20'000ms : 100ms}, done);
      });
  if (role == 0) REQUIRE(at.world.until([&] { return at.own_node_votes(); }));
  CHECK(at.own_node_votes() == (role == 0));
  CHECK(node_world::is_replica(*at.own) == (role == 0));
}

TEST_CASE("a node uses a new key only when all members have it, and then retires the old one", "[tls][node]") {
  node_world::world world;
  const std::array keys{keys_of(1), keys_of(1)};
  node_config config = world.config(0);
  config.keys = keys[0];
  artillery::node& one = *world.start(config).node;
  config.keys = keys[1];
  world.start(config);
  const auto all_publish = [&](const auto& holds) {
    return world.until([&] {
      return std::ranges::count_if(one.members(), [&](const membership::member& each) {
               return holds(artillery::keys_of(each).value_or(member_keys{}));
             }) == 2;
    });
  };
  const std::uint8_t former = keys[0]->choice().id;
  REQUIRE(all_publish([&](const member_keys& its) { return its.has(former); }));
  const std::string text = std::string(62, '2') + "ab";
  const std::uint8_t next = keys[0]->install(text).at(0);
  CHECK_THROWS_AS(one.use_key(next), members_cut_off);

  keys[1]->install(text);
  REQUIRE(all_publish([&](const member_keys& its) { return its.has(next); }));
  const auto notified_on = std::make_shared<std::thread::id>();
  keys[1]->on_change([notified_on] {
    *notified_on = std::this_thread::get_id();
    return false;
  });
  one.use_key(next);
  REQUIRE(world.until([&] { return *notified_on != std::thread::id{}; }));
  CHECK(*notified_on == std::this_thread::get_id());  // a program with one thread needs no lock
  REQUIRE(all_publish([&](const member_keys& its) { return its.choice.id == next; }));
  one.retire_key(former);
  CHECK(keys[0]->list().size() == 1);
}

TEST_CASE("messages under other keys prevent a force and a restart, unless the call ignores them", "[tls][node]") {
  node_world::world world;
  node_config config = world.config(3);
  config.keys = keys_of(1);
  artillery::node& one = *world.start(config).node;
  REQUIRE(world.until([&] { return !one.status().membership.is_none(); }));
  config.keys = keys_of(2);
  config.seeds = {one.status().membership};
  world.start(config);
  const auto force = [&](bool ignores) {
    const auto how = force_options{}.ignore_other_keys(ignores);
    return world.result_of<forced_chain>([&](auto done) { one.async_force_chain(how, done); }).first;
  };
  const auto restart = [&](bool ignores) {
    const auto how = call_options{100ms}.ignore_other_keys(ignores);
    return world.error_of([&](auto done) { one.async_change_chain(replication::view_change::restart(), how, done); });
  };
  REQUIRE(world.until([&] { return force(false) == errc::unknown_key; }));
  CHECK(force(true) == errc::not_serving);  // the next check: this node has no chain
  CHECK(restart(true) != errc::unknown_key);
  CHECK(restart(false) == errc::unknown_key);

  disregard_other_keys(one);  // the deprecated form applies to one call
  CHECK(force(false) == errc::not_serving);
  CHECK(force(false) == errc::unknown_key);
}

}  // namespace artillery::tls::roles
