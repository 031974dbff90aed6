#pragma once

/// @file
/// Fail points: named places in the code that crash, fail, wait or write only a part on demand, to test how a program
/// recovers. docs/embedding/simulator.md describes the actions.
///
///     ARTILLERY_FAIL_POINT("shop.before_commit");
///     ARTILLERY_FAIL_POINT("shop.sync", return last_error());
///     ARTILLERY_TORN_WRITE("shop.append", data.size(), [&](std::size_t part) { write_all(file, data.first(part)); });
///
/// The first one can crash the process, or delay it. The second one can also fail: it then runs the statement, with
/// errno set. The third one can write a part of the data, after which the process ends.
///
/// The names are string literals. Place a fail point before the call that it disturbs. The macros expand to nothing,
/// and nothing of this header is compiled, unless the library is built with the CMake option ARTILLERY_FAIL_POINTS,
/// which defines the macro ARTILLERY_FAIL_POINTS for programs that link it.
///
/// A probability and a count can be combined, as in `0.01%3*error(EIO)`. With the same seed, each hit of a fail point
/// has the same result, regardless of thread scheduling. If the variable is malformed or names an unknown fail point,
/// the program exits with code 2 at its start.
///
/// The library's own fail points have these prefixes:
/// - `file`: files that are replaced atomically, such as votes, shared state, cluster keys, tags and backups
/// - `directory`: operations on directories, and all changes of a replicated log's journal and snapshots
/// - `log`, `copy`, `aside`: a replica's write-ahead log, its compaction, and data that it sets aside
/// - `layout`: renames and marker files in a node's directory
/// - `voter`, `node`, `members`: the writes of a vote, of the node's id, and of the list of members

#ifndef ARTILLERY_FAIL_POINTS

#define ARTILLERY_FAIL_POINT(name, ...) static_cast<void>(0)
#define ARTILLERY_TORN_WRITE(name, size, ...) static_cast<void>(0)

#else

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

/// Marks a place that can crash or delay the process. With a statement after the name, it can also fail: it then sets
/// errno, and runs the statement.
#define ARTILLERY_FAIL_POINT(name, ...)                                                          \
  if (::artillery::detail::fail_point_named<name, (false __VA_OPT__(|| true)), false>.fails()) { \
    __VA_ARGS__;                                                                                 \
  } else                                                                                         \
    static_cast<void>(0)
/// Marks a write of `size` bytes that can be torn. The function after `size` then writes a part, and the process ends.
#define ARTILLERY_TORN_WRITE(name, size, ...) \
  ::artillery::detail::fail_point_named<name, false, true>.tears(size, __VA_ARGS__)

namespace artillery {

/// Controls the fail points from within the program. It exists only with the CMake option ARTILLERY_FAIL_POINTS.
namespace fail_points {

/// Sets what the fail points do, as the variable ARTILLERY_FAIL_POINTS does at the start of the program. Points that
/// the text does not name do nothing, so an empty text ends all faults. Throws std::invalid_argument if the text is
/// wrong or names a point that this program does not have; then nothing changes. Any thread may call it.
void set(std::string_view text);

/// Returns the names of all fail points that are linked into this program, in alphabetical order.
[[nodiscard]] std::vector<std::string_view> names();

/// Returns how often the program has come to a fail point since it was set, for example to `off`; 0 if it is not set.
[[nodiscard]] std::uint64_t hits(std::string_view name);

}  // namespace fail_points

namespace detail {

/// Registers itself before main, so that a wrong name is found at the start.
class fail_point {
public:
  fail_point(std::string_view name, bool can_fail, bool can_tear) noexcept;

  /// Crashes or waits if it is set to. Returns true if the caller is to fail; then errno is set.
  [[nodiscard]] bool fails() { return is_set_.load(std::memory_order_relaxed) && act(); }

  template <class Write>
  void tears(std::size_t size, const Write& write) {
    std::size_t part = size;
    if (!is_set_.load(std::memory_order_relaxed) || !act(&part)) return;
    write(part);
    end_process();
  }

  [[nodiscard]] std::string_view name() const noexcept { return name_; }
  [[nodiscard]] bool can_fail() const noexcept { return can_fail_; }
  [[nodiscard]] bool can_tear() const noexcept { return can_tear_; }
  [[nodiscard]] fail_point* next() const noexcept { return next_; }
  void enable(bool is_set) noexcept { is_set_.store(is_set, std::memory_order_relaxed); }

private:
  /// Returns true if the caller is to fail, or to write only `size` bytes, which it reduces.
  bool act(std::size_t* size = nullptr);
  [[noreturn]] static void end_process() noexcept;

  std::string_view name_;
  bool can_fail_;
  bool can_tear_;
  std::atomic<bool> is_set_{false};
  fail_point* next_;
};

template <std::size_t Size>
struct fail_point_name {
  char text[Size]{};
  consteval fail_point_name(const char (&name)[Size]) { std::copy_n(name, Size, text); }
};

// The priority creates all of them before the library reads the variable.
template <fail_point_name Name, bool CanFail, bool CanTear>
[[gnu::init_priority(200)]] inline fail_point fail_point_named{Name.text, CanFail, CanTear};

}  // namespace detail
}  // namespace artillery

#endif
