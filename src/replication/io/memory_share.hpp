#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "artillery/replication/memory_budget.hpp"
#include "replication/store/direct_store.hpp"

namespace artillery::replication {

/// Counts one store in a `memory_budget`, for as long as the store exists.
class memory_share {
public:
  /// `of` may be null.
  explicit memory_share(std::shared_ptr<memory_budget> of) noexcept : budget_{std::move(of)} {}
  memory_share(const memory_share&) = delete;
  memory_share& operator=(const memory_share&) = delete;
  ~memory_share() { update({}); }

  /// Returns true when the budget becomes full, and then not again before a tenth of it was free.
  bool update(const store_usage& usage) noexcept;
  /// See `replica_status::memory_remark`.
  [[nodiscard]] std::string remark() const;

private:
  [[nodiscard]] bool is_nearly_full() const noexcept;

  const std::shared_ptr<memory_budget> budget_;
  std::size_t counted_ = 0;
  bool was_full_ = false;
};

}  // namespace artillery::replication
