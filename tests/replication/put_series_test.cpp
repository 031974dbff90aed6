// Several puts as one request (R10).
#include "replication/wire/put_series.hpp"

#include <string>
#include <vector>

#include "catch.hpp"
#include "replication/model/reserved.hpp"
#include "replication/simulated_chain.hpp"

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;

namespace {

/// Three replicas that take values of up to 20 bytes. The client has a session.
class series_chain : public simulated_chain {
public:
  explicit series_chain(replica_config config = {}, adaptation adapt = {})
      : simulated_chain{3, read_mode::apportioned, with_small_values(std::move(config)), std::move(adapt)} {
    write(write::erase("k"));
    run(5ms);
  }

  /// All puts have the key "k".
  request_id begin_series(const std::vector<std::string>& values) {
    std::vector<key_value> puts;
    puts.reserve(values.size());
    for (const std::string& each : values) puts.push_back({"k", each});
    return begin_plan(encode_series(puts));
  }
  write_answer series(const std::vector<std::string>& values) { return end_write(begin_series(values)); }
  /// The head takes the first attempt, and its link to the client breaks before the answer.
  write_answer series_with_lost_answer(const std::vector<std::string>& values) {
    world.set_stream_timeout(100ms);
    world.cut(host(0), client_host());
    world.cut(host(2), client_host());
    const request_id request = begin_series(values);
    REQUIRE(world.run_until([&] { return client().counters().links_lost > 0; }, patience));
    world.heal();
    return end_write(request);
  }
  /// The values that the tail has applied when nothing happens any more, in their order.
  [[nodiscard]] std::string written() {
    run(2s);
    std::string all;
    for (const sim::applied_effect& each : replica(2).objects().applied()) all += each.value;
    return all;
  }

private:
  static replica_config with_small_values(replica_config config) {
    config.value_size_max = 20;
    return config;
  }
};

replica_config with_window_of_one_record() {
  replica_config config;
  config.window_bytes_max = 1;
  return config;
}

std::string above_the_limit() {
  constexpr std::size_t size = 21;
  std::string value(size, 'x');
  return value;
}

}  // namespace

TEST_CASE("a series takes as many messages as one write, and keeps its order", "[replication][series]") {
  series_chain chain;
  const std::uint64_t before = chain.world.counters().frames_sent;
  const auto answer = chain.series({"a", "b", "c", "d", "e"});
  chain.run(5ms);
  CHECK(chain.world.counters().frames_sent - before == 7);
  CHECK(answer.numbers.at(0) == 5);
  CHECK(answer.result.version == chain.read("k").result.version);
  CHECK(chain.written() == "abcde");
}

TEST_CASE("the tail answers a series of one put", "[replication][series]") {
  series_chain chain;
  chain.world.hold(chain.host(0), chain.client_host());
  const request_id request = chain.begin_series({"a"});
  chain.run(5ms);
  REQUIRE(chain.answered(request));
  CHECK(chain.end_write(request).numbers.at(0) == 1);
}

TEST_CASE("a series ends before a put that the head refuses", "[replication][series]") {
  series_chain chain;
  CHECK(chain.series({"a", "b", above_the_limit(), "c"}).numbers.at(0) == 2);
  CHECK(chain.series({above_the_limit(), "c"}).error == errc::too_large);
  CHECK(chain.put("k", "d").result.applied);
  CHECK(chain.written() == "abd");
}

TEST_CASE("a series ends where the window is full", "[replication][series]") {
  series_chain chain{with_window_of_one_record()};
  CHECK(chain.series({"a", "b", "c"}).numbers.at(0) == 1);
  CHECK(chain.written() == "a");
}

TEST_CASE("a series whose answer was lost is repeated, and writes each put once", "[replication][series]") {
  SECTION("the head has taken it whole") {
    series_chain chain;
    CHECK(chain.series_with_lost_answer({"a", "b", "c", "d"}).numbers.at(0) == 4);
    CHECK(chain.replica(0).core().counters().duplicate_writes > 0);
    CHECK(chain.written() == "abcd");
  }
  SECTION("a part is no answer, since the lost attempt might still add puts") {
    series_chain chain{with_window_of_one_record()};
    CHECK(chain.series_with_lost_answer({"a", "b", "c", "d"}).numbers.at(0) == 4);
    CHECK(chain.client_process().repeated_series() == 2);
    CHECK(chain.written() == "abcd");
  }
  SECTION("a refusal is no answer either") {
    series_chain chain;
    CHECK(chain.series_with_lost_answer({"a", above_the_limit(), "b"}).error == errc::outcome_unknown);
    CHECK(chain.written() == "a");
  }
  SECTION("it has no more puts than the head keeps results") {
    replica_config config;
    config.results_per_session_max = 3;
    series_chain chain{config};
    CHECK(chain.series_with_lost_answer({"a", "b", "c", "d"}).numbers.at(0) == 3);
    CHECK(chain.written() == "abc");
  }
}

TEST_CASE("a series reaches the head through another replica", "[replication][series]") {
  series_chain chain;
  chain.world.cut(chain.client_host(), chain.host(0));
  chain.world.cut(chain.host(0), chain.client_host());
  CHECK(chain.series({"a", "b", "c"}).numbers.at(0) == 3);
  CHECK(chain.replica(1).core().counters().forwarded_writes > 0);
  CHECK(chain.written() == "abc");
}

TEST_CASE("a series that reaches the head through another replica learns why it is refused", "[replication][series]") {
  series_chain chain;
  chain.world.cut(chain.client_host(), chain.host(0));
  chain.world.cut(chain.host(0), chain.client_host());
  REQUIRE_FALSE(chain.write(write::erase("k")).error);  // now the client writes through another replica

  const bytes reserved = session_key(session_id{1});
  const std::vector<key_value> puts{{reserved.text(), "a"}, {"k", "b"}};
  CHECK(chain.end_write(chain.begin_plan(encode_series(puts))).error == errc::invalid_argument);
}

TEST_CASE("only the head must know series", "[replication][series]") {
  const std::size_t older = GENERATE(0U, 1U, 2U);
  series_chain chain{{},
                     [older](std::size_t i, replica_config&, sim::replica_driving& how) { how.is_older = i == older; }};
  const auto answer = chain.series({"a", "b", "c"});
  CHECK(answer.error == (older == 0 ? make_error_code(errc::unsupported_version) : std::error_code{}));
  CHECK(chain.written() == (older == 0 ? "" : "abc"));
}

TEST_CASE("a malformed series writes nothing", "[replication][series]") {
  series_chain chain;
  const std::vector<key_value> puts{{"k", "a"}, {"k", "b"}, {"k", "c"}};
  const bytes whole = encode_series(puts);
  CHECK(chain.end_write(chain.begin_plan(whole.slice(0, whole.size() - 1))).error == errc::invalid_argument);
  CHECK(chain.written().empty());
}

TEST_CASE("a series has limits, and its reader takes only a whole one", "[replication][series][wire]") {
  const std::vector<key_value> two{{"k", "value"}, {"ey", ""}};
  const bytes plan = encode_series(two);
  CHECK(plan.text() == std::string_view{"\12\2\1k\5value\2ey\0", 14});
  auto reader = series_reader::open(plan).value();
  CHECK(reader.take().value == "value");
  CHECK(reader.take().key == "ey");
  CHECK(reader.at_end());
  CHECK_FALSE(decode_plan(plan));
  CHECK(puts_of_series(encode_plan(transaction{}.put("k", "v"))) == 0);
  for (std::size_t size = 0; size < plan.size(); ++size) CHECK_FALSE(series_reader::open(plan.view().first(size)));
  CHECK_FALSE(series_reader::open(as_bytes(std::string{plan.text()} + "x")));
  CHECK_FALSE(series_reader::open(encode_series(std::vector<key_value>{{"k", "v"}, {"", "no key"}})));

  CHECK(puts_of_series(encode_series(std::vector<key_value>(series_puts_max + 1, {"k", "v"}))) == series_puts_max);
  const std::string half(series_bytes_max / 2 - 1, 'x');
  CHECK(puts_of_series(encode_series(std::vector<key_value>(3, {"k", half}))) == 2);
  const std::string larger(series_bytes_max + 1, 'x');
  CHECK(puts_of_series(encode_series(std::vector<key_value>(2, {"k", larger}))) == 1);
}
