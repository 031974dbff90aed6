#include "data_model/data_nodes.hpp"

namespace data_model {
namespace {

std::string pattern(std::size_t size) {
  std::string text(size, ' ');
  for (std::size_t i = 0; i < size; ++i) text[i] = static_cast<char>('a' + i % 23 + i / 50'000 % 3);
  return text;
}

upload begin_upload(data_nodes& chain, std::optional<std::uint64_t> size = {}) {
  return chain.run<upload>([&](auto done) { chain.tail().async_put_stream("large", size, call_options{20s}, done); });
}

std::error_code write_to(data_nodes& chain, upload& to, const bytes& data) {
  return chain.attempt<bool>([&](auto done) { to.async_write(data, done); }).error;
}

ended<transaction_result> finish(data_nodes& chain, upload& what) {
  return chain.attempt<transaction_result>([&](auto done) { what.async_finish(done); });
}

download begin_download(data_nodes& chain, const bytes& key = "large") {
  return chain.run<download>([&](auto done) { chain.tail().async_get_stream(key, call_options{20s}, done); });
}

ended<std::string> rest_of(data_nodes& chain, download& from) {
  std::string text;
  for (;;) {
    const auto piece = chain.attempt<bytes>([&](auto done) { from.async_read(done); });
    if (piece.error || piece.result.empty()) return {piece.error, text};
    text += piece.result.text();
  }
}

bool has_no_pieces(data_nodes& chain) {
  return chain.eventually([&] {
    return data_nodes::metric(chain.tail(), "replication.memory_bytes") < 1000 &&
           data_nodes::metric(chain.tail(), "replication.client_sessions") == 0;
  });
}

}  // namespace

TEST_CASE("a large value becomes visible when it is whole, even if the head fails in between", "[large values]") {
  data_nodes chain{3};
  chain.put("large", "before");
  const bytes value = pattern(3'000'000);
  upload to = begin_upload(chain, value.size());
  REQUIRE_FALSE(write_to(chain, to, value.slice(0, 1000)));
  REQUIRE_FALSE(write_to(chain, to, value.slice(1000, 1'500'000)));
  chain.kill(0);
  REQUIRE_FALSE(write_to(chain, to, value.slice(1'501'000)));
  CHECK(chain.value_of("large") == "before");
  const auto finished = finish(chain, to);
  REQUIRE_FALSE(finished.error);

  download from = begin_download(chain);
  CHECK(from.version() == finished.result.version);
  CHECK(from.size() == value.size());
  CHECK((rest_of(chain, from).result == value.text()));
  CHECK(large_value_size(chain.value_of("large")) == value.size());
  CHECK(keys_of(chain.try_scan({}).result.objects) == "large");
}

TEST_CASE("streams also carry empty, small and absent values", "[large values]") {
  data_nodes chain{1};
  upload empty = begin_upload(chain);
  REQUIRE_FALSE(finish(chain, empty).error);
  CHECK(write_to(chain, empty, "late") == errc::invalid_argument);
  download nothing = begin_download(chain);
  CHECK(nothing.found());
  CHECK(rest_of(chain, nothing).result.empty());
  chain.put("small", "value");
  download small = begin_download(chain, "small");
  CHECK(rest_of(chain, small).result == "value");
  CHECK_FALSE(begin_download(chain, "absent").found());
}

TEST_CASE("the pieces of an abandoned upload are removed", "[large values]") {
  data_nodes chain{1, [](node_config& config, std::size_t) { config.value_size_max = 1024; }};
  {
    upload to = begin_upload(chain);
    REQUIRE_FALSE(write_to(chain, to, pattern(600'000)));
    CHECK(data_nodes::metric(chain.tail(), "replication.memory_bytes") > 500'000);
  }
  CHECK(has_no_pieces(chain));
  CHECK(chain.value_of("large") == "(absent)");
}

TEST_CASE("a reader finishes a value that is overwritten, but not one that is erased or expires", "[large values]") {
  data_nodes chain{1};
  const std::string how = GENERATE("overwritten", "erased", "expired");
  const std::string value = pattern(1'500'000);
  upload to = begin_upload(chain);
  REQUIRE_FALSE(write_to(chain, to, value));
  REQUIRE_FALSE(finish(chain, to).error);
  CHECK(chain.try_transact(transaction{}.append("large", "x")).error == errc::too_large);
  const bytes descriptor = chain.value_of("large");
  CHECK(chain.try_transact(transaction{}.put("copy", descriptor)).error == errc::invalid_argument);
  CHECK(chain.attempt<write_result>([&](auto done) { chain.at(0).async_put("large", descriptor, done); }).error ==
        errc::invalid_argument);
  download from = begin_download(chain);
  if (how == "overwritten") {
    chain.put("large", "small");
    CHECK((rest_of(chain, from).result == value));
    return;
  }
  chain.transact(how == "erased" ? transaction{}.erase("large")
                                 : transaction{}.set_lifetime("large", expires_after(1ms)));
  REQUIRE(has_no_pieces(chain));
  CHECK(rest_of(chain, from).error == errc::value_replaced);
}

TEST_CASE("a value above a limit is refused with the limit", "[large values]") {
  data_nodes chain{1, [](node_config& config, std::size_t) { config.large_value_size_max = 500'000; }};
  const auto refused = chain.attempt<upload>([&](auto done) { chain.at(0).async_put_stream("large", 500'001, done); });
  CHECK(refused.error == errc::too_large);
  CHECK(mentions(refused.result.problem(), "the limit is 500000"));

  upload unannounced = begin_upload(chain);
  CHECK_FALSE(write_to(chain, unannounced, pattern(500'000)));
  CHECK(write_to(chain, unannounced, "x") == errc::too_large);
  CHECK(mentions(finish(chain, unannounced).result.problem, "the limit is 500000"));

  upload cut_short = begin_upload(chain, 10);
  CHECK_FALSE(write_to(chain, cut_short, "five."));
  CHECK(finish(chain, cut_short).error == errc::invalid_argument);
  CHECK(has_no_pieces(chain));
}

}  // namespace data_model
