// The replicated log at nodes, on real sockets, threads and files.
#include <algorithm>
#include <filesystem>
#include <map>
#include <string>

#include "node/storing_nodes.hpp"
#include "replication/io/running_log.hpp"

namespace log_tests {
namespace {

/// Nodes with directories and logs. The first three form the chain.
class nodes_with_logs {
public:
  nodes_with_logs() {
    for (const char* name : {"a", "b", "c"}) start(name);
    REQUIRE(of.all.until([&] { return node_world::have_formed_chain({nodes_["a"], nodes_["b"], nodes_["c"]}); }));
  }

  running_log& start(const std::string& name, std::size_t expect = 3) {
    nodes_[name] = &of.start(name, expect);
    return logs_.try_emplace(name, of.all.context, node_of(name), small_log).first->second;
  }
  void kill(const std::string& name) {
    of.kill(*nodes_.at(name));
    CHECK(at(name).ended.error() == asio::error::operation_aborted);
    logs_.erase(name);
  }
  running_log& at(const std::string& name) { return logs_.at(name); }
  node& node_of(const std::string& name) { return *nodes_.at(name)->node; }
  /// Submits entries until no node has the first one. Returns the state.
  std::string outgrow_journals() {
    const auto is_trimmed = [](const auto& each) { return each.second.log->status().first > 1; };
    at("a").submit_until([&] { return std::ranges::all_of(logs_, is_trimmed); });
    return at("a").text();
  }

  node_world::storing_nodes of;

private:
  std::map<std::string, node_world::watched*> nodes_;
  std::map<std::string, running_log> logs_;
};

}  // namespace

TEST_CASE("each node submits entries, and all have them after a restart of all", "[node][log]") {
  nodes_with_logs nodes;
  const std::string before = nodes.outgrow_journals();
  for (const char* name : {"a", "b", "c"}) CHECK(nodes.at(name).submit(name).result().value.has_value());
  for (const char* name : {"a", "b", "c"}) nodes.kill(name);
  for (const char* name : {"a", "b", "c"}) nodes.start(name);
  nodes.at("b").submit("d").result();
  for (const char* name : {"a", "b", "c"}) CHECK(nodes.at(name).text() == before + "abcd");
}

TEST_CASE("a leader hands over, and a candidate replaces the next one when its node ends", "[node][log][terms]") {
  nodes_with_logs nodes;
  running_log& a = nodes.at("a");
  const std::uint64_t term = a.lead().result();
  const auto next = nodes.at("b").lead();
  a.submit_in(term, "a");
  const log_answer<> resigned{nodes.of.all.context};
  a.log->async_resign(term, nodes.node_of("b").status().id, resigned);
  resigned.result();
  CHECK(next.result() > term);
  CHECK(nodes.at("b").machine.text() == "a");
  nodes.at("b").submit_in(next.result(), "b").result();
  CHECK(a.submit("x").error() == errc::not_leader);

  const auto last = nodes.at("c").lead();
  nodes.kill("b");
  nodes.at("c").submit_in(last.result(), "c").result();
  CHECK(a.text() == "abc");
  CHECK(a.log->status().leader == nodes.node_of("c").status().id);
}

TEST_CASE("a spare node gets a snapshot, follows the views, and becomes a copy", "[node][log]") {
  nodes_with_logs nodes;
  const std::string before = nodes.outgrow_journals();
  running_log& spare = nodes.start("d");
  CHECK(spare.text() == before);
  CHECK(spare.log->status().snapshots_loaded == 1);
  CHECK(spare.submit("d").result().value.has_value());
  nodes.kill("a");
  nodes.at("b").submit("b").result();
  REQUIRE(nodes.of.all.until([&] { return spare.log->try_barrier(); }));
  CHECK(spare.machine.text() == before + "db");
  CHECK(nodes.of.all.until([&] { return nodes.node_of("d").status().replica.machine == machine_state::complete; }));
}

TEST_CASE("a follower gets a snapshot, survives a failover and a restart, and can be promoted", "[node][log]") {
  nodes_with_logs nodes;
  const std::string before = nodes.outgrow_journals();
  running_log& follower = nodes.start("f", 0);
  CHECK(follower.text() == before);
  CHECK(follower.log->status().snapshots_loaded == 1);
  CHECK(follower.log->status().is_follower);
  CHECK(follower.submit("f").result().value.has_value());
  nodes.kill("a");
  const std::uint64_t index = nodes.at("b").submit("b").result().index;
  CHECK(follower.wait_applied(index).result() == index);
  CHECK(follower.machine.text() == before + "fb");
  CHECK(nodes.of.all.until([&] { return follower.log->status().others.size() == 2; }));
  CHECK(nodes.of.all.until([&] { return nodes.at("b").log->status().others.size() == 1; }));
  nodes.kill("f");
  CHECK(std::filesystem::exists(nodes.of.folder("f") + "/chain/machine/snapshot"));
  CHECK(nodes.start("f", 0).text() == before + "fb");
  CHECK(nodes.at("f").log->status().snapshot_bytes_received == 0);
  CHECK(std::ranges::count(nodes.node_of("f").health().findings, finding_code::data_unused, &finding::code) == 0);
  nodes.kill("f");
  running_log& promoted = nodes.start("f", 3);
  REQUIRE(nodes.of.all.until([&] { return promoted.log->try_barrier(); }));
  CHECK(promoted.machine.text() == before + "fb");
}

TEST_CASE("a follower needs no state machine and no directory, and may get its log late", "[node][log]") {
  node_world::world all;
  running_log writer{all.context, *all.start(all.config(1)).node, {}, log_kind::alone};
  node& client = *all.start(all.config(0)).node;
  REQUIRE(all.until([&] { return client.chain().has_value(); }));
  running_log follower{all.context, client, {}, log_kind::alone};
  CHECK(follower.wait_applied(1, 0s).error() == errc::invalid_argument);
  CHECK(follower.wait_applied(1, 1ms).error() == errc::timed_out);
  const auto entries = follower.read(1);
  const auto at_writer = writer.wait_applied(1);
  writer.submit("a").result();
  CHECK(entries.result().front().data.text() == "a");
  CHECK(at_writer.result() == 1);
  CHECK(running_log{all.context, client}.ended.error() == errc::already_running);
}

TEST_CASE("a node that sets its damaged data aside keeps the files of its log", "[node][log]") {
  nodes_with_logs nodes;
  const std::string before = nodes.outgrow_journals();
  nodes.kill("c");
  nodes.of.damage("c");
  const std::string folder = nodes.of.folder("c") + "/chain";
  std::filesystem::create_directory(folder + "/machine/mark");
  CHECK(nodes.start("c").text() == before);
  CHECK(std::filesystem::exists(folder + "/damaged-1"));
  CHECK(std::filesystem::exists(folder + "/machine/mark"));
}

TEST_CASE("a log continues in a chain that its node has forced", "[node][log]") {
  nodes_with_logs nodes;
  running_log& follower = nodes.start("f", 0);
  const std::string before = nodes.outgrow_journals();
  nodes.kill("b");
  nodes.kill("c");
  node& survivor = nodes.node_of("a");
  const auto is_current = [](const membership::member& each) {
    return (each.state == membership::member_state::alive) == (each.name == "a" || each.name == "f");
  };
  REQUIRE(nodes.of.all.until([&] { return std::ranges::all_of(survivor.members(), is_current); }));
  const log_answer<forced_chain> forced{nodes.of.all.context};
  survivor.async_force_chain(forced);
  forced.result();
  running_log& fresh = nodes.start("d");
  nodes.at("a").submit("a").result();
  CHECK(fresh.text() == before + "a");
  CHECK(follower.text() == before + "a");
}

TEST_CASE("a log may run before its node, which needs no directory", "[node][log]") {
  node_world::world all;
  node alone{all.context.get_executor(), all.config(1)};
  running_log one{all.context, alone};
  CHECK(one.barrier(10ms).error() == errc::timed_out);
  const auto early = one.submit("a");
  alone.async_run(log_answer<>{all.context});
  CHECK(early.result().index == 1);
}

TEST_CASE("a log ends if its node has no chain, or cannot start", "[node][log]") {
  node_world::storing_nodes of;
  node_config chainless = of.all.config(0);
  chainless.needs_chain = false;
  running_log without{of.all.context, *of.all.start(chainless).node};
  CHECK(without.ended.error() == errc::invalid_configuration);
  CHECK_THAT(without.log->status().problem, Catch::Contains("`node_config::needs_chain`"));
  CHECK_FALSE(without.log->try_barrier());

  std::filesystem::create_directories(of.folder("b") + "/restoring");
  running_log unstarted{of.all.context, *of.start("b", 1).node};
  CHECK(unstarted.ended.error() == asio::error::operation_aborted);
  CHECK_THAT(unstarted.log->status().problem, Catch::Contains("node or replica has ended"));
  CHECK_FALSE(std::filesystem::exists(of.folder("b") + "/chain"));
}

}  // namespace log_tests
