// Memory that an object needs, and a check that overwriting objects needs none. Measures the RSS (/proc/self/statm) of
// a memory_store with a million small objects, of the same store during ten million overwrites, and of a chain of three
// in this process during a million acknowledged writes of mixed sizes.
//
//   bench_chain_memory [overwrites of the store] [writes of the chain]

#include <malloc.h>

#include <array>
#include <asio/detached.hpp>
#include <asio/io_context.hpp>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/replication.hpp"
#include "base/random.hpp"
#include "counts.hpp"
#include "measure_and_print.hpp"

namespace {

using namespace artillery;
using namespace artillery::replication;

double resident_bytes() {
  std::ifstream statm{"/proc/self/statm"};
  double total = 0;
  double resident = 0;
  statm >> total >> resident;
  return resident * 4096;
}

std::string key_name(std::size_t number) {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "key-%08zu", number);
  return text.data();
}

results::row memory_row(const char* measure, double value, const char* unit,
                        const std::vector<results::target>& targets = {}) {
  return {.group = "Memory use",
          .measure = measure,
          .value = value,
          .unit = unit,
          .better = results::lower,
          .targets = targets};
}

void measure_store(results::run& run, std::uint64_t overwrites) {
  constexpr std::size_t objects = 1'000'000;
  constexpr std::size_t value_size = 100;
  const std::size_t key_size = key_name(0).size();
  const double empty = resident_bytes();
  memory_store store;
  std::uint64_t seq = 0;
  const bytes value{std::string(value_size, 'v')};
  for (std::size_t i = 0; i < objects; ++i) store.apply_committed(key_name(i), {{1, ++seq}, value, 0});
  const double full = resident_bytes();
  const double overhead = (full - empty) / objects - static_cast<double>(key_size + value_size);
  run.add(memory_row("Memory overhead of an object with a 12-byte key and a 100-byte value", overhead, "bytes",
                     {{.at_most = 36}}));

  detail::random random{1};
  for (std::uint64_t i = 0; i < overwrites; ++i) {
    const auto key = static_cast<std::size_t>(random.below(objects));
    store.apply(key_name(key), {{1, ++seq}, value, 0});
    store.commit(key_name(key), seq);
  }
  const double growth = (resident_bytes() - full) / full * 100;
  run.add(memory_row("Memory growth of a store of a million objects during overwrites", growth, "%", {{.at_most = 2}}));
}

/// Three replicas and a client on one context.
class chain_of_three {
public:
  chain_of_three() {
    view chosen;
    chosen.chain = 1;
    chosen.epoch = 1;
    client_config of_client;
    for (std::uint64_t i = 1; i <= 3; ++i) {
      replica_config config;
      config.self = {{0, i}, 1};
      replicas_.emplace_back(io_.get_executor(), config);
      replicas_.back().async_run(asio::detached);
      while (replicas_.back().local_endpoint().is_none()) io_.run_one();
      chosen.replicas.push_back({config.self, replicas_.back().local_endpoint()});
      of_client.replicas.push_back(replicas_.back().local_endpoint());
    }
    for (replica& each : replicas_) each.async_adopt(chosen, asio::detached);
    clients_.emplace_back(io_.get_executor(), of_client);
    clients_.back().async_run(asio::detached);
  }

  void write(std::uint64_t count) {
    left_ = count;
    waiting_ = 0;
    for (int i = 0; i < 128; ++i) next();
    while (waiting_ > 0) io_.run_one();
  }

private:
  void next() {
    if (left_ == 0) return;
    --left_;
    ++waiting_;
    const std::size_t size = sizes_[static_cast<std::size_t>(random_.below(sizes_.size()))];
    clients_.front().async_put(key_name(static_cast<std::size_t>(random_.below(1000))), std::string(size, 'v'),
                               write_options{std::chrono::minutes{1}},
                               [this](std::error_code error, const write_result&) {
                                 if (error) {
                                   std::fprintf(stderr, "bench_chain_memory: %s\n", error.message().c_str());
                                   std::exit(1);
                                 }
                                 --waiting_;
                                 next();
                               });
  }

  static constexpr std::array<std::size_t, 6> sizes_{0, 10, 100, 100, 1000, 5000};
  asio::io_context io_{1};
  std::vector<replica> replicas_;
  std::vector<client> clients_;
  std::uint64_t left_ = 0;
  std::uint64_t waiting_ = 0;
  detail::random random_{2};
};

void measure_chain(results::run& run, std::uint64_t writes) {
  chain_of_three chain;
  chain.write(writes / 10);
  const double before = resident_bytes();
  chain.write(writes - writes / 10);
  const double after = resident_bytes();
  constexpr double mebibyte = 1U << 20U;
  run.add(
      memory_row("Memory of three replicas after writes of up to 5,000 bytes to 1,000 keys", after / mebibyte, "MiB"));
  run.add(memory_row("Memory growth of three replicas after the first tenth of the writes", (after - before) / mebibyte,
                     "MiB", {{.at_most = 8}}));
}

void measure_all(results::run& run, std::uint64_t overwrites, std::uint64_t writes) {
  // Measures the chain first, since memory that the store has freed would hide what the chain uses.
  measure_chain(run, writes);
  ::malloc_trim(0);
  measure_store(run, overwrites);
}

}  // namespace

int main(int argc, char** argv) {
  const std::array wanted{bench::count{"overwrites of the store", 10'000'000},
                          bench::count{"writes of the chain", 1'000'000}};
  const auto counts = bench::counts_of(argc, argv, "bench_chain_memory", wanted);
  auto run = results::start_run("chain_memory", {{"overwrites of the store", std::to_string(counts[0])},
                                                 {"writes of the chain", std::to_string(counts[1])}});
  return bench::measure_and_print(run, [&] { measure_all(run, counts[0], counts[1]); });
}
