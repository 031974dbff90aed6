// The index of dirty objects against a plain list of the same records.
#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "base/random.hpp"
#include "catch.hpp"
#include "replication/chain/versions.hpp"

using namespace artillery;
using artillery::replication::dirty_objects;

TEST_CASE("the records of each dirty object are found, however many there are", "[replication]") {
  struct one {
    std::string key;
    std::uint64_t seq;
  };
  detail::random draws{1};
  dirty_objects index{1};
  std::vector<one> all;  // above the commit, ascending
  std::uint64_t committed = 0;
  std::uint64_t last = 0;
  for (int step = 0; step < 3000; ++step) {
    if (draws.below(100) < 52) {
      const std::string key = draws.below(2) == 0 ? "hot" : "key " + std::to_string(draws.below(50));
      const bool is_clean = std::none_of(all.begin(), all.end(), [&](const one& each) { return each.key == key; });
      all.push_back({key, ++last});
      const time_point arrived{duration{last}};
      is_clean&& draws.below(4) != 0 ? index.add_clean(key, last, arrived) : index.add(key, last, arrived);
    } else if (committed < last) {
      const one oldest = all.front();
      all.erase(all.begin());
      committed = oldest.seq;
      const std::uint64_t watermark = committed + draws.below(last - committed + 1);
      const bool has_newer = std::any_of(
          all.begin(), all.end(), [&](const one& each) { return each.key == oldest.key && each.seq <= watermark; });
      REQUIRE(index.commit_newest(oldest.key, committed, watermark) == !has_newer);
      if (has_newer) index.commit(oldest.key, committed);
    }
    std::set<std::string> keys;
    for (const one& each : all) keys.insert(each.key);
    REQUIRE(index.size() == keys.size());
    if (draws.below(16) != 0) continue;  // a question moves all objects from the queue to the table
    for (const std::string key : {"hot", "key 7"}) {
      std::vector<std::uint64_t> expected;
      for (const one& each : all) {
        if (each.key == key) expected.push_back(each.seq);
      }
      REQUIRE(index.count(key) == expected.size());
      if (!expected.empty()) REQUIRE(index.since(key) == time_point{duration{expected.front()}});
    }
  }
  CHECK(last > 1000);
}
