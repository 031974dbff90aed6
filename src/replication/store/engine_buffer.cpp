#include "replication/store/engine_buffer.hpp"

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>

#include "replication/model/reserved.hpp"
#include "replication/store/key_list.hpp"
#include "replication/store/store_failure.hpp"

namespace artillery::replication {
namespace {

/// A batch ends when it has this size.
constexpr std::size_t batch_bytes = std::size_t{1} << 20U;
/// Size of the ranges in which objects are copied.
constexpr std::size_t range_bytes = std::size_t{4} << 20U;

std::size_t batch_weight_of(std::string_view key, const stored& what) noexcept {
  constexpr std::size_t overhead = 64;
  return key.size() + (what.value ? what.value->size() : 0) + overhead;
}

/// Returns the newest version up to `watermark`. Null if there is none.
const stored* newest_of(const std::vector<stored>& versions, std::uint64_t watermark) noexcept {
  const auto newest =
      std::find_if(versions.rbegin(), versions.rend(), [&](const stored& s) { return s.version.seq <= watermark; });
  return newest == versions.rend() ? nullptr : &*newest;
}

}  // namespace

const engine_buffer::stripe& engine_buffer::stripe_of(std::string_view key) const noexcept {
  return stripes_[hash_of_key{}(key) % stripes_.size()];
}

engine_buffer::stripe& engine_buffer::stripe_of(std::string_view key) noexcept {
  return stripes_[hash_of_key{}(key) % stripes_.size()];
}

// --- reads ---

// Look here first, then in the engine: a version that moves to the engine in between is found there.

std::optional<stored> engine_buffer::held(std::string_view key, std::uint64_t watermark) const {
  const stripe& in = stripe_of(key);
  const std::lock_guard guard{in.mutex};
  const auto found = in.rows.find(key);
  const stored* const newest = found == in.rows.end() ? nullptr : newest_of(found->second.versions, watermark);
  return newest == nullptr ? std::nullopt : std::optional{*newest};
}

stored engine_buffer::fetch(std::string_view key) const {
  return fetch_at(key, static_cast<std::uint64_t>(-1));
}

stored engine_buffer::fetch_at(std::string_view key, std::uint64_t watermark) const {
  if (auto here = held(key, watermark)) return std::move(*here);
  if (hides_engine()) return {};
  stored found = engine_->fetch(key);
  return found.version.seq <= watermark ? std::move(found) : stored{};
}

std::size_t engine_buffer::size() const {
  return hides_engine() ? 0 : engine_->size();
}

copied_range engine_buffer::copy_range(std::string_view from) const {
  std::map<std::string, stored, std::less<>> objects;
  for (const stripe& in : stripes_) {
    const std::lock_guard guard{in.mutex};
    for (const auto& [key, held] : in.rows) {
      if (held.committed != 0 && key >= from) objects.emplace(key, held.versions.front());
    }
  }
  copied_range result;
  auto behind = hides_engine() ? std::vector<object>{} : engine_->read_range(from, range_bytes);
  auto end = objects.end();
  if (!behind.empty()) {
    result.rest = std::string{behind.back().key.text()} + '\0';  // the next possible key
    end = objects.lower_bound(*result.rest);
  }
  // What is held here is newer than what the engine has.
  for (object& each : behind) objects.try_emplace(std::string{each.key.text()}, std::move(each.newest));
  for (auto each = objects.begin(); each != end; ++each) {
    if (each->second.value) result.objects.push_back({bytes{each->first}, std::move(each->second)});
  }
  return result;
}

std::vector<object> engine_buffer::scan(const key_range& range, key_order order, std::size_t count_max) const {
  std::vector<object> here;
  for (const stripe& in : stripes_) {
    const std::lock_guard guard{in.mutex};
    for (const auto& [key, held] : in.rows) {
      if (range.contains(key)) here.push_back({bytes{key}, held.versions.back()});
    }
  }
  const auto first = here.begin() + static_cast<std::ptrdiff_t>(std::min(count_max, here.size()));
  std::partial_sort(here.begin(), first, here.end(), [order](const object& a, const object& b) {
    return order == key_order::ascending ? a.key < b.key : b.key < a.key;
  });
  here.erase(first, here.end());
  if (hides_engine()) return here;
  constexpr std::size_t usual_object_size = 128;
  const std::size_t bytes_max = count_max * usual_object_size;
  auto behind = order == key_order::ascending ? engine_->read_forwards(range, bytes_max)
                                              : engine_->read_backwards(range, bytes_max);
  std::erase_if(behind, [&](const object& each) { return !range.contains(each.key.text()); });
  return merge_scans(std::move(here), std::move(behind), order, count_max);
}

// --- changes ---

void engine_buffer::apply(std::string_view key, const stored& written) {
  stripe& in = stripe_of(key);
  const std::lock_guard guard{in.mutex};
  const auto [found, is_new] = in.rows.try_emplace(std::string{key});
  if (is_new) ++row_count_;
  found->second.versions.push_back(written);
}

void engine_buffer::commit(std::string_view key, std::uint64_t seq) {
  stripe& in = stripe_of(key);
  const std::lock_guard guard{in.mutex};
  const auto found = in.rows.find(key);
  if (found == in.rows.end()) return;
  std::vector<stored>& versions = found->second.versions;
  const auto committed =
      std::find_if(versions.begin(), versions.end(), [&](const stored& s) { return s.version.seq == seq; });
  if (committed == versions.end()) return;
  versions.erase(versions.begin(), committed);
  if (seq > resumed_at_) {
    found->second.committed = seq;
    open_.changes[found->first] = versions.front();
    const std::size_t weight = batch_weight_of(key, versions.front());
    open_.bytes += weight;
    waiting_ += weight;
    return;
  }
  versions.erase(versions.begin());
  if (!versions.empty()) return;
  in.rows.erase(found);
  --row_count_;
}

void engine_buffer::clear() {
  ++life_;  // first, so that a batch in flight removes nothing that is added from now on
  for (stripe& in : stripes_) {
    const std::lock_guard guard{in.mutex};
    row_count_ -= in.rows.size();
    in.rows.clear();
  }
  waiting_ -= open_.bytes + (ready_ ? ready_->bytes : 0);
  open_ = {};
  opened_at_ = {};
  ready_.reset();
  resumed_at_ = 0;
  is_without_log_ = false;
}

// --- space ---

void engine_buffer::expect_room(std::string_view key, const bytes& value) const {
  const std::uint64_t held = limited_bytes();
  if (held == 0 || held + key.size() + value.size() <= bytes_max_ || !is_data(key)) return;
  const std::optional<bytes> before = fetch(key).value;
  if (before && (value.size() <= before->size() || held + value.size() - before->size() <= bytes_max_)) return;
  throw store_failure{store_failure::kind::full,
                      "the engine has reached store_bytes_max (artillery agent --memory-max)"};
}

void engine_buffer::count_objects() noexcept {
  limited_bytes_ = bytes_max_ == 0 ? 0 : engine_->report_space().value_or(engine_space{}).objects;
}

// --- after a restart ---

engine_fit engine_buffer::resume(const restored& found) {
  clear();
  const version has = engine_->last_applied();
  const engine_fit fit = fit_of_engine(has, found);
  was_used_ = has.seq != 0;
  is_without_log_ = fit == engine_fit::without_log;
  if (fit != engine_fit::continues) return fit;
  resumed_at_ = has.seq;
  count_objects();
  cleared_in_ = life_.load();
  return fit;
}

// --- batches ---

void engine_buffer::end_batch(const version& newest) {
  open_.newest = newest;
  open_.life = life_;
  opened_at_ = {};
  ready_ = std::exchange(open_, {});
}

void engine_buffer::end_step(const version& newest, time_point now) {
  if (open_.changes.empty()) return;
  if (opened_at_ == time_point{}) opened_at_ = now;
  const bool is_due = open_.bytes >= batch_bytes || opened_at_ + batch_age_max_ <= now;
  if (is_due && !ready_) end_batch(newest);
}

void engine_buffer::end_batch_early(const version& newest) {
  if (!ready_ && (!open_.changes.empty() || hides_engine())) end_batch(newest);
}

void engine_buffer::end_batch_to_sync(const version& newest, bool leads_log) {
  if (ready_) {
    open_.changes.merge(ready_->changes);  // keeps what was committed later
    open_.bytes += ready_->bytes;
  }
  end_batch(newest);
  ready_->syncs = true;
  ready_->leads_log = leads_log;
}

bool engine_buffer::has_batch(std::uint64_t newest) const noexcept {
  return ready_ && (ready_->leads_log || ready_->newest.seq <= newest);
}

std::optional<time_point> engine_buffer::batch_ends_at() const noexcept {
  const bool is_open = opened_at_ != time_point{} && !ready_;
  return is_open ? std::optional{opened_at_ + batch_age_max_} : std::nullopt;
}

engine_buffer::batch engine_buffer::take_batch() {
  batch taken = std::move(*ready_);
  ready_.reset();
  was_used_ = was_used_ || taken.newest.seq != 0;
  return taken;
}

void engine_buffer::empty_engine() {
  if (!is_damaged_ || !engine_->set_files_aside()) engine_->clear();
  is_damaged_ = false;
}

void engine_buffer::write(const batch& what) {
  const std::uint64_t life = life_;
  // A batch from before `clear` must not clear the engine: the log on disk may still need its objects.
  if (what.life == life) {
    // Evidence (durable): `persistence` has released the objects, and the log has synced that. Or the log has them all
    // (`fit_of_engine`).
    if (cleared_in_ != life) empty_engine();
    cleared_in_ = life;
    std::vector<object> changes;
    changes.reserve(what.changes.size());
    for (const auto& [key, written] : what.changes) changes.push_back({bytes{key}, written});
    engine_->write(changes, what.newest);
    count_objects();
    if (what.syncs) engine_->sync();
    if (what.syncs && reclaims_.exchange(false)) engine_->reclaim_space();
    for (const auto& [key, written] : what.changes) {
      if (!forget(key, written, life)) break;
    }
  }
  waiting_ -= what.bytes;
}

/// The engine has this version now, so it need not be kept here. Returns false if the store was cleared meanwhile.
bool engine_buffer::forget(std::string_view key, const stored& written, std::uint64_t life) {
  stripe& in = stripe_of(key);
  const std::lock_guard guard{in.mutex};
  if (life_ != life) return false;
  const auto found = in.rows.find(key);
  if (found == in.rows.end() || found->second.committed != written.version.seq) return true;
  found->second.committed = 0;
  found->second.versions.erase(found->second.versions.begin());
  if (!found->second.versions.empty()) return true;
  in.rows.erase(found);
  --row_count_;
  return true;
}

}  // namespace artillery::replication
