#include "turns.hpp"

#include <asio/io_context.hpp>
#include <chrono>
#include <deque>
#include <memory>
#include <utility>

namespace peers::replication {
namespace {

constexpr std::chrono::milliseconds turn_length{200};

/// The clients of one product.
class turn_taker {
public:
  turn_taker(const storage::writer_maker& make, const storage::load& wanted) : clients_(wanted.clients) {
    for (auto& client : clients_) {
      client = make(io_, [this, &client](artillery::time_point, std::size_t writes) {
        operations_ += writes;
        client->write(writes);
      });
    }
    for (auto& client : clients_) client->write(wanted.depth);
  }

  /// Returns the number of operations.
  std::size_t run_until(std::chrono::steady_clock::time_point end) {
    io_.run_until(end);
    return std::exchange(operations_, 0);
  }

private:
  asio::io_context io_{1};
  std::vector<std::unique_ptr<storage::writer>> clients_;
  std::size_t operations_ = 0;
};

}  // namespace

std::vector<std::vector<double>> rates_in_turns(std::span<const storage::writer_maker> products,
                                                const storage::load& wanted, std::size_t turns, int interrupt) {
  std::deque<turn_taker> all;
  for (const storage::writer_maker& each : products) {
    turn_taker& next = all.emplace_back(each, wanted);
    while (next.run_until(std::chrono::steady_clock::now() + turn_length) == 0) storage::pause(interrupt, {});
  }
  std::vector<std::vector<double>> rates(all.size());
  auto end = std::chrono::steady_clock::now();
  const auto counts_from = end + wanted.warm_up;
  while (rates.front().size() < turns) {
    const bool counts = end >= counts_from;
    for (std::size_t i = 0; i < all.size(); ++i) {
      const auto operations = static_cast<double>(all[i].run_until(end += turn_length));
      if (counts) rates[i].push_back(operations / std::chrono::duration<double>{turn_length}.count());
    }
    storage::pause(interrupt, {});
  }
  return rates;
}

}  // namespace peers::replication
