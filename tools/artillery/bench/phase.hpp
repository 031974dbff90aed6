#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "bench/client.hpp"
#include "bench/figures.hpp"
#include "bench/record_source.hpp"
#include "bench/request_source.hpp"
#include "bench/schedule.hpp"

namespace tool::bench {

/// The clock and the event loop of a phase. Tests simulate them. Times count from the start of the phase.
class phase_driver {
public:
  [[nodiscard]] virtual artillery::duration now() = 0;
  /// Asks for a call of `phase::advance` at this time. Successive requests never name an earlier time.
  virtual void wake_at(artillery::duration time) = 0;
  /// The phase has ended, and makes no further calls.
  virtual void finished() = 0;

protected:
  ~phase_driver() = default;
};

enum class phase_kind : std::uint8_t { fill, workload, erase };

struct phase_plan {
  phase_kind kind = phase_kind::workload;  ///< `fill` and `erase` go through the objects in order
  pace arrivals{};
  std::uint64_t depth = 1;  ///< limit of the operations in flight at each client
  artillery::duration timeout{};
  bool allows_misses = false;  ///< otherwise a read that finds no record fails
};

/// What all phases of a run share.
struct phase_context {
  const target& system;
  std::span<const std::unique_ptr<client>> clients;
  request_source& requests;
  record_source& records;
  phase_driver& driver;
};

/// Sends operations according to a schedule, and measures them. The first failure ends the schedule.
class phase {
public:
  phase(const phase_context& context, const phase_plan& plan);
  phase(const phase&) = delete;
  phase& operator=(const phase&) = delete;
  ~phase() = default;

  /// Sends the operations that are due. The first call starts the phase.
  void advance() { advance(context_.driver.now()); }
  /// Ends the phase if an operation has exceeded the timeout. All operations in flight then count as failed.
  void check_timeout();
  /// Sends no more operations. The phase ends when those in flight have ended.
  void stop(std::string_view reason);
  /// A periodic timer of the event loop was this late.
  void note_pause(artillery::duration delay) noexcept { found_.longest_pause = std::max(found_.longest_pause, delay); }
  /// Counts further operations in a new part, since the description of the system has changed.
  void begin_part() noexcept { needs_part_ = true; }

  [[nodiscard]] const figures& found() const noexcept { return found_; }
  /// Whether a client may still call a handler of this phase. After a timeout, that holds beyond its end.
  [[nodiscard]] bool awaits_replies() const noexcept { return idle_.size() != slots_.size(); }

private:
  /// The state of one operation in flight.
  struct slot final : reply_handler {
    slot(phase& of, client& at) : owner{of}, sender{at} {}
    void succeeded(std::size_t records) override { owner.succeeded(*this, records); }
    void failed(std::string_view reason) override { owner.failed(*this, reason); }
    [[nodiscard]] std::size_t kind() const noexcept { return static_cast<std::size_t>(current.what); }

    phase& owner;
    client& sender;
    request current;
    std::string key;
    artillery::duration intended_start{};
    artillery::duration since{};  ///< when `is_busy` last changed
    bool is_busy = false;
    bool is_reading = false;
  };

  void advance(artillery::duration now);
  void send(slot& at);
  void succeeded(slot& at, std::size_t records);
  void failed(slot& at, std::string_view reason);
  void release(slot& at, artillery::duration now);
  void finish(artillery::duration now);

  phase_context context_;
  phase_plan plan_;
  schedule schedule_;
  std::deque<slot> slots_;
  std::deque<slot*> idle_;  ///< first in, first out, so that all clients take part at a low rate
  figures found_;
  bool needs_part_ = true;
  bool has_ended_ = false;
};

}  // namespace tool::bench
