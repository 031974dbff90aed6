#pragma once

#include "artillery/replication/store.hpp"

namespace artillery::replication {

/// The exclusive right of one replica to use its store.
class store_claim {
public:
  store_claim() = default;
  store_claim(const store_claim&) = delete;
  store_claim& operator=(const store_claim&) = delete;
  ~store_claim() { release(); }

  /// Returns false if another replica uses the store.
  [[nodiscard]] bool take(store& wanted) noexcept {
    if (wanted.claimed_.is_set.exchange(true)) return false;
    taken_ = &wanted;
    return true;
  }
  /// The store may be destroyed afterwards.
  void release() noexcept {
    if (taken_ != nullptr) taken_->claimed_.is_set = false;
    taken_ = nullptr;
  }

private:
  store* taken_ = nullptr;
};

}  // namespace artillery::replication
