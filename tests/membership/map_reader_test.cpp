#include "membership/maps/map_reader.hpp"

#include <memory>
#include <vector>

#include "catch.hpp"
#include "membership/maps/versioned_map.hpp"

namespace map_reader_test {

using namespace artillery::membership;
using change_list = std::vector<map_change>;

member_map written(member_map map, const change_list& changes, std::uint64_t generation = 1) {
  versioned_map next = map.generation() == generation ? *map.content : versioned_map{map.owner.low, generation};
  REQUIRE_FALSE(next.write(changes));
  map.content = std::make_shared<const versioned_map>(next);
  return map;
}

member_map forgotten(const artillery::node_id& owner) {
  return {.owner = owner, .state = member_state::failed, .status = map_status::forgotten};
}

TEST_CASE("a slow reader gets one difference for each owner, and a busy owner waits its turn", "[membership][maps]") {
  map_reader reader{"p/"};
  member_map busy = written({{0, 1}}, {{"p/a", "1"}, {"p/brief", "1"}, {"q", "1"}});
  reader.on_map(busy);
  reader.on_map(written({{0, 2}}, {{"p/calm", "1"}}));
  busy = written(busy, {{"p/a", "2"}, {"p/brief"}});
  reader.on_map(busy);
  CHECK(reader.next().value().changes == change_list{{"p/a", "2"}});
  reader.on_map(written(busy, {{"p/a"}}));
  CHECK(reader.next().value().changes == change_list{{"p/calm", "1"}});
  CHECK(reader.next().value().changes == change_list{{"p/a"}});
  CHECK_FALSE(reader.next());
  CHECK(reader.held() == 1);
}

TEST_CASE("a reader learns the fate of an owner only if that has keys with its prefix", "[membership][maps]") {
  const bool has_keys = GENERATE(true, false);
  map_reader reader{has_keys ? "k" : "other"};
  const auto reports = [&](const member_map& newest) {
    reader.on_map(newest);
    return reader.next().has_value();
  };
  member_map map = written({{0, 1}}, {{"k", "v"}});
  CHECK(reports(map) == has_keys);
  map = written(map, {{"unrelated", "v"}});
  CHECK_FALSE(reports(map));
  map = written(map, {{"k", "v"}}, 2);
  CHECK(reports(map) == has_keys);
  map.state = member_state::failed;
  CHECK(reports(map) == has_keys);

  // Nobody knows which keys an incomplete map lacks.
  map.status = map_status::incomplete;
  CHECK(reports(map));
  map.status = map_status::complete;
  CHECK(reports(map));

  CHECK(reports(forgotten(map.owner)) == has_keys);
  CHECK(reader.held() == 0);
}

TEST_CASE("a reader that does not read keeps nothing of members that came and went", "[membership][maps]") {
  map_reader reader{""};
  reader.on_map(written({{0, 1}}, {{"k", "v"}}));
  REQUIRE(reader.next());
  for (std::uint64_t owner = 1; owner <= 100; ++owner) {
    reader.on_map(written({{0, owner}}, {{"k", "w"}}));
    reader.on_map(forgotten({0, owner}));
  }
  CHECK(reader.held() == 1);
  CHECK(reader.next().value().changes == change_list{{"k"}});
  CHECK_FALSE(reader.next());
}

}  // namespace map_reader_test
