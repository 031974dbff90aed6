// Snapshots outside the node's directory.
#include <sys/mount.h>

#include "log/io/file_copy.hpp"
#include "log/io/linked_directory.hpp"
#include "log/io/owned_directory.hpp"
#include "net/file/temporary_folder.hpp"
#include "system/engines/small_disk.hpp"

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
  if (disk.is_missing()) return;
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

TEST_CASE("a sparse file that is larger than the disks reaches a new node with its holes") {
  node_world::storing_nodes of;
  const small_disk first{of.folder("a"), "size=48m"};
  const small_disk second{of.folder("b"), "size=48m"};
  if (second.is_missing()) return;
  constexpr std::uintmax_t size = std::uintmax_t{64} << 20U;
  replace_file(first.path + "/db/rows.table", "\nrows");
  replace_file(first.path + "/db/map", "start");
  fs::resize_file(first.path + "/db/map", size / 2 + 1);
  std::ofstream{first.path + "/db/map", std::ios::app} << "middle";
  fs::resize_file(first.path + "/db/map", size);
  running_engine a{of, first.start(of, 2), first.path + "/db", {.adopt = true}};
  running_engine b{of, second.start(of, 2), second.path + "/db", log_config{}};
  REQUIRE(of.all.until([&] { return b.log.status().snapshots_loaded == 1; }));
  CHECK(b.read() == "rows");
  CHECK((text_of(second.path + "/db/map") == text_of(first.path + "/db/map")));
  CHECK(machines::space_of_directory(second.path + "/db") < 100'000);
}

TEST_CASE("a database that leaves no room for a snapshot is reported, and a copy stops before the disk is full") {
  node_world::storing_nodes of;
  const small_disk disk{of.folder("disk"), "size=64m"};
  if (disk.is_missing()) return;
  replace_file(disk.path + "/db/pages", std::string(std::size_t{34} << 20U, 'x'));
  running_engine one{of, disk.start(of, 1), disk.path + "/db"};
  one.write("a");
  CHECK(one.reports("too little space for a snapshot of the database"));
  CHECK(one.snapshot() == std::errc::no_space_on_device);
  CHECK(one.reports("has too little space for it"));  // the disk's own error would name a file
  one.write("b");
}

TEST_CASE("on a full disk, only an entry that frees space is accepted") {
  node_world::storing_nodes of;
  const small_disk disk{of.folder("disk"), "size=64m"};
  if (disk.is_missing()) return;
  running_engine one{of, disk.start(of, 1), disk.path + "/db"};
  one.write("a");
  replace_file(disk.path + "/filler", std::string(fs::space(disk.path).available - (std::size_t{6} << 20U), 'x'));
  const auto submit = [&](const submit_options& options) {
    std::optional<std::pair<std::error_code, submit_result>> got;
    one.log.async_submit("b", options,
                         [&](std::error_code error, submit_result result) { got = {error, std::move(result)}; });
    REQUIRE(of.all.until([&] { return got.has_value(); }));
    return got.value();
  };
  for (int left = 100'000; left > 0 && !submit({}).first;) --left;  // until the node has measured its disk
  const auto [error, refused] = submit({});
  CHECK(error == errc::disk_full);
  CHECK_THAT(refused.problem, Catch::Contains("frees_space"));
  CHECK(submit({.frees_space = true}).second.value.has_value());
}

TEST_CASE("a mount inside the database's directory is a critical finding") {
  node_world::storing_nodes of;
  fs::create_directories(of.folder("db"));
  const small_disk inner{of.folder("db/wal")};
  if (inner.is_missing()) return;
  artillery::node& host = *of.start("a", 1).node;
  running_engine one{of, host, of.folder("db")};
  one.write("a");
  CHECK_THAT(one.log.status().load_obstacle, Catch::Contains("wal is a mount point"));
  CHECK(of.all.until([&] { return host.health().find(finding_code::database_unreplaceable) != nullptr; }));
}

TEST_CASE("a directory of an image's layer can be swapped if it is empty, and is reported otherwise") {
  const support::scratch_directory folder;
  const small_disk layers{folder.file("layers")};
  for (const char* each : {"/image/empty", "/image/filled/rows", "/upper", "/work", "/merged"})
    fs::create_directories(layers.path + each);
  const std::string options = "lowerdir=" + layers.path + "/image,upperdir=" + layers.path +
                              "/upper,workdir=" + layers.path + "/work,redirect_dir=off";
  const std::string merged = layers.path + "/merged";
  if (!layers.exists || ::mount("overlay", merged.c_str(), "overlay", 0, options.c_str()) != 0) {
    WARN("skipped: overlayfs cannot be mounted");
    return;
  }
  const machines::owned_directory empty{merged + "/empty"};
  const machines::owned_directory filled{merged + "/filled"};
  empty.leave_lower_layer();
  filled.leave_lower_layer();
  CHECK(empty.obstacle_to_swap().empty());
  CHECK_NOTHROW(fs::rename(empty.path(), merged + "/moved"));
  CHECK_THAT(filled.obstacle_to_swap(), Catch::Contains("lower layer of overlayfs"));
  CHECK(fs::exists(merged + "/filled/rows"));
  CHECK(std::distance(fs::directory_iterator{merged}, {}) == 2);
}

}  // namespace engine_tests
