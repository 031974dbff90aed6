#pragma once

#include <sys/resource.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <initializer_list>
#include <iostream>
#include <string>
#include <string_view>
#include <utility>

namespace peers {

/// Ends the process. The benchmark then fails, and prints this line.
[[noreturn]] inline void fail_member(std::string_view call, std::string_view problem) {
  std::cerr << call << " failed: " << problem << '\n';
  std::_Exit(1);
}

/// Only a `writer` starts writes. In a cluster with a leader, the other members are candidates.
enum class member_role : std::uint8_t { writer, resigning, candidate };

/// Decides when a member of either product starts a write or a read, and counts them.
///
/// Each line of the standard input sets the load: "<writes in flight> <reads in flight> <writes a second> <bytes of a
/// write>". A leader hands over if " resign" follows. The member answers with a line of "name=number" words.
class member_load {
public:
  /// A descriptor that is readable when a paced write is due. The timers of libuv are too coarse for that.
  [[nodiscard]] int pace() const noexcept { return pace_; }
  /// Size of an entry or a value in bytes.
  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  [[nodiscard]] bool has_open_writes() const noexcept { return open_writes_ > 0; }

  [[nodiscard]] member_role role() const noexcept { return role_; }
  void set_role(member_role role) noexcept {
    role_ = role;
    first_written_at_ = {};
  }

  /// Call this when the standard input is readable.
  void read_command() {
    long rate = 0;
    if (!(std::cin >> writers_ >> readers_ >> rate >> size_)) fail_member("reading a command", "expected four numbers");
    std::string rest;
    std::getline(std::cin, rest);
    if (rest == " resign") role_ = member_role::resigning;
    if (std::exchange(rate_, rate) == rate) return;
    const timespec interval{0, rate == 0 ? 0 : 999'999'999 / rate};
    const itimerspec timer{interval, interval};
    if (::timerfd_settime(pace_, 0, &timer, nullptr) != 0) fail_member("timerfd_settime", "no timer, or a bad rate");
  }

  void answer(std::initializer_list<std::pair<std::string_view, std::uint64_t>> state) {
    const auto now = std::chrono::steady_clock::now();
    rusage used{};
    ::getrusage(RUSAGE_SELF, &used);
    std::cout << "ns=" << now.time_since_epoch().count() << " writes=" << writes_ << " reads=" << reads_
              << " gap_ns=" << std::exchange(longest_gap_, {}).count() << " open=" << open_writes_ + open_reads_
              << " wake_ups=" << used.ru_nvcsw << " disk_bytes=" << used.ru_oublock * 512
              << " leads=" << (role_ == member_role::writer)
              << " first_write_ns=" << first_written_at_.time_since_epoch().count()
              << " last_write_ns=" << written_at_.time_since_epoch().count();
    for (const auto& [name, number] : state) std::cout << ' ' << name << '=' << number;
    std::cout << '\n' << std::flush;
  }

  // These three return the number of calls that the member must start now.
  [[nodiscard]] std::uint64_t begin_writes() noexcept {
    return role_ == member_role::writer ? fill(open_writes_, writers_) : 0;
  }
  [[nodiscard]] std::uint64_t begin_reads() noexcept { return fill(open_reads_, readers_); }
  [[nodiscard]] std::uint64_t begin_paced_writes() noexcept {
    std::uint64_t due = 0;
    if (::read(pace_, &due, sizeof due) < 0) return 0;
    open_writes_ += due;
    return due;
  }

  /// No effect if this member has no write in flight.
  void end_write() noexcept {
    if (open_writes_ == 0) return;
    --open_writes_;
    const auto now = std::chrono::steady_clock::now();
    if (writes_++ > 0) longest_gap_ = std::max(longest_gap_, now - written_at_);
    written_at_ = now;
    if (first_written_at_ == decltype(now){}) first_written_at_ = now;
  }
  void end_read(std::uint64_t state) {
    if (std::exchange(last_read_, state) > state) fail_member("a read", "the state went back");
    --open_reads_;
    ++reads_;
  }

private:
  static std::uint64_t fill(std::uint64_t& open, std::uint64_t wanted) noexcept {
    return open < wanted ? wanted - std::exchange(open, wanted) : 0;
  }

  int pace_ = ::timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK);
  member_role role_ = member_role::writer;
  long rate_ = 0;
  std::size_t size_ = 0;
  std::uint64_t writers_ = 0;
  std::uint64_t readers_ = 0;
  std::uint64_t open_writes_ = 0;
  std::uint64_t open_reads_ = 0;
  std::uint64_t writes_ = 0;
  std::uint64_t reads_ = 0;
  std::uint64_t last_read_ = 0;
  std::chrono::steady_clock::time_point written_at_;
  std::chrono::steady_clock::time_point first_written_at_;  // in the current role
  std::chrono::nanoseconds longest_gap_{0};                 // since the last answer
};

}  // namespace peers
