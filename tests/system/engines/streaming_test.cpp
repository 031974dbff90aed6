// Databases that fit on their disks only once.
#include <algorithm>
#include <memory>

#include "artillery/node/backup.hpp"
#include "artillery/replication/check_state_machine.hpp"
#include "log/io/open_database.hpp"
#include "system/engines/small_disk.hpp"

namespace engine_tests {
namespace {

struct folder_reader final : snapshot_reader {
  explicit folder_reader(std::string of) : path{std::move(of)} {}
  std::size_t read(std::span<std::byte> /*into*/) override { return 0; }
  std::string folder() override { return path; }
  std::string path;
};

/// Streams all files of a `file_engine`. Its writes replace a file, so one that is open stays as it was.
struct streaming_engine : file_engine {
  struct open_file final : streamed_file {
    open_file(streaming_engine& of, const fs::path& path) : engine{of}, in{path}, length{fs::file_size(path)} {
      ++engine.streams;
    }
    ~open_file() override { --engine.streams; }
    std::uint64_t size() override { return length + engine.missing_bytes; }
    std::size_t read(std::uint64_t offset, std::span<std::byte> into) override {
      in.clear();
      in.seekg(static_cast<std::streamoff>(offset)).read(reinterpret_cast<char*>(into.data()), std::ssize(into));
      return static_cast<std::size_t>(in.gcount());
    }

    streaming_engine& engine;
    std::ifstream in;
    std::uint64_t length;
  };

  using file_engine::file_engine;
  ~streaming_engine() override { CHECK(streams == 0); }
  void save(const fs::path& /*snapshot*/, save_context& context) override {
    for (const auto& each : fs::directory_iterator{directory()})
      context.stream(each.path().filename().string(), std::make_unique<open_file>(*this, each));
  }
  [[nodiscard]] std::uint64_t space_for_save() const override { return 0; }

  std::atomic<int> streams = 0;
  std::atomic<std::uint64_t> missing_bytes = 0;
};

/// Opens the file only when it is read, so later entries show in it.
struct streams_live_file final : file_engine {
  struct live_file final : streamed_file {
    explicit live_file(fs::path at) : path{std::move(at)} {}
    std::uint64_t size() override { return fs::file_size(path); }
    std::size_t read(std::uint64_t offset, std::span<std::byte> into) override {
      std::ranges::copy(as_bytes(text_of(path)).subspan(offset, into.size()), into.begin());
      return into.size();
    }
    fs::path path;
  };
  using file_engine::file_engine;
  void save(const fs::path& /*snapshot*/, save_context& context) override {
    context.stream("rows.table", std::make_unique<live_file>(file_));
  }
};

template <class Engine>
std::vector<std::string> faults_of_streams() {
  const support::scratch_directory folder;
  const auto open = [&](std::size_t number) { return std::make_shared<Engine>(folder.file(std::to_string(number))); };
  const std::string of_several_chunks(700'000, 'd');
  return check_state_machine(open, {"a", "", "bc", of_several_chunks, "e"}, {.directory = folder.file("")});
}

constexpr std::size_t two_thirds = std::size_t{42} << 20U;

}  // namespace

TEST_CASE("check_state_machine finds a streamed file that later entries change") {
  CHECK(faults_of_streams<streaming_engine>() == std::vector<std::string>{});
  CHECK_THAT(faults_of_streams<streams_live_file>().at(0), Catch::Contains("resumes applying"));
}

TEST_CASE("a streamed database of two thirds of the disks reaches a new node, and a backup") {
  node_world::storing_nodes of;
  const small_disk first{of.folder("a"), "size=64m"};
  const small_disk second{of.folder("b"), "size=64m"};
  if (second.is_missing()) return;
  replace_file(first.path + "/db/rows.table", "\nrows");
  replace_file(first.path + "/db/pages", std::string(two_thirds, 'x'));
  artillery::node& donor = first.start(of, 2);
  artillery::node& receiver = second.start(of, 2);
  running<streaming_engine> a{of, donor, first.path + "/db", {.adopt = true}};
  {
    running<streaming_engine> b{of, receiver, second.path + "/db", log_config{}};
    b.write("+");
    CHECK(b.read() == "rows+");
    CHECK(of.all.until([&] { return a.engine.streams == 0 && fs::hard_link_count(second.path + "/db/pages") == 1; }));
    CHECK(a.log.status().problem.empty());
    REQUIRE_FALSE(a.back_up(donor, of.folder("backup")));
    CHECK(fs::file_size(of.folder("backup")) > two_thirds);
  }
  running<streaming_engine> again{of, receiver, second.path + "/db", log_config{}};
  CHECK(again.read() == "rows+");
  CHECK((text_of(second.path + "/db/pages") == text_of(first.path + "/db/pages")));
}

TEST_CASE("a streamed database has a backup while its disk is full") {
  node_world::storing_nodes of;
  const small_disk disk{of.folder("disk"), "size=64m"};
  if (disk.is_missing()) return;
  artillery::node& host = disk.start(of, 1);
  running<streaming_engine> one{of, host, disk.path + "/db"};
  one.write_past_trim();
  replace_file(disk.path + "/db/pages", std::string(fs::space(disk.path).available - (std::size_t{4} << 20U), 'x'));
  REQUIRE_FALSE(one.back_up(host, of.folder("backup")));
  REQUIRE(restore_backup(of.folder("backup"), of.folder("new")).explanation.empty());
  CHECK(running_engine{of, *of.start("new", 1).node, of.folder("new-db")}.read() == one.read());
}

TEST_CASE("a stream that ends early fails its snapshot with the cause, and the database continues") {
  node_world::storing_nodes of;
  running<streaming_engine> one{of, *of.start("a", 1).node, of.folder("db")};
  one.write("a");
  one.engine.missing_bytes = 10;
  CHECK(one.snapshot() == errc::damaged_data);
  CHECK(one.reports("'rows.table' ends early, at byte"));
  CHECK(one.engine.streams == 0);
  one.write("b");
  CHECK(one.read() == "ab");
}

TEST_CASE("a load that has taken the snapshot's files is repeated after a crash only if it has not swapped") {
  const bool has_swapped = GENERATE(true, false);
  node_world::storing_nodes of;
  artillery::node& host = *of.start("a", 1).node;
  {
    running_engine first{of, host, of.folder("db")};
    first.write_past_trim();
    REQUIRE_FALSE(first.snapshot());
  }
  // The files as after a crash during the load. After the swap, the database has changed a linked file. Before it, the
  // old database is damaged, but at the same index.
  const fs::path machine = of.folder("a/chain/machine");
  fs::rename(machine / "snapshot", machine / "snapshot.unloaded");
  for (const auto& each : fs::directory_iterator{machine}) {
    if (!each.path().filename().string().starts_with("written-")) continue;
    replace_file(each.path() / "taken", '<' + machines::id_of_directory(of.folder(has_swapped ? "db" : "a")) + '>');
    const fs::path changed = has_swapped ? each.path() / "files" : fs::path{of.folder("db")};
    replace_file(changed / "rows.table", text_of(changed / "rows.table") + "changed");
  }
  running_engine again{of, host, of.folder("db")};
  again.write("+");
  CHECK(again.read().ends_with("x+"));
  CHECK_FALSE(fs::exists(machine / "snapshot"));
}

TEST_CASE("a load from another disk stops before the database's disk is full") {
  const support::scratch_directory folder;
  const small_disk disk{folder.file("disk"), "size=32m"};
  if (disk.is_missing()) return;
  const std::string pages(std::size_t{18} << 20U, 'x');
  for (const std::string& each : {folder.file("snapshot"), disk.path + "/db"}) {
    replace_file(each + "/rows.table", make_marker(each.ends_with("db") ? 3 : 7) + "\nrows");
    replace_file(each + "/pages", pages);
  }
  folder_reader in{folder.file("snapshot")};
  file_engine engine{disk.path + "/db"};
  machines::open_database database{engine};
  machines::load_rules rules;
  if (GENERATE(false, true)) rules.before_taking = [](const std::string&) { FAIL_CHECK("no link is possible"); };
  CHECK_THROWS_WITH(database.load(7, in, rules), Catch::Contains("delete its outdated database"));
  CHECK(database.last_applied() == 3);
  CHECK_FALSE(fs::exists(disk.path + "/db.artillery-staging"));
}

TEST_CASE("a database that cannot be identified is set aside by a snapshot, or else refused") {
  const support::scratch_directory folder;
  replace_file(folder.file("snapshot/rows.table"), make_marker(7) + "\nnew");
  replace_file(folder.file("db/rows.table"), make_marker(3) + "\nold");
  folder_reader in{folder.file("snapshot")};
  const machines::load_rules unknown{.is_former_identified = false};

  file_engine in_place{folder.file("db"), file_engine::layout::shares_directory};
  CHECK_THROWS_WITH(machines::open_database{in_place}.load(7, in, unknown), Catch::Contains("Nothing was deleted"));
  CHECK(text_of(folder.file("db/rows.table")).ends_with("old"));

  file_engine engine{folder.file("db")};
  machines::open_database database{engine};
  database.load(7, in, unknown);
  CHECK_THAT(database.take_warning(), Catch::Contains("db.aside-1"));
  CHECK(engine.rows() == "new");
  CHECK(text_of(folder.file("db.aside-1/rows.table")).ends_with("old"));
  database.load(7, in, {});
  CHECK(database.take_warning().empty());
  CHECK_FALSE(fs::exists(folder.file("db.aside-2")));
}

}  // namespace engine_tests
