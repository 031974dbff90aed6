#include "replication/chain/space_budget.hpp"

#include <algorithm>
#include <utility>

namespace artillery::replication {

void space_budget::claim(account who, const space_claim& what) {
  entry& own = accounts_[who];
  if (what.is_copying && !own.claim.is_copying) own.turn = ++turns_;
  if (what.incoming != 0 && own.claim.incoming == 0) own.learning_turn = ++turns_;
  has_news_ = has_news_ || what.is_copying != own.claim.is_copying || what.frees_log != own.claim.frees_log ||
              what.is_compacting != own.claim.is_compacting || (what.incoming == 0) != (own.claim.incoming == 0);
  own.claim = what;
}

void space_budget::measured(account who, const disk_usage& usage) {
  entry& own = accounts_[who];
  has_news_ = has_news_ || (usage.freeing == 0) != (own.usage.freeing == 0);
  own.usage = usage;
  if (usage.taken_at && usage.taken_at >= newest_.taken_at) newest_ = usage;
}

void space_budget::close(account who) {
  has_news_ = accounts_.erase(who) != 0 || has_news_;
}

bool space_budget::take_news() noexcept {
  std::uint64_t largest = 0;
  std::uint64_t unwritten = 0;
  for (const auto& [who, each] : accounts_) {
    largest = std::max(largest, each.claim.copy);
    unwritten += each.claim.unwritten;
  }
  const std::uint64_t spare = excess_of(newest_.free, largest + unwritten);
  const auto [less, more] = std::minmax(spare, announced_spare_);
  if (!std::exchange(has_news_, false) && more - less <= more / 16 + newest_.unit / 16) return false;
  announced_spare_ = spare;
  return true;
}

disk_usage space_budget::usage_of(account who) const {
  const auto found = accounts_.find(who);
  const entry own = found == accounts_.end() ? entry{} : found->second;
  disk_usage usage = own.usage;
  other_claims& others = usage.others;
  const auto add_freeing = [&others](const entry& of) {
    others.garbage += of.usage.freeing;
    others.frees_log = others.frees_log || of.usage.freeing != 0;
  };
  // An account that has run out of space uses only its own measurements: it may have a quota.
  const bool has_run_out = !usage.taken_at && usage.free != disk_usage::unlimited;
  if (!has_run_out && newest_.taken_at > usage.taken_at) {
    usage.free = excess_of(newest_.free, newest_.freeing);
    add_freeing(own);
  }
  for (const auto& [other, each] : accounts_) {
    if (other == who) continue;
    const space_claim& claim = each.claim;
    const std::uint64_t rest = claim.is_copying ? excess_of(claim.copy, claim.copied) : 0;
    ++others.count;
    others.used += claim.used;
    others.unwritten += claim.unwritten;
    others.largest_copy = std::max(others.largest_copy, claim.copy);
    others.copied += claim.copied;
    others.compacted += claim.compacted;
    others.still_to_copy += rest;
    if (!own.claim.is_copying || each.turn < own.turn) others.ahead += rest;
    if (own.claim.incoming == 0 || each.learning_turn < own.learning_turn) others.incoming += claim.incoming;
    others.garbage += claim.garbage;
    others.doubtful += claim.doubtful;
    others.largest_copy_max = std::max(others.largest_copy_max, claim.copy + claim.doubtful);
    others.frees_log = others.frees_log || claim.frees_log;
    others.is_compacting = others.is_compacting || claim.is_compacting;
    add_freeing(each);
  }
  return usage;
}

}  // namespace artillery::replication
