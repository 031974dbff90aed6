// What the calls for objects mean with many chains.
#include <set>

#include "chains/fleet.hpp"

namespace chains_test {
namespace {

std::vector<std::string> scan_in_pages(fleet& all, const key_range& range, scan_options page) {
  std::vector<std::string> keys;
  do {
    const auto found = all.must<objects_result>([&](auto done) { all["b"].async_scan(range, strong, page, done); });
    CHECK(found.objects.size() <= page.limit());
    for (const auto& each : found.objects) keys.emplace_back(each.key.text());
    page.cursor(found.cursor);
  } while (!page.cursor().empty());
  return keys;
}

TEST_CASE("every node takes every key, and scans, counts and erases cover all chains") {
  fleet all{4};
  all.start_all({"a", "b", "c", "d"});
  std::vector<std::string> keys;
  for (int i = 10; i < 40; ++i) all.put("a", keys.emplace_back("user/" + std::to_string(i)), std::to_string(i));
  all.put("a", "other", "stays");

  for (const char* node : {"a", "b", "c", "d"}) CHECK(all.read(node, "user/17") == "17");
  std::vector<object_handle> each_chain = artillery::chains::each_chain(all["c"]);
  for (std::size_t i = 0; i < each_chain.size(); ++i) {
    const auto held = std::ranges::count_if(keys, [i](const auto& key) { return chain_share{i, 4}.holds(key); });
    CHECK(std::cmp_equal(all.count(each_chain[i], key_range::prefix("user/")), held));
  }

  CHECK(scan_in_pages(all, key_range::prefix("user/"), scan_options{}.limit(7)) == keys);
  std::ranges::reverse(keys);
  CHECK(scan_in_pages(all, key_range::prefix("user/"), scan_options{}.limit(4).reverse()) == keys);
  CHECK(all.count(all["d"]) == 31);
  const auto erased =
      all.must<erase_result>([&](auto done) { all["d"].async_erase_range(key_range::prefix("user/"), done); });
  CHECK(erased.erased == 30);
  CHECK(all.count(all["a"]) == 1);
}

TEST_CASE("a page of a scan is full even if one chain has all its keys, and a wrong limit is refused") {
  fleet all{4};
  all.start_all({"a", "b", "c"});
  std::vector<std::string> keys;
  for (int i = 10; i < 50; ++i) all.put("a", keys.emplace_back("{one}" + std::to_string(i)), "v");
  const auto scan = [&](std::size_t limit) {
    return all.result_of<objects_result>(
        [&](auto done) { all["b"].async_scan({}, strong, scan_options{}.limit(limit), done); });
  };

  CHECK(scan(30).second.objects.size() == 30);
  CHECK(scan_in_pages(all, {}, scan_options{}.limit(30)) == keys);
  CHECK(scan(scan_options::limit_max + 1).first == errc::invalid_argument);
}

TEST_CASE("what is atomic works within a slot, and is refused across slots") {
  fleet all{2};
  all.start_all({"a", "b", "c"});
  artillery::node& node = all["a"];
  const auto transact = [&](const transaction& what) {
    return all.result_of<transaction_result>([&](auto done) { node.async_transact(what, done); });
  };
  const std::string first = key_in(0, 2, "x");
  const std::string neighbour = key_in(0, 2, "y");
  const std::string far = key_in(1, 2);

  CHECK(transact(transaction{}.put("{cart}/items", "tea").add("{cart}/total", 4)).second.succeeded);
  const auto [error, refused] = transact(transaction{}.put(first, "1").put(neighbour, "2"));
  CHECK(error == errc::cross_slot);
  CHECK(refused.problem.find(neighbour) != std::string::npos);
  CHECK(all.read("b", first) == "absent");
  CHECK(all.result_of<objects_result>(
               [&](auto done) { node.async_read(std::vector<artillery::bytes>{first, far}, strong, done); })
            .first == errc::cross_slot);
  CHECK(all.result_of<write_result>([&](auto done) { node.at(first).async_put(far, "1", done); }).first ==
        errc::cross_slot);

  const auto session = all.must<client_session>([&](auto done) { node.at(first).async_open_session(done); });
  const auto fence = all.must<version>([&](auto done) { node.async_lock(first, "mine", session, done); });
  CHECK(transact(transaction{}.if_version(first, fence).put("{" + first + "}/report", "done")).second.succeeded);
  CHECK(transact(transaction{}.put(far, "1", ends_with(session))).first == errc::session_ended);
  const auto lock = all.must<held_lock>([&](auto done) { node.async_acquire_lock(far, "mine", done); });
  CHECK(transact(transaction{}.put("{" + far + "}/here", "", ends_with(lock.session()))).second.succeeded);
}

TEST_CASE("a call for several puts ends before a key of another chain") {
  fleet all{2};
  all.start_all({"a", "b", "c"});
  const std::string first = key_in(0, 2, "x");
  const std::string neighbour = key_in(0, 2, "y");
  const std::string far = key_in(1, 2);
  const std::vector<key_value> puts{{first, "1"}, {neighbour, "2"}, {far, "3"}, {first, "4"}};
  const auto put_from = [&](std::size_t next) {
    return all.must<std::size_t>([&](auto done) { all["a"].async_put_some(std::span{puts}.subspan(next), done); });
  };
  CHECK(put_from(0) == 2);
  CHECK(all.read("b", far) == "absent");
  CHECK(put_from(2) == 1);
  CHECK(all.read("b", far) == "3");
  CHECK(all.read("b", first) == "1");
}

TEST_CASE("a watch of all chains reports each change once, and continues from its position") {
  using artillery::chains::chain_changes;
  using artillery::chains::watch_all;
  fleet all{3};
  all.start_all({"a", "b", "c"});
  const std::vector<object_handle> each_chain = artillery::chains::each_chain(all["b"]);
  auto watching = all.must<watch_all>([&](auto done) { artillery::chains::async_watch_all(each_chain, {}, done); });
  std::multiset<std::string> written;
  for (std::size_t i = 0; i < 3; ++i) all.put("a", *written.insert(key_in(i, 3)), "new");

  std::multiset<std::string> seen;
  while (seen.size() < written.size()) {
    const auto next = all.must<chain_changes>([&](auto done) { watching.async_next(done); });
    for (const change& each : next.batch.changes) {
      seen.emplace(each.key.text());
      CHECK(chain_share{next.chain, 3}.holds(each.key.text()));
    }
    watching = watch_all{each_chain, {}, watching.position()};
  }
  CHECK(seen == written);
}

TEST_CASE("a client that is no member reaches all chains, unless it has another number of them") {
  fleet all{3};
  all.start_all({"a", "b", "c"});
  const artillery::node_status known = all["a"].status();
  artillery::chains::client_config config{
      .cluster = known.cluster, .count = 3, .root = {all["a"].chain()->replicas[0].at}};
  artillery::chains::client client{all.context.get_executor(), config};
  client.async_run([](std::error_code) {});
  for (std::size_t i = 0; i < 3; ++i) {
    all.must<write_result>([&](auto done) { client.async_put(key_in(i, 3), "from outside", done); });
    CHECK(all.read("c", key_in(i, 3)) == "from outside");
  }

  config.count = 6;
  artillery::chains::client wrong{all.context.get_executor(), config};
  CHECK(all.error_of([&](auto done) { wrong.async_run(done); }) == errc::table_mismatch);
}

}  // namespace
}  // namespace chains_test
