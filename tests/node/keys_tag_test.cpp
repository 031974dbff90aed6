#include "node/keys_tag.hpp"

#include <string>
#include <utility>
#include <vector>

#include "artillery/node/types.hpp"
#include "catch.hpp"
#include "node/procedures/key_changes.hpp"

using namespace artillery;
using namespace artillery::detail;

namespace {

membership::member with_tag(const std::string& value) {
  membership::member made;
  made.tags[std::string{node_config::keys_tag}] = value;
  return made;
}

membership::member with(const member_keys& keys) {
  return with_tag(to_string(keys));
}

}  // namespace

TEST_CASE("a member publishes which keys it has, and which one it uses", "[node][keys]") {
  const member_keys keys{{7, 0x3f}, {0x3f, 0xc1}};
  CHECK(to_string(keys) == "3fc1 7");
  CHECK(keys_of(with(keys)) == keys);
  const member_keys most{{0xffffffffU, 1}, {1, 2, 3, 4}, false};
  CHECK(to_string(most) == "01020304 4294967295!");
  CHECK(to_string(most).size() + node_config::keys_tag.size() + 2 == keys_tag_size_max());
  CHECK(keys_of(with(most)) == most);
}

TEST_CASE("a malformed tag of keys is ignored", "[node][keys]") {
  CHECK_FALSE(keys_of(membership::member{}));
  for (const char* text : {"", " ", " 1", "3f", "3f ", "3 1", "3f x", "00 1", "3f 4294967296", "0102030405 1", "3g 1"})
    CHECK_FALSE(keys_of(with_tag(text)));
}

TEST_CASE("a node follows the newest decision about a key that it has", "[node][keys]") {
  const member_keys own{{1, 0x11}, {0x11, 0x22}};
  const member_keys behind{{0, 0x22}, {0x22, 0x11}};
  const member_keys ahead{{2, 0x22}, {0x22, 0x11}};
  CHECK_FALSE(decide_on_key(own, {with(own), with(behind)}).follow);
  CHECK(decide_on_key(own, {with(behind), with(ahead)}).follow == key_choice{2, 0x22});
}

TEST_CASE("two decisions at the same time end with the same key at all nodes", "[node][keys]") {
  const member_keys one{{3, 0x11}, {0x11, 0x22}};
  const member_keys other{{3, 0x22}, {0x22, 0x11}};
  CHECK(decide_on_key(one, {with(one), with(other)}).follow == other.choice);
  CHECK_FALSE(decide_on_key(other, {with(one), with(other)}).follow);
}

TEST_CASE("a node that lacks the key of the others goes on with the newest one that it has", "[node][keys]") {
  const member_keys own{{1, 0x11}, {0x11, 0x22}};
  const member_keys ahead{{2, 0x22}, {0x22, 0x33}};
  const member_keys far_ahead{{3, 0x33}, {0x33, 0x22}};
  const key_decision decision = decide_on_key(own, {with(ahead), with(far_ahead)});
  CHECK(decision.follow == ahead.choice);
  CHECK(decision.lacks == 0x33);
}

TEST_CASE("nodes can talk to each other if they share a key, whichever they use", "[node][keys]") {
  const member_keys newer{{1, 0x22}, {0x22, 0x11}};
  CHECK(have_common_key(newer, {{0, 0x11}, {0x11}}));
  CHECK_FALSE(have_common_key(newer, {{0, 0x33}, {0x33}}));
}

TEST_CASE("a change of keys names the members that it would cut off, and what to do", "[node][keys]") {
  using membership::member_state;
  using cause = cut_off_member::cause;
  const auto named = [](std::string name, std::uint64_t id, const member_keys& keys) {
    membership::member made = with(keys);
    made.name = std::move(name);
    made.id = {id, id};
    return made;
  };
  const std::uint8_t old = 0x3f;
  const std::uint8_t next = 0xc1;
  const membership::member self = named("a", 1, {{1, old}, {old, next}});
  membership::member other = named("b", 2, {{1, old}, {old}});
  const auto causes = [](const std::vector<cut_off_member>& all) {
    std::vector<std::pair<std::string, cause>> found;
    for (const cut_off_member& each : all) found.emplace_back(each.who.name, each.why);
    return found;
  };
  using found = std::vector<std::pair<std::string, cause>>;

  const auto lacking = cut_off_by_use({self, other}, self.id, next);
  CHECK(causes(lacking) == found{{"b", cause::lacks_key}});
  CHECK_THAT(members_cut_off{lacking}.what(), Catch::Contains("- b (") &&
                                                  Catch::Contains("does not have the key c1: install the key there") &&
                                                  Catch::Contains("key_change::forced"));

  other = named("b", 2, {{1, old}, {old, next}});
  CHECK(cut_off_by_use({self, other}, self.id, next).empty());
  CHECK(causes(cut_off_by_retirement({self, other}, self.id, old, next)) == found{{"b", cause::uses_key}});
  other.state = member_state::failed;  // it has both keys, so it can return
  CHECK(check_key_change(cut_off_by_retirement({self, other}, self.id, old, next), key_change::checked).empty());
  other = named("b", 2, {{2, next}, {next, old}});
  CHECK(cut_off_by_retirement({self, other}, self.id, old, next).empty());

  CHECK(causes(cut_off_by_use({self, membership::member{}}, self.id, next)) == found{{"", cause::keys_unknown}});
  other = named("b", 2, {{1, old}, {old}});
  other.state = member_state::failed;
  const auto sleepers = cut_off_by_use({self, other}, self.id, next);
  CHECK(check_key_change(sleepers, key_change::checked).size() == 1);  // it has no replica
  CHECK_THAT(lockout_warning(sleepers, next), Catch::Contains("b (") && Catch::Contains("asleep or failed"));
  other.tags.emplace("replica", "");
  const auto replicas = cut_off_by_use({self, other}, self.id, next);
  CHECK(causes(replicas) == found{{"b", cause::lacks_key}});
  CHECK_THROWS_AS(check_key_change(replicas, key_change::checked), members_cut_off);
  CHECK_NOTHROW(check_key_change(replicas, key_change::forced));
  // It runs again as another node.
  CHECK(cut_off_by_use({self, other, named("b", 3, {{1, old}, {old, next}})}, self.id, next).empty());
}

TEST_CASE("a decision for a key is later than each one that a member follows", "[node][keys]") {
  const std::vector others{with({{7, 0x3f}, {0x3f, 0xc1}}), with({{5, 0xc1}, {0xc1, 0x3f}})};
  CHECK(decision_for(0xc1, {5, 0xc1}, others) == key_choice{8, 0xc1});
  CHECK(decision_for(0x3f, {5, 0xc1}, others) == key_choice{7, 0x3f});
  CHECK(decision_for(0x3f, {0, 0x3f}, {}) == key_choice{1, 0x3f});
}
