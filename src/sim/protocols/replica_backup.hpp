#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "artillery/replication/types.hpp"
#include "replication/chain/durability.hpp"
#include "sim/protocols/chain_store.hpp"

namespace artillery::sim {

/// What a chain has after it was restored from a backup.
struct restored_backup {
  replication::version last;  ///< newest record that the backup includes
  chain_store objects;
};

/// A backup of a simulated replica. It takes the items from the core, and requests more, as the replica's driver does.
class replica_backup {
public:
  using completed = std::function<void(restored_backup)>;

  explicit replica_backup(completed done) : done_{std::move(done)} {}

  void take(const replication::kept_item& what);
  /// Returns whether the core may pass the next objects. It does so once after each part.
  [[nodiscard]] bool takes_more() noexcept { return std::exchange(takes_more_, false); }
  [[nodiscard]] bool is_over() const noexcept { return is_over_; }
  void fail() noexcept { is_over_ = true; }

private:
  completed done_;
  std::vector<replication::kept_item> items_;
  bool takes_more_ = true;
  bool is_over_ = false;
};

}  // namespace artillery::sim
