#include "worlds/operations/host_disk.hpp"

#include <algorithm>

#include "worlds/nodes/node_process.hpp"

namespace artillery::sim::operations {

namespace {

using replication::excess_of;

constexpr std::uint64_t plenty = std::uint64_t{1} << 34U;
constexpr replication::disk_usage real_disk{};
constexpr std::uint64_t real_bytes_per_byte = real_disk.unit / host_disk::unit;
constexpr std::uint64_t reserve_of_log = 4 * host_disk::unit;

replication::space_budget::account account_of(chain_choice chain) noexcept {
  return chain ? *chain + 1 : 0;
}

}  // namespace

std::vector<chain_choice> host_disk::chains() const {
  std::vector<chain_choice> all{std::nullopt};
  for (std::size_t i = 0; i < machine_.config.chains.count; ++i) all.emplace_back(i);
  return all;
}

std::uint64_t host_disk::used_by(chain_choice chain) const {
  const auto log = machine_.directory.folder_of(chain).log;
  return log == nullptr ? 0 : log->capacity().used();
}

std::uint64_t host_disk::used() const {
  std::uint64_t sum = 0;
  for (replica_disk* each : machine_.directory.logs()) sum += each->capacity().used();
  return sum;
}

std::uint64_t host_disk::size() const noexcept {
  return size_while_filled_.value_or(size_.value_or(plenty));
}

void host_disk::set_size(std::optional<std::uint64_t> size) {
  size_ = size;
  old_replicas_ = chains();
  std::erase_if(old_replicas_, [this](chain_choice each) { return used_by(each) == 0; });
}

void host_disk::set_filled(bool is_filled) {
  if (is_filled != size_while_filled_.has_value())
    size_while_filled_ = is_filled ? std::optional{used()} : std::nullopt;
}

/// A node keeps the size of its largest chain free, and a margin of up to a sixteenth of the disk.
bool host_disk::is_short(bool counts_new_copies) const {
  std::uint64_t sum = 0;
  std::uint64_t largest = 0;
  for (const chain_choice each : counts_new_copies ? chains() : old_replicas_) {
    sum += used_by(each);
    largest = std::max(largest, used_by(each));
  }
  return size_while_filled_ || sum + largest + size() / 10 + unit > size();
}

std::string host_disk::describe() const {
  std::string text = std::to_string(size()) + " bytes; the root and the shards use";
  for (const chain_choice each : chains()) text += " " + std::to_string(used_by(each));
  return text;
}

replication::disk_usage host_disk::measure(chain_choice chain, const disk_capacity& log) {
  for (const chain_choice each : chains()) {
    const replica_program* const running = machine_.process == nullptr ? nullptr : machine_.process->replica(each);
    running == nullptr ? budget_.close(account_of(each))
                       : budget_.claim(account_of(each), running->core().space().claim());
  }
  const std::uint64_t reserve = excess_of(reserve_of_log, excess_of(used(), size()));
  budget_.measured(account_of(chain), {.log = log.used(),
                                       .copy = log.last_copy(),
                                       .free = excess_of(size(), used()),
                                       .reserve = reserve,
                                       .is_blocked = reserve == 0,
                                       .unit = unit});
  replication::disk_usage usage = budget_.usage_of(account_of(chain));
  usage.has_priority = !chain && machine_.config.chains.has_root;
  return usage;
}

void host_disk::announce() {
  if (machine_.process == nullptr || machine_.process->modules().is_paused()) return;
  for (const chain_choice each : chains()) {
    machine_.process->with_replica(each, [this, each](replication::core& replica, const auto&) {
      if (const auto log = machine_.directory.folder_of(each).log) replica.measured(measure(each, log->capacity()));
    });
  }
  if (log_process* const log = machine_.process->log()) {
    const replication::disk_usage usage{.free = excess_of(size(), used()), .unit = unit};
    log->notify([usage](logs::log_core& core, const auto&) { core.measured(usage); });
  }
}

std::uint64_t host_disk::free_for_planner() const {
  return excess_of(size(), used()) * real_bytes_per_byte;
}

std::uint64_t host_disk::size_for_planner(std::size_t chain) const {
  const replica_program* const running = machine_.process->replica(chain);
  return running == nullptr ? 0 : running->core().space().data_bytes() * real_bytes_per_byte;
}

}  // namespace artillery::sim::operations
