#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <variant>

#include "chains/fuller_copy.hpp"
#include "chains/operator_calls.hpp"
#include "chains/step.hpp"

namespace artillery::chains {

/// The steps of `node::async_recover` with many chains. It rebuilds a lost table. If the table is intact, it restarts
/// the lost chains of which this node has the best copy.
class shard_recovery {
public:
  static constexpr duration survey_timeout = std::chrono::seconds{1};
  /// The replica first waits for the former ones to answer.
  static constexpr duration restart_timeout = std::chrono::seconds{15};

  /// A step to take, or the result of the call.
  using next_step = std::variant<operator_calls::request, action::change_view, call_result>;

  shard_recovery(call_id call, const recover_options& how) noexcept : call_{call}, how_{how} {}

  [[nodiscard]] rebuild_options first_step() const noexcept {
    return {how_.is_confirmed, how_.ignores_other_keys, how_.timeout};
  }
  [[nodiscard]] next_step after(const call_result& last, const facts& here);

private:
  enum class stage : std::uint8_t { rebuilds, surveys, restarts };

  [[nodiscard]] next_step restart_next();
  [[nodiscard]] call_result result(std::error_code error, recovery_report report) const;

  call_id call_;
  recover_options how_;
  stage reached_ = stage::rebuilds;
  restart_plan plan_;  // its last chain is being restarted
};

}  // namespace artillery::chains
