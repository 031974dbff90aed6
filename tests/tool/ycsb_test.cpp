#include <algorithm>
#include <any>
#include <array>
#include <cmath>
#include <functional>
#include <iterator>
#include <numeric>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "bench/cli/preconditions.hpp"
#include "bench/cli/run_settings.hpp"
#include "bench/cli/ycsb_workload.hpp"
#include "bench/record_source.hpp"
#include "bench/request_source.hpp"
#include "catch.hpp"
#include "command_line/program.hpp"

// Tests how `artillery bench` reads YCSB's workload files, and that the generated load matches them.

namespace tool::bench {
namespace {

constexpr int ycsb_draws = 100'000;

bench_options options_of_file(const std::string& text) {
  properties all{{"recordcount", {"100", "-p"}}, {"operationcount", {"1000", "-p"}}};
  read_properties(text, "file", all);
  bench_options options;
  apply_properties(all, {}, options);
  return options;
}

bench_options options_of_command(const std::string& line) {
  std::istringstream words{line.substr(line.find("bench"))};
  using word_iterator = std::istream_iterator<std::string>;
  return std::any_cast<bench_options>(parse_command_line({word_iterator{words}, word_iterator{}}).options);
}

/// Counts the requests of a workload file in `classes` classes.
std::vector<double> count_requests(const std::string& file, std::size_t classes,
                                   const std::function<std::size_t(const request&)>& classify) {
  const bench_options options = options_of_file(file);
  request_source source{options.mix, options.objects, 1, options.operations.value_or(0)};
  std::vector<double> counts(classes);
  for (int i = 0; i < ycsb_draws; ++i) {
    const request next = source.next();
    if (next.what == operation::insert) source.inserted(next.object);
    ++counts.at(classify(next));
  }
  return counts;
}

/// Checks each count to within 4.5 standard deviations. `weight` gets the number of a class.
void check_shares(const std::vector<double>& counts, const std::function<double(double)>& weight) {
  double sum = 0;
  for (std::size_t i = 0; i < counts.size(); ++i) sum += weight(static_cast<double>(i));
  for (std::size_t i = 0; i < counts.size(); ++i) {
    CAPTURE(i);
    const double share = weight(static_cast<double>(i)) / sum;
    REQUIRE(counts[i] == Approx(ycsb_draws * share).margin(4.5 * std::sqrt(ycsb_draws * share * (1 - share))));
  }
}

}  // namespace

TEST_CASE("a workload file gives the same load however it is spelled", "[bench]") {
  const std::string text = GENERATE(
      "\xef\xbb\xbfrecordcount=50\r\nfieldlength=70\r\n", "recordcount:50\rfieldlength : 70",
      "  recordcount 50 \t\n\n\tfieldlength\t=\t70  ",
      "# a comment does not continue \\\nrecordcount=50\nfieldlength=70\n ! fieldlength=9",
      "record\\\r\n   count=5\\\n 0\nfieldlength=70\\",
      "recordcount=1\nrecord\\u0063ount=+50\npath=C:\\\\\nfieldlength=70",
      "workload=com.yahoo.ycsb.workloads.CoreWorkload\nrecordcount=50\nfieldlength=70\nreadallfields=TRUE",
      "workload=core\nrecordcount=50\nfieldlength=70",
      "workload=site.ycsb.workloads.CoreWorkload\nrecordcount=50\nfieldlength=70\ninsertstart=0\ninsertcount=50");
  CHECK(repeating_command(options_of_file(text)) ==
        repeating_command(options_of_file("recordcount=50\nfieldlength=70")));
}

TEST_CASE("missing properties have YCSB's defaults", "[bench]") {
  const bench_options options = options_of_file("");
  CHECK(load_title(options) == "read=95,update=5; uniform; 100 objects of 1000 bytes; 1 client with pipeline depth 1");
  CHECK(options.mix.scan_length.most == 1000);
  CHECK(options.record.has_hashed_keys);
  CHECK(options.rates.empty());
  CHECK_FALSE(options.length);
}

TEST_CASE("a wrong or unsupported property is refused with its name and line", "[bench]") {
  const std::string line =
      GENERATE("workload=site.ycsb.workloads.TimeSeriesWorkload", "readallfields=false", "dataintegrity=true",
               "dotransactions=false", "insertstart=5", "insertcount=5", "fieldlengthdistribution=histogram",
               "requestdistribution=normal", "deleteproportion=0.1", "zipfianconstant=0.5", "readproportion=-1",
               "readproportion=nan", "readproportion=0,5", "readproportion=", "recordcount=0", "recordcount=10 # few",
               "threadcount=2049", "fieldlength=7000000", "minscanlength=1001", "writeallfields=yes");
  CHECK_THROWS_WITH(options_of_file("fieldcount=\\\r\n10\r\n" + line), Catch::Contains("file:3: " + line + ": "));
}

TEST_CASE("a workload that gives no load is refused", "[bench]") {
  CHECK_THROWS_WITH(options_of_file("readproportion=0\nupdateproportion=0"), Catch::Contains("all proportions are 0"));
  CHECK_THROWS_WITH(options_of_file(std::string{"\xff\xfer\0", 4}), Catch::Contains("UTF-16"));
  CHECK_THROWS_WITH(options_of_command("bench -p fieldcount=1"), Catch::Contains("no recordcount"));
  CHECK_THROWS_WITH(options_of_command("bench -p workloada"), Catch::Contains("use -P"));
  CHECK_THROWS_WITH(options_of_command("bench --rate 10,000"), Catch::Contains("--rate"));
}

TEST_CASE("notes point out surprising weights, whole updates, typos and foreign properties", "[bench]") {
  const auto notes = options_of_file("readproportion=0.45\nthredcount=4\nredis.password=secret\nport=1").notes;
  REQUIRE(notes.size() == 4);
  CHECK_THAT(notes[0], Catch::Contains("read=90,update=10") && Catch::Contains("updateproportion=0.05"));
  CHECK_THAT(notes[1], Catch::Contains("writes all 10 fields"));
  CHECK_THAT(notes[2], Catch::Contains("Did you mean threadcount?"));
  CHECK_THAT(notes[3], Catch::Contains("ignored: port, redis.password.") && !Catch::Contains("secret"));
}

TEST_CASE("options of the command line override properties", "[bench]") {
  const std::string given =
      " -p recordcount=5 -p threadcount=2 -p target=7 -p operationcount=9 -p maxexecutiontime=3"
      " -p requestdistribution=latest -p fieldlength=4";
  CHECK_THAT(
      repeating_command(options_of_command("bench" + given)),
      Catch::Contains("--clients 2") && Catch::Contains("latest --duration 3s --objects 5 --operations 9 --rate 7"));
  const bench_options options = options_of_command(
      "bench --objects 6 --clients 3 --rate 1,2 --duration 1s --distribution hotspot --value-size 8 --workload a" +
      given);
  CHECK(load_title(options) == "read=50,update=50; hotspot; 6 objects of 8 bytes; 3 clients with pipeline depth 1");
  CHECK(options.rates == std::vector<std::uint64_t>{1, 2});
  CHECK(options.length == std::chrono::seconds{1});
  CHECK_FALSE(options.operations);
  CHECK(options.notes.empty());
}

TEST_CASE("a repeated load is comparable on another system, and a changed load is not", "[bench]") {
  const bench_options first = options_of_file(
      "scanproportion=2\nrequestdistribution=hotspot\nhotspotopnfraction=0.5\n"
      "fieldlengthdistribution=zipfian\nminfieldlength=3\nzeropadding=25");
  std::string line = repeating_command(first);
  line.erase(line.find("--read-at any"), 13);
  CHECK(comparable_settings(options_of_command(line + " --target redis://127.0.0.1:1 --label x")) ==
        comparable_settings(first));
  CHECK(comparable_settings(options_of_command(line + " -p maxscanlength=5")) != comparable_settings(first));
}

TEST_CASE("the operations of each mix match the file's weights with each distribution", "[bench]") {
  using weights = std::array<double, operation_names.size()>;
  const weights mix = GENERATE(weights{0.5, 0.5}, weights{0.95, 0.05}, weights{1}, weights{0.95, 0, 0.05},
                               weights{0, 0, 0.05, 0, 0.95}, weights{0.5, 0, 0, 0.5}, weights{3, 2, 1, 0.01, 7});
  const std::array<std::string, 5> names{"read", "update", "insert", "readmodifywrite", "scan"};
  std::string file = "requestdistribution=" + std::string{GENERATE(from_range(distribution_names))};
  for (std::size_t i = 0; i < mix.size(); ++i) file += '\n' + names.at(i) + "proportion=" + decimal_text(mix.at(i));
  CAPTURE(file);
  check_shares(count_requests(file, mix.size(), [](const request& one) { return static_cast<std::size_t>(one.what); }),
               [&mix](double kind) { return mix.at(static_cast<std::size_t>(kind)); });
}

TEST_CASE("objects are chosen according to the file's distribution", "[bench]") {
  const auto uses = [](const std::string& spread) {
    return count_requests("requestdistribution=" + spread, 100, &request::object);
  };
  check_shares(uses("uniform"), [](double) { return 1; });
  CHECK(uses("sequential") == std::vector<double>(100, 0.01 * ycsb_draws));
  check_shares(uses("latest"), [](double object) { return std::pow(100 - object, -0.99); });
  check_shares(uses("hotspot"), [](double object) { return object < 20 ? 0.8 / 20 : 0.2 / 80; });
  check_shares(uses("hotspot\nhotspotdatafraction=0.1\nhotspotopnfraction=0.5"),
               [](double object) { return object < 10 ? 9 : 1; });
  check_shares(uses("hotspot\nhotspotdatafraction=1"), [](double) { return 1; });
  check_shares(uses("exponential"), [](double object) { return std::pow(0.05, -object / 85.71); });
  check_shares(uses("exponential\nexponential.percentile=50\nexponential.frac=0.2"),
               [](double object) { return std::pow(2, object / 20); });
}

TEST_CASE("YCSB's zipfian distribution scatters hot objects whose shares do not depend on the record count",
          "[bench]") {
  const std::size_t records = GENERATE(5000U, 100'000U);
  auto uses =
      count_requests("requestdistribution=zipfian\nrecordcount=" + std::to_string(records), records, &request::object);
  CHECK(std::accumulate(uses.begin(), uses.begin() + 10, 0.0) < 0.01 * ycsb_draws);
  std::ranges::sort(uses, std::greater{});
  constexpr double weight_of_all_ranks = 26.469;
  for (const unsigned rank : {1U, 2U, 3U, 10U}) {
    const double expected = ycsb_draws * std::pow(rank, -0.99) / weight_of_all_ranks;
    CHECK(uses.at(rank - 1) == Approx(expected).margin(4.5 * std::sqrt(expected)));
  }
}

TEST_CASE("inserted objects are used by the same distributions as in YCSB", "[bench]") {
  const std::string name{GENERATE(from_range(distribution_names))};
  const auto is_reuse = [](const request& one) { return one.what != operation::insert && one.object >= 100; };
  const bool uses_inserted = count_requests("insertproportion=0.1\nrequestdistribution=" + name, 2, is_reuse)[1] > 0;
  CHECK(uses_inserted == (name == "zipfian" || name == "latest" || name == "exponential"));
}

TEST_CASE("the lengths of scans and fields follow the file's distribution", "[bench]") {
  const std::string spread = GENERATE("uniform", "zipfian");
  const auto weight = [&spread](double length) {
    return length < 5 ? 0 : std::pow(length - 4, spread == "zipfian" ? -0.99 : 0);
  };
  const std::string scans =
      "readproportion=0\nupdateproportion=0\nscanproportion=1\nminscanlength=5\nmaxscanlength=30\n";
  check_shares(count_requests(scans + "scanlengthdistribution=" + spread, 31, &request::length), weight);

  record_source records{
      "", options_of_file("fieldcount=1\nminfieldlength=5\nfieldlength=30\nfieldlengthdistribution=" + spread).record,
      1};
  std::vector<double> sizes(31);
  for (int i = 0; i < ycsb_draws; ++i) ++sizes.at(records.next_value().size());
  check_shares(sizes, weight);
}

TEST_CASE("records have distinct values, and keys in the file's insert order", "[bench]") {
  const bool is_ordered = GENERATE(true, false);
  record_source records{"p/", options_of_file(is_ordered ? "insertorder=ordered\nzeropadding=4" : "").record, 1};
  std::vector<std::string> keys(3000);
  std::set<std::string_view> values;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    records.write_key(i, keys[i]);
    values.insert(records.next_value());
  }
  CHECK(std::ranges::is_sorted(keys) == is_ordered);
  CHECK((keys[7] == "p/0007") == is_ordered);
  CHECK(std::set(keys.begin(), keys.end()).size() == keys.size());
  CHECK(std::ranges::count(values, 1000U, [](std::string_view value) { return value.size(); }) == 3000);
}

TEST_CASE("YCSB's own options override its properties, and values that look like them stay text", "[bench]") {
  const bench_options options = options_of_command(
      "bench -p recordcount=5 -p threadcount=2 -threads 840 -target 7 --label -s --title -threads -s");
  CHECK(options.clients == 840);
  CHECK(options.rates == std::vector<std::uint64_t>{7});
  CHECK(options.prints_progress);
  CHECK(options.label + ' ' + options.title == "-s -threads");
  CHECK(options_of_command("bench -p recordcount=5 -p target=9 -target 0").rates.empty());
}

TEST_CASE("the options of go-ycsb that mean something else here are refused with the right name", "[bench]") {
  CHECK_THROWS_WITH(options_of_command("bench -p recordcount=5 --threads 64"), Catch::Contains("raise --clients"));
  CHECK_THROWS_WITH(options_of_command("bench --target 1000"), Catch::Contains("use --rate"));
}

TEST_CASE("a load that exceeds the memory of either side is refused", "[bench]") {
  const memory_limit gibibyte{std::uint64_t{1} << 30U, "ulimit -d"};
  CHECK_NOTHROW(require_memory(options_of_command("bench --workload a --value-size 1M --depth 16"), gibibyte));
  CHECK_THROWS_WITH(require_memory(options_of_command("bench --workload a --value-size 1M --depth 64"), gibibyte),
                    Catch::Contains("1024 MiB (ulimit -d): lower --value-size, --clients or --depth"));
  CHECK_THROWS(require_memory(options_of_command("bench --workload e --value-size 1M"), gibibyte));

  target_limits limits;
  limits.limit_room(5 << 20, 3 << 20, "maxmemory");
  CHECK_NOTHROW(require_room(options_of_command("bench --objects 2000 --value-size 1000"), limits));
  CHECK_THROWS_WITH(require_room(options_of_command("bench --objects 2100 --value-size 1000"), limits),
                    Catch::Contains("room for 2 MiB: lower --key-count or --value-size, or raise maxmemory"));
  CHECK_THROWS(require_room(options_of_command("bench --objects 1 --workload insert=100 --operations 99999"), limits));
}

TEST_CASE("the threads of a run insert distinct objects, and read only acknowledged ones", "[bench]") {
  request_source one{parse_workload("d"), 1, 1};
  request_source other = one.fork(2);
  const auto next_insert = [](request_source& of) {
    for (;;) {
      if (const request next = of.next(); next.what == operation::insert) return next.object;
    }
  };
  const auto newest_read = [](request_source& of) {
    std::uint64_t newest = 0;
    for (int i = 0; i < 100; ++i) {
      if (const request next = of.next(); next.what == operation::read) newest = std::max(newest, next.object);
    }
    return newest;
  };
  CHECK(next_insert(one) == 1);
  CHECK(next_insert(other) == 2);
  other.inserted(2);
  CHECK(newest_read(other) == 0);
  one.inserted(1);
  CHECK(newest_read(other) == 2);
}

}  // namespace tool::bench
