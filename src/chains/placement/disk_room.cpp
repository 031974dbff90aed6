#include "chains/placement/disk_room.hpp"

#include <algorithm>

#include "replication/interface/disk_margin.hpp"
#include "replication/mutant.hpp"

namespace artillery::chains {

namespace {

constexpr std::uint64_t one_mebibyte = std::uint64_t{1} << 20U;

std::uint64_t data_at(const node_row& node, std::size_t chain) {
  const auto found = node.data_bytes.find(chain);
  return found == node.data_bytes.end() ? 0 : found->second;
}

}  // namespace

disk_room::disk_room(const table_rows& table) : sizes_(table.cluster.count) {
  for (std::size_t chain = 0; chain < sizes_.size(); ++chain) {
    for (const replication::member& each : table.view_of(chain).replicas) {
      if (const auto row = table.nodes.find(each.id.node); row != table.nodes.end())
        sizes_[chain] = std::max(sizes_[chain], data_at(row->second, chain));
    }
  }
}

std::uint64_t disk_room::size_of(std::size_t chain) const noexcept {
  return chain < sizes_.size() ? sizes_[chain] : 0;
}

std::size_t disk_room::smallest_chain() const noexcept {
  return static_cast<std::size_t>(std::ranges::min_element(sizes_) - sizes_.begin());
}

std::uint64_t disk_room::needed(const node_row& node, const std::vector<std::size_t>& wanted, std::size_t chain) const {
  const auto still_to_come = [&](std::size_t each) {
    return size_of(each) - std::min(size_of(each), data_at(node, each));
  };
  std::uint64_t to_come = still_to_come(chain);
  std::uint64_t largest = size_of(chain);
  for (const std::size_t each : wanted) {
    to_come += each == chain ? 0 : still_to_come(each);
    largest = std::max(largest, size_of(each));
  }
  std::uint64_t disk = node.free_bytes.value_or(0);
  for (const auto& each : node.data_bytes) disk += each.second;
  const std::uint64_t all = to_come + largest + largest / 8 + 2 * replication::disk_margin(disk, one_mebibyte);
  return allows_for_old_rows_ ? all + all / 8 : all;
}

std::uint64_t disk_room::missing(const node_row& node, const std::vector<std::size_t>& wanted,
                                 std::size_t chain) const {
  if (!node.free_bytes || mutant(replication::mutation::copies_ignore_room)) return 0;
  const std::uint64_t all = needed(node, wanted, chain);
  return all - std::min(all, *node.free_bytes);
}

std::vector<std::size_t> chains_wanted_at(const table_rows& table, const node_id& node) {
  std::vector<std::size_t> all;
  for (const auto& [chain, wanted] : table.wanted) {
    if (wanted.has(node)) all.push_back(chain);
  }
  return all;
}

std::string in_mebibytes(std::uint64_t size) {
  return std::to_string((size + one_mebibyte - 1) / one_mebibyte) + " MiB";
}

}  // namespace artillery::chains
