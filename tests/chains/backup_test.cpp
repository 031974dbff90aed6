// Backups of many chains, and new clusters that begin with them.
#include "artillery/chains/backup.hpp"

#include <fstream>

#include "artillery/node/backup.hpp"
#include "chains/backup/restore_plan.hpp"
#include "chains/backup/share_filter.hpp"
#include "chains/fleet.hpp"
#include "chains/io/staged_replica.hpp"
#include "replication/model/reserved.hpp"

namespace chains_test {
namespace {

using artillery::chains::backup_source;
using artillery::chains::restore_backups;

std::vector<std::string> back_up(fleet& all, const std::string& node) {
  std::vector<std::string> files;
  for (std::size_t i = 0; i < all.chains.count; ++i) {
    const std::string file = files.emplace_back(all.folder(std::to_string(i) + ".backup"));
    all.must<backup_info>([&](auto done) { artillery::chains::async_back_up(all[node], i, file, done); });
  }
  return files;
}

void put_large(fleet& all, const std::string& key, const std::string& value) {
  auto stream = all.must<upload>([&](auto done) { all["a"].async_put_stream(key, value.size(), done); });
  REQUIRE_FALSE(all.error_of([&](auto done) { stream.async_write(value, done); }));
  all.must<transaction_result>([&](auto done) { stream.async_finish(done); });
}

std::string read_large(fleet& all, const std::string& key) {
  auto stream = all.must<download>([&](auto done) { all["c"].async_get_stream(key, done); });
  std::string value;
  while (value.size() < stream.size())
    value += all.must<artillery::bytes>([&](auto done) { stream.async_read(done); }).text();
  return value;
}

backup_source source(std::size_t index, std::size_t count, const std::string& cluster = "shop") {
  backup_source made{cluster + std::to_string(index)};
  made.info.chain = chain_share{index, count}.number();
  made.info.cluster = cluster;
  return made;
}

TEST_CASE("a backup of two chains, restored at two nodes, founds a cluster of four") {
  fleet old{2};
  old.start_all({"a", "b", "c"});
  version newest;
  for (int i = 0; i < 20; ++i) newest = std::max(newest, old.put("a", "key" + std::to_string(i), std::to_string(i)));
  const std::string large(std::size_t{3} << 19U, 'x');
  put_large(old, "large", large);
  const std::vector<std::string> files = back_up(old, "b");
  for (const char* each : {"a", "b", "c"}) old.kill(each);
  CHECK(artillery::chains::check_backups(files).files.size() == 2);

  fleet all{4};
  CHECK(artillery::restore_backup(files[0], all.folder("a")).error == errc::invalid_argument);
  CHECK(restore_backups({files[0]}, all.folder("a")).explanation.find("file of shard 1") != std::string::npos);
  CHECK_FALSE(std::filesystem::exists(all.folder("a")));
  CHECK(restore_backups(files, all.folder("a"), {4, 1, 2}).restored == std::vector<std::size_t>{0, 1});
  CHECK(restore_backups(files, all.folder("a"), {4, 2, 2}).error == errc::directory_in_use);
  CHECK(restore_backups(files, all.folder("d"), {4, 2, 2}).restored == std::vector<std::size_t>{2, 3});

  for (const char* each : {"a", "b", "c"}) all.start(each);
  all.wait_for("b", [](const status& known) { return known.remark.find("data of shards 2, 3") != std::string::npos; });
  all.start_all({"d"});
  CHECK(all.count(all["b"]) == 21);
  for (int i = 0; i < 20; ++i) CHECK(all.read("b", "key" + std::to_string(i)) == std::to_string(i));
  CHECK((read_large(all, "large") == large));
  CHECK(all.put("b", "key0", "later") > newest);
}

TEST_CASE("a restored node does not join a cluster that was bootstrapped without it, and keeps its data") {
  fleet all{2};
  all.start_all({"a", "b", "c"});
  for (std::size_t i = 0; i < 2; ++i) all.put("a", key_in(i, 2), "saved");
  REQUIRE_FALSE(restore_backups(back_up(all, "a"), all.folder("d")).error);

  all.start("d");
  all.wait_for("d",
               [](const status& known) { return known.remark.find("bootstrapped without it") != std::string::npos; });
  CHECK(std::filesystem::exists(all.folder("d") + "/chains/0"));
  CHECK(all.read("b", key_in(0, 2)) == "saved");
}

TEST_CASE("a node backs up a chain that it does not hold, and continues it with that backup when it is lost") {
  fleet all{3};
  all.chains.copies = 1;
  all.start_all({"a", "b", "c"});
  const auto chains = artillery::chains::status_of(all["a"]).chains;
  std::size_t lost = 0;
  while (chains.at(lost).wanted.front() != all["c"].self().id) ++lost;
  const std::string key = key_in(lost, 3);
  for (std::size_t i = 0; i < 3; ++i) all.put("a", key_in(i, 3), "saved");  // a view exists before its replica serves
  const std::vector<std::string> files = back_up(all, "a");
  CHECK_FALSE(artillery::chains::check_backups(files).error);
  const version newest = all.put("a", key, "later");
  const auto restore = [&](const std::string& file, const artillery::chains::restore_options& how) {
    return all.error_of([&](auto done) {
      artillery::chains::async_restore(all["a"], lost, file, how,
                                       [done](std::error_code error, const auto&) { done(error); });
    });
  };
  CHECK(restore(files[lost], {}) == errc::chain_in_use);

  all.kill("c");
  all.wait_for("a", [&](const status& known) { return known.chains[lost].copies == 0; });
  all.put("a", key_in((lost + 1) % 3, 3), "the root and the other chains serve");
  CHECK(restore(files[(lost + 1) % 3], {}) == errc::invalid_argument);
  CHECK_FALSE(restore(files[lost], {.is_dry_run = true}));
  CHECK_FALSE(artillery::chains::find_stored_chains(all.folder("a")).folders.contains(lost));
  REQUIRE_FALSE(restore(files[lost], {}));
  CHECK(all.read("b", key) == "saved");
  CHECK(all.put("b", key, "restored") > newest);
}

TEST_CASE("a restore does not take the space that other chains claim, also if its size is unknown") {
  fleet all{2};
  all.start_all({"a", "b", "c"});
  for (std::size_t i = 0; i < 2; ++i) all.put("a", key_in(i, 2), "saved");
  const std::string file = back_up(all, "a").front();
  const std::string chains = all.folder("target") + "/chains";
  std::filesystem::create_directories(chains);
  asio::io_context target;
  const artillery::net::strand strand{target.get_executor()};
  space_account other{strand};
  other.open(chains);
  const auto restore = [&](backup_reader& from) {
    artillery::chains::staged_replica staged{
        {all.folder("target"), 2, true}, {"", 2, 0, {.allows_other_cluster = true}}, all["a"].self().id, false, strand};
    const std::error_code error = staged.write(from).code;
    if (!error) CHECK(other.usage().others.largest_copy == std::filesystem::file_size(file));
    staged.clean_up();
    CHECK(other.usage().others.count == 0);
    CHECK(std::filesystem::is_empty(chains));
    return error;
  };
  backup_reader with_room{file, {}};
  CHECK_FALSE(restore(with_room));

  std::ifstream content{file, std::ios::binary};
  const backup_reader::source pipe = [&](artillery::bytes& piece) {
    const bool has_begun = other.usage().others.count != 0;
    if (has_begun) other.claim({.copy = disk_usage::unlimited});
    char next = 0;
    piece = content.get(next) ? artillery::bytes{std::string(1, next)} : artillery::bytes{};
    return std::error_code{};
  };
  backup_reader losing_room{pipe, "pipe"};
  CHECK(restore(losing_room) == errc::disk_full);
  backup_reader without_room{file, {}};
  CHECK(restore(without_room) == errc::disk_full);
}

TEST_CASE("files make a backup only if each chain of one cluster has exactly one") {
  const auto problem_with = [](std::vector<backup_source> files) { return artillery::chains::arrange(files); };
  CHECK(problem_with({source(1, 2), source(0, 2, "")}).empty());
  CHECK(problem_with({}).find("no backup file") != std::string::npos);
  CHECK(problem_with({source(1, 4), source(2, 4)}).find("shards 0, 3") != std::string::npos);
  CHECK(problem_with({source(0, 2), source(0, 2)}).find("the same shard") != std::string::npos);
  CHECK(problem_with({source(0, 2), source(1, 2, "bank")}).find("different clusters") != std::string::npos);
  CHECK(problem_with({source(0, 2), source(1, 4)}).find("different clusters") != std::string::npos);
}

TEST_CASE("the parts of a restore cover each chain once, and a number that splits slots unevenly is refused") {
  using artillery::chains::problem_of;
  using how = artillery::chains::restore_config;
  std::vector<std::size_t> covered;
  for (std::size_t part = 1; part <= 7; ++part) {
    const std::vector<std::size_t> chains = artillery::chains::chains_of_part({100, part, 7});
    CHECK(chains.size() <= artillery::chains::replicas_per_node_max);
    covered.insert(covered.end(), chains.begin(), chains.end());
  }
  CHECK(covered.size() == 100);
  CHECK(std::ranges::adjacent_find(covered, std::greater_equal{}) == covered.end());
  CHECK(problem_of(how{100, 7, 7}, 4).empty());
  CHECK(problem_of(how{100, 1, 6}, 4).find("--part 1/7") != std::string::npos);
  CHECK(problem_of(how{6, 1, 1}, 4).find("multiple") != std::string::npos);
  CHECK_FALSE(problem_of(how{4, 3, 2}, 4).empty());
}

TEST_CASE("a chain takes its own objects with their terms and pieces, and all sessions") {
  const auto row = [](const artillery::bytes& key, const artillery::bytes& value = "") {
    return object{key, {{1, 1}, value, 0}};
  };
  const auto large_value = [&](const std::string& key, session_id upload) {
    return std::vector{row(piece_key(upload, 0)), row(session_key(upload)), row(key),
                       row(reserved_key(reserved_kind::terms, key), encode_row(object_terms{.pieces = upload}))};
  };
  std::vector<object> own = large_value(key_in(0, 2), session_id{1});
  own.push_back(row(session_key(session_id{3})));
  own.push_back(row(lock_entry_key(lock_queue_of(key_in(0, 2)), 1, session_id{3})));
  kept_part both{{}, large_value(key_in(1, 2), session_id{2})};
  both.objects.insert(both.objects.end(), own.begin(), own.end());

  kept_item item = both;
  artillery::chains::share_filter filter{{0, 2}};
  filter.study(item);
  filter.narrow(item);
  CHECK(std::ranges::equal(std::get<kept_part>(item).objects, own, {}, &object::key, &object::key));
}

}  // namespace
}  // namespace chains_test
