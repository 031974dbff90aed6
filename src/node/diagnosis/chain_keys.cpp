#include "node/diagnosis/chain_keys.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include "node/keys_tag.hpp"
#include "node/node_names.hpp"

namespace artillery::detail {

namespace {

using keyed = chain_lives::keyed_node;

/// Whether a node runs, though this node does not reach it.
bool sends_under_other_key(const replication::member& who, const chain_lives& lives) {
  if (lives.is_present(who.id.node)) return false;
  const std::vector<key_mismatch>& all = lives.key_mismatches();
  return std::any_of(all.begin(), all.end(),
                     [&](const key_mismatch& one) { return one.at.with_port(0) == who.at.with_port(0); });
}

/// Says that this node, or other ones, lack the key.
std::string explain(const missing_key& key, const std::string& who, bool is_here, bool is_one) {
  const std::string refused =
      key.is_apart ? std::string{"some refuse "} + (is_one ? "its" : "their") + " messages"
                   : std::string{is_one ? "it is" : "they are"} + " cut off when the others retire the old key";
  const std::string host = is_here ? "this host" : is_one ? "its host" : "their hosts";
  return who + (is_one ? " does" : " do") + " not have the key " + key_id_text(key.id) +
         ", which other nodes use, so " + refused +
         (is_here  ? ". Copy"
          : is_one ? ". If it is to take part, copy"
                   : ". If they are to take part, copy") +
         " the file of that key to " + host + ", and run " + (is_here ? "here" : "there") +
         ": artillery key install FILE";
}

std::string explain(const missing_key& key, const chain_lives& lives) {
  std::vector<node_id> others = key.lacking;
  const bool is_missing_here = std::erase_if(others, [&](const node_id& each) { return lives.is_own(each); }) > 0;
  std::string text = is_missing_here ? explain(key, "this node", true, true) : std::string{};
  if (others.empty()) return text;
  return text + (text.empty() ? "" : ". ") + explain(key, lives.names_of(others), false, others.size() == 1);
}

/// Names the addresses from which messages under other keys arrive, and says what to do.
std::string explain_strangers(const chain_lives& lives) {
  if (lives.key_mismatches().empty()) return {};
  std::map<std::uint8_t, std::set<std::string>, std::greater<>> hosts;  // last those without a key
  for (const key_mismatch& each : lives.key_mismatches()) hosts[each.key].insert(host_of(each.at));
  std::string text;
  for (const auto& [key, at] : hosts) {
    const bool is_one = at.size() == 1;
    text += (text.empty() ? "" : "; ") + std::string{is_one ? "the node at " : "the nodes at "} +
            listed({at.begin(), at.end()});
    text += key == 0 ? std::string{is_one ? " has no key" : " have no key"}
                     : (is_one ? " uses the key " : " use the key ") + key_id_text(key) +
                           (lives.uses_keys() ? ", which this node does not have" : "");
  }
  if (!lives.uses_keys())
    return text +
           ", but this node has no key. If they are to be one cluster, start this node with --key FILE (in a program: "
           "node_config::keys)";
  text += ". Nodes with different keys refuse each other's messages. If they are to be one cluster, ";
  const bool has_company = !lives.others().empty();
  if (hosts.begin()->first == 0)
    return text + "start the agent there with --key FILE (in a program: node_config::keys)";
  return text + (has_company ? "copy the key file of this host there, and run there: artillery key install FILE"
                             : "copy the file of that key to this host, and run here: artillery key install FILE");
}

}  // namespace

std::optional<missing_key> find_missing_key(const replication::view& chain, const chain_lives& lives) {
  std::vector<keyed> nodes = lives.keyed_nodes();
  std::erase_if(nodes, [&](const keyed& one) {
    const bool is_listed = lists_node(chain.replicas, one.node) || lists_node(chain.voters, one.node);
    return !lives.is_own(one.node) && !is_listed && !(one.is_present && one.hosts_replica);
  });
  key_choice newest;
  for (const keyed& one : nodes) newest = std::max(newest, one.keys.choice);
  missing_key found{newest.id, {}, false};
  for (const keyed& one : nodes) {
    if (one.keys.has(newest.id)) continue;
    found.lacking.push_back(one.node);
    found.is_apart = found.is_apart || std::any_of(nodes.begin(), nodes.end(), [&](const keyed& other) {
                       return !have_common_key(one.keys, other.keys);
                     });
  }
  const bool is_decided = newest.number != 0;
  return found.lacking.empty() || !(is_decided || found.is_apart) ? std::nullopt : std::optional{std::move(found)};
}

std::string explain_missing_key(const replication::view& chain, const chain_lives& lives) {
  const auto missing = find_missing_key(chain, lives);
  return missing ? explain(*missing, lives) : std::string{};
}

std::string explain_refusals(const replication::view& chain, const chain_lives& lives) {
  return explain_absence_by_keys(chain, lives, {});
}

std::string explain_absence_by_keys(const replication::view& chain, const chain_lives& lives,
                                    const std::string& absent) {
  if (const auto missing = find_missing_key(chain, lives); missing && missing->is_apart)
    return explain(*missing, lives);
  const std::string strangers = explain_strangers(lives);
  if (strangers.empty() || absent.empty()) return strangers;
  return strangers + ". If they are another cluster, start " + absent + " again, with the same directories";
}

bool has_nodes_apart(const replication::view& chain, const chain_lives& lives) {
  std::vector<keyed> nodes = lives.keyed_nodes();
  std::erase_if(nodes, [&](const keyed& one) {
    return !one.is_present || !(lists_node(chain.replicas, one.node) || lists_node(chain.voters, one.node));
  });
  return std::any_of(nodes.begin(), nodes.end(), [&](const keyed& one) {
    return std::any_of(nodes.begin(), nodes.end(),
                       [&](const keyed& other) { return !have_common_key(one.keys, other.keys); });
  });
}

bool is_refused(const replication::member& who, const chain_lives& lives) {
  if (sends_under_other_key(who, lives)) return true;
  const std::vector<keyed> nodes = lives.keyed_nodes();
  const auto own = std::find_if(nodes.begin(), nodes.end(), [&](const keyed& one) { return lives.is_own(one.node); });
  const auto other =
      std::find_if(nodes.begin(), nodes.end(), [&](const keyed& one) { return one.node == who.id.node; });
  return own != nodes.end() && other != nodes.end() && !have_common_key(own->keys, other->keys);
}

std::string explain_lost_at_restart(const replication::view& chain, const chain_lives& lives) {
  std::vector<node_id> all;
  for (const keyed& one : lives.keyed_nodes()) {
    const bool matters = lists_node(chain.replicas, one.node) || lists_node(chain.voters, one.node);
    if (one.is_present && matters && !one.keys.is_stored) all.push_back(one.node);
  }
  if (all.empty()) return {};
  const bool is_one = all.size() == 1;
  return lives.names_of(all) +
         (is_one ? " could not change its key file, and is" : " could not change their key files, and are") +
         " cut off after a restart: `artillery status` there names the cause";
}

std::vector<node_id> unfit_for_chain(const replication::view& chain, const chain_lives& lives) {
  const std::vector<keyed> nodes = lives.keyed_nodes();
  std::vector<node_id> unfit;
  for (const keyed& one : nodes) {
    if (!one.is_present || !one.hosts_replica || lists_node(chain.replicas, one.node)) continue;
    const bool is_unfit = std::any_of(nodes.begin(), nodes.end(), [&](const keyed& other) {
      return lists_node(chain.replicas, other.node) && !have_common_key(one.keys, other.keys);
    });
    if (is_unfit) unfit.push_back(one.node);
  }
  return unfit;
}

}  // namespace artillery::detail
