#include "tls/keys/key_merge.hpp"

#include <algorithm>

#include "artillery/keys.hpp"

namespace artillery::tls {
namespace {

bool has(const key_list& list, const cluster_key& key) {
  return std::any_of(list.keys.begin(), list.keys.end(),
                     [&](const cluster_key& one) { return one.value() == key.value(); });
}

void add(key_list& list, const cluster_key& key) {
  if (has(list, key)) return;
  const bool is_id_taken =
      std::any_of(list.keys.begin(), list.keys.end(), [&](const cluster_key& one) { return one.id() == key.id(); });
  if (is_id_taken)
    throw key_error{"another agent has installed another key with the same id, " + key_id_text(key.id()) +
                    ". Retire one of the two keys"};
  if (list.keys.size() == cluster_keys::keys_max)
    throw key_error{"together with the keys of other agents, it would have more than " +
                    std::to_string(cluster_keys::keys_max) + " keys. Retire those that are not used any more"};
  list.keys.push_back(key);
}

key_choice choice_of(const key_list& list) {
  return {list.choice, list.keys.front().id()};
}

}  // namespace

key_list merge_keys(const key_list& before, const key_list& now, const key_list& in_file) {
  const key_list& latest = choice_of(in_file) > choice_of(now) ? in_file : now;
  key_list merged{{latest.keys.front()}, latest.choice};
  for (const cluster_key& key : in_file.keys) {
    const bool is_retired_here = has(before, key) && !has(now, key);
    if (!is_retired_here) add(merged, key);
  }
  for (const cluster_key& key : now.keys) {
    if (!has(before, key)) add(merged, key);
  }
  return merged;
}

}  // namespace artillery::tls
