#include "node/procedures/size_keeper.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "node/chain_role.hpp"
#include "node/mutant.hpp"

namespace artillery::detail {

namespace {

constexpr duration write_back_interval = std::chrono::seconds{1};
/// A node without a replica waits this long, since the replicas may know a later size.
constexpr duration outsider_write_back_delay = std::chrono::seconds{5};

}  // namespace

const replication::chain_size& newest_size(const replication::chain_size& known, const node_facts& facts) noexcept {
  const bool serves = is_replica_role(facts.replica.role);
  const bool has_client = facts.client_view.epoch != 0;
  const replication::chain_size& other =
      has_client && facts.client.size.serial >= known.serial ? facts.client.size : known;
  return serves && facts.replica.size.serial >= other.serial ? facts.replica.size : other;
}

void size_keeper::describe(node_step& step) const {
  // After a crash, the replica's data may be ahead of the file.
  const bool prefers_data = step.has_restarted() && step.facts.replica.size.follows(known_.size);
  step.known_size = prefers_data ? step.facts.replica.size : newest_size(known_.size, step.facts);
  step.genesis = known_.genesis;
}

void size_keeper::update(node_step& step, std::uint64_t genesis) {
  if ((genesis != 0 && genesis != known_.genesis) || mutant(node_mutation::forgets_size)) known_ = {genesis, {}};
  if (genesis != 0) known_.size = newest_size(known_.size, step.facts);
  describe(step);
  write_back(step);
  if (!step.settings.has_replica()) return;
  if (std::exchange(wanted_, step.size()).value_or(step.settings.expect) != step.size())
    step.act(action::want_replicas{step.size()});
  const bool needs_file =
      step.settings.has_directory && !step.facts.is_private && (known_.size.serial != 0 || stored_.size.serial != 0);
  if (needs_file && std::exchange(stored_, known_) != known_) step.act(action::store_size{known_});
}

void size_keeper::learn(const size_record& other) {
  if (other.genesis == known_.genesis && other.size.serial > known_.size.serial) known_ = other;
}

/// The head ignores the write unless it follows the stored size.
void size_keeper::write_back(node_step& step) {
  const replication::replica_status& here = step.facts.replica;
  const bool is_replica = step.is_chain_replica();
  const bool can_tell = is_replica ? !here.has_uncommitted_size : step.facts.client_view.epoch != 0;
  if (!can_tell || known_.size.serial <= (is_replica ? here.size : step.facts.client.size).serial)
    return writes_at_.reset();
  // A client learns the size a moment after the view, and the replicas know better.
  if (!writes_at_ && !is_replica) writes_at_ = step.now + outsider_write_back_delay;
  if (writes_at_ && !step.has_reached(*writes_at_)) return;
  writes_at_ = step.now + write_back_interval;
  step.wake_at(*writes_at_);
  // This node may have missed a later resize, so its size must not take a vote away.
  const replication::view& chain = step.newest_view();
  replication::chain_size size = known_.size;
  size.replicas = std::max(size.replicas, chain.voters.size());
  // A dropped replica misses the end of a shrink. The voters show it, so that all nodes write the same size.
  if (chain.voters.size() == known_.size.replicas) size.is_trimmed = true;
  // Trimming again would move the votes to whichever nodes have joined first.
  size.is_trimmed = size.is_trimmed && chain.replicas.size() + chain.learners.size() <= size.replicas;
  step.act(action::write_size{std::move(size), write_back_interval});
}

}  // namespace artillery::detail
