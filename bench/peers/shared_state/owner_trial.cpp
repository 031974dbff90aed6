#include <algorithm>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "artillery/membership/owners.hpp"
#include "base/random.hpp"
#include "state_trials.hpp"

namespace peers {

namespace {

namespace membership = artillery::membership;

std::vector<artillery::node_id> first_owners(std::span<const membership::member> members, std::size_t keys,
                                             std::size_t count) {
  const membership::owner_options options;
  std::vector<artillery::node_id> owners(keys);
  for (std::size_t i = 0; i < keys; ++i)
    owners[i] = membership::owners_of(members, "key/" + std::to_string(i), count, options).at(0).id;
  return owners;
}

/// Returns the most keys of one member, as a multiple of the mean.
double largest_share(const std::vector<artillery::node_id>& owners, std::size_t members) {
  std::map<artillery::node_id, std::size_t> counts;
  std::size_t most = 0;
  for (const artillery::node_id& each : owners) most = std::max(most, ++counts[each]);
  return static_cast<double>(most * members) / static_cast<double>(owners.size());
}

double microseconds_per_call(std::span<const membership::member> members, std::size_t calls, std::size_t count) {
  const auto began = artillery::clock::now();
  first_owners(members, calls, count);
  return in_ms(artillery::clock::now() - began) * 1e3 / static_cast<double>(calls);
}

}  // namespace

void measure_owners(std::size_t keys, std::vector<bench::row>& rows) {
  artillery::detail::random random{1};
  std::vector<membership::member> all(101);
  for (std::size_t i = 0; i < all.size(); ++i) {
    all[i].id = random.identity();
    all[i].name = std::to_string(i);
  }
  const auto hundred = std::span{all}.first(100);
  const auto before = first_owners(hundred, keys, 1);
  const auto after = first_owners(all, keys, 1);
  double moved = 0;
  double moved_to_others = 0;
  for (std::size_t i = 0; i < keys; ++i) {
    if (before[i] == after[i]) continue;
    ++moved;
    if (after[i] != all.back().id) ++moved_to_others;
  }
  const double share = std::max(largest_share(before, hundred.size()), largest_share(after, all.size()));
  rows.push_back(
      own_row("owners: keys that move when one joins 100", "%", 100 * moved / static_cast<double>(keys), 1.2));
  rows.push_back(own_row("owners: keys that move to an old member", "", moved_to_others, 0));
  rows.push_back(own_row("owners: largest share of " + std::to_string(keys) + " keys", "x", share, 1.1));
  rows.push_back(own_row("owners: a call for 1 of 100", "us", microseconds_per_call(hundred, keys / 20, 1)));
  for (std::size_t i = 0; i < all.size(); ++i)
    all[i].tags = {{"weight", std::to_string(1 + i % 4)}, {"zone", std::to_string(i % 3)}};
  rows.push_back(own_row("owners: for 3, with weights and zones", "us", microseconds_per_call(hundred, keys / 20, 3)));
}

}  // namespace peers
