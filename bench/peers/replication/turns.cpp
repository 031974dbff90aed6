#include "turns.hpp"

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <csignal>
#include <deque>
#include <memory>
#include <utility>

namespace peers::replication {
namespace {

constexpr std::chrono::milliseconds turn_length{200};
constexpr int turns_per_round = 25;

/// Stops processes, and lets them continue at the latest when it ends.
class stoppable {
public:
  explicit stoppable(std::vector<pid_t> processes) : processes_{std::move(processes)} {}
  stoppable(const stoppable&) = delete;
  stoppable& operator=(const stoppable&) = delete;
  ~stoppable() { signal(SIGCONT); }

  void signal(int number) const noexcept {
    for (const pid_t each : processes_) ::kill(each, number);
  }

private:
  std::vector<pid_t> processes_;
};

/// The clients of one product.
class turn_taker {
public:
  turn_taker(const product_in_turns& of, const storage::load& wanted)
      : stopped_{of.stopped_between}, clients_(wanted.clients) {
    for (auto& client : clients_) {
      client = of.clients(io_, [this, &client](artillery::time_point, std::size_t writes) {
        operations_ += writes;
        client->write(writes);
      });
    }
    for (auto& client : clients_) client->write(wanted.depth);
  }

  /// Returns the number of operations.
  std::size_t run_until(std::chrono::steady_clock::time_point end) {
    // `io_context::run_until` would read the clock twice for each handler.
    asio::steady_timer over{io_, end};
    over.async_wait([this](std::error_code) { io_.stop(); });
    io_.restart();
    stopped_.signal(SIGCONT);
    io_.run();
    stopped_.signal(SIGSTOP);
    return std::exchange(operations_, 0);
  }

private:
  stoppable stopped_;
  asio::io_context io_{1};
  std::vector<std::unique_ptr<storage::writer>> clients_;
  std::size_t operations_ = 0;
};

}  // namespace

std::vector<std::vector<double>> rates_in_turns(std::span<const product_in_turns> products, const storage::load& wanted,
                                                std::size_t rounds, int interrupt) {
  std::deque<turn_taker> all;
  for (const product_in_turns& each : products) {
    turn_taker& next = all.emplace_back(each, wanted);
    while (next.run_until(std::chrono::steady_clock::now() + turn_length) == 0) storage::pause(interrupt, {});
  }
  auto end = std::chrono::steady_clock::now();
  // Lets each product take one turn, and adds its operations.
  const auto take_turns = [&](std::vector<std::size_t>& operations) {
    for (std::size_t i = 0; i < all.size(); ++i) operations[i] += all[i].run_until(end += turn_length);
    storage::pause(interrupt, {});
  };
  std::vector<std::size_t> ignored(all.size());
  for (const auto warm = end + wanted.warm_up; end < warm;) take_turns(ignored);
  std::vector<std::vector<double>> rates(all.size());
  for (std::size_t round = 0; round < rounds; ++round) {
    std::vector<std::size_t> operations(all.size());
    for (int turn = 0; turn < turns_per_round; ++turn) take_turns(operations);
    const std::chrono::duration<double> length = turns_per_round * turn_length;
    for (std::size_t i = 0; i < all.size(); ++i)
      rates[i].push_back(static_cast<double>(operations[i]) / length.count());
  }
  return rates;
}

}  // namespace peers::replication
