#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <system_error>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "artillery/effects.hpp"
#include "artillery/endpoint.hpp"
#include "artillery/sim/faults.hpp"
#include "artillery/sim/happening.hpp"

/// Simulates hosts, a network, disks and clocks in one thread, with virtual time and injected faults. One seed
/// determines the whole run. The same seed produces exactly the same events on every machine and with every compiler.
/// To check this, compare the values of `world::trace_hash`.
/// Thread safety: none. Use a world only on one thread. A world starts no threads of its own.
namespace artillery::sim {

/// Base class of a program that runs on a simulated host. A program is a state machine that reacts to messages and
/// time. A program must not read a clock, open a socket or start a thread. Small adapters turn Artillery's own protocol
/// cores into programs. You can simulate your own protocol in the same way.
///
/// All times that a program receives or returns are times of the host's own clock (`world::local_time`).
class program {
public:
  virtual ~program() = default;
  /// Called once, before `start`, with the content of the host's disk: one record for each `persist` call, in order.
  /// All records together are the content of one file. `records` is empty if nothing was ever persisted. If a crash
  /// interrupted a `persist` call, its record can be complete, truncated, empty or missing, or some of its sectors can
  /// be overwritten with zeros. In addition, one bit of any record can be flipped. Therefore protect important records
  /// with a checksum.
  /// Returns the number of records that the program keeps. All later records are removed, and new records are added
  /// after the kept ones.
  virtual std::size_t recover(const std::vector<bytes>& records) { return records.size(); }
  /// Called once, when the host starts or restarts.
  virtual void start(time_point now, network_effects& out) = 0;
  /// Called for each datagram, and for each complete frame of a stream.
  virtual void receive(const connection& from, const bytes& message, time_point now, network_effects& out) = 0;
  /// Called when a stream connects, breaks, fills up or drains. The default does nothing.
  virtual void link(const connection& /*which*/, link_state /*state*/, time_point /*now*/, network_effects& /*out*/) {}
  /// Called when another part of a long frame has arrived. Requires `link_faults::stream_frames_take_time`.
  virtual void transfer(const connection& /*which*/, artillery::transfer /*what*/, time_point /*now*/,
                        network_effects& /*out*/) {}
  /// Called at the end of each `persist` call, in the order of the calls. If there is no error, the record is durable.
  virtual void completed(artillery::operation /*op*/, std::error_code /*error*/, time_point /*now*/,
                         network_effects& /*out*/) {}
  /// Called when `next_deadline()` has been reached, or later. If the deadline has not been reached, the function must
  /// do nothing. After the call, the next deadline must be in the future. If a program never advances its deadline, the
  /// world throws `std::logic_error`.
  virtual void expire(time_point /*now*/, network_effects& /*out*/) {}
  /// Returns when `expire` is to be called next. With `std::nullopt` (default), it is not called.
  [[nodiscard]] virtual std::optional<time_point> next_deadline() const { return std::nullopt; }
  /// Called when the stream `which` cannot be opened because this host has no free file descriptor
  /// (`world::exhaust_descriptors`). The failure says nothing about the state of the peer. The default implementation
  /// calls `link` with `link_state::down`.
  virtual void not_opened(const connection& which, time_point now, network_effects& out) {
    link(which, link_state::down, now, out);
  }
};

/// Hosts with their network, disks and clocks, in virtual time. Add programs, inject faults, and let the time run.
class world {
public:
  /// Creates a world without hosts. `seed` determines all its random choices. `faults` apply to all links.
  explicit world(std::uint64_t seed, const link_faults& faults = {});
  /// Destroys the programs of all hosts.
  ~world();
  /// @{
  /// Passes the hosts, the time and all pending events on.
  world(world&&) noexcept;
  world& operator=(world&&) noexcept;
  /// @}

  /// Returns the true time, which does not depend on the hosts' clocks. The true time starts at one hour.
  [[nodiscard]] time_point now() const noexcept;

  /// Adds a host that listens on `at`, and starts the program `what` on it at once. The world owns the program. Throws
  /// `std::logic_error` if another host already uses the endpoint.
  host add(const endpoint& at, std::unique_ptr<program> what);
  /// Returns the program on a host, for inspection. Returns a null pointer while the host is down. To send input to the
  /// program, use `call`.
  [[nodiscard]] program* running(host which) noexcept;
  /// Returns the endpoint of the host.
  [[nodiscard]] const endpoint& at(host which) const noexcept;
  /// Returns the number of hosts, including those that are down.
  [[nodiscard]] std::size_t hosts() const noexcept;

  /// Calls `input` for the program on a host, in the same way as a user of the program would call it. If the host is
  /// down, the function does nothing and returns false. If the host is paused, `input` is delayed with the host's other
  /// input.
  bool call(host which, std::function<void(program&, time_point, network_effects&)> input);

  /// @name Faults of processes and machines
  /// @{

  /// Kills the process on a host. The process loses its state. Its streams break at the other ends after the usual
  /// network delay. `disk_faults` describes what remains on the host's disk. Throws `std::logic_error` if the host is
  /// down.
  void crash(host which);
  /// Cuts the power of a machine. In contrast to `crash`, the peers receive no notification. The peers must detect the
  /// failure themselves. Their streams stay half-open, and break only after they send on them.
  void power_off(host which);
  /// Kills the process on a host while it handles an input. `when` describes the exact point. Effects after that point
  /// are suppressed. From that point on, `is_up` returns false, even while the last input is still being handled. A
  /// further call replaces the planned crash. If the host goes down earlier, the planned crash is cancelled. Throws
  /// `std::logic_error` if the host is down.
  ///
  /// `then` runs at the time of the crash, after everything that was already scheduled for that time.
  void crash_at_event(host which, const crash_point& when, std::function<void()> then = {});
  /// Starts a new program on a host that is down. The endpoint and the disk of the host are unchanged. Throws
  /// `std::logic_error` if the host is up.
  void restart(host which, std::unique_ptr<program> what);
  /// Stops the process on a host, like the signal SIGSTOP. Input is queued, and delivered in order when `resume`
  /// continues the process.
  void pause(host which);
  /// Continues a process after `pause`. Does nothing if it is not paused.
  void resume(host which);
  /// Suspends a machine for the time `length`. Nothing runs on the machine in that time, but its clock continues. Input
  /// that arrives in that time is delivered afterwards. If a machine is suspended again, the later end applies.
  /// `resume` does not end a suspension.
  void suspend(host which, duration length);
  /// Leaves the process on a host without free file descriptors, until `free_descriptors` is called or the process
  /// ends. Streams that the process opens fail at once (`program::not_opened`). Peers can still connect, but the
  /// process accepts their connections and receives their data only when descriptors are free again.
  void exhaust_descriptors(host which);
  /// Ends `exhaust_descriptors`.
  void free_descriptors(host which);
  /// Returns false from a crash or a power cut until `restart`. A paused host is up.
  [[nodiscard]] bool is_up(host which) const noexcept;
  /// Returns true if the host is paused or suspended.
  [[nodiscard]] bool is_paused(host which) const noexcept;
  /// @}

  /// @name Faults of clocks
  /// @{

  /// Makes the host's clock run faster by `ppm` parts per million from now on, or slower if `ppm` is negative. The
  /// clock never jumps. Throws `std::logic_error` if `ppm` is above 100,000 or below -100,000.
  void set_clock_drift(host which, std::int32_t ppm);
  /// Stops the host's clock for the time `length`. The clock never makes up for that time. Together with `suspend`,
  /// this simulates a paused virtual machine. No timer of the host fires meanwhile. Throws `std::logic_error` for an
  /// unknown host, and unless `length` is between zero and ten years.
  void stop_clock(host which, duration length);
  /// Returns the current time of the host's clock. The result equals `now()` until the clock drifts or stops.
  [[nodiscard]] time_point local_time(host which) const noexcept;
  /// Returns the time of day on the host. The time of day advances with the host's clock, but can jump: see
  /// `step_wall_clock`.
  [[nodiscard]] std::chrono::sys_time<duration> wall_clock(host which) const noexcept;
  /// Moves the host's time of day, backwards if `by` is negative. `local_time` does not change.
  void step_wall_clock(host which, duration by);
  /// @}

  /// @name Faults of the network
  /// @{

  /// Blocks all traffic from `from` to `to` (in one direction), until `uncut` or `heal` is called. Datagrams on the
  /// blocked link are lost. Streams on the blocked link stall, and break after the stream timeout
  /// (`set_stream_timeout`).
  void cut(host from, host to);
  /// Ends `cut` for this direction.
  void uncut(host from, host to);
  /// Blocks the links between each host of `one_side` and each other host, in both directions. The host `bridge`
  /// remains connected to both sides.
  void partition(const std::vector<host>& one_side, std::optional<host> bridge = {});
  /// Blocks the links between one host and all other hosts, in both directions.
  void isolate(host which);
  /// Partitions the hosts into two random sides. Returns one of the sides, which may be empty or contain all hosts.
  std::vector<host> split();
  /// Delays all traffic from `from` to `to` (in one direction), until `release` or `heal` is called. The delayed
  /// traffic then arrives at once and in order.
  void hold(host from, host to);
  /// Ends `hold` for this direction.
  void release(host from, host to);
  /// Reverts all calls of `cut`, `partition`, `isolate`, `split` and `hold`.
  void heal();
  /// Deprecated name of `uncut`.
  void mend(host from, host to) { uncut(from, to); }
  /// Deprecated name of `hold`.
  void clog(host from, host to) { hold(from, to); }
  /// Deprecated name of `release`.
  void unclog(host from, host to) { release(from, to); }
  /// Exchanges the endpoints of two hosts, while their programs keep running. To give one host a new address, add a
  /// second one that stays down. Nothing that is sent on their open streams from now on arrives, and both ends learn
  /// of that only after the time `streams_break_after`. Throws `std::logic_error` unless these are two different hosts,
  /// and the time is between zero and ten years.
  void swap_addresses(host one, host other, duration streams_break_after);
  /// Sets the faults of all links without individual faults.
  void set_faults(const link_faults& faults);
  /// Sets the individual faults of one link, in one direction.
  void set_faults(host from, host to, const link_faults& faults);
  /// Sets how long a stream can stall because of a blocked link or a failed machine before the stream breaks. The
  /// default is 10 s.
  void set_stream_timeout(duration timeout);
  /// Sets the limits of the send queues of all streams.
  void set_stream_limits(const stream_limits& limits);
  /// Delivers a message to `to` at once, although no host has sent it. The message is a datagram from any endpoint, or
  /// a frame on one of the host's streams.
  void inject(host to, const connection& from, bytes message);
  /// @}

  /// @name Disks
  /// @{

  /// Sets the faults of all disks without individual faults.
  void set_disk_faults(const disk_faults& faults);
  /// Sets the individual faults of one host's disk.
  void set_disk_faults(host which, const disk_faults& faults);
  /// Returns the durable records on a host's disk. Use `set_disk` to restore them later.
  [[nodiscard]] std::vector<bytes> disk(host which) const;
  /// Replaces the content of a host's disk, for example by an older copy or by the content of another host's disk.
  /// Without records, the disk is empty. Throws `std::logic_error` if the host is up.
  void set_disk(host which, const std::vector<bytes>& records);
  /// @}

  /// @name Time
  /// @{

  /// Calls `what` at the time `when`, or at once if that time has passed. Use this function to inject faults and load
  /// at specific times.
  void schedule(time_point when, std::function<void()> what);
  /// Handles the next event. Returns false if there are no more events.
  bool step();
  /// Handles all events of the next `length`, and advances the time by `length`.
  void run_for(duration length);
  /// Runs until `done` returns true, or until the time `deadline` has passed since the call. `done` is called at the
  /// start and after each event. Returns the last result of `done`.
  bool run_until(const std::function<bool()>& done, duration deadline);
  /// @}

  /// @name Determinism
  /// @{

  /// Returns a seed that depends on the world's seed and on `name`. Random numbers from the seed of one name do not
  /// affect those of another name.
  [[nodiscard]] std::uint64_t seed_for(std::string_view name) const noexcept;
  /// Returns a hash of the times, kinds, hosts and contents of all events so far. Runs with equal seeds have equal
  /// hashes.
  [[nodiscard]] std::uint64_t trace_hash() const noexcept;
  /// Adds an entry of your own to the trace, such as the result of an operation.
  void note(std::string_view what, std::uint64_t value);
  /// Returns the faults and the load since the world was created.
  [[nodiscard]] const world_counters& counters() const noexcept;
  /// Calls `watch` for every later trace event, for example to print it. `watch` must not call the world. Watching does
  /// not change the run. To stop watching, pass an empty function.
  void watch(watcher watch);
  /// @}

private:
  struct state;
  std::unique_ptr<state> state_;
};

}  // namespace artillery::sim
