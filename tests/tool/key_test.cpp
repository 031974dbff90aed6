#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "catch.hpp"
#include "control/client.hpp"
#include "nlohmann/json.hpp"
#include "tool/processes.hpp"

// Tests the keys of a cluster with the real command: files, and the change of a key while agents run.

using nlohmann::json;
using namespace std::chrono_literals;
using Catch::Contains;
using tests::finished;
using tests::running_agent;

namespace {

/// A key file whose key consists of the same two digits. Keys at random may have the same id.
std::string key_file(const support::scratch_directory& files, const std::string& name, const std::string& digits) {
  std::string key;
  for (int i = 0; i < 32; ++i) key += digits;
  std::ofstream{files.file(name)} << key << '\n';
  ::chmod(files.file(name).c_str(), 0600);
  return files.file(name);
}

/// The ids in a key file; the one in use comes first.
std::vector<std::string> ids_in(const support::scratch_directory& files, const std::string& path) {
  const finished shown = tests::run_command(files, {"key", "show", path, "-o", "json"});
  std::vector<std::string> ids;
  const json keys = json::parse(shown.out).at("keys");
  for (const json& one : keys) ids.push_back(one.at("id"));
  return ids;
}

/// The keys of a present member as `at` sees them.
json keys_of(const running_agent& at, const std::string& name) {
  const json members = json::parse(at.command({"members", "--named", name, "-o", "json"}).out);
  return members.empty() ? json{} : members.front().at("keys");
}

/// Waits until `at` sees these keys of a member.
void await_keys(const running_agent& at, const std::string& name, const std::vector<std::string>& ids) {
  tool::control::client events{at.socket()};
  (void)events.request({{"op", "watch"}, {"kinds", {"member"}}}, 5s);
  while (keys_of(at, name) != json(ids)) (void)events.receive(artillery::clock::now() + 20s);
}

/// Waits until `at` lists a member in this state.
void await_state(const running_agent& at, const std::string& name, const std::string& state) {
  tool::control::client events{at.socket()};
  (void)events.request({{"op", "watch"}, {"kinds", {"member"}}}, 5s);
  const auto is_reached = [&] {
    const json members = json::parse(at.command({"members", "--all", "-o", "json"}).out);
    return std::any_of(members.begin(), members.end(),
                       [&](const json& one) { return one.at("name") == name && one.at("state") == state; });
  };
  while (!is_reached()) (void)events.receive(artillery::clock::now() + 20s);
}

/// Two agents with the key `old_key`, each with a key file of its own, and a file with the next key.
struct two_agents {
  two_agents() {
    await_keys(a, "b", {old_id});
    await_keys(b, "a", {old_id});
  }

  support::scratch_directory files;
  std::string key_a = key_file(files, "a.key", "01");
  std::string key_b = key_file(files, "b.key", "01");
  std::string next = key_file(files, "next.key", "02");
  std::string old_id = ids_in(files, key_a).front();
  std::string next_id = ids_in(files, next).front();
  /// Its own: an agent of another test may still contact a port that one of these gets.
  static inline const std::string name = "keys-" + std::to_string(::getpid());
  running_agent a{{"--name", "a", "--cluster", name, "--preset", "lan", "--key", key_a}};
  std::string seed = json::parse(a.ready()).at("membership");
  running_agent b{
      {"--name", "b", "--cluster", name, "--preset", "lan", "--key", key_b, "--seed", seed, "--dir", files.file("b")}};
};

}  // namespace

TEST_CASE("a new key file is readable by its owner only, and never printed", "[tool][key]") {
  const support::scratch_directory files;
  const std::string path = files.file("new.key");
  const finished made = tests::run_command(files, {"key", "generate", path});
  REQUIRE(made.code == 0);
  const std::string contents = tests::content_of(path);
  const std::string key = contents.substr(contents.find('\n') + 1, 44);
  struct stat about{};
  REQUIRE(::stat(path.c_str(), &about) == 0);
  CHECK((about.st_mode & 07777U) == 0600U);
  CHECK_THAT(made.out, Contains(ids_in(files, path).front()) && !Contains(key));
  CHECK_THAT(tests::run_command(files, {"key", "show", path}).out, !Contains(key));
  const finished again = tests::run_command(files, {"key", "generate", path});
  CHECK(again.code == 1);
  CHECK_THAT(again.err, Contains("exists already"));
  CHECK(tests::content_of(path) == contents);
}

TEST_CASE("an agent without a usable key file does not start, and says why", "[tool][key]") {
  const support::scratch_directory files;
  const finished missing = tests::run_command(files, {"agent", "--key", files.file("none")});
  CHECK(missing.code == 1);
  CHECK_THAT(missing.err, Contains(files.file("none")) && Contains("artillery key generate"));
  const std::string open = key_file(files, "open.key", "01");
  ::chmod(open.c_str(), 0644);
  CHECK_THAT(tests::run_command(files, {"discover", "--once", "--key", open}).err, Contains("chmod 600 " + open));
}

TEST_CASE("the key of a cluster is replaced while its agents run", "[tool][key]") {
  two_agents cluster;
  const auto& [files, key_a, key_b, next, old_id, next_id, a, seed, b] = cluster;
  CHECK_THAT(a.command({"key", "use", next_id}).err, Contains("does not have the key " + next_id));

  CHECK(a.command({"key", "install", next}).code == 0);
  const finished early = a.command({"key", "use", next_id});
  CHECK(early.code == 1);
  CHECK_THAT(early.err, Contains("- b (") && Contains("artillery key install"));
  CHECK_THAT(a.command({"key", "list"}).out, Contains(next_id));

  for (int i = 0; i < 2; ++i) CHECK(b.command({"key", "install", next}).code == 0);
  await_keys(a, "b", {old_id, next_id});
  for (int i = 0; i < 2; ++i) CHECK(a.command({"key", "use", next_id}).code == 0);
  await_keys(a, "b", {next_id, old_id});
  CHECK_THAT(b.command({"key", "retire", next_id}).err, Contains("is in use"));

  CHECK_THAT(a.command({"key", "retire", old_id}).out, Contains("does not accept the key " + old_id));
  const finished again = a.command({"key", "retire", old_id});
  CHECK(again.code == 0);
  CHECK_THAT(again.out, Contains("does not have the key " + old_id));
  CHECK(b.command({"key", "retire", old_id}).code == 0);
  await_keys(a, "b", {next_id});
  CHECK(ids_in(files, key_a) == std::vector{next_id});
  CHECK(ids_in(files, key_b) == std::vector{next_id});
}

TEST_CASE("a member that was down while the key changed follows when it returns", "[tool][key]") {
  two_agents cluster;
  for (const running_agent* one : {&cluster.a, &cluster.b})
    REQUIRE(one->command({"key", "install", cluster.next}).code == 0);
  await_keys(cluster.a, "b", {cluster.old_id, cluster.next_id});
  cluster.b.process().signal(SIGKILL);
  (void)cluster.b.process().wait();
  await_state(cluster.a, "b", "failed");
  REQUIRE(cluster.a.command({"key", "use", cluster.next_id}).code == 0);
  const finished early = cluster.a.command({"key", "retire", cluster.old_id});
  CHECK(early.code == 1);
  CHECK_THAT(early.err, Contains("- b (") && Contains("is down") && Contains("artillery forget b"));
  CHECK_THAT(cluster.a.command({"key", "list"}).out, Contains("b (down)"));

  cluster.b.start_again();
  await_keys(cluster.a, "b", {cluster.next_id, cluster.old_id});
  CHECK(cluster.a.command({"key", "retire", cluster.old_id}).code == 0);
}

TEST_CASE("a member that left does not block the change of a key, and a failed client causes a warning",
          "[tool][key]") {
  two_agents cluster;
  const std::string key_c = key_file(cluster.files, "c.key", "01");
  running_agent c{{"--name", "c", "--cluster", two_agents::name, "--preset", "lan", "--key", key_c, "--seed",
                   cluster.seed, "--expect", "0"}};
  await_state(cluster.a, "c", "alive");
  REQUIRE(cluster.a.command({"key", "install", cluster.next}).code == 0);
  c.process().signal(SIGKILL);
  REQUIRE(cluster.b.command({"leave"}).code == 0);
  await_state(cluster.a, "b", "left");
  await_state(cluster.a, "c", "failed");
  const finished used = cluster.a.command({"key", "use", cluster.next_id});
  CAPTURE(used.err);
  CHECK(used.code == 0);
  CHECK_THAT(cluster.a.command({"key", "list"}).out, !Contains("down"));
  CHECK_THAT(used.err, Contains("locks out these members: c (") && !Contains("b ("));
  const finished retired = cluster.a.command({"key", "retire", cluster.old_id, "-o", "json"});
  CHECK(retired.code == 0);
  CHECK(json::parse(retired.out).at("locked_out").at(0).at("name") == "c");
}

TEST_CASE("a member that returned as another node does not block the change of a key", "[tool][key]") {
  two_agents cluster;
  const std::string key_c = key_file(cluster.files, "c.key", "01");
  running_agent c{
      {"--name", "c", "--cluster", two_agents::name, "--preset", "lan", "--key", key_c, "--seed", cluster.seed}};
  await_keys(cluster.a, "c", {cluster.old_id});
  REQUIRE(c.command({"leave"}).code == 0);
  (void)c.process().wait();
  c.start_again();
  for (const running_agent* one : {&cluster.a, &cluster.b, &c})
    REQUIRE(one->command({"key", "install", cluster.next}).code == 0);
  await_keys(cluster.a, "b", {cluster.old_id, cluster.next_id});
  await_keys(cluster.a, "c", {cluster.old_id, cluster.next_id});
  CHECK(cluster.a.command({"key", "use", cluster.next_id}).code == 0);
}

TEST_CASE("a stolen machine is locked out although its agent is a member", "[tool][key]") {
  const two_agents cluster;
  REQUIRE(cluster.a.command({"key", "install", cluster.next}).code == 0);
  CHECK(cluster.a.command({"key", "use", cluster.next_id}).code == 1);
  CHECK(cluster.a.command({"key", "use", cluster.next_id, "--force"}).code == 0);
  CHECK(cluster.a.command({"key", "retire", cluster.old_id}).code == 1);
  CHECK(cluster.a.command({"key", "retire", cluster.old_id, "--force"}).code == 0);
  CHECK(ids_in(cluster.files, cluster.key_a) == std::vector{cluster.next_id});
}

TEST_CASE("the list of keys names a key file that cannot be written, and succeeds", "[tool][key]") {
  const support::scratch_directory files;
  std::filesystem::create_directory(files.file("keys"));
  const std::string path = key_file(files, "keys/a.key", "01");
  const std::string next = key_file(files, "next.key", "02");
  const running_agent agent{{"--key", path}};
  std::filesystem::remove_all(files.file("keys"));
  CHECK(agent.command({"key", "install", next}).code == 1);
  const finished listed = agent.command({"key", "list"});
  CHECK(listed.code == 0);
  CHECK_THAT(listed.out, Contains("USED BY"));
  CHECK_THAT(listed.err, Contains(path + " could not be changed"));
}

TEST_CASE("an agent without a key says how to get one", "[tool][key]") {
  const running_agent agent;
  const finished refused = agent.command({"key", "list"});
  CHECK(refused.code == 1);
  CHECK_THAT(refused.err, Contains("artillery key generate") && Contains("--key FILE"));
}
