#include <linux/magic.h>
#include <sys/statfs.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <fstream>
#include <iterator>
#include <sstream>
#include <string>
#include <vector>

#include "catch.hpp"
#include "nlohmann/json.hpp"
#include "tool/chain_of_three.hpp"
#include "tool/processes.hpp"

// Tests `artillery bench` with real agents.

namespace tests {
namespace {

nlohmann::json status_at(const running_agent& agent) {
  return nlohmann::json::parse(agent.command({"status", "-o", "json"}).out);
}

/// A benchmark that runs until something ends it. The constructor waits until it measures.
class endless_bench {
public:
  endless_bench(const running_agent& at, const std::string& timeout)
      : at_{at},
        process_{{ARTILLERY_COMMAND, "bench", "--socket", at.socket(), "--workload=a", "--objects=10", "--clients=2",
                  "--duration=1h", "--read-at=tail", "--timeout", timeout, "-o", "jsonl"},
                 at.scratch().file("bench")} {
    await_writes();
  }

  /// Waits until the chain has committed more writes than can have been under way.
  void await_writes() const {
    const auto committed = [this] { return status_at(at_).at("replica").at("commit").get<std::uint64_t>(); };
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{30};
    for (const std::uint64_t before = committed(); committed() < before + 500;)
      REQUIRE(std::chrono::steady_clock::now() < deadline);
  }
  void interrupt() const { process_.signal(SIGINT); }
  [[nodiscard]] finished result() {
    return {process_.wait(), next_line(process_), content_of(at_.scratch().file("bench"))};
  }

private:
  const running_agent& at_;
  demo::child process_;
};

}  // namespace

TEST_CASE("a benchmark reports percentiles, can be repeated, and leaves the chain's objects as they were",
          "[tool][bench]") {
  const chain_of_three chain;
  const finished first = chain.a.command({"bench", "--workload", "read=20,update=20,insert=20,read-update=20,scan=20",
                                          "--objects", "50", "--duration", "200ms", "-o", "json"});
  INFO(first.err);
  REQUIRE(first.code == 0);
  const auto summary = nlohmann::json::parse(first.out);
  CHECK(summary.at("ended_early").is_null());
  CHECK(summary.at("absent") == 0);
  const auto& all = summary.at("parts").at(0).at("operations").back();
  CHECK(all.at("p50_us") > 0);
  CHECK(all.at("p50_us") <= all.at("p99_us"));
  CHECK(all.at("p99_us") <= all.at("max_us"));

  const std::string line = summary.at("command");
  std::istringstream words{line.substr(line.find("bench"))};
  const finished second =
      chain.b.command({std::istream_iterator<std::string>{words}, std::istream_iterator<std::string>{}});
  CHECK_THAT(second.out, Catch::Contains("99.9 %") && Catch::Contains("\nread-update ") && Catch::Contains(line));

  CHECK_THAT(second.out, Catch::Contains("\nscan "));

  const finished backup = chain.a.command({"backup", chain.a.scratch().file("backup"), "-o", "json"});
  CHECK(nlohmann::json::parse(backup.out).at("objects") == 1);
}

TEST_CASE("a benchmark runs a workload file at several rates, and erases its objects", "[tool][bench]") {
  const running_agent agent;
  REQUIRE(agent.command({"status", "--wait"}).code == 0);
  const std::string file = agent.scratch().file("workload");
  std::ofstream{file} << "recordcount=20\noperationcount=5\ninsertproportion=1\nscanproportion=1\njdbc.driver=x\n";
  const finished ended = agent.command({"bench", "-p", "operationcount=40", "-P", file, "--rate", "1000,2000",
                                        "--warmup", "10ms", "--label", "<one>", "--progress", "-o", "json"});
  CHECK_THAT(ended.err, Catch::Contains("ignored: jdbc.driver") && Catch::Contains("measuring at 2000/s"));
  REQUIRE(ended.code == 0);
  const auto summary = nlohmann::json::parse(ended.out);
  CHECK(summary.at("absent") == 0);
  CHECK(summary.at("measurements").at(0).at("count") == 40);
  CHECK(summary.at("measurements").at(1).at("count") == 40);
  const auto& row = summary.at("benchmarks").at(1);
  CHECK(row.at("system") == "<one>");
  CHECK(row.at("offered_rate") == 2000);
  CHECK_THAT(row.at("guarantees").get<std::string>(),
             Catch::Contains("the only replica") && Catch::Contains("linearizable"));
  const finished backup = agent.command({"backup", agent.scratch().file("backup"), "-o", "json"});
  CHECK(nlohmann::json::parse(backup.out).at("objects") == 0);
}

TEST_CASE("a benchmark goes on when the tail fails, and reports each view of the chain apart", "[tool][bench]") {
  chain_of_three chain;
  const auto is_tail = [](const running_agent& one) { return status_at(one).at("chain").at("role") == "tail"; };
  running_agent& tail = is_tail(chain.a) ? chain.a : is_tail(chain.b) ? chain.b : chain.c;
  endless_bench load{&tail == &chain.a ? chain.b : chain.a, "30s"};
  tail.process().signal(SIGKILL);
  load.await_writes();
  load.interrupt();
  const finished ended = load.result();
  CHECK(ended.code == 1);
  const auto summary = nlohmann::json::parse(ended.out);
  CHECK(summary.at("ended_early") == "interrupted");
  const auto& parts = summary.at("parts");
  CHECK(parts.at(0).at("replicas") == 3);
  CHECK(parts.at(1).at("from_s") == parts.at(0).at("until_s"));
  CHECK(parts.back().at("replicas") == 2);
}

TEST_CASE("a benchmark whose chain stops reports what it has measured, and which objects remain", "[tool][bench]") {
  running_agent agent;
  REQUIRE(agent.command({"status", "--wait"}).code == 0);
  endless_bench load{agent, "2s"};
  agent.process().signal(SIGKILL);
  const finished ended = load.result();
  CHECK(ended.code == 1);
  CHECK_THAT(ended.err, Catch::Contains("did not complete an operation within 2s") && Catch::Contains("/9 may remain"));
  CHECK(nlohmann::json::parse(ended.out).at("parts").at(0).at("operations").back().at("count") > 400);
}

TEST_CASE("a benchmark warns if the agent's data is on a tmpfs, and so does its report", "[tool][bench]") {
  struct statfs about{};
  if (::statfs("/dev/shm", &about) != 0 || about.f_type != TMPFS_MAGIC || ::access("/dev/shm", W_OK) != 0) {
    WARN("skipped: this machine has no writable tmpfs at /dev/shm");
    return;
  }
  const support::scratch_directory in_memory{"/dev/shm"};
  const running_agent agent{{"--dir", in_memory.file("data")}};
  REQUIRE(agent.command({"status", "--wait"}).code == 0);
  const finished ended = agent.command({"bench", "--objects=1", "--clients=1", "--operations=1", "-o", "json"});
  REQUIRE(ended.code == 0);
  CHECK_THAT(ended.err, Catch::Contains("warning: the agent's data is on a tmpfs"));
  CHECK_THAT(ended.out, !Catch::Contains("after fsync"));
  const std::string file = agent.scratch().file("result.json");
  std::ofstream{file} << ended.out;
  CHECK_THAT(run_command(agent.scratch(), {"bench", "report", file}).err, Catch::Contains("no write was durable"));
}

TEST_CASE("a benchmark that cannot run says why", "[tool][bench]") {
  const running_agent waiting{{"--expect", "3"}};
  CHECK_THAT(waiting.command({"bench"}).err, Catch::Contains("no chain yet"));
  CHECK(waiting.command({"bench", "--workload", "read=99"}).code == 2);
  const running_agent small{{"--value-size-max", "1K"}};
  REQUIRE(small.command({"status", "--wait"}).code == 0);
  CHECK_THAT(small.command({"bench", "--value-size", "2K"}).err, Catch::Contains("lower --value-size"));
}

}  // namespace tests
