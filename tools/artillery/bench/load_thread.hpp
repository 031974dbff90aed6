#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "bench/options.hpp"
#include "bench/phase.hpp"

namespace tool::bench {

using target_opener = std::function<std::unique_ptr<target>(asio::io_context&, const run_scope&)>;

/// Collects the figures of all threads during one phase. Its functions may be called on any thread.
class phase_board {
public:
  /// `on_over` is called when the last thread has finished, or when the phase is abandoned.
  phase_board(std::size_t threads, std::function<void()> on_over);

  /// Replaces the figures of a thread. Returns why all threads must stop, or an empty text.
  std::string report(std::size_t thread, const figures& found);
  /// Takes the final figures of a thread.
  void finish(std::size_t thread, const figures& found);
  /// Asks all threads to send no more operations. The first reason counts.
  void stop(std::string_view reason);
  /// Ends the phase at once, after an exception.
  void abandon();

  [[nodiscard]] bool is_over() const;
  [[nodiscard]] figures sum() const;

private:
  mutable std::mutex mutex_;
  std::vector<figures> by_thread_;
  std::size_t unfinished_;
  std::string stop_reason_;
  std::function<void()> on_over_;
};

/// Some of the clients, with their own event loop and target. Only `run` is called on their thread, and only `end_loop`
/// may be called meanwhile.
class load_thread final : private phase_driver {
public:
  /// Connects the clients. Throws `failure`.
  load_thread(const bench_options& wanted, lane clients, request_source requests, record_source records,
              const target_opener& open);

  /// Sets up this thread's part of the next phase.
  void prepare(phase_plan plan);
  /// Runs that phase. It returns only after `end_loop`, so that the clients stay connected while others still work.
  void run(phase_board& board, std::size_t index, artillery::time_point began);
  void end_loop() { io_.stop(); }
  /// Later phases use new clients.
  void reconnect();

  [[nodiscard]] const target& system() const noexcept { return *target_; }
  /// All operations that this thread sent in the last phase have lower numbers.
  [[nodiscard]] std::uint64_t next_number() const;
  [[nodiscard]] bool awaits_replies() const;

private:
  /// What the kernel has counted for the calling thread.
  struct thread_times {
    artillery::duration running;
    artillery::duration waiting;  ///< for a CPU

    [[nodiscard]] static thread_times read();
  };

  [[nodiscard]] artillery::duration now() override { return artillery::clock::now() - began_; }
  void wake_at(artillery::duration time) override;
  void finished() override;
  void await_tick();

  lane lane_;
  request_source requests_;
  record_source records_;
  std::list<phase> phases_;  ///< the current one is last; earlier ones stay while they await replies
  asio::io_context io_{1};
  asio::steady_timer tick_{io_};
  asio::steady_timer arrival_{io_};
  std::unique_ptr<target> target_;
  std::list<std::vector<std::unique_ptr<client>>> clients_;  ///< phases use the last set
  phase_board* board_ = nullptr;                             ///< null unless a phase runs
  std::size_t index_ = 0;
  artillery::time_point began_;
  thread_times times_before_{};
  bool awaits_arrival_ = false;
};

}  // namespace tool::bench
