#pragma once

#include <cstdint>

namespace tool::redis {

/// What follows for one conversation when the chain has not answered a request of it.
class missed_answers {
public:
  /// The tasks below this number that still wait will not run. Each of them would take its own timeout.
  void give_up_before(std::uint64_t task) noexcept { given_up_before_ = task; }
  [[nodiscard]] bool is_given_up(std::uint64_t task) const noexcept { return task < given_up_before_; }

  void note_missed_write() noexcept { doubt_ = doubt::unreported; }
  void note_confirmed_write() noexcept {
    if (doubt_ == doubt::reported) doubt_ = doubt::none;
  }
  /// For WAIT: returns whether the replicas may lack a write of this client. That lasts until a write after this call
  /// is confirmed, so that a repeated WAIT gets the same answer.
  [[nodiscard]] bool report_doubt() noexcept {
    if (doubt_ == doubt::unreported) doubt_ = doubt::reported;
    return doubt_ == doubt::reported;
  }

private:
  enum class doubt : std::uint8_t { none, unreported, reported };

  std::uint64_t given_up_before_ = 0;
  doubt doubt_ = doubt::none;
};

}  // namespace tool::redis
