#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "replication/views/view_authority.hpp"

namespace artillery::replication {

/// Epochs above the replica's own that the positions of watches have named. Such an epoch is that of a view that was
/// just chosen, or of another chain. Only an answer of the authority to a later request tells which. Valid for one
/// view.
class later_epochs {
public:
  /// Maximum number of epochs. A further one replaces the oldest.
  static constexpr std::size_t epochs_max = 64;

  /// Returns whether the epoch is new here. `next`: the id that the next request to the authority will have.
  bool note(std::uint64_t epoch, question_id next) {
    if (std::any_of(named_.begin(), named_.end(), [&](const named& each) { return each.epoch == epoch; })) return false;
    if (named_.size() == epochs_max) named_.erase(named_.begin());
    named_.push_back({epoch, next});
    return true;
  }
  /// The answer to this request shows that the replica's epoch is the newest.
  void none_chosen(question_id asked) noexcept { answered_ = std::max(answered_, asked); }
  /// Whether the chain did not have this epoch when it was first named.
  [[nodiscard]] bool is_foreign(std::uint64_t epoch) const noexcept {
    return std::any_of(named_.begin(), named_.end(),
                       [&](const named& each) { return each.epoch == epoch && each.before <= answered_; });
  }

private:
  struct named {
    std::uint64_t epoch = 0;
    question_id before = 0;  // it was named before this request
  };

  std::vector<named> named_;
  question_id answered_ = 0;
};

}  // namespace artillery::replication
