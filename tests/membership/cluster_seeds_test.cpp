// Tests how a node finds its cluster by a host name, and again after a restart.
#include <unistd.h>

#include <asio/ip/tcp.hpp>
#include <filesystem>
#include <fstream>

#include "membership/io/member_snapshot.hpp"
#include "membership/io/named_seeds.hpp"
#include "running_cluster.hpp"
#include "support/scratch_directory.hpp"

using namespace running;

namespace {

std::string content(const std::string& path) {
  std::ifstream in{path, std::ios::binary};
  return {std::istreambuf_iterator<char>{in}, {}};
}

membership::config at_loopback(std::string name) {
  membership::config config = quick(std::move(name));
  config.bind = endpoint::v4(127, 0, 0, 1, 0);
  return config;
}

void await_listening(asio::io_context& context, const node& which) {
  REQUIRE(run_until(context, [&] { return !which.cluster.local_endpoint().none(); }));
}

}  // namespace

TEST_CASE("a seed may be given by name, before and after the start", "[membership][socket][seed_addresses]") {
  asio::io_context context;
  node first{context, at_loopback("first")};
  await_listening(context, first);
  const std::string name = "localhost:" + std::to_string(first.cluster.local_endpoint().port());
  membership::cluster early{context.get_executor(), at_loopback("early")};
  CHECK_FALSE(early.add_seed(name));
  CHECK(early.add_seed("no port:") == errc::invalid_argument);
  early.async_run([](std::error_code) {});
  node late{context, at_loopback("late")};
  await_listening(context, late);
  CHECK_FALSE(late.cluster.add_seed(name));
  CHECK(run_until(context, [&] { return first.count<membership::joined>() == 2; }));
}

TEST_CASE("a seed of a family that the node's socket does not reach is logged with the remedy",
          "[membership][socket][seed_addresses]") {
  asio::io_context context;
  std::string said;
  membership::config config = quick("a");
  config.log = [&](log_level, std::string_view, std::string_view text) { said += std::string{text} + "\n"; };
  node a{context, config};
  ready(context, a);
  a.cluster.add_seed(endpoint::v6({0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}, 9));
  REQUIRE(run_until(context, [&] { return said.find("bind the node to [::]") != std::string::npos; }));
}

TEST_CASE("a seed name that cannot be resolved is logged, and the node keeps running",
          "[membership][socket][seed_addresses]") {
  asio::io_context context;
  std::string said;
  membership::config config = at_loopback("lonely");
  config.log = [&](log_level, std::string_view, std::string_view text) { said += std::string{text} + "\n"; };
  node lonely{context, config};
  CHECK_FALSE(lonely.cluster.add_seed("nobody.invalid"));
  CHECK(run_until(context, [&] { return said.find("nobody.invalid") != std::string::npos; }, 30s));
  CHECK_FALSE(lonely.ended());
}

TEST_CASE("a seed name at whose address no node answers is logged", "[membership][socket][seed_addresses]") {
  asio::io_context context;
  asio::ip::tcp::acceptor unused{context, {asio::ip::address_v4::loopback(), 0}};
  const std::string name = "localhost:" + std::to_string(unused.local_endpoint().port());
  unused.close();
  std::string said;
  membership::config config = at_loopback("lonely");
  config.seed_retry = 10ms;
  config.log = [&](log_level, std::string_view, std::string_view text) { said += std::string{text} + "\n"; };
  node lonely{context, config};
  CHECK_FALSE(lonely.cluster.add_seed(name));
  CHECK(run_until(
      context, [&] { return said.find("no node answers at the seed localhost (") != std::string::npos; }, 30s));
}

TEST_CASE("a restarted node rejoins its cluster from the member snapshot of its last run",
          "[membership][socket][seed_addresses]") {
  asio::io_context context;
  const support::scratch_directory place;
  const std::string file = place.file("members");
  node first{context, at_loopback("first")};
  await_listening(context, first);
  membership::config config = at_loopback("second");
  config.id = {4, 2};
  config.snapshot = file;
  {
    node second{context, config};
    CHECK_FALSE(second.cluster.add_seed(first.cluster.local_endpoint()));
    REQUIRE(run_until(context, [&] { return second.count<membership::joined>() == 1; }));
    REQUIRE(run_until(context, [&] { return std::filesystem::exists(file); }));
  }
  CHECK(run_until(context, [&] { return first.count<membership::failed>() == 1; }));
  node again{context, config};
  CHECK(run_until(context, [&] { return again.count<membership::joined>() == 1; }));
  bool has_left = false;
  again.cluster.async_leave([&](std::error_code error) { has_left = !error; });
  CHECK(run_until(context, [&] { return has_left && !std::filesystem::exists(file); }));
}

TEST_CASE("a snapshot written by commit 27cdf93 can still be read", "[membership][seed_addresses]") {
  std::vector<endpoint> found;
  REQUIRE_FALSE(membership::read_snapshot(RELEASED_DATA "/27cdf93/data/member-snapshot", "kept", found));
  CHECK(found == std::vector<endpoint>{endpoint::v4(127, 0, 0, 1, 28102)});
}

TEST_CASE("an unusable snapshot is renamed with the suffix .unread, and the node starts without it",
          "[membership][socket][seed_addresses]") {
  asio::io_context context;
  const support::scratch_directory place;
  const std::string file = place.file("members");
  REQUIRE_FALSE(membership::write_snapshot(file, "default", {endpoint::v4(10, 0, 0, 1, 7946)}));
  std::string text = content(file);
  std::vector<endpoint> found;
  REQUIRE_FALSE(membership::read_snapshot(file, "default", found));
  CHECK(found == std::vector<endpoint>{endpoint::v4(10, 0, 0, 1, 7946)});
  std::error_code expected = errc::damaged_data;
  SECTION("truncated") {
    text.resize(text.size() / 2);
  }
  SECTION("edited") {
    text[text.find("10.0")] = '2';
  }
  SECTION("not a snapshot") {
    text = "hello\n";
  }
  SECTION("empty") {
    text.clear();
  }
  SECTION("of a newer version") {
    text.replace(text.find("members 1"), 9, "members 2");
    expected = errc::newer_format;
  }
  SECTION("of another cluster") {
    REQUIRE_FALSE(membership::write_snapshot(file, "elsewhere", {}));
    text = content(file);
    expected = errc::foreign_data;
  }
  std::ofstream{file, std::ios::binary | std::ios::trunc} << text;
  CHECK(membership::read_snapshot(file, "default", found) == expected);
  membership::config config = at_loopback("one");
  config.snapshot = file;
  node one{context, config};
  await_listening(context, one);
  CHECK(content(file + ".unread") == text);
  CHECK_FALSE(std::filesystem::exists(file));
}
