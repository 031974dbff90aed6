// The user's changes of a node's keys.
#include <utility>
#include <vector>

#include "artillery/node/backup.hpp"
#include "artillery/node/keys.hpp"
#include "node/io/node_driver.hpp"
#include "node/keys_tag.hpp"
#include "node/procedures/key_changes.hpp"

namespace artillery {

namespace {

cluster_keys& needed_keys(const node& of) {
  const auto& keys = detail::node_access::of(of)->modules().config.keys;
  if (!keys) throw key_error{"this node has no keys that could change: set `node_config::keys` at all nodes"};
  return *keys;
}

}  // namespace

void use_key(node& at, std::uint8_t id, key_change how) {
  cluster_keys& keys = needed_keys(at);
  const member_keys here = detail::keys_here(keys);
  const std::vector<membership::member> all = at.members();
  // Without the key, `use` fails, and says so.
  if (how == key_change::checked && here.has(id)) {
    auto lost = detail::cut_off_by_use(all, at.self().id, id);
    if (!lost.empty()) throw members_cut_off{std::move(lost)};
  }
  keys.use(detail::decision_for(id, here.choice, all));
}

void retire_key(node& at, std::uint8_t id, key_change how) {
  cluster_keys& keys = needed_keys(at);
  const std::uint8_t used = keys.choice().id;
  if (how == key_change::checked && id != used) {
    auto lost = detail::cut_off_by_retirement(at.members(), at.self().id, id, used);
    if (!lost.empty()) throw members_cut_off{std::move(lost)};
  }
  keys.retire(id);
}

void disregard_other_keys(node& at) {
  detail::node_access::of(at)->disregard_other_keys();
}

}  // namespace artillery
