#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <system_error>

#include "log/log_effects.hpp"
#include "replication/interface/epochs.hpp"

namespace artillery::replication::machines {

/// Knows the chain's window, and reads from it the entries that this node's replica did not pass on.
class follower {
public:
  /// Begins a strong read of the window's end, which also checks this position (L7).
  ticket ask(const window_query& what, const log_step& step);
  /// Returns the position that the query named.
  position answered(ticket which, std::error_code error, const window_page& page, const log_step& step);
  /// Queries the chain if this view has not checked the position yet, or if the window has more entries than `own`.
  /// `from`: the next entry, or 0 if this node takes none now. `of_machine`: a position to be checked first.
  /// Returns whether it has begun a query.
  bool poll_window(const position& own, const std::optional<position>& of_machine, std::uint64_t from,
                   const log_step& step);

  void note(const window_bounds& bounds) noexcept;
  void note_trim(std::uint64_t before) noexcept { bounds_.kept_from = std::max(bounds_.kept_from, before); }
  /// Another node, or an answer, has mentioned this entry. That is advisory.
  void hint(std::uint64_t index) noexcept { hinted_ = std::max(hinted_, index); }
  /// Makes the next query due.
  void doubt() noexcept { is_doubted_ = true; }
  /// The machine has another position. Only a later query can check it.
  void check_again() noexcept {
    is_checking_again_ = true;
    is_poll_outdated_ = polling_ != 0;
    machine_checked_in_ = 0;
  }
  [[nodiscard]] bool is_poll(ticket which) const noexcept { return which == polling_; }
  [[nodiscard]] bool is_checking_again() const noexcept { return is_checking_again_; }

  [[nodiscard]] const window_bounds& bounds() const noexcept { return bounds_; }
  [[nodiscard]] std::uint64_t newest() const noexcept { return std::max(hinted_, bounds_.last.index); }
  /// Returns the epoch of the last check; 0 before the first one.
  [[nodiscard]] std::uint64_t checked_in() const noexcept { return checked_in_; }
  /// False after a force, until the next check. The entries are then not those of others that checked in the same view.
  [[nodiscard]] bool has_checked(const chain_facts& chain) const noexcept {
    return checked_in_ != 0 && are_of_one_chain(checked_in_, chain.epoch);
  }

private:
  [[nodiscard]] bool has_missed(std::uint64_t from, const log_step& step) noexcept;

  std::map<ticket, position> queries_;
  ticket polling_ = 0;
  std::uint64_t polled_in_ = 0;
  time_point polls_at_ = time_point::min();
  std::uint64_t checked_in_ = 0;
  bool is_doubted_ = false;
  bool is_checking_again_ = false;
  bool is_poll_outdated_ = false;
  std::uint64_t machine_checked_in_ = 0;
  bool checks_machine_ = false;  // the open poll does
  window_bounds bounds_;

  std::uint64_t hinted_ = 0;
  std::uint64_t hinted_at_poll_ = 0;
  std::uint64_t awaited_ = 0;  // a hinted entry that this node's replica should pass on
  time_point awaited_until_{};
};

}  // namespace artillery::replication::machines
