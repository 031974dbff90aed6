// The log of a durable replica: records of 100 bytes, written and synced in groups of 256, beside the same bytes that
// are only appended and synced. Both are measured alternately in one run, on the disk of the temporary directory
// (TMPDIR). Then the time to read small objects back at a restart, from a copy and from records.
//
//   bench_storage_log [rounds] [groups per round] [objects]

#include <fcntl.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <mutex>
#include <string>
#include <vector>

#include "artillery/replication/memory_store.hpp"
#include "base/codec/crc32c.hpp"
#include "counts.hpp"
#include "floor_row.hpp"
#include "measure_and_print.hpp"
#include "random_values.hpp"
#include "replication/storage/io/chain_disk.hpp"
#include "support/scratch_directory.hpp"

namespace {

using namespace artillery::replication;
using artillery::bytes;
using steady = std::chrono::steady_clock;

constexpr std::size_t group_size = 256;
constexpr std::size_t key_size = 10;
constexpr std::size_t value_size = 90;
constexpr chain_disk::meaning meant{1, {1, 1}};

[[noreturn]] void give_up(const std::string& why) {
  std::fprintf(stderr, "bench_storage_log: %s\n", why.c_str());
  std::exit(1);
}

std::string key_of(std::uint64_t number) {
  std::string key = std::to_string(number);
  return std::string(key_size - key.size(), '0') + key;
}

record record_of(std::uint64_t seq) {
  record made;
  made.seq = seq;
  made.epoch = 17'424'883'646'466;
  made.session = 0x1234567890abcdef;
  made.number = seq;
  made.lowest = seq;
  made.result = {true, made.version()};
  const bytes value{bench::random_value(value_size)};
  made.effects = {{object_effect::kind::put, key_of(seq), value, artillery::detail::crc32c(value)}};
  return made;
}

/// Time and processor time of a record, in microseconds.
struct cost {
  double time = 0;
  double processor = 0;
};

template <class Work>
cost measure(std::size_t records, Work work) {
  const auto processor_time = [] {
    timespec now{};
    ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
    return static_cast<double>(now.tv_sec) * 1e6 + static_cast<double>(now.tv_nsec) / 1e3;
  };
  const double processor_before = processor_time();
  const auto before = steady::now();
  work();
  const double time = std::chrono::duration<double, std::micro>(steady::now() - before).count();
  const auto count = static_cast<double>(records);
  return {time / count, (processor_time() - processor_before) / count};
}

/// Appends and syncs groups without any format.
cost append_plainly(const support::scratch_directory& at, std::size_t groups) {
  const int file = ::open(at.file("plain").c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  const std::string group{bench::random_value((key_size + value_size) * group_size)};
  const cost spent = measure(groups * group_size, [&] {
    for (std::size_t i = 0; i < groups; ++i) {
      if (::write(file, group.data(), group.size()) < 0 || ::fdatasync(file) != 0) give_up("cannot write");
    }
  });
  ::close(file);
  return spent;
}

/// A log that is written while the next group is made, as in a replica.
class written_log {
public:
  explicit written_log(const std::string& path)
      : disk_{{.synced = [this](std::uint64_t items) { reached(items); },
               .failed = [](const disk_problem& problem) { give_up(problem.explanation); },
               .full = [](const disk_problem& problem) { give_up(problem.explanation); },
               .free_again = {}}} {
    if (const auto problem = disk_.open(path, meant, store_)) give_up(problem.explanation);
  }

  cost write(const std::vector<record>& records) {
    return measure(records.size(), [&] {
      for (std::size_t i = 0; i < records.size(); ++i) {
        disk_.keep(kept_record{records[i]});
        if (++kept_ % group_size != 0) continue;
        disk_.flush();
        wait_for(kept_ - group_size);
      }
      disk_.flush();
      wait_for(kept_);
    });
  }

  void keep_copy(std::uint64_t objects) {
    constexpr std::uint64_t part_size = 1024;
    keep(kept_copy{{1, 1}, {}});
    for (std::uint64_t first = 0; first < objects; first += part_size) {
      kept_part part;
      for (std::uint64_t i = first; i < std::min(first + part_size, objects); ++i)
        part.objects.push_back({key_of(i), {{1, 1}, bytes{bench::random_value(value_size)}, 0}});
      keep(part);
    }
    keep(kept_copied{});
    wait_for(kept_);
  }

private:
  void keep(const kept_item& what) {
    disk_.keep(what);
    disk_.flush();
    ++kept_;
  }
  void reached(std::uint64_t items) {
    const std::lock_guard guard{mutex_};
    synced_ = items;
    changed_.notify_one();
  }
  void wait_for(std::uint64_t items) {
    std::unique_lock guard{mutex_};
    changed_.wait(guard, [&] { return synced_ >= items; });
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  std::uint64_t synced_ = 0;
  std::uint64_t kept_ = 0;
  memory_store store_;
  chain_disk disk_;
};

cost read_back(const std::string& path, std::size_t objects) {
  memory_store store;
  chain_disk disk{{}};
  const cost spent = measure(objects, [&] {
    if (const auto problem = disk.open(path, meant, store)) give_up(problem.explanation);
  });
  if (store.size() + disk.found().data.records.size() < objects) give_up("objects are missing");
  return spent;
}

results::row time_row(const std::string& measure, double microseconds,
                      const std::vector<results::target>& targets = {}) {
  return {.group = "Write-ahead log",
          .measure = measure,
          .value = microseconds,
          .unit = "us",
          .better = results::lower,
          .targets = targets};
}

void measure_writes(results::run& run, const support::scratch_directory& at, std::size_t rounds, std::size_t groups) {
  const auto add_pair = [&](const char* name, double ours, double plain) {
    const char* const floor = "append and fsync";
    const results::row row = time_row(name, ours, {{.at_most = 2, .of = floor}});
    run.add(row);
    run.add(bench::floor_row(row, floor, plain));
  };
  written_log log{at.file("log")};
  std::uint64_t seq = 0;
  for (std::size_t round = 0; round < rounds; ++round) {
    std::vector<record> records;
    while (records.size() < groups * group_size) records.push_back(record_of(++seq));
    const cost ours = log.write(records);
    const cost plain = append_plainly(at, groups);
    add_pair("Time to log a record, 256 per fsync", ours.time, plain.time);
    add_pair("CPU time to log a record, 256 per fsync", ours.processor, plain.processor);
  }
}

void measure_restarts(results::run& run, const support::scratch_directory& at, std::size_t objects) {
  written_log{at.file("snapshot")}.keep_copy(objects);
  {
    std::vector<record> records;
    while (records.size() < objects) records.push_back(record_of(records.size() + 1));
    written_log{at.file("records")}.write(records);
  }
  for (const std::string source : {"snapshot", "records"}) {
    for (std::size_t round = 0; round < 3; ++round) {
      const cost spent = read_back(at.file(source), objects);
      run.add(time_row("Time to load an object from the log's " + source, spent.time, {{.at_most = 1}}));
      run.add(time_row("CPU time to load an object from the log's " + source, spent.processor));
    }
  }
}

void measure_all(results::run& run, std::size_t rounds, std::size_t groups, std::size_t objects) {
  const support::scratch_directory at{std::filesystem::temp_directory_path().string()};
  measure_writes(run, at, rounds, groups);
  measure_restarts(run, at, objects);
}

}  // namespace

int main(int argc, char** argv) {
  const std::array wanted{bench::count{"rounds", 9}, bench::count{"groups per round", 200},
                          bench::count{"objects", 1'000'000}};
  const auto counts = bench::counts_of(argc, argv, "bench_storage_log", wanted);
  auto run = results::start_run("storage_log", {{"rounds", std::to_string(counts[0])},
                                                {"groups per round", std::to_string(counts[1])},
                                                {"objects", std::to_string(counts[2])},
                                                {"record size", std::to_string(key_size + value_size)}});
  return bench::measure_and_print(run, [&] { measure_all(run, counts[0], counts[1], counts[2]); });
}
