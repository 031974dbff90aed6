#include "output/status_text.hpp"

#include <string>

#include "catch.hpp"
#include "nlohmann/json.hpp"

namespace {

using Catch::Contains;
using Catch::StartsWith;
using nlohmann::json;

std::string id_of(char node) {
  return std::string(32, node);  // NOLINT(modernize-return-braced-init-list): braces would make two characters
}

/// The reply of the agent a, in a healthy chain of three.
json healthy_chain() {
  json status{{"id", id_of('a')},          {"name", "db-a"},         {"size", 3}, {"ready", true},
              {"findings", json::array()}, {"failures_tolerated", 1}};
  status["chain"] = {{"state", "formed"}, {"epoch", 1}, {"role", "head"}};
  for (const char node : {'a', 'b', 'c'}) {
    status["peers"][id_of(node)] = {{"name", std::string{"db-"} + node}, {"state", "alive"}};
    for (const char* list : {"replicas", "voters"}) status["chain"][list].push_back({{"id", id_of(node)}});
  }
  return status;
}

/// Likewise, with twelve shards at the same three nodes.
json healthy_shards() {
  json status = healthy_chain();
  const json all{id_of('a'), id_of('b'), id_of('c')};
  status["chains"] = {{"count", 12}, {"copies", 3}};
  for (const char node : {'a', 'b', 'c'})
    status["chains"]["nodes"].push_back(
        {{"id", id_of(node)}, {"name", std::string{"db-"} + node}, {"present", true}, {"answered", true}});
  for (int i = 0; i < 12; ++i)
    status["chains"]["chains"].push_back(
        {{"index", i}, {"epoch", 1}, {"replicas", all}, {"wanted", all}, {"learners", json::array()}, {"copies", 3}});
  return status;
}

json& add_finding(json& status, const char* code, const char* severity, const std::string& text) {
  status["findings"].push_back(
      {{"code", code}, {"severity", severity}, {"text", text}, {"remedy", ""}, {"node", nullptr}, {"chain", nullptr}});
  return status["findings"].back();
}

std::size_t occurrences(const std::string& text, const std::string& part) {
  std::size_t count = 0;
  for (std::size_t at = text.find(part); at != std::string::npos; at = text.find(part, at + 1)) ++count;
  return count;
}

}  // namespace

TEST_CASE("the status begins with what works, and names the nodes", "[tool][status]") {
  CHECK_THAT(tool::status_text(healthy_chain()), StartsWith("writes        served\n"
                                                            "strong reads  served\n"
                                                            "tolerates     the failure of 1 node\n"
                                                            "health        ok\n\n") &&
                                                     Contains("db-a (aaaaaaaa) → db-b (bbbbbbbb) → db-c (cccccccc)"));
}

TEST_CASE("the status shows failing strong reads beside working writes, with their cause once", "[tool][status]") {
  json status = healthy_chain();
  const std::string cause = "no majority of the voters is available. Start them. Or run `artillery recover`";
  status["ready"] = false;
  status["failures_tolerated"] = 0;
  status["chain"]["remark"] = cause;
  status["pending_changes"] = "the chain has 1 of 3 replicas";
  status["peers"][id_of('c')]["state"] = "failed";
  add_finding(status, "reads_unanswered", "critical", "strong reads keep timing out")["stops_reads"] = true;
  add_finding(status, "no_majority", "critical", cause)["stops_reads"] = true;
  CHECK_THAT(tool::status_text(status), StartsWith("writes        served\n"
                                                   "strong reads  not served\n"
                                                   "tolerates     no failure\n"
                                                   "health        critical: reads_unanswered, no_majority\n"
                                                   "critical      no majority of the voters is available.\n"
                                                   "              Start them.\n"
                                                   "              Or run `artillery recover`.\n\n") &&
                                            Contains("db-c (cccccccc, failed)"));
}

TEST_CASE("the status shows one full disk once, however many shards it has", "[tool][status]") {
  json status = healthy_shards();
  for (int shard = 0; shard < 12; ++shard) {
    const std::string number = std::to_string(shard);
    add_finding(status, "disk_blocked", "critical", "shard " + number + ": the disk of chains/" + number + " is full")
        .update({{"node", id_of('c')}, {"chain", shard}, {"remedy", "Free space"}});
    add_finding(status, "copies_missing", "warning", "fewer than 3 replicas serve")["chain"] = shard;
  }
  const std::string text = tool::status_text(status);
  CHECK(occurrences(text, "chains/") == 1);
  CHECK_THAT(text, StartsWith("writes        limited") && Contains("Free space.") && !Contains("fewer than 3") &&
                       Contains("The same holds for shards 1, 2, 3, 4, 5, 6, 7, 8 and 3 more."));
}

TEST_CASE("the status keeps findings of different shards that say different things", "[tool][status]") {
  json status = healthy_shards();
  for (const int shard : {3, 4})
    add_finding(status, "data_set_aside", "critical", "writes are in aside-" + std::to_string(shard))
        .update({{"node", id_of('c')}, {"chain", shard}});
  add_finding(status, "chain_unavailable", "critical", "no replica serves shard 7")
      .update({{"chain", 7}, {"stops_writes", true}, {"stops_reads", true}});
  CHECK_THAT(tool::status_text(status), StartsWith("writes        not served in shard 7\n") &&
                                            Contains("alarm         writes are in aside-3") &&
                                            Contains("alarm         writes are in aside-4"));
}

TEST_CASE("the status tells a silent, a leaving and an absent node apart, and a wait from a move", "[tool][status]") {
  json status = healthy_shards();
  json& nodes = status["chains"]["nodes"];
  nodes[1]["answered"] = false;
  nodes[2].update({{"present", false}, {"runs", true}, {"leaving", true}});
  status["chains"]["chains"][0].update({{"replicas", {id_of('a'), id_of('b')}}, {"moving", true}, {"copies", 2}});
  CHECK_THAT(tool::status_text(status), Contains(" no answer\n") && Contains(" leaving\n") && !Contains("absent") &&
                                            Contains("0 moving, 1 short of copies"));
}

TEST_CASE("the health is not ok while a change is pending, or after the survey has found a problem", "[tool][status]") {
  json status = healthy_shards();
  status["pending_changes"] = "the root has 3 replicas, and shrinks to 1";
  CHECK_THAT(tool::status_text(status), Contains("health        changing\npending       the root has 3 replicas"));
  json surveyed{{"findings", json::array()}};
  add_finding(surveyed, "copies_missing", "warning", "fewer than 3 replicas serve shard 2");
  status["chains"].update(surveyed);
  CHECK_THAT(tool::status_text(status), Contains("degraded: copies_missing") && Contains("serve shard 2"));
}

TEST_CASE("the status promises no service while a replica is silent or its chain has stopped", "[tool][status]") {
  json status = healthy_chain();
  status["figures"] = {{{"id", id_of('a')}, {"name", "db-a"}, {"role", "head"}, {"lag", 0}},
                       {{"id", id_of('c')}, {"name", "db-c"}, {"role", "tail"}}};
  CHECK_THAT(tool::status_text(status), StartsWith("writes        unconfirmed: no answer from db-c\n"
                                                   "strong reads  unconfirmed: no answer from db-c\n") &&
                                            Contains("health        unconfirmed"));
  add_finding(status, "chain_stopped", "critical", "db-c cannot be reached")["stops_writes"] = true;
  CHECK_THAT(tool::status_text(status), StartsWith("writes        not served\nstrong reads  may time out\n"));
}

TEST_CASE("the status shows an outage of several shards once, and a dead node beside a full disk", "[tool][status]") {
  json status = healthy_shards();
  for (const int shard : {0, 1})
    add_finding(status, "chain_unavailable", "critical", "no replica serves: restore --shard 0, restore --shard 1")
        .update({{"chain", shard}, {"stops_writes", true}});
  CHECK(occurrences(tool::status_text(status), "no replica serves") == 1);

  status = healthy_chain();
  add_finding(status, "disk_blocked", "critical", "at db-d: the disk is full")["node"] = id_of('d');
  add_finding(status, "copies_missing", "warning", "the chain has 2 of 3 replicas. Start db-b again");
  CHECK_THAT(tool::status_text(status), Contains("Start db-b again"));
}

TEST_CASE("the status names other keys once if they are the cause of an outage", "[tool][status]") {
  json status = healthy_chain();
  const std::string keys = "the node at 10.0.0.2 has no key";
  add_finding(status, "key_mismatch", "warning", keys);
  CHECK(occurrences(tool::status_text(status), keys) == 1);
  add_finding(status, "no_majority", "critical", "no majority: " + keys)["stops_reads"] = true;
  CHECK(occurrences(tool::status_text(status), keys) == 1);
}

TEST_CASE("the status names a cut link once, and no symptom that only another node has", "[tool][status]") {
  json status = healthy_chain();
  for (const std::string seconds : {"3", "4"}) {
    const std::string cause = "db-b is admitted again in " + seconds + " s";
    add_finding(status, "readmission_delayed", "warning", cause)["cause"] = cause;
  }
  CHECK(occurrences(tool::status_text(status), "is admitted") == 1);
  add_finding(status, "messages_blocked", "warning", "at db-a: no reliable messages pass with db-b");
  add_finding(status, "head_unreachable", "critical", "at db-b: this node reaches no head")["remote"] = true;
  add_finding(status, "stop_unsafe", "warning", "the voters db-a and db-b do not reach each other");
  CHECK_THAT(tool::status_text(status), Contains("strong reads  served") && Contains("do not reach each other") &&
                                            !Contains("no reliable messages") && !Contains("is admitted"));
}

TEST_CASE("the status of an agent without findings shows its remarks", "[tool][status]") {
  json status = healthy_chain();
  for (const char* newer : {"findings", "ready", "peers", "failures_tolerated"}) status.erase(newer);
  status["write_remark"] = "the head does not answer";
  status["warnings"] = {"a disk is slow"};
  CHECK_THAT(tool::status_text(status), StartsWith("writes        not served\n"
                                                   "strong reads  served\n"
                                                   "critical      the head does not answer\n"
                                                   "warning       a disk is slow\n\n") &&
                                            Contains("db-a (aaaaaaaa) → bbbbbbbb → cccccccc"));
  status["write_remark"] = "";
  status["chain"]["remark"] = "there are two chains, and each has data of its own";
  CHECK_THAT(tool::status_text(status), StartsWith("writes        served\nstrong reads  served\ncritical      there"));
}
