#include "replication/client/replica_affinity.hpp"

#include <algorithm>
#include <utility>

namespace artillery::replication {
namespace {

/// Counts from the newest answer, so that a read that is never answered does not count for long.
std::uint64_t queued_reads(const client_peer& at) noexcept {
  return at.stream.reads_asked - at.stream.pace.answered;
}

std::optional<duration> recent_latency(const client_peer& of, time_point now) noexcept {
  const read_pace& pace = of.stream.pace;
  return now < pace.measured_at + replica_affinity::latency_lifetime ? std::optional{pace.latency} : std::nullopt;
}

bool is_much_slower(std::optional<duration> latency, std::optional<duration> than) noexcept {
  constexpr duration jitter = std::chrono::microseconds{500};
  return latency && than && *latency > 2 * *than + jitter;
}

bool has_stalled(const client_peer& which, time_point now) noexcept {
  constexpr duration pause_max = std::chrono::milliseconds{50};
  const read_pace& pace = which.stream.pace;
  return pace.waits_since && now > *pace.waits_since + pause_max + 4 * recent_latency(which, now).value_or(duration{});
}

/// Prefers the home. Omits replicas that are too distant to help.
client_peer& shortest_queue(std::span<client_peer* const> usable, client_peer& home, time_point now) noexcept {
  client_peer* best = &home;
  for (client_peer* each : usable) {
    const bool is_distant = is_much_slower(each->stream.pace.fastest, recent_latency(home, now));
    if (!is_distant && queued_reads(*each) < queued_reads(*best)) best = each;
  }
  return *best;
}

}  // namespace

client_peer& replica_affinity::choose(std::span<client_peer* const> usable, std::uint64_t draw, time_point now) {
  if (now >= began_at_ + term) begin_term(now);
  client_peer& home = find_home(usable, draw, now);
  const std::uint64_t queued = queued_reads(home);
  client_peer& chosen = queued != 0 && (queued >= queue_max || spreads(now)) ? shortest_queue(usable, home, now) : home;
  if (!chosen.stream.pace.waits_since) chosen.stream.pace.waits_since = now;
  return chosen;
}

void replica_affinity::begin_term(time_point now) noexcept {
  const bool was_overloaded = spreading_.reads != 0 && 2 * staying_.mean() > 3 * spreading_.mean();
  spread_latency_ = was_overloaded ? std::optional{spreading_.mean()} : std::nullopt;
  home_ = 0;
  began_at_ = now;
  staying_ = {};
  spreading_ = {};
  end_staying_at(now + trial_length);
}

void replica_affinity::end_staying_at(time_point when) noexcept {
  staying_.ends_at = when;
  spreading_.ends_at = when + trial_length;
}

client_peer& replica_affinity::find_home(std::span<client_peer* const> usable, std::uint64_t draw, time_point now) {
  client_peer* home = nullptr;
  std::optional<duration> best;
  for (client_peer* each : usable) {
    if (each->link.number() == home_ && has_stalled(*each, now)) on_failure(*each, now);
    if (each->link.number() == home_) home = each;
    if (const auto latency = recent_latency(*each, now)) best = std::min(best.value_or(*latency), *latency);
  }
  const auto is_fast = [&](const client_peer* each) { return !is_much_slower(recent_latency(*each, now), best); };
  // During the trials, this client's own queue may slow the home. Moving then would hide that.
  if (home != nullptr && (is_fast(home) || now < spreading_.ends_at)) return *home;
  // A replica without a measurement is better than one that has failed.
  const auto rank = [&](const client_peer* each) {
    return std::pair{!is_fast(each), recent_latency(*each, now) >= term};
  };
  const auto best_rank = rank(*std::ranges::min_element(usable, {}, rank));
  std::uint64_t place = draw % static_cast<std::uint64_t>(std::ranges::count(usable, best_rank, rank));
  home =
      *std::ranges::find_if(usable, [&](const client_peer* each) { return rank(each) == best_rank && place-- == 0; });
  home_ = home->link.number();
  if (has_stalled(*home, now)) {  // these reads may have been given up long ago
    home->stream.pace.answered = home->stream.reads_asked;
    home->stream.pace.waits_since.reset();
  }
  return *home;
}

/// Spreading must gain a fifth. It also applies if reads are too slow or too rare for the trials to show anything.
bool replica_affinity::spreads(time_point now) const noexcept {
  if (now < spreading_.ends_at) return now >= staying_.ends_at;
  if (staying_.reads == 0 || staying_.mean() > trial_length / 4) return true;
  // One pause during a trial must not confine a high load to one replica.
  const duration spread = std::min(spreading_.mean(), spread_latency_.value_or(duration::max()));
  return 5 * spread < 4 * staying_.mean();
}

void replica_affinity::on_answer(const client_request& read, client_peer& from, time_point now) noexcept {
  if (read.stream != from.link.number()) return;  // it answers an earlier attempt
  read_pace& pace = from.stream.pace;
  pace.answered = std::max(pace.answered, read.place);
  pace.waits_since = queued_reads(from) == 0 ? std::nullopt : std::optional{now};
  if (read.attempts != 1 || read.where.what() != routing::kind::any) return;
  const duration took = std::max(now - read.asked_at, duration{});
  const duration before = recent_latency(from, now).value_or(took);
  pace.latency = before + (took - before) / 8;
  pace.fastest = std::min(pace.fastest.value_or(took), took);
  pace.measured_at = now;

  if (read.asked_at < began_at_ || read.asked_at >= spreading_.ends_at) return;
  trial& of_read = read.asked_at < staying_.ends_at ? staying_ : spreading_;
  of_read.total += took;
  ++of_read.reads;
  // A load that is still too high for one replica must not build a queue for the whole trial.
  if (now < staying_.ends_at && spread_latency_ && is_much_slower(staying_.mean(), spread_latency_))
    end_staying_at(now);
}

void replica_affinity::on_failure(client_peer& at, time_point now) noexcept {
  at.stream.pace.latency = term;
  at.stream.pace.measured_at = now;
  if (at.link.number() == home_) home_ = 0;
}

}  // namespace artillery::replication
