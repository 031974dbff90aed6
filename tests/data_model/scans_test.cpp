#include "artillery/replication/engine.hpp"
#include "data_model/data_nodes.hpp"
#include "replication/map_engine.hpp"
#include "support/scratch_directory.hpp"

namespace data_model {
namespace {

/// A store as written for the first release: it has no order.
class unordered_store final : public store {
public:
  [[nodiscard]] stored fetch(std::string_view key) const override { return inner_.fetch(key); }
  using store::fetch;
  [[nodiscard]] stored fetch_at(std::string_view key, std::uint64_t at) const override {
    return inner_.fetch_at(key, at);
  }
  void apply(std::string_view key, const stored& written) override { inner_.apply(key, written); }
  void commit(std::string_view key, std::uint64_t seq) override { inner_.commit(key, seq); }
  [[nodiscard]] std::size_t parts() const override { return inner_.parts(); }
  [[nodiscard]] std::vector<object> copy_part(std::size_t part, std::uint64_t at) const override {
    return inner_.copy_part(part, at);
  }
  void clear() override { inner_.clear(); }
  [[nodiscard]] std::size_t size() const override { return inner_.size(); }

private:
  memory_store inner_;
};

/// Returns the keys of each page, with a bar between the pages.
std::string pages_of(data_nodes& chain, const key_range& range, scan_options page) {
  std::string text;
  for (;;) {
    const auto call = chain.try_scan(range, page);
    REQUIRE_FALSE(call.error);
    text += keys_of(call.result.objects);
    if (call.result.cursor.empty()) return text;
    text += " | ";
    page.cursor(call.result.cursor);
  }
}

}  // namespace

TEST_CASE("every kind of store is scanned in order, and keeps lifetimes over a restart", "[scans]") {
  const std::string kind = GENERATE("memory", "unordered", "engine");
  CAPTURE(kind);
  const support::scratch_directory scratch;
  const auto engine = std::make_shared<map_engine>();
  const auto adapt = [&](node_config& config, std::size_t) {
    config.directory = scratch.file("node");
    if (kind == "unordered") config.objects = std::make_shared<unordered_store>();
    if (kind == "engine") config.objects = std::make_shared<engine_store>(engine);
  };
  const auto check_order = [](data_nodes& chain) {
    CHECK(pages_of(chain, {}, {}) == "a b/1 b/3 b/4 b/5 c \xff\xff\xff");
    CHECK(pages_of(chain, key_range::prefix("b/"), scan_options{}.limit(2)) == "b/1 b/3 | b/4 b/5");
    CHECK(pages_of(chain, {}, scan_options{}.limit(3).reverse()) == "\xff\xff\xff c b/5 | b/4 b/3 b/1 | a");
    CHECK(pages_of(chain, {"b/2", "b/5"}, scan_options{}.reverse()) == "b/4 b/3");
    CHECK(pages_of(chain, key_range::prefix("\xff"), {}) == "\xff\xff\xff");
    CHECK(pages_of(chain, {"b", "b"}, {}).empty());
    CHECK(chain.read({"c"})[0].expires_in > 59min);
  };
  {
    data_nodes chain{1, adapt};
    version last;
    for (const char* key : {"b/5", "b/2", "a", "\xff\xff\xff", "b/1"}) last = chain.put(key, "v");
    if (kind == "engine") REQUIRE(chain.eventually([&] { return engine->last_applied().seq >= last.seq; }));
    chain.transact(transaction{}.erase("b/2").put("b/4", "v").put("b/3", "v").put("c", "v", expires_after(1h)));
    check_order(chain);
    chain.run<bool>([&](auto done) { chain.at(0).async_leave(done); });
  }
  data_nodes again{1, adapt};
  check_order(again);
  again.transact(transaction{}.set_lifetime("c", expires_after(1ms)));
  CHECK(again.eventually([&] { return again.at(0).try_read("c").absent(); }));
}

TEST_CASE("a scan with bad input fails with the cause", "[scans]") {
  data_nodes chain{1};
  data_nodes other{1};
  for (data_nodes* each : {&chain, &other}) each->transact(transaction{}.put("a", "1").put("b", "2"));
  const bytes cursor = chain.try_scan({}, scan_options{}.limit(1)).result.cursor;
  CHECK(keys_of(chain.try_scan({}, scan_options{}.cursor(cursor)).result.objects) == "b");
  CHECK(chain.try_scan({"a", "z"}, scan_options{}.cursor(cursor)).error == errc::invalid_cursor);
  CHECK(chain.try_scan({}, scan_options{}.cursor(cursor).reverse()).error == errc::invalid_cursor);
  CHECK(other.try_scan({}, scan_options{}.cursor(cursor)).error == errc::invalid_cursor);
  CHECK(chain.try_scan({}, scan_options{}.cursor("x")).error == errc::invalid_cursor);
  CHECK(chain.try_scan({"b", "a"}).error == errc::invalid_range);
  CHECK(chain.try_scan({}, scan_options{}.limit(0)).error == errc::invalid_argument);
  CHECK(mentions(chain.try_scan({}, scan_options{}.limit(10'001)).result.problem, "10001; it must be 1 to 10000"));
  CHECK(mentions(chain.try_scan({"b", "a"}).result.problem, "begins at 'b', after its end 'a'"));
  CHECK(chain.try_scan(key_range::prefix(std::string(1025, 'k'))).error == errc::invalid_argument);
}

TEST_CASE("large values end a page early, and are too much for one read of many keys", "[scans]") {
  data_nodes chain{1};
  std::vector<bytes> keys;
  for (int i = 0; i < 9; ++i) chain.put(keys.emplace_back(std::to_string(i)), std::string(1'000'000, 'x'));
  CHECK(pages_of(chain, {"0", "3"}, {}) == "0 | 1 | 2");
  CHECK(pages_of(chain, {"0", "3"}, scan_options{}.keys_only()) == "0 1 2");
  CHECK(chain.attempt<objects_result>([&](auto done) { chain.at(0).async_read(keys, strong, done); }).error ==
        errc::too_large);
}

TEST_CASE("a range of more objects than one page is counted and erased", "[scans]") {
  data_nodes chain{1};
  constexpr std::size_t count = 10'250;
  for (std::size_t first = 0; first < count; first += 250) {
    transaction some;
    for (std::size_t i = first; i < first + 250; ++i) some.put("n/" + std::to_string(i), "");
    chain.transact(some);
  }
  chain.put("other", "v");
  const auto counted = [&](const key_range& range) {
    return chain.run<count_result>([&](auto done) { chain.at(0).async_count(range, strong, done); });
  };
  CHECK(counted(key_range::prefix("n/")).count == count);
  CHECK_FALSE(counted({}).is_atomic);
  const key_range doomed = key_range::prefix("n/");
  CHECK(chain.run<erase_result>([&](auto done) { chain.at(0).async_erase_range(doomed, done); }).erased == count);
  CHECK(counted({}).count == 1);
  CHECK(counted({}).is_atomic);
}

TEST_CASE("each replica shows a transfer whole or not at all, at each consistency level", "[scans]") {
  const lease_mode leases = GENERATE(lease_mode::timed, lease_mode::none);
  data_nodes chain{3, [&](node_config& config, std::size_t) { config.leases = leases; }};
  chain.transact(transaction{}.put("a", "100").put("b", "0"));
  for (int round = 1; round <= 12; ++round) {
    const pending<transaction_result> transfer;
    chain.at(0).async_transact(transaction{}.add("a", -1).add("b", 1), transfer);
    for (const consistency level : {strong, eventual, bounded(1s), bounded(1U)}) {
      const auto page = chain.run<objects_result>(
          [&](auto done) { chain.at(static_cast<std::size_t>(round) % 3).async_scan({}, level, done); });
      REQUIRE(page.objects.size() == 2);
      CHECK(page.objects[0].version == page.objects[1].version);
      CHECK(page.objects[0].version.seq <= page.as_of.seq);
    }
    REQUIRE_FALSE(chain.wait_for(transfer).error);
  }
  CHECK(chain.value_of("b") == "12");
}

}  // namespace data_model
