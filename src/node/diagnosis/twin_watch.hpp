#pragma once

#include <chrono>
#include <optional>

#include "node/diagnosis/advice.hpp"
#include "node/node_step.hpp"

namespace artillery::detail {

/// Reports a conflict while another process uses this node's id.
class twin_watch {
public:
  /// How long that must last before it is reported. A process that is about to end may still send messages after its
  /// successor has started.
  static constexpr duration settle = std::chrono::seconds{3};
  /// The other process counts as gone if nothing was received from it for this long.
  static constexpr duration silence_max = std::chrono::seconds{15};

  /// A node that has kept its place for this long forgets that it was displaced. A supervisor restarts a twin sooner.
  static constexpr duration memory = std::chrono::minutes{15};

  /// A process at this address uses the id. The address is none if it is not known.
  void on_twin(const node_id& id, const endpoint& other, time_point now) {
    if (!since_) since_ = now;
    last_ = now;
    if (!conflict_ && now - *since_ >= settle)
      conflict_ = chain_conflict{chain_conflict::reason::node_id_in_use, {id}, explain_shared_id(id, other)};
  }
  void update(node_step& step) {
    if (since_ && step.has_reached(last_ + silence_max)) {
      since_.reset();
      conflict_.reset();
    }
    if (!forgets_at_) forgets_at_ = step.now + memory;
    if (has_forgotten_ || !step.settings.has_directory || !step.has_reached(*forgets_at_)) return;
    has_forgotten_ = true;
    step.act(action::forget_displacement{});
  }
  [[nodiscard]] const std::optional<chain_conflict>& conflict() const noexcept { return conflict_; }

private:
  std::optional<time_point> since_;
  time_point last_{};
  std::optional<time_point> forgets_at_;
  bool has_forgotten_ = false;
  std::optional<chain_conflict> conflict_;
};

}  // namespace artillery::detail
