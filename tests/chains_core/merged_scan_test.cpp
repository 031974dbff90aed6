#include "chains/routing/merged_scan.hpp"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "artillery/error.hpp"
#include "artillery/replication/slots.hpp"
#include "base/random.hpp"
#include "catch.hpp"

namespace {

using namespace artillery::replication;
using artillery::bytes;
using artillery::chains::merged_scan;

query_result page_of(const std::vector<std::string>& keys, bool has_more = false) {
  query_result page;
  for (const std::string& each : keys) page.found.objects.push_back({bytes{each}, bytes{"v"}, {1, 1}});
  if (has_more) page.found.cursor = bytes{"more"};
  return page;
}

std::string keys_in(const std::optional<query_result>& page) {
  std::string all;
  for (const entry& each : page.value().found.objects) all += each.key.text();
  return all;
}

/// Chains that answer scans at once, and count their work.
struct scanned_chains {
  scanned_chains(std::size_t count, std::size_t value_size) : keys(count), value{std::string(value_size, 'v')} {}

  void add(const std::string& key) { keys[chain_share::of_key(key, keys.size()).index].insert(key); }

  query_result answer(std::size_t chain, const query& asked) {
    std::vector<std::string> matches;
    std::ranges::copy_if(keys[chain], std::back_inserter(matches),
                         [&](const std::string& key) { return asked.range.contains(key); });
    if (asked.page.order() == key_order::descending) std::ranges::reverse(matches);
    query_result result;
    std::vector<entry>& page = result.found.objects;
    for (std::size_t size = 0; page.size() < std::min(matches.size(), asked.page.limit());) {
      size += matches[page.size()].size() + value.size();
      if (size > bytes_max && !page.empty()) {
        left_out = std::max(left_out, matches[page.size()].size() + value.size());
        break;
      }
      page.push_back({bytes{matches[page.size()]}, value, {1, 1}});
    }
    if (page.size() < matches.size()) result.found.cursor = bytes{"more"};
    objects_read += page.size();
    return result;
  }

  objects_result next_page(const query& whole) {
    left_out = 0;
    merged_scan scan = merged_scan::begin(whole, keys.size()).value();
    for (int round = 1;; ++round) {
      REQUIRE(round <= 2);
      second_rounds += round == 2 ? 1 : 0;
      std::vector<query_result> answers;
      for (const std::size_t chain : scan.asked()) answers.push_back(answer(chain, scan.question()));
      if (auto page = scan.take(std::move(answers))) return page->found;
    }
  }

  /// Returns all keys, and checks that only the last page has room left.
  std::vector<std::string> scan(const scan_options& first) {
    std::vector<std::string> found;
    query whole{.what = query::kind::scan, .page = first};
    do {
      const objects_result page = next_page(whole);
      std::size_t size = 0;
      for (const entry& each : page.objects) size += found.emplace_back(each.key.text()).size() + value.size();
      REQUIRE(page.objects.size() <= first.limit());
      REQUIRE((page.objects.size() == first.limit() || size + left_out > bytes_max || page.cursor.empty()));
      whole.page.cursor(page.cursor);
    } while (!whole.page.cursor().empty());
    return found;
  }

  static constexpr std::size_t bytes_max = scan_options::page_bytes_max;
  std::vector<std::set<std::string>> keys;
  bytes value;
  std::size_t objects_read = 0;
  std::size_t second_rounds = 0;
  std::size_t left_out = 0;  ///< size of the largest object for which a chain had no room in this page
};

}  // namespace

TEST_CASE("a merged page ends where a chain has more, and its cursor continues there", "[chains][routing]") {
  query whole{.what = query::kind::scan};
  merged_scan first = merged_scan::begin(whole, 2).value();
  const auto page = first.take({page_of({"b", "e"}), page_of({"a", "c"}, true)});
  CHECK(keys_in(page) == "abc");

  whole.page.cursor(page.value().found.cursor);
  merged_scan second = merged_scan::begin(whole, 2).value();
  CHECK((!second.question().range.contains("c") && second.question().range.contains("d")));
  CHECK(second.take({page_of({"e"}), page_of({"d"})}).value().found.cursor.empty());

  whole.page.reverse();
  CHECK_FALSE(merged_scan::begin(whole, 2));
}

TEST_CASE("only a chain that has more than its share is asked for a whole page", "[chains][routing]") {
  query whole{.what = query::kind::scan};
  whole.page.limit(8);
  merged_scan scan = merged_scan::begin(whole, 8).value();
  REQUIRE(scan.question().page.limit() == 7);
  std::vector<query_result> answers(8);
  answers[1] = page_of({"a", "b", "c", "d", "e", "f", "g"}, true);
  answers[2] = page_of({"x"}, true);
  REQUIRE_FALSE(scan.take(answers));
  CHECK(scan.asked() == std::vector<std::size_t>{1});
  CHECK(scan.question().page.limit() == 8);
  CHECK(keys_in(scan.take({page_of({"a", "b", "c", "d", "e", "f", "g", "h"}, true)})) == "abcdefgh");
}

TEST_CASE("a chain whose page has ended at the limit of bytes is not asked again", "[chains][routing]") {
  scanned_chains chains{4, 600'000};
  for (std::size_t i = 0; i < 20; ++i) chains.add("video/" + std::to_string(i));
  CHECK(chains.scan({}).size() == 20);
  CHECK(chains.second_rounds == 0);
}

TEST_CASE("a merged page keeps its order and its limit, and fails with any chain", "[chains][routing]") {
  query whole{.what = query::kind::scan};
  whole.page.reverse().limit(3);
  const auto page = merged_scan::begin(whole, 2).value().take({page_of({"d", "a"}), page_of({"c", "b"})});
  CHECK(keys_in(page) == "dcb");
  CHECK_FALSE(page.value().found.cursor.empty());
  const auto refused =
      merged_scan::begin(whole, 2).value().take({page_of({"a"}), {.refusal = artillery::errc::too_large}});
  CHECK(refused.value().refusal == artillery::errc::too_large);
}

TEST_CASE("a merged scan returns full pages of all keys, however they are spread", "[chains][routing]") {
  const std::uint64_t seed = GENERATE(range(1U, 41U));
  CAPTURE(seed);
  artillery::detail::random random{seed};
  const auto draw = [&random](std::size_t low, std::size_t high) {
    return static_cast<std::size_t>(random.between(low, high));
  };
  scanned_chains chains{draw(2, 12), seed % 4 == 0 ? std::size_t{50'000} : 1};
  std::set<std::string> all;
  for (std::size_t groups = draw(0, 8); groups != 0; --groups) {
    const std::string number = std::to_string(draw(0, 99));
    const std::string prefix = random.chance(1, 2) ? number + '{' + number + '}' : number;
    for (std::size_t i = draw(1, 80); i != 0; --i) chains.add(*all.insert(prefix + std::to_string(i)).first);
  }
  scan_options page;
  page.limit(draw(1, 100));
  CHECK(chains.scan(page) == std::vector<std::string>{all.begin(), all.end()});
  CHECK(chains.scan(page.reverse()) == std::vector<std::string>{all.rbegin(), all.rend()});
}

TEST_CASE("a scan of 40 chains reads an object about twice, and not once for each chain", "[chains][routing]") {
  constexpr std::size_t objects = 10'000;
  scanned_chains chains{40, 1};
  for (std::size_t i = 0; i < objects; ++i) chains.add("user/" + std::to_string(i));
  CHECK(chains.scan({}).size() == objects);
  CHECK(chains.objects_read < 2 * objects);
  CHECK(chains.second_rounds <= 1);
}
