#include "node/procedures/copy_answers.hpp"

#include <algorithm>
#include <iterator>

namespace artillery::detail {

namespace {

/// The answer of a node that has not read its disk.
constexpr std::string_view is_unknown = "none 0";

std::string no_copy_in(std::uint64_t epoch) {
  return "none " + std::to_string(epoch);
}

}  // namespace

std::string copy_answers::answer_of(const replication::replica_status& here, std::string_view asked) {
  if (!here.disk_remark.empty()) return std::string{is_unknown};
  const bool is_serving = here.role != replication::role::none && here.role != replication::role::learner;
  if (here.last == 0 && !is_serving) return no_copy_in(here.view.epoch);
  return std::to_string(here.commit) + ' ' + std::to_string(here.last) +
         (asked == "version" ? '@' + std::to_string(here.last_epoch) : "") +
         (here.machine ? ' ' + std::string{replication::to_string(*here.machine)} : "");
}

copy_answers::copy_answers(const replication::view& chain, const chain_lives& lives) : epoch_{chain.epoch} {
  const auto add = [this](const node_id& who) {
    if (std::find(nodes_.begin(), nodes_.end(), who) == nodes_.end()) nodes_.push_back(who);
  };
  for (const auto* list : {&chain.replicas, &chain.learners, &chain.voters}) {
    for (const replication::member& each : *list) add(each.id.node);
  }
  for (const replication::replica_id& each : chain.readers) add(each.node);
  // The chain may have dropped other nodes, which keep their copies.
  for (const node_id& each : lives.possible_copies()) add(each);
}

void copy_answers::keep_forgotten(const copy_answers& earlier, const chain_lives& lives) {
  if (earlier.epoch_ != epoch_) return;
  for (const node_id& each : earlier.nodes_) {
    const auto answer = earlier.has_copy_.find(each);
    const bool may_have_copy = answer == earlier.has_copy_.end() || answer->second;
    const bool is_forgotten = !lives.is_present(each) && !lives.is_gone(each);
    if (may_have_copy && is_forgotten && std::ranges::find(nodes_, each) == nodes_.end()) nodes_.push_back(each);
  }
}

void copy_answers::take(const node_id& from, std::string_view answer) {
  const bool has_none = answer == no_copy_in(epoch_);
  const bool is_elsewhere = !has_none && answer.starts_with("none ");
  if (!is_elsewhere) has_copy_[from] = !has_none;
}

bool copy_answers::show_no_copy() const {
  return missing().empty() && with_copy().empty();
}

std::vector<node_id> copy_answers::with_copy() const {
  std::vector<node_id> all;
  for (const auto& [who, has_copy] : has_copy_) {
    if (has_copy) all.push_back(who);
  }
  return all;
}

std::vector<node_id> copy_answers::missing() const {
  std::vector<node_id> all;
  std::copy_if(nodes_.begin(), nodes_.end(), std::back_inserter(all),
               [this](const node_id& each) { return !has_copy_.contains(each); });
  return all;
}

}  // namespace artillery::detail
