#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include <array>
#include <asio/io_context.hpp>
#include <asio/ip/udp.hpp>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "artillery/clock.hpp"
#include "catch.hpp"
#include "net/own_port.hpp"
#include "nlohmann/json.hpp"
#include "support/file_descriptor.hpp"
#include "tool/processes.hpp"

// Tests the commands that need no agent: discover, announce and seek.

using nlohmann::json;
using tests::finished;
using tests::next_line;

namespace {

/// Commands that use discovery on loopback, with a port of their own.
class lone_network {
public:
  /// Runs a command to its end. Words after "--" stay at the end.
  [[nodiscard]] finished run(const std::vector<std::string>& words) const {
    return tests::run_command(scratch_, with_options(words));
  }
  /// The whole command line of a process that goes on.
  [[nodiscard]] std::vector<std::string> line(const std::vector<std::string>& words) const {
    std::vector<std::string> all = with_options(words);
    all.insert(all.begin(), ARTILLERY_COMMAND);
    return all;
  }
  [[nodiscard]] std::string file(const std::string& name) const { return scratch_.file(name); }

private:
  [[nodiscard]] std::vector<std::string> with_options(std::vector<std::string> words) const {
    words.insert(words.begin() + 1, {"--interface", "lo", "--discovery-port", port_});
    return words;
  }

  support::scratch_directory scratch_;
  std::string port_ = std::to_string(tests::own_port());
};

/// The same command line, with standard error in standard output.
std::vector<std::string> with_remarks(const std::vector<std::string>& line) {
  std::vector<std::string> all{"/bin/sh", "-c", R"(exec "$@" 2>&1)", "sh"};
  all.insert(all.end(), line.begin(), line.end());
  return all;
}

/// A terminal that a process writes to.
class terminal {
public:
  terminal() {
    REQUIRE(::grantpt(screen_.number()) == 0);
    REQUIRE(::unlockpt(screen_.number()) == 0);
    path_ = ::ptsname(screen_.number());
    // As long as this end is open, the screen can be read before the process has begun.
    kept_ = support::file_descriptor{::open(path_.c_str(), O_RDWR | O_NOCTTY | O_CLOEXEC)};
  }
  /// The same command line, with its output on this terminal.
  [[nodiscard]] std::vector<std::string> line(const std::vector<std::string>& words) const {
    std::vector<std::string> all{"/bin/sh", "-c", R"(exec "$@" >"$0")", path_};
    all.insert(all.end(), words.begin(), words.end());
    return all;
  }
  /// Waits until this text is written.
  [[nodiscard]] bool shows(const std::string& wanted) const {
    const auto deadline = artillery::clock::now() + std::chrono::seconds{20};
    std::string seen;
    while (seen.find(wanted) == std::string::npos) {
      std::array<char, 4096> piece;
      pollfd one{screen_.number(), POLLIN, 0};
      if (artillery::clock::now() > deadline || ::poll(&one, 1, 10'000) != 1) return false;
      const ssize_t size = ::read(screen_.number(), piece.data(), piece.size());
      if (size <= 0) return false;
      seen.append(piece.data(), static_cast<std::size_t>(size));
    }
    return true;
  }

private:
  support::file_descriptor screen_{::posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC)};
  support::file_descriptor kept_;
  std::string path_;
};

}  // namespace

TEST_CASE("on a terminal, discover shows a table that updates itself", "[tool][discovery]") {
  const lone_network net;
  const terminal screen;
  demo::child discover{screen.line(net.line({"discover"})), net.file("log")};
  CHECK(screen.shows("0 services in the cluster 'default'"));
  demo::child announce{net.line({"announce", "printer", "--port", "631", "--name", "third floor"}), net.file("log")};
  CHECK(screen.shows("1 service in the cluster 'default'"));
  CHECK(screen.shows("printer  third floor  127.0.0.1:631"));
  announce.signal(SIGTERM);
  CHECK(screen.shows("0 services"));
}

TEST_CASE("an announced service is listed and sought, and lost when the command is interrupted", "[tool][discovery]") {
  const lone_network net;
  demo::child announce{net.line({"announce", "printer", "--port", "631", "--name", "Third.floor, ä", "--txt",
                                 "color=yes", "--load", "7", "-o", "jsonl"}),
                       net.file("log")};
  const json announced = json::parse(next_line(announce));
  CHECK(announced.at("event") == "announced");

  const finished once = net.run({"discover", "printer", "--once", "--count", "1", "--timeout", "20s", "-o", "json"});
  REQUIRE(once.code == 0);
  const json listed = json::parse(once.out);
  REQUIRE(listed.size() == 1);
  CHECK(listed[0].at("instance") == announced.at("instance"));
  CHECK(listed[0].at("name") == "Third.floor, ä");
  CHECK(listed[0].at("txt") == json{{"color", "yes"}});
  CHECK(net.run({"seek", "printer"}).out == "127.0.0.1:631\n");
  CHECK(json::parse(net.run({"seek", "printer", "-o", "json"}).out).at("load") == 7);

  demo::child discover{net.line({"discover", "-o", "jsonl"}), net.file("log")};
  CHECK(json::parse(next_line(discover)).at("event") == "service_found");
  announce.signal(SIGTERM);
  const json lost = json::parse(next_line(discover));
  CHECK(lost.at("event") == "service_lost");
  CHECK(lost.at("reason") == "goodbye");
  CHECK(announce.wait() == 0);
}

TEST_CASE("control characters in a service cannot reach the terminal", "[tool][discovery]") {
  const lone_network net;
  const std::string name = std::string{"a\xc2\x9b"} + "31m";
  demo::child announce{
      net.line({"announce", "db", "--address", "10.0.0.5:5432", "--name", name, "--txt", "note=\x1b[2J\n"}),
      net.file("log")};
  CHECK_THAT(next_line(announce), Catch::Contains("a\\xc2\\x9b31m (db) at 10.0.0.5:5432"));
  const finished table = net.run({"discover", "--once", "--count", "1", "--timeout", "20s"});
  CHECK_THAT(table.out, Catch::Contains("a\\xc2\\x9b31m"));
  CHECK_THAT(table.out, Catch::Contains("note=\\x1b[2J\\x0a"));
  const finished line = net.run({"discover", "--count", "1", "--timeout", "20s"});
  CHECK_THAT(line.out, Catch::Contains("a\\xc2\\x9b31m"));
}

TEST_CASE("without a service, discover --once and seek end with 4 and name the cluster", "[tool][discovery]") {
  const lone_network net;
  const finished once = net.run({"discover", "--once", "--timeout", "50ms", "--cluster", "shop", "-o", "json"});
  CHECK(once.code == 4);
  CHECK(json::parse(once.out) == json::array());
  CHECK_THAT(once.err, Catch::Contains("no service was found in the cluster 'shop'"));
  const finished seek = net.run({"seek", "db", "--timeout", "50ms"});
  CHECK(seek.code == 4);
  CHECK(seek.out.empty());
  CHECK_THAT(seek.err, Catch::Contains("no service of the type db answered within 50ms"));
  CHECK(net.run({"discover", "--timeout", "50ms"}).code == 0);
  CHECK(net.run({"discover", "--count", "1", "--timeout", "50ms"}).code == 4);
}

TEST_CASE("an unknown network interface is named, with those that exist", "[tool][discovery]") {
  const support::scratch_directory scratch;
  const std::string port = std::to_string(tests::own_port());
  demo::child seek{with_remarks({ARTILLERY_COMMAND, "seek", "db", "--interface", "no-such0", "--port", port}),
                   scratch.file("log")};
  CHECK_THAT(next_line(seek), Catch::Contains("there is no network interface 'no-such0' (there are lo"));
}

TEST_CASE("a port that another program does not share is an error with a remedy", "[tool][discovery]") {
  const support::scratch_directory scratch;
  asio::io_context context;
  const asio::ip::udp::socket exclusive{context, {asio::ip::udp::v4(), 0}};
  const std::string port = std::to_string(exclusive.local_endpoint().port());
  for (const char* command : {"seek", "discover"}) {
    const finished refused = tests::run_command(scratch, {command, "db", "--interface", "lo", "--port", port});
    CHECK(refused.code == 1);
    CHECK_THAT(refused.err, Catch::Contains("choose another port on all hosts (--discovery-port)"));
  }
}

TEST_CASE("discover ends when its reader has ended, also without another event", "[tool][discovery]") {
  const lone_network net;
  demo::child announce{net.line({"announce", "db", "--port", "5432"}), net.file("log")};
  (void)next_line(announce);
  std::vector<std::string> pipe{"/bin/sh", "-c", R"({ timeout 20 "$@"; echo "ended: $?" >&2; } | head -n 1)", "sh"};
  const auto line = net.line({"discover"});
  pipe.insert(pipe.end(), line.begin(), line.end());
  demo::child shell{pipe, net.file("shell")};
  CHECK_THAT(next_line(shell), Catch::Contains("service_found"));
  CHECK(shell.wait() == 0);
  CHECK(tests::content_of(net.file("shell")) == "ended: 0\n");
}

TEST_CASE("a remote link without the provider that uses it is refused", "[tool][discovery]") {
  const lone_network net;
  const finished refused = net.run({"seek", "db", "--provider", "mdns", "--remote-link", "10.0.0.1"});
  CHECK(refused.code == 2);
  CHECK_THAT(refused.err, Catch::Contains("--provider links"));
}

TEST_CASE("a service is announced while its program runs", "[tool][discovery]") {
  const lone_network net;
  std::vector<std::string> words{"announce", "web", "--port", "80", "--"};
  const auto seek = net.line({"seek", "web", "--timeout", "20s"});
  words.insert(words.end(), seek.begin(), seek.end());
  const finished found = net.run(words);
  CHECK(found.code == 0);
  CHECK(found.out == "127.0.0.1:80\n");
  CHECK(net.run({"seek", "web", "--timeout", "50ms"}).code == 4);
  CHECK(net.run({"announce", "web", "--port", "80", "--", "/bin/sh", "-c", "exit 7"}).code == 7);
  const finished missing = net.run({"announce", "web", "--port", "80", "--", "/no/such/program"});
  CHECK(missing.code == 127);
  CHECK_THAT(missing.err, Catch::Contains("cannot run '/no/such/program'"));
}

TEST_CASE("a second signal ends an announcement at once, although its program ignores the first", "[tool][discovery]") {
  const lone_network net;
  demo::child discover{net.line({"discover", "-o", "jsonl"}), net.file("log")};
  demo::child announce{net.line({"announce", "web", "--port", "80", "--", "/bin/sh", "-c",
                                 "trap '' TERM; echo ready; while :; do sleep 1; done"}),
                       net.file("log")};
  CHECK(next_line(announce) == "ready");
  CHECK(json::parse(next_line(discover)).at("event") == "service_found");
  announce.signal(SIGTERM);
  CHECK(json::parse(next_line(discover)).at("event") == "service_lost");
  announce.signal(SIGTERM);
  CHECK(announce.wait() == 1);
}

TEST_CASE("a shared directory connects commands that have no common network", "[tool][discovery]") {
  const lone_network net;
  const std::string path = net.file("shared");
  const std::string provider = "directory:" + path;
  demo::child early{with_remarks(net.line({"seek", "db", "--provider", provider})), net.file("log")};
  CHECK_THAT(next_line(early), Catch::Contains("cannot read the directory " + path));

  std::filesystem::create_directory(path);
  std::ofstream{path + "/damaged.services"} << "\xff\xff no service";
  std::ofstream{path + "/abandoned.services"} << "";
  std::filesystem::last_write_time(path + "/abandoned.services",
                                   std::filesystem::file_time_type::clock::now() - std::chrono::hours{48});
  demo::child announce{net.line({"announce", "db", "--port", "5432", "--provider", provider}), net.file("log")};
  (void)next_line(announce);
  const finished seek = net.run({"seek", "db", "--provider", provider, "--timeout", "20s"});
  CHECK(seek.code == 0);
  CHECK_THAT(seek.out, Catch::EndsWith(":5432\n"));
  CHECK(net.run({"seek", "db", "--timeout", "50ms"}).code == 4);  // not on the links

  announce.signal(SIGINT);
  CHECK(announce.wait() == 0);
  CHECK_FALSE(std::filesystem::exists(path + "/abandoned.services"));
  const std::filesystem::directory_iterator left{path};
  REQUIRE(left != std::filesystem::directory_iterator{});
  CHECK(left->path().filename() == "damaged.services");
  CHECK(std::next(left) == std::filesystem::directory_iterator{});
}
