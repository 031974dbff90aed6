#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "artillery/clock.hpp"
#include "artillery/endpoint.hpp"
#include "artillery/sim.hpp"

namespace artillery::sim {

/// Limits the faults that `trial::run_with_faults` draws.
struct fault_plan {
  /// Families of faults that may occur: names separated by commas, "all" or "none". The default leaves out
  /// `corruption`, `garbage` and `disk`, which only a program with checksums survives. Each seed uses about half of the
  /// allowed families, since a run with all faults at once finds few bugs.
  /// - `loss`, `duplication`, `reorder`: up to 20 or 30 % of the datagrams are lost, duplicated or reordered.
  /// - `reset`, `congestion`: streams break, or have little bandwidth.
  /// - `slow-link`, `clog`: all links are slow for a while, or one link holds its messages back.
  /// - `partition`, `one-way`: hosts are cut off, sometimes with a bridge, or one link is cut in one direction.
  /// - `crash`: a process crashes, possibly within an input, or its host loses power. That can tear records.
  /// - `restart`: crashed hosts return while the faults last, and not only at their end.
  /// - `pause`, `clock`: a process stops for a while, clocks drift, and hosts are suspended.
  /// - `descriptors`: a process can neither open nor accept streams for a while.
  /// - `corruption`, `garbage`: datagrams have a flipped bit, or were sent by no host.
  /// - `disk`: fsync fails, or a write is short.
  std::string families =
      "loss,duplication,reorder,reset,congestion,slow-link,clog,partition,one-way,crash,restart,pause,clock,"
      "descriptors";
  /// Maximum length of one fault, such as a partition or a pause. Set it above the protocol's longest timeout.
  duration length_max = std::chrono::seconds{2};
  std::uint32_t drift_ppm_max = 500;  ///< maximum drift of a clock in parts per million, at most 100,000
  link_faults links = {};             ///< behaviour of all links apart from the drawn faults, and afterwards
  disk_faults disks = {};             ///< likewise for the disks
};

/// One run of a test: a world, and all that the seed draws for it. The runner (artillery/sim/runner.hpp) passes a trial
/// to the test. It can shrink what the test draws with `nodes`, `schedule_operations` and `run_with_faults`.
///
/// The programs are destroyed after the test has returned, so their destructors must not use its local variables.
/// A mistake in the arguments of a function throws `std::logic_error`, which fails the trial. Thread safety: none.
class trial {
public:
  /// Makes the program for one start of a host. `seed` is for the program's random numbers, and differs at each start.
  using program_maker = std::function<std::unique_ptr<program>(std::uint64_t seed)>;

  struct state;
  /// Only the runner creates a trial.
  explicit trial(state& of) noexcept : state_{of} {}
  trial(const trial&) = delete;
  trial& operator=(const trial&) = delete;
  ~trial() = default;

  /// Returns the world of this run, for hosts and faults of your own.
  [[nodiscard]] sim::world& world() noexcept;
  /// Returns the seed that determines this run.
  [[nodiscard]] std::uint64_t seed() const noexcept;

  // --- drawing ---
  /// Returns a number from `low` to `high`, including both. It depends only on the seed and the arguments, so a new
  /// draw in the test does not change the others.
  [[nodiscard]] std::uint64_t draw(std::string_view name, std::uint64_t low, std::uint64_t high) const;
  /// Draws the number of nodes from `low` to `high`. The option `--nodes` replaces it.
  [[nodiscard]] std::size_t nodes(std::size_t low, std::size_t high);
  /// Calls `perform` at `count` drawn times within the next `length`, while the world runs. `number` counts from 0.
  /// Take all choices of an operation from `random`: they then stay the same when other operations are left out.
  void schedule_operations(std::uint32_t count, duration length,
                           std::function<void(std::uint64_t number, std::uint64_t random)> perform);

  // --- hosts ---
  /// Adds a host that drawn faults may crash and restart. Hosts from `world().add` suffer all faults but crashes.
  host add(const endpoint& at, program_maker make);
  /// Lets drawn faults crash a host that was added in another way. `restart` must start it again.
  void allow_crashes(host which, std::function<void()> restart);
  /// Returns the program on a host, or a null pointer while the host is down. The program must be a `Program`.
  /// Do not store the pointer: a crash destroys the program.
  template <class Program>
  [[nodiscard]] Program* running(host which) {
    return as<Program>(program_on(which));
  }
  /// Like `world::call`, with `input(Program&, time_point now, network_effects&)`. Returns false if the host is down.
  /// If the host is paused, `input` runs later, so it must not refer to variables that end before the test.
  template <class Program, class Input>
  bool call(host which, Input input) {
    return running<Program>(which) != nullptr &&
           world().call(which, [input](program& on, time_point now, network_effects& out) {
             input(*as<Program>(&on), now, out);
           });
  }

  // --- running ---
  /// Runs the world for `length` under faults that the seed draws. Each seed uses only some of the families. Then ends
  /// these faults: heals all links, and resumes and restarts the hosts. Only the drift of the clocks remains.
  void run_with_faults(duration length, const fault_plan& plan = {});
  /// @{
  /// Like the functions of the world, but they call the functions of `always`.
  void run_for(duration length);
  [[nodiscard]] bool run_until(const std::function<bool()>& done, duration deadline);
  /// @}

  // --- checking ---
  /// Calls `invariant` after each event while one of the three functions above runs.
  void always(std::function<void()> invariant);
  /// Ends the trial as failed, by an exception. Programs and callbacks may call it, too. When a failure is shrunk, it
  /// counts as the same one if `what` is the same up to the first ": ", apart from numbers. Put details after that.
  [[noreturn]] void fail(std::string_view what);
  /// Calls `fail` unless `holds`.
  void check(bool holds, std::string_view what) {
    if (!holds) fail(what);
  }
  /// Adds to a counter. The runner prints the sums over all seeds, which show whether the test reaches anything.
  void count(std::string_view name, std::uint64_t amount = 1);

private:
  [[nodiscard]] program* program_on(host which);
  [[noreturn]] static void refuse_type();
  template <class Program>
  static Program* as(program* any) {
    auto* const typed = dynamic_cast<Program*>(any);
    if (any != nullptr && typed == nullptr) refuse_type();
    return typed;
  }

  state& state_;
};

}  // namespace artillery::sim
