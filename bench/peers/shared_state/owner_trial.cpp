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

void measure_owners(std::size_t keys, results::run& run) {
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
  run.add(own_row("Keys that change their owner when a member joins 100 others", "%",
                  100 * moved / static_cast<double>(keys), 1.2));
  run.add(own_row("Keys that move between old members after a join", "", moved_to_others, 0));
  run.add(own_row("Most keys of one owner, relative to the mean", "×", share, 1.1));
  run.add(own_row("Time to find a key's owner among 100 members", "us", microseconds_per_call(hundred, keys / 20, 1)));
  for (std::size_t i = 0; i < all.size(); ++i)
    all[i].tags = {{"weight", std::to_string(1 + i % 4)}, {"zone", std::to_string(i % 3)}};
  run.add(own_row("Time to find three owners among 100 members with weights and zones", "us",
                  microseconds_per_call(hundred, keys / 20, 3)));
}

}  // namespace peers
