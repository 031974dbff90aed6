#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <string_view>
#include <utility>

#include "artillery/clock.hpp"
#include "artillery/replication/store.hpp"
#include "artillery/replication/types.hpp"
#include "replication/clock_margins.hpp"
#include "replication/mutant.hpp"

// The strong local read of CRAQ with a lease, in three pure steps: note → fetch → check(now). `try_read` runs them in a
// row on any thread, and the core runs them for its clients' reads. The simulator runs them with pauses and other
// events in between.

namespace artillery::replication {

/// What readers need to know of a replica. The core returns it as a plain value, and the driver publishes it.
struct serving_state {
  std::uint64_t epoch = 0;                     ///< 0: not in a view, answers nothing
  std::uint64_t commit = 0;                    ///< records up to this one are known committed here
  time_point lease_until = time_point::min();  ///< may answer strong reads before this instant
  std::uint32_t drift_ppm = 0;                 ///< of the view
  bool strong_here = false;                    ///< false if the view's reads are tail_only and this is not the tail

  friend bool operator==(const serving_state&, const serving_state&) noexcept = default;
};

/// A serving state that the replica's strand writes and any thread reads. Each field is loaded separately, with acquire
/// order. The comment at `check` explains which order readers need.
class published {
public:
  /// Clears the lease first and stores the new one last, so that no reader sees a new lease with an old epoch.
  void publish(const serving_state& state) noexcept {
    if (state.epoch != epoch_.load(std::memory_order_relaxed)) {
      lease_until_.store(none, std::memory_order_release);
      epoch_.store(state.epoch, std::memory_order_release);
      drift_ppm_.store(state.drift_ppm, std::memory_order_release);
      strong_here_.store(state.strong_here, std::memory_order_release);
    }
    commit_.store(state.commit, std::memory_order_release);
    lease_until_.store(state.lease_until.time_since_epoch().count(), std::memory_order_release);
  }

  [[nodiscard]] std::uint64_t epoch() const noexcept { return epoch_.load(std::memory_order_acquire); }

  /// Loads the fields in the order that `check` requires: the epoch last.
  [[nodiscard]] serving_state load() const noexcept {
    serving_state state;
    state.commit = commit_.load(std::memory_order_acquire);
    state.lease_until = time_point{duration{lease_until_.load(std::memory_order_acquire)}};
    state.drift_ppm = drift_ppm_.load(std::memory_order_acquire);
    state.strong_here = strong_here_.load(std::memory_order_acquire);
    state.epoch = epoch_.load(std::memory_order_acquire);
    return state;
  }

private:
  static constexpr duration::rep none = time_point::min().time_since_epoch().count();

  std::atomic<std::uint64_t> epoch_{0};
  std::atomic<std::uint64_t> commit_{0};
  std::atomic<duration::rep> lease_until_{none};
  std::atomic<std::uint32_t> drift_ppm_{0};
  std::atomic<bool> strong_here_{false};
};

/// Step 1: what the reader remembers before it looks at the object.
struct read_note {
  std::uint64_t epoch = 0;
  std::uint64_t commit = 0;
};

[[nodiscard]] inline read_note note(const serving_state& here) noexcept {
  return {here.epoch, here.commit};
}
[[nodiscard]] inline read_note note(const published& here) noexcept {
  return note(here.load());
}

/// Step 2: the object's newest version.
[[nodiscard]] inline stored fetch(const store& objects, std::string_view key) {
  return objects.fetch(key);
}

/// Result of step 3 for the object that was fetched.
enum class local_verdict : std::uint8_t {
  answer,      ///< the object is the answer
  ask,         ///< dirty, or no lease: only the replica's core can answer
  not_serving  ///< this replica answers no reads
};

/// Whether `now` is before `lease_until + slack`; either may be endless.
[[nodiscard]] inline bool lease_covers(time_point lease_until, duration slack, time_point now) noexcept {
  if (mutant(mutation::no_lease_check)) return true;
  return now < lease_until || (lease_until != time_point::min() && now - lease_until < slack);
}

/// Step 3. Load `state` and then sample `now`, both after the fetch and for this very read. With an older sample, a
/// replica that was paused in between would answer after its lease has ended.
///
/// Why a committed newest version is a linearizable answer: at the fetch, this replica held everything that was
/// committed anywhere, because it stands before the tail or is the tail. So nothing newer of this object was committed
/// then. The check shows that the version itself was committed. It is therefore correct to load `commit` after the
/// fetch.
[[nodiscard]] inline local_verdict check(const serving_state& state, const read_note& noted, const stored& found,
                                         const consistency& level, time_point now) noexcept {
  if (noted.epoch == 0 || state.epoch != noted.epoch) return local_verdict::not_serving;
  const bool clean = found.version.seq <= state.commit || mutant(mutation::skips_dirty_check);
  switch (level.what()) {
    case consistency::kind::eventual: return local_verdict::answer;
    case consistency::kind::strong:
      if (!state.strong_here) return local_verdict::ask;
      [[fallthrough]];
    case consistency::kind::bounded_records:
      return clean && lease_covers(state.lease_until, duration{0}, now) ? local_verdict::answer : local_verdict::ask;
    case consistency::kind::bounded_time:
      return clean && lease_covers(state.lease_until, shrink(level.staleness(), state.drift_ppm), now)
                 ? local_verdict::answer
                 : local_verdict::ask;
  }
  return local_verdict::ask;
}

/// Returns a place in the log up to which the answer reflects every record. What was committed at the note was held at
/// the fetch. The answer may reflect more, since the watermark moves during the read.
[[nodiscard]] inline version as_of(const read_note& noted, const stored& found) noexcept {
  if (mutant(mutation::absence_uncounted) && !found.value) return {};
  return {noted.epoch, std::max(noted.commit, found.version.seq)};
}

/// Returns the result of `try_read`. Moves the value out of `found`.
[[nodiscard]] inline local_read answer_of(const serving_state& state, const read_note& noted, stored& found,
                                          time_point now) {
  if (check(state, noted, found, strong, now) != local_verdict::answer) return {};
  const version counted = as_of(noted, found);
  if (!found.value) return {local_read::outcome::absent, {}, {}, counted};
  return {local_read::outcome::found, std::move(*found.value), found.version, counted};
}

/// How much of the log an answer reflects.
struct extent {
  version as_of;
  bool committed = true;  ///< whether all of that is committed
};

/// Returns the user's result for the object that was found.
[[nodiscard]] inline read_result result_of(const stored& found, const extent& counted, bool local) {
  return {.value = found.value,
          .version = found.value ? found.version : version{},
          .as_of = counted.as_of,
          .local = local,
          .committed = counted.committed};
}

}  // namespace artillery::replication
