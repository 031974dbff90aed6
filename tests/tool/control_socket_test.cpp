#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <asio/io_context.hpp>
#include <asio/local/stream_protocol.hpp>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <future>
#include <optional>
#include <string>
#include <vector>

#include "admin/control/listener.hpp"
#include "admin/open_error.hpp"
#include "catch.hpp"
#include "control/client.hpp"
#include "control/protocol.hpp"
#include "control/socket_path.hpp"
#include "exit_code.hpp"
#include "support/scratch_directory.hpp"

namespace {

using tool::control::listener;

template <class Action>
std::optional<tool::failure> failure_of(Action action) {
  try {
    action();
  } catch (const tool::failure& failed) {
    return failed;
  } catch (const artillery::admin::open_error& failed) {
    return tool::failure{tool::exit_code::failed, failed.what()};
  }
  return std::nullopt;
}

unsigned mode_of(const std::string& path) {
  struct stat found{};
  REQUIRE(::stat(path.c_str(), &found) == 0);
  return found.st_mode & 0777U;
}

}  // namespace

TEST_CASE("the control socket is accessible only to its owner, and removed with its listener", "[tool][control]") {
  support::scratch_directory scratch;
  const std::string path = scratch.file("s.sock");
  {
    listener open{path};
    CHECK(mode_of(path) == 0600);
    CHECK_NOTHROW(tool::control::client{path});
  }
  CHECK_FALSE(std::filesystem::exists(path));
  CHECK_FALSE(std::filesystem::exists(path + ".lock"));
}

TEST_CASE("a second listener on the same socket fails, and the error names the pid of the first", "[tool][control]") {
  support::scratch_directory scratch;
  const std::string path = scratch.file("s.sock");
  listener first{path};
  const auto failed = failure_of([&] { listener second{path}; });
  REQUIRE(failed);
  CHECK(failed->code() == tool::exit_code::failed);
  CHECK_THAT(failed->what(), Catch::Contains("already running"));
  CHECK_THAT(failed->what(), Catch::Contains("pid " + std::to_string(::getpid())));
  CHECK_NOTHROW(tool::control::client{path});
}

TEST_CASE("the stale socket and lock file of a killed agent are replaced", "[tool][control]") {
  support::scratch_directory scratch;
  const std::string path = scratch.file("s.sock");
  {
    support::file_descriptor dead{::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    const sockaddr_un address = tool::control::address_of(path);
    REQUIRE(::bind(dead.number(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
  }
  std::ofstream{path + ".lock"} << "1";
  REQUIRE(std::filesystem::exists(path));
  listener next{path};
  CHECK_NOTHROW(tool::control::client{path});
}

TEST_CASE("a listener does not replace a file that is not a socket", "[tool][control]") {
  support::scratch_directory scratch;
  const std::string path = scratch.file("precious");
  std::ofstream{path} << "data";
  const auto failed = failure_of([&] { listener open{path}; });
  REQUIRE(failed);
  CHECK_THAT(failed->what(), Catch::Contains("is not a socket"));
  CHECK(std::filesystem::file_size(path) == 4);
  CHECK_FALSE(std::filesystem::exists(path + ".lock"));
}

TEST_CASE("a listener does not replace a socket on which another program listens", "[tool][control]") {
  support::scratch_directory scratch;
  const std::string path = scratch.file("s.sock");
  support::file_descriptor other{::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  const sockaddr_un address = tool::control::address_of(path);
  REQUIRE(::bind(other.number(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
  REQUIRE(::listen(other.number(), 1) == 0);
  const auto failed = failure_of([&] { listener open{path}; });
  REQUIRE(failed);
  CHECK_THAT(failed->what(), Catch::Contains("another program listens"));
  CHECK(std::filesystem::exists(path));
}

TEST_CASE("a socket path that is too long is rejected with the allowed length", "[tool][control]") {
  const auto failed = failure_of([] { tool::control::require_bindable("/tmp/" + std::string(120, 'x')); });
  REQUIRE(failed);
  CHECK(failed->code() == tool::exit_code::wrong_use);
  CHECK_THAT(failed->what(), Catch::Contains("--socket"));
  CHECK_THAT(failed->what(), Catch::Contains("1 to 107"));
}

TEST_CASE("a socket path in a missing directory is rejected", "[tool][control]") {
  support::scratch_directory scratch;
  const auto failed = failure_of([&] { listener open{scratch.file("nowhere/s.sock")}; });
  REQUIRE(failed);
  CHECK_THAT(failed->what(), Catch::Contains("No such file or directory"));
}

TEST_CASE("connecting without a running agent fails with a list of the other agents", "[tool][control]") {
  support::scratch_directory scratch;
  auto failed = failure_of([&] { tool::control::client{scratch.file("a.sock")}; });
  REQUIRE(failed);
  CHECK(failed->code() == tool::exit_code::unreachable);
  CHECK_THAT(failed->what(), Catch::Contains("no agent is running there"));
  listener other{scratch.file("b.sock")};
  failed = failure_of([&] { tool::control::client{scratch.file("a.sock")}; });
  REQUIRE(failed);
  CHECK_THAT(failed->what(), Catch::Contains("b.sock"));
}

TEST_CASE("the sockets that killed agents left behind are not listed as other agents", "[tool][control]") {
  support::scratch_directory scratch;
  asio::io_context io;
  for (const char* name : {"a.sock", "b.sock"}) {
    const asio::local::stream_protocol::endpoint path{scratch.file(name)};
    asio::local::stream_protocol::socket{io, path};  // binds it, and leaves the file
  }
  const auto failed = failure_of([&] { tool::control::client{scratch.file("a.sock")}; });
  REQUIRE(failed);
  CHECK_THAT(failed->what(), Catch::Contains("no agent is running there") && !Catch::Contains("other agents"));
}

TEST_CASE("a write whose agent ends before it answers has an unknown outcome", "[tool][control]") {
  support::scratch_directory scratch;
  const std::string operation = GENERATE("put", "txn", "get");
  auto ending = std::make_optional<listener>(scratch.file("s.sock"));
  tool::control::client client{scratch.file("s.sock")};
  ending.reset();
  const auto failed = failure_of([&] { (void)client.request({{"op", operation}}, std::chrono::seconds{5}); });
  REQUIRE(failed);
  CHECK(failed->code() == (operation == "get" ? tool::exit_code::unreachable : tool::exit_code::outcome_unknown));
}

TEST_CASE("a request to an agent that does not answer times out", "[tool][control]") {
  support::scratch_directory scratch;
  listener silent{scratch.file("s.sock")};
  tool::control::client client{scratch.file("s.sock")};
  const auto failed = failure_of([&] { (void)client.receive(artillery::clock::now() + std::chrono::milliseconds{5}); });
  REQUIRE(failed);
  CHECK(failed->code() == tool::exit_code::timed_out);
}

TEST_CASE("a command waits while the agent has too many new connections", "[tool][control]") {
  support::scratch_directory scratch;
  const std::string path = scratch.file("busy.sock");
  asio::io_context context;
  asio::local::stream_protocol::acceptor agent{context};
  agent.open();
  agent.bind(path);
  agent.listen(0);
  std::vector<asio::local::stream_protocol::socket> earlier;
  // Newer versions of Asio report success for a connection that a full backlog refused.
  const asio::local::stream_protocol::endpoint address{path};
  for (int result = 0; result == 0;) {
    auto& next = earlier.emplace_back(context);
    next.open();
    next.non_blocking(true);
    result = ::connect(next.native_handle(), address.data(), static_cast<socklen_t>(address.size()));
  }
  const int refusal = errno;
  REQUIRE(refusal == EAGAIN);
  auto connected = std::async(std::launch::async, [&] { tool::control::client{path}; });
  for (std::size_t i = 0; i < earlier.size(); ++i) agent.accept();
  CHECK_NOTHROW(connected.get());
}

TEST_CASE("different cluster and agent names never share a socket file name", "[tool][control]") {
  using tool::control::socket_file_name;
  CHECK(socket_file_name("local-me", "a") == "a@local-me.sock");
  CHECK(socket_file_name("b@c", "a") == "a@b%40c.sock");
  CHECK(socket_file_name("c", "a@b") == "a%40b@c.sock");
  CHECK(socket_file_name("../x", "/") == "%2F@%2E.%2Fx.sock");
}

TEST_CASE("a hash replaces only those names that do not fit into a socket path", "[tool][control]") {
  using tool::control::socket_path_in;
  const std::string name(64, 'x');
  CHECK(socket_path_in("/d", std::string(34, 'c'), name).size() == 107);
  CHECK(socket_path_in("/d", std::string(35, 'c'), name) == "/d/5512337723140817044.sock");
}

TEST_CASE("the default socket directory must be private to its owner, and not a symbolic link", "[tool][control]") {
  support::scratch_directory scratch;
  const char* before = std::getenv("XDG_RUNTIME_DIR");
  const std::optional<std::string> kept = before == nullptr ? std::nullopt : std::optional<std::string>{before};
  ::setenv("XDG_RUNTIME_DIR", scratch.file("").c_str(), 1);
  const std::string directory = tool::control::default_directory();
  CHECK_NOTHROW(tool::control::make_default_directory());
  CHECK(mode_of(directory) == 0700);
  ::chmod(directory.c_str(), 0755);
  const auto open_to_all = failure_of([] { tool::control::make_default_directory(); });
  std::filesystem::remove(directory);
  std::filesystem::create_directory_symlink("/tmp", directory);
  const auto a_link = failure_of([] { tool::control::make_default_directory(); });
  kept ? ::setenv("XDG_RUNTIME_DIR", kept->c_str(), 1) : ::unsetenv("XDG_RUNTIME_DIR");
  REQUIRE(open_to_all);
  CHECK_THAT(open_to_all->what(), Catch::Contains("is accessible to other users"));
  REQUIRE(a_link);
  CHECK_THAT(a_link->what(), Catch::Contains("is not a directory"));
}
