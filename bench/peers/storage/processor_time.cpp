#include "processor_time.hpp"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <functional>
#include <sstream>
#include <string>

namespace peers::storage {
namespace {

constexpr double nanoseconds_per_second = 1e9;

/// Returns the clock ticks in a line of /proc/PID/stat, or 0 if the process works for this benchmark. The ticks include
/// children that have ended, so that short processes such as compilers count, too.
double foreign_ticks(const std::string& line) {
  constexpr pid_t parent_of_kernel_threads = 2;
  constexpr int fields_before_times = 9;
  const std::size_t name_end = line.rfind(')');
  if (name_end == std::string::npos) return 0;
  std::istringstream fields{line.substr(name_end + 1)};
  std::string skipped;
  pid_t parent = 0;
  fields >> skipped >> parent;
  const pid_t process = std::stoi(line);
  for (const pid_t excluded : {::getpid(), parent_of_kernel_threads}) {
    if (process == excluded || parent == excluded) return 0;
  }
  for (int i = 0; i < fields_before_times; ++i) fields >> skipped;
  double user = 0;
  double system = 0;
  double children_user = 0;
  double children_system = 0;
  fields >> user >> system >> children_user >> children_system;
  return user + system + children_user + children_system;
}

double foreign_seconds() {
  double ticks = 0;
  for (const auto& entry : std::filesystem::directory_iterator{"/proc"}) {
    if (entry.path().filename().string().find_first_not_of("0123456789") != std::string::npos) continue;
    std::ifstream file{entry.path() / "stat"};
    if (std::string line; std::getline(file, line)) ticks += foreign_ticks(line);
  }
  return ticks / static_cast<double>(::sysconf(_SC_CLK_TCK));
}

}  // namespace

double seconds_on(clockid_t which) {
  timespec used{};
  ::clock_gettime(which, &used);
  return static_cast<double>(used.tv_sec) + static_cast<double>(used.tv_nsec) / nanoseconds_per_second;
}

double run_queue_seconds() {
  double running = 0;
  double waiting = 0;
  std::ifstream{"/proc/thread-self/schedstat"} >> running >> waiting;
  return waiting / 1e9;
}

double processor_seconds(const std::vector<pid_t>& processes) {
  double sum = 0;
  for (const pid_t each : processes) {
    // The clock of a process also counts threads that have ended.
    if (clockid_t its_clock{}; ::clock_getcpuclockid(each, &its_clock) == 0) sum += seconds_on(its_clock);
  }
  return sum;
}

thread_times thread_seconds(const std::vector<pid_t>& processes) {
  thread_times found;
  for (const pid_t each : processes) {
    for (const auto& task : std::filesystem::directory_iterator{"/proc/" + std::to_string(each) + "/task"}) {
      std::ifstream file{task.path() / "schedstat"};
      if (double running = 0; file >> running)
        found[std::stoi(task.path().filename().string())] = running / nanoseconds_per_second;
    }
  }
  return found;
}

double busiest_thread_percent(const thread_times& before, const thread_times& after) {
  std::vector<double> used{0, 0};
  for (const auto& [thread, time] : after) used.push_back(before.contains(thread) ? time - before.at(thread) : time);
  std::sort(used.begin(), used.end(), std::greater{});
  return used[0] > 0 ? 100 * used[0] / (used[0] + used[1]) : 0;
}

other_programs::other_programs() : began_{artillery::clock::now()}, used_before_{foreign_seconds()} {}

double other_programs::share() const {
  return std::max(0.0, foreign_seconds() - used_before_) / seconds(artillery::clock::now() - began_);
}

}  // namespace peers::storage
