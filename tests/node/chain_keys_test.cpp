#include "node/diagnosis/chain_keys.hpp"
#include "node/diagnosis/chain_health.hpp"

#include <string>
#include <vector>

#include "catch.hpp"
#include "node/chain_tags.hpp"
#include "node/diagnosis/write_remark.hpp"
#include "node/keys_tag.hpp"

using namespace artillery;
using namespace artillery::detail;
using Catch::Contains;
using membership::member_state;

namespace chain_keys_cases {

constexpr std::uint8_t old_key = 0x11;
constexpr std::uint8_t new_key = 0x22;

node_id id(std::uint64_t low) {
  return {0, low};
}

endpoint host(std::uint64_t low, std::uint16_t port) {
  return endpoint::v4(10, 0, 0, static_cast<std::uint8_t>(low), port);
}

/// A member with a replica. It uses the first of its keys.
membership::member keyed(std::uint64_t low, std::vector<std::uint8_t> keys, member_state state = member_state::alive) {
  membership::member made;
  made.id = id(low);
  made.name = std::string(1, static_cast<char>('a' + low - 1));
  made.at = host(low, 7946);
  made.state = state;
  made.tags["replica"] = to_string(replica_tag{host(low, 7000), 10 * low, 3, 7001});
  made.tags["chain"] = to_string(chain_tag{{}, 99});
  const key_choice choice{keys.front() == new_key ? 2U : 1U, keys.front()};
  made.tags[std::string{node_config::keys_tag}] = to_string(member_keys{choice, std::move(keys)});
  return made;
}

/// The chain of the nodes 1, 2 and 3, of which these are replicas.
replication::view chain_of(const std::vector<std::uint64_t>& replicas) {
  replication::view view;
  view.epoch = 1;
  for (const std::uint64_t low : replicas) view.replicas.push_back({{id(low), 10 * low}, host(low, 7000)});
  for (std::uint64_t low = 1; low <= 3; ++low) view.voters.push_back({{id(low), 7}, host(low, 7001)});
  return view;
}

chain_lives seen_by(std::uint64_t low, const std::vector<membership::member>& members,
                    std::vector<key_mismatch> mismatches = {}) {
  return chain_lives{members, {id(low), 10 * low}, std::move(mismatches)};
}

TEST_CASE("no node of a chain can be stopped while two others have no key in common", "[node][keys]") {
  const replication::view chain = chain_of({1, 2, 3});
  const auto missing = [&](std::vector<std::uint8_t> at_c) {
    return why_not_to_stop(chain, 3, seen_by(2, {keyed(1, {new_key}), keyed(2, {new_key, old_key}), keyed(3, at_c)}));
  };
  CHECK_THAT(missing({old_key}),
             Contains("c (00000000) does not have the key 22") && Contains("run there: artillery key install FILE"));
  CHECK(missing({new_key}).empty());
  CHECK(missing({old_key, new_key}).empty());  // it is about to use the new one
}

TEST_CASE("no node of a chain can be stopped while one would start again without the keys of the others",
          "[node][keys]") {
  std::vector<membership::member> members{keyed(1, {new_key}), keyed(2, {new_key}), keyed(3, {new_key})};
  members[1].tags[std::string{node_config::keys_tag}] += '!';
  CHECK_THAT(why_not_to_stop(chain_of({1, 2, 3}), 3, seen_by(1, members)),
             Contains("b (00000000) could not change its key file"));
}

TEST_CASE("a spare node without a common key matters only while the chain is too short", "[node][keys]") {
  const std::vector<membership::member> members{keyed(1, {new_key}), keyed(2, {new_key}), keyed(3, {new_key}),
                                                keyed(4, {old_key})};
  CHECK(why_not_to_stop(chain_of({1, 2, 3}), 3, seen_by(1, members)).empty());
  CHECK_THAT(why_not_to_stop(chain_of({1, 2, 3}), 4, seen_by(1, members)), Contains("d (00000000) does not have"));
}

TEST_CASE("a node that cannot be reached is said to lack a key if messages under another one arrive from it",
          "[node][keys]") {
  const std::vector<membership::member> members{keyed(1, {new_key}), keyed(2, {new_key}),
                                                keyed(3, {new_key}, member_state::failed)};
  const std::vector<key_mismatch> from_c{{host(3, 7946), old_key}};
  const std::string remedy = "artillery key install FILE";
  CHECK_THAT(why_not_to_stop(chain_of({1, 2}), 2, seen_by(1, members, from_c)),
             Contains("needs 2 of its 3 voters") && Contains(remedy) && !Contains("start again"));
  CHECK_THAT(why_not_to_stop(chain_of({1, 2, 3}), 3, seen_by(1, members, from_c)),
             Contains("c (00000000) is a replica of the chain and is not available") && Contains(remedy));
  CHECK_THAT(why_not_to_stop(chain_of({1, 2}), 2, seen_by(1, members)), !Contains(remedy));
}

TEST_CASE("a node that lacks the key in use is named before it is cut off", "[node][keys]") {
  const replication::view chain = chain_of({1, 2, 3});
  const auto both = keyed(1, {new_key, old_key});
  const chain_lives lives = seen_by(1, {both, keyed(2, {new_key, old_key}), keyed(3, {old_key})});
  CHECK(find_missing_key(chain, lives) == missing_key{new_key, {id(3)}, false});
  CHECK_THAT(explain_missing_key(chain, lives), Contains("it is cut off when the others retire the old key"));
  CHECK(explain_refusals(chain, lives).empty());
  CHECK(why_not_to_stop(chain, 3, lives).empty());
  CHECK_FALSE(
      find_missing_key(chain, seen_by(1, {both, keyed(2, {new_key}), keyed(3, {old_key}, member_state::left)})));
}

TEST_CASE("a new chain is not suggested while the missing voters may only lack a key", "[node][keys]") {
  const replication::view chain = chain_of({1, 2, 3});
  const auto failed = member_state::failed;
  SECTION("they have only the old key, as far as this node knows") {
    const auto lives = seen_by(1, {keyed(1, {new_key}), keyed(2, {old_key}, failed), keyed(3, {old_key}, failed)});
    const std::string text = explain_lost_majority(chain, lives, true);
    CHECK_THAT(text, Contains("b (00000000) and c (00000000) do not have the key 22") && !Contains("--force") &&
                         !Contains("start again"));
  }
  SECTION("this node has only the old key") {
    const auto lives = seen_by(3, {keyed(1, {new_key}, failed), keyed(2, {new_key}, failed), keyed(3, {old_key})});
    const std::string text = explain_lost_majority(chain, lives, true);
    CHECK_THAT(text, Contains("this node does not have the key 22") && Contains("run here: artillery key install") &&
                         !Contains("--force") && !Contains("check the network"));
  }
  SECTION("messages under another key arrive from them") {
    const auto lives = seen_by(1, {keyed(1, {new_key}), keyed(2, {new_key}, failed), keyed(3, {new_key}, failed)},
                               {{host(2, 7946), old_key}});
    CHECK_THAT(explain_lost_majority(chain, lives, true),
               Contains("the node at 10.0.0.2 uses the key 11, which this node does not have") &&
                   Contains("c (00000000) has left or failed: restart") && !Contains("--force"));
  }
  SECTION("such messages may come from another cluster on their hosts") {
    const auto lives = seen_by(1, {keyed(1, {new_key}), keyed(2, {new_key}, failed), keyed(3, {new_key}, failed)},
                               {{host(2, 0), old_key}, {host(3, 0), old_key}});
    CHECK_THAT(explain_lost_majority(chain, lives, true),
               Contains("If they are another cluster, start b (00000000) and c (00000000) again"));
  }
  SECTION("nothing is known of their keys") {
    const auto lives = seen_by(1, {keyed(1, {new_key}), keyed(2, {new_key}, failed), keyed(3, {new_key}, failed)});
    CHECK_THAT(explain_lost_majority(chain, lives, true),
               Contains("do not merely lack the cluster's key") && Contains("artillery recover"));
  }
}

TEST_CASE("a node without a key learns that others use one", "[node][keys]") {
  const chain_lives lives = chain_lives{{}, {id(1), 10}, {{host(2, 7946), new_key}, {host(3, 7946), new_key}}};
  CHECK_THAT(explain_refusals({}, lives),
             Contains("the nodes at 10.0.0.2 and 10.0.0.3 use the key 22, but this node has "
                      "no key") &&
                 Contains("start this node with --key FILE"));
}

TEST_CASE("a node is not fit for a chain if it has no key in common with one of the replicas", "[node][keys]") {
  const std::vector<membership::member> members{keyed(1, {new_key}), keyed(2, {new_key, old_key}), keyed(3, {old_key})};
  CHECK(unfit_for_chain(chain_of({1, 2}), seen_by(2, members)) == std::vector{id(3)});
  CHECK(unfit_for_chain(chain_of({2}), seen_by(2, members)).empty());
  CHECK(unfit_for_chain(chain_of({1, 2, 3}), seen_by(2, members)).empty());  // the chain itself drops it
}

}  // namespace chain_keys_cases
