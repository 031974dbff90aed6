// Scans of 100 objects in a memory_store with 100,000 objects of 100 bytes, from a random key on. The baseline is a
// std::map<std::string, bytes>, from which it copies the same keys and shares the values. Also measures what the order
// costs a write: adding all objects in random order. The arguments are those of Google Benchmark.

#include <benchmark/benchmark.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "artillery/replication/memory_store.hpp"
#include "floor_row.hpp"
#include "timed_cases.hpp"

namespace {

using namespace artillery;
using namespace artillery::replication;

constexpr std::size_t objects = 100'000;
constexpr std::size_t page = 100;
constexpr std::size_t value_size = 100;

/// Visits each number below `count` once in `count` steps, in a scattered order.
std::string scattered_key(std::size_t step, std::size_t count = objects) {
  constexpr std::size_t prime = 61'813;
  return "key-" + std::to_string(10'000'000 + step * prime % count);
}

void fill(memory_store& store) {
  const bytes value{std::string(value_size, 'v')};
  for (std::size_t i = 0; i < objects; ++i) store.apply_committed(scattered_key(i), {{1, i + 1}, value, 0});
}

void fill(std::map<std::string, bytes>& map) {
  for (std::size_t i = 0; i < objects; ++i) map.emplace(scattered_key(i), std::string(value_size, 'v'));
}

void scan_store(benchmark::State& state) {
  memory_store store;
  fill(store);
  std::size_t step = 0;
  while (state.KeepRunning()) {
    const auto found = store.scan({scattered_key(step++, objects - page), {}}, key_order::ascending, page);
    if (found.size() != page) throw std::runtime_error{"the scan lacks objects"};
  }
}

void scan_map(benchmark::State& state) {
  std::map<std::string, bytes> map;
  fill(map);
  std::size_t step = 0;
  while (state.KeepRunning()) {
    std::vector<std::pair<std::string, bytes>> found;
    found.reserve(page);
    for (auto next = map.lower_bound(scattered_key(step++, objects - page)); found.size() < page; ++next)
      found.emplace_back(*next);
    benchmark::DoNotOptimize(found.data());
  }
}

template <class Objects>
void add_all(benchmark::State& state) {
  while (state.KeepRunning()) {
    Objects all;
    fill(all);
  }
}

}  // namespace

int main(int argc, char** argv) {
  const results::row scanning{"Memory store", "CPU time to scan 100 objects of a store"};
  const results::row adding{"Memory store", "CPU time to add 100,000 objects to a store in random order"};
  const std::vector<bench::timed_case> cases{
      {scan_store, scanning, benchmark::kMicrosecond},
      {scan_map, bench::floor_row(scanning, "std::map"), benchmark::kMicrosecond},
      {add_all<memory_store>, adding, benchmark::kMillisecond},
      {add_all<std::map<std::string, bytes>>, bench::floor_row(adding, "std::map"), benchmark::kMillisecond}};
  const results::named_texts settings{{"objects", std::to_string(objects)}, {"value size", std::to_string(value_size)}};
  return bench::run_timed_cases(argc, argv, results::start_run("store_scan", settings), cases);
}
