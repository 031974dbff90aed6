// Snapshots outside the node's directory.
#include <sched.h>
#include <sys/mount.h>

#include "log/io/linked_directory.hpp"
#include "log/io/owned_directory.hpp"
#include "net/file/temporary_folder.hpp"
#include "system/engines/file_engine.hpp"

namespace engine_tests {
namespace {

/// Returns the size of the files below a directory, without those behind symbolic links.
std::uintmax_t bytes_in(const fs::path& directory, std::string_view prefix = {}) {
  std::uintmax_t sum = 0;
  for (const auto& each : fs::recursive_directory_iterator{directory}) {
    std::error_code is_gone;
    if (each.is_symlink() || !each.path().filename().string().starts_with(prefix)) continue;
    if (const std::uintmax_t size = each.file_size(is_gone); !is_gone) sum += size;
  }
  return sum;
}

/// A file system of 1 MiB that only this process sees. It needs root.
struct small_disk {
  explicit small_disk(std::string at) : path{std::move(at)} {
    fs::create_directory(path);
    exists = ::unshare(CLONE_NEWNS) == 0 && ::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
             ::mount("none", path.c_str(), "tmpfs", 0, "size=1m") == 0;
  }
  small_disk(const small_disk&) = delete;
  small_disk& operator=(const small_disk&) = delete;
  ~small_disk() { ::umount2(path.c_str(), MNT_DETACH); }

  std::string path;
  bool exists = false;
};

}  // namespace

TEST_CASE("nodes that share a snapshot directory send a database through it") {
  node_world::storing_nodes of;
  const std::string snapshots = of.folder("snapshots");
  fs::create_directory(snapshots);
  running_engine a{of, *start_with_snapshots_in(snapshots, of, "a", 2).node, of.folder("db-a")};
  artillery::node& second = *start_with_snapshots_in(snapshots, of, "b", 2).node;
  {
    running_engine b{of, second, of.folder("db-b")};
    b.write_past_trim();
    REQUIRE(of.all.until([&] { return a.log.status().first > 1; }));
  }
  fs::remove_all(of.folder("db-b"));
  running_engine b{of, second, of.folder("db-b")};
  CHECK(b.read() == a.read());
  CHECK(b.log.status().snapshots_loaded == 1);
  CHECK(bytes_in(of.folder("a"), "rows") + bytes_in(of.folder("b"), "rows") == 0);
  CHECK(bytes_in(snapshots, "rows") > 0);
}

TEST_CASE("a state in memory restarts from its snapshot after each change of the directory") {
  node_world::storing_nodes of;
  constexpr std::size_t size = 5 << 20;  // so large that the removal is deferred
  std::string expected;
  for (const std::string place : {"", "first", "first", "second", ""}) {
    const std::string directory = place.empty() ? "" : of.folder(place);
    if (!place.empty()) fs::create_directory(directory);
    node_world::watched& host = start_with_snapshots_in(directory, of, "a", 1);
    running_log one{of.all.context, *host.node, {.kept_bytes = 4096}};
    CHECK((one.text() == expected));
    const std::string entry(expected.empty() ? size : 1, 'x');
    one.submit(entry).result();
    expected += entry;
    const log_answer<std::uint64_t> written{of.all.context};
    one.log->async_snapshot(written);
    written.result();
    CHECK((bytes_in(of.folder("a"), "snapshot") > size) == place.empty());
    for (const std::string other : {"first", "second"}) {
      if (!fs::exists(of.folder(other))) continue;
      CHECK(of.all.until([&] { return bytes_in(of.folder(other)) / size == (other == place ? 1U : 0U); }));
    }
    one.log.reset();
    of.kill(host);
  }
}

TEST_CASE("a missing snapshot directory is refused at the start, and reported if it vanishes") {
  node_world::storing_nodes of;
  const std::string snapshots = of.folder("snapshots");
  artillery::node& host = *start_with_snapshots_in(snapshots, of, "a", 1).node;
  CHECK_THAT(running_engine(of, host, of.folder("db")).refusal(errc::invalid_configuration),
             Catch::Contains("Create that directory"));
  CHECK_FALSE(fs::exists(of.folder("db")));

  fs::create_directory(snapshots);
  running_engine one{of, host, of.folder("db")};
  one.write("a");
  REQUIRE_FALSE(one.snapshot());
  fs::remove_all(snapshots);
  CHECK(one.reports("Create that directory"));
  fs::create_directory(snapshots);
  one.write("b");
  CHECK_FALSE(one.snapshot());
}

TEST_CASE("a full disk for snapshots is reported before one is needed, and leaves the database untouched") {
  const support::scratch_directory folder;
  const small_disk disk{folder.file("small")};
  if (!disk.exists) {
    WARN("skipped: no permission to mount a file system");
    return;
  }
  const bool is_of_database = GENERATE(false, true);
  node_world::storing_nodes of;
  artillery::node& host = *start_with_snapshots_in(is_of_database ? "" : disk.path, of, "a", 1).node;
  running_engine one{of, host, is_of_database ? disk.path + "/db" : of.folder("db")};
  one.write("a");
  replace_file(disk.path + "/ballast", std::string(std::size_t{950} << 10U, 'x'));
  CHECK(one.reports("has too little space for snapshots. Free space"));
  CHECK(one.snapshot() == std::errc::no_space_on_device);
  CHECK(one.read() == "a");
  fs::remove(disk.path + "/ballast");
  one.write("b");
  CHECK_FALSE(one.snapshot());
}

TEST_CASE("a start without the disk of the snapshots deletes nothing on it") {
  node_world::storing_nodes of;
  const std::string snapshots = of.folder("snapshots");
  fs::create_directory(snapshots);
  artillery::node& host = *start_with_snapshots_in(snapshots, of, "a", 1).node;
  {
    running_engine first{of, host, of.folder("db")};
    first.write_past_trim();
    REQUIRE_FALSE(first.snapshot());
  }
  fs::rename(of.folder("a/chain/machine/snapshot"), of.folder("a/chain/machine/snapshot.unloaded"));
  fs::rename(snapshots, of.folder("unmounted"));
  fs::create_directory(snapshots);
  {
    running_engine without{of, host, of.folder("db")};
    CHECK(without.reports("no node offers"));
    CHECK(of.all.until([&] { return host.health().find(finding_code::log_unavailable) != nullptr; }));
  }
  fs::rename(of.folder("unmounted"), snapshots);
  running_engine again{of, host, of.folder("db")};
  CHECK_FALSE(again.read().empty());
  CHECK(again.log.status().snapshots_loaded == 1);
}

TEST_CASE("a copy of a log's folder deletes no snapshot of the original") {
  const support::scratch_directory folder;
  fs::create_directory(folder.file("original"));
  machines::linked_directory original{folder.file("original")};
  original.place_snapshots(folder.file(""));
  REQUIRE_FALSE(original.append("snapshot.writing", as_bytes("first")));
  fs::copy(folder.file("original"), folder.file("copy"), fs::copy_options::recursive | fs::copy_options::copy_symlinks);
  REQUIRE_FALSE(original.append("snapshot.receiving", as_bytes("second")));
  machines::linked_directory copy{folder.file("copy")};
  copy.place_snapshots(folder.file(""));
  REQUIRE_FALSE(copy.remove_durably("snapshot.writing"));
  CHECK(bytes_in(original.store()) == 11);
}

TEST_CASE("the snapshots of a database on another mount are hard links beside it") {
  node_world::storing_nodes of;
  net::temporary_folder other;
  REQUIRE_FALSE(other.create(machines::are_on_different_mounts("/dev/shm", of.folder("")) ? "/dev/shm" : "/var/tmp"));
  REQUIRE(machines::are_on_different_mounts(other.path(), of.folder("")));
  running_engine one{of, *of.start("a", 1).node, other.path() + "/db"};
  one.write("a");
  REQUIRE_FALSE(one.snapshot());
  CHECK(fs::hard_link_count(other.path() + "/db/rows.table") == 2);
}

}  // namespace engine_tests
