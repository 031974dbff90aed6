#include "trials.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include <unistd.h>
#include <csignal>
#include <vector>
#include "cpu_quota.hpp"
#include "exit_code.hpp"
#include "process_usage.hpp"

namespace peers {

using artillery::clock;
using artillery::time_point;
using tool::exit_code;
using tool::failure;
using namespace std::chrono_literals;

namespace {

/// What has not happened within these limits is counted as if it took that long.
constexpr auto start_limit = 30s;
constexpr auto views_limit = 10s;
constexpr auto report_limit = 60s;
constexpr auto mass_limit = 360s;
constexpr auto word_limit = 20s;

/// Time after which nodes with an incomplete view join again, unless joining is measured.
constexpr auto join_again_after = 2s;
/// A node that gossips every 20 ms uses 1 % of a processor when idle. Larger clusters can saturate two processors.
constexpr std::size_t size_at_20ms_max = 32;

double seconds(artillery::duration length) {
  return std::chrono::duration<double>(length).count();
}

}  // namespace

trials::trials(settings wanted, std::string directory, int interrupt)
    : wanted_{std::move(wanted)}, directory_{std::move(directory)}, patience_{interrupt} {}

std::vector<std::string> trials::groups() {
  return {"views", "idle", "events", "kills", "mass", "leaves", "loss", "stopped", "starved"};
}

void trials::run() {
  constexpr std::array steps{&trials::views,  &trials::idle, &trials::events,  &trials::kills,  &trials::mass,
                             &trials::leaves, &trials::loss, &trials::stopped, &trials::starved};
  const auto names = groups();
  for (std::size_t i = 0; i < steps.size(); ++i) {
    const bool asked = std::find(wanted_.only.begin(), wanted_.only.end(), names[i]) != wanted_.only.end();
    if (!wanted_.only.empty() && !asked) continue;
    const time_point began = clock::now();
    (this->*steps[i])();
    double load = 0;
    ::getloadavg(&load, 1);
    std::fprintf(stderr, "%s: done in %.0f s, load average %.1f\n", names[i].c_str(), seconds(clock::now() - began),
                 load);
  }
}

std::size_t trials::usual_size() const {
  const auto& sizes = wanted_.sizes;
  return std::find(sizes.begin(), sizes.end(), 32U) != sizes.end() ? 32 : *std::max_element(sizes.begin(), sizes.end());
}

std::vector<crowd*> trials::all_of(const crowds& them) {
  std::vector<crowd*> found;
  for (const auto& one : them) found.push_back(one.get());
  return found;
}

void trials::keep(measure what, const crowd& of, double value) {
  samples_.push_back({what, of.of(), of.size(), value});
}

// ---- clusters ----

std::unique_ptr<crowd> trials::gather(library of, std::size_t size) const {
  auto made = std::make_unique<crowd>(of, size, directory_);
  made->start();
  if (!patience_.wait_until({made.get()}, start_limit, [&] { return made->all_ready(); }))
    throw failure{exit_code::failed, std::string{to_string(of)} + "'s nodes do not listen"};
  return made;
}

artillery::duration trials::join_all(crowd& of) const {
  const time_point began = clock::now();
  for (std::size_t i = 1; i < of.size(); ++i) of.join(of.at(i));
  if (!patience_.wait_until({&of}, views_limit, [&] { return of.views_full(); })) {
    std::size_t refusals = 0;
    for (const auto& one : of.peers()) refusals += one->refusals();
    std::fprintf(stderr, "%s: views of %zu nodes were not full after %.0f s (%zu joins were refused)\n",
                 std::string{to_string(of.of())}.c_str(), of.size(), seconds(views_limit), refusals);
    return views_limit;
  }
  time_point last = began;
  for (const auto& one : of.peers()) last = std::max(last, one->last_join());
  return last - began;
}

std::vector<std::vector<library>> trials::line_ups(std::size_t size) const {
  std::vector<std::vector<library>> found(1);
  for (const library of : wanted_.libraries) {
    if (of == with_defaults(of)) {
      found.front().push_back(of);
    } else if (size <= size_at_20ms_max) {
      found.push_back({of});
    }
  }
  return found;
}

trials::crowds trials::assemble(std::size_t size, const std::vector<library>& libraries) const {
  crowds made;
  for (const library of : libraries) {
    crowd& one = *made.emplace_back(gather(of, size));
    // If gossip misses a node, memberlist repairs its view only after 30 s or more. Another join repairs it at once.
    const time_point deadline = clock::now() + report_limit;
    for (auto pause = join_again_after; !one.views_full(); pause *= 2) {
      if (clock::now() > deadline)
        throw failure{exit_code::failed, std::string{to_string(of)} + "'s nodes do not find each other"};
      for (std::size_t i = 1; i < size; ++i) {
        if (one.at(i).view_size() != size - 1) one.join(one.at(i));
      }
      (void)patience_.wait_until({&one}, pause, [&] { return one.views_full(); });
    }
  }
  return made;
}

void trials::wait_for_full_views(const crowds& among) const {
  const auto all = all_of(among);
  const auto full = [](const crowd* one) { return one->views_full(); };
  if (patience_.wait_until(all, report_limit, [&] { return std::all_of(all.begin(), all.end(), full); })) return;
  for (const crowd* one : all) {
    if (!full(one)) std::fprintf(stderr, "%s: views are still not full\n", std::string{to_string(one->of())}.c_str());
  }
}

// ---- measures ----

void trials::views() {
  for (int round = 0; round < wanted_.rounds; ++round) {
    for (const std::size_t size : wanted_.sizes) {
      for (const library of : wanted_.libraries) {
        if (of != with_defaults(of)) continue;
        const auto made = gather(of, size);
        keep(measure::views_full, *made, seconds(join_all(*made)));
      }
    }
    std::fprintf(stderr, "views: %d of %d rounds\n", round + 1, wanted_.rounds);
  }
}

void trials::idle() {
  for (const auto& libraries : line_ups(usual_size())) measure_idle(assemble(usual_size(), libraries));
}

void trials::measure_idle(const crowds& them) {
  patience_.wait(all_of(them), settling);
  struct usage {
    time_point at;
    traffic sent;
    std::vector<demo::process_usage> nodes;
  };
  const auto usage_now = [](const crowd& of) {
    usage now{.at = clock::now(), .sent = of.network().sent(), .nodes = {}};
    for (std::size_t i = 0; i < of.size(); ++i) now.nodes.push_back(demo::usage_of(of.at(i).process().pid()));
    return now;
  };
  std::vector<usage> befores;
  for (const auto& one : them) befores.push_back(usage_now(*one));
  patience_.wait(all_of(them), wanted_.quiet);
  for (std::size_t i = 0; i < them.size(); ++i) {
    const crowd& one = *them[i];
    const usage& before = befores[i];
    const usage after = usage_now(one);
    const double length = seconds(after.at - before.at);
    for (std::size_t k = 0; k < one.size(); ++k) {
      keep(measure::cpu, one, (after.nodes[k].cpu_seconds - before.nodes[k].cpu_seconds) / length * 60);
      keep(measure::resident, one, after.nodes[k].resident_mebibytes);
      keep(measure::own_memory, one, after.nodes[k].own_mebibytes);
    }
    const double node_seconds = static_cast<double>(one.size()) * length;
    keep(measure::datagrams, one, static_cast<double>(after.sent.datagrams - before.sent.datagrams) / node_seconds);
    keep(measure::payload, one,
         static_cast<double>(after.sent.payload_bytes - before.sent.payload_bytes) / node_seconds);
    keep(measure::false_idle, one, static_cast<double>(one.failures_told(before.at, {})));
  }
}

void trials::kills() {
  const crowds them = assemble(usual_size());
  for (int i = 0; i < wanted_.kills; ++i) {
    wait_for_full_views(them);
    const std::size_t victim = 1 + static_cast<std::size_t>(i) % (usual_size() - 1);
    std::vector<time_point> killed;
    for (const auto& one : them) {
      killed.push_back(clock::now());
      one->at(victim).end();
    }
    const auto told = [&](std::size_t k) { return them[k]->all_told("failed", them[k]->at(victim), killed[k]); };
    (void)patience_.wait_until(all_of(them), report_limit, [&] {
      for (std::size_t k = 0; k < them.size(); ++k) {
        if (!told(k)) return false;
      }
      return true;
    });
    for (std::size_t k = 0; k < them.size(); ++k) {
      const time_point never = killed[k] + report_limit;
      const time_point first = them[k]->first_told("failed", them[k]->at(victim), killed[k]).value_or(never);
      keep(measure::first_report, *them[k], seconds(first - killed[k]));
      keep(measure::last_report, *them[k], seconds(told(k).value_or(never) - first));
    }
    bring_back(them, victim, true);
    std::fprintf(stderr, "kills: %d of %d\n", i + 1, wanted_.kills);
  }
}

void trials::mass() {
  for (int round = 0; round < wanted_.rounds; ++round) {
    kill_all_but(usual_size() / 2, measure::half_killed);
    kill_all_but(1, measure::all_but_one_killed);
    std::fprintf(stderr, "mass: %d of %d rounds\n", round + 1, wanted_.rounds);
  }
}

void trials::kill_all_but(std::size_t survivors, measure counted) {
  const crowds them = assemble(usual_size());
  patience_.wait(all_of(them), settling);
  std::vector<time_point> killed;
  for (const auto& one : them) {
    killed.push_back(clock::now());
    for (std::size_t i = survivors; i < one->size(); ++i) one->at(i).end();
  }
  const auto is_correct = [&](std::size_t k) {
    for (std::size_t i = 0; i < them[k]->size(); ++i) {
      const peer& it = them[k]->at(i);
      if (i < survivors ? it.view_size() != survivors - 1 : !them[k]->all_told("failed", it, killed[k])) return false;
    }
    return true;
  };
  std::vector<std::optional<artillery::duration>> took(them.size());
  (void)patience_.wait_until(all_of(them), mass_limit, [&] {
    for (std::size_t k = 0; k < them.size(); ++k) {
      if (!took[k] && is_correct(k)) took[k] = clock::now() - killed[k];
    }
    return std::find(took.begin(), took.end(), std::nullopt) == took.end();
  });
  for (std::size_t k = 0; k < them.size(); ++k) keep(counted, *them[k], seconds(took[k].value_or(mass_limit)));
}

void trials::bring_back(const crowds& among, std::size_t victim, bool measured) {
  const auto all = all_of(among);
  for (crowd* one : all) one->start(one->at(victim));
  (void)patience_.wait_until(all, start_limit, [&] {
    return std::all_of(all.begin(), all.end(), [&](const crowd* one) { return one->at(victim).ready(); });
  });
  std::vector<time_point> began;
  for (crowd* one : all) {
    began.push_back(clock::now());
    one->join(one->at(victim));
  }
  const auto back = [&](std::size_t k) -> std::optional<time_point> {
    const peer& it = all[k]->at(victim);
    const auto told = all[k]->all_told("joined", it, began[k]);
    if (!told || it.view_size() != all[k]->size() - 1) return std::nullopt;
    return std::max(*told, it.last_join());
  };
  (void)patience_.wait_until(all, word_limit, [&] {
    for (std::size_t k = 0; k < all.size(); ++k) {
      if (!back(k)) return false;
    }
    return true;
  });
  if (!measured) return;
  for (std::size_t k = 0; k < all.size(); ++k)
    keep(measure::rejoin, *all[k], seconds(back(k).value_or(began[k] + word_limit) - began[k]));
}

void trials::leaves() {
  const crowds them = assemble(usual_size());
  const auto all = all_of(them);
  for (int i = 0; i < wanted_.kills; ++i) {
    wait_for_full_views(them);
    const std::size_t victim = 1 + static_cast<std::size_t>(i) % (usual_size() - 1);
    std::vector<time_point> began;
    for (crowd* one : all) {
      began.push_back(clock::now());
      one->at(victim).tell("leave");
    }
    const auto told = [&](std::size_t k) {
      return all[k]->all_told(word_for_leaving(all[k]->of()), all[k]->at(victim), began[k]);
    };
    (void)patience_.wait_until(all, word_limit, [&] {
      for (std::size_t k = 0; k < all.size(); ++k) {
        if (!told(k) || !all[k]->at(victim).gone()) return false;
      }
      return true;
    });
    for (std::size_t k = 0; k < all.size(); ++k) {
      if (!told(k))
        std::fprintf(stderr, "%s: a leave was never told to all\n", std::string{to_string(all[k]->of())}.c_str());
      keep(measure::leave, *all[k], seconds(told(k).value_or(began[k] + word_limit) - began[k]));
    }
    for (crowd* one : all) one->at(victim).end();
    bring_back(them, victim, false);
    std::fprintf(stderr, "leaves: %d of %d\n", i + 1, wanted_.kills);
  }
}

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

using artillery::clock;
using artillery::time_point;
using namespace std::chrono_literals;

namespace {

/// Time after a fault in which pending suspicions end.
constexpr auto aftermath = 15s;

constexpr int stop_rounds = 3;
/// How long nodes are stopped. The times are used in turn.
constexpr std::array stops{6s, 8s, 10s, 12s};

constexpr auto starved_for = 30s;
constexpr unsigned starved_percent = 2;
constexpr unsigned starved_competitors = 16;

/// An eighth of the nodes, without the one through which all others joined.
std::vector<peer*> eighth_of(crowd& of, std::size_t shift) {
  std::vector<peer*> found;
  const std::size_t others = of.size() - 1;
  for (std::size_t i = 0; i < std::max<std::size_t>(1, of.size() / 8); ++i)
    found.push_back(&of.at(1 + (shift + i) % others));
  return found;
}

double false_reports(const crowd& at, time_point since, const std::vector<peer*>& except) {
  return static_cast<double>(at.failures_told(since, {except.begin(), except.end()}));
}

}  // namespace

void trials::loss() {
  lose(10, measure::false_loss_10);
  lose(25, measure::false_loss_25);
}

void trials::lose(unsigned percent, measure counted) {
  const crowds them = assemble(usual_size());
  const time_point began = clock::now();
  for (const auto& one : them) one->network().lose(percent);
  patience_.wait(all_of(them), wanted_.quiet);
  for (const auto& one : them) {
    one->network().lose(0);
    keep(counted, *one, false_reports(*one, began, {}));
  }
  std::fprintf(stderr, "loss: %u %%\n", percent);
}

void trials::stopped() {
  const crowds them = assemble(usual_size());
  for (int round = 0; round < stop_rounds; ++round) {
    wait_for_full_views(them);
    const time_point began = clock::now();
    std::vector<std::vector<peer*>> victims;
    for (const auto& one : them) {
      victims.push_back(eighth_of(*one, static_cast<std::size_t>(round) * one->size() / 8));
      for (const peer* it : victims.back()) it->signal(SIGSTOP);
    }
    for (std::size_t i = 0; i < stops.size(); ++i) {
      patience_.wait(all_of(them), began + stops[i] - clock::now());
      for (const auto& of : victims) {
        for (std::size_t k = i; k < of.size(); k += stops.size()) of[k]->signal(SIGCONT);
      }
    }
    patience_.wait(all_of(them), aftermath);
    for (std::size_t k = 0; k < them.size(); ++k)
      keep(measure::false_stopped, *them[k], false_reports(*them[k], began, victims[k]));
    std::fprintf(stderr, "stopped: %d of %d rounds\n", round + 1, stop_rounds);
  }
}

void trials::starved() {
  if (const std::string missing = cpu_quota::missing(); !missing.empty()) {
    std::fprintf(stderr, "starved: skipped: it needs %s\n", missing.c_str());
    return;
  }
  // Declared before the clusters, so that the processes end before the groups.
  std::vector<std::unique_ptr<cpu_quota>> quotas;
  const crowds them = assemble(usual_size());
  const time_point began = clock::now();
  std::vector<std::vector<peer*>> victims;
  for (const auto& one : them) {
    const std::string name = "artillery-" + std::to_string(::getpid()) + '-' + std::string{to_string(one->of())};
    quotas.push_back(
        std::make_unique<cpu_quota>(name, starved_percent, starved_competitors, directory_ + "/competitors.log"));
    victims.push_back(eighth_of(*one, 0));
    for (const peer* it : victims.back()) quotas.back()->add(it->process().pid());
  }
  patience_.wait(all_of(them), starved_for);
  for (const auto& one : quotas) one->lift();
  patience_.wait(all_of(them), aftermath);
  for (std::size_t k = 0; k < them.size(); ++k) {
    const double of_healthy = false_reports(*them[k], began, victims[k]);
    keep(measure::false_starved, *them[k], of_healthy);
    keep(measure::starved_reported, *them[k], false_reports(*them[k], began, {}) - of_healthy);
  }
}

}  // namespace peers
