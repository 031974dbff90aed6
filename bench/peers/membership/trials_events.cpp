#include <algorithm>
#include <cstdio>
#include <utility>
#include <vector>

#include "trials.hpp"

namespace peers {

using artillery::clock;
using artillery::time_point;
using namespace std::chrono_literals;

namespace {

constexpr std::size_t payload_size = 64;
/// Slow enough for the messages of memberlist at 64 nodes, where each node sends each event eight times.
constexpr auto between_events = 100ms;
/// A node that lacks an event this long after the last one was sent has missed it. memberlist and Serf repair by
/// push-pull, every 30 s with up to 32 nodes and every 60 s with 64. So each node has at least two attempts.
constexpr auto events_limit = 120s;
/// Gossip about an event has ended by then. A slower event has arrived by repair.
constexpr auto late_after = 5s;
/// Time in which the traffic without events is measured: a whole number of probe intervals.
constexpr auto idle_sample = 10s;
/// Number of events after which the next library takes its turn.
constexpr int events_in_turn = 25;

struct sent_event {
  std::string payload;
  time_point at;
  std::size_t sender = 0;
};

/// Returns text that does not compress, of the same kind for each library.
std::string payload_of(std::mt19937_64& random) {
  static constexpr std::string_view letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+-";
  std::string text;
  for (std::size_t i = 0; i < payload_size; ++i) text += letters[random() % letters.size()];
  return text;
}

/// Number of other nodes that did not receive an event, and the time at which the last of the others received it.
struct reception {
  std::size_t missing = 0;
  time_point last;
};

reception reception_of(const sent_event& event, const crowd& at) {
  reception found{0, event.at};
  for (std::size_t i = 0; i < at.size(); ++i) {
    if (i == event.sender) continue;
    const auto heard = at.at(i).heard(event.payload);
    if (heard) found.last = std::max(found.last, *heard);
    if (!heard) ++found.missing;
  }
  return found;
}

/// Counts what a cluster sends in addition to its idle traffic.
class traffic_meter {
public:
  struct amount {
    double datagrams = 0;
    double bytes = 0;
  };

  explicit traffic_meter(const crowd& of) : of_{&of}, sent_{of.network().sent()}, since_{clock::now()} {}

  /// Takes the traffic since the construction as the idle traffic.
  void calibrate() {
    const time_point began = since_;
    const amount idle = take();
    const double length = std::chrono::duration<double>(since_ - began).count();
    idle_per_second_ = {idle.datagrams / length, idle.bytes / length};
  }

  /// Returns the additional traffic per node since the last call.
  amount take() {
    const traffic before = std::exchange(sent_, of_->network().sent());
    const time_point began = std::exchange(since_, clock::now());
    const double length = std::chrono::duration<double>(since_ - began).count();
    const auto nodes = static_cast<double>(of_->size());
    return {static_cast<double>(sent_.datagrams - before.datagrams) / nodes - idle_per_second_.datagrams * length,
            static_cast<double>(sent_.payload_bytes - before.payload_bytes) / nodes - idle_per_second_.bytes * length};
  }

private:
  const crowd* of_;
  traffic sent_;
  time_point since_;
  amount idle_per_second_;
};

bool all_received(const std::vector<sent_event>& events, const crowd& at) {
  return std::all_of(events.begin(), events.end(),
                     [&](const sent_event& event) { return reception_of(event, at).missing == 0; });
}

}  // namespace

void trials::events() {
  for (const std::size_t size : wanted_.sizes) {
    for (const auto& libraries : line_ups(size)) {
      const crowds them = assemble(size, libraries);
      patience_.wait(all_of(them), settling);
      send_events(them, false);
      std::fprintf(stderr, "events: %zu nodes, %s\n", size, std::string{to_string(libraries.back())}.c_str());
      if (size != usual_size() || libraries.front() != library::ours) continue;
      for (const auto& one : them) one->network().lose(10);
      send_events(them, true);
      std::fprintf(stderr, "events: %zu nodes with loss\n", size);
    }
  }
}

void trials::send_events(const crowds& among, bool under_loss) {
  const auto all = all_of(among);
  std::vector<traffic_meter> meters;
  if (!under_loss) {
    for (const crowd* one : all) meters.emplace_back(*one);
    patience_.wait(all, idle_sample);
    for (traffic_meter& meter : meters) meter.calibrate();
  }
  // A turn is counted until the cluster's next turn begins, since gossip continues after the last event.
  const auto keep_cost = [&](std::size_t k, int events) {
    if (meters.empty()) return;
    const traffic_meter::amount cost = meters[k].take();
    if (events == 0) return;
    keep(measure::event_datagrams, *all[k], cost.datagrams / events);
    keep(measure::event_bytes, *all[k], cost.bytes / events);
  };
  std::vector<std::vector<sent_event>> sent(all.size());
  int in_last_turn = 0;
  for (int begun = 0; begun < wanted_.events; begun += events_in_turn) {
    const int count = std::min(events_in_turn, wanted_.events - begun);
    for (std::size_t k = 0; k < all.size(); ++k) {
      keep_cost(k, in_last_turn);
      for (int i = begun; i < begun + count; ++i) {
        const std::size_t sender = static_cast<std::size_t>(i) % all[k]->size();
        sent[k].push_back({payload_of(payloads_), clock::now(), sender});
        all[k]->at(sender).tell("event " + sent[k].back().payload);
        patience_.wait({all[k]}, between_events);
      }
    }
    in_last_turn = count;
  }
  patience_.wait(all, late_after);
  for (std::size_t k = 0; k < all.size(); ++k) keep_cost(k, in_last_turn);
  std::size_t complete = 0;
  (void)patience_.wait_until(all, events_limit - late_after, [&] {
    while (complete < all.size() && all_received(sent[complete], *all[complete])) ++complete;
    return complete == all.size();
  });
  const time_point ended = clock::now();
  for (std::size_t k = 0; k < all.size(); ++k) {
    for (const sent_event& event : sent[k]) {
      const reception found = reception_of(event, *all[k]);
      // A missed event counts with the time that was waited for it. Leaving it out would improve the percentiles.
      const std::chrono::duration<double, std::milli> delay = (found.missing == 0 ? found.last : ended) - event.at;
      keep(under_loss ? measure::event_under_loss : measure::event, *all[k], delay.count());
      keep(under_loss ? measure::late_under_loss : measure::late, *all[k], delay > late_after ? 1 : 0);
      keep(under_loss ? measure::missed_under_loss : measure::missed, *all[k], found.missing == 0 ? 0 : 1);
    }
  }
}

}  // namespace peers
