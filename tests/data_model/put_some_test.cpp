#include <span>

#include "data_model/data_nodes.hpp"
#include "replication/failing_store.hpp"

namespace data_model {
namespace {

ended<std::size_t> try_put_some(data_nodes& chain, const std::vector<key_value>& puts) {
  return chain.attempt<std::size_t>([&](auto done) { chain.tail().async_put_some(puts, call_options{20s}, done); });
}

std::size_t put_some(data_nodes& chain, const std::vector<key_value>& puts) {
  const ended<std::size_t> call = try_put_some(chain, puts);
  INFO(call.error.message());
  REQUIRE_FALSE(call.error);
  return call.result;
}

}  // namespace

TEST_CASE("a watch sees each of several puts as a write of its own, in their order", "[put_some]") {
  data_nodes chain{3};
  version before = chain.put("other", "v");
  watch all = chain.at(0).watch({}, before);
  CHECK(put_some(chain, {{"a", "1"}, {"b", "2"}, {"a", "3"}, {"c", ""}}) == 4);
  CHECK(chain.value_of("a") == "3");
  std::string seen;
  for (std::size_t count = 0; count < 4;) {
    const auto next = chain.next(all);
    REQUIRE_FALSE(next.error);
    for (const change& each : next.result.changes) {
      seen += std::string{each.key.text()} + '=' + std::string{each.value.value().text()} + ' ';
      CHECK(std::exchange(before, each.version) < each.version);
      ++count;
    }
  }
  CHECK(seen == "a=1 b=2 a=3 c= ");
}

TEST_CASE("the bytes of several puts are copied before the call returns", "[put_some]") {
  data_nodes chain{1};
  std::string value = "before";
  const pending<std::size_t> call;
  chain.tail().async_put_some(std::vector<key_value>{{"a", value}, {"b", value}}, call);
  value = "behind";
  CHECK(chain.wait_for(call).result == 2);
  CHECK(chain.value_of("b") == "before");
}

TEST_CASE("a call for several puts ends at its limits, and before a put that is refused", "[put_some]") {
  data_nodes chain{2, [](node_config& config, std::size_t) { config.value_size_max = 300'000; }};
  CHECK(put_some(chain, std::vector<key_value>(1025, {"k", "v"})) == 1024);
  const std::string third(100'000, 'x');
  CHECK(put_some(chain, std::vector<key_value>(3, {"k", third})) == 2);
  const std::string largest(300'000, 'x');
  CHECK(put_some(chain, {{"k", largest}, {"never", "v"}}) == 1);
  CHECK(try_put_some(chain, {}).error == errc::invalid_argument);

  const std::string long_key(key_size_max + 1, 'k');
  const std::string reserved = std::string{reserved_prefix} + "k";
  const std::string too_large = largest + "x";
  for (const auto& [put, error] : std::vector<std::pair<key_value, errc>>{{{"", "v"}, errc::invalid_argument},
                                                                          {{long_key, "v"}, errc::invalid_argument},
                                                                          {{reserved, "v"}, errc::invalid_argument},
                                                                          {{"k", too_large}, errc::too_large}}) {
    CHECK(put_some(chain, {{"a", "1"}, put, {"never", "v"}}) == 1);
    const ended<std::size_t> refused = try_put_some(chain, {put, {"never", "v"}});
    CHECK(refused.error == error);
    CHECK(refused.result == 0);
  }
  CHECK(chain.value_of("never") == "(absent)");
}

TEST_CASE("several puts end where the store is full", "[put_some]") {
  data_nodes chain{2, [](node_config& config, std::size_t) { config.store_bytes_max = 10'000; }};
  const std::string value(4000, 'x');
  CHECK(put_some(chain, {{"a", value}, {"b", value}, {"c", value}, {"d", "small"}}) == 2);
  CHECK(try_put_some(chain, {{"c", value}, {"d", "small"}}).error == errc::store_full);
  CHECK(chain.value_of("b") == value);
  CHECK(chain.value_of("d") == "(absent)");
}

TEST_CASE("several puts end where a user's store throws, and a further call goes on", "[put_some]") {
  const auto objects = std::make_shared<failing_store>();
  const auto applies_until_fault = std::make_shared<int>(0);
  objects->on_call = [applies_until_fault](std::string_view function) {
    const bool throws = function.starts_with("apply") && --*applies_until_fault == 0;
    return throws ? failing_store::fault::before : failing_store::fault::none;
  };
  data_nodes chain{1, [&](node_config& config, std::size_t) { config.objects = objects; }};
  chain.put("other", "v");
  *applies_until_fault = 3;
  CHECK(put_some(chain, {{"a", "1"}, {"b", "2"}, {"c", "3"}, {"d", "4"}}) == 2);
  CHECK(chain.value_of("c") == "(absent)");
  CHECK(put_some(chain, {{"c", "3"}, {"d", "4"}}) == 2);
  CHECK(chain.value_of("d") == "4");
}

}  // namespace data_model
