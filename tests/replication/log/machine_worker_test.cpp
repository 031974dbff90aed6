// Calls of a user's machine, which may throw, or hide the errors of its snapshot's file.
#include <stdexcept>
#include <system_error>

#include "log/files/file_format.hpp"
#include "log/io/stream_table.hpp"
#include "log/snapshot/snapshot_file.hpp"
#include "replication/log/sample_folder.hpp"

namespace artillery::replication::machines::file_tests {
namespace {

struct machine_node : sample_folder {
  scripted_machine machine;
  machine_worker calls{machine, folder};
};

struct database_at final : database_guard {
  database_at(const position& at, state_machine& state) : marker{at}, machine{state} {}
  position position_to_replace() override { return marker; }
  [[nodiscard]] bool refuses_snapshots() const noexcept override { return false; }
  [[nodiscard]] bool needs_recovery() const noexcept override { return false; }
  void load(std::uint64_t index, snapshot_reader& in, const load_rules& /*rules*/) override {
    machine.load_snapshot(index, in);
  }
  void save(snapshot_writer& /*out*/, save_folder& /*folder*/) override { FAIL("it only loads"); }
  streamed_files& streams() noexcept override { return streamed; }

  position marker;
  state_machine& machine;
  stream_table streamed;
};

void ignore_file_errors(const std::function<void()>& call) {
  try {
    call();
  } catch (const std::system_error&) {
  }
}

}  // namespace

TEST_CASE("a snapshot of any size reaches another machine, in small syncs", "[machines][one_thread]") {
  constexpr std::size_t fitting = file_chunk_size - file_header_size;
  for (const std::size_t size : {std::size_t{0}, fitting - 5, fitting, fitting + 1, unsynced_bytes_max + 100'000}) {
    machine_node from;
    machine_node to;
    from.machine.text = patterned(size);
    REQUIRE_FALSE(from.calls.run(writing(9)).error);
    const snapshot_info info = from.run(disk::accept_written{}).stored.snapshot.value();
    for (std::uint64_t offset = 0; offset < info.size; offset += file_chunk_size)
      to.run(disk::write_piece{info, offset, from.run(disk::read_piece{offset, file_chunk_size}).piece});
    CHECK(to.run(disk::accept_received{}).stored.last == after(9));
    CHECK(to.calls.run(loading()).last_applied == 9);
    CHECK((to.machine.text == from.machine.text));
    CHECK(from.folder.largest_sync() <= unsynced_bytes_max);
    CHECK(to.folder.largest_sync() <= unsynced_bytes_max);
  }
}

TEST_CASE("an error or crash at any operation fails a snapshot, also if the machine hides it", "[machines]") {
  const bool crashes = GENERATE(false, true);
  for (std::uint64_t count = 0;; ++count) {
    machine_node node;
    node.machine.on_write = [](snapshot_writer& out) {
      ignore_file_errors([&] { out.write_text(patterned(150'000)); });
    };
    if (crashes)
      node.folder.crash_after(count);
    else
      node.folder.fail_after(count);
    const machine_result result = node.calls.run(writing(9));
    if (!node.folder.has_failed()) break;
    REQUIRE(result.error == (crashes ? std::errc::owner_dead : std::errc::no_space_on_device));
    if (crashes) {
      node.folder.power_cut();
      node.reopen();
    }
    // Only a crash leaves the count of such crashes.
    for (const std::string& each : node.folder.names()) REQUIRE((crashes && each == "saving"));
  }
}

TEST_CASE("an error at any operation of a load says whether the machine was called", "[machines]") {
  machine_node node;
  node.receive(9, patterned(150'000));
  node.machine.on_load = [](snapshot_reader& in) { ignore_file_errors([&] { static_cast<void>(in.read_text()); }); };
  for (std::uint64_t count = 0;; ++count) {
    node.machine.applied = 0;
    node.folder.fail_after(count, std::errc::no_such_file_or_directory);
    const machine_result result = node.calls.run(loading());
    if (!node.folder.has_failed()) break;
    REQUIRE(result.error);
    REQUIRE((result.error == errc::machine_failed) == (node.machine.applied != 0));
  }
}

TEST_CASE("a read that fails once is no damage", "[machines]") {
  machine_node node;
  node.folder.append("file", as_bytes(std::string_view{"text"}));
  node.folder.fail_after(0, std::errc::io_error);

  CHECK(read_file_part(node.folder, "file", 0, 4).text() == "text");
  CHECK(node.folder.has_failed());
}

TEST_CASE("a snapshot stays intact if any one call fails while it is examined", "[machines]") {
  machine_node node;
  node.receive(9, patterned(100));
  node.folder.fail_after(GENERATE(0U, 1U, 2U), std::errc::io_error);

  CHECK(read_snapshot_info(node.folder, std::string{snapshot_names::unloaded}).has_value());
  CHECK(node.folder.has_failed());
}

TEST_CASE("a load fails for damage, an exception or a wrong index", "[machines]") {
  machine_node node;
  node.receive(9, patterned(150'000));
  SECTION("damage") {
    node.folder.damage(snapshot_names::unloaded, 100'000);
    CHECK(node.calls.run(loading()).error == errc::damaged_data);
    CHECK(node.machine.applied == 0);
  }
  SECTION("an exception") {
    node.machine.on_load = [](snapshot_reader&) { throw std::system_error{errc::damaged_data}; };
    CHECK(node.calls.run(loading()).error == errc::machine_failed);
  }
  SECTION("a wrong index") {
    node.machine.on_load = [&](snapshot_reader&) { node.machine.applied = 2; };
    CHECK(node.calls.run(loading()).problem == "last_applied is 2 after load_snapshot: expected 9");
  }
}

TEST_CASE("a snapshot replaces only a database that it continues, or that the chain has checked", "[machines]") {
  const auto loads = [](const position& marker, const position& checked = {}) {
    machine_node node;
    node.receive(9);
    database_at database{marker, node.machine};
    const machine_result result = machine_worker{node.machine, node.folder, &database}.run(
        {.what = machine_job::kind::load_snapshot, .checked = checked});
    REQUIRE_FALSE(result.error);
    return node.machine.applied == 9;
  };
  CHECK(loads({}));
  CHECK(loads(after(9)));
  CHECK_FALSE(loads(after(10)));  // a restore may have lost that entry
  CHECK(loads(after(10), after(10)));
  CHECK_FALSE(loads({7, 2, 5}));
  CHECK_FALSE(loads({7, 2, 5}, {7, 2, 4}));
  CHECK_FALSE(loads({8, 3, 5}));
}

TEST_CASE("apply fails for any exception, and for a wrong number of results", "[machines]") {
  machine_node node;
  const machine_job job{machine_job::kind::apply, pairs(0, 2).front().entries_from(1)};
  node.machine.on_apply = [](std::vector<bytes>& results) {
    results.emplace_back("first");
    throw 5;
  };
  const machine_result thrown = node.calls.run(job);
  CHECK(thrown.error == errc::machine_failed);
  CHECK(thrown.results.size() == 1);
  for (const std::size_t count : {1U, 2U, 3U}) {
    node.machine.on_apply = [count](std::vector<bytes>& results) { results.resize(count); };
    CHECK((node.calls.run(job).error == errc::machine_failed) == (count != 2));
  }
}

TEST_CASE("a shutdown ends a snapshot that is written or loaded", "[machines]") {
  machine_node node;
  node.receive(9);
  SECTION("written") {
    node.machine.on_write = [](snapshot_writer& out) {
      out.resume_applying();
      out.resume_applying();
      out.write_text("more");
    };
    int resumed = 0;
    const machine_result result = node.calls.run(writing(9), [&] {
      ++resumed;
      node.calls.stop();
    });
    CHECK(result.error == std::errc::operation_canceled);
    CHECK(resumed == 1);
    CHECK_FALSE(has_file(node.folder, snapshot_names::writing));
  }
  SECTION("loaded") {
    node.machine.on_load = [&](snapshot_reader& in) {
      node.calls.stop();
      CHECK_THROWS_AS(in.read_text(), std::system_error);
    };
    CHECK(node.calls.run(loading()).error == errc::machine_failed);
  }
}

}  // namespace artillery::replication::machines::file_tests
