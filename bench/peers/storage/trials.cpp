#include "trials.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <utility>

#include "bare_server.hpp"
#include "data_directory.hpp"
#include "load.hpp"
#include "process_usage.hpp"

namespace peers::storage {

using namespace std::chrono_literals;
using artillery::clock;
using artillery::duration;
using artillery::time_point;

namespace {

constexpr std::size_t replicas = 3;

struct named_load {
  const char* name;
  load what;
  bool is_group;
};
constexpr std::array loads{named_load{"1 client", {1, 1}, false}, named_load{"16 clients", {16, 1}, false},
                           named_load{"64 clients", {64, 1}, true}, named_load{"1 client, 64 deep", {1, 64}, true}};

}  // namespace

std::vector<std::string> trials::groups() {
  return {"writes", "restart", "copies", "growth"};
}

trials::trials(settings wanted, place at) : wanted_{std::move(wanted)}, at_{std::move(at)} {}

place trials::place_for(const std::string& group) const {
  place made = at_;
  made.directory += '/' + group;
  std::filesystem::create_directory(made.directory);
  return made;
}

void trials::run() {
  const auto wants = [this](const char* group) {
    return std::find(wanted_.only.begin(), wanted_.only.end(), group) != wanted_.only.end();
  };
  const auto run_group = [this](void (trials::*group)()) {
    const other_programs others;
    const std::size_t first = results_.size();
    (this->*group)();
    const double share = others.share();
    for (std::size_t i = first; i < results_.size(); ++i) results_[i].source.other_programs = share;
  };
  if (wanted_.only.empty() || wants("writes")) run_group(&trials::writes);
  if (wanted_.only.empty() || wants("restart")) run_group(&trials::restart);
  if (wanted_.only.empty() || wants("copies")) run_group(&trials::copies);
  if (wants("growth")) run_group(&trials::growth);
}

/// Each round measures all products with each load, and begins with another product.
void trials::writes() {
  const place at = place_for("writes");
  const payload what;
  std::vector<std::pair<std::string, std::unique_ptr<servers>>> products;
  products.emplace_back("ours", std::make_unique<artillery_servers>(at, replicas, what));
  if (wanted_.with_peers) {
    products.emplace_back("etcd", std::make_unique<etcd_servers>(at, replicas, what));
    products.emplace_back("Redis", std::make_unique<redis_servers>(at, replicas, what));
  }
  products.emplace_back("bare server", std::make_unique<bare_server>(at, what));
  products.emplace_back("append+sync", nullptr);
  const auto measure_once = [&](const servers* product, const load& with) -> measurement {
    if (product != nullptr)
      return measure(product->clients(), with, product->processes(), at.interrupt, wanted_.length);
    const double rate = floor_per_second(at.directory, with.clients * with.depth, what.object_size(), wanted_.length);
    return {.operations = rate * seconds(wanted_.length), .per_second = rate};
  };
  std::array<trial, loads.size()> found;
  for (std::size_t at_load = 0; at_load < loads.size(); ++at_load) {
    found[at_load].load = std::string{"writes, "} + loads[at_load].name;
    for (const auto& [name, product] : products) found[at_load].sides.push_back({name});
  }
  for (std::size_t round = 0; round < wanted_.rounds; ++round) {
    for (std::size_t at_load = 0; at_load < loads.size(); ++at_load) {
      for (std::size_t i = 0; i < products.size(); ++i) {
        const std::size_t next = (i + round) % products.size();
        found[at_load].sides[next].rounds.push_back(measure_once(products[next].second.get(), loads[at_load].what));
      }
    }
    std::fprintf(stderr, "writes: %zu of %zu rounds\n", round + 1, wanted_.rounds);
  }
  for (std::size_t at_load = 0; at_load < loads.size(); ++at_load) {
    const trial& each = found[at_load];
    const auto rates = [&each](std::size_t of) { return each.sides[of].samples(&measurement::per_second); };
    for (std::size_t i = 1; i < products.size(); ++i) {
      const auto& [name, product] = products[i];
      comparison made{each.load, "/s", rates(0), name, rates(i), {}, {}, each};
      if (name == "etcd") made.least = 3;
      if (name == "Redis") made.least = 1;
      if (product == nullptr && loads[at_load].is_group) made.least = 0.5;
      results_.push_back(std::move(made));
    }
  }
}

void trials::restart() {
  constexpr std::size_t restarts = 3;
  const payload what{.keys = wanted_.objects};
  const auto objects_per_second = [&](restartable_servers& of) {
    fill(of.clients(), at_.interrupt, wanted_.objects);
    std::vector<double> rates;
    for (std::size_t i = 0; i < restarts; ++i)
      rates.push_back(static_cast<double>(wanted_.objects) / seconds(of.restart()));
    return rates;
  };
  const place at = place_for("restart");
  const std::vector<double> ours = objects_per_second(*std::make_unique<artillery_servers>(at, 1, what));
  std::fprintf(stderr, "restart: artillery\n");
  results_.push_back({"objects loaded at a restart", "/s", ours, "wanted", {1e6}, 1.0});
  if (!wanted_.with_peers) return;
  const std::vector<double> theirs = objects_per_second(*std::make_unique<redis_servers>(at, 1, what));
  std::fprintf(stderr, "restart: Redis\n");
  results_.push_back({"objects loaded at a restart", "/s", ours, "Redis", theirs});
}

/// Compares the latency of writes while a replica copies its objects to the disk with the latency at other times.
void trials::copies() {
  constexpr std::size_t copies_wanted = 3;
  constexpr duration limit = 60s;
  const payload what{.keys = 100'000, .value_size = 1000};
  const artillery_servers chain{place_for("copies"), replicas, what};
  fill(chain.clients(), at_.interrupt, what.keys);
  std::vector<double> during;
  std::vector<double> otherwise;
  bool is_copying = false;
  std::size_t copies = 0;
  const time_point began = clock::now();
  write_while(
      chain.clients(), {16, 1}, at_.interrupt,
      [&](time_point asked, time_point ended, std::size_t /*writes*/) {
        (is_copying ? during : otherwise).push_back(1000 * seconds(ended - asked));
      },
      [&] {
        const auto all = chain.directories();
        const bool was_copying = std::exchange(is_copying, std::any_of(all.begin(), all.end(), is_being_copied));
        if (was_copying && !is_copying) ++copies;
        return copies < copies_wanted && clock::now() - began < limit;
      });
  std::fprintf(stderr, "copies: %zu in %.0f s, %zu writes during them, %zu at other times\n", copies,
               seconds(clock::now() - began), during.size(), otherwise.size());
  results_.push_back({"99th percentile of a write during a copy", "ms", during, "at other times", otherwise, {}, 3.0});
  results_.back().tail = 0.99;
}

void trials::growth() {
  constexpr std::size_t steps = 10;
  constexpr double mebibyte = 1 << 20;
  constexpr double fixed_disk = 128;  // MiB
  const payload what{.keys = 5000};
  const artillery_servers chain{place_for("growth"), replicas, what};
  double first_memory = 0;
  double most_disk = 0;
  double memory = 0;
  for (std::size_t step = 1; step <= steps; ++step) {
    fill(chain.clients(), at_.interrupt, wanted_.overwrites / steps);
    double disk = 0;
    memory = 0;
    for (const pid_t each : chain.processes()) memory = std::max(memory, demo::usage_of(each).own_mebibytes);
    for (const std::string& each : chain.directories())
      disk = std::max(disk, static_cast<double>(size_of(each)) / mebibyte);
    if (step == 2) first_memory = memory;
    most_disk = std::max(most_disk, disk);
    std::fprintf(stderr, "growth: %zu writes, a process has up to %.1f MiB of memory and %.1f MiB on disk\n",
                 step * (wanted_.overwrites / steps), memory, disk);
  }
  const double live = static_cast<double>(what.keys * what.object_size()) / mebibyte;
  results_.push_back(
      {"memory of a process after all overwrites", "MiB", {memory}, "after a fifth", {first_memory}, {}, 1.1});
  results_.push_back({"disk use of a replica", "MiB", {most_disk}, "allowed", {2.5 * live + fixed_disk}, {}, 1.0});
}

}  // namespace peers::storage
