#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "artillery/clock.hpp"

// A knob is a capacity or a policy timer that simulations vary, so that a small cluster reaches it. Each module lists
// its knobs in a file `knobs.hpp`. Only the test build ARTILLERY_MUTANTS can turn them: elsewhere they are constants.
// Sizes of formats and the arithmetic of leases are no knobs, since other values would be wrong.

namespace artillery::detail {

/// The values that a simulation may give a knob, including both ends. Times are in nanoseconds.
struct knob_range {
  std::string_view name;
  std::uint64_t least = 0;
  std::uint64_t most = 0;
  bool is_time = false;
};

/// Turns the knobs of one simulated run, and learns which ones it reaches.
class knob_panel {
public:
  virtual ~knob_panel() = default;
  /// Returns no value for a knob that keeps its usual one.
  [[nodiscard]] virtual std::optional<std::uint64_t> position_of(const knob_range& which) const = 0;
  virtual void on_reached(const knob_range& which) = 0;
};

#ifdef ARTILLERY_MUTANTS
/// Null: all knobs have their usual values. Each thread runs its own seed.
inline thread_local knob_panel* active_panel = nullptr;
#endif

/// What all kinds of knobs share.
class knob : public knob_range {
public:
  /// Returns `is_reached`, and counts it if it is true. Call it where the limit decides something.
  bool reached_if(bool is_reached) const {  // NOLINT(modernize-use-nodiscard): some callers only count
#ifdef ARTILLERY_MUTANTS
    if (is_reached && active_panel != nullptr) active_panel->on_reached(*this);
#endif
    return is_reached;
  }

protected:
  constexpr explicit knob(const knob_range& range) noexcept : knob_range{range} {}

  // NOLINTNEXTLINE(readability-convert-member-functions-to-static): the test build needs the object
  [[nodiscard]] std::uint64_t position_or(std::uint64_t usual) const {
#ifdef ARTILLERY_MUTANTS
    if (active_panel != nullptr) return active_panel->position_of(*this).value_or(usual);
#endif
    return usual;
  }
};

template <class Value>
struct knob_span {
  Value least;
  Value most;
};

/// A number of items or bytes that users cannot set.
class capacity_knob : public knob {
public:
  constexpr capacity_knob(std::string_view called, std::size_t usual, knob_span<std::size_t> span) noexcept
      : knob{{called, span.least, span.most}}, usual_{usual} {}

  [[nodiscard]] std::size_t value() const { return static_cast<std::size_t>(position_or(usual_)); }
  [[nodiscard]] bool is_reached_by(std::size_t amount) const { return reached_if(amount >= value()); }
  [[nodiscard]] bool is_exceeded_by(std::size_t amount) const { return reached_if(amount > value()); }

private:
  std::size_t usual_;
};

/// A capacity whose usual value is a member of a config struct.
class setting_knob : public knob {
public:
  constexpr setting_knob(std::string_view called, knob_span<std::size_t> span) noexcept
      : knob{{called, span.least, span.most}} {}

  [[nodiscard]] std::size_t value(std::size_t configured) const {
    return static_cast<std::size_t>(position_or(configured));
  }
  [[nodiscard]] bool is_reached_by(std::size_t amount, std::size_t configured) const {
    return reached_if(amount >= value(configured));
  }
};

/// A time after which a core decides differently.
class timer_knob : public knob {
public:
  constexpr timer_knob(std::string_view called, duration usual, knob_span<duration> span) noexcept
      : knob{{called, nanoseconds_of(span.least), nanoseconds_of(span.most), true}}, usual_{nanoseconds_of(usual)} {}

  [[nodiscard]] duration value() const { return duration{static_cast<duration::rep>(position_or(usual_))}; }

private:
  static constexpr std::uint64_t nanoseconds_of(duration time) noexcept {
    return static_cast<std::uint64_t>(time.count());
  }

  std::uint64_t usual_;
};

}  // namespace artillery::detail
