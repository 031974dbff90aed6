// Produces each code from the state that causes it, and compares the codes with the page of findings.
#include <fstream>
#include <functional>
#include <map>
#include <set>

#include "health/chains_host.hpp"
#include "log/apply/apply_pace.hpp"
#include "node/chain_tags.hpp"
#include "node/diagnosis/finding_codec.hpp"
#include "node/diagnosis/findings.hpp"
#include "replication/client/timeout_streak.hpp"
#include "sim/log_scene.hpp"

namespace artillery::health_tests {
namespace {

using enum finding_code;
using replication::machine_state;

/// What node 1 knows: it is the head of a healthy chain with the nodes 2 and 3. Node 4 is a spare.
struct known_node {
  detail::node_settings settings;
  detail::node_report report;
  detail::node_facts facts;
  replication::replica_status& own = facts.replica;

  known_node() {
    settings.id = {0, 1};
    settings.expect = 3;
    settings.store_bytes_max = 1000;
    report.chain = chain_state::formed;
    report.is_serving = true;
    facts.now = time_point{1h};
    for (std::uint8_t low = 1; low <= 4; ++low) {
      membership::member& one = facts.members.emplace_back();
      one.id = {0, low};
      one.at = endpoint::v4(10, 0, 0, low, 7000);
      one.tags["replica"] = to_string(detail::replica_tag{one.at, low, 3, 7001});
      one.tags["chain"] = to_string(detail::chain_tag{{}, 99});
      if (low <= 3) own.view.replicas.push_back({{one.id, low}, one.at});
    }
    facts.self = facts.members.front();
    own.view.epoch = 2;
    own.view.voters = own.view.replicas;
    own.self = own.view.replicas.front().id;
    own.role = replication::role::head;
  }
  void fail(std::size_t low) { facts.members.at(low - 1).state = membership::member_state::failed; }
  /// Takes the report of a new core, after these events at intervals of 5 s.
  void run_core(const std::vector<replication::event::kind>& events = {}) {
    detail::node_core core{settings, {}, {}, facts, detail::random{1}};
    detail::node_output out;
    for (const auto each : events) core.on_event(replication::event{each, 2, {}}, facts.now += 5s, out);
    core.update(facts, out);
    report = core.report();
  }
  [[nodiscard]] health_report health() const { return detail::status_of(settings, report, facts).health; }
};

const std::map<finding_code, void (*)(known_node&)> causes_at_node{
    {other,
     [](known_node& at) {
       at.settings.chains = 1;
       at.report.remote = detail::decode_findings(as_bytes("\1\1\xff\1\1\1c\1r"), {0, 2}).value();
     }},
    {leaving, [](known_node& at) { at.report.leave_remark = "waiting for a copy"; }},
    {no_chain, [](known_node& at) { at.run_core(); }},
    {finding_code::chain_conflict,
     [](known_node& at) { at.run_core({2, replication::event::kind::node_id_contested}); }},
    {no_majority,
     [](known_node& at) {
       at.fail(2);
       at.fail(3);
     }},
    {node_drained, [](known_node& at) { at.own.view.kept_out = {{0, 4}}; }},
    {messages_blocked, [](known_node& at) { at.facts.link_problem = "no reliable messages pass with n2"; }},
    {database_unreplaceable,
     [](known_node& at) {
       at.facts.log.emplace().state = machine_state::complete;
       at.facts.log->load_obstacle = "no snapshot can replace the database's directory";
     }},
    {state_machine_unchecked,
     [](known_node& at) {
       at.facts.log.emplace().state = machine_state::complete;
       at.facts.log->lacks_checks = true;
     }},
    {no_leader,
     [](known_node& at) {
       at.facts.log.emplace().state = machine_state::complete;
       at.facts.log->term = 3;
     }},
    {voters_unseen, [](known_node& at) { at.facts.members.resize(1); }},
    {votes_rolled_back,
     [](known_node& at) {
       at.own.authority_went_back = true;
       at.run_core();
     }},
    {chain_stopped, [](known_node& at) { at.own.stopped = true; }},
    {head_unreachable, [](known_node& at) { at.facts.client.cut_off_since = at.facts.now - 2s; }},
    {write_unanswered, [](known_node& at) { at.facts.client.unanswered_since = at.facts.now - 2s; }},
    {reads_unanswered, [](known_node& at) { at.facts.client.reads_failed_at = at.facts.now; }},
    {too_few_replicas,
     [](known_node& at) {
       at.settings.replicas_min = 3;
       at.own.view.replicas.pop_back();
     }},
    {single_copy, [](known_node& at) { at.own.view.replicas.resize(1); }},
    {copies_missing, [](known_node& at) { at.own.view.replicas.pop_back(); }},
    {stop_unsafe, [](known_node& at) { at.fail(3); }},
    {voter_missing, [](known_node& at) { at.fail(3); }},
    {vote_lost, [](known_node& at) { at.facts.votes.lost = {at.own.view.voters.back().id}; }},
    {vote_in_memory,
     [](known_node& at) {
       at.facts.members[1].tags["replica"] =
           to_string(detail::replica_tag{at.facts.members[1].at, 2, 3, 7001, true, false});
     }},
    {zone_holds_majority,
     [](known_node& at) {
       for (membership::member& each : at.facts.members) each.tags["zone"] = each.id.low <= 2 ? "a" : "b";
     }},
    {vote_unwritable, [](known_node& at) { at.facts.votes.voted_genesis = 99; }},
    {replica_joining, [](known_node& at) { at.own.role = replication::role::none; }},
    {replica_outdated,
     [](known_node& at) {
       at.facts.client_view = at.own.view;
       ++at.facts.client_view.epoch;
     }},
    {readmission_delayed,
     [](known_node& at) {
       at.own.view.replicas.pop_back();
       std::ranges::reverse(at.own.view.replicas);  // only the tail reports it
       at.own.readmissions = {{{0, 3}, at.facts.now + 9s}};
     }},
    {older_release, [](known_node& at) { at.own.without_storage = {at.own.view.replicas.back().id}; }},
    {data_unused, [](known_node& at) { at.facts.unused_logs = {"alone"}; }},
    {data_damaged, [](known_node& at) { at.facts.had_damaged_log = true; }},
    {data_missing, [](known_node& at) { at.facts.lacked_log = true; }},
    {private_chain, [](known_node& at) { at.facts.is_private = true; }},
    {state_machine_failed, [](known_node& at) { at.facts.log = {.state = machine_state::failed}; }},
    {state_machine_stalled, [](known_node& at) { at.facts.log = {.state = machine_state::stalled}; }},
    {log_incomplete, [](known_node& at) { at.own.machine = machine_state::absent; }},
    {log_catching_up, [](known_node& at) { at.facts.log.emplace(); }},
    {log_problem, [](known_node& at) { at.facts.log = {.problem = "no snapshot can be written"}; }},
    {log_unavailable,
     [](known_node& at) {
       at.facts.log = {.state = machine_state::failed,
                       .others = {{{0, 2}, machine_state::failed}, {{0, 3}, machine_state::stalled}}};
     }},
    {finding_code::key_mismatch,
     [](known_node& at) { at.facts.key_mismatches.emplace_back().at = endpoint::v4(10, 0, 0, 9, 1); }},
    {key_file_unusable, [](known_node& at) { at.facts.key_file_problem = "read-only file system"; }},
    {other_cluster, [](known_node& at) { at.facts.foreign_members = {endpoint::v4(10, 0, 0, 9, 1)}; }},
    {address_doubtful, [](known_node& at) { at.facts.address_remark = "others see another address"; }},
    {maps_incomplete, [](known_node& at) { at.facts.incomplete_maps = 1; }}};

using replication::replica_status;
const std::map<finding_code, void (*)(replica_status&)> causes_at_any_replica{
    {replica_slow, [](replica_status& own) { own.disk = {.sync_time = 1s, .is_slow = true}; }},
    {writes_slowed, [](replica_status& own) { own.learners.emplace_back().slows_writes = true; }},
    {learner_unreachable, [](replica_status& own) { own.learners.emplace_back().reachable = false; }},
    {memory_full, [](replica_status& own) { own.memory_bytes = 950; }},
    {disk_blocked, [](replica_status& own) { own.disk_remark = "Input/output error"; }},
    {store_failing, [](replica_status& own) { own.store_remark = "the store threw"; }},
    {data_set_aside, [](replica_status& own) { own.alarms = {"see aside-1"}; }}};

const std::map<finding_code, void (*)(chains_host&)> causes_with_many_chains{
    {replica_loading,
     [](chains_host& at) {
       at.facts.replicas[1] = {};
       at.facts.replicas[1].status.disk_remark = "reading";
     }},
    {replica_failed, [](chains_host& at) { at.facts.replicas[1].failure = "Corruption"; }},
    {chains_not_formed, [](chains_host& at) { at.table = {}; }},
    {chain_unavailable, [](chains_host& at) { at.facts.replicas[1].status.role = replication::role::none; }},
    {table_unavailable, [](chains_host& at) { at.read_reply.error = errc::timed_out; }},
    {table_refuses_writes, [](chains_host& at) { at.write_error = "no space"; }},
    {table_mismatch,
     [](chains_host& at) {
       at.run_for(1s);
       at.table = {};
     }},
    {table_warning, [](chains_host& at) { at.read_reply.problem = "this release loses writes"; }},
    {settings_differ, [](chains_host& at) { at.settings.copies = 2; }},
    {move_stalled,
     [](chains_host& at) {
       at = chains_host{4};
       at.facts.replicas.clear();
       chains::node_row row = chains::decode_rows(at.table.read({}).rows, {}).nodes.at(at.members[1].id);
       for (std::size_t chain = 0; chain < 4; ++chain) row.stalls[chain] = chains::stall_cause::unreachable;
       chains::table_update update;
       update.put_node(at.members[1].id, row);
       REQUIRE(at.table.write(update.finish()));
     }},
    {too_few_nodes, [](chains_host& at) { at.fail(2); }},
    {nodes_absent,
     [](chains_host& at) {
       at = chains_host{4};
       at.fail(2);
     }},
    {zones_insufficient, [](chains_host& at) { at.members[1].tags["zone"] = "a"; }}};

/// The chain shrinks to one replica, which then loses its directory.
health_report health_after_loss() {
  log_scenarios::log_scene scene{sim::log_kind::none, [](sim::machine&) {}};
  for (std::size_t i = 0; i < 2; ++i) scene.cluster.stop(scene.at(i));
  scene.cluster.lose_directory(scene.at(2));
  scene.restart_all();
  scene.world.run_for(20s);
  return scene.at(0).process->health();
}

health_report health_with(finding_code code) {
  if (code == not_running) return detail::status_while_down({}, "binding the sockets").health;
  if (code == data_lost) return health_after_loss();
  if (causes_with_many_chains.contains(code)) {
    chains_host host;
    causes_with_many_chains.at(code)(host);
    return host.health_after(16s);
  }
  known_node node;
  if (causes_at_node.contains(code)) causes_at_node.at(code)(node);
  if (causes_at_any_replica.contains(code)) causes_at_any_replica.at(code)(node.own);
  return node.health();
}

TEST_CASE("a healthy node has no findings", "[health]") {
  CHECK(known_node{}.health().findings.empty());
  CHECK(chains_host{}.health_after(30s).findings.empty());
}

TEST_CASE("each code is produced by its cause, with a remedy", "[health]") {
  const auto code = static_cast<finding_code>(GENERATE(range(std::size_t{0}, detail::finding_codes)));
  INFO(to_string(code));
  const health_report health = health_with(code);
  REQUIRE(health.find(code) != nullptr);
  CHECK_FALSE(health.find(code)->cause.empty());
  CHECK_FALSE(health.find(code)->remedy.empty());
}

TEST_CASE("a node with a private chain warns about locks, and stays ready", "[health]") {
  const health_report health = health_with(private_chain);
  CHECK(health.is_ready());
  REQUIRE(health.find(private_chain) != nullptr);
  CHECK_THAT(health.find(private_chain)->cause, Catch::Contains("the same lock"));
  CHECK_THAT(health.find(private_chain)->remedy, Catch::Contains("--expect") && Catch::Contains("--no-chain"));
}

TEST_CASE("the replica of a data chain has the same findings as that of the only chain", "[health]") {
  for (const auto& [code, cause] : causes_at_any_replica) {
    INFO(to_string(code));
    chains_host host;
    host.settings.store_bytes_max = 1000;
    cause(host.facts.replicas[2].status);
    const health_report health = host.health_after(1s);
    REQUIRE(health.findings.size() == 1);
    CHECK(health.findings[0].code == code);
    CHECK(health.findings[0].chain == 2U);
    CHECK_THAT(host.core->status(host.facts.now).warnings.at(0),
               Catch::StartsWith("the replica of shard 2 at this node: "));
  }
}

TEST_CASE("the page of findings has one row for each code, with its severity", "[health]") {
  std::multiset<std::string> expected;
  for (std::size_t i = 0; i < detail::finding_codes; ++i) {
    const finding usual = detail::make_finding(static_cast<finding_code>(i), {}, {});
    expected.insert("| `" + std::string{to_string(usual.code)} + "` | " + std::string{to_string(usual.severity)});
  }
  std::multiset<std::string> rows;
  std::ifstream page{FINDINGS_PAGE};
  for (std::string line; std::getline(page, line);) {
    if (line.starts_with("| `")) rows.insert(line.substr(0, line.find(" |", line.find(" | ") + 2)));
  }
  CHECK(rows == expected);
}

TEST_CASE("reads that keep timing out make the node unready, and it recovers without traffic", "[health]") {
  known_node node;
  const auto now = node.facts.now;
  artillery::replication::timeout_streak reads;
  reads.on_timeout(now - 30s, now - 25s);
  reads.on_timeout(now - 10s, now - 5s);
  CHECK_FALSE(reads.failed_at());
  reads.on_timeout(now - 5s, now);
  node.facts.client.reads_failed_at = reads.failed_at();
  CHECK_FALSE(node.health().is_ready());
  node.facts.now += 5s;
  CHECK(node.health().is_ready());
}

TEST_CASE("a new view hides a series of timeouts only until the next timeout", "[health]") {
  known_node node;
  const auto now = node.facts.now;
  artillery::replication::timeout_streak writes;
  writes.on_timeout(now - 8s, now - 2s);
  writes.suspend();
  CHECK_FALSE(writes.failed_at());
  writes.on_timeout(now - 1s, now);
  node.facts.client.writes_failed_at = writes.failed_at();
  CHECK(node.health().find(write_unanswered) != nullptr);
}

TEST_CASE("no node may stop while only some replicas can write", "[health]") {
  known_node node;
  node.report.replicas = {{.id = {0, 2}, .is_disk_blocked = true}};
  CHECK(node.health().find(stop_unsafe) != nullptr);

  chains_host host;
  host.run_for(1s);
  host.facts_of_others = host.facts;
  SECTION("a full disk") {
    host.facts.replicas[2].status.disk_remark = "No space left on device";
  }
  SECTION("a damaged store") {
    host.facts.replicas[2].status.has_store_defect = true;
  }
  CHECK_THAT(host.why_not_to_stop(), Catch::Contains("cannot write to its disk"));
  host.facts_of_others.reset();
  CHECK(host.why_not_to_stop().empty());
}

TEST_CASE("in a large cluster, a node watches an outage by asking only the member that reported it", "[health]") {
  known_node node;
  node.settings.has_own_chain = false;
  for (std::uint64_t low = 5; low <= 1000; ++low) node.facts.members.emplace_back().id = {0, low};
  detail::finding_survey survey;
  const auto actions_after = [&](artillery::duration time) {
    detail::node_output out;
    node.facts.now += time;
    detail::node_step step{node.settings, node.facts, out};
    survey.update(step);
    return out.actions;
  };
  const node_id reporter{0, 7};
  const auto answer = [&](const std::vector<finding>& all) {
    survey.on_reply({.of = {}, .answers = {{reporter, std::string{detail::encode_findings(all, reporter).text()}}}});
    CHECK(actions_after(1ms).empty());
  };
  survey.begin();
  CHECK(actions_after(0s).size() == 1);
  answer({detail::make_finding(chain_unavailable, reporter, "no replica serves chain 1")});
  CHECK(survey.findings().size() == 1);
  CHECK(std::get<detail::action::ask_members>(actions_after(10s).at(0)).members == std::vector{reporter});
  answer({});
  CHECK(survey.findings().empty());
  CHECK(actions_after(10s).empty());
}

TEST_CASE("an outage at a member with another table does not make this node unready", "[health]") {
  const bytes answer = detail::encode_findings({detail::make_finding(chain_unavailable, {0, 2}, "lost")}, {0, 2}, 7);
  CHECK_FALSE(health_report{detail::decode_findings(answer, {0, 2}, 7).value()}.is_ready());
  CHECK(health_report{detail::decode_findings(answer, {0, 2}, 8).value()}.is_ready());
}

TEST_CASE("a node is not ready while its state machine is far behind", "[health]") {
  known_node node;
  artillery::replication::machines::apply_lag lag;
  const auto is_ready_with = [&](std::uint64_t applied, std::uint64_t committed, artillery::duration after) {
    lag.update(applied, committed, node.facts.now + after);
    node.facts.log = {.state = machine_state::complete, .applies_late = lag.is_late()};
    return node.health().is_ready();
  };
  CHECK(is_ready_with(0, 1000, 0s));
  CHECK_FALSE(is_ready_with(500, 1050, 5s));
  CHECK_FALSE(is_ready_with(1000, 1100, 10s));
  CHECK(is_ready_with(1100, 1110, 11s));
}

TEST_CASE("a write without an answer is reported, and makes the node unready after ten seconds", "[health]") {
  CHECK(health_with(write_unanswered).is_ready());
  CHECK_FALSE(health_with(write_unanswered).is_healthy());
  known_node node;
  node.facts.client.unanswered_since = node.facts.now - 10s;
  CHECK_FALSE(node.health().is_ready());
}

TEST_CASE("a node that does not know replicas_min is unready if it misses a copy, too", "[health]") {
  known_node node;
  const bytes answer = detail::encode_findings(health_with(too_few_replicas).findings, {0, 2});
  node.report.remote = detail::decode_findings(answer, {0, 2}).value();
  CHECK(node.health().is_ready());
  node.own.view.replicas.pop_back();
  CHECK_FALSE(node.health().is_ready());
}

TEST_CASE("a replica is advised as the voter in place of a spare node that has lost its vote", "[health]") {
  known_node node;
  node.facts.members[3].name = "d";
  node.facts.votes.lost = {node.own.view.voters.back().id};
  node.own.view.replicas.back().id = {{0, 4}, 4};
  const health_report health = node.health();
  REQUIRE(health.find(vote_lost) != nullptr);
  CHECK_THAT(health.find(vote_lost)->remedy, Catch::StartsWith("Let d ("));
}

TEST_CASE("a replicated log that catches up says what it waits for", "[health]") {
  known_node node;
  node.facts.log = {.committed = 9, .activity = "loads a snapshot"};
  const health_report health = node.health();
  REQUIRE(health.find(log_catching_up) != nullptr);
  CHECK_THAT(health.find(log_catching_up)->cause, Catch::EndsWith("0 of 9 known entries, and loads a snapshot"));
}

TEST_CASE("a replicated log reports no progress before its chain exists", "[health]") {
  known_node node;
  node.own = {};
  node.facts.log.emplace();
  const health_report health = node.health();
  REQUIRE(health.find(log_catching_up) != nullptr);
  CHECK_THAT(health.find(log_catching_up)->cause, Catch::EndsWith("waits for the chain"));
}

TEST_CASE("a node stops its chains if only a write finds that the table went back", "[health]") {
  chains_host node;
  node.run_for(2s);
  REQUIRE(node.core->is_formed());
  node.write_error = "etcd's revision fell";
  node.write_code = errc::table_mismatch;
  CHECK_FALSE(node.why_not_to_stop().empty());  // it probes the table with a write
  CHECK_FALSE(node.core->is_formed());
}

TEST_CASE("a node without a replica reports a loss only while a voter does", "[health]") {
  known_node node;
  node.settings.id = {0, 4};
  node.settings.expect = 0;
  node.facts.client_view = std::exchange(node.own, {}).view;
  for (replication::member& each : node.facts.client_view.replicas) --each.id.incarnation;  // all have restarted
  detail::loss_recovery recovery;
  const auto update = [&] {
    detail::node_output out;
    node.facts.now += 2s;
    detail::node_step step{node.settings, node.facts, out};
    recovery.update(step, true);
  };
  const node_id voter{0, 1};
  const auto reports_loss_after = [&](const std::vector<bytes>& answers) {
    update();
    recovery.on_reply({.of = {}, .error = errc::timed_out});  // of the probe
    update();
    detail::node_reply reply{.of = {}};
    for (const bytes& each : answers) reply.answers.emplace_back(voter, each.text());
    recovery.on_reply(reply);
    update();
    return recovery.conflict().has_value();
  };
  const bytes healthy = detail::encode_findings({}, voter);
  const bytes lost = detail::encode_findings({detail::make_finding(data_lost, voter, "lost")}, voter);
  const bytes older_release;
  update();
  CHECK_FALSE(reports_loss_after({}));
  CHECK_FALSE(reports_loss_after({healthy, older_release}));
  REQUIRE(reports_loss_after({healthy, lost}));
  CHECK_THAT(recovery.conflict()->explanation, Catch::Contains("at a node with a replica"));
  CHECK(reports_loss_after({}));
  CHECK_FALSE(reports_loss_after({healthy}));
  CHECK(reports_loss_after({older_release}));
}

TEST_CASE("the figures of a stalled state machine agree with its finding", "[health]") {
  known_node node;
  node.facts.log = {.state = machine_state::complete, .others = {{{0, 2}, machine_state::stalled}}};
  replica_figures& row = node.report.replicas.emplace_back();
  row.id = {0, 2};
  row.role = GENERATE(replication::role::none, replication::role::tail);
  row.machine = GENERATE(machine_state::complete, machine_state::catching_up);
  CHECK(detail::status_of(node.settings, node.report, node.facts).replicas.at(0).machine == machine_state::stalled);
}

TEST_CASE("a leave is a warning only while all replicas leave", "[health]") {
  known_node node;
  node.report.leave_remark = "waiting for a copy";
  node.report.leaving = {{0, 1}, {0, 2}};
  CHECK(node.health().is_healthy());
  node.report.leaving.insert({0, 3});
  CHECK_FALSE(node.health().is_healthy());
}

TEST_CASE("a resize that has shrunk only the root is a warning", "[health]") {
  known_node node;
  node.settings.chains = 4;
  node.report.size = {.serial = 1, .replicas = 1};
  node.facts.chains.copies = 1;
  CHECK(node.health().find(settings_differ) == nullptr);
  node.facts.chains.copies = 3;
  const health_report health = node.health();
  REQUIRE(health.find(settings_differ) != nullptr);
  CHECK_THAT(health.find(settings_differ)->remedy, Catch::Contains("`artillery resize 3`"));
}

TEST_CASE("no vote is advised to move without a majority", "[health]") {
  known_node node;
  const auto pending = [&node] { return detail::status_of(node.settings, node.report, node.facts).pending_changes; };
  node.fail(3);
  CHECK_THAT(pending(), Catch::Contains("chain replace"));
  node.fail(2);
  CHECK(pending() == "waiting for a majority of the voters");
}

TEST_CASE("a node with a majority does not pass on another one's advice to recover", "[health]") {
  known_node node;
  node.report.remote = {{.code = no_majority, .node = {0, 3}, .cause = "run `artillery recover`", .is_remote = true}};
  const health_report health = node.health();
  REQUIRE(health.find(no_majority) != nullptr);
  CHECK_THAT(health.find(no_majority)->text(), Catch::Contains("check the network") && !Catch::Contains("recover"));
}

TEST_CASE("a missing copy is reported with the node that had it", "[health]") {
  known_node node;
  node.facts.members.at(2).name = "db-c";
  node.fail(3);
  node.own.view.replicas.pop_back();
  const health_report health = node.health();
  REQUIRE(health.find(copies_missing) != nullptr);
  CHECK_THAT(health.find(copies_missing)->remedy, Catch::StartsWith("Start db-c"));

  node.facts.drained = {{0, 3}};
  const health_report drained = node.health();
  REQUIRE(drained.find(copies_missing) != nullptr);
  CHECK(drained.find(copies_missing)->remedy == "Start a new node");
}

TEST_CASE("the advice for a lost root is a rebuild, and no restart", "[health]") {
  known_node node;
  node.settings.chains = 4;
  detail::node_output out;
  CHECK_THAT(detail::explain_lost_data({}, {}, {node.settings, node.facts, out}),
             Catch::Contains("`artillery recover`") && !Catch::Contains("chain restart"));
}

}  // namespace
}  // namespace artillery::health_tests
