#pragma once

#include <cstdint>
#include <optional>
#include <system_error>
#include <utility>

#include "artillery/clock.hpp"
#include "artillery/replication/voters.hpp"
#include "base/random.hpp"
#include "replication/register/register_core.hpp"

namespace artillery::replication {

/// Arguments of a force.
struct force_request {
  /// Without `takes_any_copy`, only `basis`, the id of `survivor` and `voter_at` count. A basis with epoch 0 then
  /// stands for the view that the voter here has accepted, and for a passive survivor.
  surviving_copy copy;
  bool takes_any_copy = false;    ///< true: `async_force_from_copy`; false: `async_force`
  std::uint64_t time_of_day = 0;  ///< at the time of the call, in microseconds since 1970
};

/// One force: decides whether another register may replace the lost one, and with which first view. Copyable.
class force_procedure {
public:
  force_procedure(question_id call, force_request request, time_point now)
      : call_{call}, request_{std::move(request)}, asked_at_{now} {}

  /// Returns why this process cannot force a register, whatever the voters answer.
  [[nodiscard]] std::error_code objection_at_start(const register_core& here) const;
  /// Decides after a read of the lost register, whose result is `read`. Without an error, `first` is set.
  [[nodiscard]] std::error_code decide(std::error_code read, const register_core& here, time_point now,
                                       detail::random& random);

  [[nodiscard]] question_id call() const noexcept { return call_; }
  /// Whether the first decision found a vote on its way to the disk. Decide again when it is there, or after another
  /// read.
  [[nodiscard]] bool awaits_vote() const noexcept { return awaits_vote_; }
  /// First view of the new register, once it is decided.
  [[nodiscard]] const std::optional<view>& first() const noexcept { return first_; }

private:
  question_id call_;
  force_request request_;
  time_point asked_at_;
  bool awaits_vote_ = false;
  std::optional<view> first_;
};

}  // namespace artillery::replication
