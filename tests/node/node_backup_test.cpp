// A new chain that begins with a backup of another one.
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <filesystem>
#include <string>
#include <vector>

#include "artillery/node/backup.hpp"
#include "catch.hpp"
#include "node/node_world.hpp"
#include "support/scratch_directory.hpp"

using namespace artillery;
using namespace node_world;

namespace {

/// Chains of nodes with directories. Each chain has a cluster of its own.
class backed_up_nodes {
public:
  watched& start(const std::string& cluster, const std::string& name, std::size_t expect) {
    node_config config = all.config(expect);
    config.cluster = cluster;
    config.name = name;
    config.directory = directory(name);
    return all.start(config);
  }
  std::vector<watched*> start(const std::string& cluster, const std::vector<std::string>& names) {
    std::vector<watched*> started;
    for (const std::string& name : names) started.push_back(&start(cluster, name, names.size()));
    return started;
  }
  replication::write_result put(watched& at, const std::string& key, const std::string& value) {
    const auto [error, written] = all.result_of<replication::write_result>(
        [&](auto done) { at.node->async_put(key, value, call_options{15s}, std::move(done)); });
    INFO(error.message());
    REQUIRE_FALSE(error);
    return written;
  }
  std::string read(watched& at, const std::string& key) {
    const auto [error, result] = all.result_of<replication::read_result>(
        [&](auto done) { at.node->async_read(key, replication::strong, call_options{15s}, std::move(done)); });
    INFO(error.message());
    REQUIRE_FALSE(error);
    return result.found() ? std::string{result.value->text()} : std::string{};
  }
  replication::backup_info back_up(watched& at, const std::string& name) {
    const auto [error, info] = all.result_of<replication::backup_info>(
        [&](auto done) { at.node->async_back_up(scratch_.file(name), std::move(done)); });
    INFO(error.message());
    REQUIRE_FALSE(error);
    return info;
  }
  replication::backup_result restore(const std::string& backup, const std::string& name) const {
    return restore_backup(scratch_.file(backup), directory(name));
  }
  [[nodiscard]] std::string directory(const std::string& name) const { return scratch_.file(name); }
  bool has(watched& one, replication::role role) {
    return all.until([&] { return one.node->status().replica.role == role; });
  }
  const chain_conflict* conflict(watched& one) {
    REQUIRE(all.until([&] { return one.last<chain_conflict>() != nullptr; }));
    return one.last<chain_conflict>();
  }

  world all;

private:
  support::scratch_directory scratch_;
};

std::atomic<bool> refuses_to_move_directories{false};

}  // namespace

/// Takes the place of the system's function, so that a test can have the file system of a container.
extern "C" int rename(const char* from, const char* to) noexcept {
  struct stat about{};
  if (refuses_to_move_directories && ::stat(from, &about) == 0 && S_ISDIR(about.st_mode)) {
    errno = EXDEV;
    return -1;
  }
  return static_cast<int>(::syscall(SYS_renameat, AT_FDCWD, from, AT_FDCWD, to));
}

TEST_CASE("three nodes found a new chain with the backup that one of them was restored from", "[node][backup]") {
  backed_up_nodes of;
  watched& old = of.start("old", "o", 1);
  for (int i = 0; i < 20; ++i) of.put(old, "k" + std::to_string(i), "v" + std::to_string(i));
  const replication::backup_info made = of.back_up(old, "backup");
  CHECK(made.objects == 20);
  const replication::write_result later = of.put(old, "k0", "later");

  const std::size_t copies = GENERATE(1U, 2U);  // a second one does no harm
  const std::vector<std::string> names{"a", "b", "c"};
  for (std::size_t i = 0; i < copies; ++i) {
    const replication::backup_result restored = of.restore("backup", names[2 - i]);
    INFO(restored.explanation);
    REQUIRE_FALSE(restored.error);
    CHECK(restored.info == made);
  }
  std::vector<watched*> three = of.start("new", names);
  for (int i = 0; i < 20; ++i) CHECK(of.read(*three[0], "k" + std::to_string(i)) == "v" + std::to_string(i));
  CHECK(of.put(*three[1], "k0", "new").version > later.version);
  REQUIRE(of.all.until([&] {
    const auto chain = three[0]->node->chain();
    return chain && chain->replicas.size() == 3 && chain->storage == replication::storage_mode::disk;
  }));
  CHECK(three[0]->node->chain()->voters.size() == 3);
  for (watched* each : three) CHECK(of.read(*each, "k0") == "new");
  // No version that the old chain assigned after the backup exists here.
  const auto [error, swapped] = of.all.result_of<replication::write_result>([&](auto done) {
    three[0]->node->async_compare_and_swap("k0", later.version, "x", call_options{15s}, std::move(done));
  });
  REQUIRE_FALSE(error);
  CHECK_FALSE(swapped.applied);
}

TEST_CASE("a node that is a chain of its own begins with the backup that it was restored from", "[node][backup]") {
  backed_up_nodes of;
  watched& old = of.start("old", "o", 1);
  const replication::write_result first = of.put(old, "k", "v");
  of.back_up(old, "backup");
  REQUIRE_FALSE(of.restore("backup", "a").error);
  watched& one = of.start("new", "a", 1);
  CHECK(of.read(one, "k") == "v");
  CHECK(of.put(one, "k", "w").version > first.version);
}

TEST_CASE("a backup that was restored into the image of a container founds a chain there", "[node][backup]") {
  backed_up_nodes of;
  watched& old = of.start("old", "o", 1);
  of.put(old, "k", "v");
  of.back_up(old, "backup");
  REQUIRE_FALSE(of.restore("backup", "a").error);
  refuses_to_move_directories = true;
  watched& one = of.start("new", "a", 1);
  CHECK(of.read(one, "k") == "v");
  refuses_to_move_directories = false;
  CHECK_FALSE(std::filesystem::exists(of.directory("a") + "/restored"));
}

TEST_CASE("a backup is not restored over the data of a node, and a damaged one changes nothing", "[node][backup]") {
  backed_up_nodes of;
  watched& old = of.start("old", "o", 1);
  of.put(old, "k", "v");
  of.back_up(old, "backup");
  const replication::backup_result used = of.restore("backup", "o");
  CHECK(used.error == errc::directory_in_use);
  CHECK(used.explanation.find("nothing was changed") != std::string::npos);
  CHECK(of.read(old, "k") == "v");

  std::filesystem::copy_file(of.directory("backup"), of.directory("cut"));
  std::filesystem::resize_file(of.directory("cut"), 200);
  CHECK(of.restore("cut", "a").error == errc::damaged_data);
  CHECK_FALSE(std::filesystem::exists(of.directory("a")));
  REQUIRE_FALSE(of.restore("backup", "a").error);
  CHECK(of.restore("backup", "a").error == errc::directory_in_use);
}

TEST_CASE("a restored node takes no part in a chain that its cluster already has", "[node][backup]") {
  backed_up_nodes of;
  std::vector<watched*> two = of.start("old", {"a", "b"});
  of.put(*two[0], "k", "v");
  of.back_up(*two[0], "backup");
  REQUIRE_FALSE(of.restore("backup", "c").error);
  watched& late = of.start("old", "c", 2);
  const chain_conflict* const found = of.conflict(late);
  CHECK(found->why == chain_conflict::reason::backup_unused);
  CHECK(late.node->status().replica.role == replication::role::none);
  of.put(*two[1], "k", "w");
  CHECK(of.read(*two[0], "k") == "w");
}
