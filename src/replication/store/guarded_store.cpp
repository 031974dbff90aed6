#include "replication/store/guarded_store.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "replication/store/store_damage.hpp"
#include "replication/store/store_trouble.hpp"

namespace artillery::replication {
namespace {

using namespace std::chrono_literals;

/// Pause between two successful calls of `settle`, so that other work can run.
constexpr duration settle_pause = 50us;
constexpr std::size_t settled_at_once_max = 256;
/// After this many failures in a row, the store is left alone until the next try.
constexpr std::size_t failures_in_a_row_max = 8;
/// Maximum number of failed commits that are repeated. If one is not, the next commit of the object makes up for it.
constexpr std::size_t owed_commits_max = 1024;

std::size_t weight_of(std::string_view key, const stored& version) noexcept {
  constexpr std::size_t overhead = 128;
  return key.size() + (version.value ? version.value->size() : 0) + overhead;
}

}  // namespace

guarded_store::guarded_store(store& behind, std::size_t kept_bytes_max, reporter report)
    : store_{behind}, engine_{engine_buffer::of(behind)}, kept_bytes_max_{kept_bytes_max}, report_{std::move(report)} {}

// --- exceptions ---

/// Reports the exception of the store that was just caught, and returns its text. Call this in the catch block.
std::string guarded_store::caught(std::string_view call, std::string_view key) const {
  std::string text = "an exception of an unknown type";
  try {
    throw;
  } catch (const std::exception& thrown) {
    text = thrown.what();
  } catch (...) {  // NOLINT(bugprone-empty-catch): the text says so
  }
  report_(call, key, text);
  return text;
}

/// Returns why a call of the store failed. Nothing if it succeeded.
template <class Function>
std::optional<std::string> guarded_store::fault_of(std::string_view call, std::string_view key,
                                                   Function&& function) const {
  try {
    function();
    return std::nullopt;
  } catch (...) {
    return caught(call, key);
  }
}

/// Returns the result of a call that nothing can replace. Throws `store_failure` if the call fails.
template <class Function>
auto guarded_store::told(std::string_view call, std::string_view key, Function&& function) const {
  try {
    return function();
  } catch (const store_failure&) {
    throw;  // the memory store is full, and reports that itself
  } catch (...) {
    if (call != "admits" && means_damage(std::current_exception())) note_damage();
    throw store_failure{store_failure::kind::refused, caught(call, key)};
  }
}

// --- any thread ---

void guarded_store::note_damage() const noexcept {
  is_damaged_ = true;
  if (engine_ != nullptr) engine_->note_damage();
}

// Look at the kept versions first, then at the store: a version that moves to the store in between is found there.

std::optional<stored> guarded_store::kept_at(std::string_view key, std::uint64_t watermark) const {
  if (!has_rows_.load(std::memory_order_acquire)) return std::nullopt;
  const std::lock_guard guard{mutex_};
  const auto found = rows_.find(key);
  if (found == rows_.end()) return std::nullopt;
  if (found->second.lost != 0) throw store_failure{store_failure::kind::refused, "it lost a version"};
  const std::vector<stored>& versions = found->second.versions;
  const auto newest =
      std::find_if(versions.rbegin(), versions.rend(), [&](const stored& s) { return s.version.seq <= watermark; });
  return newest == versions.rend() ? std::nullopt : std::optional{*newest};
}

stored guarded_store::fetch(std::string_view key) const {
  if (auto kept = kept_at(key, static_cast<std::uint64_t>(-1))) return std::move(*kept);
  if (hides_store_.load(std::memory_order_acquire)) return {};
  return told("fetch", key, [&] { return store_.fetch(key); });
}

void guarded_store::fetch(std::span<const std::string_view> keys, std::span<stored> into) const {
  const bool is_behind = has_rows_.load(std::memory_order_acquire) || hides_store_.load(std::memory_order_acquire);
  if (is_behind) return store::fetch(keys, into);
  told("fetch", keys.empty() ? std::string_view{} : keys.front(), [&] { store_.fetch(keys, into); });
}

stored guarded_store::fetch_at(std::string_view key, std::uint64_t watermark) const {
  if (auto kept = kept_at(key, watermark)) return std::move(*kept);
  if (hides_store_.load(std::memory_order_acquire)) return {};
  return told("fetch_at", key, [&] { return store_.fetch_at(key, watermark); });
}

std::vector<object> guarded_store::scan(const key_range& range, key_order order, std::size_t count_max) const {
  if (keys_) return keys_->scan(*this, range, order, count_max);
  std::vector<object> kept;
  visit_range(rows_, range, order, [&](const auto& each) {
    kept.push_back({each.first, fetch(each.first)});
    return kept.size() < count_max;
  });
  if (hides_store_) return kept;
  auto behind = told("scan", range.from().text(), [&] { return store_.scan(range, order, count_max); });
  if (kept.empty()) return behind;
  return merge_scans(std::move(kept), std::move(behind), order, count_max);
}

std::size_t guarded_store::size() const {
  // While the store is being copied, no other function of it is called.
  if (hides_store_.load(std::memory_order_acquire)) return 0;
  if (!is_locked_) (void)fault_of("size", {}, [&] { size_ = store_.size(); });
  return size_;
}

bool guarded_store::is_all_in_engine() const noexcept {
  return engine_ != nullptr && !has_rows_ && !hides_store_ && engine_->is_drained();
}

// --- writes ---

std::error_code guarded_store::admits(std::string_view key, const bytes& value) const {
  return told("admits", key, [&] { return store_.admits(key, value); });
}

void guarded_store::apply(std::string_view key, const stored& written) {
  write(key, written, false, true);
}

void guarded_store::apply_committed(std::string_view key, const stored& written) {
  write(key, written, true, true);
}

void guarded_store::write(std::string_view key, const stored& written, bool commits, bool is_in_log) {
  take(key, written, commits, is_in_log);
  newest_ = std::max(newest_, written.version.seq);
  latest_ = written.version.seq;
  if (!keys_) return;
  keys_->apply(key, written);
  if (commits) keys_->commit(key, written.version.seq);
}

void guarded_store::take(std::string_view key, const stored& written, bool commits, bool is_in_log) {
  // Check this first. The store may take the write although it throws, and then the write cannot be refused any more.
  expect_room(key, written);
  if (is_locked_ || hides_store_ || rows_.contains(key)) return keep(key, written, commits);
  auto fault = commits ? fault_of("apply_committed", key, [&] { store_.apply_committed(key, written); })
                       : fault_of("apply", key, [&] { store_.apply(key, written); });
  if (!fault) return;
  // The store threw, but may have taken the write. What it has now is decisive.
  switch (look(key, written)) {
    case finding::gone: return;
    case finding::there:
      if (commits) owe_commit(key, written.version.seq);
      return;
    case finding::missing:
      if (!is_in_log) throw store_failure{store_failure::kind::refused, std::move(*fault)};
      if (!commits || fault_of("apply", key, [&] { store_.apply(key, written); })) break;
      return owe_commit(key, written.version.seq);
    case finding::unknown: break;
  }
  keep(key, written, commits);
  rows_.find(key)->second.is_doubtful = true;
}

void guarded_store::commit(std::string_view key, std::uint64_t seq) {
  if (keys_) keys_->commit(key, seq);
  if (is_locked_ || hides_store_ || rows_.contains(key)) return note_commit(key, row_of(key), seq);
  auto fault = fault_of("commit", key, [&] { store_.commit(key, seq); });
  if (!fault) return;
  if (look(key, {.version = {0, seq}, .value = {}}) == finding::there) return owe_commit(key, seq);
  take_over(key, seq);
  throw store_failure{store_failure::kind::refused, std::move(*fault)};
}

void guarded_store::clear() {
  {
    const std::lock_guard guard{mutex_};
    hides_store_ = true;
    has_rows_ = false;
    rows_.clear();
  }
  is_damaged_ = false;
  kept_bytes_ = 0;
  newest_ = 0;
  latest_ = 0;
  if (keys_) keys_->clear();
  next_key_.clear();
  has_unoffered_ = false;
  next_try_ = {};
  if (!is_locked_ && !fault_of("clear", {}, [&] { store_.clear(); })) hides_store_ = false;
}

/// Evidence (consent): by its contract, a store that is no engine begins empty.
void guarded_store::begin() {
  clear();
  if (hides_store_) throw store_failure{store_failure::kind::refused, "it cannot be cleared"};
  has_small_parts_ = told("has_small_parts", {}, [&] { return store_.has_small_parts(); });
  if (!told("is_ordered", {}, [&] { return store_.is_ordered(); })) keys_.emplace();
}

void guarded_store::list_keys() {
  if (!keys_) return;
  for (std::size_t part = 1; part < parts(); ++part) {
    for (std::optional<std::string> from = std::string{}; from;) {
      copied_range some = copy_range(part, *from, static_cast<std::uint64_t>(-1));
      for (const object& each : some.objects) keys_->apply(each.key.text(), each.newest);
      from = std::move(some.rest);
    }
  }
}

// --- what is kept ---

/// Looks for this version in the store. If it has no epoch, only the seq is compared.
guarded_store::finding guarded_store::look(std::string_view key, const stored& written) const noexcept {
  try {
    const stored found = store_.fetch_at(key, written.version.seq);
    const bool is_it =
        written.version.epoch == 0 ? found.version.seq == written.version.seq : found.version == written.version;
    if (is_it) return finding::there;
    const bool is_erased = written.version.epoch != 0 && !written.value && found.version.seq == 0;
    return is_erased ? finding::gone : finding::missing;
  } catch (...) {
    return finding::unknown;
  }
}

guarded_store::row& guarded_store::row_of(std::string_view key) {
  const auto found = rows_.find(key);
  if (found != rows_.end()) return found->second;
  const std::lock_guard guard{mutex_};
  has_rows_.store(true, std::memory_order_release);
  return rows_[std::string{key}];
}

void guarded_store::expect_room(std::string_view key, const stored& written) const {
  if (written.version.seq == latest_) return;  // a record is taken as a whole
  const auto found = rows_.find(key);
  const bool is_given_again = found != rows_.end() && written.version.seq <= found->second.given_again_to;
  if (engine_ != nullptr && engine_->bytes_waiting() > kept_bytes_max_) {
    throw store_failure{store_failure::kind::copying, "the storage engine is slower than the writes"};
  }
  if (is_given_again || kept_bytes_ == 0 || kept_bytes_ + weight_of(key, written) <= kept_bytes_max_) return;
  const auto why = is_locked_ ? store_failure::kind::copying : store_failure::kind::behind;
  throw store_failure{why, std::to_string(kept_bytes_) + " bytes wait for the store already"};
}

void guarded_store::keep(std::string_view key, const stored& written, bool commits) {
  const std::uint64_t seq = written.version.seq;
  const std::size_t weight = weight_of(key, written);
  row& kept = row_of(key);
  {
    const std::lock_guard guard{mutex_};
    kept.versions.push_back(written);
    if (kept.lost == seq) kept.lost = 0;
  }
  kept_bytes_ += weight;
  if (commits) note_commit(key, kept, seq);
}

void guarded_store::forget_versions(std::string_view key, row& kept, std::size_t count) noexcept {
  const std::lock_guard guard{mutex_};
  const auto end = kept.versions.begin() + static_cast<std::ptrdiff_t>(count);
  for (auto each = kept.versions.begin(); each != end; ++each) kept_bytes_ -= weight_of(key, *each);
  kept.versions.erase(kept.versions.begin(), end);
}

/// Versions below a committed one are never read again, so they are dropped.
void guarded_store::note_commit(std::string_view key, row& kept, std::uint64_t seq) noexcept {
  kept.committed = seq;
  const auto newer =
      std::find_if(kept.versions.begin(), kept.versions.end(), [&](const stored& s) { return s.version.seq > seq; });
  const auto committed = static_cast<std::size_t>(newer - kept.versions.begin());
  if (committed > 1) forget_versions(key, kept, committed - 1);
}

void guarded_store::owe_commit(std::string_view key, std::uint64_t seq) {
  if (rows_.size() < owed_commits_max) row_of(key).committed = seq;
}

/// The store lost a version of an object, and perhaps newer ones. Reads of the object fail until these are written
/// again.
void guarded_store::take_over(std::string_view key, std::uint64_t lost) {
  row& kept = row_of(key);
  const std::lock_guard guard{mutex_};
  kept.committed = lost;
  kept.lost = lost;
  kept.given_again_to = newest_;
  kept.is_doubtful = true;
}

// --- offering it again ---

std::optional<time_point> guarded_store::next_settling() const noexcept {
  const bool is_due = !is_locked_ && (hides_store_ || !rows_.empty());
  return is_due ? std::optional{next_try_} : std::nullopt;
}

/// Offers the store the kept versions of an object. Returns whether it has all of them now.
bool guarded_store::offer(const std::string& key, row& kept) {
  while (!kept.versions.empty()) {
    const stored next = kept.versions.front();
    const bool commits = next.version.seq == kept.committed;
    finding found = kept.is_doubtful ? look(key, next) : finding::missing;
    bool is_told = false;
    if (found == finding::missing) {
      const auto fault = commits ? fault_of("apply_committed", key, [&] { store_.apply_committed(key, next); })
                                 : fault_of("apply", key, [&] { store_.apply(key, next); });
      is_told = commits && !fault;
      if (fault) kept.is_doubtful = true;
      found = fault ? look(key, next) : finding::there;
    }
    if (found == finding::missing || found == finding::unknown) return false;
    if (is_told || (commits && found == finding::gone)) kept.committed = 0;
    forget_versions(key, kept, 1);
  }
  if (kept.committed != 0 && fault_of("commit", key, [&] { store_.commit(key, kept.committed); })) {
    return rows_.size() > owed_commits_max;  // do not repeat it for ever
  }
  return true;
}

void guarded_store::settle(time_point now) {
  if (is_locked_) return;
  next_try_ = now + store_retry_pause;
  if (hides_store_) {
    if (fault_of("clear", {}, [&] { store_.clear(); })) return;
    hides_store_.store(false, std::memory_order_release);
  }
  std::size_t offered = 0;
  std::size_t failures_in_a_row = 0;
  auto next = rows_.lower_bound(next_key_);
  for (; next != rows_.end() && offered < settled_at_once_max; ++offered) {
    if (!offer(next->first, next->second)) {
      ++next;
      if (++failures_in_a_row < failures_in_a_row_max) continue;
      has_unoffered_ = false;
      break;
    }
    failures_in_a_row = 0;
    const std::lock_guard guard{mutex_};
    next = rows_.erase(next);
    has_rows_.store(!rows_.empty(), std::memory_order_release);
  }
  const bool is_round_over = next == rows_.end();
  next_key_ = is_round_over ? std::string{} : next->first;
  if (is_round_over) has_unoffered_ = false;
  if (!is_round_over && failures_in_a_row == 0) next_try_ = now + settle_pause;
}

// --- copies ---

std::size_t guarded_store::parts() const {
  // Part 0 is what is kept here.
  if (hides_store_) return 1;
  if (!is_locked_) parts_ = told("parts", {}, [&] { return store_.parts(); });
  return 1 + parts_;
}

guarded_store::copy_job guarded_store::job_for(std::size_t part, std::string_view from, std::uint64_t watermark) const {
  copy_job job{.part = part, .from = std::string{from}, .watermark = watermark, .kept = {}};
  for (const auto& [key, kept] : rows_) {
    if (auto newest = kept_at(key, watermark)) job.kept.emplace(key, std::move(*newest));
  }
  return job;
}

guarded_store::copy_job guarded_store::begin_copy(std::size_t part, std::string_view from, std::uint64_t watermark) {
  copy_job job = job_for(part, from, watermark);
  is_copying_ = true;
  is_locked_ = engine_ == nullptr;
  return job;
}

copied_range guarded_store::copy(const copy_job& what) const {
  copied_range result;
  if (what.part == 0) {
    for (const auto& [key, newest] : what.kept) {
      if (newest.value) result.objects.push_back({bytes{key}, newest});
    }
    return result;
  }
  result = told("copy_range", {}, [&] { return store_.copy_range(what.part - 1, what.from, what.watermark); });
  if (what.kept.empty()) return result;
  for (object& each : result.objects) {
    const auto newer = what.kept.find(each.key.text());
    if (newer != what.kept.end()) each.newest = newer->second;
  }
  std::erase_if(result.objects, [](const object& each) { return !each.newest.value; });
  return result;
}

copied_range guarded_store::copy_range(std::size_t part, std::string_view from, std::uint64_t watermark) const {
  return copy(job_for(part, from, watermark));
}

void guarded_store::end_copy() {
  is_copying_ = false;
  is_locked_ = false;
  has_unoffered_ = !rows_.empty();
  next_try_ = {};
}

}  // namespace artillery::replication
