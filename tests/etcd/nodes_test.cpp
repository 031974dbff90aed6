#include <atomic>
#include <csignal>
#include <filesystem>

#include "artillery/node/backup.hpp"
#include "chains/fleet.hpp"
#include "etcd/etcd_cluster.hpp"

using namespace etcd_test;
using chains_test::key_in;

namespace {

/// While it refuses writes, no view changes, but the replicas keep their leases.
struct gated_table : artillery::chains::table {
  explicit gated_table(std::shared_ptr<artillery::chains::table> to) : behind{std::move(to)} {}

  void read(strings keys, duration timeout, handler done) override {
    behind->read(std::move(keys), timeout, std::move(done));
  }
  void write(artillery::chains::table_write what, duration timeout, handler done) override {
    if (refuses_writes) return done({.error = std::make_error_code(std::errc::timed_out)});
    behind->write(std::move(what), timeout, std::move(done));
  }

  std::shared_ptr<artillery::chains::table> behind;
  std::atomic<bool> refuses_writes = false;
};

/// The nodes a, b and c on etcd, with one object in each chain.
struct fleet_on_etcd : chains_test::fleet {
  fleet_on_etcd(const etcd_cluster& servers, std::size_t count, duration lease = 1s, bool has_disks = true)
      : fleet{count}, gate{std::make_shared<gated_table>(servers.connect())} {
    stores_objects = has_disks;
    chains.table = gate;
    chains.lease = lease;
    start_all({"a", "b", "c"});
    for (std::size_t i = 0; i < count; ++i) put("a", key_in(i, count), "precious");
  }

  void wait_for_remark(const std::string& name, const std::string& part) {
    wait_for(name, [&](const chains_test::status& known) { return known.remark.find(part) != std::string::npos; });
  }

  std::error_code read_error(const std::string& name) {
    return result_of<chains_test::read_result>([&](auto done) {
             (*this)[name].async_read(key_in(0, chains.count), chains_test::strong, artillery::call_options{300ms},
                                      done);
           })
        .first;
  }

  /// Checks that the node has stopped its chains for this cause, and that the files of each chain have its object.
  void check_halt(const std::string& name, const std::string& cause) {
    wait_for_remark(name, "nothing was deleted");
    CHECK_THAT(artillery::chains::status_of((*this)[name]).remark, Contains(cause));
    CHECK(read_error(name) == errc::table_mismatch);
    INFO(name << '\n' << log);
    CHECK(has_objects_on_disk(name));
  }

  [[nodiscard]] bool has_objects_on_disk(const std::string& name, const char* value = "precious") const {
    for (std::size_t i = 0; i < chains.count; ++i) {
      bool has_object = false;
      std::error_code none;
      for (const auto& each : std::filesystem::directory_iterator{folder(name) + "/chains/" + std::to_string(i), none})
        has_object = has_object || content_of(each.path()).find(value) != std::string::npos;
      if (!has_object) return false;
    }
    return true;
  }

  /// Returns the commit that the log of the first chain shows. The log is locked, so this reads a copy.
  [[nodiscard]] std::uint64_t stored_commit(const std::string& name) const {
    const std::string copy = folder(name) + "-copy";
    std::error_code changed;
    std::filesystem::remove_all(copy);
    std::filesystem::copy(folder(name) + "/chains/0", copy, changed);
    return artillery::back_up_directory(copy, [](const artillery::bytes&) { return std::error_code{}; }).committed.seq;
  }

  /// On a busy machine, a chain may have taken its write while it was without this node.
  void wait_for_objects(const strings& names) {
    for (const std::string& each : names) {
      wait_until_whole(each);
      wait_for(each, [&](const chains_test::status&) { return has_objects_on_disk(each); });
    }
  }

  /// Stops all changes of views, and returns that of the first chain. It has three replicas with disks.
  chains_test::view freeze_view() {
    chains_test::view found;
    wait_for("a", [&](const chains_test::status& known) {
      found = known.chains.at(0).view;
      return found.replicas.size() == 3 && found.storage == chains_test::storage_mode::disk &&
             found.replicas.front().id.node == known.chains.at(0).wanted.at(0);
    });
    gate->refuses_writes = true;
    return found;
  }

  std::string name_of(const chains_test::member& replica) {
    for (const char* name : {"a", "b"}) {
      if ((*this)[name].id() == replica.id.node) return name;
    }
    return "c";
  }

  std::shared_ptr<gated_table> gate;
};

void outlast_leader_and_two_nodes(std::size_t count) {
  if (lacks_etcd()) return;
  etcd_cluster servers{3};
  servers.start();
  fleet_on_etcd nodes{servers, count, duration{0}};
  nodes.wait_for_objects({"c"});
  servers.signal(servers.leader(), SIGKILL);
  nodes.kill("a");
  nodes.kill("b");
  for (std::size_t i = 0; i < count; ++i) {
    CHECK(nodes.read("c", key_in(i, count)) == "precious");
    nodes.put("c", key_in(i, count), "later");
  }
  // Debian's etcd lacks the fix.
  nodes.wait_for("c", [](const chains_test::status& known) {
    return std::ranges::any_of(known.warnings,
                               [](const auto& each) { return each.find("20418") != std::string::npos; });
  });
}

}  // namespace

TEST_CASE("one chain on etcd outlasts etcd's leader, and two of its three nodes", "[etcd]") {
  outlast_leader_and_two_nodes(1);
}

TEST_CASE("many chains on etcd outlast etcd's leader, and two of their three nodes", "[etcd]") {
  outlast_leader_and_two_nodes(3);
}

TEST_CASE("chains stop while etcd is unreachable, and go on when it answers", "[etcd]") {
  if (lacks_etcd()) return;
  etcd_cluster servers{1};
  servers.start();
  fleet_on_etcd nodes{servers, 2};
  servers.signal(0, SIGSTOP);
  nodes.wait_for_remark("b", "etcd at " + servers.endpoints[0] + ": no answer in time");
  CHECK(nodes.read_error("b"));
  servers.signal(0, SIGCONT);
  CHECK(nodes.read("b", key_in(0, 2)) == "precious");
}

TEST_CASE("nodes stop their chains when etcd is emptied, also after their restart, until the table is rebuilt",
          "[etcd]") {
  if (lacks_etcd()) return;
  etcd_cluster servers{1};
  servers.start();
  fleet_on_etcd nodes{servers, 2};
  nodes.wait_for_objects({"a", "b", "c"});
  servers.empty();
  servers.start();
  for (const char* name : {"a", "b", "c"}) nodes.check_halt(name, "empt");
  for (const char* name : {"a", "b", "c"}) nodes.kill(name);
  nodes.chains.table = servers.connect();
  for (const char* name : {"a", "b", "c"}) nodes.start(name);
  for (const char* name : {"a", "b", "c"}) nodes.check_halt(name, "is empty");

  nodes.must<artillery::chains::rebuild_report>(
      [&](auto done) { artillery::chains::async_rebuild(nodes["a"], {.is_confirmed = true}, done); });
  nodes.wait_until_whole("b");
  for (std::size_t i = 0; i < 2; ++i) CHECK(nodes.read("b", key_in(i, 2)) == "precious");
}

TEST_CASE("a node keeps the replicas that a restored etcd does not know of, also after its restart", "[etcd]") {
  if (lacks_etcd()) return;
  etcd_cluster servers{1};
  servers.start();
  fleet_on_etcd nodes{servers, 1};
  servers.run("etcdctl snapshot save old");
  nodes.start_all({"d"});
  nodes.wait_for("a", [](const chains_test::status& known) { return known.hosts.size() == 4; });
  nodes.must<std::string>([&](auto done) { artillery::chains::async_drain(nodes["a"], nodes["a"].status().id, done); });
  nodes.wait_for("d", [&](const chains_test::status& known) {
    return !known.chains[0].is_moving && std::ranges::any_of(known.chains[0].view.replicas, [&](const auto& each) {
      return each.id.node == nodes["d"].status().id;
    });
  });
  nodes.put("d", "key", "precious");
  nodes.wait_for_objects({"b", "c", "d"});

  servers.restore("old");
  servers.start();
  for (const char* name : {"b", "c", "d"}) nodes.check_halt(name, "went back in time");
  for (const char* name : {"a", "b", "c", "d"}) nodes.kill(name);
  nodes.chains.table = servers.connect();
  for (const char* name : {"b", "c", "d"}) nodes.start(name);
  for (const char* name : {"b", "c", "d"}) nodes.check_halt(name, "went back in time");
}

TEST_CASE("a rebuild keeps the objects of nodes without disks", "[etcd]") {
  if (lacks_etcd()) return;
  etcd_cluster servers{1};
  servers.start();
  fleet_on_etcd nodes{servers, 3, 1s, false};
  servers.run("etcdctl del --prefix /test/");
  for (const char* name : {"a", "b", "c"}) nodes.wait_for_remark(name, "nothing was deleted");
  CHECK(nodes.read_error("a") == errc::table_mismatch);

  nodes.must<artillery::chains::rebuild_report>(
      [&](auto done) { artillery::chains::async_rebuild(nodes["a"], {.is_confirmed = true}, done); });
  nodes.wait_until_whole("b");
  for (std::size_t i = 0; i < 3; ++i) {
    CHECK(nodes.read("b", key_in(i, 3)) == "precious");
    nodes.put("b", key_in(i, 3), "new");
  }
}

TEST_CASE("a stale node that starts first after a restore of etcd rolls no write back for good", "[etcd]") {
  if (lacks_etcd()) return;
  etcd_cluster servers{1};
  servers.start();
  fleet_on_etcd nodes{servers, 1};
  nodes.wait_for_objects({"a", "b", "c"});
  const chains_test::view old = nodes.freeze_view();
  const std::string head = nodes.name_of(old.replicas[0]);
  const std::string middle = nodes.name_of(old.replicas[1]);
  const std::string stale = nodes.name_of(old.replicas[2]);
  nodes.put(head, "key", "old");  // a first write waits until its session is committed
  servers.run("etcdctl snapshot save old");
  nodes.kill(stale);
  SECTION("the write is recorded after the failover") {
    nodes.gate->refuses_writes = false;
    REQUIRE(nodes.until([&] { return nodes.put(head, "key", "acknowledged").epoch > old.epoch; }));
  }
  SECTION("the write is recorded before the failover, and committed after it") {
    const auto written = nodes.must<chains_test::write_result>([&](auto done) {
      nodes[head].async_put("key", "acknowledged", artillery::call_options{30s}, done);
      REQUIRE(nodes.until([&] { return nodes.has_objects_on_disk(middle, "acknowledged"); }));
      nodes.gate->refuses_writes = false;
    });
    REQUIRE(written.version.epoch == old.epoch);
    for (const std::string& name : {head, middle})
      REQUIRE(nodes.until([&] { return nodes.stored_commit(name) >= written.version.seq; }));
  }
  for (const std::string& name : {head, middle}) nodes.kill(name);
  servers.restore("old");
  servers.start();
  nodes.chains.table = servers.connect();
  nodes.start(stale);
  REQUIRE(nodes.read(stale, key_in(0, 1)) == "precious");

  for (const std::string& name : {head, middle}) nodes.start(name);
  for (const char* name : {"a", "b", "c"}) nodes.check_halt(name, "went back in time");
  nodes.must<artillery::chains::rebuild_report>(
      [&](auto done) { artillery::chains::async_rebuild(nodes[stale], {.is_confirmed = true}, done); });
  CHECK(nodes.read(stale, "key") == "acknowledged");
}
