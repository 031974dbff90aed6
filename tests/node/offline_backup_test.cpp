// Backups of directories without a running cluster, and the alarms that ask for them.
#include <asio/detached.hpp>
#include <asio/io_context.hpp>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <string>
#include <vector>

#include "artillery/node/backup.hpp"
#include "catch.hpp"
#include "net/event_loop.hpp"
#include "net/file/locked_directory.hpp"
#include "replication/io/engine_writer.hpp"
#include "replication/map_engine.hpp"
#include "replication/storage/io/chain_disk.hpp"
#include "replication/storage/io/log_reader.hpp"
#include "replication/storage/made_up_items.hpp"
#include "support/scratch_directory.hpp"

using namespace artillery;
using namespace storage_items;
namespace fs = std::filesystem;

namespace {

constexpr chain_disk::meaning own{1, {1, 2}};

void write_log(const std::string& path, const std::vector<kept_item>& items) {
  fs::create_directories(path);
  memory_store objects{1};
  chain_disk log{{}};
  REQUIRE_FALSE(log.open(path, own, objects));
  for (const kept_item& each : items) log.keep(each);
}

std::vector<kept_item> three_writes() {
  return {kept_name{1},
          kept_epoch{1},
          kept_record{put(1, "a", "1")},
          kept_record{put(2, "b", "2")},
          kept_committed{2},
          kept_record{erase(3, "a")}};
}

std::map<std::string, std::string> files_in(const std::string& path) {
  std::map<std::string, std::string> all;
  for (const auto& each : fs::recursive_directory_iterator{path}) {
    std::string& content = all[each.path().string()];
    if (!each.is_regular_file()) continue;
    std::ifstream in{each.path()};
    content.assign(std::istreambuf_iterator<char>{in}, {});
  }
  return all;
}

/// The objects after all records of a log, and the number of its sessions.
std::pair<std::vector<std::string>, std::size_t> content_of(const std::string& path) {
  std::unique_ptr<net::log_files> files;
  REQUIRE_FALSE(net::open_log_files_to_read(path, files));
  memory_store objects{1};
  replay into{objects};
  REQUIRE_FALSE(log_reader{*files, path}.read(into, {}));
  into.add(kept_committed{into.last().seq});
  const std::size_t sessions = into.finish().value().sessions.size();
  return {objects_in(objects), sessions};
}

void change_byte(const std::string& file, std::streamoff at, char to) {
  std::fstream{file}.seekp(at).put(to);
}

/// Does what a replica with an engine does at its start.
disk_problem open_with_engine(const std::string& path, const std::shared_ptr<engine>& behind, restored& found) {
  engine_buffer buffer{behind};
  engine_writer writer{&buffer, {}};
  dry_store objects = writer.store_for_log();
  chain_disk log{{}};
  const auto join = [&] { return writer.join(log, objects, path, false, [](std::uint64_t, std::uint64_t) {}); };
  disk_problem problem = log.open(path, own, objects, {}, join);
  CHECK(buffer.bytes_waiting() == 0);
  found = log.found().data;
  return problem;
}

/// An engine whose disk is full after the first batch.
class small_engine final : public map_engine {
public:
  void write(std::span<const object> changes, const replication::version& newest) override {
    map_engine::write(changes, newest);
    if (failures() == 0) fail_with(std::make_error_code(std::errc::no_space_on_device));
  }
};

}  // namespace

TEST_CASE("a backup of a directory has all records of its log, and can be restored", "[node][backup]") {
  const support::scratch_directory scratch;
  const std::string log = scratch.file("node/") + GENERATE("chain", "alone");
  write_log(log, three_writes());
  fs::remove(log + "/lock");
  const auto before = files_in(scratch.file("node"));
  const directory_backup made =
      back_up_directory(GENERATE(true, false) ? log : scratch.file("node"), scratch.file("b"));
  CHECK(made.explanation == "");
  CHECK(made.log == log);
  CHECK(made.committed == version{1, 2});
  CHECK(made.info.last == version{1, 3});
  CHECK(made.info.objects == 1);
  CHECK(check_backup(scratch.file("b")).info == made.info);
  CHECK(files_in(scratch.file("node")) == before);
  REQUIRE(restore_backup(scratch.file("b"), scratch.file("new")).explanation == "");
  CHECK(content_of(scratch.file("new/restored")).first == std::vector<std::string>{"b=2"});
}

TEST_CASE("a restore fails if a node uses the directory meanwhile", "[node][backup]") {
  const support::scratch_directory scratch;
  write_log(scratch.file("old"), three_writes());
  REQUIRE_FALSE(back_up_directory(scratch.file("old"), scratch.file("b")).error);
  const auto node_runs = [&](std::uint64_t, std::uint64_t) { fs::create_directories(scratch.file("new/alone")); };
  CHECK(restore_backup(scratch.file("b"), scratch.file("new"), node_runs).error == errc::directory_in_use);
  CHECK_FALSE(fs::exists(scratch.file("new/restored")));
}

TEST_CASE("the directories of a released commit become backups", "[node][backup]") {
  const support::scratch_directory scratch;
  const std::string node = std::string{RELEASED_DATA "/054ca21f/data/"} + GENERATE("a", "b");
  REQUIRE(back_up_directory(node, scratch.file("b")).explanation == "");
  REQUIRE(restore_backup(scratch.file("b"), scratch.file("new")).explanation == "");
  CHECK_FALSE(content_of(node + "/chain").first.empty());
  CHECK((content_of(scratch.file("new/restored")) == content_of(node + "/chain")));
}

TEST_CASE("a directory that cannot become a backup stays as it is, and the error says what to do", "[node][backup]") {
  const support::scratch_directory scratch;
  const std::string node = scratch.file("node");
  const std::string log = node + "/chain";
  fs::create_directory(node);
  const auto refuses = [&](const std::string& directory, std::error_code why, const std::string& text) {
    const auto before = files_in(scratch.file(""));
    const directory_backup made = back_up_directory(directory, scratch.file("b"));
    CHECK(made.error.default_error_condition() == why.default_error_condition());
    CHECK_THAT(made.explanation, Catch::Contains(text));
    CHECK(files_in(scratch.file("")) == before);
  };
  const std::error_code missing = std::make_error_code(std::errc::no_such_file_or_directory);
  SECTION("no directory, or no log") {
    refuses(log, missing, "Name the directory of an agent");
    refuses(node, missing, "has no log");
    fs::create_directory(node + "/register");
    refuses(node, missing, "no subdirectory `chain` or `alone`");
  }
  SECTION("in use") {
    write_log(log, three_writes());
    net::locked_directory lock;
    REQUIRE_FALSE(lock.open(GENERATE(true, false) ? node : log));
    refuses(node, errc::directory_in_use, "`artillery backup FILE` without --dir");
  }
  SECTION("two logs") {
    write_log(log, three_writes());
    write_log(node + "/alone", three_writes());
    refuses(node, errc::invalid_argument, "Name " + log);
  }
  SECTION("an incomplete checkpoint, after the log was saved") {
    write_log(log, three_writes());
    write_log(log, {kept_aside{{1, 2}}, kept_nothing{}, kept_checkpoint{{2, 9}}, kept_part{{}, {held("a", "1", 3)}}});
    refuses(node, missing, "incomplete copy");
    refuses(node, missing, log + "/aside-1-2");
  }
  SECTION("objects in an engine") {
    write_log(log, {kept_checkpoint{{2, 9}}, kept_elsewhere{}, kept_whole{}});
    refuses(node, errc::foreign_data, "--engine-dir");
  }
  SECTION("a lost segment") {
    write_log(log, {kept_record{put(1, "a", "1")}, kept_copy{{1, 1}, {}}});
    fs::remove(log + "/" + segment_name(1));
    refuses(node, errc::damaged_data, "Use the directory of another replica");
  }
  SECTION("damage, and a newer format") {
    write_log(log, three_writes());
    change_byte(log + "/" + segment_name(1), segment_header_size + group_header_size + 2, 'x');
    refuses(node, errc::damaged_data, "Use the directory of another replica");
    change_byte(log + "/" + segment_name(1), 16, segment_format_with_engine + 1);
    refuses(node, errc::newer_format, "Make the backup with that version");
  }
  SECTION("a file that cannot be written, or would replace the log") {
    write_log(log, three_writes());
    const auto before = files_in(node);
    CHECK(back_up_directory(node + "/", log + "/" + segment_name(1)).error == errc::invalid_argument);
    CHECK_THAT(back_up_directory(node, scratch.file("no/b")).explanation, Catch::Contains("cannot write"));
    CHECK(files_in(node) == before);
  }
}

TEST_CASE("a backup of a crashed replica has its engine's objects and the later records", "[node][backup][engine]") {
  const support::scratch_directory scratch;
  const std::string log = scratch.file("chain");
  write_log(log, {kept_checkpoint{{1, 2}}, kept_elsewhere{}, kept_whole{}, kept_record{put(3, "b", "new")},
                  kept_record{erase(4, "a")}, kept_record{put(5, "d", "4")}});
  const auto objects = std::make_shared<map_engine>();
  objects->write(std::vector{held("a", "1", 1), held("b", "new", 3), held("c", "3", 2)}, {1, 3});
  const engine_opener open = [objects](const std::string&) { return objects; };
  const auto before = files_in(log);

  const directory_backup made = back_up_directory(log, scratch.file("b"), {}, open);
  REQUIRE_FALSE(made.error);
  CHECK(made.info.objects == 3);
  CHECK(made.committed.seq == 3);
  CHECK(files_in(log) == before);
  REQUIRE_FALSE(restore_backup(scratch.file("b"), scratch.file("new")).error);
  CHECK(content_of(scratch.file("new/restored")).first == std::vector<std::string>{"b=new", "c=3", "d=4"});

  objects->write({}, {2, 3});
  CHECK_THAT(back_up_directory(log, scratch.file("c"), {}, open).explanation,
             Catch::Contains("do not belong together"));
  const engine_opener fail = [](const std::string&) -> std::shared_ptr<engine> { throw std::runtime_error{"broken"}; };
  CHECK(back_up_directory(log, scratch.file("c"), {}, fail).error == errc::store_failed);
  CHECK_FALSE(fs::exists(scratch.file("c")));
}

TEST_CASE("an engine is loaded from a log in batches, and again after an interruption", "[node][backup][engine]") {
  const support::scratch_directory scratch;
  const std::string log = scratch.file("chain");
  const std::string large(std::size_t{1} << 20U, 'x');
  write_log(log, {kept_copy{{1, 2}, {}}, kept_part{{}, {held("a", large, 1), held("b", large, 2)}}, kept_copied{},
                  kept_record{erase(3, "a")}, kept_committed{3}});
  restored found;
  const auto foreign = std::make_shared<map_engine>();
  foreign->write(std::vector{held("a", "of another chain", 1, 9)}, {});
  CHECK(open_with_engine(log, foreign, found).code == errc::foreign_data);
  CHECK(foreign->clears() == 0);

  const auto objects = std::make_shared<small_engine>();
  CHECK_THAT(open_with_engine(log, objects, found).explanation, Catch::Contains("too little disk space"));
  CHECK(objects->fetch("a").value.has_value());
  objects->fail_with({});
  for (int start = 0; start < 2; ++start) REQUIRE_FALSE(open_with_engine(log, objects, found));
  CHECK(objects->clears() == 2);
  CHECK(objects->last_applied().seq == 3);
  CHECK(objects->size() == 1);
  CHECK(objects->fetch("b").value.has_value());
}

TEST_CASE("appends in a log get their whole values, also if the engine is ahead of them", "[node][backup][engine]") {
  const support::scratch_directory scratch;
  const std::string log = scratch.file("chain");
  const auto append = [](std::uint64_t seq, const std::string& whole) {
    record next = put(seq, "k", whole);
    next.effects.front().kept = static_cast<std::uint32_t>(whole.size() - 1);
    return kept_record{with_suffixes(next)};
  };
  write_log(log, {kept_record{put(1, "k", "a")}, append(2, "ab"), kept_committed{2}, append(3, "abc")});
  const auto objects = std::make_shared<map_engine>();
  const bool is_ahead = GENERATE(false, true);
  if (is_ahead) objects->write(std::vector{held("k", "abc", 3)}, {1, 3});
  restored found;
  REQUIRE_FALSE(open_with_engine(log, objects, found));
  CHECK(objects->fetch("k").value == bytes{"ab"});
  CHECK(found.records.at(0).effects.front().value == bytes{"abc"});
  CHECK(found.committed.seq == (is_ahead ? 3 : 0));
}

TEST_CASE("a saved log is an alarm of its running replica until the folder is moved", "[node][backup]") {
  const support::scratch_directory scratch;
  replica_options options;
  options.directory = scratch.file("chain");
  const std::string folder = options.directory + "/aside-1-2";
  write_log(options.directory, three_writes());
  write_log(options.directory, {kept_aside{{1, 2}}, kept_nothing{}});
  std::vector<std::string> errors;
  options.listen = endpoint::v4(127, 0, 0, 1, 0);
  options.log = [&](log_level level, std::string_view, std::string_view text) {
    if (level == log_level::error) errors.emplace_back(text);
  };
  replica_config config;
  config.self = {own.node, 1};
  asio::io_context io;
  replica one{io.get_executor(), config, options};
  one.async_run(asio::detached);
  const auto gauge = [&one] {
    std::uint64_t found = 0;
    one.metrics([&](std::string_view name, std::uint64_t value) { found += name == "replication.alarms" ? value : 0; });
    return found;
  };
  REQUIRE(net::runs_until(io, [&] { return !one.local_endpoint().none(); }));
  REQUIRE(one.status().alarms.size() == 1);
  CHECK_THAT(one.status().alarms.front(), Catch::Contains("`artillery backup FILE --dir " + folder + "`"));
  CHECK(errors == one.status().alarms);
  CHECK(gauge() == 1);
  CHECK(back_up_directory(folder, scratch.file("b")).info.last == version{1, 3});

  fs::rename(folder, scratch.file("moved"));
  REQUIRE(net::runs_until(io, [&] { return one.status().alarms.empty(); }));
  CHECK(gauge() == 0);
}
