#include <string>
#include <vector>

#include "artillery/error.hpp"
#include "artillery/replication/slots.hpp"
#include "catch.hpp"
#include "chains/routing/merged_calls.hpp"
#include "chains/routing/slot_rules.hpp"

namespace {

using namespace artillery::chains;
using namespace artillery::replication;
using artillery::bytes;

query_result page_of(const std::vector<std::string>& keys, bool has_more = false) {
  query_result page;
  for (const std::string& each : keys) page.found.objects.push_back({bytes{each}, bytes{"v"}, {1, 1}});
  if (has_more) page.found.cursor = bytes{"more"};
  return page;
}

std::string keys_in(const query_result& page) {
  std::string all;
  for (const entry& each : page.found.objects) all += each.key.text();
  return all;
}

}  // namespace

TEST_CASE("a merged page ends where a chain has more, and its cursor continues there", "[chains][routing]") {
  query scan{.what = query::kind::scan};
  const query_result first = merge_pages(scan, {page_of({"a", "c"}, true), page_of({"b", "e"})});
  CHECK(keys_in(first) == "abc");
  scan.page.cursor(first.found.cursor);
  const key_range rest = scan_of_each(scan).value().range;
  CHECK((!rest.contains("c") && rest.contains("d")));
  CHECK(merge_pages(scan, {page_of({"d"}), page_of({"e"})}).found.cursor.empty());

  scan.page.reverse();
  CHECK_FALSE(scan_of_each(scan));
}

TEST_CASE("a merged page keeps its order and its limit, and fails with any chain", "[chains][routing]") {
  query scan{.what = query::kind::scan};
  scan.page.reverse().limit(3);
  const query_result page = merge_pages(scan, {page_of({"d", "a"}), page_of({"c", "b"})});
  CHECK(keys_in(page) == "dcb");
  CHECK_FALSE(page.found.cursor.empty());
  CHECK(merge_pages(scan, {page_of({"a"}), {.refusal = artillery::errc::too_large}}).refusal ==
        artillery::errc::too_large);
}

TEST_CASE("a count goes through each chain, and an erasure adds them up", "[chains][routing]") {
  CHECK(count_position_of(next_count_cursor({0, bytes{"there"}}, 2)).cursor.text() == "there");
  CHECK(count_position_of(next_count_cursor({0, {}}, 2)).chain == 1);
  CHECK(next_count_cursor({1, {}}, 2).empty());
  const plan_outcome sum = merge_erasures({{{}, {2}, bytes{"m"}}, {{}, {3}, {}}, {{}, {1}, bytes{"k"}}});
  CHECK(sum.numbers.at(0) == 6);
  CHECK(sum.value.text() == "k");
}

TEST_CASE("keys of different slots do not fit together, even in one chain", "[chains][routing]") {
  REQUIRE(chain_share::of_key("b", 2) == chain_share::of_key("c", 2));
  const std::vector<bytes> apart{bytes{"b"}, bytes{"c"}};
  const std::vector<bytes> tagged{bytes{"{cart7}/items"}, bytes{"{cart7}/total"}};
  CHECK_FALSE(keys_of(apart, 2).is_one_slot());
  CHECK_THAT(keys_of(apart, 2).explain(), Catch::Contains("give them the same tag"));
  CHECK(keys_of(apart, 1).is_one_slot());
  CHECK(keys_of(tagged, 2).is_one_slot());
}

TEST_CASE("a range is in one chain only if it is one key, or has a whole tag", "[chains][routing]") {
  const std::size_t of_tag = chain_share::of_key("cart7", 8).index;
  CHECK(chain_of(key_range::prefix("{cart7}"), 8) == of_tag);
  CHECK(chain_of(key_range::prefix("x/{cart7}/i"), 8) == of_tag);
  CHECK(chain_of(key_range::only("cart7"), 8) == of_tag);
  CHECK_FALSE(chain_of(key_range::prefix("{cart7"), 8));
  CHECK_FALSE(chain_of(key_range::prefix("{}x"), 8));
  CHECK_FALSE(chain_of({"{cart7}", "{cart9}"}, 8));
}
