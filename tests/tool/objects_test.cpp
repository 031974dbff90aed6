#include <chrono>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "catch.hpp"
#include "control/client.hpp"
#include "nlohmann/json.hpp"
#include "tool/chain_of_three.hpp"
#include "tool/processes.hpp"

// Tests transactions, scans, changes, expiry and large values with the real command and real agents.

using nlohmann::json;
using namespace std::chrono_literals;
using tests::finished;
using tests::running_agent;

namespace {

/// Runs a command that must succeed, and returns its JSON.
json json_of(const running_agent& agent, std::vector<std::string> words, const std::string& input = {}) {
  words.insert(words.end(), {"-o", "json"});
  const finished done = agent.command(words, input);
  INFO(words.front() << ": " << done.err);
  REQUIRE(done.code == 0);
  return json::parse(done.out);
}

/// Joins one member of all objects of a scan.
std::string column_of(const json& result, const char* name) {
  std::string joined;
  for (const json& object : result.at("objects")) joined += object.at(name).get<std::string>() + ' ';
  return joined;
}

std::string counted_bytes(std::size_t size) {
  std::string bytes;
  for (std::size_t i = 0; bytes.size() < size; ++i) bytes += std::to_string(i) + '\xff';
  bytes.resize(size);
  return bytes;
}

void check_refused(const finished& done, const std::string& reason) {
  CHECK(done.code == 1);
  CHECK_THAT(done.err, Catch::Contains(reason));
}

/// Returns the error code with which the agent answers a request, or nothing.
std::string error_code_of(const running_agent& agent, const json& request, const std::string& body = {}) {
  tool::control::client client{agent.socket()};
  const auto deadline = artillery::clock::now() + 10s;
  client.send(tool::control::encode(request, body), deadline);
  return client.receive(deadline).head.value("error", json::object()).value("code", "");
}

}  // namespace

TEST_CASE("txn applies its first list if the conditions hold, and otherwise the second", "[tool][objects]") {
  const running_agent agent;
  const std::string seen = json_of(agent, {"put", "stock", "10"}).at("version");
  const std::vector<std::string> order{"txn",   "--if-version", "stock",  seen,    "--if-absent", "order",
                                       "--add", "stock",        "-1",     "--put", "order",       "[--else,b]",
                                       "--del", "none",         "--else", "--add", "conflicts",   "1"};
  const json first = json_of(agent, order);
  CHECK(first.at("operations").at(0).at("result") == 9);
  const finished second = agent.command(order);
  CHECK(second.code == 7);
  CHECK_THAT(second.err, Catch::Contains("after --else were applied"));

  const json read = json_of(agent, {"get", "stock", "order", "conflicts"});
  CHECK(column_of(read, "value") == "9 [--else,b] 1 ");
  CHECK(read.at("objects").at(1).at("version") == first.at("version"));
  CHECK(agent.command({"txn", "--if-present", "stock"}).code == 0);
  CHECK(agent.command({"txn", "--if-present", "none"}).code == 7);
  const finished partly = agent.command({"get", "stock", "[a,b]"});
  CHECK(partly.code == 6);
  CHECK_THAT(partly.out, Catch::Contains("stock") && Catch::Contains("[a,b]  absent"));
}

TEST_CASE("a refused transaction names the cause, and changes nothing", "[tool][objects]") {
  const running_agent agent{{"--value-size-max", "1K"}};
  CHECK(agent.command({"append", "te\x1bxt", "ab"}).out == "2\n");
  CHECK(agent.command({"add", "n", "9223372036854775806"}).code == 0);
  CHECK(agent.command({"add", "n"}).out == "9223372036854775807\n");
  check_refused(agent.command({"txn", "--put", "a", "1", "--put", "twice", "1", "--del", "twice"}), "twice");
  check_refused(agent.command({"txn", "--put", "a", "1", "--add", "te\x1bxt", "1"}), "te\\x1bxt");
  check_refused(agent.command({"txn", "--put", "a", "1", "--add", "n", "1"}), "64");
  check_refused(agent.command({"txn", "--put", "a", "1", "--put", "b", std::string(1025, 'v')}), "1024");
  std::vector<std::string> many{"txn", "--put", "a", "1"};
  for (int i = 0; i < 10'000; ++i) many.insert(many.end(), {"--del", std::to_string(i)});
  check_refused(agent.command(many), "10000");
  CHECK(agent.command({"get", "a"}).code == 6);
}

TEST_CASE("scan lists a range in both orders, and continues at its cursor", "[tool][objects]") {
  const running_agent agent;
  (void)json_of(agent, {"txn", "--put", "a", "0", "--put", "b/1", "\x1b[2J", "--put", "b/2", "2", "--put", "b/3", "3"});
  CHECK(column_of(json_of(agent, {"scan"}), "key") == "a b/1 b/2 b/3 ");
  CHECK(column_of(json_of(agent, {"scan", "--from", "b", "--to", "b/3", "--reverse"}), "key") == "b/2 b/1 ");
  CHECK(json_of(agent, {"scan", "c"}).at("objects").empty());
  CHECK_FALSE(json_of(agent, {"scan", "--keys-only"}).at("objects").at(0).contains("value"));
  CHECK_THAT(agent.command({"scan", "b/"}).out, Catch::Contains("\\x1b[2J"));

  const std::string cursor = json_of(agent, {"scan", "b/", "--limit", "2"}).at("cursor");
  CHECK_THAT(agent.command({"scan", "b/", "--limit", "2"}).err, Catch::Contains("--cursor " + cursor));
  const json rest = json_of(agent, {"scan", "b/", "--cursor", cursor});
  CHECK(column_of(rest, "key") == "b/3 ");
  CHECK(rest.at("cursor").is_null());
  check_refused(agent.command({"scan", "a", "--cursor", cursor}), "cursor");
  check_refused(agent.command({"scan", "b/", "--reverse", "--cursor", cursor}), "cursor");
  check_refused(agent.command({"scan", "b/", "--cursor", "AAAA"}), "cursor");
}

TEST_CASE("scan and del take all pages and batches of a long range", "[tool][objects]") {
  const running_agent agent;
  tool::control::client client{agent.socket()};
  for (int batch = 0; batch < 5; ++batch) {
    std::string items;
    for (int i = 0; i < 250; ++i)
      items += tool::control::encode({{"do", "put"}, {"key", "n/" + std::to_string(250 * batch + i)}}, "v");
    (void)client.request({{"op", "txn"}}, items, 10s);
  }
  (void)json_of(agent, {"put", "other", "v"});
  CHECK(json_of(agent, {"scan", "n/"}).at("objects").size() == 1250);
  CHECK(agent.command({"scan", "n/", "--count"}).out == "1250\n");
  CHECK(json_of(agent, {"del", "--prefix", "n/"}).at("erased") == 1250);
  CHECK(column_of(json_of(agent, {"scan"}), "key") == "other ");
}

TEST_CASE("changes prints each change after a version, with the former version", "[tool][objects]") {
  const running_agent agent;
  const std::string first = json_of(agent, {"put", "w/a", "1"}).at("version");
  const std::string second = json_of(agent, {"add", "w/a", "2"}).at("version");
  demo::child changes{{ARTILLERY_COMMAND, "changes", "--prefix", "w/", "--after", first, "--count", "4", "-o", "jsonl",
                       "--socket", agent.socket()},
                      agent.scratch().file("changes")};
  const json added = json::parse(tests::next_line(changes));
  CHECK((added.at("kind") == "add" && added.at("key") == "w/a" && added.at("value") == "3"));
  CHECK((added.at("version") == second && added.at("former") == first));

  (void)json_of(agent, {"put", "other", "1"});
  (void)json_of(agent, {"del", "w/a"});
  (void)json_of(agent, {"put", "w/b", "1", "--expires", "50ms"});
  for (const char* kind : {"del", "put", "expire"}) CHECK(json::parse(tests::next_line(changes)).at("kind") == kind);
  CHECK(changes.wait() == 0);
  CHECK(agent.command({"get", "w/b"}).code == 6);
  CHECK_THAT(agent.command({"changes", "w/a", "--after", "0", "--count", "1"}).out,
             Catch::Contains("w/a  " + first + "  was absent  1"));
  CHECK(agent.command({"changes", "--count", "1", "--timeout", "50ms"}).code == 4);
  const std::string future = first.substr(0, first.find('.')) + ".1000000";
  check_refused(agent.command({"changes", "--after", future, "--timeout", "20s"}), "has not reached");
}

TEST_CASE("changes that are no longer kept end with a place to start again", "[tool][objects]") {
  const running_agent agent{{"--history-bytes-max", "400K"}};
  const std::string first = json_of(agent, {"put", "k", "1"}).at("version");
  for (int i = 0; i < 4; ++i) (void)json_of(agent, {"put", "k", "-"}, std::string(150'000, 'v'));
  const finished late = agent.command({"changes", "k", "--after", first, "--timeout", "10s", "-o", "json"});
  REQUIRE(late.code == 9);
  const std::string earliest = json::parse(late.out).at("earliest");
  CHECK_THAT(late.err, Catch::Contains("--after " + earliest));
  CHECK(agent.command({"changes", "k", "--after", earliest, "--count", "1", "--timeout", "10s"}).code == 0);
}

TEST_CASE("the agent queues no changes for a client that does not read", "[tool][objects]") {
  const running_agent agent{{"--history-bytes-max", "1M"}};
  tool::control::client slow{agent.socket()};
  (void)slow.request({{"op", "changes"}}, 10s);
  tool::control::client writer{agent.socket()};
  constexpr int writes = 64;
  for (int i = 0; i < writes; ++i) (void)writer.request({{"op", "put"}, {"key", "k"}}, std::string(200'000, 'v'), 10s);
  int received = 0;
  while (!slow.receive(artillery::clock::now() + 10s).head.contains("earliest")) ++received;
  CHECK(received < writes / 2);
}

TEST_CASE("get shows when an object expires", "[tool][objects]") {
  const running_agent agent;
  (void)json_of(agent, {"put", "k", "v", "--expires", "30d"});
  CHECK(json_of(agent, {"get", "k"}).at("expires_in_ms") > 29 * 86'400'000LL);
  CHECK_THAT(agent.command({"get", "k"}).out, Catch::Contains("EXPIRES"));
  (void)json_of(agent, {"txn", "--set-expiry", "k", "never", "--put", "other", "v", "--expires", "1h"});
  const json both = json_of(agent, {"get", "k", "other"}).at("objects");
  CHECK((!both.at(0).contains("expires_in_ms") && both.at(1).contains("expires_in_ms")));
}

TEST_CASE("a value above the limit of one write is sent and read in pieces", "[tool][objects]") {
  const running_agent agent{{"--value-size-max", "64K", "--large-value-size-max", "1M"}};
  const std::string value = counted_bytes(700'000);
  const std::string path = agent.scratch().file("large");
  const json written = json_of(agent, {"put", "k", "-", "--expires", "1h"}, value);
  const json read = json_of(agent, {"get", "k", "--output", path});
  CHECK((tests::content_of(path) == value));
  CHECK((read.at("version") == written.at("version") && read.contains("expires_in_ms")));
  for (const json& shown : {json_of(agent, {"get", "k"}), json(json_of(agent, {"scan"}).at("objects").at(0))})
    CHECK((shown.at("large") == true && shown.at("size") == value.size() && !shown.contains("value")));
  CHECK(error_code_of(agent, {{"op", "get"}, {"key", "k"}}) == "too_large");  // as an older command asks

  check_refused(agent.command({"put", "k", "-"}, counted_bytes(1'048'577)), "1048576");
  const std::string endless = R"(cat /dev/zero | "$0" put k - --socket "$1")";
  demo::child piped{{"/bin/sh", "-c", endless, ARTILLERY_COMMAND, agent.socket()}, agent.scratch().file("piped")};
  CHECK(piped.wait() == 1);
  CHECK_THAT(tests::content_of(agent.scratch().file("piped")), Catch::Contains("--large-value-size-max"));
  CHECK((agent.command({"get", "k", "--raw"}).out == value));
}

TEST_CASE("a download that fails leaves the earlier file, and nothing else", "[tool][objects]") {
  const running_agent agent{{"--value-size-max", "64K"}};
  (void)json_of(agent, {"put", "k", "-"}, counted_bytes(300'000));
  const std::string folder = agent.scratch().file("downloads");
  std::filesystem::create_directory(folder);
  std::ofstream{folder + "/k"} << "earlier";
  demo::child limited{{"/bin/sh", "-c", R"(ulimit -f 100; exec "$@")", "sh", ARTILLERY_COMMAND, "get", "k", "--output",
                       folder + "/k", "--socket", agent.socket()},
                      agent.scratch().file("limited")};
  CHECK(limited.wait() == 1);
  CHECK(tests::content_of(folder + "/k") == "earlier");
  CHECK(std::distance(std::filesystem::directory_iterator{folder}, {}) == 1);
}

TEST_CASE("the agent refuses wrong requests for lists, ranges and streams", "[tool][objects]") {
  const running_agent agent;
  for (const char* op : {"scan", "count", "del_range"})
    CHECK(error_code_of(agent, {{"op", op}, {"from", "b"}, {"to", "a"}}) == "invalid_range");
  for (const char* op : {"txn", "read"}) {
    CHECK(error_code_of(agent, {{"op", op}}, "{\"do\":\"put\",\"key\":\"\"}\n") == "invalid_argument");
    for (const char* body : {"x\n", "{}\n", "{\"key\":\"k\",\"body\":5}\nv"})
      CHECK(error_code_of(agent, {{"op", op}}, body) == "bad_request");
  }
  for (const char* line : {R"({"op":"scan","limit":0})", R"({"op":"scan","route":"x"})",
                           R"({"op":"changes","after":5})", R"({"op":"lock"})", R"({"op":"lock","key":"k","ttl_ms":1})",
                           R"({"op":"piece"})", R"({"op":"put_stream","key":"k","size":-1})", R"({"op":"get_stream"})",
                           R"({"op":"chain","change":"repair","other_clusters":1})",
                           R"({"op":"chain","change":"force","older_copy":"yes"})"}) {
    INFO(line);
    CHECK(error_code_of(agent, json::parse(line)) == "bad_request");
  }
  CHECK(json_of(agent, {"scan", "--count"}).at("count") == 0);
}

TEST_CASE("reads can be routed, and writes acknowledged by the head, in a chain of three", "[tool][objects]") {
  const tests::chain_of_three chain;
  (void)json_of(chain.a, {"tags", "zone=a"});
  const std::string before = json_of(chain.c, {"scan"}).at("as_of");
  (void)json_of(chain.b, {"put", "k", "fast", "--ack", "head"});
  CHECK(json_of(chain.c, {"changes", "k", "--after", before, "--count", "1", "--timeout", "10s"}).at("value") ==
        "fast");
  for (const char* route : {"any", "nearest", "zone=a", "zone=none"})
    CHECK(chain.c.command({"get", "k", "--raw", "--route", route}).out == "fast");
}
