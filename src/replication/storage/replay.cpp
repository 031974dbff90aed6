#include "replication/storage/replay.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <span>
#include <utility>

#include "replication/store/engine_loader.hpp"

namespace artillery::replication {
namespace {

/// Weight of the committed records that the replica gets back, for others that lack them.
constexpr std::size_t recent_bytes_max = std::size_t{8} << 20U;

/// Gives keys and values memory of their own, so that they keep no buffer alive.
void detach_effects(record& kept) {
  for (object_effect& each : kept.effects) {
    each.key = each.key.compact();
    each.value = each.value.compact();
  }
}

/// Keys that are about to be written. Their cache misses overlap if the store gets them together.
class coming_keys {
public:
  [[nodiscard]] bool is_full() const noexcept { return count_ == keys_.size(); }
  void add(const bytes& key) noexcept {
    if (!is_full()) keys_[count_++] = key.text();
  }
  void prefetch(const direct_store* from) const noexcept {
    if (from != nullptr) from->prefetch_keys(std::span{keys_}.first(count_));
  }

private:
  std::array<std::string_view, direct_store::prefetched_max> keys_;
  std::size_t count_ = 0;
};

}  // namespace

replay::replay(store& into, direct_store* direct)
    : into_{into}, direct_{direct}, has_values_{dynamic_cast<dry_store*>(&into) == nullptr} {
  into_.clear();
  if (direct_ != nullptr) direct_->begin_load();
}

void replay::note_progress(std::uint64_t done, std::uint64_t all) {
  is_far_from_end_ = all > done + 2 * recent_bytes_max;
  const std::size_t so_far = into_.size() + records_.size();  // the records wait for their commit, or for a copy
  if (direct_ == nullptr || so_far == 0) return;
  direct_->expect_objects(static_cast<std::size_t>(all / std::max<std::uint64_t>(done / so_far, 1)));
}

void replay::add(kept_item&& what) {
  std::visit([this](auto&& item) { take(std::forward<decltype(item)>(item)); }, std::move(what));
}

std::optional<restored> replay::finish() {
  if (stage_ == stage::copy) is_sound_ = false;
  complete_uncommitted();
  if (!is_sound_) return std::nullopt;
  if (stage_ == stage::checkpoint) begin({}, stage::whole);  // it is useless, as if the replica held nothing
  restart_backlog_after_gap();
  if (direct_ != nullptr) direct_->end_load();
  std::for_each(records_.begin(), records_.end(), detach_effects);
  const std::deque<session_row> rows = sessions_.rows();
  found_.sessions.assign(rows.begin(), rows.end());
  found_.records.assign(std::make_move_iterator(records_.begin()), std::make_move_iterator(records_.end()));
  return std::move(found_);
}

void replay::begin(const version& base, stage next) {
  found_.base = base;
  found_.in_engine = false;
  found_.committed = {};
  sessions_.clear();
  records_.clear();
  found_.recent.restart(base);
  committed_ = 0;
  newest_in_parts_ = 0;
  into_.clear();
  stage_ = next;
  skips_copy_ = false;
}

void replay::take(const kept_epoch& in_force) noexcept {
  // The last one, not the highest: a chain that begins with a backup may have lower epochs than `epoch_of_restored`.
  found_.epoch = in_force.epoch;
}

void replay::take(kept_record&& next) {
  const std::uint64_t newest = last().seq;
  if (next.record.seq > newest + 1) is_sound_ = false;
  if (stage_ == stage::untouched) stage_ = stage::whole;
  if (stage_ == stage::copy) detach_effects(next.record);  // it waits for the end of the copy
  if (next.record.seq == newest + 1) records_.push_back(std::move(next.record));
  if (stage_ == stage::checkpoint) take(kept_committed{last().seq});  // a tail sends no others between the parts
}

void replay::take(const kept_committed& upto) {
  if (upto.is_for_engine) {
    const bool is_news = upto.seq > std::max(found_.base.seq, found_.committed.seq) && upto.seq <= last().seq;
    if (is_news) found_.committed = records_[static_cast<std::size_t>(upto.seq - found_.base.seq - 1)].version();
    return;
  }
  committed_ = std::max(committed_, upto.seq);
  apply_committed();
}

/// The parts of a copy may bring back what a record changed, so the copy must be complete first. An object of a part
/// may already have the effect of a later record. The parts of a checkpoint bring back nothing that was erased.
void replay::apply_committed() {
  if (stage_ != stage::whole && stage_ != stage::checkpoint) return;
  for (std::size_t loaded = 0; !records_.empty() && records_.front().seq <= committed_; --loaded) {
    if (loaded == 0) loaded = prefetch_records();
    apply(records_.front());
    records_.pop_front();
  }
}

/// Loads the objects of the first records into the processor's cache. Returns the number of these records.
std::size_t replay::prefetch_records() const {
  coming_keys keys;
  std::size_t count = 0;
  for (auto next = records_.begin(); next != records_.end() && next->seq <= committed_ && !keys.is_full(); ++next) {
    for (const object_effect& effect : next->effects) keys.add(effect.key);
    ++count;
  }
  keys.prefetch(direct_);
  return count;
}

void replay::apply(record& next) {
  for (object_effect& effect : next.effects) {
    if (has_values_ && effect.is_suffix && !make_whole(effect, into_.fetch(effect.key.text()), appends_))
      is_sound_ = false;
  }
  if (!is_far_from_end_ && (has_values_ || !has_appends(next))) {
    restart_backlog_after_gap();
    found_.recent.push(next);
    found_.recent.trim(next.seq, recent_bytes_max);
  }
  sessions_.apply(next);
  found_.base = next.version();
  if (stage_ == stage::checkpoint && found_.in_engine) return;
  for (object_effect& effect : next.effects) {
    if (next.seq <= newest_in_parts_ && into_.fetch(effect.key.text()).version.seq >= next.seq) continue;
    stored written{next.version(), std::nullopt, effect.checksum};
    if (effect.what == object_effect::kind::put) written.value = std::move(effect.value);
    put(effect.key.text(), written);
  }
}

void replay::restart_backlog_after_gap() {
  if (found_.recent.last() != found_.base) found_.recent.restart(found_.base);
}

/// A direct store copies small values.
void replay::put(std::string_view key, stored& written) {
  if (direct_ == nullptr && written.value) written.value = written.value->compact();
  into_.apply_committed(key, written);
}

/// Gives the appends among the records that are not known to be committed their whole values.
void replay::complete_uncommitted() {
  if (!has_values_ || std::none_of(records_.begin(), records_.end(), has_appends)) return;
  std::map<bytes, stored> newer;
  for (record& next : records_) {
    for (object_effect& effect : next.effects) {
      const auto [place, is_new] = newer.try_emplace(effect.key);
      stored& object = place->second;
      if (effect.is_suffix && !make_whole(effect, is_new ? into_.fetch(effect.key.text()) : object, appends_))
        is_sound_ = false;
      object = {next.version(), std::nullopt, effect.checksum};
      if (effect.what == object_effect::kind::put) object.value = effect.value;
    }
  }
}

void replay::take(const kept_nothing& /*nothing*/) {
  begin({}, stage::whole);
}

void replay::take(const kept_checkpoint& begins) {
  begin(begins.base, stage::checkpoint);
}

void replay::take(kept_part&& part) {
  if (skips_copy_) return;
  if (stage_ != stage::checkpoint && stage_ != stage::copy) is_sound_ = false;
  for (session_row& row : part.sessions) sessions_.restore(std::move(row));
  coming_keys keys;
  for (const object& each : part.objects) keys.add(each.key);
  keys.prefetch(direct_);
  for (object& each : part.objects) {
    newest_in_parts_ = std::max(newest_in_parts_, each.newest.version.seq);
    const bool follows_records = stage_ == stage::checkpoint && each.newest.version.seq <= committed_;
    if (follows_records && into_.fetch(each.key.text()).version.seq >= each.newest.version.seq) continue;
    put(each.key.text(), each.newest);
  }
}

void replay::take(const kept_whole& /*ends*/) noexcept {
  if (stage_ != stage::checkpoint) is_sound_ = false;
  stage_ = stage::whole;
}

void replay::take(kept_copy&& begins) {
  // The state of an empty replica is whole without any item.
  const bool is_first = stage_ == stage::copy || (stage_ == stage::untouched && begins.base.seq != 0);
  if (stage_ == stage::checkpoint) is_sound_ = false;
  if (!is_first) {
    skips_copy_ = true;
    return;
  }
  begin(begins.base, stage::copy);
  for (session_row& row : begins.sessions) sessions_.restore(std::move(row));
}

void replay::take(const kept_copied& /*ends*/) {
  if (!skips_copy_ && stage_ != stage::copy) is_sound_ = false;
  if (!skips_copy_) stage_ = stage::whole;
  skips_copy_ = false;
  apply_committed();
}

}  // namespace artillery::replication
