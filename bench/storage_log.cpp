// The log of a durable replica: records of 100 bytes, written and synced in groups of 256, beside the same bytes that
// are only appended and synced. Both are measured alternately in one run, on the disk of the temporary directory
// (TMPDIR). Then the time to read small objects back at a restart, from a copy and from records. All results are
// medians.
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
#include <system_error>
#include <vector>

#include "artillery/replication/memory_store.hpp"
#include "base/codec/crc32c.hpp"
#include "bench_row.hpp"
#include "counts.hpp"
#include "replication/storage/io/chain_disk.hpp"
#include "support/percentile.hpp"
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

support::scratch_directory directory_on_measured_disk() {
  try {
    return support::scratch_directory{std::filesystem::temp_directory_path().string()};
  } catch (const std::system_error& error) {
    give_up(error.what());
  }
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
  const bytes value{std::string(value_size, 'v')};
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
  const std::string group((key_size + value_size) * group_size, 'v');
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
        part.objects.push_back({key_of(i), {{1, 1}, bytes{std::string(value_size, 'v')}, 0}});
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

}  // namespace

int main(int argc, char** argv) {
  const auto [rounds, groups, objects] =
      bench::counts_of(argc, argv, "bench_storage_log",
                       std::array<bench::count, 3>{{{"rounds", 9}, {"groups per round", 200}, {"objects", 1'000'000}}});
  const auto at = directory_on_measured_disk();
  std::vector<double> our_time;
  std::vector<double> our_processor;
  std::vector<double> floor_time;
  std::vector<double> floor_processor;
  {
    written_log log{at.file("log")};
    std::uint64_t seq = 0;
    for (std::size_t round = 0; round < rounds; ++round) {
      std::vector<record> records;
      while (records.size() < groups * group_size) records.push_back(record_of(++seq));
      const cost ours = log.write(records);
      const cost plain = append_plainly(at, groups);
      our_time.push_back(ours.time);
      our_processor.push_back(ours.processor);
      floor_time.push_back(plain.time);
      floor_processor.push_back(plain.processor);
    }
  }
  {
    written_log log{at.file("copy")};
    log.keep_copy(objects);
  }
  {
    written_log log{at.file("records")};
    std::vector<record> records;
    while (records.size() < objects) records.push_back(record_of(records.size() + 1));
    log.write(records);
  }
  std::vector<bench::row> rows;
  for (const char* kind : {"copy", "records"}) {
    std::vector<double> time;
    std::vector<double> processor;
    for (std::size_t round = 0; round < 3; ++round) {
      const cost spent = read_back(at.file(kind), objects);
      time.push_back(spent.time);
      processor.push_back(spent.processor);
    }
    const std::string measured = std::string{"an object, read from "} + (kind[0] == 'c' ? "a " : "") + kind;
    rows.push_back({measured, "us", support::median(time), "", 1.0, {{"processor time", support::median(processor)}}});
  }

  const double floor = support::median(floor_time);
  const double floor_work = support::median(floor_processor);
  const bench::row written{"a record, written and synced", "us", support::median(our_time), "", 2 * floor,
                           {{"append and sync", floor}}};
  const bench::row worked{"its processor time",
                          "us",
                          support::median(our_processor),
                          "",
                          2 * floor_work,
                          {{"append and sync", floor_work}}};
  rows.insert(rows.begin(), {written, worked});
  std::fputs(bench::to_table(rows).c_str(), stdout);
  return bench::tell_missed(rows) ? 0 : 1;
}
