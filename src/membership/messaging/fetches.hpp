#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/endpoint.hpp"
#include "artillery/node_id.hpp"
#include "base/state_hash.hpp"

namespace artillery::membership {

/// Number of events that are being fetched or wait for it. Notices of further ones are dropped; they arrive again.
inline constexpr std::size_t fetches_max = 64;
/// Number of these that are fetched over streams at the same time.
inline constexpr std::size_t fetches_at_once = 4;
/// Number of streams tried for one event before fetching it is given up.
inline constexpr std::uint32_t fetch_attempts_max = 8;
/// Likewise, if datagrams pass to the members that were tried, but no streams open.
inline constexpr std::uint32_t fetch_attempts_blocked = 4;
/// Number of probe timeouts after which another member is tried if the stream has not opened.
inline constexpr int fetch_open_timeouts = 4;
/// Number of members remembered per event that sent its notice, and so have the event.
inline constexpr std::size_t fetch_sources_max = 4;

/// An event that a notice announced and that has not arrived yet.
struct fetch {
  node_id origin;
  std::uint64_t boot = 0;
  std::uint64_t number = 0;
  std::vector<endpoint> sources;
  std::uint32_t attempts = 0;
  std::uint64_t stream = 0;  ///< 0: none
  bool asked = false;        ///< the request was sent on this stream
  bool announced = false;    ///< a notice showed that a source has the event
  std::optional<time_point> next_at;

  [[nodiscard]] bool given_up() const noexcept { return stream == 0 && attempts >= fetch_attempts_max; }
};

/// The events to fetch, oldest first.
class fetches {
public:
  [[nodiscard]] fetch* find(const node_id& origin, std::uint64_t boot, std::uint64_t number) noexcept {
    return find_if([&](const fetch& f) { return f.origin == origin && f.boot == boot && f.number == number; });
  }
  [[nodiscard]] fetch* on_stream(std::uint64_t stream) noexcept {
    return find_if([&](const fetch& f) { return f.stream == stream; });
  }
  /// Adds an event that only its origin is known to have had. Returns null if `fetches_max` events are already wanted.
  fetch* want(const node_id& origin, std::uint64_t boot, std::uint64_t number) {
    if (fetch* known = find(origin, boot, number)) return known;
    if (all_.size() >= fetches_max) return nullptr;
    all_.push_back({.origin = origin, .boot = boot, .number = number, .sources = {}, .next_at = {}});
    return &all_.back();
  }
  /// Adds an event that `from` has, or this source of it. Returns false if `fetches_max` events are already wanted.
  bool want(const node_id& origin, std::uint64_t boot, std::uint64_t number, const endpoint& from) {
    fetch* known = want(origin, boot, number);
    if (known == nullptr) return false;
    known->announced = true;
    const bool listed = std::find(known->sources.begin(), known->sources.end(), from) != known->sources.end();
    if (!listed && known->sources.size() < fetch_sources_max) known->sources.push_back(from);
    return true;
  }
  [[nodiscard]] std::vector<fetch>& all() noexcept { return all_; }
  [[nodiscard]] const std::vector<fetch>& all() const noexcept { return all_; }
  [[nodiscard]] std::size_t size() const noexcept { return all_.size(); }
  [[nodiscard]] std::size_t under_way() const noexcept {
    return static_cast<std::size_t>(
        std::count_if(all_.begin(), all_.end(), [](const fetch& f) { return f.stream != 0; }));
  }

  template <class Visit>
  void for_each_timer(Visit visit) {
    for (fetch& f : all_) {
      if (f.next_at) visit(*f.next_at);
    }
  }
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept {
    std::optional<time_point> first;
    if (under_way() >= fetches_at_once) return first;  // the next one starts when one of these ends
    for (const fetch& f : all_) {
      if (f.next_at && f.stream == 0 && !f.given_up() && (!first || *f.next_at < *first)) first = f.next_at;
    }
    return first;
  }
  void hash(detail::state_hash& into, time_point now) const {
    into.add(all_.size());
    for (const fetch& f : all_) {
      into.add(f.origin).add(f.boot).add(f.number).add(f.attempts).add(f.stream).add(f.asked).add(f.announced);
      into.add(f.sources.size());
      for (const endpoint& from : f.sources) into.add(from);
      into.add(f.next_at.has_value());
      if (f.next_at) into.add(*f.next_at, now);
    }
  }

private:
  template <class Is>
  [[nodiscard]] fetch* find_if(Is is) noexcept {
    const auto found = std::find_if(all_.begin(), all_.end(), is);
    return found == all_.end() ? nullptr : &*found;
  }

  std::vector<fetch> all_;
};

}  // namespace artillery::membership
