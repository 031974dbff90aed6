#include <limits>

#include "data_model/data_nodes.hpp"

namespace data_model {

TEST_CASE("a transaction applies its first list if all conditions hold, and otherwise its second", "[transactions]") {
  data_nodes chain{3};
  const version stock = chain.put("stock", "5");
  chain.put("draft", "x");
  transaction order;
  order.if_version("stock", stock).if_absent("order").if_present("draft");
  order.add("stock", -1).put("order", "open").erase("draft").erase("never").otherwise().append("conflicts", "!");

  const transaction_result first = chain.transact(order);
  CHECK(first.succeeded);
  CHECK(first.numbers == std::vector<std::int64_t>{4, 0, 1, 0});
  const std::vector<entry> after = chain.read({"stock", "order", "draft", "conflicts"});
  CHECK(after[0].value == bytes{"4"});
  CHECK(after[0].version == first.version);
  CHECK(after[1].version == first.version);
  CHECK_FALSE(after[2].found());
  CHECK_FALSE(after[3].found());

  const transaction_result second = chain.transact(order);
  CHECK_FALSE(second.succeeded);
  CHECK(chain.read({"conflicts"})[0].version == second.version);
  CHECK(chain.value_of("stock") == "4");
}

TEST_CASE("a transaction with a fault names the cause and changes nothing", "[transactions]") {
  data_nodes chain{1, [](node_config& config, std::size_t) { config.value_size_max = 2000; }};
  chain.put("word", "12a");
  chain.put("most", std::to_string(std::numeric_limits<std::int64_t>::max()));
  chain.put("long", std::string(1500, 'x'));
  const auto refused = [&](const std::function<void(transaction&)>& add, errc error, std::string_view cause) {
    transaction faulty;
    add(faulty.put("first", "1"));
    const auto call = chain.try_transact(faulty);
    INFO(call.result.problem);
    CHECK(call.error == error);
    CHECK(mentions(call.result.problem, cause));
    CHECK(chain.value_of("first") == "(absent)");
  };
  refused([](transaction& t) { t.add("word", 1); }, errc::not_a_number, "'word'");
  refused([](transaction& t) { t.add("most", 1); }, errc::number_overflow, "'most'");
  refused([](transaction& t) { t.append("long", std::string(501, 'x')); }, errc::too_large, "the limit is 2000");
  refused([](transaction& t) { t.put("big", std::string(2001, 'x')); }, errc::too_large, "the limit is 2000");
  refused([](transaction& t) { t.erase("first"); }, errc::duplicate_key, "'first' twice");
  refused([](transaction& t) { t.put("", "x"); }, errc::invalid_argument, "1 to 1024 bytes");
  refused([](transaction& t) { t.if_absent(std::string(1025, 'k')); }, errc::invalid_argument, "1 to 1024 bytes");
  refused([](transaction& t) { t.erase(reserved_prefix); }, errc::invalid_argument, "belong to the library");
  refused([](transaction& t) { t.put("k", "v", expires_after(0s)); }, errc::invalid_argument, "above 0");
  refused([](transaction& t) { t.put("k", "v", ends_with(session_id{7})); }, errc::session_ended, "session 7");
  const auto many = [](std::size_t count, std::size_t size) {
    return [=](transaction& t) {
      for (std::size_t i = 0; i < count; ++i) t.put(std::to_string(i), std::string(size, 'x'));
    };
  };
  refused(many(10'000, 1), errc::too_large, "10001 operations; the limit is 10000");
  refused(many(9000, 2000), errc::too_large, "the limit is 16777216");
  CHECK(chain.attempt<write_result>([&](auto done) { chain.at(0).async_put(reserved_prefix, "x", done); }).error ==
        errc::invalid_argument);
}

TEST_CASE("the head's lower limit applies to a transaction of a node with a higher one", "[transactions]") {
  data_nodes chain{2, [](node_config& config, std::size_t i) { config.value_size_max = i == 0 ? 2000 : 4000; }};
  for (std::size_t i = 0; i < 2; ++i) {
    const auto call = chain.attempt<transaction_result>(
        [&](auto done) { chain.at(i).async_transact(transaction{}.put("k", std::string(3000, 'x')), done); });
    CHECK(call.error == errc::too_large);
    CHECK(mentions(call.result.problem, "the limit is 2000"));
  }
}

/// All nodes share one thread, so a long step of one delays the answers of the others.
const auto allow_long_steps = [](node_config& config, std::size_t) { config.timings = artillery::timing_preset::lan; };

TEST_CASE("the largest transaction, in which every object expires, reaches all replicas", "[transactions]") {
  data_nodes chain{3, allow_long_steps};
  transaction all;
  for (std::size_t i = 0; i < transaction::operations_max; ++i) all.put(std::to_string(i), "v", expires_after(1h));
  const version written = chain.transact(all).version;
  for (std::size_t i = 0; i < 3; ++i)
    CHECK(chain.eventually([&] { return chain.at(i).try_read("9999").version == written; }));
}

TEST_CASE("a transaction of 16 MiB reaches all replicas while others write", "[transactions]") {
  data_nodes chain{3, allow_long_steps};
  bool has_ended = false;
  std::function<void()> write_again = [&] {
    chain.at(0).async_put("busy", "v", [&](std::error_code error, const write_result&) {
      if (!error && !has_ended) write_again();
    });
  };
  for (int i = 0; i < 4; ++i) write_again();
  transaction all;
  const bytes value{std::string((1U << 20U) - 2, 'x')};
  for (int i = 10; i < 26; ++i) all.put(std::to_string(i), value);
  const version written = chain.transact(all).version;
  has_ended = true;
  for (std::size_t i = 0; i < 3; ++i)
    CHECK(chain.eventually([&] { return chain.at(i).try_read("25").version == written; }));
}

TEST_CASE("at the memory limit, only writes that need more memory fail, and at once", "[transactions]") {
  data_nodes chain{2, [](node_config& config, std::size_t) { config.store_bytes_max = 10'000; }};
  const auto of_size = [](std::size_t size) { return bytes{std::string(size, 'x')}; };
  const auto put = [&](const bytes& key, std::size_t size) {
    return chain
        .attempt<write_result>([&](auto done) { chain.tail().async_put(key, of_size(size), call_options{1h}, done); })
        .error;
  };
  REQUIRE_FALSE(put("a", 9000));
  CHECK(put("b", 1000) == errc::store_full);
  CHECK(chain.try_transact(transaction{}.append("a", of_size(1000))).error == errc::store_full);
  const auto together = chain.try_transact(transaction{}.put("b", of_size(600)).put("c", of_size(600)));
  CHECK(together.error == errc::store_full);
  CHECK(mentions(together.result.problem, "store_bytes_max"));
  CHECK(chain.value_of("b") == "(absent)");

  CHECK_FALSE(put("a", 8999));
  chain.transact(transaction{}.set_lifetime("a", expires_after(1h)));
  chain.transact(transaction{}.erase("a").put("b", of_size(8000)));
}

TEST_CASE("additions that are in flight while the head fails count exactly once", "[transactions]") {
  data_nodes chain{3};
  constexpr std::int64_t count = 300;
  std::vector<pending<transaction_result>> calls(count);
  for (const auto& each : calls) chain.tail().async_transact(transaction{}.add("n", 1), call_options{25s}, each);
  const auto is_in_flight = [&] { return chain.at(1).try_read("n").what == local_read::outcome::inconclusive; };
  REQUIRE(chain.all.until_moment(is_in_flight));
  chain.kill(0);
  std::vector<std::int64_t> sums;
  for (const auto& each : calls) {
    const auto call = chain.wait_for(each);
    REQUIRE_FALSE(call.error);
    sums.push_back(call.result.numbers.at(0));
  }
  std::sort(sums.begin(), sums.end());
  CHECK(std::adjacent_find(sums.begin(), sums.end()) == sums.end());
  CHECK(sums.back() == count);
  CHECK(chain.value_of("n") == std::to_string(count));
}

TEST_CASE("a write that only the head acknowledges completes while the tail is down", "[transactions]") {
  data_nodes chain{3};
  chain.run<write_result>([&](auto done) { chain.at(0).async_put("session", "open", done); });
  chain.kill(2);
  const pending<write_result> by_all;
  chain.at(0).async_put("all", "v", call_options{20s}, by_all);
  const call_options by_head = call_options{}.ack(acknowledgement::head);
  chain.run<write_result>([&](auto done) { chain.at(0).async_put("one", "v", by_head, done); });
  const auto sum = chain.run<transaction_result>(
      [&](auto done) { chain.at(0).async_transact(transaction{}.add("n", 2), by_head, done); });
  CHECK(sum.numbers.at(0) == 2);
  CHECK_FALSE(by_all.has_ended());
  CHECK_FALSE(chain.wait_for(by_all).error);
  CHECK(chain.eventually([&] { return chain.at(1).try_read("n").found(); }));
}

TEST_CASE("of two nodes that put an object if it is absent, only the first writes it", "[transactions]") {
  data_nodes chain{2};
  const auto first =
      chain.run<write_result>([&](auto done) { chain.at(0).async_put_if_absent("k", "a", call_options{20s}, done); });
  const auto second = chain.run<write_result>([&](auto done) { chain.at(1).async_put_if_absent("k", "b", done); });
  CHECK(first.applied);
  CHECK(second == write_result{false, first.version});
  CHECK(chain.value_of("k") == "a");
}

TEST_CASE("an add and an append happen only with valid options", "[transactions]") {
  data_nodes chain{1};
  const bool is_valid = GENERATE(true, false);
  const call_options options{is_valid ? 20s : 0s};
  const std::error_code expected = is_valid ? std::error_code{} : errc::invalid_argument;
  node& one = chain.at(0);
  CHECK(chain.attempt<transaction_result>([&](auto done) { one.async_add("n", 4, options, done); }).error == expected);
  CHECK(chain.attempt<transaction_result>([&](auto done) { one.async_append("n", "2", options, done); }).error ==
        expected);
  CHECK(chain.value_of("n") == (is_valid ? "42" : "(absent)"));
}

}  // namespace data_model
