#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "artillery/sim.hpp"

/// @file
/// Lets your program use artillery's own protocols on its host. Link `artillery::sim_protocols`.

namespace artillery::sim {

/// Base class of `cluster_member` and `chain_client`. A part is a program: it runs alone on a host, or as a data member
/// of your program (see `with_parts`).
///
/// The functions of a part take `now` and `out` of the present input. They throw `std::logic_error` if the part has not
/// started. A callback never runs inside the call that it belongs to, and may call the part again. If the host crashes,
/// the open callbacks are destroyed without a call.
class part : public program {
public:
  part(const part&) = delete;
  part& operator=(const part&) = delete;
  ~part() override = default;

  /// For `with_parts`: gives the part a range of stream numbers of its own.
  void set_place(std::size_t place) noexcept { first_stream_ = std::uint64_t{place} << place_shift; }
  /// For `with_parts`: returns whether an input belongs to this part. `message` is set for a datagram.
  [[nodiscard]] virtual bool owns(const connection& which, bytes_view /*message*/) const noexcept {
    return which.outgoing() && which.number >> place_shift == first_stream_ >> place_shift;
  }

protected:
  /// Work that `defer` postpones.
  using callback = std::function<void(time_point, network_effects&)>;
  class renumbered;

  part() = default;
  /// Returns the connection with the number that the protocol chose.
  [[nodiscard]] connection inner(connection which) const noexcept;
  /// Runs `what` at the end of the present input, or at the next `expire` if that input is a call.
  void defer(time_point now, callback what);
  /// Runs what `defer` has collected. Call it at the end of each input.
  void run_deferred(time_point now, network_effects& out);
  /// Returns the earlier of `deadline` and the time of deferred work, for `next_deadline`.
  [[nodiscard]] std::optional<time_point> with_deferred(std::optional<time_point> deadline) const noexcept;
  /// Throws `std::logic_error`, which names the remedy, unless `has_started`.
  static void require_start(bool has_started);

private:
  static constexpr unsigned place_shift = 56;

  std::uint64_t first_stream_ = 0;
  std::vector<callback> deferred_;
  time_point deferred_at_{};
};

/// Runs `Program` together with parts that are its data members. `Parts` are pointers to these members.
///
///     struct worker : sim::program { sim::chain_client store; … };
///     world.add(at, std::make_unique<sim::with_parts<worker, &worker::store>>(arguments of worker));
///
/// The parts start before the program. Each receives its own inputs, and the program receives all others. The program's
/// stream numbers must be below 2^56. A program can have one `cluster_member`, and any number of clients.
template <class Program, auto... Parts>
class with_parts final : public Program {
public:
  using Program::Program;

  /// Starts the parts, and then the program.
  void start(time_point now, network_effects& out) override {
    std::size_t place = 0;
    for (part* const each : all_parts(*this)) each->set_place(++place);
    for (part* const each : all_parts(*this)) each->start(now, out);
    Program::start(now, out);
  }
  /// @{
  /// Passes the input to the part that owns the connection, or else to the program.
  void receive(const connection& from, const bytes& message, time_point now, network_effects& out) override {
    if (part* const owner = owner_of(from, message)) return owner->receive(from, message, now, out);
    Program::receive(from, message, now, out);
  }
  void link(const connection& which, link_state state, time_point now, network_effects& out) override {
    if (part* const owner = owner_of(which, {})) return owner->link(which, state, now, out);
    Program::link(which, state, now, out);
  }
  void not_opened(const connection& which, time_point now, network_effects& out) override {
    if (part* const owner = owner_of(which, {})) return owner->not_opened(which, now, out);
    Program::not_opened(which, now, out);
  }
  void transfer(const connection& which, artillery::transfer what, time_point now, network_effects& out) override {
    if (part* const owner = owner_of(which, {})) return owner->transfer(which, what, now, out);
    Program::transfer(which, what, now, out);
  }
  /// @}
  /// Lets each part expire, and the program if its deadline is reached.
  void expire(time_point now, network_effects& out) override {
    for (part* const each : all_parts(*this)) each->expire(now, out);
    if (const auto due = Program::next_deadline(); due && *due <= now) Program::expire(now, out);
  }
  /// Returns the earliest deadline of the program and its parts.
  [[nodiscard]] std::optional<time_point> next_deadline() const override {
    std::optional<time_point> first = Program::next_deadline();
    for (const part* const each : all_parts(*this)) {
      if (const auto due = each->next_deadline(); due && (!first || *due < *first)) first = due;
    }
    return first;
  }

private:
  static std::array<part*, sizeof...(Parts)> all_parts(Program& of) { return {&(of.*Parts)...}; }
  static std::array<const part*, sizeof...(Parts)> all_parts(const Program& of) { return {&(of.*Parts)...}; }

  part* owner_of(const connection& which, bytes_view message) {
    for (part* const each : all_parts(*this)) {
      if (each->owns(which, message)) return each;
    }
    return nullptr;
  }
};

}  // namespace artillery::sim
