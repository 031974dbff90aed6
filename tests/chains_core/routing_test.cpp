#include <string>
#include <vector>

#include "artillery/replication/slots.hpp"
#include "catch.hpp"
#include "chains/routing/merged_calls.hpp"
#include "chains/routing/slot_rules.hpp"

using namespace artillery::chains;
using namespace artillery::replication;
using artillery::bytes;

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
