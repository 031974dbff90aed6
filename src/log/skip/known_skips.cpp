#include "log/skip/known_skips.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "base/random.hpp"
#include "log/mutant.hpp"

namespace artillery::replication::machines {

namespace {

std::uint64_t newest_in_state(const applier& machine, const local_log& log) noexcept {
  return std::max(machine.applied(), log.stored().snapshot.value_or(snapshot_info{}).at.index);
}

}  // namespace

bool known_skips::note(const log_skips& of_chain) {
  if (!chain_ || of_chain.version <= chain_->version) return false;  // the first ones must come from a strong read
  chain_ = of_chain;
  return true;
}

void known_skips::note_check(const log_skips& of_chain) {
  // A commit during the read may be newer than its answer.
  if (!chain_ || chain_->version == version_at_check_ || of_chain.version > chain_->version) chain_ = of_chain;
}

std::optional<log_ending> known_skips::flush(const applier& machine, std::uint64_t arriving, local_log& log,
                                             const log_step& step) {
  if (!log.is_open()) return std::nullopt;
  if (!std::exchange(has_read_files_, true) && step.setup.has_directory)
    recorded_ = mutant(log_mutation::restart_forgets_skips) ? log_skips{} : log.stored().skips;
  if (writing_ && log.stored().skips == writing_) recorded_ = std::exchange(writing_, std::nullopt);
  if (!chain_ || chain_ == recorded_ || writing_) return std::nullopt;
  if (const auto entry = first_difference(); entry && !mutant(log_mutation::applied_skip_serves)) {
    if (newest_in_state(machine, log) >= *entry) return chain_->has(*entry) ? applied_skip(*entry) : lost_skip(*entry);
    const bool may_reach = !machine.has_started() || machine.running_to() >= *entry || arriving >= *entry;
    if (may_reach || !log.is_settled()) return std::nullopt;
    if (chain_->has(*entry))
      step.out.report(log_level::warning, "an operator has skipped entry " + std::to_string(*entry));
  }
  (step.setup.has_directory ? writing_ : recorded_) = chain_;
  if (writing_) log.change(disk::set_skips{*writing_});
  return std::nullopt;
}

std::optional<std::uint64_t> known_skips::first_difference() const noexcept {
  if (!chain_ || !recorded_) return std::nullopt;
  const auto [theirs, ours] = std::ranges::mismatch(chain_->entries, recorded_->entries);
  const std::uint64_t first = std::min(theirs == chain_->entries.end() ? UINT64_MAX : *theirs,
                                       ours == recorded_->entries.end() ? UINT64_MAX : *ours);
  return first == UINT64_MAX ? std::nullopt : std::optional{first};
}

std::span<const std::uint64_t> known_skips::entries() const noexcept {
  return recorded_ ? std::span{recorded_->entries} : std::span<const std::uint64_t>{};
}

std::uint64_t known_skips::waits_at() const noexcept {
  if (!recorded_) return 1;
  std::uint64_t first = first_difference().value_or(UINT64_MAX);
  for (const std::optional<log_skips>* each : {&chain_, &writing_, &recorded_}) {
    if (*each && (*each)->held != 0) first = std::min(first, (*each)->held);
  }
  return first;
}

std::string known_skips::explain_wait(std::uint64_t applied) const {
  if (!chain_ || chain_->held != applied + 1) return {};
  const std::string index = std::to_string(chain_->held);
  return "the state machine waits before entry " + index +
         ", since a skip of it is in progress. If that was interrupted, the wait ends within a minute, or repeat "
         "`artillery log skip " +
         index + " --yes`";
}

skip_report known_skips::report(const applier& machine, const local_log& log, std::uint64_t checked_in) const {
  skip_report own{.checked_in = is_settled() ? checked_in : 0,
                  .version = recorded_ ? recorded_->version : 0,
                  .has = newest_in_state(machine, log),
                  .stopped_at = machine.stopped_at()};
  for (const std::uint64_t each : entries()) own.mark = detail::mix64(own.mark ^ each);
  own.may_have = mutant(log_mutation::skip_ignores_open_call) ? own.has : std::max(own.has, machine.may_have());
  return own;
}

}  // namespace artillery::replication::machines
