#include "bench/workload.hpp"

#include <array>
#include <chrono>
#include <cmath>
#include <vector>

#include "bench/latencies.hpp"
#include "bench/request_source.hpp"
#include "catch.hpp"

namespace tool::bench {

TEST_CASE("a workload is a name or shares, as people type them", "[bench]") {
  CHECK(shares_text(parse_workload("B")) == "read=95,update=5");
  CHECK(shares_text(parse_workload("insert=10%, read=90%")) == "read=90,insert=10");
  CHECK(shares_text(parse_workload("read-mostly")) == "read=60,update=25,insert=10,scan=5");
  for (const char* name : {"a", "b", "c", "d", "e", "f", "read-mostly"})
    CHECK(parse_workload(shares_text(parse_workload(name))).shares == parse_workload(name).shares);
}

TEST_CASE("a wrong workload is refused with the reason", "[bench]") {
  CHECK_THROWS_WITH(parse_workload("g"), Catch::Contains("no workload 'g': expected a, b"));
  CHECK_THROWS_WITH(parse_workload("read=60,update=25,insert=10"), Catch::Contains("add up to 95"));
  CHECK_THROWS_WITH(parse_workload("read=50,read=50"), Catch::Contains("given twice"));
  for (const char* text : {"write=100", "read=0.5,update=0.5", "read=", "=100", "read=110,update=-10", "read=100,a"})
    CHECK_THROWS_WITH(parse_workload(text), Catch::Contains("invalid share"));
}

TEST_CASE("requests follow the shares of their workload, and Zipf's law", "[bench]") {
  constexpr int draws = 100'000;
  std::vector<double> by_object(100);
  request_source source{parse_workload("read=70,read-update=30"), by_object.size(), 1};
  std::array<double, operation_names.size()> by_operation{};
  for (int i = 0; i < draws; ++i) {
    const request next = source.next();
    ++by_operation.at(static_cast<std::size_t>(next.what));
    ++by_object.at(next.object);
  }
  CHECK(by_operation.front() == Approx(0.7 * draws).epsilon(0.01));
  CHECK(by_operation.front() + by_operation.at(static_cast<std::size_t>(operation::read_update)) == draws);
  const auto weight = [](std::size_t object) { return std::pow(static_cast<double>(object + 1), -0.99); };
  double weights = 0;
  for (std::size_t i = 0; i < by_object.size(); ++i) weights += weight(i);
  for (std::size_t i = 0; i < by_object.size(); ++i) {
    const double expected = draws * weight(i) / weights;
    CHECK(by_object[i] == Approx(expected).margin(4 * std::sqrt(expected)));
  }
}

TEST_CASE("a workload reads a new object only after its insert was acknowledged", "[bench]") {
  request_source source{parse_workload("d"), 1, 1};
  const auto reads_by_object = [&source] {
    std::array<int, 2> reads{};
    for (int i = 0; i < 1000; ++i) {
      if (const request next = source.next(); next.what == operation::read) ++reads.at(next.object);
    }
    return reads;
  };
  CHECK(reads_by_object()[1] == 0);
  source.inserted(1);
  const auto reads = reads_by_object();
  CHECK(reads[1] > reads[0]);
}

TEST_CASE("percentiles of latencies are less than a hundredth too high", "[bench]") {
  const artillery::duration unit{GENERATE(1, 777, 1'000'000'000)};
  latencies all;
  for (int i = 1000; i > 0; --i) all.add(i * unit);
  for (const unsigned rank : {1U, 255U, 256U, 500U, 990U, 999U}) {
    CHECK(all.quantile(rank) >= rank * unit);
    CHECK(100 * all.quantile(rank) < 101 * rank * unit);
  }
  CHECK(all.quantile(1000) == 1000 * unit);
}

}  // namespace tool::bench
