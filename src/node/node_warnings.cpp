#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <utility>

#include "node/chain_role.hpp"
#include "node/node_impl.hpp"
#include "node/node_names.hpp"

// Mistakes in the configuration of a cluster with which this node still works.

namespace artillery::detail {

namespace {

std::string explain_foreign(const std::set<std::string>& hosts) {
  if (hosts.empty()) return {};
  std::string text = "nodes of another cluster were found at ";
  for (const std::string& each : hosts) text += (each == *hosts.begin() ? "" : ", ") + each;
  return text + ": if they belong here, give all nodes the same cluster name";
}

}  // namespace

/// Logs once that other nodes have separate data.
void node_impl::report_separate_data() {
  const std::string text = explain_separate_data(chain_lives{cluster_->members(), {config_.id, incarnation_}});
  if (!text.empty() && !std::exchange(has_separate_data_, true)) log(log_level::warning, text);
  if (text.empty()) has_separate_data_ = false;
}

/// Corrects a status if the replica here does not know the newest view, since the voters do not answer it.
void node_impl::show_newest_view(const replication::view& newest, node_status& status) {
  const replication::replica_status& here = status.replica;
  if (here.view.epoch == 0 || here.view.epoch >= newest.epoch) return;
  status.replica.role = role_in(newest, here.self);
  if (here.lease_until > clock::now()) return;  // it may be about to learn of the view
  status.warnings.push_back(
      "the chain's voters do not answer this node, so its replica is out of date, and other replicas answer its reads: "
      "let firewalls pass UDP and TCP between the nodes of the chain");
}

/// Names the learners that cannot become replicas, since this node does not reach them.
void node_impl::add_unreachable_learners(node_status& status, const chain_lives& lives) {
  for (const replication::learner_status& each : status.replica.learners) {
    if (each.reachable) continue;
    const auto& all = status.replica.view.learners;
    const auto listed = std::find_if(all.begin(), all.end(), [&](const auto& one) { return one.id == each.id; });
    status.warnings.push_back(lives.name_of(each.id.node) +
                              " cannot become a replica of the chain, since this node "
                              "does not reach it" +
                              (listed == all.end() ? "" : " at TCP " + to_string(listed->at)) +
                              ": let firewalls pass this port, or correct the address that the node advertises");
  }
}

/// Names the agents of the first release, if they keep a chain from storing its data, or cannot join one that does.
/// The latter replaces `stop_remark`, since waiting does not help.
void node_impl::add_nodes_without_storage(node_status& status, const chain_lives& lives) {
  std::vector<node_id> replicas;
  std::vector<node_id> others;
  const replication::view& chain = status.replica.view;
  for (const replication::replica_id& each : status.replica.without_storage) {
    if (!lives.is_present(each.node)) continue;
    const replication::role role = role_in(chain, each);
    const bool is_replica = role != replication::role::none && role != replication::role::learner;
    (is_replica ? replicas : others).push_back(each.node);
  }
  const bool is_in_memory = chain.storage == replication::storage_mode::memory;
  if (is_in_memory && !replicas.empty())
    status.warnings.push_back(
        "the chain keeps its objects in memory only, since an older release without storage "
        "runs at " +
        lives.names_of(replicas) + ". Upgrade it: then the chain stores them by itself");
  if (is_in_memory || others.empty()) return;
  status.warnings.push_back("an older release without storage runs at " + lives.names_of(others) +
                            ", so it cannot become a replica of this chain, which stores its objects: upgrade it. To "
                            "return to that release afterwards, first restart all nodes, one after the other, with "
                            "`store_objects` false (artillery agent --in-memory)");
  if (!status.stop_remark.empty() && chain.replicas.size() + chain.learners.size() < status.expect)
    status.stop_remark = "a copy of the chain's data is missing: " + status.warnings.back();
}

/// Says when a node that failed repeatedly is admitted again, while the chain lacks a copy.
void node_impl::add_readmissions(node_status& status, const chain_lives& lives) {
  const replication::view& chain = status.replica.view;
  if (chain.replicas.empty() || chain.replicas.size() + chain.learners.size() >= status.expect) return;
  const time_point now = clock::now();
  for (const replication::readmission& each : status.replica.readmissions) {
    if (each.at <= now || !lives.is_present(each.node)) continue;
    const auto wait = std::chrono::ceil<std::chrono::seconds>(each.at - now).count();
    status.warnings.push_back("a copy of the chain's data is missing: " + lives.name_of(each.node) +
                              " failed repeatedly, and is admitted again in " + std::to_string(wait) +
                              " s. To admit it now, run `artillery chain repair` at " +
                              lives.name_of(chain.replicas.back().id.node));
  }
}

/// Adds such mistakes to a status. Several clusters may share a link. So nodes of another cluster that only discovery
/// found are mentioned only while this node waits for others.
void node_impl::add_warnings(node_status& status, const chain_lives& lives) const {
  warn_of_full_memory(status);
  if (!status.replica.disk_remark.empty()) status.warnings.push_back(status.replica.disk_remark);
  const bool waits = status.chain == chain_state::waiting;
  std::set<std::string> foreign;
  for (const endpoint& at : cluster_->foreign_endpoints()) foreign.insert(host_of(at));
  if (waits && beacon_) {
    for (const endpoint& at : beacon_->foreign_endpoints()) foreign.insert(host_of(at));
  }
  std::string others = explain_foreign(foreign);
  if (waits && !others.empty())
    status.chain_remark += "; " + others;
  else if (!others.empty())
    status.warnings.push_back(std::move(others));
  if (config_.expect != 1) return;
  if (std::string separate = explain_separate_data(lives); !separate.empty())
    status.warnings.push_back(std::move(separate));
}

/// Warns before the head refuses writes, since their clients only learn that they timed out.
void node_impl::warn_of_full_memory(node_status& status) const {
  const std::size_t most = config_.store_bytes_max;
  if (most == 0 || status.replica.memory_bytes < most - most / 10) return;
  status.warnings.push_back("the replica here holds " + std::to_string(status.replica.memory_bytes) +
                            " bytes of keys and values. Writes are refused above " + std::to_string(most) +
                            " bytes: erase objects, or raise `store_bytes_max` (artillery agent --memory-max)");
}

}  // namespace artillery::detail
