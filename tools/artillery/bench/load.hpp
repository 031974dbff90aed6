#pragma once

#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>

#include "bench/load_thread.hpp"
#include "bench/options.hpp"

namespace tool::bench {

/// Runs the phases of a benchmark in real time. The clients run on `bench_options::threads` threads, while the calling
/// thread handles signals and shows the progress.
///
/// Each phase ends early at the first operation that fails. SIGINT, SIGTERM and SIGHUP end all phases but `erase`.
class load {
public:
  /// Called several times per second with the figures so far, and the time since the start of the phase.
  using observer = std::function<void(const figures&, artillery::duration)>;

  /// Opens the target once for each thread, and connects all clients. Throws `failure`.
  load(const bench_options& wanted, const target_opener& open, std::function<void(const load&)> on_interrupt);

  /// Writes the objects that exist at the start.
  [[nodiscard]] figures fill(const observer& observe);
  [[nodiscard]] figures run_workload(const pace& arrivals, const observer& observe);
  /// Runs the workload, and asks the system for its state before and after.
  [[nodiscard]] figures measure(const pace& arrivals, const observer& observe);
  /// Erases all objects that were written.
  [[nodiscard]] figures erase(const observer& observe);

  /// The state of the system when it last answered.
  [[nodiscard]] const system_description& describe() const noexcept { return system_; }
  /// All keys begin with this text, which is new in each run.
  [[nodiscard]] const std::string& prefix() const noexcept { return prefix_; }
  /// Number of objects whose write may have begun.
  [[nodiscard]] std::uint64_t objects() const noexcept { return objects_; }
  /// Whether a request that timed out may still take effect.
  [[nodiscard]] bool awaits_replies() const;

private:
  [[nodiscard]] figures run(const phase_plan& plan, const observer& observe);
  [[nodiscard]] phase_plan bulk_plan(phase_kind kind, std::uint64_t operations) const;
  /// Updates `system_`, or sets `problem`.
  void survey(std::string& problem);
  void await_signal();

  bench_options wanted_;
  std::string prefix_;
  request_source requests_;  ///< each thread has a fork of it
  std::deque<load_thread> threads_;
  asio::io_context io_{1};
  asio::signal_set signals_{io_};
  std::function<void(const load&)> on_interrupt_;
  system_description system_;
  std::uint64_t objects_ = 0;
  bool is_interrupted_ = false;
};

}  // namespace tool::bench
