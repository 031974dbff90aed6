#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "log/apply/applier.hpp"
#include "log/apply/foreign_data.hpp"
#include "log/journal/local_log.hpp"
#include "log/log_effects.hpp"
#include "log/peers/peer_message.hpp"

namespace artillery::replication::machines {

/// L14: follows the chain's skips, and records those that this node obeys.
///
/// Invariant: the state machine and the snapshot have passed each recorded entry by a skip, and no other entry. So the
/// record changes only for entries that they have not reached. A node that has reached one has a wrong state.
class known_skips {
public:
  /// Takes them from a commit or a read of the chain. Returns whether they are news.
  bool note(const log_skips& of_chain);
  /// A read of the chain begins. Its answer goes to `note_check`.
  void begin_check() noexcept { version_at_check_ = chain_ ? chain_->version : 0; }
  /// Unlike `note`, it also takes older skips: a forced chain may have lost some.
  void note_check(const log_skips& of_chain);

  /// Records news. Returns why the log must end, if it must. `arriving`: index of a snapshot that is being fetched.
  [[nodiscard]] std::optional<log_ending> flush(const applier& machine, std::uint64_t arriving, local_log& log,
                                                const log_step& step);

  /// Returns the newest known state of the chain's skips.
  [[nodiscard]] const std::optional<log_skips>& of_chain() const noexcept { return chain_; }
  /// Returns the entries that this node skips.
  [[nodiscard]] std::span<const std::uint64_t> entries() const noexcept;
  /// Returns the first entry that the state machine must not get now.
  [[nodiscard]] std::uint64_t waits_at() const noexcept;
  /// Returns why a state machine that has `applied` waits for a skip, or an empty text.
  [[nodiscard]] std::string explain_wait(std::uint64_t applied) const;
  [[nodiscard]] bool has_hold() const noexcept { return chain_ && chain_->held != 0; }
  /// Whether the record has all news.
  [[nodiscard]] bool is_settled() const noexcept { return !writing_ && (!recorded_ || chain_ == recorded_); }
  /// Whether another node's report shows that the chain has news. Only replicas get them by commits.
  [[nodiscard]] bool is_outdated_by(const machine_report& other, const chain_facts& chain) const noexcept {
    return chain_ && other.skips && other.skips->checked_in == chain.epoch && other.skips->version > chain_->version;
  }
  [[nodiscard]] skip_report report(const applier& machine, const local_log& log, std::uint64_t checked_in) const;

private:
  /// Returns the first entry on which the chain and the record disagree.
  [[nodiscard]] std::optional<std::uint64_t> first_difference() const noexcept;

  std::optional<log_skips> chain_;
  std::uint64_t version_at_check_ = 0;
  bool has_read_files_ = false;
  std::optional<log_skips> recorded_;  // nothing without a directory, or after damage: the chain's are then trusted
  std::optional<log_skips> writing_;
};

}  // namespace artillery::replication::machines
