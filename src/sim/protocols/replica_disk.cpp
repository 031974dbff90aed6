#include "sim/protocols/replica_disk.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>
#include <variant>

#include "base/assert.hpp"
#include "replication/storage/record_scan.hpp"
#include "replication/storage/replay.hpp"
#include "replication/store/engine_fit.hpp"
#include "sim/protocols/chain_store.hpp"

namespace artillery::sim {

using namespace replication;

namespace {

/// Most items between two copies.
constexpr std::uint64_t copy_after_max = 200;

std::optional<restored> replayed(std::vector<kept_item> items, store& into) {
  replay reads{into};
  for (kept_item& each : items) reads.add(std::move(each));
  return reads.finish();
}

}  // namespace

restored replica_disk::aside::read_back(store& into) const {
  auto found = replayed(items, into);
  ARTILLERY_INVARIANT(found.has_value());
  const bool is_log_lost = found->base.seq == 0 && found->records.empty() && engine.newest.seq != 0;
  if (is_log_lost) found->base = engine.newest;
  if (is_log_lost || found->in_engine) {
    for (const auto& [key, each] : engine.objects) into.apply_committed(key, each);
  }
  return *std::move(found);
}

replica_disk::own_engine::own_engine(const own_engine& other)
    : objects{other.objects == nullptr ? nullptr : other.objects->copy()} {}

replica_disk::replica_disk(std::uint64_t incarnation, std::uint64_t seed, duration sync_takes_max, engines with_engine)
    : random_{seed},
      copy_at_{1 + random_.below(copy_after_max)},
      sync_takes_max_{sync_takes_max},
      first_name_{incarnation},
      certain_name_{incarnation} {
  constexpr std::uint32_t engines_of = 3;
  const bool is_drawn = with_engine == engines::by_seed && detail::random{seed}.fork("engine").chance(1, engines_of);
  if (is_drawn || with_engine == engines::always) engine_.objects = std::make_shared<simulated_engine>();
}

void replica_disk::write(const kept_item& what, time_point now) {
  const auto takes = static_cast<duration::rep>(random_.below(static_cast<std::uint64_t>(sync_takes_max_.count()) + 1));
  last_end_ = std::max({last_end_, now + duration{takes}, std::min(now + sync_delay_, delayed_until_)});
  if (std::holds_alternative<kept_copy>(what)) copy_at_ = items_.size() + 1 + random_.below(copy_after_max);
  items_.push_back({what, last_end_});
}

std::optional<time_point> replica_disk::next_end() const {
  const std::size_t next = std::max(certain_, of_process_);
  return next < items_.size() && !holds_back_ ? std::optional{items_[next].ends} : std::nullopt;
}

std::uint64_t replica_disk::synced(time_point now) {
  std::size_t ended = std::max(certain_, of_process_);
  while (ended < items_.size() && items_[ended].ends <= now) ++ended;
  if (ended == of_process_) return 0;  // items found at the start are durable once a later one is
  bool deletes = false;
  for (; certain_ < ended; ++certain_) {
    const kept_item& what = items_[certain_].what;
    deletes = deletes || std::holds_alternative<kept_nothing>(what) || std::holds_alternative<kept_copied>(what) ||
              std::holds_alternative<kept_covered>(what);
    save(certain_);
    capacity_.add(items_[certain_].what);
    settle(items_[certain_].what);
  }
  if (deletes && on_deletion) on_deletion();
  return ended - of_process_;
}

/// Returns the first of the first `count` items that a real log would not have deleted.
std::size_t replica_disk::oldest_needed(std::size_t count) const {
  std::size_t oldest = 0;
  for (std::size_t index = 0, copy_begins = 0; index < count; ++index) {
    const kept_item& item = items_[index].what;
    if (std::holds_alternative<kept_nothing>(item) || std::holds_alternative<kept_checkpoint>(item)) oldest = index;
    if (std::holds_alternative<kept_copy>(item)) copy_begins = index;
    if (std::holds_alternative<kept_copied>(item)) oldest = copy_begins;
  }
  return oldest;
}

replica_disk::aside replica_disk::content(std::size_t count, bool is_synced) const {
  aside found;
  const std::size_t oldest = oldest_needed(count);
  for (std::size_t index = 0; index < count; ++index) {
    const kept_item& item = items_[index].what;
    if (index >= oldest || std::holds_alternative<kept_epoch>(item)) found.items.push_back(item);
  }
  if (engine() != nullptr) found.engine = is_synced ? engine()->synced() : engine()->current();
  return found;
}

replica_disk::aside replica_disk::durable_content() const {
  return content(std::max(certain_, of_process_), true);
}

replica_disk::aside replica_disk::written_content() const {
  return content(items_.size(), false);
}

log_batch replica_disk::read_log(const log_request& what) const {
  constexpr std::size_t items_at_once = 16;
  const std::size_t oldest = oldest_needed(certain_);
  std::size_t next = what.from.segment == 0 ? oldest : static_cast<std::size_t>(what.from.offset);
  if (next < oldest) return {.gap = log_gap::compacted};
  record_scan scan{what};
  const std::size_t end = std::min(certain_, next + items_at_once);
  while (next < end && !scan.is_done() && !scan.is_full()) scan.add(items_[next++].what);
  if (next >= certain_) scan.end_of_log();
  log_batch batch = scan.finish(1, next);
  if (on_read) on_read(batch);
  return batch;
}

void replica_disk::crash() {
  if (engine() != nullptr) engine()->crash(random_);
  const std::size_t survive = certain_ + static_cast<std::size_t>(random_.below(items_.size() - certain_ + 1));
  items_.resize(survive);
  for (std::size_t index = certain_; index < survive; ++index) {
    if (std::holds_alternative<kept_covered>(items_[index].what)) items_[index].what = kept_mark{};  // it needs a sync
    save(index);
  }
  for (aside& each : asides_) {
    if (each.cover != 0) each.cover = std::numeric_limits<std::uint64_t>::max();  // the next process leaves it alone
  }
  drop_old_items();
  of_process_ = items_.size();
}

void replica_disk::take_over(const replica_disk& former) {
  if (former.engine() != nullptr) engine_ = former.engine_;
  asides_ = former.asides_;
  unconfirmed_ = former.unconfirmed_;
}

void replica_disk::cut_short(std::size_t count) {
  items_.resize(items_.size() - std::min(count, items_.size()));
  of_process_ = items_.size();
  certain_ = std::min(certain_, items_.size());
  certain_name_ = first_name_;
  settle(kept_nothing{});
  bool has_data = false;
  for (std::size_t index = 0; index < certain_; ++index) {
    const kept_item& what = items_[index].what;
    // A log whose old items were dropped begins with a copy. As in `replay`, a copy at record 0 needs no end.
    const auto* const copy = std::get_if<kept_copy>(&what);
    if (copy != nullptr && copy->base.seq != 0 && !has_data) settle(kept_checkpoint{copy->base});
    if (std::holds_alternative<kept_copied>(what)) is_whole_ = true;
    settle(what);
    has_data = last().seq != 0;
  }
}

/// Carries out the item if it is an order to save something. A mark then holds its place, as in a real log.
void replica_disk::save(std::size_t index) {
  kept_item& what = items_[index].what;
  if (const auto* whole = std::get_if<kept_aside>(&what)) {
    asides_.push_back(content(index, false));
    asides_.back().committed = whole->committed;
    asides_.back().cover = whole->cover;
    what = kept_mark{};
  } else if (const auto* covered = std::get_if<kept_covered>(&what)) {
    std::erase_if(asides_, [covered](const aside& each) { return each.cover == covered->cover; });
    what = kept_mark{};
  } else if (auto* end = std::get_if<kept_unconfirmed>(&what)) {
    unconfirmed_.push_back(std::move(*end));
    what = kept_mark{};
  }
}

std::size_t replica_disk::unshared_logs() const noexcept {
  return static_cast<std::size_t>(std::ranges::count(asides_, 0U, &aside::cover));
}

std::vector<kept_item> replica_disk::first_items(std::size_t count) const {
  std::vector<kept_item> all;
  all.reserve(count);
  for (std::size_t index = 0; index < count; ++index) all.push_back(items_[index].what);
  return all;
}

/// Half of the disks drop what they kept before the last whole copy. They remember the name and the epoch. The
/// core keeps its branch points again within each copy.
void replica_disk::drop_old_items() {
  const auto is_end = [](const kept& each) { return std::holds_alternative<kept_copied>(each.what); };
  const auto is_begin = [](const kept& each) { return std::holds_alternative<kept_copy>(each.what); };
  const auto durable = items_.rend() - static_cast<std::ptrdiff_t>(std::min(certain_, items_.size()));
  const auto end = std::find_if(durable, items_.rend(), is_end);
  const auto begin = std::find_if(end, items_.rend(), is_begin);
  if (begin == items_.rend() || random_.below(2) == 0) return;
  const auto first = std::prev(begin.base());
  std::vector<kept> rest{{kept_name{certain_name_}, {}}, {kept_epoch{}, {}}};
  for (auto each = items_.begin(); each != first; ++each) {
    if (const auto* name = std::get_if<kept_name>(&each->what)) rest.front().what = *name;
    if (std::holds_alternative<kept_epoch>(each->what)) rest.back().what = each->what;
  }
  certain_ = certain_ - static_cast<std::size_t>(first - items_.begin()) + rest.size();
  rest.insert(rest.end(), first, items_.end());
  items_ = std::move(rest);
  copy_at_ = items_.size() + 1 + random_.below(copy_after_max);
}

std::uint64_t replica_disk::incarnation() const {
  std::uint64_t newest = certain_name_;
  for (const kept& each : items_) {
    if (const auto* name = std::get_if<kept_name>(&each.what)) newest = name->incarnation;
  }
  return newest;
}

restored replica_disk::read_back(store& into) const {
  auto found = replayed(first_items(items_.size()), into);
  ARTILLERY_INVARIANT(found.has_value());
  return *std::move(found);
}

bool replica_disk::is_readable() const {
  chain_store objects;
  const auto found = replayed(first_items(items_.size()), objects);
  if (!found || engine() == nullptr) return found.has_value();
  const engine_fit fit = fit_of_engine(engine()->last_applied(), *found);
  return fit != engine_fit::damaged && fit != engine_fit::foreign;
}

void replica_disk::settle(const kept_item& what) {
  if (const auto* name = std::get_if<kept_name>(&what)) certain_name_ = name->incarnation;
  if (const auto* next = std::get_if<kept_record>(&what)) records_.push_back(next->record.version());
  // The log of a restored backup begins with a copy.
  if (const auto* copy = std::get_if<kept_copy>(&what); copy != nullptr && last().seq == 0) base_ = copy->base;
  if (std::holds_alternative<kept_whole>(what)) is_whole_ = true;
  if (std::holds_alternative<kept_nothing>(what)) {
    is_whole_ = true;
    base_ = {};
    records_.clear();
  }
  if (const auto* checkpoint = std::get_if<kept_checkpoint>(&what)) {
    is_whole_ = false;
    base_ = checkpoint->base;
    records_.clear();
  }
}

bool replica_disk::knows(const version& which) const {
  if (!is_whole_) return false;
  if (which.seq <= base_.seq) return (which.seq < base_.seq && which.epoch <= base_.epoch) || which == base_;
  const std::size_t place = static_cast<std::size_t>(which.seq - base_.seq - 1);
  return place < records_.size() && records_[place] == which;
}

}  // namespace artillery::sim
